/**
 * A real etcd with the keys of a Kubernetes, which etcdutl restores from our exports, beside the real follower and Job.
 */
import { execFileSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from '@jest/globals';
import { toArchivesPrefix } from '../../../src/archives/changes/change-keys.ts';
import { readPast } from '../../../src/archives/moments/cluster-past.ts';
import { readTraits } from '../../../src/archives/moments/read-traits.ts';
import { SecuredEtcd } from '../../engines/etcd/secured.ts';
import { newFolder } from '../../setup/folder.ts';
import { until } from '../../setup/until.ts';
import { archive } from '../../tools/archive/run.ts';
import { atEnd, clientOf, placeFor, s3Server } from '../../tools/changes/following.ts';

export const PODS = '/registry/pods/default/';
export const fixedBump = ['--bump-revision=1000000000', '--mark-compacted'];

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

export async function startKubernetes() {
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
