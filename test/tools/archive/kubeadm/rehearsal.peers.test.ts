/** What `restore-kubeadm` checks before it changes anything. */
import { createPrivateKey, createPublicKey } from 'node:crypto';
import { rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { newAuthority } from '../../../../hack/kubernetes/certificates.ts';
import { buildName, signCertificate } from '../../../../src/operator/tls/x509.ts';
import { freePort } from '../../../setup/ports.ts';
import { ENCRYPTION, formatEncryption, objectOf, presentKey, startNode } from './node.ts';

type Node = Awaited<ReturnType<typeof startNode>>;
const oldKey = Buffer.alloc(32, 2);

test('without --yes it builds the moment, checks it, and changes nothing', async () => {
  await using node = await startNode();
  const [file, before, revision] = [await node.save(), node.files(), await node.revision()];
  const { status, out } = await node.restore(file);
  expect([status, out.replaceAll(node.root, '').replace(/, which was.*|\d{4}-\d\d-\d\d/g, '')]).toEqual([
    0,
    `the moment: revision 8
  ✓ data          7 keys were built, and compared with the backup
  ✓ Secrets       /kubernetes/encryption/config.yaml decrypts all 1 encrypted objects
  ✓ CA            /kubernetes/pki/ca.crt is the backup's
  ✓ certificates  valid until 
  ✓ other members the old etcd had none
A new machine would need the following. Save the files outside of this cluster:
    address       127.0.0.1, as the node one
    version       kubeadm and kubelet v1.29.3
    kubelet       your own flags, as in /etc/default/kubelet. The backup has only its address
    CAs           /etc/kubernetes/pki/{ca,sa,front-proxy-ca,etcd/ca}.*
    files         /etc/kubernetes/encryption/config.yaml
Nothing was changed. With --yes, this command stops this node's control plane, keeps the old data in /etcd, and starts it with this moment
`,
  ]);
  expect([node.files(), await node.revision()]).toEqual([before, revision]);
});

test.each<[string, (node: Node) => unknown, RegExp, string]>([
  [
    'a key that the file lacks',
    (node) => node.write(ENCRYPTION, formatEncryption({ one: oldKey })),
    /✗ Secrets .*secrets\/shop\/password is encrypted with aescbc:two/,
    '--allow-unreadable',
  ],
  [
    'another key under its name',
    (node) => node.write(ENCRYPTION, formatEncryption({ two: oldKey })),
    /✗ Secrets .*has with another secret/,
    '--allow-unreadable',
  ],
  [
    'a key that is only for ConfigMaps',
    (node) => node.write(ENCRYPTION, formatEncryption({ two: presentKey }, [], ['configmaps'])),
    /✗ Secrets .*aescbc:two/,
    '--allow-unreadable',
  ],
  [
    'no encryption configuration',
    (node) => rmSync(join(node.folder, ENCRYPTION)),
    /✗ Secrets .*config.yaml does not exist/,
    '--allow-unreadable',
  ],
  [
    'a Secret from before encryption was turned on',
    (node) => {
      node.write(ENCRYPTION, formatEncryption({ two: presentKey }, [], ['*.*']));
      return node.put('secrets/shop/plain', objectOf('Secret'));
    },
    /✗ Secrets .*shop\/plain is not encrypted.*identity/,
    '--allow-unreadable',
  ],
  [
    'a KMS that the file does not name',
    (node) => node.put('secrets/shop/far', 'k8s:enc:kms:v2:vault:\x01\x02'),
    /✗ Secrets .*shop\/far is encrypted with kms:vault/,
    '--allow-unreadable',
  ],
  [
    'another CA',
    (node) => {
      const { certificate, key } = newAuthority('kubernetes');
      node.write('pki/ca.crt', certificate);
      node.write('pki/ca.key', key);
    },
    /✗ CA .*is not the backup's CA/,
    '--allow-other-ca',
  ],
  [
    "another CA's key",
    (node) => node.write('pki/ca.key', newAuthority('x').key),
    /✗ CA .*is not its key/,
    '--allow-other-ca',
  ],
  [
    'no pki',
    (node) => rmSync(join(node.folder, 'pki'), { recursive: true }),
    /✗ CA .*does not exist/,
    '--allow-other-ca',
  ],
])('K4: %s refuses before any change, and a flag continues', async (_, spoil, line, flag) => {
  await using node = await startNode();
  await spoil(node);
  const [file, before] = [await node.save(), node.files()];
  for (const flags of [[], ['--yes']])
    expect(await node.restore(file, ...flags)).toEqual({
      status: 1,
      out: expect.stringMatching(new RegExp(`${line.source}.*add ${flag}`)),
      err: expect.stringContaining('KUBEADM_FILES_DIFFER'),
    });
  expect(node.files()).toEqual(before);
  expect(await node.restore(file, flag)).toMatchObject({ status: 0, out: expect.stringContaining('  ! ') });
});

test('an expired certificate, a missing key and a KMS only warn', async () => {
  await using node = await startNode();
  const privateKey = createPrivateKey(newAuthority('x').key);
  const subject = {
    name: buildName('x'),
    publicKey: createPublicKey(privateKey),
    lifetime: { notBefore: 1e12, notAfter: 1.1e12 },
  };
  const expired = signCertificate(subject, { name: subject.name, privateKey }, []);
  node.write('pki/etcd/server.crt', expired);
  node.write('scheduler.conf', `users:\n- user:\n    client-certificate-data: ${btoa(expired)}\n`);
  rmSync(join(node.folder, 'pki/sa.key'));
  node.write(ENCRYPTION, formatEncryption({ two: presentKey }, [{ kms: { apiVersion: 'v2', name: 'vault' } }]));
  await node.put('secrets/shop/far', 'k8s:enc:kms:v2:vault:\x01\x02');
  const { status, out } = await node.restore(await node.save());
  expect(status).toBe(0);
  expect(out).toMatch(/! Secrets .*kms:vault. This command cannot judge a KMS/);
  expect(out).toMatch(/! certificates .*expired: pki\/etcd\/server.crt, scheduler.conf.*kubeadm certs renew all/);
  expect(out).toMatch(/! certificates .*sa.key is missing/);
});

test('it refuses while another member answers, and its silence has to be confirmed', async () => {
  await using node = await startNode();
  const [file, port] = [await node.save(), await node.addMember()];
  const before = node.files();
  {
    await using _other = createServer((socket) => socket.destroy()).listen(port, '127.0.0.1');
    const { status, out } = await node.restore(file);
    expect([status, out]).toEqual([0, expect.stringMatching(/✓ other members .*A restore will ask you to stop/)]);
    expect(out).not.toMatch(/[✗!]/);
    expect(await node.restore(file, '--others-moved-away')).toMatchObject({
      status: 0,
      out: expect.stringMatching(/! other members etcd still runs/),
    });
    expect(await node.restore(file, '--yes', '--others-moved-away')).toMatchObject({
      status: 1,
      out: expect.stringContaining(`✗ other members etcd still runs at https://127.0.0.1:${port}`),
    });
  }
  expect(await node.restore(file, '--yes')).toMatchObject({
    status: 1,
    out: expect.stringContaining('add --others-moved-away'),
    err: expect.stringContaining(`\n  mv ${node.data}/member ${node.data}-before-$(date +%s)\n`),
  });
  expect(node.files()).toEqual(before);
  expect(await node.restore(file, '--yes', '--others-moved-away')).toMatchObject({
    status: 0,
    out: expect.stringContaining(
      'kubeadm join phase etcd-join --control-plane --apiserver-advertise-address 127.0.0.1\n',
    ),
  });
});

test('a removed member that the manifest still names is no member, whatever runs at its address', async () => {
  await using node = await startNode();
  const [file, port] = [await node.save(), await freePort()];
  node.writeManifest(`--initial-cluster=one=${node.peerUrl},removed=https://127.0.0.1:${port}`);
  await using _unrelated = createServer((socket) => socket.destroy()).listen(port, '127.0.0.1');
  const { status, out } = await node.restore(file, '--yes');
  expect([status, out]).toEqual([0, expect.stringContaining('✓ other members the old etcd had none')]);
  expect(out).not.toMatch(/kubeadm join|docs\/|kubectl raftsman|spec\./);
});

test.each<[string, (node: Node) => unknown, string[], string]>([
  [
    'data of no Kubernetes',
    (node) => node.client.deleteRange({ key: Buffer.from('/registry/namespaces/kube-system') }),
    [],
    'holds no Kubernetes',
  ],
  [
    'the saved files on another machine',
    (node) => node.writeManifest('--initial-advertise-peer-urls=https://192.0.2.1:2380'),
    [],
    'on the node itself',
  ],
  ['keys that kube-apiserver would not read', () => {}, ['--encryption-config', '/nowhere.yaml'], 'Put the keys there'],
  ['a log in a folder of its own', (node) => node.writeManifest('--wal-dir=/wal'), [], '--wal-dir'],
  ['another folder than etcd uses', () => {}, ['--data-dir', '/nowhere'], 'Leave the flag out'],
  [
    'a manifest that is cut off',
    (node) => node.write('manifests/etcd.yaml', 'spec: {containers: ['),
    [],
    'etcd.yaml is not YAML',
  ],
])('--yes refuses %s', async (_, change, flags, words) => {
  await using node = await startNode();
  await change(node);
  const [file, before] = [await node.save(), node.files()];
  expect(await node.restore(file, '--yes', ...flags)).toMatchObject({ status: 1, err: expect.stringContaining(words) });
  expect(node.files()).toEqual(before);
});
