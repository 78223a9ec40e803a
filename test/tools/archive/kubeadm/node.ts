/**
 * The files of a control plane node around a real etcd, and a loop that runs it while its manifest exists.
 * `test/e2e/kubeadm.long.test.ts` has the real kubelet and kube-apiserver.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { createCipheriv, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect } from '@jest/globals';
import { stringify } from 'yaml';
import { newAuthority } from '../../../../hack/kubernetes/certificates.ts';
import { tool } from '../../../../hack/kubernetes/go-build.ts';
import { methods } from '../../../../src/etcd/methods.ts';
import { readPresentData } from '../../../../src/tools/archive/kubeadm/data-folder.ts';
import { patientClient } from '../../../etcd/client.ts';
import { electionFlags, loneElections } from '../../../setup/elections.ts';
import { newFolder } from '../../../setup/folder.ts';
import { freePorts } from '../../../setup/ports.ts';
import { until } from '../../../setup/until.ts';
import { archive } from '../run.ts';

export const presentKey = Buffer.alloc(32, 1);
export const ENCRYPTION = 'encryption/config.yaml';

export const formatEncryption = (
  keys: Record<string, Buffer>,
  more: object[] = [{ identity: {} }],
  resources = ['secrets'],
) =>
  stringify({
    kind: 'EncryptionConfiguration',
    resources: [
      {
        resources,
        providers: [
          { aescbc: { keys: Object.entries(keys).map(([name, key]) => ({ name, secret: key.toString('base64') })) } },
          ...more,
        ],
      },
    ],
  });

export const objectOf = (kind: string, rest: object = {}) =>
  JSON.stringify({ apiVersion: 'v1', kind, metadata: {}, ...rest });

function encrypt(text: string): Buffer {
  const start = randomBytes(16);
  const cipher = createCipheriv('aes-256-cbc', presentKey, start);
  return Buffer.concat([Buffer.from('k8s:enc:aescbc:v1:two:'), start, cipher.update(text), cipher.final()]);
}

export async function startNode() {
  const [root, [clientPort, peerPort], program] = [newFolder(), await freePorts(2), await tool('etcd')];
  const [folder, data] = [join(root, 'kubernetes'), join(root, 'etcd')];
  const [url, peerUrl] = [`http://127.0.0.1:${clientPort}`, `http://127.0.0.1:${peerPort}`];
  const write = (name: string, content: string) => {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), content);
  };
  const flags = [
    ...['--name=one', `--data-dir=${data}`, `--initial-cluster=one=${peerUrl}`],
    ...[`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`],
    ...[`--listen-peer-urls=${peerUrl}`, `--initial-advertise-peer-urls=${peerUrl}`],
    ...electionFlags(loneElections),
  ];
  const writeManifest = (...more: string[]) =>
    write(
      'manifests/etcd.yaml',
      stringify({ spec: { containers: [{ name: 'etcd', command: ['etcd', ...flags, ...more] }] } }),
    );
  const authority = newAuthority('kubernetes');
  writeManifest();
  write('pki/ca.crt', authority.certificate);
  for (const name of ['ca.key', 'sa.key', 'etcd/ca.key', 'front-proxy-ca.key']) write(`pki/${name}`, authority.key);
  write(ENCRYPTION, formatEncryption({ two: presentKey }));

  const kubeletCertificate = join(root, 'kubelet-client-current.pem');
  writeFileSync(kubeletCertificate, authority.certificate);
  write('kubelet.conf', stringify({ users: [{ user: { 'client-certificate': kubeletCertificate } }] }));

  let child: ChildProcess | undefined;
  const kubelet = { isAlive: true };
  const loop = setInterval(() => {
    if (!kubelet.isAlive) return;
    if (!existsSync(join(folder, 'manifests/etcd.yaml'))) {
      if (child?.killed === false) child.kill();
    } else
      child ??= spawn(program, flags, { stdio: 'ignore' }).once('exit', () => {
        child = undefined;
      });
  }, 50);
  const client = patientClient({ endpoints: [url] });
  const put = async (key: string, value: string | Buffer) =>
    (await client.put({ key: Buffer.from(`/registry/${key}`), value: Buffer.from(value) })).header!.revision;
  const read = () => until('etcd to serve', () => client.range({ key: Buffer.of(0), rangeEnd: Buffer.of(0) }));
  const killEtcd = async () => {
    if (child?.kill('SIGKILL')) await once(child, 'exit');
  };
  const loseMachine = async () => {
    kubelet.isAlive = false;
    await killEtcd();
    for (const path of [data, kubeletCertificate]) rmSync(path, { recursive: true });
  };
  await read();
  const configuration = {
    apiVersion: 'kubeadm.k8s.io/v1beta4',
    kind: 'ClusterConfiguration',
    kubernetesVersion: 'v1.29.3',
    etcd: { local: { dataDir: data } },
    apiServer: { extraArgs: [{ name: 'encryption-provider-config', value: `/etc/kubernetes/${ENCRYPTION}` }] },
  };
  const annotations = { 'kubeadm.kubernetes.io/kube-apiserver.advertise-address.endpoint': '127.0.0.1:8443' };
  const putMap = (name: string, data: object) => put(`configmaps/kube-system/${name}`, objectOf('ConfigMap', { data }));
  await put('namespaces/kube-system', objectOf('Namespace'));
  await putMap('kube-root-ca.crt', { 'ca.crt': authority.certificate });
  await putMap('kubeadm-config', { ClusterConfiguration: stringify(configuration) });
  await putMap('kubelet-config', { kubelet: 'kind: KubeletConfiguration\nmaxPods: 250\n' });
  await put(
    'pods/kube-system/kube-apiserver-one',
    objectOf('Pod', { metadata: { annotations }, spec: { nodeName: 'one' } }),
  );
  await put('minions/one', objectOf('Node', { spec: { taints: [{ key: 'node.kubernetes.io/not-ready' }] } }));
  await put('secrets/shop/password', encrypt(objectOf('Secret')));

  return {
    /** As the kubelet writes it for a static pod. `volumes`: by name, their `hostPath` and where they are mounted. */
    putMirror(
      name: string,
      flags: string[],
      volumes: Record<string, { path: string; type?: string; at?: string }> = {},
    ) {
      const all = Object.entries(volumes);
      const volumeMounts = all.map(([name, { path, at }]) => ({ name, mountPath: at ?? path, readOnly: true }));
      const metadata = {
        name: `${name}-one`,
        annotations: { ...(name === 'kube-apiserver' && annotations), 'kubernetes.io/config.mirror': '1f' },
      };
      const spec = {
        nodeName: 'one',
        containers: [{ name, command: [name, ...flags], volumeMounts }],
        volumes: all.map(([name, { path, type }]) => ({ name, hostPath: { path, type } })),
      };
      return put(`pods/kube-system/${name}-one`, objectOf('Pod', { metadata, spec }));
    },
    putConfiguration: (fields: object) =>
      putMap('kubeadm-config', { ClusterConfiguration: stringify({ ...configuration, ...fields }) }),
    /** A learner that never runs. Resolves to its port when etcd's file has it. */
    async addMember(): Promise<number> {
      const [port] = await freePorts(1);
      await client.call(methods.memberAdd, { isLearner: true, peerURLs: [`https://127.0.0.1:${port}`] });
      await until('the member in the file', async () => (await readPresentData(data))?.servers.length === 2);
      return port!;
    },
    /** Leaves a full copy of `/etc/kubernetes`. */
    loseMachine,
    /** Leaves the files that a user has kept. */
    async lose() {
      await loseMachine();
      for (const name of ['manifests', 'kubelet.conf']) rmSync(join(folder, name), { recursive: true });
    },
    ...{ root, folder, data, url, peerUrl, configuration, kubelet, write, writeManifest, put, killEtcd, client },
    keys: async () =>
      (await read()).kvs.map(({ key, value, modRevision }) => [
        String(Buffer.from(key)),
        Buffer.from(value).toString('latin1'),
        modRevision,
      ]),
    revision: async () => (await read()).header!.revision,
    async save(): Promise<string> {
      const file = join(newFolder(), 'backup.snap');
      expect(await archive('save', '--endpoints', url, file)).toMatchObject({ status: 0 });
      return file;
    },
    restore: (...words: string[]) => archive('restore-kubeadm', ...words, '--kubernetes-dir', folder),
    /** All that a restore may change, but for what etcd writes. */
    files: () => [
      readdirSync(data),
      readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => {
        const path = join(folder, name);
        return [name, statSync(path).isFile() && readFileSync(path, 'utf8')];
      }),
    ],
    async [Symbol.asyncDispose]() {
      clearInterval(loop);
      client.close();
      await killEtcd();
    },
  };
}
