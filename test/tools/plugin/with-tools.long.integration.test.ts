/**
 * The plugin beside the real kubectl, etcdctl and etcd.
 *
 * @needs root conda go
 */
import { execFile } from 'node:child_process';
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import { apiVersion } from '../../../src/api/meta.ts';
import { secrets } from '../../../src/kube/kinds.ts';
import { LEADER } from '../../../src/operator/resources/labels.ts';
import { formatData } from '../../../src/tools/plugin/data-formats.ts';
import { parsePluginCommand } from '../../../src/tools/plugin/flags/plugin-flags.ts';
import { moveLeader } from '../../../src/tools/plugin/move-leader.ts';
import { SecuredEtcd } from '../../engines/etcd/secured.ts';
import { patientFlags } from '../../etcd/etcdctl.ts';
import { kinds, type Plane, plane } from '../../operator/resources/plane.ts';
import { Place, small } from '../../operator/web-ui/world.ts';
import { newFolder } from '../../setup/folder.ts';
import { until } from '../../setup/until.ts';
import { forwardingTo, launchWith } from './launch.ts';
import { kubeconfigWith, serving, start } from './typing.ts';

let server: Plane;
let here: Place;
let etcd: SecuredEtcd;
let cache: string;

async function kubectl(line: string, input = ''): Promise<string> {
  const where = [`--kubeconfig=${server.kubeconfig}`, `--cache-dir=${cache}`, '-n', here.namespace];
  const running = promisify(execFile)(await tool('kubectl'), [...where, ...line.split(' ')], { env: {} });
  running.child.stdin!.on('error', () => {}).end(input);
  return (await running).stdout;
}

beforeAll(async () => {
  [server, etcd] = await Promise.all([plane('plugin-tools'), SecuredEtcd.start()]);
  here = await Place.in(server, 'plugin-tools');
  cache = newFolder();
  const secret = (name: string, user: string) => {
    const { ca, cert, key } = etcd.as(user)[0]!.tls!;
    return here.create(secrets, name, { stringData: { 'ca.crt': `${ca}`, 'tls.crt': `${cert}`, 'tls.key': `${key}` } });
  };
  await Promise.all([
    here.put(kinds.cluster, 'demo', { storage: small.storage, engine: { type: 'Etcd' } }, serving('demo')),
    secret('demo-client-tls', 'demo-client'),
    secret('demo-operator-tls', 'root'),
  ]);
});
afterAll(async () => {
  await etcd?.close();
  await server?.stop();
});

test('a cluster has the spellings that kubectl takes, and no others', async () => {
  const taken = [
    'raftcluster',
    'RaftCluster',
    'raftclusters',
    'raft',
    'raft.raftsman.dev',
    'raftcluster.raftsman.dev',
    'raftclusters.raftsman',
    'RaftCluster.v1alpha1.raftsman.dev',
  ].map((kind) => `${kind}/demo`);
  expect(await kubectl(`get -o name ${taken.join(' ')}`)).toBe('raftcluster.raftsman.dev/demo\n'.repeat(taken.length));
  for (const word of taken) expect(parsePluginCommand(['status', word]).words).toEqual(['demo']);
  for (const word of ['rafts/demo', 'raftcluster.apps/demo']) {
    await expect(kubectl(`get ${word}`)).rejects.toThrow("doesn't have a resource type");
    expect(() => parsePluginCommand(['status', word])).toThrow('names no RaftCluster');
  }
});

test('kubectl reads each text of our YAML as that text', async () => {
  const texts = 'no Y on ~ null 0o17 017 0x1f 0b1 1_000 1e3 .5 .inf 12:30 2026-12-22 << = *a &a !a #a - ?'.split(' ');
  texts.push('', ' a ', 'a\nb\n', 'a: b', '---', '\u001b[2J', '\u0085', '\u009b', 'a\u2028b', '\ufeff', 'é😀');
  const data = Object.fromEntries(
    texts.flatMap((text, at) => [[`k${at}`, text], ...(/^\w+$/.test(text) ? [[text, 'key']] : [])]),
  );
  const yaml = formatData({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'no' }, data }, 'yaml');
  expect(yaml).not.toMatch(/[^\P{Cc}\n]/u);
  expect(JSON.parse(await kubectl('create --dry-run=server -o json -f -', yaml)).data).toEqual(data);
});

test.each([
  ['client', 'apply', 'apply'],
  ['server', 'apply --server-side', 'apply --server-side'],
  ['created', 'create', 'apply'],
])('kubectl applies what move-leader --dry-run prints, and nothing else changes: %s', async (name, made, apply) => {
  const metadata = { name, labels: { team: 'shop' }, annotations: { note: 'no' } };
  const manifest = JSON.stringify({ apiVersion, kind: 'RaftCluster', metadata, spec: small });
  await kubectl(`${made} -f -`, manifest);
  // As the operator and `kubectl scale` do.
  await server.client.patch(kinds.cluster, here.ref(name), {
    metadata: { annotations: { later: 'x' } },
    spec: { replicas: 5 },
  });
  await here.setStatus(kinds.cluster, name, serving(name));
  const look = async () => {
    const {
      metadata: { labels, annotations },
      spec,
    } = await server.client.get(kinds.cluster, here.ref(name));
    return { labels, spec, annotations: ['note', 'later', LEADER].map((key) => annotations?.[key]) };
  };
  const before = await look();
  await kubectl(`${apply} -f -`, (await start(here, moveLeader, `move-leader ${name} 2 --dry-run`).ended).printed);
  expect(await look()).toEqual({ ...before, annotations: ['no', 'x', `${name}-2`] });
  if (made !== apply) return;
  await kubectl(`${apply} -f -`, manifest);
  expect(await look()).toEqual(before);
});

describe('with an etcd', () => {
  const plugin = (line: string, env: NodeJS.ProcessEnv = {}, kubeconfig = server.kubeconfig) => {
    const folder = forwardingTo(etcd.urls[0]!);
    symlinkSync(etcd.tools.etcdctl, join(folder, 'etcdctl'));
    return launchWith(kubeconfig, ['-n', here.namespace, ...line.split(' ')], { PATH: folder, ...env }).ended;
  };

  test('etcdctl warns of nothing under connect, also if the user has set ETCDCTL_API', async () => {
    const said = await plugin(`connect demo -- etcdctl ${patientFlags.join(' ')} put /a a-value`, { ETCDCTL_API: '3' });
    expect(said).toEqual({ code: 0, stdout: 'OK\n', stderr: '' });
  });

  test("with users on, changes takes the operator's certificate, or names the right that the user lacks", async () => {
    await etcd.ctl('anybody', 'put', '/b', 'a-value');
    await etcd.ctl('anybody', 'del', '/b');
    await etcd.enableByHand();
    const { stdout, stderr } = await plugin('changes demo --prefix /b -o yaml');
    expect(stderr).toBe('');
    expect(stdout).not.toContain('a-value');
    expect(parse(stdout).changes).toMatchObject([
      { what: 'put', key: '/b', bytes: 7 },
      { what: 'delete', key: '/b', version: 1 },
    ]);
    const ann = await here.account('ann');
    await here.allow(ann, { resources: ['raftclusters'], verbs: ['get'] });
    await kubectl('create role one --verb=get --resource=secrets --resource-name=demo-client-tls');
    await kubectl(`create rolebinding one --role=one --serviceaccount=${here.namespace}:ann`);
    const kubeconfig = await kubeconfigWith(server, ann.token);
    await until('the right', () => kubectl(`auth can-i get secret/demo-client-tls --as=${ann.user}`));
    expect(await plugin('changes demo', {}, kubeconfig)).toMatchObject({
      code: 1,
      stdout: '',
      stderr: expect.stringContaining('You need the right to read the Secret demo-operator-tls'),
    });
  });
});

test("without TLS, changes signs in with root's password", async () => {
  const plain = await SecuredEtcd.start({ isSecure: false });
  try {
    await plain.ctl('anybody', 'put', '/c', 'a-value');
    await plain.enableByHand();
    await here.put(kinds.cluster, 'plain', { ...small, engine: { type: 'Etcd' } }, serving('plain'));
    const args = ['changes', 'plain', '-n', here.namespace];
    const listed = () => launchWith(server.kubeconfig, args, { PATH: forwardingTo(plain.urls[0]!) }).ended;
    expect(await listed()).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('The Secret plain-root does not exist'),
    });
    await here.create(secrets, 'plain-root', { stringData: { password: 'secret' } });
    expect(await listed()).toMatchObject({ code: 0, stdout: expect.stringMatching(/ put +\/c\n$/) });
  } finally {
    await plain.close();
  }
});
