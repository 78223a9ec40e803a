import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { beforeAll, expect, test } from '@jest/globals';
import { etcdVersions } from '../../hack/kubernetes/parts.ts';
import { Pods } from '../engines/etcd/pods.ts';
import { etcdctl } from '../etcd/etcdctl.ts';
import { readData, writeData } from './data.ts';
import { bringEtcd } from './etcd-images.ts';
import { example, kubeconfig, newNamespace, removeNamespace } from './namespace.ts';
import { pageOf, Reader } from './pages.ts';
import { onCluster } from './target.ts';
import { upload } from './theirs/upload.ts';

const page = 'docs/external/moving.md#from-a-snapshot-file';
const [, , older] = etcdVersions;

beforeAll(() => bringEtcd([older]));

test('a file that etcdctl saved elsewhere becomes a cluster with every key, value, revision and version', async () => {
  const kubectl = await newNamespace('found-file');
  const theirs = await Pods.of({ version: older });
  const reader = await Reader.of(kubeconfig());
  try {
    await theirs.form(1);
    const { url } = theirs.endpoint('e-0');
    const { expected } = await writeData({ url }, 'found', 600);
    const { items } = await readData({ url });
    expect(items).toHaveLength(expected.size);
    const file = join(theirs.folder, 'backup.db');
    await etcdctl(theirs.tools.etcdctl, url, ['snapshot', 'save', file]);
    const [, manifest = ''] = /^```yaml\n(.*?)^```/ms.exec(pageOf(page)) ?? [];
    const [, key = ''] = /^ *key: (.*)$/m.exec(manifest) ?? [];
    await upload(kubectl, key, gzipSync(readFileSync(file)));

    await reader.type(`kubectl config set-context --current --namespace=${kubectl.namespace}`);
    writeFileSync(join(reader.folder, 'store.yaml'), example('store-s3.yaml', { '    prefix: demo\n': '' }));
    writeFileSync(join(reader.folder, 'restore.yaml'), manifest);
    expect(await reader.follow(page, 'Tell Raftsman where it is', 'Restore it')).toContain('its own checksum is right');
    const restored = await onCluster(kubectl, 'restored', readData);
    expect(restored.items).toEqual(items);
    const seen = await reader.follow('docs/external/README.md', 'Look at the restored data');
    expect(seen.split('\n').filter((line) => expected.has(line))).toHaveLength(20);
  } finally {
    reader.leave();
    await theirs.close();
  }
  await removeNamespace(kubectl);
});
