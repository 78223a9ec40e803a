/**
 * The disk of an etcd member whose cluster has lost its majority: each state in which a start can find it, on real
 * files.
 */
import { appendFileSync, readdirSync, readFileSync, renameSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import { EtcdFile } from '../../../../src/archives/state/embedded/etcd-file.ts';
import { type Lineage, parseLastWords } from '../../../../src/base/lineage.ts';
import { MvccStore } from '../../../../src/member/mvcc/store.ts';
import { runJob } from '../../../../src/tools/jobs/job-command.ts';
import { othersIn } from '../../../../src/tools/jobs/prepare/etcd-log.ts';
import {
  change,
  changeOf,
  entry,
  entryOf,
  LogRecords,
  record,
} from '../../../../src/tools/jobs/prepare/log-records.ts';
import { makeMember } from '../../../../src/tools/jobs/prepare/new-member.ts';
import { readSurvivor } from '../../../../src/tools/jobs/prepare/survivor.ts';
import { sampleMeta } from '../../../archives/format/samples.ts';
import { put } from '../../../member/mvcc/operations.ts';
import { newFolder } from '../../../setup/folder.ts';
import { put as putRequest } from './log-samples.ts';

const members = ['c-0', 'c-1', 'c-2'];
const initialCluster = members.map((name) => `${name}=http://${name}:2380`).join(',');
const revision = 1_000_000_000;

const sample = newFolder();
const message = join(newFolder(), 'termination');
let disk: string;
/** A member with ten keys in its database, and one more write in its log. */
beforeAll(async () => {
  const store = new MvccStore();
  for (let key = 0; key < 10; key++) store.put(put(`k${key}`, `value ${key}`));
  const state = Buffer.concat([...store.snapshot({ index: 7, term: 2, attachment: {} }).slices()]);
  await makeMember(sample, { name: 'c-1', initialCluster, token: 'token', revision }, async (file) => {
    const etcd = new EtcdFile(sampleMeta(0), file);
    await etcd.write(state);
    await etcd.end();
  });
  const { log } = await readSurvivor(sample);
  const records = new LogRecords(log.checksum);
  records.add(record.entry, entryOf(entry.normal, 2, 4, putRequest));
  const file = join(sample, 'member/wal', firstFile);
  truncateSync(file, log.end.at);
  appendFileSync(file, records.bytes());
  truncateSync(file, 100_000);
});

beforeEach(async () => {
  disk = newFolder();
  await cp(sample, join(disk, 'etcd'), { recursive: true });
});

const firstFile = `${'0'.repeat(16)}-${'0'.repeat(16)}.wal`;
const secondFile = '0000000000000001-0000000000000005.wal';
const wal = (name = '') => join(disk, 'etcd/member/wal', name);
const choosing: Lineage = { number: 2, members, origin: { logEnd: true } };
const surviving: Lineage = { number: 3, members: ['c-1'], origin: { survivor: 'c-1' } };

async function prepare(lineage: Lineage, env: Record<string, string> = {}) {
  let said = '';
  const say = (text: string) => {
    said += text;
  };
  const given = {
    POD_NAME: 'c-1',
    RAFTSMAN_INITIAL_CLUSTER_STATE: 'existing',
    RAFTSMAN_JOINING: '',
    RAFTSMAN_INITIAL_CLUSTER: initialCluster,
    RAFTSMAN_LINEAGE: JSON.stringify(lineage),
    RAFTSMAN_TERMINATION_LOG: message,
    ...env,
  };
  const status = await runJob(['prepare', `--data-dir=${join(disk, 'etcd')}`], given, { stdout: say, stderr: say });
  return { status, last: said.trimEnd().split('\n').at(-1) ?? '', said: parseLastWords(said) };
}

function content(): Record<string, string> {
  const files = readdirSync(disk, { recursive: true, withFileTypes: true }).filter((each) => each.isFile());
  const paths = files.map(({ parentPath, name }) => join(parentPath, name)).sort();
  return Object.fromEntries(paths.map((path) => [path, readFileSync(path, 'latin1')]));
}

describe('while the survivor is chosen, a member changes nothing, and ends', () => {
  let before: ReturnType<typeof content>;
  const expectSaid = async (lineage: Lineage, expected: unknown) => {
    before = content();
    expect(await prepare(lineage)).toMatchObject({ status: 1, said: expected });
    expect(content()).toEqual(before);
  };

  test('with the last entry of its log', () => expectSaid(choosing, { logEnd: { lineage: 1, term: 2, index: 4 } }));

  test('with the last whole entry, if the end of the log is torn', async () => {
    const { log } = await readSurvivor(sample);
    truncateSync(wal(firstFile), log.end.at - 5);
    await expectSaid(choosing, { logEnd: { lineage: 1, term: 1, index: 3 } });
  });

  test('with file and offset of damage', async () => {
    const bytes = readFileSync(wal(firstFile));
    bytes[60]! ^= 1;
    writeFileSync(wal(firstFile), bytes);
    await expectSaid(choosing, { damage: { file: wal(firstFile), at: expect.any(Number), why: expect.any(String) } });
  });

  test('with its database, if that is damaged', async () => {
    const database = join(disk, 'etcd/member/snap/db');
    writeFileSync(database, 'no database');
    await expectSaid(choosing, { damage: { file: database, at: 0, why: expect.any(String) } });
  });

  test('with the reason, if others are asked', async () => {
    await expectSaid({ ...choosing, members: ['c-0'] }, undefined);
    expect((await prepare({ ...choosing, members: ['c-0'] })).last).toMatch(
      /^RECOVERY_WAITS: the cluster of c-1 is being recovered with the data of c-0/,
    );
  });

  test('with its empty folder', async () => {
    rmSync(join(disk, 'etcd'), { recursive: true });
    await expectSaid(choosing, { damage: { file: join(disk, 'etcd'), at: 0, why: 'it holds no data' } });
  });

  test('and is never taken for one whose disk can be replaced', async () => {
    const { etcdProfile } = await import('../../../../src/engines/etcd/etcd-profile.ts');
    const { embeddedProfile } = await import('../../../../src/engines/embedded/embedded-profile.ts');
    const { last } = await prepare(choosing);
    const damage = `LOG_DAMAGED: /a.wal is damaged at byte 8: the checksum of a record is wrong`;
    for (const words of [last, damage]) {
      expect(etcdProfile.crash(words).verdict).toBeUndefined();
      expect(embeddedProfile.crash(`raftsman node: ${words}`).verdict).toBeUndefined();
    }
  });
});

describe('the survivor', () => {
  /** All that was there is there, committed, and nobody else belongs to the cluster. */
  async function expectAlone(): Promise<void> {
    expect(readdirSync(wal())).toEqual([firstFile, secondFile]);
    const { log, database } = await readSurvivor(join(disk, 'etcd'));
    // The write, two members that leave, and the alarm.
    expect(log).toMatchObject({ last: { index: 7, term: 2 }, state: { commit: 7 }, isShut: true, writes: 1 });
    const known = database.servers.map(({ id }) => BigInt(`0x${id}`));
    expect([known.length, othersIn(log, known)]).toEqual([3, []]);
    expect(JSON.parse(readFileSync(join(disk, 'etcd/member/lineage'), 'utf8'))).toEqual({ number: 3 });
    expect(readdirSync(disk)).toEqual(['etcd']);
  }

  test('starts with all that it has, and its log is extended once', async () => {
    const before = readFileSync(wal(firstFile));
    for (let start = 0; start < 3; start++) {
      expect(await prepare(surviving)).toMatchObject({ status: 0 });
      await expectAlone();
    }
    expect(readFileSync(wal(firstFile)).equals(before)).toBe(true);
  });

  test('keeps data of older lineages', async () => {
    await cp(sample, join(disk, 'before-1'), { recursive: true });
    for (let start = 0; start < 2; start++) expect(await prepare(surviving)).toMatchObject({ status: 0 });
    expect(readdirSync(disk)).toEqual(['before-1', 'etcd']);
  });

  test.each<[string, () => void]>([
    ['while it extended its log', () => renameSync(wal(secondFile), `${wal(secondFile)}.tmp`)],
    [
      'while it wrote that',
      () => {
        renameSync(wal(secondFile), `${wal(secondFile)}.tmp`);
        truncateSync(`${wal(secondFile)}.tmp`, 100);
      },
    ],
    ['before it named the lineage', () => {}],
    ['while it named the lineage', () => writeFileSync(join(disk, 'etcd/member/lineage.tmp'), '{"nu')],
  ])('goes on after it was killed %s', async (_, goBack) => {
    await prepare(surviving);
    rmSync(join(disk, 'etcd/member/lineage'));
    goBack();
    expect(await prepare(surviving)).toMatchObject({ status: 0 });
    await expectAlone();
  });

  test('cuts off a torn end, in a copy', async () => {
    const { log } = await readSurvivor(sample);
    const more = new LogRecords(log.checksum);
    more.add(record.entry, entryOf(entry.normal, 2, 5, Buffer.alloc(3_000, 'x')));
    const torn = Buffer.concat([readFileSync(wal(firstFile)).subarray(0, log.end.at), more.bytes().subarray(0, 1_000)]);
    writeFileSync(wal(firstFile), torn);
    // As after a start that was killed while it made the copy.
    writeFileSync(`${wal(firstFile)}.tmp`, 'half');
    expect(await prepare(surviving)).toMatchObject({ status: 0 });
    expect(readFileSync(wal(firstFile)).equals(torn.subarray(0, log.end.at))).toBe(true);
    await expectAlone();
  });

  test('does not start with a damaged log, and keeps it', async () => {
    const bytes = readFileSync(wal(firstFile));
    bytes[60]! ^= 1;
    writeFileSync(wal(firstFile), bytes);
    const before = content();
    expect(await prepare(surviving)).toMatchObject({ status: 1, said: { damage: { file: wal(firstFile) } } });
    expect(content()).toEqual(before);
  });
});

test('a member that was removed from its cluster is no survivor', async () => {
  const { log } = await readSurvivor(sample);
  const removal = new LogRecords(log.checksum);
  removal.add(record.entry, entryOf(entry.change, 2, 5, changeOf(change.remove, log.member)));
  truncateSync(wal(firstFile), log.end.at);
  appendFileSync(wal(firstFile), removal.bytes());
  for (const lineage of [choosing, surviving])
    expect((await prepare(lineage)).last).toMatch(/^LOG_DAMAGED: .* was removed from its cluster/);
});

describe('a member that returns after the recovery', () => {
  const after: Lineage = { number: 4, revision: 2 * revision, members: ['c-0'], origin: { aside: 3, until: revision } };
  const old = { old: { lineage: 1, revision: revision + 1 } };

  test('says how far its data reach, and says it again when it joins without them', async () => {
    expect(await prepare(after)).toMatchObject({
      status: 1,
      last: expect.stringMatching(/^ETCD_DATA_LOST/),
      said: old,
    });
    expect(await prepare(after, { RAFTSMAN_JOINING: 'c-1' })).toMatchObject({ status: 0 });
    expect(parseLastWords(readFileSync(message, 'utf8'))).toEqual(old);
    expect(readdirSync(disk)).toEqual(['before-1', 'etcd']);
    expect((await readSurvivor(join(disk, 'before-1'))).log.last).toEqual({ index: 4, term: 2 });
  });
});
