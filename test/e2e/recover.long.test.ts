/** Tests the most important case: after everything else is gone, the archive brings back the data, key by key. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { Cluster } from '../../hack/kubernetes/cluster.ts';
import { tool } from '../../hack/kubernetes/go-build.ts';
import { apiVersion } from '../../src/api/meta.ts';
import type { RaftRestore } from '../../src/api/restore.ts';
import { restoredRevision } from '../../src/archives/format/restored-revision.ts';
import { S3Store } from '../../src/archives/stores/s3/s3.ts';
import { type S3Server, startS3 } from '../archives/stores/s3/versitygw.ts';
import { mainFile } from '../setup/program.ts';
import { newKubernetes, registry } from './anew.ts';
import { differences, digest, readData, writeData } from './data.ts';
import { Kubectl, type Printed } from './kubectl.ts';
import { example, kubeconfig, newNamespace, ready, removeNamespace } from './namespace.ts';
import { Reader, recipe } from './pages.ts';
import { onCluster } from './target.ts';
import { localNode } from './theirs/local.ts';

let kubectl: Kubectl;
/** The bucket runs outside of Kubernetes, so it survives. */
let bucket: S3Server;
/** The second Kubernetes. It starts while the first one is being used. */
let anew: Promise<Cluster>;
/** The Secret with the encryption keys. Users keep a copy in a safe place. */
let keys = '';
const archiveKeys = `apiVersion: v1
kind: Secret
metadata: {name: archive-keys}
stringData: {k1: ${Buffer.alloc(32, 'kept elsewhere ').toString('base64')}}
`;
const etcd = '\n        engine: {type: Etcd}';
/** The hash of the data in the archives. */
let archived = '';
/** The newest snapshot of `demo`. */
let taken: Printed;
/** In the second Kubernetes. */
let there: Kubectl;

beforeAll(async () => {
  bucket = await startS3({ address: localNode(kubeconfig()).addresses.host });
  anew = newKubernetes();
  anew.catch(() => {});
  kubectl = await newNamespace('e2e-recover');
});
afterAll(async () => {
  await (await anew.catch(() => undefined))?.stop();
  await bucket.close();
});

/** Takes a snapshot, and waits until its archive is stored. */
async function archive(clusterName: string, name: string, storeName = 'backups') {
  const spec = { clusterName, storeName, deletionPolicy: 'Retain' };
  await kubectl.apply(JSON.stringify({ apiVersion, kind: 'RaftSnapshot', metadata: { name }, spec }));
  return kubectl.untilCondition('raftsnapshot', name, { type: 'Complete', status: 'True' }, 120_000);
}

async function isStored(key: string): Promise<boolean> {
  const place = { bucket: bucket.bucket, endpoint: bucket.endpoint, prefix: 'demo', forcePathStyle: true };
  const store = new S3Store(place, bucket);
  return (await store.head(key).finally(() => store.close())) !== undefined;
}

test('a cluster whose objects and disks are deleted comes back as one of the other engine, with every key, value, revision and version', async () => {
  await kubectl.apply(example('cluster.yaml'));
  const plain = example('store-s3.yaml', {
    'name: backups\n': 'name: plain\n',
    'AWS_ACCESS_KEY_ID: raftsman': `AWS_ACCESS_KEY_ID: ${bucket.credentials.accessKeyId}`,
    'AWS_SECRET_ACCESS_KEY: raftsman-local-kubernetes': `AWS_SECRET_ACCESS_KEY: ${bucket.credentials.secretAccessKey}`,
    'bucket: raftsman': `bucket: ${bucket.bucket}`,
    'http://s3.s3.svc:7070': bucket.endpoint,
  });
  await kubectl.apply(plain);
  await kubectl.apply(archiveKeys);
  keys = await kubectl.run(['get', 'secret', 'archive-keys', '-o', 'yaml']);
  const encrypted = 'spec:\n  encryption: {secretName: archive-keys}\n  s3:';
  await kubectl.apply(plain.replace('name: plain\n', 'name: backups\n').replace('spec:\n  s3:', encrypted));
  await ready(kubectl, 'demo');
  const written = await onCluster(kubectl, 'demo', (target) => writeData(target, 'recover', 1500));
  const before = await onCluster(kubectl, 'demo', readData);
  expect(differences(written.expected, before.items)).toEqual([]);

  await archive('demo', 'demo-plain', 'plain');
  await kubectl.until('the store to say that it has an archive', 30_000, async () =>
    /^plain +True .* 1 +\d+s/m.test(await kubectl.run(['get', 'raftsnapshotstores'])),
  );
  taken = await archive('demo', 'demo-first');
  expect(Number(taken.status?.['revision'])).toBeGreaterThanOrEqual(written.revision);
  expect(taken.status?.['keys']).toBe(written.expected.size);
  archived = digest(before.items);
  expect(taken.status?.['progress']).toMatchObject({ percent: 100 });
  expect(taken.status?.['checksum']).toMatch(/^[0-9a-f]{64}$/);

  // The restored cluster must not have these later writes.
  await onCluster(kubectl, 'demo', (target) => writeData(target, 'later', 10));

  await kubectl.run(['delete', 'raftcluster', 'demo', '--wait=true']);
  await kubectl.run(['wait', '--for=delete', 'pod', '-l', 'app.kubernetes.io/component=member', '--timeout=60s']);
  await kubectl.run(['delete', 'pvc', '--all', '--wait=true']);

  const ofEtcd = { 'demo-restored': 'demo-of-etcd', 'replicas: 3': `replicas: 1${etcd}` };
  await kubectl.apply(example('restore.yaml', ofEtcd));
  await kubectl.untilCondition('raftrestore', 'demo-of-etcd', { type: 'Complete', status: 'True' }, 120_000);
  const { items } = await onCluster(kubectl, 'demo-of-etcd', readData);
  expect(digest(items)).toBe(digest(before.items));
  await archive('demo-of-etcd', 'etcd-plain', 'plain');
  await archive('demo-of-etcd', 'etcd-first');
});

test('only the bucket is left: the commands of the page bring clusters of both engines back in a new Kubernetes', async () => {
  there = new Kubectl({
    kubectl: await tool('kubectl'),
    kubeconfig: (await anew).kubeconfig,
    namespace: kubectl.namespace,
  });
  const removed = removeNamespace(kubectl);
  removed.catch(() => {});
  const reader = await Reader.of(there.kubeconfig!, {
    REGISTRY: registry,
    NAMESPACE: kubectl.namespace,
    BUCKET: bucket.bucket,
    PREFIX: 'demo',
    ENDPOINT: bucket.endpoint,
    'ACCESS-KEY': bucket.credentials.accessKeyId,
    'SECRET-KEY': bucket.credentials.secretAccessKey,
  });
  writeFileSync(join(reader.folder, 'demo-secrets.yaml'), keys);
  try {
    await reader.type(recipe('install-after-loss'));
    await reader.typeTwice(recipe('create-store-again') + recipe('apply-saved-keys'));
    const embedded = recipe('restore-from-bucket')
      .replace('kubectl raftsman', `${process.execPath} ${mainFile}`)
      .replace('CLUSTER', 'demo');
    const said = await reader.type(embedded);
    const listed = await reader.type(recipe('list-earlier-snapshots'));
    const restore = recipe('restore-with-manifest');
    for (const name of ['demo-plain +demo', 'demo-first +demo', 'etcd-plain +demo-of-etcd', 'etcd-first +demo-of-etcd'])
      expect(listed).toMatch(new RegExp(`^${name} +True +Succeeded`, 'm'));
    const ofEtcd = restore.replaceAll('CLUSTER', 'demo-of-etcd').replace('replicas: 3', `replicas: 3${etcd}`);
    // The newest archives are encrypted. The older ones are restored by name.
    const plain = ['demo-plain', 'etcd-plain'].map((name) =>
      there.apply(
        example('restore.yaml', {
          'demo-restored': name,
          'demo-first': name,
          'replicas: 3': `replicas: 1${name === 'etcd-plain' ? etcd : ''}`,
        }),
      ),
    );
    const [saidOfEtcd] = await Promise.all([reader.type(ofEtcd), ...plain]);
    expect(said).toContain(`Restored ${taken.status!['keys']} keys`);
    expect(saidOfEtcd).toMatch(/^demo-of-etcd +demo-of-etcd +True +True +Succeeded/m);

    const key = (await there.get('raftsnapshot', 'etcd-first'))!.status!['key'] as string;
    const expire = async () => {
      await reader.type(recipe('expire-snapshot').replace('NAME', 'etcd-first -n "$ns"'));
      await there.run(['wait', '--for=delete', 'raftsnapshot/etcd-first', '--timeout=2m']);
    };
    await expire();
    expect(await isStored(key)).toBe(true);
    await reader.type(recipe('own-earlier-archives'));
    await there.untilCondition('raftsnapshot', 'etcd-first', { type: 'Complete', status: 'True' }, 120_000);
    await expire();
    expect(await isStored(key)).toBe(false);
  } finally {
    reader.leave();
  }
  for (const name of ['demo', 'demo-of-etcd', 'demo-plain', 'etcd-plain']) {
    if (name.endsWith('plain'))
      await there.untilCondition('raftrestore', name, { type: 'Complete', status: 'True' }, 120_000);
    expect(digest((await onCluster(there, name, readData)).items)).toBe(archived);
  }
  const { revision, keys: count, hash } = taken.status!;
  const restored = { revision: restoredRevision(Number(revision)), keys: count, hash };
  const restores = (await there.list('raftrestores')) as unknown as RaftRestore[];
  const ofDemo = restores.find(({ spec }) => spec.target.newCluster?.name === 'demo');
  expect(ofDemo?.status?.restored).toMatchObject(restored);
  const more = await onCluster(there, 'demo', (target) => writeData(target, 'more', 10));
  expect(more.revision).toBeGreaterThan(restored.revision);
  await removed;
});

test('a restored cluster survives the loss of all its pods at once, although its archive is gone', async () => {
  const before = await onCluster(there, 'demo', readData);
  await there.run(['delete', 'raftsnapshotstore', 'backups']);
  const pods = await there.list('pods', '-l', 'raftsman.dev/cluster=demo,app.kubernetes.io/component=member');
  const uids = new Set(pods.map((pod) => pod.metadata.uid));
  await there.run(['delete', 'pod', '--grace-period=0', '--force', ...pods.map((pod) => pod.metadata.name)]);
  await there.until('three new pods', 60_000, async () => {
    const now = await there.list('pods', '-l', 'raftsman.dev/cluster=demo,app.kubernetes.io/component=member');
    return now.filter((pod) => !uids.has(pod.metadata.uid)).length === 3 && now.length === 3;
  });
  await ready(there, 'demo');
  const after = await onCluster(there, 'demo', readData);
  expect(digest(after.items)).toBe(digest(before.items));
});
