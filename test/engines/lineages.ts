/**
 * What holds for members of every engine when other data take the place of a cluster's, under clients that write on.
 */

import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from '@jest/globals';
import type { EngineError } from '../../src/base/engine-error.ts';
import { isSameBeginning, type Lineage, raisedAbove, type VolumeReport } from '../../src/base/lineage.ts';
import type { Endpoint, Engine } from '../../src/engines/engine.ts';
import type { MemberArchive } from '../../src/engines/profile.ts';
import { profileOf } from '../../src/engines/register.ts';
import type { EtcdClient } from '../../src/etcd/client.ts';
import { methods } from '../../src/etcd/methods.ts';
import { realMeter } from '../../src/member/storage/volume-report.ts';
import { runJob } from '../../src/tools/jobs/job-command.ts';
import { patientClient } from '../etcd/client.ts';
import { bytes, textOf } from '../member/members.ts';
import { newFolder } from '../setup/folder.ts';
import { until } from '../setup/until.ts';
import { toArguments } from '../tools/jobs/job-arguments.ts';
import { volumeStore } from './etcd/pods.ts';

/** Three members, each with a disk of its own. */
export interface Members {
  readonly engine: Engine;
  readonly names: readonly string[];
  /** Which history the members that start from now on have to be of. */
  lineage: Lineage | undefined;
  endpoint(name: string): Endpoint;
  peerUrl(name: string): string;
  disk(name: string): string;
  /** The folder on its disk with a member's present data. */
  readonly data: string;
  start(name: string): Promise<void>;
  /** Starts a member that has to end by itself, and resolves with its last words. */
  refused(name: string): Promise<string>;
  kill(name: string): Promise<void>;
  /** What its probe for clients says. */
  readyz(name: string): Promise<number | undefined>;
  /** What it reports of its volume. */
  volume(name: string): Promise<VolumeReport | undefined>;
  /** What it has said so far. */
  log(name: string): string;
  /** The archive that members fetch, and how they reach it. */
  archive: MemberArchive | undefined;
  /**
   * What the operator tells a member that may start without data. `all`: who the members are then, if they are not all
   * of `names`.
   */
  mayJoin(name: string, may: boolean, all?: readonly string[]): void;
}

const clientOf = (members: Members): EtcdClient =>
  patientClient({ endpoints: members.names.map((name) => members.endpoint(name).url) });
const endpointsOf = (members: Members) => members.names.map((name) => members.endpoint(name));
const everywhere = <T>({ names }: Members, ask: (name: string) => Promise<T>) => Promise.all(names.map(ask));

/** Clients that write on, whatever happens to the members. None sees a revision fall. */
function writers(client: EtcdClient) {
  const seen = Array.from({ length: 8 }, (): number[] => []);
  let isWanted = true;
  const writing = seen.map(async (revisions, writer) => {
    for (let count = 0; isWanted; count++) {
      const put = { key: bytes(`busy/${writer}/${count}`), value: bytes('x'.repeat(100)) };
      const answer = await client.put(put, { deadlineMs: 1_000 }).catch(() => undefined);
      if (answer === undefined) await new Promise((resolve) => setTimeout(resolve, 20));
      else revisions.push(answer.header!.revision);
    }
  });
  return {
    get answers(): number {
      return seen.reduce((sum, { length }) => sum + length, 0);
    },
    async end(): Promise<void> {
      isWanted = false;
      await Promise.all(writing);
      for (const revisions of seen) expect(revisions).toEqual(revisions.toSorted((a, b) => a - b));
    },
  };
}

/** Every key with its value and versions. */
async function stateAt(client: EtcdClient, revision = 0) {
  const { kvs } = await client.range({ key: bytes('\0'), rangeEnd: bytes('\0'), revision });
  return kvs.map(({ key, value, version, createRevision, modRevision }) =>
    [textOf(key), textOf(value), version, createRevision, modRevision].join(),
  );
}

/** Resolves with the last revision, which all members have. */
export async function shut(members: Members): Promise<number> {
  const { engine } = members;
  await engine.shut(endpointsOf(members));
  const [first, ...others] = await everywhere(members, (name) =>
    until(`${name} knows`, async () => {
      const { alarms, revision } = await engine.status(members.endpoint(name));
      return alarms.some(({ type }) => type === 'Shut') && revision;
    }),
  );
  expect(others).toEqual([first, first]);
  // Until it is on their disks.
  await new Promise((resolve) => setTimeout(resolve, 500));
  return first!;
}

/** All members begin the lineage after a `kill -9`, hold the same data, and take no writes. */
export async function begin(members: Members, client: EtcdClient, lineage: Lineage & { readonly revision: number }) {
  const { engine, names } = members;
  const statuses = () => everywhere(members, (name) => engine.status(members.endpoint(name)));
  const [before] = await statuses();
  members.lineage = { ...lineage, index: lineage.revision };
  await everywhere(members, (name) => members.kill(name));
  await everywhere(members, (name) => members.start(name));
  const { revision } = lineage;
  const hashes = await everywhere(members, (name) =>
    until('an answer', () => engine.recordsHash(members.endpoint(name), revision)),
  );
  expect(hashes).toEqual(names.map(() => ({ hash: hashes[0]!.hash, compactRevision: revision })));
  for (const [at, found] of (await statuses()).entries()) {
    const { endedKeys } = (lineage.endsLeasesUpTo && (await members.volume(names[at]!))) || {};
    expect(found.revision).toBe(endedKeys ? revision + 1 : revision);
    expect(found.clusterId).not.toBe(before!.clusterId);
  }
  expect(await everywhere(members, (name) => members.readyz(name))).toEqual([503, 503, 503]);
  // gRPC waits up to a second before it connects again, and fails calls meanwhile.
  await until('the client has connected again', () => client.status());
  await expect(client.put({ key: bytes('early') })).rejects.toMatchObject({ code: 'ETCD_CORRUPT' });
}

export async function takeUpAndGiveBack(members: Members): Promise<void> {
  const { engine, names } = members;
  const client = clientOf(members);
  const busy = writers(client);
  await until('some data', async () => busy.answers > 500);
  const { ID: lease } = await client.call(methods.leaseGrant, { ID: '0', TTL: 300 });
  const { header } = await client.put({ key: bytes('leased'), lease });
  const wanted = header!.revision;
  const earlier = await stateAt(client, wanted);
  await client.call(methods.leaseRevoke, { ID: lease });
  await client.deleteRange({ key: bytes('busy/'), rangeEnd: bytes('busy0') });

  const last = await shut(members);
  const later = await stateAt(client);
  // Only embedded members count older versions: here at least one for each revision but the first.
  const versions = await engine.countVersions!(members.endpoint(names[0]!), { timeoutMs: 60_000 });
  if (engine.type === 'Embedded') expect(versions).toBeGreaterThanOrEqual(wanted - 1);
  else expect(versions).toBe((await client.range({ key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) })).count);
  const common = { members: names };
  const second = { ...common, number: 2, revision: raisedAbove(wanted, last), origin: { aside: 1, until: wanted } };
  await begin(members, client, second);
  expect(await stateAt(client)).toEqual(earlier);
  const reports = await everywhere(members, async (name) => (await members.volume(name))!);
  for (const { freeBytes, presentBytes, aside, begunWith } of reports) {
    expect([aside.map(({ lineage }) => lineage), begunWith?.lineage]).toEqual([[1], 2]);
    expect(Math.min(freeBytes, presentBytes, aside[0]!.bytes)).toBeGreaterThan(10_000);
    expect(isSameBeginning(begunWith!, reports[0]!.begunWith!)).toBe(true);
  }
  // The lease of a key that had ended since.
  const { keys } = await client.call(methods.leaseTimeToLive, { ID: lease, keys: true });
  expect(keys.map(textOf)).toEqual(['leased']);
  const answers = busy.answers;
  await engine.open(endpointsOf(members));
  await until('writes again', async () => busy.answers > answers + 200);

  const seen = await shut(members);
  const third = { ...common, number: 3, revision: raisedAbove(last, seen), origin: { aside: 1, until: last } };
  await begin(members, client, third);
  expect(await stateAt(client)).toEqual(later);
  for (const name of names) {
    const folders = readdirSync(members.disk(name)).filter((each) => /^(before|next|etcd|member)/.test(each));
    expect(folders.sort()).toEqual(['before-1', 'before-2', members.data].sort());
  }
  await engine.open(endpointsOf(members));
  await busy.end();
  client.close();
}

/** `said`: what the member says when the others refuse it. */
export async function returnWithOldData(members: Members, said: RegExp): Promise<void> {
  const [, , third] = members.names as [string, string, string];
  const { lineage } = members;
  const move = (from: string, to: string) =>
    renameSync(`${members.disk(third)}/${from}`, `${members.disk(third)}/${to}`);
  await members.kill(third);
  move(members.data, 'kept');
  move('before-2', members.data);
  members.lineage = { number: 2 };
  await members.start(third);
  await until('the others refuse it', async () => said.test(members.log(third)));
  const old = patientClient({ endpoints: [members.endpoint(third).url], deadlineMs: 1_000 });
  await expect(old.put({ key: bytes('old') })).rejects.toThrow();
  old.close();
  const client = clientOf(members);
  expect((await client.range({ key: bytes('old') })).kvs).toEqual([]);
  client.close();
  await members.kill(third);
  move(members.data, 'before-2');
  move('kept', members.data);

  expect(await members.refused(third)).toMatch(/LINEAGE_AHEAD: the data in .* are of lineage 3/);
  members.lineage = lineage;
  await members.start(third);
  await until('ready', async () => (await members.readyz(third)) === 200);
}

/** A disk is lost. `code`: of what its member says. */
export async function joinWithoutData(members: Members, code: string): Promise<void> {
  const { engine } = members;
  const [, , third] = members.names as [string, string, string];
  const { memberId } = await engine.status(members.endpoint(third));
  await members.kill(third);
  rmSync(members.disk(third), { recursive: true });
  expect(await members.refused(third)).toContain(code);
  const others = endpointsOf(members).slice(0, 2);
  await until('removed', () => engine.removeMember(others, memberId).then(() => true));
  await until('added', () => engine.addMember(others, { peerUrls: [members.peerUrl(third)], learner: true }));
  members.mayJoin(third, true);
  await members.start(third);
  const { id } = (await engine.members(others)).find(({ peerUrls }) => peerUrls.includes(members.peerUrl(third)))!;
  await until('promoted', () =>
    engine.promoteMember(others, id).then(
      () => true,
      (error: EngineError) => error.code === 'ENGINE_NOT_LEARNER',
    ),
  );
  members.mayJoin(third, false);
  await members.kill(third);
  await members.start(third);
  await until('ready', async () => (await members.readyz(third)) === 200);
}

/**
 * Members that have data fetch an archive, and take up an earlier state than its newest. `number`: of the lineage that
 * this begins.
 */
export async function takeUpArchive(members: Members, number: number): Promise<void> {
  const { engine, names } = members;
  const client = clientOf(members);
  const store = newFolder();
  try {
    const { header } = await client.put({ key: bytes('wanted'), value: bytes('1') });
    const wanted = header!.revision;
    const earlier = await stateAt(client);
    await client.put({ key: bytes('unwanted'), value: bytes('1') });
    const { env, list } = volumeStore(store);
    const job = { ...env, RAFTSMAN_TERMINATION_LOG: join(store, 'termination.json'), RAFTSMAN_PROGRESS_PORT: '0' };
    const save = toArguments({
      verb: 'save',
      endpoints: [members.endpoint(names[0]!).url],
      engine: engine.type,
      key: 'a.snap',
    });
    expect(await runJob(save, job, { stdout: () => {}, stderr: () => {} })).toBe(0);
    await client.deleteRange({ key: bytes('\0'), rangeEnd: bytes('\0') });

    const last = await shut(members);
    members.archive = { key: 'a.snap', env: list, volumeMounts: [], volumes: [] };
    const origin = { archive: { key: 'a.snap' }, until: wanted };
    await begin(members, client, { number, revision: raisedAbove(wanted, last), members: names, origin });
    expect(await stateAt(client)).toEqual(earlier);
    await engine.open(endpointsOf(members));
    // From now on, members start without the store.
    rmSync(store, { recursive: true });
    await members.kill(names[0]!);
    await members.start(names[0]!);
    await until('ready', async () => (await members.readyz(names[0]!)) === 200);
  } finally {
    client.close();
    rmSync(store, { recursive: true, force: true });
  }
}

/** Adds a member that has only earlier data as a learner, and gives it its vote. `voters`: the members that serve. */
export async function addAgain(members: Members, name: string, voters: readonly string[]): Promise<void> {
  const { engine } = members;
  const others = voters.map((each) => members.endpoint(each));
  const peerUrls = [members.peerUrl(name)];
  const listed = (await until('a list', () => engine.members(others))).find((one) => one.peerUrls[0] === peerUrls[0]);
  if (listed) await until('removed', () => engine.removeMember(others, listed.id).then(() => true));
  const { id } = await until('added', () => engine.addMember(others, { peerUrls, learner: true }));
  members.mayJoin(name, true, [...voters, name]);
  // An embedded member ends once more, to say which data it has put aside.
  if (engine.type === 'Embedded') expect(await members.refused(name)).toContain('NODE_DATA_ASIDE');
  await members.start(name);
  await until('promoted', () =>
    engine.promoteMember(others, id).then(
      () => true,
      (error: EngineError) => error.code === 'ENGINE_NOT_LEARNER',
    ),
  );
  members.mayJoin(name, false);
  await until('ready', async () => (await members.readyz(name)) === 200);
}

/**
 * Members go back to the data that they had before a restore, as these are. Then one of them is away during a restore
 * from an archive, and starts when its pod has no store any more. `code`: of what it says.
 */
export async function takeUntouchedAndComeLate(members: Members, code: string): Promise<void> {
  const { engine, names } = members;
  const [first, second, third] = names as [string, string, string];
  const client = clientOf(members);
  const idsOf = (name: string) =>
    until('an answer', async () => {
      const { clusterId, memberId } = await engine.status(members.endpoint(name));
      return { clusterId, memberId };
    });
  const stateOf = async (name: string) => {
    const own = patientClient({ endpoints: [members.endpoint(name).url] });
    return until(`the keys of ${name}`, () => stateAt(own)).finally(() => own.close());
  };
  const wanted = (await client.put({ key: bytes('wanted') })).header!.revision;
  await client.put({ key: bytes('later') });
  const [ids, all] = [await everywhere(members, idsOf), await stateAt(client)];
  const last = await shut(members);
  const origin = { aside: 1, until: wanted };
  await begin(members, client, { number: 2, revision: raisedAbove(wanted, last), members: names, origin });

  members.lineage = { number: 3, origin: { untouched: 1 } };
  await everywhere(members, (name) => members.kill(name));
  for (const name of [first, second]) await members.start(name);
  await until('open', () => engine.open(endpointsOf(members).slice(0, 2)).then(() => true));
  expect(await stateOf(first)).toEqual(all);
  await until('a write', () => client.put({ key: bytes('meanwhile') }));
  await members.start(third);
  expect(await everywhere(members, idsOf)).toEqual(ids);
  const more = await stateOf(first);
  expect([more.length, await stateOf(third)]).toEqual([all.length + 1, more]);

  // The members' ids are of lineage 1 and their token is of lineage 3. A member that lacks lineage 1 joins them all the
  // same.
  await members.kill(third);
  rmSync(join(members.disk(third), members.data), { recursive: true });
  renameSync(join(members.disk(third), 'before-2'), join(members.disk(third), members.data));
  expect(await members.refused(third)).toMatch(new RegExp(`${code}: .*its disk has no data of lineage 1`));
  await addAgain(members, third, [first, second]);
  expect(await stateOf(third)).toEqual(more);

  const store = newFolder();
  const { env, list } = volumeStore(store);
  const job = { ...env, RAFTSMAN_TERMINATION_LOG: join(store, 'termination.json'), RAFTSMAN_PROGRESS_PORT: '0' };
  const save = toArguments({
    verb: 'save',
    endpoints: [members.endpoint(first).url],
    engine: engine.type,
    key: 'a.snap',
  });
  expect(await runJob(save, job, { stdout: () => {}, stderr: () => {} })).toBe(0);
  const seen = await shut(members);
  await everywhere(members, (name) => members.kill(name));
  const revision = raisedAbove(seen, seen);
  members.lineage = { number: 4, revision, members: names, origin: { archive: { key: 'a.snap' } } };
  members.archive = { key: 'a.snap', env: list, volumeMounts: [], volumes: [] };
  for (const name of [first, second]) await members.start(name);
  await until('open', () => engine.open(endpointsOf(members).slice(0, 2)).then(() => true));
  members.archive = undefined;
  expect(await members.refused(third)).toContain(`${code}: the disk of ${third} holds only earlier data`);
  await addAgain(members, third, [first, second]);
  expect(await stateOf(third)).toEqual(more);
  expect((await members.volume(third))?.aside.map(({ lineage }) => lineage)).toEqual([2, 3]);
  client.close();
}

/**
 * Members get new data out of their own, and out of an archive that cannot be packed. Neither takes more room than
 * their profile says.
 */
export async function renewWithinRoom(members: Members): Promise<void> {
  const { engine, names } = members;
  const [first] = names as [string];
  const client = clientOf(members);
  for (let key = 0; key < 100; key++) await client.put({ key: bytes(`big/${key}`), value: randomBytes(1 << 20) });
  const store = newFolder();
  const { env, list } = volumeStore(store);
  const job = { ...env, RAFTSMAN_TERMINATION_LOG: join(store, 'termination.json'), RAFTSMAN_PROGRESS_PORT: '0' };
  const save = toArguments({
    verb: 'save',
    endpoints: [members.endpoint(first).url],
    engine: engine.type,
    key: 'a.snap',
  });
  expect(await runJob(save, job, { stdout: () => {}, stderr: () => {} })).toBe(0);
  const { stateBytes } = JSON.parse(readFileSync(job.RAFTSMAN_TERMINATION_LOG, 'utf8'));
  for (const [number, fromArchive] of [
    [2, false],
    [3, true],
  ] as const) {
    const last = await shut(members);
    // As the operator counts. The archive of an etcd also has the free pages of its time.
    const sizeBytes = fromArchive ? stateBytes : (await engine.status(members.endpoint(first))).sizeBytes;
    const origin = fromArchive ? { archive: { key: 'a.snap' } } : { aside: 1, until: last - 1 };
    members.archive = fromArchive ? { key: 'a.snap', env: list, volumeMounts: [], volumes: [] } : undefined;
    const before = await realMeter.usedBytes(members.disk(first));
    let [most, isOver] = [0, false];
    const begun = begin(members, client, { number, revision: raisedAbove(last, last), members: names, origin });
    const end = () => {
      isOver = true;
    };
    begun.then(end, end);
    await until(
      'the members have begun',
      async () => {
        const isLast = isOver;
        most = Math.max(most, (await realMeter.usedBytes(members.disk(first))) - before);
        return isLast;
      },
      { everyMs: 20 },
    );
    await begun;
    expect(most).toBeGreaterThan(sizeBytes / 2);
    expect(most).toBeLessThan(profileOf(engine.type).bytesToRenew(sizeBytes, fromArchive));
    await engine.open(endpointsOf(members));
  }
  client.close();
}
