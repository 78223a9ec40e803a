/** Continuous backup to each kind of bucket, and a restore from nothing but that bucket. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { addressesOf } from '../../hack/kubernetes/addresses.ts';
import { readRecord } from '../../hack/kubernetes/record.ts';
import { raftRestore, raftSnapshotStore } from '../../src/api/kinds.ts';
import { apiVersion } from '../../src/api/meta.ts';
import { type BucketKind, bucketKinds, startBucket, type TestBucket } from '../archives/stores/three-buckets.ts';
import { policyWithChanges, untilArchived, watchArchiving } from './archiving.ts';
import { differences, digest, readData, writeData } from './data.ts';
import type { Kubectl } from './kubectl.ts';
import { LiveCluster } from './live-cluster.ts';
import { localName, newNamespace, ready, removeNamespace } from './namespace.ts';
import { outcomeOf } from './restoring.ts';
import { onCluster } from './target.ts';

const clusterSpec = { replicas: 1, storage: { size: '1Gi' } };
const buckets: TestBucket[] = [];
let kubectl: Kubectl;

beforeAll(async () => {
  kubectl = await newNamespace('e2e-buckets');
});
afterAll(() => removeNamespace(kubectl).finally(() => Promise.all(buckets.map((one) => one.close()))));

const create = (kind: string, name: string, spec: object) =>
  kubectl.apply(JSON.stringify({ apiVersion, kind, metadata: { name }, spec }));

/** The server listens at this machine's end of the link to the node. */
async function createStore(name: BucketKind): Promise<void> {
  const bucket = await startBucket(name, addressesOf(readRecord(localName())!.slot!).host);
  buckets.push(bucket);
  const { GOOGLE_CREDENTIALS, ...others } = bucket.credentials;
  const stringData = { ...others, 'key.json': GOOGLE_CREDENTIALS };
  await kubectl.apply(JSON.stringify({ apiVersion: 'v1', kind: 'Secret', metadata: { name }, stringData }));
  await create('RaftSnapshotStore', name, { [name]: { ...bucket.spec[name], credentialsSecret: { name } } });
}

/** Resolves to the cluster's data. Some are in a snapshot of several parts, and the others only in archived changes. */
async function backUp(name: string) {
  await create('RaftCluster', name, clusterSpec);
  await ready(kubectl, name);
  const early = await onCluster(kubectl, name, (target) => writeData(target, 'early', 1500, 7000));
  await kubectl.apply(policyWithChanges(name, 2, { storeName: name }));
  await untilArchived(kubectl, name);
  const late = await onCluster(kubectl, name, (target) => writeData(target, 'late', 60));
  const archiving = await watchArchiving(kubectl, name);
  await archiving.untilStored(late.revision).finally(archiving.close);
  const { items } = await onCluster(kubectl, name, readData);
  return { expected: new Map([...early.expected, ...late.expected]), items };
}

test.each(bucketKinds)(
  '%s: a lost cluster comes back from its snapshot and its changes with equal data',
  async (kind) => {
    await createStore(kind);
    const before = await backUp(kind);
    await kubectl.run(['delete', 'raftcluster', kind]);

    const { namespace } = kubectl;
    const name = `${kind}-restored`;
    const source = { moment: { storeName: kind, clusterName: kind, last: true } };
    await create('RaftRestore', name, { source, target: { newCluster: { name, spec: clusterSpec } } });
    const restored = await LiveCluster.of(kubectl, name);
    try {
      expect(await outcomeOf(restored, name)).toMatchObject({ reason: 'Succeeded' });
      expect((await restored.kube.get(raftRestore, { namespace, name })).status?.archive?.changes).toBeDefined();
      const { status } = await restored.kube.get(raftSnapshotStore, { namespace, name: kind });
      expect(status?.trial).toMatchObject({ lists: true, ranges: true });
      expect(status?.archives?.bytes).toBeGreaterThan(8 * 1024 * 1024);
    } finally {
      await restored.close();
    }
    await ready(kubectl, name);
    const { items } = await onCluster(kubectl, name, readData);
    expect(differences(before.expected, items)).toEqual([]);
    expect(digest(items)).toBe(digest(before.items));
  },
);
