/**
 * What the program tells a person on a node whose Kubernetes is down: there is no manual, no kubectl and no operator.
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { writeFacts } from '../../../src/archives/stores/archive-facts.ts';
import { S3Store } from '../../../src/archives/stores/s3/s3.ts';
import { stream } from '../../archives/format/samples.ts';
import { type S3Server, startS3 } from '../../archives/stores/s3/versitygw.ts';
import { newFolder } from '../../setup/folder.ts';
import { canMount, mountDisk } from '../../setup/mounts.ts';
import { freePort } from '../../setup/ports.ts';
import { compiled, mainFile } from '../../setup/program.ts';
import { objectOf, startNode } from './kubeadm/node.ts';
import { archive } from './run.ts';

const folder = newFolder();
const needsKubernetes = /docs\/|manual|kubectl raftsman|spec[.:]|RaftRestore|NetworkPolic|this Kubernetes/;
let server: S3Server;
let node: Awaited<ReturnType<typeof startNode>>;
let firstRevision: number;

/** No name is ever sent to a DNS server. */
const withoutDns = join(folder, 'without-dns.cjs');
writeFileSync(
  withoutDns,
  `require('node:dns').lookup = (hostname, _, done) =>
    process.nextTick(done, Object.assign(new Error('getaddrinfo failed'), { code: process.env.LOOKUP, hostname }));`,
);

function writeStore(name: string, place: object, stringData: object): string {
  const items = [
    { kind: 'RaftSnapshotStore', metadata: { name: 'backups' }, spec: place },
    { kind: 'Secret', metadata: { name: 'keys' }, stringData },
  ];
  writeFileSync(join(folder, name), JSON.stringify({ kind: 'List', items }));
  return join(folder, name);
}
const credentialsSecret = { name: 'keys' };
const presentKey = () => ({
  AWS_ACCESS_KEY_ID: server.credentials.accessKeyId,
  AWS_SECRET_ACCESS_KEY: server.credentials.secretAccessKey,
});
function writeS3(fields: object = {}, key: object = {}, name = 'secrets.yaml'): string {
  const s3 = { bucket: server.bucket, endpoint: server.endpoint, forcePathStyle: true, credentialsSecret, ...fields };
  return writeStore(name, { s3 }, { ...presentKey(), ...key });
}

/** Gives a line to a shell, in which `raftsman` is the real program. */
function start(line: string, env: object = {}) {
  const program = 'raftsman() { exec "$NODE" --require "$PRELOAD" "$MAIN" "$@"; }';
  const own = { NODE: process.execPath, PRELOAD: withoutDns, MAIN: mainFile, AWS_EC2_METADATA_DISABLED: 'true' };
  const child = spawn('/bin/sh', ['-c', `${program}; ${line}`], { env: { ...compiled, ...own, ...env } });
  const said = { out: '', err: '' };
  child.stdout.on('data', (text) => (said.out += text));
  child.stderr.on('data', (text) => (said.err += text));
  return { child, said, ended: once(child, 'close').then(([status]) => ({ status, ...said })) };
}
const type = (line: string, env?: object) => start(line, env).ended;
const rehearsal = (file: string, cluster = 'plain', more = '') =>
  `raftsman archive restore-kubeadm --store ${file} --cluster etcd-backup/${cluster} --kubernetes-dir ${node.folder} ${more}`;
const passed = { status: 0, out: expect.stringContaining('Nothing was changed') };

async function expectRefusal(line: string, words: string, env?: object): Promise<string> {
  const { status, err } = await type(line, env);
  expect({ status, err }).toEqual({ status: 1, err: expect.stringContaining(words) });
  expect(err).not.toMatch(needsKubernetes);
  return err;
}

/** With the facts that a Job writes beside it. */
async function upload(of: typeof node, name: string, minutesAgo: number, kubernetesId?: string): Promise<void> {
  const { bucket, endpoint, credentials } = server;
  const store = new S3Store({ bucket, endpoint, forcePathStyle: true }, { credentials });
  const [file, key] = [await of.save(), `etcd-backup/${name}-0badcafe.snap`];
  await store.put(key, stream(readFileSync(file)));
  const { engine, clusterId, revision, keys } = JSON.parse((await archive('inspect', file)).out);
  const createdAt = new Date(Date.now() - minutesAgo * 60_000).toISOString();
  const sizeBytes = statSync(file).size;
  await writeFacts(store, key, { engine, clusterId, revision, keys, createdAt, sizeBytes, kubernetesId });
  store.close();
}

beforeAll(async () => {
  [server, node] = await Promise.all([startS3(), startNode()]);
  const begin = (uid: string) => node.put('namespaces/kube-system', objectOf('Namespace', { metadata: { uid } }));
  await begin('old');
  firstRevision = Number(await node.put('deployments/kube-system/coredns', objectOf('Deployment')));
  await upload(node, 'plain/first', 30, 'old');
  await upload(node, 'emptied/first', 30, 'old');
  await upload(node, 'replaced/first', 30, 'old');
  rmSync(node.data, { recursive: true });
  await node.killEtcd();
  await node.keys();
  await begin('new');
  await upload(node, 'emptied/second', 10);
  await upload(node, 'replaced/second', 10, 'new');
});
afterAll(async () => {
  await node?.[Symbol.asyncDispose]();
  await server?.close();
});

test.each(['plain', 'emptied'])('list first advises a rehearsal that can be pasted: %s', async (cluster) => {
  const file = writeS3({}, {}, 'my secrets.yaml');
  const { out } = await type(`raftsman archive list --store '${file}' --cluster etcd-backup/${cluster}`);
  const [first, ...others] = out.split('\n').filter((line) => line.startsWith('  '));
  expect(first).toBe(`  raftsman archive restore-kubeadm --store '${file}' --cluster etcd-backup/${cluster}`);
  expect(others).toEqual([expect.stringMatching(/archive export --store '.*--to snapshot.db/)]);
  expect(out).toContain('--yes');
  expect(out).not.toMatch(needsKubernetes);
  const pasted = await type(`${first} --kubernetes-dir ${node.folder}`);
  expect(pasted).toMatchObject(passed);
  expect(pasted.out).toContain(`the moment: revision ${firstRevision},`);
});

test('list names the lost history where the command would not choose it', async () => {
  const { out } = await type(`raftsman archive list --store ${writeS3()} --namespace etcd-backup`);
  expect(out).not.toMatch(needsKubernetes);
  const commands = out.match(/raftsman archive restore-kubeadm .*/g)!;
  expect(commands).toHaveLength(3);
  const command = commands.find((one) => one.includes('etcd-backup/replaced --cluster-id '));
  const pasted = await type(`${command} --kubernetes-dir ${node.folder}`);
  expect(pasted).toMatchObject(passed);
  expect(pasted.out).toContain(`the moment: revision ${firstRevision},`);
});

describe('a rotated key', () => {
  test('in the variables is not blamed on the file', async () => {
    const env = { ...presentKey(), AWS_SECRET_ACCESS_KEY: 'old' };
    await expectRefusal(rehearsal(writeS3()), 'looked for credentials on this machine, not in', env);
  });

  test.each(['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY'])('is cured by variables, if %s is old', async (name) => {
    const line = rehearsal(writeS3({}, { [name]: 'old' }));
    await expectRefusal(line, 'set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY');
    expect(await type(line, presentKey())).toMatchObject(passed);
  });

  test('gets that cure for one archive too', async () => {
    const file = writeS3({}, { AWS_ACCESS_KEY_ID: 'old' });
    const line = `raftsman archive verify --store ${file} --key etcd-backup/plain/first-0badcafe.snap`;
    await expectRefusal(line, 'set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY');
  });
});

describe('a bucket at the name of a Service', () => {
  const endpoint = 'http://minio.backup.svc:9000';
  const inside = 'minio.backup.svc is inside the Kubernetes cluster, and goes down with it';

  test.each(['EAI_AGAIN', 'ENOTFOUND'])('is said to go down with the cluster after %s', async (LOOKUP) => {
    await expectRefusal(rehearsal(writeS3({ endpoint })), inside, { LOOKUP });
  });

  test('is so in the protocol of Azure too', async () => {
    const azure = { container: 'backups', endpoint: `${endpoint}/account`, credentialsSecret };
    const file = writeStore('azure.yaml', { azure }, { AZURE_STORAGE_KEY: 'a2V5' });
    await expectRefusal(rehearsal(file), inside, { LOOKUP: 'ENOTFOUND' });
  });

  test('may be behind a name without dots', async () => {
    const line = rehearsal(writeS3({ endpoint: 'http://minio:9000' }));
    await expectRefusal(line, 'If minio is a Service, it is inside the Kubernetes cluster', { LOOKUP: 'ENOTFOUND' });
  });

  test('is told apart from any other name', async () => {
    const line = rehearsal(writeS3({ endpoint: 'http://svc.invalid' }));
    await expectRefusal(line, 'check the DNS of this machine', { LOOKUP: 'EAI_AGAIN' });
  });
});

(canMount() ? test : test.skip)('a full temporary folder is cured by TMPDIR', async () => {
  const TMPDIR = newFolder();
  mountDisk(TMPDIR, '4k');
  try {
    const err = await expectRefusal(rehearsal(writeS3()), 'set TMPDIR to a folder with more room', { TMPDIR });
    expect(err).not.toContain('make it larger');
  } finally {
    execFileSync('umount', [TMPDIR]);
  }
});

test.each(['plain', 'emptied'])('a wrong year gives only the nearest moment, to paste: %s', async (cluster) => {
  const file = writeS3();
  const err = await expectRefusal(rehearsal(file, cluster, '--at 2020-01-04T03:35:00Z'), 'The nearest moment is');
  const [, flags] =
    /^[^\n;]*For it, use (--at \d+(?: --cluster-id \S+)?) \[ARCHIVE_MOMENT_MISSING\]\n$/.exec(err) ?? [];
  expect([err, flags]).toEqual([err, expect.stringContaining(`--at ${firstRevision}`)]);
  expect(await type(rehearsal(file, cluster, flags))).toMatchObject(passed);
});

test('a year in the future gives the newest moment', async () => {
  await expectRefusal(rehearsal(writeS3(), 'plain', '--at 2999-01-04T03:35:00Z'), 'use --at last');
});

test('a silent bucket is named within ten seconds', async () => {
  await using silent = createServer((socket) => void socket.on('error', () => {}).resume());
  await once(silent.listen(0, '127.0.0.1'), 'listening');
  const endpoint = `http://127.0.0.1:${(silent.address() as AddressInfo).port}`;
  const { child, said, ended } = start(rehearsal(writeS3({ endpoint })));
  try {
    await once(silent, 'connection');
    await once(child.stderr, 'data', { signal: AbortSignal.timeout(10_000) });
    expect(said.err).toBe(`raftsman archive: waiting for an answer from s3://${server.bucket} at ${endpoint}\n`);
  } finally {
    child.kill('SIGKILL');
    await ended;
  }
});

test('other refusals name nothing that needs Kubernetes', async () => {
  await expectRefusal(rehearsal(writeS3({ bucket: 'absent' })), "the store's bucket");
  const endpoint = `http://127.0.0.1:${await freePort()}`;
  await expectRefusal(rehearsal(writeS3({ endpoint })), "check host and port in the store's endpoint");
  await expectRefusal(rehearsal(writeS3(), 'emptied', '--cluster-id 1234'), 'Name a history with --cluster-id: ');
});
