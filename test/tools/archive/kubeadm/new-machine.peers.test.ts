/** `restore-kubeadm` on a machine that replaces a lost one. */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { parseAllDocuments } from 'yaml';
import { run } from '../../../../hack/kubernetes/command.ts';
import { ENCRYPTION, objectOf, startNode } from './node.ts';

const encryption = `/etc/kubernetes/${ENCRYPTION}`;

const readInitFile = (out: string) =>
  parseAllDocuments(readFileSync(/kubeadm init --config (\S+)/.exec(out)![1]!, 'utf8')).map((one) => one.toJS());

test("on a new machine it writes the folder, and prints a kubeadm init with the backup's configuration", async () => {
  await using node = await startNode();
  const [file, keys] = [await node.save(), await node.keys()];
  node.kubelet.isAlive = false;
  rmSync(join(node.folder, 'manifests'), { recursive: true });
  expect(await node.restore(file, '--yes')).toMatchObject({
    status: 1,
    err: expect.stringContaining('KUBEADM_NOT_STOPPED'),
  });
  await node.killEtcd();
  rmSync(node.data, { recursive: true });
  const { status, out } = await node.restore(file, '--yes');
  const [, configuration, check] =
    /kubeadm init --config (\S+) --skip-phases=addon,upload-config\/kubeadm --ignore-preflight-errors=(\S+)/.exec(out)!;
  expect([status, check, out.includes('To undo')]).toEqual([
    0,
    `DirAvailable-${node.data.replaceAll('/', '-')}`,
    false,
  ]);
  expect(parseAllDocuments(readFileSync(configuration!, 'utf8')).map((one) => one.toJS())).toEqual([
    {
      apiVersion: 'kubeadm.k8s.io/v1beta4',
      kind: 'InitConfiguration',
      localAPIEndpoint: { advertiseAddress: '127.0.0.1', bindPort: 8443 },
      nodeRegistration: { name: 'one', taints: [] },
    },
    node.configuration,
    { kind: 'KubeletConfiguration', maxPods: 250 },
  ]);
  node.writeManifest();
  node.kubelet.isAlive = true;
  expect(await node.keys()).toEqual(keys);
});

test('on a new machine, kubeadm gets the chosen folder and the files that were checked', async () => {
  await using node = await startNode();
  const [file, other] = [await node.save(), join(node.root, 'other')];
  node.kubelet.isAlive = false;
  rmSync(join(node.folder, 'manifests'), { recursive: true });
  await node.killEtcd();
  const { out } = await node.restore(file, '--yes', '--data-dir', other);
  expect(readFileSync(join(other, 'raftsman/kubeadm.yaml'), 'utf8')).toContain(`dataDir: ${other}\n`);
  expect(out).toContain(`\n  cp -a ${node.folder}/. /etc/kubernetes\n`);
});

test('encryption that was turned on in the manifest is checked, and reaches the new kube-apiserver', async () => {
  await using node = await startNode();
  await node.putConfiguration({ apiServer: {} });
  const enc = { path: '/etc/kubernetes/encryption', type: 'DirectoryOrCreate', at: '/enc' };
  await node.putMirror('kube-apiserver', ['--allow-privileged=true', '--encryption-provider-config=/enc/config.yaml'], {
    enc,
  });
  const file = await node.save();
  await node.lose();
  const { status, out } = await node.restore(file, '--yes');
  expect([status, out]).toEqual([0, expect.stringContaining(`${ENCRYPTION} decrypts all 1 encrypted objects`)]);
  expect(readInitFile(out)[1].apiServer).toEqual({
    extraArgs: [{ name: 'encryption-provider-config', value: '/enc/config.yaml' }],
    extraVolumes: [{ name: 'enc', hostPath: enc.path, mountPath: '/enc', readOnly: true, pathType: enc.type }],
  });
});

test.each([[[]], [['--yes']]])(
  'a file that the new kube-apiserver would not read confirms no Secret %j',
  async (flags) => {
    await using node = await startNode();
    await node.putConfiguration({ apiServer: {} });
    const file = await node.save();
    await node.lose();
    expect(await node.restore(file, '--encryption-config', join(node.folder, ENCRYPTION), ...flags)).toEqual({
      status: 1,
      out: expect.not.stringContaining('✓'),
      err: expect.stringContaining('kube-apiserver had no --encryption-provider-config'),
    });
  },
);

test("etcd's folder is that of its mirror pod, and a log beside it is refused", async () => {
  await using node = await startNode();
  const volumes = { 'etcd-data': { path: join(node.root, 'moved'), at: '/var/lib/etcd' } };
  await node.putMirror('etcd', ['--data-dir=/var/lib/etcd', '--wal-dir=/wal'], volumes);
  const withLog = await node.save();
  await node.putMirror('etcd', ['--data-dir=/var/lib/etcd'], volumes);
  const file = await node.save();
  await node.lose();
  expect(await node.restore(withLog, '--yes')).toMatchObject({ status: 1, err: expect.stringContaining('--wal-dir') });
  const { out } = await node.restore(file, '--yes');
  expect(readInitFile(out)[1].etcd).toEqual({ local: { dataDir: join(node.root, 'moved') } });
});

test('the rehearsal lists files and static pods, and each that is missing is a step before kubeadm init', async () => {
  await using node = await startNode();
  const policy = '/etc/kubernetes/audit.yaml';
  const flags = [`--audit-policy-file=${policy}`, '--audit-log-path=/var/log/audit/log', '--bind-address=127.0.0.1'];
  await node.putMirror('kube-apiserver', [`--encryption-provider-config=${encryption}`, ...flags], {
    policy: { path: policy, type: 'File' },
    log: { path: '/var/log/audit', type: 'DirectoryOrCreate' },
  });
  await node.putMirror('kube-vip', ['manager'], { kubeconfig: { path: '/etc/kubernetes/admin.conf' } });
  await node.putMirror('haproxy', [], { own: { path: '/etc/kubernetes/haproxy.cfg', type: 'FileOrCreate' } });
  const file = await node.save();
  expect((await node.restore(file)).out).toContain(`
    files         ${policy}
                  ${encryption}
                  /etc/kubernetes/haproxy.cfg
    static pods   the manifest of haproxy
                  the manifest of kube-vip
    by hand       --bind-address=127.0.0.1 of kube-apiserver
`);

  await node.lose();
  const listSteps = async () => (await node.restore(file, '--yes')).out.match(/^\d\. .*|.*kubeadm reset/gm);
  node.write('haproxy.cfg', 'listen');
  node.write('manifests/balancer.yml', 'metadata: {name: haproxy}');
  node.write('manifests/notes.txt', '{{');
  expect(await listSteps()).toEqual([
    '1. kubeadm reads /etc/kubernetes, so copy your files there:',
    '2. Install kubeadm and the kubelet v1.29.3.',
    `3. Put your saved ${policy} back. The control plane needs it.`,
    '4. Put your saved manifest of the static pod kube-vip into /etc/kubernetes/manifests.',
    expect.stringMatching(/^5\. If the old kubelet had flags of its own/),
    "6. Start the control plane with the backup's configuration:",
    '7. If you still need --bind-address=127.0.0.1 of kube-apiserver, add it to the new manifest. It was not carried over.',
    'If kubeadm init fails, do not run kubeadm reset',
  ]);
  node.write('audit.yaml', 'kind: Policy');
  node.write('manifests/kube-vip.yaml', 'metadata: {name: kube-vip}');
  expect((await listSteps())?.join()).not.toContain('Put your saved');
});

test('a full copy of the Kubernetes folder is no live node, and the printed lines lead to kubeadm init', async () => {
  await using node = await startNode();
  const file = await node.save();
  await node.loseMachine();
  const { out } = await node.restore(file);
  expect(out).toMatch(/Nothing was changed.*its kubelet was never configured/);
  expect(out).not.toContain("stops this node's control plane");
  const { status, err } = await node.restore(file, '--yes');
  expect([status, err, existsSync(node.data)]).toEqual([1, expect.stringContaining('was never configured'), false]);
  const lines = err.match(/^ {2}.*/gm)!;
  expect(lines[0]).toBe(`  mkdir -p ${node.folder}-copied`);
  await run('bash', ['-euc', lines.join('\n')]);
  expect(readInitFile((await node.restore(file, '--yes')).out)[1]).toEqual(node.configuration);
});

test('copied kubeconfigs are moved away before the folder is copied to its place', async () => {
  await using node = await startNode();
  const file = await node.save();
  await node.lose();
  node.write('admin.conf', '');
  expect((await node.restore(file, '--yes')).out).toMatch(/\n {2}mv \S+\/admin.conf .*\n {2}cp -a /s);
});

test('a restore that began with manifests, and continues without them, knows the configuration and the needs', async () => {
  await using node = await startNode();
  const file = await node.save();
  await node.restore(file, '--yes');
  rmSync(join(node.folder, 'manifests'), { recursive: true });
  const { out } = await node.restore(file, '--yes');
  expect(out).toMatch(/continuing the restore.*Install kubeadm and the kubelet v1.29.3.*the backup's configuration/s);
  expect(readInitFile(out)[1]).toEqual(node.configuration);
});

test('a record of 0.8.0, which has no needs and no revision of the moment, is continued', async () => {
  await using node = await startNode();
  const file = await node.save();
  await node.lose();
  await node.restore(file, '--yes');
  const path = join(node.data, 'member/raftsman-restore.json');
  const { needs: _needs, momentRevision: _revision, ...old } = JSON.parse(readFileSync(path, 'utf8'));
  writeFileSync(path, JSON.stringify(old));
  rmSync(file);
  const { status, out } = await node.restore(file, '--yes', '--data-dir', node.data);
  expect([status, out]).toEqual([0, expect.stringContaining('continuing the restore')]);
  expect(readInitFile(out)[1]).toEqual(node.configuration);
});

test('a mounted folder is needed as a whole, and so is a named file in a folder of the system', async () => {
  await using node = await startNode();
  const [admission, authority] = ['/etc/kubernetes/admission', '/etc/ssl/certs/dex-ca.pem'];
  const flags = [
    ...[`--encryption-provider-config=${encryption}`, `--admission-control-config-file=${admission}/config.yaml`],
    ...[`--oidc-ca-file=${authority}`, '--audit-log-path=/data/audit/log'],
  ];
  await node.putMirror('kube-apiserver', flags, {
    admission: { path: admission, type: 'DirectoryOrCreate' },
    all: { path: '/etc/kubernetes', type: 'Directory' },
    system: { path: '/etc/ssl/certs', type: 'Directory' },
    log: { path: '/data/audit', type: 'DirectoryOrCreate' },
  });
  const file = await node.save();
  await node.lose();
  const listed = (await node.restore(file)).out.match(/(?<=^ {4}(files| {5}) +)\/.*/gm);
  expect(listed).toEqual([admission, `${admission}/config.yaml`, encryption, authority]);
  const listMissing = async () => (await node.restore(file, '--yes')).out.match(/(?<=Put your saved )\S+/g);
  expect(await listMissing()).toEqual([admission, authority]);
  node.write('admission/other.yaml', '');
  expect(await listMissing()).toEqual([`${admission}/config.yaml`, authority]);
});

test('a moment without the mirror pod of kube-apiserver says so, and both refusals name another moment', async () => {
  await using node = await startNode();
  await node.client.deleteRange({ key: Buffer.from('/registry/pods/kube-system/kube-apiserver-one') });
  const declared = await node.save();
  await node.putConfiguration({ apiServer: {} });
  const file = await node.save();
  await node.lose();
  expect(await node.restore(declared)).toMatchObject({
    status: 0,
    out: expect.stringMatching(/! flags +this moment has no mirror pod of kube-apiserver/),
  });
  const { out } = await node.restore(file, '--yes');
  expect(out).toMatch(/✗ Secrets .*no mirror pod.*another moment with --at/);
  expect(out).not.toContain('--encryption-config');
  const { err } = await node.restore(file, '--yes', '--encryption-config', join(node.folder, ENCRYPTION));
  expect(err).toMatch(/no mirror pod.*another moment with --at/);
  expect(err).not.toContain('Leave out');
});

test.each([
  ['its address', [], ['127.0.0.1'], '127.0.0.1', false],
  ['the new address in place of the old', ['--address', '127.0.0.9'], ['127.0.0.1'], '127.0.0.9', false],
  ['no address that the machine lacks', [], ['192.0.2.77'], undefined, true],
  ['the family that the machine has', [], ['127.0.0.1', '2001:db8::7'], '127.0.0.1', true],
  ['only the first address of a family', [], ['127.0.0.1', '192.0.2.77'], '127.0.0.1', false],
])('the new kubelet gets %s', async (_, flags, internal, expected, isWarned) => {
  await using node = await startNode();
  const addresses = [
    { type: 'ExternalIP', address: '203.0.113.1' },
    ...internal.map((address) => ({ type: 'InternalIP', address })),
  ];
  await node.put('minions/one', objectOf('Node', { status: { addresses } }));
  const file = await node.save();
  await node.lose();
  const { out } = await node.restore(file, '--yes', '--others-moved-away', ...flags);
  expect(readInitFile(out)[0].nodeRegistration.kubeletExtraArgs).toEqual(
    expected && [{ name: 'node-ip', value: expected }],
  );
  expect(out.includes(`! node address  the Node had ${internal.at(-1)}`)).toBe(isWarned);
});

test('a lone node that is replaced at another address has no node to join', async () => {
  await using node = await startNode();
  const file = await node.save();
  await node.lose();
  const { status, out } = await node.restore(file, '--yes', '--address', '127.0.0.9', '--others-moved-away');
  expect([status, out]).toEqual([0, expect.not.stringContaining('kubeadm join')]);
});
