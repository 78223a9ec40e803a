/**
 * Members with more values than they keep in memory read them from their snapshots.
 * @needs root
 */
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from '@jest/globals';
import { mountDisk } from '../setup/mounts.ts';
import { until } from '../setup/until.ts';
import { bytes, run, TestCluster, type TestMember } from './members.ts';

const clusters: TestCluster[] = [];
const mounted: string[] = [];
afterEach(async () => {
  for (const folder of mounted.splice(0)) execFileSync('umount', ['--lazy', folder]);
  await Promise.all(clusters.splice(0).map((cluster) => cluster.end()));
});

/** 40 MB, in slabs that are shared and in slabs of their own. */
const count = 400;
const keyOf = (n: number) => bytes(`key ${n}`);
const valueFor = (n: number) => Buffer.alloc(n % 2 ? 5_000 : 195_000, `value ${n}.`);

async function newMember(diskSize?: string): Promise<TestMember> {
  const cluster = await TestCluster.create(1, ['--snapshot-catchup-entries=1']);
  clusters.push(cluster);
  const member = cluster.members[0]!;
  if (diskSize === undefined) return member;
  fs.mkdirSync(member.dataDir);
  mountDisk(member.dataDir, diskSize);
  mounted.push(member.dataDir);
  return member;
}

async function filledMember(diskSize?: string): Promise<TestMember> {
  const member = await newMember(diskSize);
  await restart(member);
  for (let n = 0; n < count; n++) await member.client.put({ key: keyOf(n), value: valueFor(n) });
  await takeSnapshot(member);
  return member;
}

async function takeSnapshot({ client }: TestMember): Promise<void> {
  await client.put({ key: bytes('tick'), value: bytes('') });
  await client.defragment();
}

async function restart(member: TestMember, ...flags: string[]): Promise<void> {
  await member.stop('SIGKILL');
  member.start(...flags);
  await member.ready();
}

async function expectValues({ client }: TestMember, upTo = count): Promise<void> {
  const wrong: number[] = [];
  for (let n = 0; n < count; n++) {
    const [found] = (await client.range({ key: keyOf(n), serializable: true })).kvs;
    if (n < upTo ? !found || !valueFor(n).equals(found.value) : found) wrong.push(n);
  }
  expect(wrong).toEqual([]);
}

/** The files with values that the member has open. Linux adds " (deleted)" to some. */
function openFiles({ pid }: TestMember): string[] {
  return fs.readdirSync(`/proc/${pid}/fd`).flatMap((fd) => {
    try {
      const path = fs.readlinkSync(`/proc/${pid}/fd/${fd}`);
      return /state\.bin|values\.tmp/.test(path) ? [path] : [];
    } catch {
      // It was closed meanwhile.
      return [];
    }
  });
}

const oneSnapshot = [expect.stringMatching(/\/member\/snap\/[\d-]+\/state\.bin$/)];

test('a start and a new member copy no value', async () => {
  const member = await filledMember();
  await restart(member);
  const learner = await clusters[0]!.grow(member);
  for (const each of [member, learner]) {
    await expectValues(each);
    expect(openFiles(each)).toEqual(oneSnapshot);
  }
});

test('a start takes the snapshot that is due only when the member is ready', async () => {
  const member = await newMember();
  await restart(member);
  for (let n = 0; n < 10; n++) await member.client.put({ key: keyOf(n), value: valueFor(n) });
  await restart(member, '--snapshot-count=2', '--snapshot-period=0');
  await until('it takes a snapshot', async () => member.output.includes('took a snapshot'));
  expect(member.output.match(/"(ready|taking a snapshot)"/g)?.slice(-2)).toEqual(['"ready"', '"taking a snapshot"']);
});

test('a snapshot that is damaged after the start ends the member, which then starts from the one before', async () => {
  const member = await filledMember();
  await restart(member);
  await member.client.put({ key: bytes('later'), value: bytes('acknowledged') });
  const path = openFiles(member)[0]!;
  const file = fs.openSync(path, 'r+');
  fs.writeSync(file, 'X', fs.readFileSync(path).indexOf('value 200.') + 100);
  fs.closeSync(file);
  await expect(member.client.range({ key: keyOf(200) }, { deadlineMs: 5_000 })).rejects.toThrow();
  expect(await member.ended()).toBe(1);
  await until('its last words', async () => member.output.includes('VALUES_UNREADABLE: '));
  expect(member.output).toContain(path);

  await restart(member);
  await expectValues(member);
  expect(openFiles(member)).not.toContain(path);
  expect((await member.client.range({ key: bytes('later') })).count).toBe(1);
});

test('on a small disk, removed snapshots give their room back, and a full one does not prevent a start', async () => {
  const member = await filledMember('280m');
  await restart(member);
  for (let round = 0; round < 8; round++) {
    await takeSnapshot(member);
    await until('at most three snapshots take room', async () => openFiles(member).length <= 3);
  }
  expect(member.output).not.toMatch(/runs out of space|could not take a snapshot/);

  await member.stop('SIGKILL');
  const filler = join(member.dataDir, 'filler');
  expect(() => fs.writeFileSync(filler, Buffer.alloc(280 << 20))).toThrow(/ENOSPC/);
  member.start();
  await until('it answers', () => member.client.status());
  await expectValues(member);
  expect(openFiles(member)).toEqual(oneSnapshot);
  fs.rmSync(filler);
  await until('it accepts writes', () => member.client.put({ key: bytes('later'), value: bytes('') }));
});

test('a restore that is killed begins again, and then reads only its own snapshot', async () => {
  const source = await filledMember();
  const archive = join(clusters[0]!.folder, 'a.snap');
  expect(await run(['archive', 'save', '--endpoints', source.clientUrl, archive])).toMatchObject({ code: 0 });
  for (const upTo of [count, 300]) {
    const member = await newMember();
    const flags = [`--restore-archive=${archive}`, ...(upTo < count ? [`--restore-until=${upTo + 1}`] : [])];
    member.start(...flags);
    await until('the restore is under way', async () => openFiles(member).length > 1 || /started/.test(member.output), {
      everyMs: 1,
    });
    await restart(member, ...flags);
    await expectValues(member, upTo);
    expect(openFiles(member)).toEqual(oneSnapshot);
    await takeSnapshot(member);
    await restart(member);
    await expectValues(member, upTo);
  }
});
