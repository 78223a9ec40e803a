/**
 * A namespace is deleted while clients write, and only the Secrets and production.yaml are applied again. Then it
 * happens again, to pods that get no time to end. `make disasters` runs it, and prints how many writes were lost.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { RaftCluster } from '../../src/api/cluster.ts';
import type { RaftRestore } from '../../src/api/restore.ts';
import { findBackups } from '../../src/archives/moments/find-backups.ts';
import { S3Store } from '../../src/archives/stores/s3/s3.ts';
import type { EtcdClient } from '../../src/etcd/client.ts';
import { type S3Server, startS3 } from '../archives/stores/s3/versitygw.ts';
import { patientClient } from '../etcd/client.ts';
import { patienceMs, until } from '../setup/until.ts';
import { untilArchived, watchArchiving } from './archiving.ts';
import { BULK, digestOfBulk, megabytes, writeBulk } from './bulk.ts';
import { type KeyValue, readData, writeData } from './data.ts';
import type { Kubectl } from './kubectl.ts';
import { LiveCluster, processesOf, signalProcesses } from './live-cluster.ts';
import {
  archiveKeys,
  example,
  kubeconfig,
  newNamespace,
  productionEngine,
  productionOnOneNode,
  ready,
  removeNamespace,
} from './namespace.ts';
import { newPluginUser } from './plugin-user.ts';
import { asOperator, clientTls, type Target } from './target.ts';
import { localNode } from './theirs/local.ts';
import { type Acknowledged, WRITTEN, Writers } from './writers.ts';

/** As in production.yaml. */
const EVERY_SECONDS = 10;
const allKeys = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0), countOnly: true };

let bucket: S3Server;
beforeAll(async () => {
  bucket = await startS3({ address: localNode(kubeconfig()).addresses.host });
});
afterAll(() => bucket.close());

/** The credentials, the cluster, the store, the two policies, the client and the keys. */
function listObjects(type: string, { credentials, endpoint } = bucket, more = {}): string[] {
  const { accessKeyId, secretAccessKey } = credentials;
  const stringData = { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey };
  const file = productionOnOneNode({
    'mycompany-backups': bucket.bucket,
    '# endpoint: https://s3.example.com': `endpoint: ${endpoint}`,
    '# forcePathStyle': 'forcePathStyle',
    [productionEngine]: `engine: ${JSON.stringify({ type, [type.toLowerCase()]: { users: { enabled: true } } })}`,
    ...more,
  });
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'archive-credentials' }, stringData };
  return [JSON.stringify(secret), ...file.split('---\n'), archiveKeys];
}

/** Repeats `attempt` whatever comes of it, until `work` has ended. */
async function keepTrying(attempt: () => Promise<unknown>, work: () => Promise<unknown>): Promise<void> {
  let goesOn = true;
  const trying = (async () => {
    for (; goesOn; await sleep(200)) await attempt().catch(() => {});
  })();
  await work().finally(() => {
    goesOn = false;
    return trying;
  });
}

/** How many keys each pod shows, ready or not. A cluster that has started empty would answer without a user. */
async function countAtPods(there: Kubectl, root: Target['user']): Promise<number[]> {
  const objects = await there.list('secrets,pods');
  const tls = clientTls(
    objects.find(({ metadata }) => metadata.name === 'demo-client-tls')!.data!,
    'demo',
    there.namespace,
  );
  const members = objects.filter(({ metadata, status }) => /^demo-\d$/.test(metadata.name) && status?.['podIP']);
  const answers = members.flatMap(({ status }) =>
    [undefined, root].map(async (user) => {
      const client = patientClient({ endpoints: [`https://${status!['podIP']}:2379`], tls, user, deadlineMs: 3_000 });
      return client.range({ ...allKeys, serializable: true }).finally(() => client.close());
    }),
  );
  return (await Promise.allSettled(answers)).flatMap((one) => (one.status === 'fulfilled' ? [one.value.count] : []));
}

async function withClient<T>(cluster: LiveCluster, work: (client: EtcdClient) => Promise<T>): Promise<T> {
  const client = patientClient({ endpoints: await cluster.urls(), ...cluster.connection() });
  return work(client).finally(() => client.close());
}

/** All keys of one member but the bulk. */
async function readMember(cluster: LiveCluster, url: string): Promise<KeyValue[]> {
  const target = { url, ...cluster.connection() };
  return [...(await readData(target, ['\0', BULK[0]])).items, ...(await readData(target, [BULK[1], '\0'])).items];
}

const withoutWritten = (items: readonly KeyValue[]) => items.filter(({ key }) => !key.startsWith(WRITTEN));

/**
 * As in a power cut, no process can store what it has. The pods go first, or the kubelet would start the members again.
 */
async function killAllPods(there: Kubectl): Promise<void> {
  const processes = (await there.list('pods')).flatMap(({ metadata }) => processesOf(metadata.uid));
  signalProcesses(processes, 'SIGSTOP');
  await there.run(['delete', 'namespace', there.namespace, '--wait=false']);
  await there.run(['delete', 'pods', '--all', '--force', '--wait=false']);
  signalProcesses(processes, 'SIGKILL');
}

/** `order`: in which the objects are applied again. */
const losses = [
  { what: 'is deleted', order: '1534260', strike: async () => {}, losesNothingOf: 'Embedded' },
  { what: 'is deleted, and its pods are killed', order: '0654321', strike: killAllPods },
];

interface Before {
  /** What the writers leave alone. No snapshot has all of it. */
  readonly known: readonly KeyValue[];
  readonly writes: readonly Acknowledged[];
  /** A revision that was reported as stored right before the loss. */
  readonly stored: number;
}

async function loseUnderWriters(cluster: LiveCluster, { order, strike }: (typeof losses)[number]): Promise<Before> {
  const there = cluster.kubectl;
  const url = (await cluster.urls())[0]!;
  await writeData({ url, ...cluster.connection() }, `/${order}`, 300);
  const known = withoutWritten(await readMember(cluster, url));
  const writers = new Writers(cluster);
  const pod = await watchArchiving(there, 'demo');
  let stored: number;
  try {
    // If nothing were archived meanwhile, more would be lost than the promise allows.
    await sleep(2.8 * EVERY_SECONDS * 1000);
    stored = await pod.readArchived().finally(pod.close);
    await strike(there);
    await there.run(['delete', 'namespace', there.namespace, '--ignore-not-found', `--timeout=${patienceMs}ms`]);
  } finally {
    await writers.end();
  }
  return { known, writes: writers.acknowledged, stored };
}

/** Compares every member with what was acknowledged up to the restored revision. Resolves to the writes after it. */
async function compareMembers(cluster: LiveCluster, { known, writes, stored }: Before, restored: number) {
  expect(restored).toBeGreaterThanOrEqual(stored);
  const kept = writes.filter(({ revision }) => revision <= restored);
  expect(kept.length).toBeGreaterThan(100);
  for (const url of await cluster.urls()) {
    const items = await readMember(cluster, url);
    expect(withoutWritten(items)).toEqual(known);
    const found = new Map(items.map((item) => [item.key, item]));
    const isThere = ({ key, revision }: Acknowledged) =>
      found.get(key)?.modRevision === revision && found.get(key)?.value === Buffer.from(key).toString('hex');
    expect(writes.filter(isThere)).toEqual(kept);
  }
  return writes.filter(({ revision }) => revision > restored);
}

/** The time from the creation of the last object that the cluster needs to that of this one. */
async function reportDelay(there: Kubectl, kind: string, name: string): Promise<void> {
  const objects = ['raftcluster/demo', 'raftsnapshotstore/backups', 'secret/archive-credentials', `${kind}/${name}`];
  const printed = await there.run(['get', ...objects, '-o=jsonpath={.items[*].metadata.creationTimestamp}']);
  const times = printed.trim().split(' ').map(Date.parse);
  process.stderr.write(`${there.namespace}: ${kind} after ${(times.pop()! - Math.max(...times)) / 1000} s\n`);
}

test.each(['Embedded', 'Etcd'])(
  '%s: at most the writes of twice everySeconds are lost, and none if Embedded stops in order, no client reads an empty cluster, and backups continue',
  async (type) => {
    const objects = listObjects(type);
    const there = await newNamespace(`e2e-same-file-${type.toLowerCase()}`);
    const isTrue = (kind: string, name: string, type: string) =>
      there.untilCondition(kind, name, { type, status: 'True' }, patienceMs);
    await there.apply(objects.join('\n---\n'));
    await ready(there, 'demo');
    await reportDelay(there, 'statefulset', 'demo');
    await isTrue('raftcluster', 'demo', 'UsersReady');
    const user = { name: 'root', password: atob((await there.get('secret', 'demo-root'))!.data!['password']!) };
    const cluster = await LiveCluster.of(there, 'demo', 'operator');
    try {
      const bulk = await withClient(cluster, writeBulk);
      // Only snapshots have users.
      await there.apply(example('snapshot.yaml'));
      await isTrue('raftsnapshot', 'demo-first', 'Complete');
      await untilArchived(there, 'demo');

      for (const loss of losses) {
        const before = await loseUnderWriters(cluster, loss);
        await newNamespace(there.namespace);
        const counts: number[] = [];
        await keepTrying(
          async () => counts.push(...(await countAtPods(there, user))),
          async () => {
            for (const at of loss.order) await there.apply(objects[Number(at)]!);
            await ready(there, 'demo');
            await until('an answer for the client', () => counts.length > 0);
          },
        );
        const { metadata, status } = await cluster.get();
        const restore = (await isTrue('raftrestore', status!.autoRestore!.restoreName!, 'Complete')) as RaftRestore;
        expect(restore.status?.archive?.changes).toBeDefined();
        await reportDelay(there, 'raftrestore', restore.metadata.name);
        await cluster.calm(3);
        const lost = await compareMembers(cluster, before, status!.restoredFrom!.revision!);
        expect(await withClient(cluster, digestOfBulk)).toBe(bulk);
        const { count } = await withClient(cluster, (client) => client.range(allKeys));
        expect([metadata.generation, ...new Set(counts)]).toEqual([1, count]);
        const seconds = lost.length === 0 ? 0 : (before.writes.at(-1)!.at - lost[0]!.at) / 1000;
        process.stdout.write(
          `${type}${megabytes > 0 ? `, ${megabytes} MB` : ''}: the namespace ${loss.what}: ${lost.length} of ${before.writes.length} writes were lost, those of the last ${seconds.toFixed(1)} s\n`,
        );
        expect(seconds).toBeLessThanOrEqual(2 * EVERY_SECONDS);
        if (loss.losesNothingOf === type) expect(lost).toEqual([]);
        await untilArchived(there, 'demo');
        await there.run(['wait', 'raftcluster/demo', '--for=jsonpath={.status.health.state}=Healthy', '--timeout=5m']);
      }
    } finally {
      await cluster.close();
    }
    await removeNamespace(there);
  },
);

test('the first bucket is lost with the namespace, and the copy brings the data back. Then all disks are lost', async () => {
  const address = localNode(kubeconfig()).addresses.host;
  const [lost, empty] = await Promise.all([startS3({ address }), startS3({ address })]);
  const [secret, , store] = listObjects('Etcd');
  const offsite = [secret!, store!].map((one) =>
    one.replace('archive-credentials', 'offsite').replace('name: backups', 'name: offsite'),
  );
  const withCopies = { '  verification: {mode: Restore}': '  copies: [{storeName: offsite}]' };
  const there = await newNamespace('e2e-same-file-copy');
  const { type, reader } = await newPluginUser(there);
  const apply = (first: S3Server) =>
    there.apply([...listObjects('Etcd', first, withCopies), ...offsite].join('\n---\n'));
  const read = async () => (await until('the data', () => asOperator(there, 'demo', readData))).items;
  const statusOf = async () => ((await there.get('raftcluster', 'demo')) as unknown as RaftCluster).status!;
  const healthIs = (wanted: string) =>
    until(
      wanted,
      async () => {
        const { state, summary = state } = (await statusOf()).health!;
        return summary === wanted;
      },
      { everyMs: 2_000, withinMs: 300_000 },
    );
  // The machine's own Node.js may be too old for the plugin.
  await reader.type(`ln -s '${process.execPath}' bin/node`);
  const forecast = async () => {
    const line = `PATH=$PWD/bin:$PATH kubectl raftsman check demo -o json || true`;
    return JSON.parse(await reader.type(line)).lines.rebuild;
  };
  try {
    await apply(lost);
    await ready(there, 'demo');
    await reportDelay(there, 'statefulset', 'demo');
    await untilArchived(there, 'demo');
    await asOperator(there, 'demo', (target) => writeData(target, '/first', 100));
    const { items, revision } = await asOperator(there, 'demo', readData);
    const copy = new S3Store(
      { bucket: bucket.bucket, endpoint: bucket.endpoint, prefix: 'raftsman', forcePathStyle: true },
      bucket,
    );
    await until(
      'the copy of the last write',
      async () => {
        const found = await findBackups(copy, `${there.namespace}/demo/`, { signal: AbortSignal.timeout(patienceMs) });
        return found.kind === 'One' && found.spans[0]!.revision >= revision;
      },
      { everyMs: 2_000, withinMs: 400_000 },
    ).finally(() => copy.close());
    expect(await forecast()).toEqual({
      result: 'Note',
      message: expect.stringMatching(/^it would restore .* from store backups$/),
      advice: expect.stringContaining('whenEmpty: Wait'),
    });

    await removeNamespace(there);
    await newNamespace(there.namespace);
    await apply(empty);
    await ready(there, 'demo');
    expect([(await statusOf()).restoredFrom?.storeName, await read()]).toEqual(['offsite', items]);
    await untilArchived(there, 'demo');
    await healthIs('Healthy');
    expect(await forecast()).toMatchObject({ result: 'Note', advice: expect.stringContaining('whenEmpty: Wait') });
    await there.run(['patch', 'raftcluster/demo', '--type=merge', '-p={"spec":{"autoRestore":{"whenEmpty":"Wait"}}}']);
    expect(await forecast()).toMatchObject({ result: 'Good' });

    await there.run([
      'delete',
      ...['pvc/data-demo', 'pod/demo'].flatMap((name) => [0, 1, 2].map((at) => `${name}-${at}`)),
    ]);
    await healthIs('All disks are lost');
    await type(`${(await statusOf()).health!.command!.replace('kubectl raftsman ', '')} --yes`);
    await ready(there, 'demo');
    expect(await read()).toEqual(items);
    await untilArchived(there, 'demo');
    await healthIs('Healthy');
    await removeNamespace(there);
  } finally {
    reader.leave();
    await Promise.all([lost.close(), empty.close()]);
  }
});
