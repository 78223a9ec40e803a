/** `ui` for a user of one namespace, with the chart's Roles, and where the API server does not reach the operator. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { delimiter, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, afterEach, beforeAll, expect, jest, test } from '@jest/globals';
import { parseAllDocuments } from 'yaml';
import { tool } from '../../../../hack/kubernetes/go-build.ts';
import { apiVersion } from '../../../../src/api/meta.ts';
import { events, pods, services } from '../../../../src/kube/kinds.ts';
import { ui } from '../../../../src/tools/plugin/inspect/ui.ts';
import { Failure } from '../../../../src/tools/plugin/session.ts';
import { kinds, type Plane, plane } from '../../../operator/resources/plane.ts';
import { type Served, servePage } from '../../../operator/web-ui/served.ts';
import { type Account, Place, small } from '../../../operator/web-ui/world.ts';
import { newFolder } from '../../../setup/folder.ts';
import { until } from '../../../setup/until.ts';
import { kubeconfigWith, start } from '../typing.ts';

const run = promisify(execFile);
const endpoints = { ...services, kind: 'Endpoints', plural: 'endpoints' };
const chart = resolve(import.meta.dirname, '../../../../charts/raftsman');

let server: Plane;
let home: Place;
let shop: Place;
let page: Served;
let viewer: Account;
let kubectl: string;

const administer = (args: readonly string[]) => run(kubectl, [`--kubeconfig=${server.kubeconfig}`, ...args]);

beforeAll(async () => {
  [server, kubectl] = await Promise.all([plane('plugin-ui'), tool('kubectl')]);
  [home, shop] = await Promise.all([Place.in(server, 'ui-home'), Place.in(server, 'ui-shop')]);
  const only = ['--show-only=templates/web-page.yaml', `--namespace=${home.namespace}`];
  const { stdout } = await run(await tool('helm'), ['template', 'raftsman', chart, ...only]);
  const objects = parseAllDocuments(stdout).map((document) => document.toJS());
  const file = join(newFolder(), 'objects.json');
  const items = objects.filter(({ kind }) => kind === 'Role' || kind === 'ServiceAccount');
  writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  viewer = await shop.account('viewer');
  page = await servePage(server.connection, [home.namespace, shop.namespace]);
  await Promise.all([
    administer(['create', '-f', file]),
    // No pod is behind it, so the proxy fails.
    home.put(services, 'raftsman-page', objects.find(({ kind }) => kind === 'Service').spec),
    home.create(endpoints, 'raftsman-page', {}),
    shop.allow(viewer, { resources: ['raftclusters'] }),
    shop.put(kinds.cluster, 'orders', small),
    home.put(kinds.cluster, 'foreign', small),
  ]);
  await page.fill();
});
afterEach(() => void jest.restoreAllMocks());
afterAll(async () => {
  await page?.stop();
  await server?.stop();
});

/**
 * Without a kubelet, kubectl cannot forward a port (test/e2e/web-ui-forward has one). This one names the port of the
 * real page.
 */
function standInForKubectl() {
  const folder = newFolder();
  const said = `Forwarding from 127.0.0.1:${new URL(page.url).port} -> 8080`;
  const script = `#!/bin/sh\necho "$$ $*" >> '${folder}/runs'\necho '${said}'\nexec sleep 600\n`;
  writeFileSync(join(folder, 'kubectl'), script, { mode: 0o700 });
  return { folder, readRuns: () => readFileSync(join(folder, 'runs'), 'utf8').trim().split('\n') };
}

const putOnPath = (folder: string) =>
  jest.replaceProperty(process, 'env', { ...process.env, PATH: `${folder}${delimiter}${process.env['PATH']}` });

const begin = (flags: string, kubeconfig?: string) =>
  start(shop, ui, `ui --no-browser --operator=${home.namespace}/raftsman ${flags}`, { kubeconfig });

test('the advice leads a user of one namespace to the page, and never to other namespaces', async () => {
  const ann = await shop.account('ann');
  await shop.allow(ann, { resources: ['raftclusters'] });
  const kubeconfig = await kubeconfigWith(server, ann.token);
  const failure = (flags: string, words: string) =>
    until(`a failure with "${words}"`, async () => {
      const error = await begin(flags, kubeconfig).ended.catch((thrown: unknown) => thrown);
      return error instanceof Failure && error.message.includes(words) ? error : undefined;
    });
  const follow = async ({ commands }: Failure) => {
    for (const line of commands.filter((one) => one.startsWith('kubectl create')))
      await administer(line.replace('=USER', `=${ann.user}`).replace('USER', 'ann').split(' ').slice(1));
  };
  putOnPath(join(kubectl, '..'));
  await follow(await failure('--account=viewer', 'you may not use the proxy'));
  await follow(await failure('--account=viewer', 'you may not get a token of ServiceAccount viewer'));
  await follow(await failure('--account=viewer', 'cannot get resource "services"'));
  await failure('--context=test', 'you may not see all namespaces');

  putOnPath(standInForKubectl().folder);
  const { screen, ended, interrupt } = begin('--account=viewer', kubeconfig);
  const url = await until('the address', () => screen.printed[0]);
  const refused = await (await fetch(`${url}api/events/${shop.namespace}/orders`)).json();
  const answer = await (await fetch(`${url}api/clusters`)).json().finally(interrupt);
  await ended;
  expect(refused).toHaveProperty('data', { related: [] });
  expect(answer).toMatchObject({ reader: viewer.user, data: { total: 1, rows: [{ name: 'orders' }] } });
});

test('a user who may list events sees those of the cluster, though the account may not', async () => {
  for (const name of ['orders', 'other'])
    await shop.create(events, name, {
      regarding: { apiVersion, kind: 'RaftCluster', ...shop.ref(name) },
      eventTime: '2026-11-22T02:14:00.000000Z',
      type: 'Normal',
      reason: 'Formed',
      action: 'Form',
      reportingController: 'raftsman.dev/test',
      reportingInstance: 'test',
    });
  putOnPath(standInForKubectl().folder);
  const { screen, ended, interrupt } = begin('--account=viewer');
  const url = await until('the address', () => screen.printed[0]);
  const answer = await (await fetch(`${url}api/events/${shop.namespace}/orders`)).json().finally(interrupt);
  await ended;
  expect(answer).toMatchObject({ data: { rows: [{ name: 'orders', reason: 'Formed' }] } });
});

test('the port-forward is made as the same user, again when it ends, and ends with the command', async () => {
  const { folder, readRuns } = standInForKubectl();
  putOnPath(folder);
  const isRunning = (line: string) => run('sh', ['-c', `kill -0 ${line.split(' ')[0]}`]).then(Boolean, () => false);
  const bob = await shop.account('bob');
  await shop.allow(bob, { group: '', resources: ['serviceaccounts/token'], verbs: ['create'] });
  await home.allow(bob, { group: '', resources: ['services/proxy'], verbs: ['get'] });
  const { screen, ended, interrupt } = begin(`--account=viewer --as=${bob.user}`);
  try {
    const url = await until('the address', () => screen.printed[0]);
    expect(screen.told.join()).toContain('through a port-forward');
    expect(readRuns()).toEqual([
      expect.stringMatching(
        `--context=\\S+ --kubeconfig=\\S+ --as=${bob.user} --namespace=${home.namespace} port-forward --address=127.0.0.1 service/raftsman-page :http$`,
      ),
    ]);
    process.kill(Number.parseInt(readRuns()[0]!, 10));
    await until('another port-forward', async () => (await fetch(url)).ok && readRuns().length === 2);
  } finally {
    interrupt();
    await ended;
  }
  await until('kubectl to end', async () => !(await isRunning(readRuns()[1]!)));
});

test('a proxy that stays silent, as behind a firewall, leads to the port-forward too', async () => {
  // The proxy leads only to pods, so one has the address at which the API server sees this process.
  const socket = connect(Number(server.connection.server.port), server.connection.server.hostname);
  await once(socket, 'connect');
  const { address: ip } = socket.address() as AddressInfo;
  socket.destroy();
  const silent = createServer((client) => client.on('error', () => {}).resume());
  await once(silent.listen(0, ip), 'listening');
  const ports = [{ name: 'http', port: (silent.address() as AddressInfo).port }];
  const spec = { serviceAccountName: viewer.name, containers: [{ name: 'main', image: 'raftsman:test' }] };
  const addresses = [{ ip, targetRef: { kind: 'Pod', ...shop.ref('silent') } }];
  await shop.put(pods, 'silent', spec, { podIP: ip, podIPs: [{ ip }] });
  await shop.put(services, 'silent-page', { ports });
  await shop.create(endpoints, 'silent-page', { subsets: [{ addresses, ports }] });
  putOnPath(standInForKubectl().folder);
  const asked = once(silent, 'connection');
  const { screen, ended, interrupt } = begin(`--account=viewer --operator=${shop.namespace}/silent`);
  try {
    await asked;
    expect(await (await fetch(await until('the address', () => screen.printed[0]))).text()).toBe('index.html');
  } finally {
    interrupt();
    silent.close();
    await ended;
  }
});
