/** A real etcd with the keys of a Kubernetes, which etcdutl restores from our exports, beside the real follower and Job. */
import { execFileSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { formatChangeKey, toArchivesPrefix } from '../../../src/archives/changes/change-keys.ts';
import { writeChanges } from '../../../src/archives/changes/change-object.ts';
import { readPast } from '../../../src/archives/moments/cluster-past.ts';
import { readTraits } from '../../../src/archives/moments/read-traits.ts';
import { SecuredEtcd } from '../../engines/etcd/secured.ts';
import { newFolder } from '../../setup/folder.ts';
import { until } from '../../setup/until.ts';
import { archive } from '../../tools/archive/run.ts';
import { atEnd, clientOf, placeFor, s3Server, useStore } from '../../tools/follow/following.ts';

useStore();

const PODS = '/registry/pods/default/';
const fixedBump = ['--bump-revision=1000000000', '--mark-compacted'];

function writeStoreFile(): string {
  const { bucket, endpoint, credentials } = s3Server();
  const s3 = { bucket, endpoint, forcePathStyle: true, credentialsSecret: { name: 'login' } };
  const stringData = { AWS_ACCESS_KEY_ID: credentials.accessKeyId, AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey };
  const path = join(newFolder(), 'store.yaml');
  const objects = [
    { kind: 'RaftSnapshotStore', metadata: { name: 's' }, spec: { s3 } },
    { kind: 'Secret', metadata: { name: 'login' }, stringData },
  ];
  writeFileSync(path, objects.map((one) => JSON.stringify(one)).join('\n---\n'));
  return path;
}

async function startKubernetes() {
  const etcd = await SecuredEtcd.start({ isSecure: false });
  atEnd(() => etcd.close());
  const client = clientOf(etcd.urls);
  const place = await placeFor({ engine: 'Etcd', endpoints: [...etcd.urls] });
  const follower = await place.follow();
  const peerUrl = (await client.memberList()).members[0]!.peerURLs[0]!;
  const prefix = toArchivesPrefix(place.cluster.prefix);
  const source = ['--store', writeStoreFile(), '--cluster', prefix.slice(0, -1)];
  const data = join(etcd.folder, 'm0');

  /** Resolves to a time at which the store has the write. */
  async function write(key: string, value = '1'): Promise<string> {
    const { revision } = (await client.put({ key: Buffer.from(key), value: Buffer.from(value) })).header!;
    await follower.archives(revision);
    return new Date().toISOString();
  }
  /** Without `fill`, the etcd starts empty. */
  async function replaceData(fill?: () => void): Promise<void> {
    const { folder } = follower.report();
    await etcd.kill('m0');
    rmSync(data, { recursive: true });
    fill?.();
    etcd.start('m0');
    await until('it serves', () => client.readHeader());
    await follower.says('a new folder', (one) => one.folder !== folder && one.archivedRevision !== undefined);
  }
  return {
    place,
    follower,
    write,
    replaceData,
    list: async () => (await archive('list', ...source.slice(0, 2))).out,
    begin: (uid: string) =>
      write(
        '/registry/namespaces/kube-system',
        JSON.stringify({ apiVersion: 'v1', kind: 'Namespace', metadata: { uid } }),
      ),
    /** Resolves to the notes of the export, and the pods afterwards. */
    async restore(exportFlags: readonly string[], restoreFlags: readonly string[]) {
      const file = join(newFolder(), 'snapshot.db');
      const { out, err } = await archive('export', ...source, '--to', file, ...exportFlags);
      expect({ out, err }).toMatchObject({ out: expect.stringContaining('exported') });
      const names = ['--name=m0', `--initial-cluster=m0=${peerUrl}`, `--initial-advertise-peer-urls=${peerUrl}`];
      const args = ['snapshot', 'restore', file, `--data-dir=${data}`, ...names, ...restoreFlags];
      await replaceData(() => execFileSync(etcd.tools.etcdutl, args, { stdio: 'ignore' }));
      const options = { signal: new AbortController().signal };
      const [newest] = (await readPast(place.store, prefix, options)).histories;
      // It has no snapshot yet, so only the follower's note tells.
      expect(await readTraits(place.store, newest!, options)).toEqual({ id: 'first', hasDeployments: true });
      await place.save();
      const { kvs } = await client.range({ key: Buffer.from(PODS), rangeEnd: Buffer.from(`${PODS}~`) });
      return { err, pods: kvs.map(({ key }) => Buffer.from(key).toString().slice(PODS.length)) };
    },
  };
}

test.each([
  ['a raised export', ['--raise-revision'], []],
  ["etcdutl's fixed bump", [], fixedBump],
  ['no bump', [], []],
  ['a fixed bump and another cluster ID', [], [...fixedBump, '--initial-cluster-token=other']],
])('a deleted folder and two rollbacks need no --cluster-id, with %s', async (_, raise, bump) => {
  const { place, follower, begin, write, replaceData, restore, list } = await startKubernetes();
  let count = 0;
  const flags = () => bump.map((flag) => flag.replace('other', `other${++count}`));
  await begin('first');
  await write('/registry/deployments/kube-system/coredns');
  await place.save();
  const early = await write(`${PODS}a`);
  await write('/registry/masterleases/192.0.2.1');
  await write(`${PODS}b`);

  await replaceData();
  await begin('second');
  const lost = await restore(raise, flags());
  expect(lost).toEqual({ pods: ['a', 'b'], err: expect.stringContaining('began empty, and never had a Deployment') });

  const good = await write(`${PODS}c`);
  await write('/registry/masterleases/192.0.2.1');
  await write(`${PODS}bad`);
  expect((await restore([...raise, '--at', good], flags())).pods).toEqual(['a', 'b', 'c']);
  await write(`${PODS}d`);
  expect((await restore([...raise, '--at', early], flags())).pods).toEqual(['a']);

  await write(`${PODS}e`);
  expect(await restore(raise, flags())).toEqual({
    pods: ['a', 'e'],
    err: expect.stringContaining('the same Kubernetes'),
  });
  const listed = await list();
  expect(listed).not.toContain('lost history');
  await follower.says('the earlier moments', ({ earlier = [] }) =>
    earlier.some(({ from, until }) => from <= early && early <= until),
  );
});

test('a raised revision begins a new folder, also if nothing else in the old one contradicts the etcd', async () => {
  const { place, follower, begin, write, restore } = await startKubernetes();
  await begin('first');
  await write('/registry/deployments/kube-system/coredns');
  await place.save();
  await restore([], fixedBump);
  const { clusterId = '', archivedRevision = 0 } = follower.report();
  await follower.stop();

  const other = await placeFor(place.cluster);
  const marker = { first: 4, last: 3, safeUntil: Date.now() };
  const folder = `${other.cluster.prefix}${clusterId}/`;
  const { chunks } = writeChanges({ ...marker, clusterId, engine: 'Etcd', changes: [], leases: new Map(), times: [] });
  await other.store.put(formatChangeKey({ ...marker, folder, random: '0123abcd' }), chunks);
  expect((await (await other.follow()).archives(archivedRevision)).folder).toBe(folder.replace(/\/$/, '-2/'));
});
