/** Real members, of which one has a wrong value that no checksum shows. */

import { globSync, readFileSync, statSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { RaftClusterStatus } from '../../../../src/api/cluster.ts';
import { timestamp } from '../../../../src/api/timestamp.ts';
import { pods, services } from '../../../../src/kube/kinds.ts';
import { judgeArchive } from '../../../../src/operator/resources/backups/restorable.ts';
import { LEADER, REPLACE } from '../../../../src/operator/resources/labels.ts';
import { until } from '../../../setup/until.ts';
import { clientOf, everythingOf, put } from '../../resources/data.ts';
import { type Ground, kinds, type Plane, plane, volumeStore } from '../../resources/plane.ts';
import { last, newCluster, restore, roomy } from '../../restores/changes/archiving.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('comparison');
});
afterAll(() => server?.stop());

const take = { clusterName: 'c', storeName: 's' };
const VALUE = 'the right balance';
/** The polynomial of CRC-32: adding it to a record leaves the checksum as it is. */
const UNSEEN_DAMAGE = [0x41, 0x06, 0x71, 0xdb, 0x01];

const awaitStatus = async (ground: Ground, holds: (status: RaftClusterStatus) => unknown) =>
  (await ground.until(kinds.cluster, 'c', (one) => Boolean(one?.status && holds(one.status))))!.status!;
const change = ({ client, namespace }: Ground, patch: Record<string, unknown>, options = {}) =>
  client.patch(kinds.cluster, { namespace, name: 'c' }, patch, options);
const annotate = (ground: Ground, annotations: object) => change(ground, { metadata: { annotations } });

async function start(ground: Ground, spec = {}) {
  await volumeStore(ground, 's');
  await ground.create(kinds.cluster, 'c', { ...roomy, replicas: 3, ...spec });
  await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
  const client = clientOf(ground, 'c');
  await put(client, 'account', VALUE).finally(() => client.close());
}

async function falsify(ground: Ground, member: string) {
  const findFiles = () =>
    globSync(`${ground.node.disk(`data-${member}`)}/**`).filter(
      (file) => statSync(file).isFile() && readFileSync(file).includes(VALUE),
    );
  await until(() => findFiles().length > 0);
  const wrong = Buffer.from(UNSEEN_DAMAGE.map((byte, at) => byte ^ VALUE.charCodeAt(at)));
  for (const file of findFiles()) {
    const handle = await open(file, 'r+');
    await handle.write(wrong, 0, wrong.length, readFileSync(file).indexOf(VALUE)).finally(() => handle.close());
  }
  ground.node.kill(member);
  await until(async () => (await everythingOf(ground, member)).account?.startsWith(VALUE) === false);
  await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
}

async function compareAt(ground: Ground, name: string) {
  await ground.create(kinds.snapshot, name, take);
  return (await awaitStatus(ground, ({ comparison }) => comparison?.snapshotName === name)).comparison!;
}

async function expectRestore(ground: Ground, name: string, source: object, data: object) {
  expect(await restore(ground, name, source, newCluster(name, {}))).toMatchObject({ reason: 'Succeeded' });
  expect(await everythingOf(ground, `${name}-0`)).toEqual(data);
}

/** Waits until the clients' Service selects exactly these pods. Resolves to the number of labels in its selector. */
const awaitSelected = ({ client, namespace }: Ground, names: readonly string[]) =>
  until(async () => {
    const { selector } = (await client.get(services, { namespace, name: 'c-client' })).spec as { selector: object };
    const labels = Object.entries(selector);
    const members = await Promise.all([0, 1, 2].map((at) => client.get(pods, { namespace, name: `c-${at}` })));
    const selected = members.filter(({ metadata }) => labels.every(([key, value]) => metadata.labels?.[key] === value));
    expect(selected.map(({ metadata }) => metadata.name)).toEqual(names);
    return labels.length;
  });

/** Orders what the printed command orders. */
async function expectCure(ground: Ground, member: string) {
  const { health, members } = await awaitStatus(
    ground,
    (one) => one.health?.summary === `The data of ${member} differ`,
  );
  expect(health).toMatchObject({
    state: 'NeedsYou',
    command: `kubectl raftsman replace c -n ${ground.namespace} ${member}`,
  });
  const { id } = members!.find(({ name }) => name === member)!;
  await annotate(ground, { [REPLACE + member]: timestamp(new Date()) });
  await awaitStatus(ground, (one) => one.health?.state === 'Healthy' && one.members?.every((its) => its.id !== id));
  await ground.create(kinds.snapshot, 'cured', take);
  await ground.condition(kinds.snapshot, 'cured', 'Complete', { status: 'True' });
  await awaitStatus(ground, ({ comparison }) => comparison?.verdict?.result === 'Agreed');
  const data = { account: `${VALUE} @2` };
  for (const name of ['c-0', 'c-1', 'c-2']) expect(await everythingOf(ground, name)).toEqual(data);
  await expectRestore(ground, 'cured', { snapshotName: 'cured' }, data);
}

test('a follower with a wrong value is named, also after a restart of the operator, and a new disk cures it', () =>
  server.on('follower', async (ground) => {
    await start(ground);
    const usual = await awaitSelected(ground, ['c-0', 'c-1', 'c-2']);
    await falsify(ground, 'c-2');
    await annotate(ground, { [LEADER]: 'c-1' });
    await awaitStatus(ground, ({ leader }) => leader === 'c-1');
    expect((await compareAt(ground, 'first')).verdict).toMatchObject({
      result: 'Differ',
      oddMembers: [{ name: 'c-2' }],
    });
    await ground.stopOperator();
    await ground.startOperator();
    await awaitSelected(ground, ['c-0', 'c-1']);
    await expectCure(ground, 'c-2');
    expect(await awaitSelected(ground, ['c-0', 'c-1', 'c-2'])).toBe(usual);
    expect(judgeArchive((await ground.get(kinds.snapshot, 'first'))!)).toBe('Good');
  }));

test('a leader with a wrong value has sent the snapshot: no restore chooses it, and the policy takes another', () =>
  server.on('sender', async (ground) => {
    const data = { account: `${VALUE} @2` };
    await start(ground, { engine: { embedded: { compareMembers: false } } });
    await falsify(ground, 'c-0');
    await annotate(ground, { [LEADER]: 'c-0' });
    await awaitStatus(ground, ({ leader }) => leader === 'c-0');
    await ground.create(kinds.snapshot, 'wrong', take);
    expect((await awaitStatus(ground, ({ health }) => health?.state === 'Healthy')).comparison).toBeUndefined();

    await change(ground, { spec: { engine: { embedded: { compareMembers: null } } } });
    const wrong = await ground.until(kinds.snapshot, 'wrong', (one) => one?.status?.outvoted === true);
    const { comparison } = await awaitStatus(ground, ({ leader, lastSnapshot }) => leader !== 'c-0' && !lastSnapshot);
    expect(comparison!.verdict!.oddMembers).toEqual([{ name: 'c-0', id: wrong!.status!.memberId }]);
    for (const [name, source] of Object.entries({ newest: { newest: take }, last }))
      expect(await restore(ground, name, source, newCluster(name, {}))).toMatchObject({
        reason: expect.stringMatching(/Failed|Rejected/),
        message: expect.stringContaining('comes from a member whose data differed'),
      });

    await ground.create(kinds.policy, 'p', { ...take, schedule: '0 0 29 2 *' });
    await awaitStatus(ground, ({ lastSnapshot }) => lastSnapshot?.name.startsWith('p-'));
    await expectRestore(ground, 'next', { newest: take }, data);
    await expectCure(ground, 'c-0');
  }));

test('healthy members agree under writes and compactions, and after a restore', () =>
  server.on('healthy', async (ground) => {
    await start(ground);
    let round = 0;
    /** Compacts at the first write, and then every `every` writes. */
    const compareBusy = async (every = Number.POSITIVE_INFINITY) => {
      const client = clientOf(ground, 'c');
      let isBusy = true;
      const write = async () => {
        for (let at = 0; isBusy; at++) {
          const { header } = await client.put({ key: Buffer.from(`k${at % 50}`), value: Buffer.from(`${at}`) });
          if (at % 7 === 0) await client.deleteRange({ key: Buffer.from(`k${(at * 3) % 50}`) });
          if (at % every === 0) await client.compact(header!.revision);
        }
      };
      const writing = write().finally(() => client.close());
      const comparison = await compareAt(ground, `n${round++}`).finally(() => {
        isBusy = false;
      });
      await writing;
      return comparison;
    };
    // As on the next day.
    const forget = () => change(ground, { status: { comparison: { verdict: null } } }, { subresource: 'status' });
    const { verdict, obstacle } = await compareBusy(100);
    expect(obstacle ?? verdict?.result).toMatch(/was compacted already|Agreed/);
    await forget();
    expect((await compareBusy()).verdict?.result).toBe('Agreed');
    expect(await restore(ground, 'back', { snapshotName: 'n0' }, { cluster: { name: 'c' } })).toMatchObject({
      reason: 'Succeeded',
    });
    await awaitStatus(ground, ({ health }) => health?.state === 'Healthy');
    await forget();
    expect((await compareBusy()).verdict?.result).toBe('Agreed');
    expect((await ground.events('c')).join()).not.toContain('MembersDiffer');
  }));
