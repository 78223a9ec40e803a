/** Jobs that find a moment of a cluster's past, in its archives or in a running member. */

import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { EngineType } from '../../../../src/api/engine.ts';
import { parseRequest } from '../../../../src/archives/contract/job-requests.ts';
import type { JobFailure } from '../../../../src/archives/contract/job-result.ts';
import type { Moment } from '../../../../src/archives/format/moment.ts';
import { findAtTime } from '../../../../src/archives/moments/find-moment.ts';
import { encodeTimes } from '../../../../src/base/revision-times.ts';
import type { EtcdClient } from '../../../../src/etcd/client.ts';
import { patientClient } from '../../../etcd/client.ts';
import { type Single, startSingle } from '../../../etcd/single.ts';
import { newFolder } from '../../../setup/folder.ts';
import { atRevision, atTime, beforeDeletion, lastMoment } from '../job-arguments.ts';
import { jobsOf, type StoreJob } from '../store-jobs.ts';

let folder: string;
let member: Single;
let client: EtcdClient;
let job: StoreJob;
/** What the member held at each revision. */
const held = new Map<number, { keys: number; hash: string }>();
const [first, second, third] = ['a', 'b', 'c'].map((name) => `ns/demo/${name}-0badcafe.snap`) as [
  string,
  string,
  string,
];
const at = (text: string) => Date.parse(`2026-12-01T${text}:00Z`);

async function write(change: Promise<unknown>): Promise<void> {
  await change;
  const { revision, keys, hash } = await member.keyValues.hashKeys();
  held.set(revision, { keys, hash });
}
const put = (key: string) => write(client.put({ key: Buffer.from(key), value: Buffer.from(`${held.size}`) }));
const remove = (key: string) => write(client.deleteRange({ key: Buffer.from(key) }));

beforeAll(async () => {
  folder = newFolder();
  job = jobsOf({ volume: { claimName: 'claim' } }, { RAFTSMAN_STORE_MOUNT: folder }, folder);
  member = await startSingle();
  client = patientClient({ endpoints: [member.url] });
  const save = async (
    key: string,
    takenAt: string,
    ...times: readonly (readonly [time: number, revision: number])[]
  ) => {
    const list = encodeTimes(times.map(([time, revision]) => ({ time, revision })));
    const { status } = await job({ verb: 'save', endpoints: [member.url], key, times: list });
    expect(status).toBe(0);
    const facts = join(folder, key.replace(/snap$/, 'json'));
    const createdAt = new Date(at(takenAt)).toISOString();
    await writeFile(facts, JSON.stringify({ ...JSON.parse(await readFile(facts, 'utf8')), createdAt }));
  };
  await put('/shop'); // 2
  await put('/a'); // 3
  await remove('/shop'); // 4
  await put('/shop'); // 5
  await save(first, '11:00', [at('10:00'), 2], [at('10:05'), 4]);
  await client.compact(5);
  await put('/b'); // 6
  await remove('/shop'); // 7
  await put('/b'); // 8
  await save(second, '13:00', [at('12:00'), 6], [at('12:30'), 7], [at('12:40'), 7]);
  await client.compact(8);
  await put('/c'); // 9
  await remove('/a'); // 10
  await put('/a'); // 11
  await remove('/a'); // 12
  await save(third, '14:00');
});
afterAll(async () => {
  client.close();
  await member.close();
});

const find = (moment: Moment, engine?: EngineType) => job({ verb: 'moment', prefix: 'ns/demo/', moment, engine });
async function expectFound(moment: Moment, key: string, revision: number, more: object = {}) {
  const { status, outcome } = await find(moment);
  expect(outcome).toMatchObject({ key, revision, ...held.get(revision), ...more });
  expect(status).toBe(0);
}
async function expectRefused(moment: Moment, ...messages: string[]) {
  const { status, outcome } = await find(moment);
  const { code, message } = (outcome as JobFailure).error;
  expect([status, code]).toEqual([3, 'ARCHIVE_MOMENT_MISSING']);
  for (const each of messages) expect(message).toContain(each);
}

describe('in archives', () => {
  test('a revision is found in the archive that has it, with the data of that revision', async () => {
    for (const revision of [2, 3, 4, 5]) await expectFound(atRevision(revision), first, revision);
    for (const revision of [6, 7, 8]) await expectFound(atRevision(revision), second, revision);
    for (const revision of [9, 12]) await expectFound(atRevision(revision), third, revision);
    await expectFound(lastMoment, third, 12, { oldestRevision: 8, newestRevision: 12 });
    await expectRefused(atRevision(13), 'no archive was taken after revision 13', third, 'take a snapshot of it first');
  });

  test('the newest deletion of a key counts, also if only an older archive has it', async () => {
    await expectFound(beforeDeletion('/shop'), second, 6, {
      notes: [expect.stringContaining(`${third}: key "/shop" was not deleted`)],
    });
    await expectFound(beforeDeletion('/a'), third, 11, {
      notes: ['key "/a" was deleted at revisions 10, 12. The last deletion counts'],
    });
    await expectRefused(beforeDeletion('/none'), 'key "/none" was not deleted between revision 8 and revision 12');
  });

  test('a time is the newest revision that was certainly reached by then', async () => {
    await expectFound(atTime('2026-12-01T10:07:00Z'), first, 4, { reachedAt: '2026-12-01T10:05:00.000Z' });
    // The archive before tells that revision 5 was reached by 11:00.
    await expectFound(atTime('2026-12-01T11:05:00Z'), second, 5, { reachedAt: '2026-12-01T11:00:00.000Z' });
    await expectFound(atTime('2026-12-01T12:35:00Z'), second, 7);
    await expectRefused(atTime('2026-12-01T14:30:00Z'), 'no archive was taken after that time');
  });

  test.each(['Embedded', 'Etcd'] as const)(
    'the result tells of the whole archive what verify tells, for %s',
    async (engine) => {
      const verified = await job({ verb: 'verify', key: third, engine });
      const { outcome } = await find(lastMoment, engine);
      expect(verified.outcome).toMatchObject({ checksum: expect.any(String), stateBytes: expect.any(Number) });
      expect(outcome).toMatchObject({ ...verified.outcome });
    },
  );

  test('a damaged archive is passed over if another one has the moment', async () => {
    const path = join(folder, third);
    const bytes = await readFile(path);
    await writeFile(path, bytes.subarray(0, -20));
    await expectFound(lastMoment, second, 8, { notes: [expect.stringContaining(`${third}: `)] });
    await writeFile(path, bytes);
  });

  test('archives without facts beside them do as well', async () => {
    for (const key of [first, second, third]) await rm(join(folder, key.replace(/snap$/, 'json')));
    await expectFound(atRevision(7), second, 7);
  });

  test('a cluster without archives is named', async () => {
    const { outcome } = await job({ verb: 'moment', prefix: 'ns/none/', moment: lastMoment });
    expect((outcome as JobFailure).error.message).toContain('has no archive of ns/none');
  });
});

test('in a running member', async () => {
  const of = (moment: Moment, times?: number[]) => job({ verb: 'moment', endpoints: [member.url], moment, times });
  expect(await of(beforeDeletion('/a'))).toMatchObject({
    status: 0,
    outcome: { revision: 11, ...held.get(11), oldestRevision: 8, newestRevision: 12 },
  });
  const times = encodeTimes([{ time: at('10:00'), revision: 9 }]);
  expect(await of(atTime('2026-12-01T10:01:00Z'), times)).toMatchObject({ outcome: { revision: 9 } });
  const refusals = [
    [atRevision(7), 'revision 7 is not among the revisions of the members'],
    [beforeDeletion('/none'), 'key "/none" was not deleted between revision 8 and revision 12'],
    [atTime('2026-12-01T09:00:00Z'), 'it is not known which revision was reached at 2026-12-01T09:00:00.000Z'],
  ] as const;
  for (const [moment, cause] of refusals) {
    const { status, outcome } = await of(moment, times);
    const { message } = (outcome as JobFailure).error;
    expect([status, message.slice(0, cause.length)]).toEqual([3, cause]);
    expect(message).toMatch(
      /\. The members have revisions 8 to 12 \(from 2026-12-01T10:00:00Z to \S+Z\)\. Name one of these/,
    );
  }
});

test('the result says how many changes are taken out', async () => {
  const of = async (moment: Moment) => (await job({ verb: 'moment', endpoints: [member.url], moment })).outcome;
  expect(await of(atRevision(9))).toMatchObject({ newerChanges: 3, notes: ['3 later changes are taken out'] });
  expect(await of(atRevision(11))).toMatchObject({ newerChanges: 1, notes: ['1 later change is taken out'] });
  expect(await of(lastMoment)).toMatchObject({ newerChanges: 0 });
});

test('a time in the future is refused', async () => {
  const soon = new Date(Date.now() + 9 * 60_000).toISOString();
  for (const source of [{ endpoints: [member.url] }, { prefix: 'ns/demo/' }])
    expect(await job({ verb: 'moment', ...source, moment: atTime(soon) })).toMatchObject({
      status: 3,
      outcome: { error: { code: 'ARCHIVE_MOMENT_MISSING', message: expect.stringContaining('is in the future') } },
    });
});

test('a time is refused if much may have changed since the nearest known revision', () => {
  const times = [
    { time: at('10:00'), revision: 5 },
    { time: at('12:00'), revision: 5 },
    { time: at('14:00'), revision: 9 },
  ];
  expect(findAtTime(times, at('11:30'))).toEqual({ revision: 5 });
  expect(findAtTime(times, at('12:00') + 3_000)).toEqual({ revision: 5 });
  expect(findAtTime(times, at('12:10'))).toEqual({
    revision: 5,
    notes: [
      'the last known revision is that of 2026-12-01T12:00:00Z, so changes of the 600 s before the requested time may be missing',
    ],
  });
  const refusal = (time: number) => () => findAtTime(times, time);
  expect(refusal(at('13:00'))).toThrow(
    'it is not known which revision was reached at 2026-12-01T13:00:00.000Z: revision 5 was reached by 2026-12-01T12:00:00.000Z, and revision 9 was reached by 2026-12-01T14:00:00.000Z',
  );
  expect(refusal(at('09:00'))).toThrow('revision 5 was reached by 2026-12-01T10:00:00.000Z');
});

test.each([
  [{ prefix: 'ns/demo/' }, 'moment.moment is missing'],
  [{ prefix: 'ns/demo/', moment: { kind: 'revision', revision: 'newest' } }, 'moment.moment'],
  [{ endpoints: ['u'], moment: lastMoment, aside: { lineages: [1] } }, 'moment.aside.volume is missing'],
  [{ endpoints: ['u'], moment: lastMoment, aside: { lineages: ['../1'], volume: 'v' } }, 'moment.aside.lineages[0]'],
])('%j is wrong usage', (request, message) => {
  expect(parseRequest(['moment', JSON.stringify(request)])).toContain(message);
});

test('a moment needs a store or members', async () => {
  expect(await job({ verb: 'moment', moment: lastMoment })).toMatchObject({ status: 3 });
});
