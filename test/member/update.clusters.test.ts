/**
 * Updates three members of the first release one by one, while a client asks for leases until it gets them.
 *
 * @needs history
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { AlarmRequest_AlarmAction, AlarmType } from '../../src/etcd/gen/rpc.ts';
import { methods } from '../../src/etcd/methods.ts';
import { mainFile } from '../setup/program.ts';
import { until } from '../setup/until.ts';
import { firstRelease } from './first-release.ts';
import { bytes, programIn, TestCluster, type TestMember, textOf } from './members.ts';

let cluster: TestCluster;
let old: string;
beforeAll(async () => {
  old = await firstRelease();
  cluster = await TestCluster.create(3);
  for (const member of cluster.members) member.program = programIn(old);
  await cluster.start();
});
afterAll(() => cluster?.end());

async function restart(member: TestMember, program: string): Promise<void> {
  expect(await member.stop()).toBe(0);
  member.program = programIn(program);
  member.output = '';
  member.start();
  await member.ready();
}

/** The new lease's ID, or the reason why there is none. */
const grant = (member: TestMember): Promise<string> =>
  member.client.call(methods.leaseGrant, { TTL: 60, ID: '0' }, { deadlineMs: 2000 }).then(
    ({ ID }) => ID,
    (error: Error) => error.message,
  );

const { ACTIVATE, DEACTIVATE } = AlarmRequest_AlarmAction;

/** Raises or ends the alarm CORRUPT. Resolves with an empty text, or with why it is refused. */
const alarm = (member: TestMember, action: AlarmRequest_AlarmAction): Promise<string> =>
  member.client.call(methods.alarm, { action, memberID: '1', alarm: AlarmType.CORRUPT }, { deadlineMs: 2000 }).then(
    () => '',
    (error: Error) => error.message,
  );

const isGranted = (answer: string): boolean => /^\d+$/.test(answer);

/** Asks these members for leases again and again. The result stops it, and returns all answers. */
function wantLeases(members: readonly TestMember[]): () => Promise<string[]> {
  const said = new Set<string>();
  let isWanted = true;
  const asking = (async () => {
    while (isWanted) {
      for (const member of members) said.add(await grant(member));
      await new Promise((resolve) => setTimeout(resolve, 10));
    }
  })();
  return async () => {
    isWanted = false;
    await asking;
    return [...said];
  };
}

test('no member ends, leases are refused until all members know them, and until then an update can be undone', async () => {
  const [first, second, third] = cluster.members as [TestMember, TestMember, TestMember];
  const everybodyHas = async (key: string) => {
    await first.client.put({ key: bytes(key), value: bytes('v') });
    for (const member of cluster.members)
      expect(textOf((await member.client.range({ key: bytes(key) })).kvs[0]!.value)).toBe('v');
  };

  const answers = wantLeases([first, second]);
  await restart(first, mainFile);
  await restart(second, mainFile);
  expect(await grant(first)).toMatch(/m2 runs a version that has none: update it/);
  expect((await answers()).filter(isGranted)).toEqual([]);
  expect(await alarm(first, ACTIVATE)).toMatch(/the alarm CORRUPT .* m2 runs a version that has none: update it/);
  await everybodyHas('a');

  await restart(third, mainFile);
  await until('the new level', async () =>
    cluster.members.some(({ output }) => output.includes('all members support')),
  );
  // The first release can read what the new version has written so far.
  await restart(third, old);
  await everybodyHas('b');
  // Members tell each other their version when they connect.
  await until('connected again', async () => (await second.metric('raftsman_peers_connected')) === 2);
  expect(await grant(second)).toMatch(/m2 runs a version that has none/);

  const later = wantLeases(cluster.members);
  await restart(third, mainFile);
  for (const member of cluster.members) await until('a lease', async () => isGranted(await grant(member)));
  expect((await later()).some(isGranted)).toBe(true);
  await everybodyHas('c');

  expect(await alarm(first, ACTIVATE)).toBe('');
  for (const member of cluster.members)
    await expect(member.client.put({ key: bytes('d') })).rejects.toMatchObject({ code: 'ETCD_CORRUPT' });
  expect(await alarm(second, DEACTIVATE)).toBe('');
  await everybodyHas('d');
  await third.stop();
  expect(isGranted(await grant(first))).toBe(true);
  expect([first, second].map(({ isRunning }) => isRunning)).toEqual([true, true]);
});
