/**
 * All members of a cluster end at once, and one disk is left. Its member goes on alone, with all that was on that disk,
 * and the others join again. What holds for members of every engine.
 */

import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from '@jest/globals';
import { readAt } from '../../src/archives/format/file.ts';
import { readStateFacts } from '../../src/archives/state/etcd/users-and-alarms.ts';
import type { EngineError } from '../../src/base/engine-error.ts';
import { type LastWords, type Lineage, parseLastWords, raisedAbove } from '../../src/base/lineage.ts';
import type { MemberStatus } from '../../src/engines/engine.ts';
import type { EtcdClient } from '../../src/etcd/client.ts';
import { databaseIn, withFile } from '../../src/tools/jobs/prepare/etcd-damage.ts';
import { patientClient } from '../etcd/client.ts';
import { bytes, textOf } from '../member/members.ts';
import { until } from '../setup/until.ts';
import type { Members } from './lineages.ts';

const clientOf = (members: Members, names: readonly string[]): EtcdClient =>
  patientClient({ endpoints: names.map((name) => members.endpoint(name).url) });

/** Clients that write until their members are gone. */
function writers(client: EtcdClient) {
  /** The revisions of the writes that were acknowledged, by key. */
  const acknowledged = new Map<string, string>();
  let isWanted = true;
  const writing = Array.from({ length: 8 }, async (_, writer) => {
    for (let count = 0; isWanted; count++) {
      const key = `busy/${writer}/${count}`;
      const answer = await client
        .put({ key: bytes(key), value: bytes('x'.repeat(100)) }, { deadlineMs: 1_000 })
        .catch(() => undefined);
      if (answer === undefined) await new Promise((resolve) => setTimeout(resolve, 20));
      else acknowledged.set(key, String(answer.header!.revision));
    }
  });
  const end = async () => {
    isWanted = false;
    await Promise.all(writing);
  };
  return { acknowledged, end };
}

/** Every key with its value and revision. */
async function stateOf(members: Members, name: string): Promise<ReadonlyMap<string, string>> {
  const client = clientOf(members, [name]);
  try {
    const { kvs } = await client.range({ key: bytes('\0'), rangeEnd: bytes('\0'), serializable: true });
    return new Map(
      kvs.map(({ key, value, version, modRevision }) => [textOf(key), [modRevision, version, textOf(value)].join()]),
    );
  } finally {
    client.close();
  }
}

function pathsIn(folder: string): string[] {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((each) => each.isFile());
  return files.map(({ parentPath, name }) => join(parentPath, name)).sort();
}

/** A checksum for each file below a folder. */
function filesIn(folder: string): Record<string, string> {
  return Object.fromEntries(
    pathsIn(folder).map((path) => [path, createHash('sha256').update(readFileSync(path)).digest('hex')]),
  );
}

const lastWords = async (members: Members, name: string): Promise<LastWords | undefined> =>
  parseLastWords(await members.refused(name));

/** Brings all members down. Resolves with what clients were told, and with the member that is to survive. */
async function loseAll(members: Members, wanted: 'leader' | 'follower') {
  const { engine, names } = members;
  const client = clientOf(members, names);
  const busy = writers(client);
  await until('some data', async () => busy.acknowledged.size > 500);
  const statuses = await Promise.all(names.map((name) => engine.status(members.endpoint(name))));
  const { leaderId } = statuses[0]!;
  const leader = names[statuses.findIndex(({ memberId }) => memberId === leaderId)]!;
  const followers = names.filter((name) => name !== leader);
  if (wanted === 'leader') {
    await Promise.all(followers.map((name) => members.kill(name)));
    // The leader's log has it, and nobody can say that it counts.
    const late = clientOf(members, [leader]);
    late.put({ key: bytes('unanswered'), value: bytes('1') }).catch(() => {});
    await until('the write to be on the leader’s disk', () =>
      pathsIn(members.disk(leader)).some((path) => readFileSync(path).includes('unanswered')),
    );
    late.close();
  }
  await Promise.all(names.map((name) => members.kill(name)));
  await busy.end();
  client.close();
  return { acknowledged: busy.acknowledged, survivor: wanted === 'leader' ? leader : followers[0]! };
}

/** `number`: the last lineage so far. */
export async function surviveAlone(members: Members, wanted: 'leader' | 'follower', number = 1): Promise<void> {
  const { engine, names } = members;
  const { acknowledged, survivor } = await loseAll(members, wanted);

  // Nothing happens while the survivor is chosen.
  const before = names.map((name) => filesIn(members.disk(name)));
  members.lineage = { number: number + 1, members: names, origin: { logEnd: true } };
  const ends = new Map<string, { readonly term: number; readonly index: number }>();
  for (const name of names) {
    const said = await lastWords(members, name);
    if (said === undefined || !('logEnd' in said)) throw new Error(`${name} says ${JSON.stringify(said)}`);
    expect(said.logEnd.lineage).toBe(number);
    ends.set(name, said.logEnd);
  }
  members.lineage = { number: number + 2, members: [survivor], origin: { logEnd: true } };
  const other = names.find((name) => name !== survivor)!;
  expect(await members.refused(other)).toMatch(/RECOVERY_WAITS/);
  expect(names.map((name) => filesIn(members.disk(name)))).toEqual(before);

  // Each entry is one write: so many may the survivor lack. A leader sends entries while it writes them, so a
  // follower's log can be the longest.
  const missing = Math.max(...[...ends.values()].map(({ index }) => index)) - ends.get(survivor)!.index;
  if (wanted === 'leader') expect(missing).toBe(0);
  const newest = Math.max(...[...acknowledged.values()].map(Number));
  const raised = raisedAbove(newest, newest);
  const alone: Lineage = { number: number + 3, revision: raised, members: [survivor], origin: { survivor } };
  members.lineage = alone;
  await members.start(survivor);
  let status = await shutAndAlone(members, survivor);
  const state = await stateOf(members, survivor);
  const revisions = new Set(
    [...acknowledged.values()]
      .map(Number)
      .sort((a, b) => b - a)
      .slice(missing),
  );
  const lost = [...acknowledged].filter(
    ([key, revision]) => revisions.has(Number(revision)) && state.get(key)?.split(',')[0] !== revision,
  );
  expect(lost).toEqual([]);
  if (wanted === 'leader') expect(state.has('unanswered')).toBe(true);

  if (engine.type === 'Etcd') {
    const { revision, clusterId } = status;
    await untilAlarmIsStored(members, survivor);
    await members.kill(survivor);
    members.lineage = {
      number: number + 4,
      revision: raised,
      members: [survivor],
      origin: { aside: number + 3, until: revision },
    };
    await members.start(survivor);
    status = await shutAndAlone(members, survivor);
    expect(status.clusterId).not.toBe(clusterId);
    expect(await stateOf(members, survivor)).toEqual(state);
  }
  // The embedded engine adds the writes that were in its log and never acknowledged.
  const own = Math.max(...[...state.values()].map((one) => Number(one.split(',')[0])));
  const begins = engine.type === 'Etcd' ? raised : raised + Math.max(0, own - newest);
  expect(status.revision).toBe(begins);

  await engine.open([members.endpoint(survivor)]);
  const client = clientOf(members, [survivor]);
  const { header } = await client.put({ key: bytes('again'), value: bytes('1') });
  expect(Number(header!.revision)).toBe(begins + 1);
  const present = [survivor];
  for (const name of names.filter((each) => each !== survivor)) {
    const said = await lastWords(members, name);
    expect(said).toEqual({ old: { lineage: number, revision: expect.any(Number) } });
    const data = readdirSync(members.disk(name)).length;
    await join1(members, present, name);
    present.push(name);
    expect(readdirSync(members.disk(name)).length).toBeGreaterThan(data);
  }
  await client.put({ key: bytes('together'), value: bytes('1') });
  client.close();
  const whole = await stateOf(members, survivor);
  expect([...whole.keys()].filter((key) => !state.has(key))).toEqual(['again', 'together']);
  for (const name of names)
    await until(`${name} has all`, async () => (await stateOf(members, name)).size === whole.size);
  for (const name of names) expect(await stateOf(members, name)).toEqual(whole);
}

async function shutAndAlone(members: Members, survivor: string): Promise<MemberStatus> {
  const status = await until('an answer', async () => {
    const found = await members.engine.status(members.endpoint(survivor));
    return found.alarms.length > 0 && found.leaderId === found.memberId && found;
  });
  expect(status.alarms).toMatchObject([{ type: 'Shut' }]);
  expect(status.members).toMatchObject([{ id: status.memberId }]);
  const client = patientClient({ endpoints: [members.endpoint(survivor).url] });
  await expect(client.put({ key: bytes('early') })).rejects.toMatchObject({ code: 'ETCD_CORRUPT' });
  client.close();
  return status;
}

/**
 * etcd reports an alarm before its database has it. The operator gives it two seconds to end, and `kill` gives it none.
 */
async function untilAlarmIsStored(members: Members, name: string): Promise<void> {
  const database = databaseIn(join(members.disk(name), members.data));
  await until('the alarm in the database', async () => {
    const facts = await withFile(database, (file) => readStateFacts((at, length) => readAt(file, at, length)));
    return (facts?.alarms?.length ?? 0) > 0;
  });
}

/** As the operator adds a member. */
async function join1(members: Members, present: readonly string[], name: string): Promise<void> {
  const { engine } = members;
  const others = present.map((each) => members.endpoint(each));
  await until('added', () => engine.addMember(others, { peerUrls: [members.peerUrl(name)], learner: true }));
  members.mayJoin(name, true, [...present, name]);
  // It ends once more, to say what it has put aside.
  if (engine.type === 'Embedded') expect(await members.refused(name)).toMatch(/NODE_DATA_ASIDE/);
  await members.start(name);
  const { id } = (await engine.members(others)).find(({ peerUrls }) => peerUrls.includes(members.peerUrl(name)))!;
  await until('promoted', () =>
    engine.promoteMember(others, id).then(
      () => true,
      (error: EngineError) => error.code === 'ENGINE_NOT_LEARNER',
    ),
  );
  members.mayJoin(name, false);
}
