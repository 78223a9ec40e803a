/** Jobs that take a moment behind a snapshot, from what the real follower has archived. */

import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { formatChangeKey } from '../../../../src/archives/changes/change-keys.ts';
import { listChanges } from '../../../../src/archives/changes/list-changes.ts';
import { openChanges } from '../../../../src/archives/changes/read-range.ts';
import type { Hints, RequestOf } from '../../../../src/archives/contract/job-requests.ts';
import type { ArchiveResult, JobFailure, PutBackResult } from '../../../../src/archives/contract/job-result.ts';
import type { Moment } from '../../../../src/archives/format/moment.ts';
import { HEADER_BYTES } from '../../../../src/archives/state/rebuild/padded-state.ts';
import type { EtcdClient } from '../../../../src/etcd/client.ts';
import { authMethods } from '../../../../src/etcd/methods.ts';
import { restoreStore } from '../../../../src/member/mvcc/restore.ts';
import { joinObjects } from '../../../../src/tools/changes/keeping/join-objects.ts';
import { runJob } from '../../../../src/tools/jobs/job-command.ts';
import { formatTerminationMessage } from '../../../../src/tools/jobs/job-report.ts';
import { storeFrom } from '../../../../src/tools/jobs/store-from-env.ts';
import { volumeStore } from '../../../engines/etcd/pods.ts';
import { patientClient } from '../../../etcd/client.ts';
import { type Single, startSingle } from '../../../etcd/single.ts';
import { newFolder } from '../../../setup/folder.ts';
import { compiled, mainFile } from '../../../setup/program.ts';
import { until } from '../../../setup/until.ts';
import { archivesPrefix, type Followed, follow } from '../followed-member.ts';
import { atRevision, atTime, beforeDeletion, lastMoment } from '../job-arguments.ts';
import { jobsOf, type StoreJob } from '../store-jobs.ts';

let member: Single;
let client: EtcdClient;
let followed: Followed;
let base: ArchiveResult;
let folder: string;
/** The cluster was at revision 6 then. */
let quietTime: string;
/** What the member held at each revision. */
const held = new Map<number, { revision: number; keys: number; hash: string }>();
const prefix = archivesPrefix;
const afterOops = (restored: number) => ({ restores: { since: 1, all: [{ name: 'oops', restored, replaced: 8 }] } });

/** Each revision gets an object of its own. */
async function write(change: Promise<unknown>): Promise<void> {
  await change;
  const { revision, keys, hash } = await member.keyValues.hashKeys();
  held.set(revision, { revision, keys, hash });
  await followed.archived(revision);
}
const put = (key: string) => write(client.put({ key: Buffer.from(key), value: Buffer.from(`value of ${key}`) }));
const remove = (key: string, end = '') =>
  write(client.deleteRange({ key: Buffer.from(key), rangeEnd: Buffer.from(end) }));
const addRole = (name: string) => client.call(authMethods.roleAdd, { name });

beforeAll(async () => {
  member = await startSingle();
  client = patientClient({ endpoints: [member.url] });
  followed = await follow('Embedded', member.url);
  await put('/early'); // 2
  await remove('/early'); // 3
  await put('/shop/a'); // 4
  await addRole('before');
  base = await followed.save('base');
  await addRole('after');
  await put('/shop/b'); // 5
  await put('/shop/c'); // 6
  // Times in requests and samples count in whole seconds.
  const time = Math.ceil(Date.now() / 1000) * 1000 + 1000;
  await until('the next second', () => Date.now() > time + 1000);
  quietTime = new Date(time).toISOString();
  await remove('/shop/', '/shop0'); // 7
  await put('/last'); // 8
  await followed.stop();
  await client.compact(8);
  folder = followed.listObjects()[0]!.folder;
});
afterAll(async () => {
  await followed?.stop();
  client.close();
  await member.close();
});

/** A store of its own, for a test that changes it. */
function copyStore() {
  const copy = newFolder();
  cpSync(followed.folder, copy, { recursive: true });
  const { env } = volumeStore(copy);
  const pathOf = (revision: number) =>
    join(copy, followed.listObjects().find(({ first, last }) => first <= revision && revision <= last)!.key);
  return { copy, env, pathOf, job: jobsOf({ volume: { claimName: 'claim' } }, env, newFolder()) };
}

describe('moment', () => {
  const find = async (moment: Moment, hints?: Hints) =>
    (await followed.job({ verb: 'moment', prefix, moment, hints })).outcome as ArchiveResult;

  test.each([
    ['a revision', () => atRevision(5), 5, 1],
    ['a time', () => atTime(quietTime), 6, 2],
    ['a deletion', () => beforeDeletion('/shop/a'), 6, 2],
    ['the last one', () => lastMoment, 8, 6],
  ])('finds %s behind the snapshot, and counts the changes that lead there', async (_, moment, revision, count) => {
    const { key, checksum } = base;
    const found = await find(moment());
    expect(found).toMatchObject({ key, checksum, ...held.get(revision), changes: { folder, count } });
  });

  test.each([
    [atRevision(4), 4],
    [beforeDeletion('/early'), 2],
  ])('names no changes for %j, which the snapshot has itself', async (moment, revision) => {
    const found = await find(moment);
    expect(found).toMatchObject({ ...held.get(revision), stateBytes: base.stateBytes });
    expect(found).not.toHaveProperty('changes');
  });

  test('dates the last moment by the end of the archived changes, unless it restores less than these', async () => {
    const time = Date.now();
    const safe = { folder, revision: 8, time };
    expect(await find(lastMoment, { safe })).toMatchObject({ revision: 8, reachedAt: new Date(time).toISOString() });
    const { reachedAt } = await find(lastMoment, { safe, ...afterOops(6) });
    expect(Date.parse(reachedAt!)).toBeLessThanOrEqual(Date.parse(quietTime));
  });

  test('takes the last revision that no restore has given up', async () => {
    expect(await find(lastMoment, afterOops(6))).toMatchObject({ ...held.get(6), changes: { count: 2 } });
  });

  test('leaves a message with `checksum` only if the snapshot alone has the data', async () => {
    expect(JSON.parse(formatTerminationMessage(await find(lastMoment)))).not.toHaveProperty('checksum');
    expect(JSON.parse(formatTerminationMessage(await find(atRevision(4))))).toHaveProperty('checksum');
  });
});

describe('find, for the newest archive', () => {
  const find = async (job: StoreJob, hints?: Hints) => {
    const { outcome } = await job({ verb: 'find', newest: { hints }, prefix });
    expect(outcome).toMatchObject({ key: base.key, revision: 4 });
    return (outcome as ArchiveResult).changesReach;
  };

  test('tells how far the changes go behind the archive, up to a gap', async () => {
    const reach = await find(followed.job);
    expect(reach).toMatchObject({ folder, revision: 8 });
    expect(Date.parse(reach!.safeUntil)).toBeGreaterThan(Date.parse(quietTime));
    const { job, pathOf } = copyStore();
    rmSync(pathOf(7));
    expect(await find(job)).toMatchObject({ revision: 6 });
    rmSync(pathOf(5));
    expect(await find(job)).toBeUndefined();
  });

  test('does not tell of changes that a restore has given up', async () => {
    expect(await find(followed.job, afterOops(4))).toBeUndefined();
  });
});

test('put-back brings back keys that only the archived changes have, from the moment that its plan has named', async () => {
  const { env } = volumeStore(followed.folder);
  const job = jobsOf({ volume: { claimName: 'claim' } }, { ...env, RAFTSMAN_CHECK_AFTER_MS: '0' }, newFolder());
  const putBack = async (more: Partial<RequestOf<'put-back'>>) =>
    (await job({ verb: 'put-back', endpoints: [member.url], selection: { keys: { prefix: '/shop/' } }, ...more }))
      .outcome as PutBackResult;
  expect(await putBack({ prefix, moment: lastMoment, hints: afterOops(5) })).toMatchObject({
    putBack: { revision: 5 },
  });
  const plan = await putBack({ prefix, moment: beforeDeletion('/shop/c') });
  const { key, checksum } = base;
  expect(plan).toMatchObject({ key, checksum, changes: { folder, count: 2 }, putBack: { revision: 6 } });
  const source = { archive: { key, checksum, changes: { folder, until: 6 } }, moment: atRevision(6) };
  const done = await putBack({ ...source, acknowledge: { plan: plan.putBack.acknowledge, base: plan.putBack.base } });
  expect(done).toMatchObject({ changes: plan.changes, putBack: { written: { count: 3 } } });
  const { kvs } = await client.range({ key: Buffer.from('/shop/'), rangeEnd: Buffer.from('/shop0') });
  expect(kvs.map(({ value }) => Buffer.from(value).toString())).toEqual(
    ['a', 'b', 'c'].map((name) => `value of /shop/${name}`),
  );
});

test('put-back ends its search at once for a key that was deleted after the last archived change', async () => {
  await client.deleteRange({ key: Buffer.from('/last') });
  const wanted = { selection: { keys: { names: ['/last'] } }, moment: beforeDeletion('/last') };
  const { outcome } = await followed.job({ verb: 'put-back', endpoints: [member.url], prefix, ...wanted });
  expect(outcome).toMatchObject({
    error: {
      code: 'ARCHIVE_MOMENT_MISSING',
      message: expect.stringMatching(/^key "\/last" was deleted after revision 8/),
    },
  });
});

describe('fetch', () => {
  async function fetch(job: StoreJob, ...flags: string[]) {
    const disk = newFolder();
    const output = join(disk, 'state');
    const usual = [`--key=${base.key}`, `--checksum=${base.checksum}`, `--changes=${folder}`, '--until=8'];
    return { ...(await job('fetch', `--output=${output}`, ...usual, ...flags)), disk, output };
  }

  test('writes the state of the moment, with the roles of the snapshot', async () => {
    const { outcome, output } = await fetch(followed.job, '--until=6');
    const stateBytes = statSync(output).size;
    expect(outcome).toMatchObject({ revision: 6, stateBytes, changes: { folder, count: 2 } });
    expect(outcome).not.toHaveProperty('hash');
    // A restore compares this with quota and disk before it creates anything.
    expect((await followed.job({ verb: 'moment', prefix, moment: atRevision(6) })).outcome).toMatchObject({
      dbSizeInUse: stateBytes - HEADER_BYTES,
    });
    const { store, sections } = await restoreStore([readFileSync(output)]);
    expect([store.revision, store.keys]).toEqual([6, 3]);
    const { roles } = JSON.parse(Buffer.from(sections.get('users')!).toString()) as { roles: { name: string }[] };
    expect(roles.map(({ name }) => name)).toEqual(['before']);
  });

  test('gives the same file after the objects were merged', async () => {
    const { copy, env, job } = copyStore();
    const before = readFileSync((await fetch(job)).output);
    const store = storeFrom(env);
    const objects = await listChanges(store, folder);
    await joinObjects(objects, {
      open: (object) => openChanges(store, object, {}),
      packing: {},
      write: (joined) =>
        writeFile(join(copy, formatChangeKey({ ...joined, folder, random: '00000000' })), joined.chunks),
    });
    for (const { key } of objects) rmSync(join(copy, key));
    expect(readFileSync((await fetch(job)).output)).toEqual(before);
  });

  type Store = ReturnType<typeof copyStore>;
  const unchanged = () => {};
  test.each<[string, (store: Store) => void, string[], string, string]>([
    ['an object is lost', ({ pathOf }) => rmSync(pathOf(7)), [], 'MOMENT_MISSING', 'lack revision 7'],
    ['an object is damaged', ({ pathOf }) => writeFileSync(pathOf(6), 'x'), [], 'MOMENT_MISSING', 'cannot be used'],
    ['the changes end earlier', unchanged, ['--until=9'], 'MOMENT_MISSING', 'lack revision 9'],
    ['the folder is of another cluster', unchanged, ['--changes=ns.changes/demo/1/'], 'MOMENT_MISSING', 'no folder'],
    ['the snapshot is later', unchanged, ['--until=3'], 'MOMENT_MISSING', 'already has revision 4'],
    ['the snapshot is another one', unchanged, [`--checksum=${'0'.repeat(64)}`], 'CHANGED', 'another archive'],
  ])('leaves no file if %s', async (_, change, flags, code, message) => {
    const store = copyStore();
    change(store);
    const { status, outcome, disk } = await fetch(store.job, ...flags);
    expect((outcome as JobFailure).error).toMatchObject({
      code: `ARCHIVE_${code}`,
      message: expect.stringContaining(message),
    });
    expect([status, readdirSync(disk)]).toEqual([3, []]);
  });
});

async function runCommand(env: Record<string, string>, ...argv: string[]) {
  let said = '';
  const own = { RAFTSMAN_TERMINATION_LOG: join(newFolder(), 'end'), RAFTSMAN_PROGRESS_PORT: '0' };
  const output = { stdout: () => {}, stderr: (text: string) => (said += text) };
  return { status: await runJob(argv, { ...env, ...own }, output), said };
}

const etcdPod = {
  POD_NAME: 'm',
  RAFTSMAN_INITIAL_CLUSTER: 'm=http://127.0.0.1:1',
  RAFTSMAN_INITIAL_CLUSTER_STATE: 'new',
};

test('prepare leaves no data for an etcd if an object is lost', async () => {
  const { env, pathOf } = copyStore();
  rmSync(pathOf(7));
  const data = join(newFolder(), 'etcd');
  const prepare = (revision: number) =>
    runCommand(
      { ...env, ...etcdPod },
      'prepare',
      `--data-dir=${data}`,
      `--key=${base.key}`,
      `--changes=${folder}`,
      `--until=${revision}`,
    );
  expect(await prepare(8)).toMatchObject({ status: 1, said: expect.stringContaining('lack revision 7') });
  expect(existsSync(data)).toBe(false);
  expect([(await prepare(6)).status, existsSync(data)]).toEqual([0, true]);
});

test('the pod of a member, which has no temporary folder, takes changes that are too large for memory', async () => {
  const busy = await startSingle();
  const writer = patientClient({ endpoints: [busy.url] });
  try {
    await using archiving = await follow('Embedded', busy.url);
    const values = [randomBytes(1_200_000), randomBytes(1_200_000)];
    await writer.put({ key: Buffer.from('in the snapshot'), value: values[0] });
    const { key } = await archiving.save('base');
    await writer.put({ key: Buffer.from('behind it'), value: values[1] });
    await archiving.archived(3);
    const disk = newFolder();
    const env = {
      ...compiled,
      ...archiving.store.env,
      ...etcdPod,
      TMPDIR: join(disk, 'missing'),
      RAFTSMAN_TERMINATION_LOG: join(disk, 'end'),
      RAFTSMAN_PROGRESS_PORT: '0',
    };
    const moment = [`--key=${key}`, `--changes=${archiving.listObjects()[0]!.folder}`, '--until=3'];
    for (const [verb, target, file] of [
      ['fetch', `--output=${disk}/state`, 'state'],
      ['prepare', `--data-dir=${disk}/etcd`, 'etcd/member/snap/db'],
    ] as const) {
      await promisify(execFile)(process.execPath, [mainFile, 'job', verb, target, ...moment], { env });
      const data = readFileSync(join(disk, file));
      expect(values.map((value) => data.includes(value))).toEqual([true, true]);
    }
  } finally {
    writer.close();
    await busy.close();
  }
});

test.each([
  ['fetch --key=a --output=b --changes=c', 'fetch.changes.until must be integer'],
  ['fetch --key=a --output=b --until=5', 'fetch.changes.folder is missing'],
  ['fetch --key=a --output=b --changes=c --until=last', 'fetch.changes.until must be integer'],
  [
    'put-back {"endpoints":["a"],"selection":{},"archive":{"key":"c","changes":{"folder":"d"}}}',
    'put-back.archive.changes.until is missing',
  ],
  ['prepare --data-dir=a --key=b --changes=c', '--changes needs --key and --until'],
  ['prepare --data-dir=a --key=b --changes=c --until=last', '--until must be a revision, not "last"'],
])('%s is wrong usage', async (line, message) => {
  expect(await runCommand({}, ...line.split(' '))).toEqual({ status: 2, said: expect.stringContaining(message) });
});
