/**
 * `connect` as a user, with the Secrets of a real operator and the real etcdctl. `suspend`, `resume`, and the choice of
 * a leader.
 */

import { once } from 'node:events';
import { symlinkSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { run } from '../../../hack/kubernetes/command.ts';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import { apiVersion } from '../../../src/api/meta.ts';
import { ownedBy, type ResourceType } from '../../../src/kube/objects.ts';
import { moveLeader } from '../../../src/tools/plugin/move-leader.ts';
import { suspendOrResume } from '../../../src/tools/plugin/suspend.ts';
import { patientFlags } from '../../etcd/etcdctl.ts';
import { differing } from '../../operator/clusters/comparison/verdicts.ts';
import { kinds, type Plane, plane, small } from '../../operator/resources/plane.ts';
import { Place } from '../../operator/web-ui/world.ts';
import { forwardingTo, launchWith } from './launch.ts';
import { kubeconfigWith, serving, start } from './typing.ts';

let server: Plane;
let here: Place;
beforeAll(async () => {
  server = await plane('plugin-daily');
  here = await Place.in(server, 'plugin-daily');
});
afterAll(async () => {
  await server?.stop();
});

test('connect has the rights of root or of a RaftClient, and says so to a user who is denied', () =>
  server.on('users', async (ground) => {
    await ground.create(kinds.cluster, 'c', {
      ...small,
      tls: {},
      replicas: 1,
      engine: { embedded: { users: { enabled: true } } },
    });
    const spec = { cluster: { name: 'c' }, access: [{ prefix: '/shop/', permission: 'ReadWrite' }] };
    await ground.create(kinds.client, 'api', spec);
    await ground.create(kinds.client, 'web', { ...spec, authentication: 'Password' });
    await ground.create(kinds.client, 'stray', { ...spec, cluster: { name: 'other' } });
    for (const name of ['api', 'web']) await ground.condition(kinds.client, name, 'Ready', { status: 'True' });
    const { hostname, port } = new URL(ground.node.endpoint('c-0'));
    await using forward = createServer((socket) => pipeline(socket, connect(Number(port), hostname), socket, () => {}));
    await once(forward.listen(0, '127.0.0.1'), 'listening');
    const folder = forwardingTo(`https://127.0.0.1:${(forward.address() as AddressInfo).port}`);
    symlinkSync(await tool('etcdctl'), join(folder, 'etcdctl'));
    const put = async (key: string, ...flags: string[]) => {
      const args = [
        'connect',
        'c',
        '-n',
        ground.namespace,
        ...flags,
        '--',
        'etcdctl',
        ...patientFlags,
        'put',
        key,
        'x',
      ];
      const inherited = flags.length > 0 && { ETCDCTL_USER: 'of-another:etcd' };
      const { stdout, stderr } = await launchWith(server.kubeconfig, args, { PATH: folder, ...inherited }).ended;
      return stdout + stderr;
    };
    expect(await put('/shop/a')).toMatch(/permission denied.*--root or --client/s);
    expect(await put('/other', '--root')).toBe('OK\n');
    for (const name of ['api', `${ground.namespace}/web`]) {
      expect(await put('/shop/a', '--client', name)).toBe('OK\n');
      expect(await put('/other', '--client', name)).toMatch(/permission denied\n$/);
    }
    expect(await put('/shop/a', '--client', 'stray')).toContain('is a client of');
    expect(await put('/shop/a', '--client', 'absent')).toContain('RaftClient "absent" does not exist');
  }));

test('suspend and resume change only the policy of that kind and name', async () => {
  const spec = { clusterName: 'c', schedule: '0 0 * * *' };
  await here.put(kinds.policy, 'demo', { ...spec, storeName: 's' });
  await here.put(kinds.compactionPolicy, 'demo', { ...spec, keepSeconds: 60 });
  const read = () =>
    Promise.all([
      server.client.get(kinds.policy, here.ref('demo')),
      server.client.get(kinds.compactionPolicy, here.ref('demo')),
    ]);
  const type = async (line: string) => {
    await start(here, suspendOrResume, line).ended;
    return (await read()).map((policy) => policy.spec.suspend);
  };
  expect(await type('suspend demo')).toEqual([true, false]);
  expect(await type('suspend raftsnapshotpolicy demo')).toEqual([true, false]);
  expect(await type('suspend raftcompactionpolicy/demo')).toEqual([true, true]);
  expect(await type('resume raftsnapshotpolicy/demo')).toEqual([false, true]);
  await expect(type('resume dmeo')).rejects.toThrow(/does not exist.*demo/);
  await here.put(kinds.policy, 'part', { ...spec, storeName: 's' }, undefined, {
    ownerReferences: [ownedBy((await read())[0])],
  });
  await expect(type('suspend part')).rejects.toThrow('is a part of RaftSnapshotPolicy demo');
});

test.each([
  { type: kinds.policy, more: { storeName: 's' }, lines: ['suspend', 'resume'], before: false },
  { type: kinds.policy, more: { storeName: 's' }, lines: ['resume'], before: true },
  {
    type: kinds.compactionPolicy,
    more: { keepSeconds: 60 },
    lines: ['suspend', 'resume', 'resume'],
    before: undefined,
  },
])('after $lines, a chart can suspend its $type.kind by a server-side apply', async ({ type, more, lines, before }) => {
  const { kind, singular } = type;
  const metadata = here.ref(`of-chart-${before}`);
  const spec = { clusterName: 'c', schedule: '0 0 * * *', ...more };
  const apply = async (suspend: boolean | undefined) => {
    const input = JSON.stringify({ apiVersion, kind, metadata, spec: { ...spec, suspend } });
    const flags = ['--server-side', '--field-manager=helm', '--filename=-', '--kubeconfig', server.kubeconfig];
    await run(await tool('kubectl'), ['apply', ...flags], { input });
  };
  const read = () => server.client.get(type as ResourceType, metadata);
  await apply(before);
  for (const verb of lines) await start(here, suspendOrResume, `${verb} ${singular}/${metadata.name}`).ended;
  expect(await read()).toMatchObject({ spec: { ...spec, suspend: false } });
  await apply(true);
  expect(await read()).toMatchObject({ spec: { ...spec, suspend: true } });
});

test('resume needs no more rights than suspend', async () => {
  await here.put(kinds.policy, 'on-call', { clusterName: 'c', schedule: '0 0 * * *', storeName: 's' });
  const account = await here.account('on-call');
  await here.allow(account, { resources: ['raftsnapshotpolicies'], verbs: ['get', 'patch'] });
  const kubeconfig = await kubeconfigWith(server, account.token);
  const type = async (verb: string) => {
    await start(here, suspendOrResume, `${verb} on-call`, { kubeconfig }).ended;
    return (await server.client.get(kinds.policy, here.ref('on-call'))).spec.suspend;
  };
  expect([await type('suspend'), await type('resume')]).toEqual([true, false]);
});

test('move-leader passes over a member whose data differ', async () => {
  await here.put(kinds.cluster, 'c', small, { ...serving('c'), ...differing(['c-0']) });
  expect((await start(here, moveLeader, 'move-leader c --dry-run').ended).printed).toContain('leader: c-2');
  await expect(start(here, moveLeader, 'move-leader c 0').ended).rejects.toThrow('its data differ');
});
