/** A status that says Healthy, as after a rollback of Kubernetes, beside the Leases of operators. */
import { dirname, resolve } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { run } from '../../../hack/kubernetes/command.ts';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import { EVERYWHERE_LEASE, NAMESPACE_LEASE } from '../../../src/api/operator-leases.ts';
import { timestamp } from '../../../src/api/timestamp.ts';
import { leases } from '../../../src/kube/kinds.ts';
import type { ObjectRef } from '../../../src/kube/objects.ts';
import { SKIP_SNAPSHOTS } from '../../../src/operator/resources/labels.ts';
import { checkClusters } from '../../../src/tools/plugin/inspect/check.ts';
import { status } from '../../../src/tools/plugin/inspect/status.ts';
import { commandsOf, pageOf } from '../../e2e/pages.ts';
import { kinds, type Plane, plane, small } from '../../operator/resources/plane.ts';
import { Place } from '../../operator/web-ui/world.ts';
import { newFolder } from '../../setup/folder.ts';
import { until } from '../../setup/until.ts';
import { kubeconfigWith, start } from './typing.ts';

let server: Plane;
let here: Place;
beforeAll(async () => {
  server = await plane('operator-away', { alone: true });
  here = await Place.in(server, 'operator-away');
  const metadata = { name: 'c', namespace: here.namespace, annotations: { [SKIP_SNAPSHOTS]: 'true' } };
  const manifest = { apiVersion: 'raftsman.dev/v1alpha1', kind: 'RaftCluster', metadata, spec: small };
  await server.client.create(kinds.cluster, manifest as never);
  const ready = { type: 'Ready', status: 'True', reason: 'MembersReady', message: '', lastTransitionTime: ago(60) };
  const members = [0, 1, 2].map((at) => ({ name: `c-${at}`, ready: true }));
  const healthy = { operator: 'system/ours', formed: true, conditions: [ready], members, health: { state: 'Healthy' } };
  await server.client.patch(kinds.cluster, metadata, { status: healthy }, { subresource: 'status' });
});
afterAll(() => server?.stop());

const ago = (minutes: number) => timestamp(new Date(Date.now() - minutes * 60_000));

/** Its holder, how many minutes ago the API server saw the last renewal, and how many its holder's clock says. */
type Held = readonly [holder: string, minutes: number, byItsClock?: number];

async function hold(ref: ObjectRef, held: Held | undefined): Promise<void> {
  const { client } = server;
  await client.delete(leases, ref);
  if (held === undefined) return;
  const [holderIdentity, minutes, byItsClock = minutes] = held;
  const spec = { holderIdentity, leaseDurationSeconds: 300, renewTime: ago(byItsClock).replace('Z', '.000000Z') };
  const made = await client.create(leases, {
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata: ref,
    spec,
  });
  // The API server ignores a write that changes only these times.
  const managedFields = made.metadata.managedFields!.map((entry) => ({
    ...entry,
    manager: 'earlier',
    time: ago(minutes),
  }));
  await client.patch(leases, ref, { metadata: { managedFields } });
}

async function holdBoth(everywhere: Held | undefined, own?: Held): Promise<void> {
  await hold(EVERYWHERE_LEASE, everywhere);
  await hold({ namespace: here.namespace, name: NAMESPACE_LEASE }, own);
}

const headline = async (kubeconfig?: string) =>
  (await start(here, status, 'status c', { kubeconfig }).ended).printed.split('\n')[0]!.split('  ')[1];
const AWAY = 'Needs you: No operator works for it';

test.each<[string, string, Held | undefined, Held?]>([
  ['Healthy', 'its operator has renewed a minute ago', ['system/ours', 1]],
  [AWAY, 'its operator has not renewed for three minutes', ['system/ours', 3]],
  ['Healthy', "the clock of the operator's node is behind", ['system/ours', 0, 60]],
  [AWAY, 'that clock was ahead', ['system/ours', 3, -60]],
  ['Healthy', 'its operator holds no Lease', undefined],
  ['Healthy', 'only another operator has left a Lease', ['system/other', 60]],
  ['Healthy', "the namespace's own operator works", ['system/other', 60], ['system/ours', 0]],
  [AWAY, "the namespace's own operator is away, and keeps the other out", ['system/other', 0], ['system/ours', 3]],
  ['Healthy', 'the other one has taken over', ['system/other', 0], ['system/ours', 6]],
])('status says "%s" if %s', async (expected, _, everywhere, own = undefined) => {
  await holdBoth(everywhere, own);
  expect(await headline()).toBe(expected);
});

test('status, its list and check say so first, with the time and the next step, and check trusts no old answer', async () => {
  await holdBoth(['system/ours', 3]);
  const [one, list] = await Promise.all(['status c', 'status'].map((line) => start(here, status, line).ended));
  expect(one!.printed).toMatch(/since 20\d\d-[\s\S]*\n {2}kubectl get pods -A -l raftsman.dev\/operator\n/);
  expect(list!.told).toMatch(/^No operator has worked for namespace \S+ since 20/);
  expect(one!.printed + list!.printed).not.toContain('Healthy');
  let exit: number | undefined;
  const check = async (...given: Parameters<typeof checkClusters>) => {
    exit = await checkClusters(...given);
  };
  const { printed } = await start(here, check, 'check c').ended;
  expect([exit, printed.includes('✓')]).toEqual([1, false]);
  expect(printed).toMatch(/^Right now\n {2}✗ health +Needs you: No operator works for it\. .* since 20/);
});

test('a user who may not read the Lease gets the recorded answer', async () => {
  await holdBoth(['system/ours', 3]);
  const viewer = await here.account('viewer');
  await here.allow(viewer, { resources: ['raftclusters'], verbs: ['get', 'list'] });
  expect(await headline(await kubeconfigWith(server, viewer.token))).toBe('Healthy');
});

const UNREAD = "You may not read the operator's Lease, so the status may be out of date.";

async function addViewer(name: string): Promise<string> {
  const viewer = await here.account(name);
  await here.allow(viewer, { resources: ['raftclusters'], verbs: ['get', 'list'] });
  return kubeconfigWith(server, viewer.token);
}

/** How often each command says that the Lease is hidden. A script that reads the output must not get that line. */
function countUnread(kubeconfig?: string): Promise<number[]> {
  const lines = ['status c', 'status', 'status c -o json', 'check c', 'check', 'check -o json'];
  return Promise.all(
    lines.map(async (line) => {
      const command = line.startsWith('status') ? status : checkClusters;
      const { printed, told } = await start(here, command, line, { kubeconfig }).ended;
      expect(printed).not.toContain(UNREAD);
      return told.split('\n').filter((one) => one === UNREAD).length;
    }),
  );
}
const NEVER = Array(6).fill(0);
/** `status` would say it to each tenant at each look. */
const ONCE = [0, 0, 0, 1, 1, 1];

test('the chart lets all users read the Lease only with rbac.leaseReaders, and otherwise the plugin says so', async () => {
  await holdBoth(['system/ours', 3]);
  const viewer = await addViewer('signed-in');
  const chart = resolve(import.meta.dirname, '../../../charts/raftsman');
  const where = ['--kubeconfig', server.kubeconfig, '--namespace', here.namespace];
  const install = async (expected: string, ...values: string[]) => {
    const flags = ['crds.install=false', ...values].map((value) => `--set=${value}`);
    await run(await tool('helm'), ['upgrade', '--install', 'ours', chart, '--reset-values', ...where, ...flags]);
    await until(`the status to be "${expected}"`, async () => (await headline(viewer)) === expected);
  };
  await install(AWAY, 'rbac.leaseReaders=true');
  expect(await countUnread(viewer)).toEqual(NEVER);

  await install('Healthy');
  expect(await countUnread(viewer)).toEqual(ONCE);
  expect(await countUnread()).toEqual(NEVER);

  // The Lease for all namespaces stays hidden, but the namespace's own Lease answers the question.
  await holdBoth(undefined, ['system/ours', 3]);
  await install(AWAY, 'rbac.leaseReaders=true', `watchNamespaces={${here.namespace}}`);
  expect(await countUnread(viewer)).toEqual(NEVER);
  await install('Healthy');
});

test("the manual's commands let one group read the Lease", async () => {
  await holdBoth(['system/ours', 3]);
  const viewer = await addViewer('of-group');
  const [commands] = commandsOf(pageOf('docs/reference/security.md'), 'Several operators');
  // Without a home, kubectl puts its cache into the working folder.
  const env = { PATH: dirname(await tool('kubectl')), KUBECONFIG: server.kubeconfig, HOME: newFolder() };
  await run('/bin/sh', ['-ec', commands!.replace('GROUP', `system:serviceaccounts:${here.namespace}`)], { env });
  await until(async () => (await headline(viewer)) === AWAY);
  expect(await countUnread(viewer)).toEqual(NEVER);
});
