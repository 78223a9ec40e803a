/** Real members whose data folders return from copies that were made at different times. */
import { cpSync, existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, it } from '@jest/globals';
import { until } from '../setup/until.ts';
import { bytes, idOf, TestCluster, type TestMember } from './members.ts';

let cluster: TestCluster;
afterEach(() => cluster.end());

const copyOf = ({ dataDir }: TestMember) => `${dataDir}-copy`;
const countKeys = async ({ client }: TestMember) =>
  (await client.range({ key: bytes('k'), rangeEnd: bytes('l'), countOnly: true })).count;

function copy(member: TestMember): void {
  member.pause();
  cpSync(member.dataDir, copyOf(member), { recursive: true });
  member.resume();
}

async function write(from: number, to: number): Promise<void> {
  for (let at = from; at < to; at++) await cluster.members[0]!.client.put({ key: bytes(`k${at}`), value: bytes('v') });
  for (const member of cluster.members) expect(await countKeys(member)).toBe(to);
}

/** The two members with 20 keys have elected a leader. The third has 40 keys, and has not started. */
async function returnVolumes(): Promise<{ older: TestMember[]; later: TestMember; id: string }> {
  cluster = await (await TestCluster.create(3)).start();
  const [older, later] = [cluster.members.slice(0, 2), cluster.members[2]!];
  const id = await idOf(later);
  await write(0, 20);
  older.forEach(copy);
  await write(20, 40);
  copy(later);
  await Promise.all(cluster.members.map((member) => member.stop()));
  for (const member of cluster.members) {
    rmSync(member.dataDir, { recursive: true });
    cpSync(copyOf(member), member.dataDir, { recursive: true });
  }
  for (const member of older) member.start();
  await Promise.all(older.map((member) => member.ready()));
  return { older, later, id };
}

async function expectRefusal(member: TestMember): Promise<void> {
  member.output = '';
  member.start();
  await until(`${member.name} to end`, async () => !member.isRunning);
  expect(await member.ended()).toBe(1);
  expect(member.output.trimEnd().split('\n').at(-1)).toMatch(/NODE_DATA_DIVERGED.*m2 has committed other entries/);
}

it('the member with the later volume ends, stays down without a leader too, and a new member takes its place', async () => {
  const { older, later, id } = await returnVolumes();
  await older[0]!.client.put({ key: bytes('k-new'), value: bytes('v') });
  await expectRefusal(later);

  for (const member of older) member.pause();
  await expectRefusal(later);
  expect(later.output).not.toContain('connected to a member');
  for (const member of older) member.resume();

  await until('the removal', async () => (await older[0]!.client.memberRemove(id)) !== undefined);
  cluster.members.pop();
  rmSync(later.dataDir, { recursive: true });
  const added = await cluster.grow(older[0]!, 'voter');
  expect(await Promise.all([...older, added].map(countKeys))).toEqual([21, 21, 21]);
  later.client.close();
});

it('it notices also if no client writes, and --force-new-cluster opens all the data that it has kept', async () => {
  const { older, later } = await returnVolumes();
  await expectRefusal(later);
  expect(await countKeys(older[1]!)).toBe(20);
  await Promise.all(older.map((member) => member.stop()));

  later.start('--force-new-cluster');
  await later.ready();
  expect(await countKeys(later)).toBe(40);
  expect(existsSync(join(later.dataDir, 'member/diverged'))).toBe(false);
  await later.stop();
  later.start();
  await later.ready();
});
