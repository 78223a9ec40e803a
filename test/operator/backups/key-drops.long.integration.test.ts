/**
 * A mass deletion, with a real API server, real members and Jobs.
 * @needs root conda history
 */

import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { findCondition } from '../../../src/api/conditions.ts';
import { timestamp } from '../../../src/api/timestamp.ts';
import { keyOfFacts } from '../../../src/archives/stores/archive-facts.ts';
import { methods } from '../../../src/etcd/methods.ts';
import { ACCEPT_KEY_DROP, POLICY } from '../../../src/operator/resources/labels.ts';
import { runName } from '../../../src/operator/schedule/index.ts';
import { clusterDetails } from '../../../src/operator/screens/cluster-details.ts';
import { clusterLines } from '../../../src/tools/plugin/inspect/cluster-lines.ts';
import { newFolder } from '../../setup/folder.ts';
import { mainFile } from '../../setup/program.ts';
import { until } from '../../setup/until.ts';
import { forwardingTo, launchWith } from '../../tools/plugin/launch.ts';
import { createCluster } from '../changes/archiving.ts';
import { clientOf, everythingOf, put } from '../resources/data.ts';
import { createSettledPolicy, type Ground, kinds, type Plane, plane, volumeStore } from '../resources/plane.ts';
import { newCluster, restore } from '../restores/changes/archiving.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('key-drops', { alone: true });
});
afterAll(() => server?.stop());

const place = { clusterName: 'c', storeName: 'archives' };
const policy = { ...place, schedule: '0 0 29 2 *', retention: { last: 1 } };
const [full, empty, later] = [3, 2, 1].map((ago) => runName('p', new Date(Date.now() - ago * 60_000))) as [
  string,
  string,
  string,
];

async function take(on: Ground, name: string, deletionPolicy = 'Delete') {
  await on.create(kinds.snapshot, name, { ...place, deletionPolicy }, { labels: { [POLICY]: 'p' } });
  const { status } = await on.condition(kinds.snapshot, name, 'Complete', { status: 'True' });
  // Snapshots are ordered by times in whole seconds.
  await until(() => Date.now() >= Date.parse(status!.completionTime!) + 1000);
  return status!;
}

/** Deletes 120 keys between two snapshots. One key with a lease stays. */
async function loseKeys(on: Ground, deletionPolicy?: string) {
  const [disk] = await Promise.all([volumeStore(on), createCluster(on, 'c')]);
  await createSettledPolicy(on, 'p', policy);
  const client = clientOf(on, 'c', 1);
  await Promise.all(Array.from({ length: 120 }, (_, at) => put(client, `/shop/${at}`, 'value')));
  const { ID: lease } = await client.call(methods.leaseGrant, { ID: '0', TTL: 3600 });
  await client.put({ key: Buffer.from('lock'), lease });
  const data = await everythingOf(on, 'c-0');
  const { key } = await take(on, full, deletionPolicy);
  await client.deleteRange({ key: Buffer.from('/shop/'), rangeEnd: Buffer.from('/shop0') });
  client.close();
  await take(on, empty, deletionPolicy);
  const held = await on.until(kinds.snapshot, full, (one) => one?.status?.heldFor !== undefined);
  expect(held?.status?.heldFor).toMatchObject({ keysBefore: 120, keysAfter: 0 });
  const accept = () =>
    on.client.patch(
      kinds.policy,
      { namespace: on.namespace, name: 'p' },
      { metadata: { annotations: { [ACCEPT_KEY_DROP]: held!.status!.heldFor!.time } } },
    );
  return { disk, data, key: key!, accept };
}

async function readStatus(on: Ground): Promise<string> {
  const cluster = await on.until(kinds.cluster, 'c', (one) => one?.status?.health?.state === 'Healthy');
  const policies = [await on.condition(kinds.policy, 'p', 'KeysDropped', { reason: 'SnapshotHeld' })];
  const { items: runs } = await on.client.listAll(kinds.snapshot, { namespace: on.namespace });
  const screen = { columns: 200, toned: (_: string, text: string) => text, formatCommand: (text: string) => text };
  return clusterLines(
    clusterDetails(cluster!, { runs, policies, stores: [] }, Date.now()),
    Date.now(),
    screen,
    [],
  ).join('\n');
}

async function runWithStore(disk: string, command: string): Promise<string> {
  const cwd = newFolder();
  writeFileSync(
    join(cwd, 'store.yaml'),
    JSON.stringify({ kind: 'RaftSnapshotStore', spec: { volume: { claimName: 'archives' } } }),
  );
  const env = { AWS_EC2_METADATA_DISABLED: 'true' };
  const args = command.split(' ').map((word) => word.replaceAll("'", ''));
  return (await promisify(execFile)(process.execPath, [mainFile, ...args, '--mount', disk], { cwd, env })).stdout;
}

test('the commands that status prints list the lost keys and put them back, which ends the notice and not the hold', () =>
  server.on('back', async (on) => {
    const { data } = await loseKeys(on);
    await on.until(kinds.cluster, 'c', (one) => one?.status?.health?.summary === 'Many keys are gone');
    const shown = await readStatus(on);
    // A forwarded port is on 127.0.0.1, and the member has an address of its own.
    const { hostname, port } = new URL(on.node.endpoint('c-0'));
    const relay = createServer((socket) => pipeline(socket, connect(Number(port), hostname), socket, () => {}));
    await once(relay.listen(0, '127.0.0.1').unref(), 'listening');
    const PATH = forwardingTo(`http://127.0.0.1:${(relay.address() as AddressInfo).port}`);
    const type = async (screen: string, verb: string, ...more: string[]) => {
      const words = new RegExp(`kubectl raftsman (${verb} .*)`).exec(screen)![1]!.split(' ');
      const { code, stdout, stderr } = await launchWith(server.kubeconfig, [...words, ...more], { PATH }).ended;
      expect(code === 0 ? '' : stderr).toBe('');
      return { stdout, stderr };
    };
    const listed = await type(shown, 'changes');
    expect(listed.stdout.match(/\/shop\/\d+/g)).toHaveLength(120);
    await type(listed.stderr, 'restore', '--yes');
    relay.close();
    expect(Object.keys(await everythingOf(on, 'c-0'))).toEqual(Object.keys(data));
    // No snapshot has been taken since.
    await on.until(kinds.cluster, 'c', (one) => one?.status?.health?.summary !== 'Many keys are gone');
    const { status } = (await on.get(kinds.policy, 'p'))!;
    expect(status?.returnedKeyDrops).toEqual([{ snapshotName: full, counted: false }]);
    expect(status?.conditions?.map(({ type }) => type)).not.toContain('KeysDropped');
    await take(on, later);
    await on.until(kinds.policy, 'p', (one) => one?.status?.returnedKeyDrops?.[0]?.counted === true);
    await on.until(kinds.snapshot, empty, (one) => one === undefined);
    expect(await on.get(kinds.snapshot, full)).toMatchObject({ spec: { held: true }, status: { keptFor: 'held' } });
  }));

test('a restore of the newest backup names the drop and waits, also once that is accepted, until it is answered', () =>
  server.on('newest', async (on) => {
    const { data, accept } = await loseKeys(on);
    await on.condition(kinds.policy, 'p', 'KeysDropped', { reason: 'SnapshotHeld' });
    const words = ['restore', 'c', 'newest', 'backup', '-n', on.namespace, '--yes'];
    const { code, stderr } = await launchWith(server.kubeconfig, words).ended;
    expect(code).not.toBe(0);
    expect(stderr).toContain(`RaftSnapshot "${full}" has the 120 keys from before`);
    expect(stderr).toMatch(/kubectl raftsman changes c .*--what delete/);
    expect(stderr).not.toContain('newest backup --prefix');
    expect(stderr).toMatch(new RegExp(`probably snapshot ${empty}\\s+\\(revision \\d+, 1 key`));
    const [waiting] = (await on.client.listAll(kinds.restore, { namespace: on.namespace })).items;
    expect(await restore(on, 'named', { snapshotName: full }, newCluster('d', {}))).toMatchObject({
      reason: 'Succeeded',
    });
    expect(Object.keys(await everythingOf(on, 'd-0'))).toEqual(Object.keys(data));
    await accept();
    await on.until(kinds.policy, 'p', (one) => one?.status?.keyDrops === undefined);
    const { name } = waiting!.metadata;
    const ref = { namespace: on.namespace, name };
    await on.client.patch(kinds.restore, ref, { spec: { acknowledge: 'yes' } });
    const asked = await on.until(kinds.restore, name, (one) => one?.status?.observedGeneration === 2);
    expect(asked?.status).toMatchObject({ acknowledge: waiting!.status!.acknowledge });
    await on.client.patch(kinds.restore, ref, { spec: { acknowledge: waiting!.status!.acknowledge } });
    await on.condition(kinds.restore, name, 'Complete', { status: 'True' });
    expect(Object.keys(await everythingOf(on, 'c-0'))).toEqual(['lock']);
  }));

test('a mass deletion is reported after a restore in place, whose snapshot has begun before it ended', () =>
  server.on('restored', async (on) => {
    await Promise.all([volumeStore(on), createCluster(on, 'c')]);
    const writer = clientOf(on, 'c', 1);
    await Promise.all(Array.from({ length: 120 }, (_, at) => put(writer, `/shop/${at}`, 'value')));
    writer.close();
    await createSettledPolicy(on, 'p', { ...policy, retention: { last: 5 } });
    const { clusterId } = await take(on, full);
    await restore(on, 'r', { snapshotName: full }, { cluster: { name: 'c' } });
    const ended = Date.parse((await on.get(kinds.restore, 'r'))!.status!.completionTime!);
    const extra = await until('the snapshot after the restore', async () => {
      const { items } = await on.client.listAll(kinds.snapshot, { namespace: on.namespace });
      return items.find(({ status }) => status?.completionTime && status.clusterId !== clusterId);
    });
    const { name } = extra.metadata;
    // Whether it begins before the restore ends is a race.
    const startTime = timestamp(new Date(ended - 1000));
    await on.client.patch(
      kinds.snapshot,
      { namespace: on.namespace, name },
      { status: { startTime } },
      { subresource: 'status' },
    );
    await until(() => Date.now() >= Date.parse(extra.status!.completionTime!) + 1000);
    const client = clientOf(on, 'c', 1);
    await client.deleteRange({ key: Buffer.from('/shop/'), rangeEnd: Buffer.from('/shop0') });
    client.close();
    await take(on, empty);
    const { status } = (await on.until(kinds.policy, 'p', (one) => one?.status?.keyDrops !== undefined))!;
    expect(status!.keyDrops).toEqual([expect.objectContaining({ snapshotName: name, keysBefore: 120, keysAfter: 0 })]);
    expect(status!.keyDrops![0]).not.toHaveProperty('byRestore');
    await on.until(kinds.cluster, 'c', (one) => one?.status?.health?.summary === 'Many keys are gone');
  }));

test('status shows the drop, and the hold returns after all objects were lost', () =>
  server.on('lost', async (on) => {
    const { client, namespace } = on;
    const { disk, data, key, accept } = await loseKeys(on, 'Retain');
    const shown = await readStatus(on);
    expect(shown).toMatch(/Healthy.*has 120 keys, and the next had 0.*accept-key-drop=/s);
    const held = await runWithStore(disk, `archive get --store store.yaml --key ${key} --prefix ''`);
    expect(held.match(/\/shop\/\d+/g)).toHaveLength(120);
    await take(on, later, 'Retain');
    await on.until(kinds.snapshot, empty, (one) => one === undefined);

    const { spec } = (await on.get(kinds.store, 'archives'))!;
    await client.delete(kinds.policy, { namespace, name: 'p' });
    for (const name of [full, later]) await client.delete(kinds.snapshot, { namespace, name });
    // Without a policy, only the store shows the drop.
    const source = { newest: place };
    expect(await restore(on, 'unasked', source, newCluster('empty', {}))).toMatchObject({ reason: 'Succeeded' });
    const verified = findCondition((await on.get(kinds.restore, 'unasked'))?.status?.conditions, 'Verified');
    expect(verified?.message).toContain(`Archive "${key}" has the 120 keys from before`);
    await client.delete(kinds.store, { namespace, name: 'archives' });
    await on.until(kinds.store, 'archives', (one) => one === undefined);
    await on.create(kinds.store, 'archives', { ...spec, earlierArchives: 'Owned' });
    for (const name of [full, empty, later]) await on.condition(kinds.snapshot, name, 'Complete', { status: 'True' });
    await on.create(kinds.policy, 'p', policy);
    await on.until(kinds.snapshot, full, (one) => one?.status?.keptFor === 'held' && one.spec.held === true);
    await on.condition(kinds.policy, 'p', 'KeysDropped', { status: 'True' });
    await restore(on, 'r', { snapshotName: full }, newCluster('back', {}));
    expect(await everythingOf(on, 'back-0')).toEqual(data);

    await client.patch(kinds.policy, { namespace, name: 'p' }, { spec: { retention: { last: 5 } } });
    await on.until(kinds.snapshot, full, (one) => one?.status?.keptFor === 'last,held');
    await accept();
    await on.until(kinds.snapshot, full, (one) => one?.status?.keptFor === 'last' && !one.status.heldFor);
    expect(readFileSync(join(disk, keyOfFacts(key)!), 'utf8')).not.toMatch(/heldFor|endsHold/);
  }));
