/**
 * A namespace with a cluster of each engine is deleted while clients write, and one manifest brings both back from the bucket. Then it happens
 * again, to pods that get no time to end. `make disasters` runs it, and prints how many writes were lost.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { apiVersion } from '../../src/api/meta.ts';
import type { RaftRestore } from '../../src/api/restore.ts';
import type { EtcdClient } from '../../src/etcd/client.ts';
import { patientClient } from '../etcd/client.ts';
import { patienceMs } from '../setup/until.ts';
import { policyWithChanges, untilArchived } from './archiving.ts';
import { BULK, digestOfBulk, megabytes, writeBulk } from './bulk.ts';
import { digest, type KeyValue, readData, writeData } from './data.ts';
import type { Kubectl } from './kubectl.ts';
import { type LiveCluster, processesOf, signalProcesses } from './live-cluster.ts';
import { example, newNamespace, removeNamespace } from './namespace.ts';
import { newCluster } from './restoring.ts';
import { type Acknowledged, WRITTEN, Writers } from './writers.ts';

const NAMESPACE = 'e2e-lost-namespace';
const EVERY_SECONDS = 10;
const size = megabytes > 0 ? '8Gi' : '1Gi';
const store = example('store-s3.yaml', { 'prefix: demo': `prefix: ${NAMESPACE}` });

interface Subject {
  readonly type: string;
  readonly cluster: LiveCluster;
  /** The digest of the bulk. */
  readonly bulk: string;
}

let kubectl: Kubectl;
let subjects: readonly Subject[] = [];

beforeAll(async () => {
  kubectl = await newNamespace(NAMESPACE);
  await kubectl.apply(store);
  const begin = async (type: string): Promise<Subject> => {
    const cluster = await newCluster(kubectl, type.toLowerCase(), type, size);
    await cluster.calm(3);
    return { type, cluster, bulk: await withClient(cluster, writeBulk) };
  };
  subjects = await Promise.all(['Embedded', 'Etcd'].map(begin));
  for (const { cluster } of subjects) await kubectl.apply(policyWithChanges(cluster.name, EVERY_SECONDS));
});

afterAll(async () => {
  for (const { cluster } of subjects) await cluster.close();
  await removeNamespace(kubectl);
}, patienceMs);

async function withClient<T>(cluster: LiveCluster, work: (client: EtcdClient) => Promise<T>): Promise<T> {
  const client = patientClient({ endpoints: await cluster.urls(), ...cluster.connection() });
  return work(client).finally(() => client.close());
}

/** All keys but the bulk. */
async function readAll(cluster: LiveCluster, url: string): Promise<KeyValue[]> {
  const target = { url, ...cluster.connection() };
  return [...(await readData(target, ['\0', BULK[0]])).items, ...(await readData(target, [BULK[1], '\0'])).items];
}

const withoutWritten = (items: readonly KeyValue[]) => items.filter(({ key }) => !key.startsWith(WRITTEN));

/** Writes data that no snapshot has. Resolves to the digest of all that the writers leave alone. */
async function writeAfterSnapshot({ cluster }: Subject, seed: string): Promise<string> {
  await untilArchived(kubectl, cluster.name);
  const url = (await cluster.urls())[0]!;
  await writeData({ url, ...cluster.connection() }, seed, 300);
  return digest(withoutWritten(await readAll(cluster, url)));
}

/** As in a power cut, no process can store what it has. The pods go first, or the kubelet would start the members again. */
async function killAllPods(): Promise<void> {
  const processes = (await kubectl.list('pods')).flatMap(({ metadata }) => processesOf(metadata.uid));
  signalProcesses(processes, 'SIGSTOP');
  await kubectl.run(['delete', 'namespace', NAMESPACE, '--wait=false']);
  await kubectl.run(['delete', 'pods', '--all', '--force', '--wait=false']);
  signalProcesses(processes, 'SIGKILL');
}

/** The namespace, the store, and for each cluster a restore and its policy. */
function formatManifest(): string {
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: NAMESPACE } };
  const clusters = subjects.flatMap(({ type, cluster: { name } }) => {
    const source = { moment: { clusterName: name, storeName: 'backups', last: true } };
    const target = { newCluster: { name, spec: { replicas: 3, engine: { type }, storage: { size } } } };
    const restore = { apiVersion, kind: 'RaftRestore', metadata: { name }, spec: { source, target } };
    return [JSON.stringify(restore), policyWithChanges(name, EVERY_SECONDS)];
  });
  return [`---\n${JSON.stringify(namespace)}`, store, ...clusters].join('\n---\n');
}

/** Compares every member with what was acknowledged up to the restored revision. Resolves to the writes after it. */
async function compareRestored(
  { cluster, bulk }: Subject,
  known: string,
  writes: readonly Acknowledged[],
): Promise<Acknowledged[]> {
  const complete = { type: 'Complete', status: 'True' };
  const { status } = (await kubectl.untilCondition('raftrestore', cluster.name, complete, patienceMs)) as RaftRestore;
  expect(status?.archive?.changes).toBeDefined();
  await cluster.calm(3);
  const kept = writes.filter(({ revision }) => revision <= status!.moment!.revision);
  expect(kept.length).toBeGreaterThan(100);
  for (const url of await cluster.urls()) {
    const items = await readAll(cluster, url);
    expect(digest(withoutWritten(items))).toBe(known);
    const found = new Map(items.map((item) => [item.key, item]));
    const isThere = ({ key, revision }: Acknowledged) =>
      found.get(key)?.modRevision === revision && found.get(key)?.value === Buffer.from(key).toString('hex');
    expect(writes.filter(isThere)).toEqual(kept);
  }
  expect(await withClient(cluster, digestOfBulk)).toBe(bulk);
  return writes.filter(({ revision }) => revision > status!.moment!.revision);
}

test.each([
  ['is deleted', async () => {}],
  ['is deleted, and its pods are killed', killAllPods],
])(
  'a namespace %s: its clusters come back from the bucket, and lack at most the writes of twice everySeconds',
  async (what, strike) => {
    const known = await Promise.all(subjects.map((subject) => writeAfterSnapshot(subject, what)));
    const writers = subjects.map(({ cluster }) => new Writers(cluster));
    try {
      // If nothing were archived meanwhile, more would be lost than the promise allows.
      await delay(2.8 * EVERY_SECONDS * 1000);
      await strike();
      await kubectl.run(['delete', 'namespace', NAMESPACE, '--ignore-not-found', `--timeout=${patienceMs}ms`]);
    } finally {
      await Promise.all(writers.map((one) => one.end()));
    }

    await kubectl.apply(formatManifest());
    for (const [at, subject] of subjects.entries()) {
      const writes = writers[at]!.acknowledged;
      const lost = await compareRestored(subject, known[at]!, writes);
      const seconds = lost.length === 0 ? 0 : (writes.at(-1)!.at - lost[0]!.at) / 1000;
      process.stdout.write(
        `${subject.type}${megabytes > 0 ? `, ${megabytes} MB` : ''}: the namespace ${what}: ${lost.length} of ${writes.length} writes were lost, those of the last ${seconds.toFixed(1)} s\n`,
      );
      expect(seconds).toBeLessThanOrEqual(2 * EVERY_SECONDS);
    }
  },
);
