/** A restore leaves out each pass that another check makes needless. A bit that flips there must still be refused. */

import { createHash } from 'node:crypto';
import { cpSync, existsSync, readdirSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { ArchiveResult } from '../../../../src/archives/contract/job-result.ts';
import { keyOfFacts } from '../../../../src/archives/stores/archive-facts.ts';
import { crc32c } from '../../../../src/base/crc/crc32c.ts';
import { methods } from '../../../../src/etcd/methods.ts';
import { headerIn } from '../../../../src/member/mvcc/snapshot.ts';
import { unpack } from '../../../archives/format/samples.ts';
import { volumeStore } from '../../../engines/etcd/pods.ts';
import { patientClient } from '../../../etcd/client.ts';
import { type Single, startSingle } from '../../../etcd/single.ts';
import { everyKey, openData } from '../../../member/data.ts';
import { newFolder } from '../../../setup/folder.ts';
import { archivesPrefix, type Followed, follow } from '../followed-member.ts';
import { lastMoment } from '../job-arguments.ts';
import { jobsOf } from '../store-jobs.ts';
import { startMember } from './rebuilt-moments.ts';

const compactAbove = 1e9;
const roomy = `--compact-above=${compactAbove}`;
const moment = { verb: 'moment', prefix: archivesPrefix, moment: lastMoment } as const;
let source: Single;
let followed: Followed;
let base: ArchiveResult;
let found: ArchiveResult;

beforeAll(async () => {
  source = await startSingle();
  const client = patientClient({ endpoints: [source.url] });
  const put = (key: string, text: string, lease = '0') =>
    client.put({ key: Buffer.from(key), value: Buffer.alloc(300_000, `${text};`), lease });
  followed = await follow('Embedded', source.url);
  await client.call(methods.leaseGrant, { ID: '7', TTL: 3600 });
  // More than fits into one pile, and in another order than that of the keys.
  for (let n = 0; n < 60; n++) await put(`k${(n * 7) % 60}`, `old ${n}`);
  base = await followed.save('base');
  await put('k7', 'replaced');
  await put('added', 'appended', '7');
  await client.deleteRange({ key: Buffer.from('k14') });
  client.close();
  await followed.archived(source.keyValues.revision);
  await followed.stop();
  found = (await followed.job({ ...moment, compactAbove })).outcome as ArchiveResult;
});
afterAll(async () => {
  await followed?.stop();
  await source.close();
});

function flip(bytes: Buffer, text: string): Buffer {
  expect(bytes.includes(text)).toBe(true);
  bytes[bytes.indexOf(text)]! ^= 1;
  return bytes;
}
const change = async (path: string, how: (bytes: Buffer) => Buffer | Promise<Buffer>) =>
  writeFileSync(path, await how(readFileSync(path)));
/** The CRC of gzip is right again afterwards. */
const repack = (how: (tar: Buffer) => Buffer) => async (bytes: Buffer) => gzipSync(how(await unpack(bytes)));

/** As in a member's pod. */
async function fetch(...flags: string[]) {
  const folder = newFolder();
  const path = join(folder, 'fetched');
  const archive = [`--key=${base.key}`, `--checksum=${base.checksum}`, `--output=${path}`];
  expect(await followed.job('fetch', ...archive, ...flags)).toMatchObject({ status: 0 });
  const member = ['--name=m', '--initial-cluster=m=http://m:2380', `--restore-archive=${path}`];
  const start = (...more: string[]) =>
    openData(folder, [...member, '--restore-archive-once', '--restore-archive-verified', ...more]);
  return { folder, path, start };
}
const fetchMoment = (limit = roomy) => fetch(`--changes=${found.changes!.folder}`, `--until=${found.revision}`, limit);

describe('a short history', () => {
  test('changes none of the digests', async () => {
    const { hash, keys, recordsHash } = (await followed.job(moment)).outcome as ArchiveResult;
    expect(found).toMatchObject({ hash, keys, recordsHash });
    const ofMember = await source.keyValues.hashKeys(0, { withRecordsHash: true });
    expect(ofMember).toMatchObject({ revision: found.revision, hash, keys, recordsHash });
  });

  test.each([
    ['stays in the data', roomy, 63],
    ['is compacted if the data would not fit with it', '--compact-above=18500000', 61],
  ])('%s, and the member takes the fetched file as its snapshot', async (_, limit, records) => {
    const { folder, path, start } = await fetchMoment(limit);
    expect(headerIn(readFileSync(path))).toMatchObject({ records });
    const { ino } = statSync(path);
    for (const member of [await start(), await start()]) {
      expect(everyKey(member)).toEqual(everyKey(source.keyValues));
      expect((await member.hash()).hash).toBe(found.recordsHash);
      expect([...member.store.leases.values()]).toMatchObject([{ id: '7', ttl: 3600 }]);
    }
    const snapshot = readdirSync(folder, { recursive: true, encoding: 'utf8' }).find((one) =>
      one.endsWith('state.bin'),
    );
    expect(statSync(join(folder, snapshot!)).ino).toBe(ino);
  });
});

test.each([
  ['was not fetched for it alone', '--restore-archive-once=false'],
  [
    'has no room for its header',
    `--initial-cluster=m=http://m:2380,${Array.from({ length: 90 }, (_, n) => `n${n % 15}=http://${'long.'.repeat(45)}n${n}:2380`)}`,
  ],
])('a member copies a file that %s', async (_, flag) => {
  const { path, start } = await fetchMoment();
  const before = readFileSync(path);
  expect(everyKey(await start(flag))).toEqual(everyKey(source.keyValues));
  expect(readFileSync(path).equals(before)).toBe(true);
});

test('a member that was killed after the rename starts without fetching again', async () => {
  const { folder, path, start } = await fetchMoment();
  await start();
  // The last step of that start gave the folder its name.
  renameSync(join(folder, 'member'), join(folder, 'member.tmp'));
  expect(existsSync(path)).toBe(false);
  const flags = [`--data-dir=${folder}`, `--restore-archive=${path}`, `--restore-until=${found.revision}`];
  await using member = await startMember('Embedded', ...flags, '--restore-archive-once');
  const digests = await member.client.hashKeys({ revision: 0, withRecordsHash: false });
  expect(digests).toMatchObject({ revision: found.revision! + 1e9, hash: found.hash });
  expect(readdirSync(folder).filter((name) => name.startsWith('fetched'))).toEqual([]);
});

describe('a flipped bit', () => {
  test.each([
    ['a record of the snapshot, which is not rewritten', 'old 30;'],
    ['a record that a change has replaced', 'old 1;'],
    ['an appended change', 'appended;'],
    ['the header that is replaced', 'attachment'],
    ['the leases', '3600'],
  ])('in %s is refused, and the file is not renamed', async (_, text) => {
    const { folder, path, start } = await fetchMoment();
    await change(path, (bytes) => flip(bytes, text));
    await expect(start()).rejects.toThrow('the checksum is not that of the bytes');
    expect(existsSync(join(folder, 'member'))).toBe(false);
    expect(existsSync(path)).toBe(true);
  });

  test('that the CRC covers shows in the quick digest, for which no value is sorted', async () => {
    const { path, start } = await fetchMoment();
    await change(path, (bytes) => {
      const end = Number(flip(bytes, 'old 30;').readBigUInt64LE(9)) - 4;
      bytes.writeUInt32LE(crc32c(0, bytes, 0, end), end);
      return bytes;
    });
    expect((await (await start()).hash()).hash).not.toBe(found.recordsHash);
  });

  test.each([
    ['packed', (bytes: Buffer) => bytes.fill(bytes[2_000]! ^ 1, 2_000, 2_001)],
    ['unpacked', repack((tar) => flip(tar, 'old 30;'))],
  ])('in the %s archive is refused by a member that computes no SHA-256', async (_, damage) => {
    const { path, start } = await fetch();
    const whole = readFileSync(path);
    await change(path, damage);
    await expect(start()).rejects.toMatchObject({ code: 'NODE_ARCHIVE_UNUSABLE' });
    writeFileSync(path, whole);
    expect((await (await start()).hash()).hash).toBe(base.recordsHash);
  });
});

describe('an archive that was verified before', () => {
  async function findAfter(damage: (bytes: Buffer) => Promise<Buffer>, facts = (_checksum: string) => ({})) {
    const copy = newFolder();
    cpSync(followed.folder, copy, { recursive: true });
    const job = jobsOf({ volume: { claimName: 'claim' } }, volumeStore(copy).env, newFolder());
    await job({ verb: 'verify', key: base.key, note: 'Checksum' });
    await change(join(copy, base.key), damage);
    const checksum = createHash('sha256')
      .update(readFileSync(join(copy, base.key)))
      .digest('hex');
    await change(join(copy, keyOfFacts(base.key)!), (text) =>
      Buffer.from(JSON.stringify({ ...JSON.parse(`${text}`), ...facts(checksum) })),
    );
    return (await job({ ...moment, compactAbove })).outcome;
  }
  const refused = { error: { message: expect.stringContaining('state.bin') } };
  /** Only the SHA-256 of the state shows this, since the last bytes of a state are not used. */
  const damageSeal = repack((tar) => {
    tar[tar.indexOf('RAFTSMAN') + base.stateBytes! - 1]! ^= 1;
    return tar;
  });

  test('is refused if a bit has flipped since', async () => {
    expect(await findAfter(repack((tar) => flip(tar, 'old 30;')))).toMatchObject(refused);
  });

  test('is restored if it was only packed again', async () => {
    expect(await findAfter(repack((tar) => tar))).toMatchObject({ hash: found.hash });
  });

  test('has its state hashed again unless that verification had the same checksum', async () => {
    expect(await findAfter(damageSeal, (checksum) => ({ checksum }))).toMatchObject({ hash: found.hash });
    expect(await findAfter(damageSeal, (checksum) => ({ checksum, verification: undefined }))).toMatchObject(refused);
  });
});
