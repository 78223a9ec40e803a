import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { beforeAll, expect, test } from '@jest/globals';
import { etcdVersions } from '../../hack/kubernetes/parts.ts';
import { s3 } from '../../hack/kubernetes/s3.ts';
import { Pods } from '../engines/etcd/pods.ts';
import { etcdctl } from '../etcd/etcdctl.ts';
import { readData, writeData } from './data.ts';
import { bringEtcd } from './etcd-images.ts';
import type { Kubectl } from './kubectl.ts';
import { example, kubeconfig, newNamespace, removeNamespace } from './namespace.ts';
import { pageOf, Reader } from './pages.ts';
import { onCluster } from './target.ts';

const page = 'docs/external/file.md';
const [, , older] = etcdVersions;

beforeAll(() => bringEtcd([older]));

/** Stores a file as a script or another operator does. */
async function upload(kubectl: Kubectl, Key: string, Body: Uint8Array): Promise<void> {
  const { url: endpoint, close } = await kubectl.in(s3.namespace).forward(`service/${s3.service}`, s3.port);
  const credentials = { accessKeyId: s3.accessKeyId, secretAccessKey: s3.secretAccessKey };
  const client = new S3Client({ endpoint, credentials, region: 'us-east-1', forcePathStyle: true });
  try {
    await client.send(new PutObjectCommand({ Bucket: s3.bucket, Key, Body }));
  } finally {
    client.destroy();
    close();
  }
}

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
