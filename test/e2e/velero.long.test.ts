/**
 * Velero restores a namespace beside the original, and after its loss. The node enforces no NetworkPolicy, so only
 * Raftsman keeps a copy away from production. `velero.ts` says which parts of Velero are stand-ins.
 */

import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { type EngineType, engineTypes } from '../../src/api/engine.ts';
import { apiVersion } from '../../src/api/meta.ts';
import { CLUSTER, VERIFIED_SNAPSHOT } from '../../src/operator/resources/labels.ts';
import { patientClient } from '../etcd/client.ts';
import { patienceMs, until } from '../setup/until.ts';
import { findFollowPod, policyWithChanges, untilArchived } from './archiving.ts';
import { differences, digest, type KeyValue, readData, writeData } from './data.ts';
import type { Kubectl } from './kubectl.ts';
import { LiveCluster } from './live-cluster.ts';
import { anywhere, example, newNamespace, removeNamespace } from './namespace.ts';
import { withOperator, withoutOperator } from './operator.ts';
import { Reader, recipe } from './pages.ts';
import { newPluginUser } from './plugin-user.ts';
import { type Backup, idleWorkload, Velero } from './velero.ts';
import { type Acknowledged, WRITTEN, Writers } from './writers.ts';

/** How long to watch that nothing happens. It is three election timeouts. */
const WATCH_MS = 15_000;
const SETUP_MS = 900_000;
/** The claims of this class never get a volume. */
const NO_VOLUMES = 'no-volumes';

let velero: Velero;
afterAll(() => velero?.close());

interface Production {
  readonly kubectl: Kubectl;
  readonly clusters: readonly LiveCluster[];
}

const manifest = (kind: string, name: string, spec: object) =>
  JSON.stringify({ apiVersion, kind, metadata: { name }, spec });
const clientOf = ({ name }: LiveCluster) => `${name}-api`;
const targetOf = (cluster: LiveCluster, url: string) => ({ url, ...cluster.connection() });
const each = <T>({ clusters }: Production, step: (cluster: LiveCluster, at: number) => Promise<T>) =>
  Promise.all(clusters.map(step));

/** Each cluster has three members, data, users, a RaftClient and continuous backup. */
async function startProduction(namespace: string, types: readonly EngineType[], policy = {}): Promise<Production> {
  // Velero looks for new kinds only every five minutes, so it starts once Raftsman's exist.
  velero ??= await Velero.start();
  const kubectl = await newNamespace(namespace);
  await kubectl.apply(example('store-s3.yaml', { 'prefix: demo': `prefix: ${namespace}` }));
  const start = async (type: EngineType) => {
    const name = type.toLowerCase();
    // With the default of one second, a busy machine would cause elections.
    const engine = { type, [name]: { users: { enabled: true }, electionMilliseconds: 5_000 } };
    await kubectl.apply(manifest('RaftCluster', name, { engine, storage: { size: '1Gi' } }));
    const cluster = await LiveCluster.of(kubectl, name, 'operator');
    const access = [{ prefix: '/shop/', permission: 'ReadWrite' }];
    await kubectl.apply(manifest('RaftClient', clientOf(cluster), { cluster: { name }, access }));
    await cluster.calm(3);
    await kubectl.untilCondition('raftclient', clientOf(cluster), { type: 'Ready', status: 'True' }, patienceMs);
    const target = targetOf(cluster, (await cluster.urls())[0]!);
    const { expected } = await writeData(target, 'data', 300);
    expect(differences(expected, (await readData(target)).items)).toEqual([]);
    await kubectl.apply(policyWithChanges(name, 5, { deletionPolicy: 'Delete', ...policy }));
    await untilArchived(kubectl, name);
    await findFollowPod(kubectl, name);
    return cluster;
  };
  return { kubectl, clusters: await Promise.all(types.map(start)) };
}

async function endProduction(production: Production | undefined): Promise<void> {
  if (production === undefined) return;
  await each(production, (cluster) => cluster.close());
  await removeNamespace(production.kubectl);
}

/** Afterwards production leaves its bucket alone, so that any change in it is the work of a copy. */
async function suspendBackups({ kubectl, clusters }: Production): Promise<void> {
  for (const { name } of clusters)
    await kubectl.run(['patch', 'raftsnapshotpolicy', name, '--type=merge', '--patch={"spec":{"suspend":true}}']);
  const look = async () => !(await kubectl.list('pods', '--selector=job-name')).some(isRunning);
  await kubectl.until('the Jobs to end', patienceMs, look, () => kubectl.run(['get', 'jobs,pods']));
}

const isRunning = ({ status }: { readonly status?: Record<string, unknown> }) => status?.['phase'] === 'Running';

/**
 * Runs `work` while clients write to the Service and to each member. Resolves to the acknowledged writes of each
 * cluster.
 */
async function whileWriting(
  production: Production,
  work: (allWrite: () => Promise<unknown>) => Promise<void>,
): Promise<Acknowledged[][]> {
  const writers = production.clusters.map((cluster) => new Writers(cluster, { deadlineMs: 10_000 }));
  const allWrite = (since = Date.now()) =>
    until('all four clients of each cluster to write', () =>
      writers.every(
        ({ acknowledged }) => new Set(acknowledged.filter((one) => one.sentAt > since).map(writerOf)).size === 4,
      ),
    );
  try {
    await allWrite();
    await work(allWrite);
    await allWrite();
  } finally {
    await Promise.all(writers.map((one) => one.end()));
  }
  for (const [at, { failures }] of writers.entries())
    expect({ of: production.clusters[at]!.name, failures }).toMatchObject({ failures: [] });
  return writers.map(({ acknowledged }) => acknowledged);
}

const writerOf = ({ key }: Acknowledged) => key.slice(WRITTEN.length).split('/')[0];

/** The term of each member and the revision of the data, with what changes when a member restarts. */
async function readState(cluster: LiveCluster) {
  const terms: number[] = [];
  let revision = 0;
  for (const url of await cluster.urls()) {
    const client = patientClient({ endpoints: [url], ...cluster.connection() });
    const { header } = await client.range({ key: Buffer.of(0) }).finally(() => client.close());
    terms.push(header!.raftTerm);
    revision = header!.revision;
  }
  const processes = (await cluster.pods()).map(({ metadata, status }) => [
    metadata.uid,
    status?.containerStatuses?.[0]?.restartCount,
  ]);
  return { name: cluster.name, terms, revision, processes };
}

async function untilLogged(kubectl: Kubectl, pod: string, words: RegExp): Promise<void> {
  const read = () => kubectl.run(['logs', pod, '--all-containers', '--ignore-errors']);
  await until(`${words} in the log of ${pod}`, async () => words.test(await read()), { everyMs: 1_000, seen: read });
}

/** The operator has stopped the copy and kept its claims, and no Secret of a RaftClient leads to production. */
async function expectStopped(production: Production, copy: Kubectl, { members }: Backup): Promise<void> {
  await each(production, async (original) => {
    const leadsToProduction = async (kubectl: Kubectl) =>
      Object.values((await kubectl.get('secret', clientOf(original)))?.data ?? {}).some((value) =>
        Buffer.from(value, 'base64').includes(`.${production.kubectl.namespace}.svc`),
      );
    expect(await leadsToProduction(production.kubectl)).toBe(true);
    await until("the copied client's Secret to lead nowhere", async () => !(await leadsToProduction(copy)));
    const cluster = await LiveCluster.of(copy, original.name);
    try {
      await cluster.untilCondition('Ready', { status: 'False', reason: 'CopyOfAnotherNamespace' }, patienceMs);
      await cluster.until('to have no pods', patienceMs, async () => (await cluster.pods()).length === 0);
    } finally {
      await cluster.close();
    }
  });
  const claims = (await copy.list('pvc')).map(({ metadata, status }) => `${metadata.name} ${status?.['phase']}`);
  expect(claims.sort()).toEqual(members.map((member) => `data-${member} Bound`).sort());
}

/** Leaves no object of the duplicate's clusters in its namespace. */
async function removeByRecipe(production: Production, duplicate: Kubectl): Promise<void> {
  const reader = await Reader.of(duplicate.kubeconfig!);
  await each(production, ({ name }) => reader.type(recipe('remove-duplicate').replaceAll('demo', name)));
  const kinds = 'raftclusters,statefulsets,pods,services,pdb,networkpolicies,pvc';
  expect(await duplicate.run(['get', kinds, '--selector=!job-name', '--output=name'])).toBe('');
}

/**
 * Makes a copy with `restore`, waits until the operator has stopped it, and deletes it. Production must not notice any
 * of this.
 */
async function expectHarmless(
  production: Production,
  backup: Backup,
  namespace: string,
  restore: (copy: Kubectl) => Promise<void>,
  removeClusters?: (production: Production, copy: Kubectl) => Promise<void>,
): Promise<string[]> {
  const copy = anywhere().in(namespace);
  await each(production, (cluster) => cluster.calm(3));
  const before = await each(production, readState);
  const written = await whileWriting(production, async () => {
    await restore(copy);
    await expectStopped(production, copy, backup);
    await removeClusters?.(production, copy);
    await removeNamespace(copy);
  });
  // Each revision is one of the test's own writes, so no other write has reached production.
  expect(await each(production, readState)).toEqual(
    before.map((state, at) => ({ ...state, revision: state.revision + written[at]!.length })),
  );
  await each(production, (cluster) => cluster.calm(3));
  const counts = written.map(({ length }, at) => `${before[at]!.name} ${length}`);
  process.stdout.write(`${namespace}: acknowledged writes, without a failure or an election: ${counts.join(', ')}\n`);
  return listArchives(production);
}

const listArchives = ({ kubectl }: Production) => velero.listBucket(`${kubectl.namespace}/`);

describe('a backup with both engines', () => {
  let production: Production;
  let backup: Backup;
  let archives: string[];
  /** The clusters of the restore tests that ran during the backup. */
  let tested: string[];
  /** The data of each cluster before the backup. */
  let saved: KeyValue[][];

  const listTested = async () =>
    (await production.kubectl.list('raftclusters', `--selector=${VERIFIED_SNAPSHOT}`)).map(
      ({ metadata }) => metadata.name,
    );

  beforeAll(async () => {
    await withOperator();
    const storageClass = { apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', metadata: { name: NO_VOLUMES } };
    await anywhere().apply(JSON.stringify({ ...storageClass, provisioner: 'example.org/absent' }));
    // These restore tests wait for a volume, so the backup meets them.
    const verification = { mode: 'Restore', storage: { storageClassName: NO_VOLUMES } };
    production = await startProduction('production', engineTypes, { verification });
    const { kubectl } = production;
    // Velero restores an application's old ReplicaSets after the pods and before the Services. Meanwhile the members'
    // pods are alone.
    const items = Array.from({ length: 20 }, (_, at) => idleWorkload('ReplicaSet', `shop-${at}`));
    await kubectl.run(['create', '--filename=-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
    const look = async () => {
      const names = await listTested();
      const pods = names.length === 2 ? await kubectl.list('pods', `--selector=${CLUSTER} in (${names})`) : [];
      return (
        names.length === 2 && names.every((name) => pods.some((pod) => pod.metadata.name === `${name}-0`)) && names
      );
    };
    tested = await kubectl.until('two restore tests', patienceMs, look, () => kubectl.run(['get', 'raftsman,pods']));
    await whileWriting(production, async (allWrite) => {
      saved = await each(
        production,
        async (cluster) => (await readData(targetOf(cluster, (await cluster.urls())[0]!))).items,
      );
      // Each volume gets committed writes that the one before it lacks.
      backup = await velero.backUp('nightly', production.clusters, allWrite);
    });
    expect(await listTested()).toEqual(tested);
    await each(production, ({ name }) => findFollowPod(kubectl, name));
    await suspendBackups(production);
    archives = await listArchives(production);
    expect(archives.filter((line) => /\.snap /.test(line))).toHaveLength(2);
  }, SETUP_MS);
  afterAll(() => endProduction(production), patienceMs);

  test('it has no Job, no pod of a Job, and no object of a restore test', () => {
    const objects = backup.objects.filter((object) => !object.startsWith('Event/'));
    expect(objects.filter((object) => /^(Job|Pod|RaftRestore)\//.test(object)).sort()).toEqual(
      backup.members.map((member) => `Pod/${member}`).sort(),
    );
    expect(objects).toEqual(expect.arrayContaining(production.clusters.map(({ name }) => `RaftCluster/${name}`)));
    expect(objects.filter((object) => tested.some((name) => object.includes(name)))).toEqual([]);
  });

  test('a restore into a second namespace costs no write and no election, and leaves the bucket as it is', async () => {
    const restore = async ({ namespace }: Kubectl) => {
      await velero.restoreWithVolumes(backup, namespace);
      await delay(WATCH_MS);
    };
    expect(await expectHarmless(production, backup, 'staging', restore, removeByRecipe)).toEqual(archives);
  });

  test('the copied members end by themselves while no operator runs', async () => {
    const after = await expectHarmless(production, backup, 'unattended', (copy) =>
      withoutOperator(async () => {
        await velero.restoreWithVolumes(backup, copy.namespace);
        for (const member of backup.members) await untilLogged(copy, member, /POD_IN_OTHER_NAMESPACE/);
        await delay(WATCH_MS);
      }),
    );
    expect(after).toEqual(archives);
  });

  /**
   * Restores production after its loss. The volume of the member with the ordinal `late` is filled once the others
   * serve.
   */
  async function comeBack(late: number, afterwards: (cluster: LiveCluster, member: string) => Promise<void>) {
    await removeNamespace(production.kubectl);
    await velero.restoreWithoutVolumes(backup);
    await each(production, async (cluster, at) => {
      const members = [0, 1, 2].map((ordinal) => `${cluster.name}-${ordinal}`);
      for (const member of members) await velero.untilWaiting(cluster, member);
      await cluster.until('to be seen by the operator', patienceMs, ({ status }) => !!status?.observedGeneration);
      await delay(WATCH_MS);
      for (const member of members.toSpliced(late, 1)) await velero.fill(backup, cluster, member);
      // With a majority, the operator could take the waiting member for a broken one.
      await cluster.until('to have a majority', patienceMs, ({ status }) => status?.readyReplicas === 2);
      await delay(WATCH_MS);
      await velero.fill(backup, cluster, members[late]!);
      await afterwards(cluster, members[late]!);
      await cluster.calm(3);

      const digests = new Set<string>();
      for (const url of await cluster.urls()) {
        const { items } = await readData(targetOf(cluster, url));
        // The volumes were copied under writes, so they also have later keys.
        const known = new Set(saved[at]!.map(({ key }) => key));
        expect(items.filter(({ key }) => known.has(key) || !key.startsWith(WRITTEN))).toEqual(saved[at]);
        digests.add(digest(items));
      }
      expect(digests.size).toBe(1);
    });
    // The Services admit clients again.
    await whileWriting(production, async () => {});
  }

  test('a restore into the same namespace, whose oldest volume is filled late, ends with equal data', () =>
    comeBack(0, async () => {}));

  test('so does one into the same namespace whose newest volume is filled late, by the command in the status', () =>
    comeBack(2, async (cluster, member) => {
      const readMember = async () => (await cluster.until('to be read', patienceMs, () => true)).status?.members?.[2];
      const command = await until(
        `advice for ${member}`,
        async () => {
          const { state, diverged, message = '' } = (await readMember()) ?? {};
          // A member that serves has the advice too, until its pod is ready.
          return (diverged || state === 'Hung') && /kubectl raftsman (replace .*)$/.exec(message)?.[1];
        },
        {
          seen: async () =>
            `${JSON.stringify(await readMember())}\n${await production.kubectl.run(['logs', member, '--tail=20'])}`,
        },
      );
      const { type } = await newPluginUser(production.kubectl);
      await type(command);
    }));
});
