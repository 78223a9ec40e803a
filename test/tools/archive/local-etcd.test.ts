import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from '@jest/globals';
import { parseArchiveCommand } from '../../../src/tools/archive/archive-flags.ts';
import { findLocalEtcd } from '../../../src/tools/archive/local-etcd.ts';
import { newFolder } from '../../setup/folder.ts';

function machineWith(file: string, text = ''): string {
  const root = newFolder();
  mkdirSync(dirname(join(root, file)), { recursive: true });
  writeFileSync(join(root, file), text);
  return root;
}

test.each([
  ['https://10.0.0.1:2379,https://127.0.0.1:2379', 'https://127.0.0.1:2379'],
  ['https://[fd00::1]:2379,https://[::1]:2379', 'https://[::1]:2379'],
  ['https://0.0.0.0:12379', 'https://127.0.0.1:12379'],
  ['https://10.0.0.1:2379', 'https://10.0.0.1:2379'],
])('the etcd of kubeadm that listens at %s', async (urls, endpoints) => {
  const command = ['etcd', `--listen-client-urls=${urls}`, '--trusted-ca-file=/srv/pki/etcd/ca.crt'];
  const root = machineWith(
    'etc/kubernetes/manifests/etcd.yaml',
    JSON.stringify({ spec: { containers: [{ name: 'etcd', command }] } }),
  );
  expect(await findLocalEtcd(root)).toEqual({
    distribution: 'kubeadm',
    endpoints,
    tlsFolder: join(root, 'srv/pki/etcd'),
  });
});

test.each(['k3s', 'RKE2'])('the etcd of %s', async (distribution) => {
  const folder = `var/lib/rancher/${distribution.toLowerCase()}/server/tls/etcd`;
  const root = machineWith(`${folder}/client.crt`);
  await expect(findLocalEtcd(root)).rejects.toThrow('runs no etcd: it keeps its data in SQLite');
  mkdirSync(join(root, folder, '../../db/etcd'), { recursive: true });
  expect(await findLocalEtcd(root)).toEqual({
    distribution,
    endpoints: 'https://127.0.0.1:2379',
    tlsFolder: join(root, folder),
  });
});

test('a machine without an etcd', () =>
  expect(findLocalEtcd(newFolder())).rejects.toThrow('Run it on a control plane node'));

const local = { isLocal: true };

test.each([
  ['save --local a.snap', local],
  ['usage --local', { source: local }],
  ['put-back --local namespace/shop', { source: local, into: local, at: 'before-deletion', isConfirmed: false }],
  [
    'put-back --local --in shop --at 5 --into http://a',
    { source: local, into: { endpoints: 'http://a' }, at: { revision: 5 } },
  ],
  ['put-back a.snap /key --into local', { source: { kind: 'file' }, into: local, at: undefined }],
])('%s', (line, command) => expect(parseArchiveCommand(line.split(' '))).toMatchObject(command));

test('--local is not taken beside --endpoints', () =>
  expect(() => parseArchiveCommand(['log', '--local', '--endpoints=a'])).toThrow('not both'));
