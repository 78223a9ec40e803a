/**
 * Opens data that earlier releases have written with their own programs. `testdata/released-*` without a version is of
 * the first, commit d2f7ab2: the folder of a member that was killed, and an archive from just before. The others have
 * `keys.json`, which `etcdctl get` printed then.
 *
 * @needs tar
 */

import { execFileSync } from 'node:child_process';
import { createReadStream } from 'node:fs';
import { cp, mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { verifyAnyForm } from '../../src/archives/state/verify-any-form.ts';
import { EmbeddedEngine } from '../../src/engines/embedded/embedded-engine.ts';
import type { KeyValues } from '../../src/member/state/kv.ts';
import { runJob } from '../../src/tools/jobs/job-command.ts';
import { startSingle } from '../etcd/single.ts';
import { newFolder } from '../setup/folder.ts';
import { archive } from '../tools/archive/run.ts';
import { parseOutcome, toArguments } from '../tools/jobs/job-arguments.ts';
import { everyKey, openData } from './data.ts';

const testdata = join(import.meta.dirname, 'testdata');
/** What the member reported of its state. */
const released = { revision: 44, hash: 905584703 };
/**
 * Thirty puts of twelve keys, a deleted range, a compaction, a transaction, a snapshot, and some more changes that only
 * the log has.
 */
const written = new Map<string, string>();
for (let at = 0; at < 30; at++) written.set(`key-${at % 12}`, `value ${at}`);
for (const key of ['key-3', 'key-4', 'key-0']) written.delete(key);
written.set('txn-a', '').set('txn-b', '\x00\xff\x80');
for (let at = 0; at < 10; at++) written.set(`later-${at}`, `value ${at}`);

let folder: string;
beforeAll(async () => {
  folder = newFolder();
});

/** The state in a copy of the member's folder. */
async function releasedMember(name: string): Promise<KeyValues> {
  const path = join(folder, name);
  await mkdir(path);
  execFileSync('tar', ['-xzf', join(testdata, 'released-member.tar.gz'), '-C', path]);
  return openData(path, ['--name=released', '--initial-cluster-token=released']);
}

function expectWritten(state: KeyValues): void {
  const found = everyKey(state).map(({ key, value }) => [key, value] as const);
  expect(Object.fromEntries(found)).toEqual(Object.fromEntries(written));
}

test('a data folder: every key, also those that are only in the log, and the hash that its own member had', async () => {
  const state = await releasedMember('again');
  expectWritten(state);
  expect(await state.hash()).toEqual({ hash: released.hash, hashRevision: released.revision, compactRevision: 20 });
});

test('an archive: restored with every key unchanged, at higher revisions', async () => {
  const state = await openData(join(folder, 'restored'), [
    '--name=m1',
    '--initial-cluster=m1=http://m1:2380',
    `--restore-archive=${join(testdata, 'released-archive.tar.gz')}`,
    `--restore-revision=${released.revision + 1e9}`,
  ]);
  expectWritten(state);
  expect(everyKey(state)).toEqual(everyKey(await releasedMember('source')));
  expect(state.revision).toBe(released.revision + 1e9);
});

test('an archive in a store: its verification finds the hash that today’s members compare', async () => {
  const mount = join(folder, 'store');
  await mkdir(mount);
  await cp(join(testdata, 'released-archive.tar.gz'), join(mount, 'a.snap'));
  const env = {
    RAFTSMAN_STORE: JSON.stringify({ volume: { claimName: 'archive' } }),
    RAFTSMAN_STORE_MOUNT: mount,
    RAFTSMAN_TERMINATION_LOG: join(folder, 'termination.json'),
    RAFTSMAN_PROGRESS_PORT: '0',
  };
  const said = { stdout: () => {}, stderr: () => {} };
  expect(await runJob(toArguments({ verb: 'verify', key: 'a.snap', engine: 'Embedded' }), env, said)).toBe(0);
  const outcome = parseOutcome('verify', await readFile(env.RAFTSMAN_TERMINATION_LOG, 'utf8'));

  const member = await startSingle();
  const engine = new EmbeddedEngine();
  try {
    await member.keyValues.restore((await releasedMember('live')).snapshot().slices());
    const fingerprint = await engine.fingerprint({ url: member.url });
    expect(outcome).toMatchObject(fingerprint);

    // The database file for etcd that is made from the archive has the same keys.
    const file = join(folder, 'state.db');
    expect(await runJob(['fetch', '--key=a.snap', '--engine=Etcd', '--extract', `--output=${file}`], env, said)).toBe(
      0,
    );
    expect((await verifyAnyForm(createReadStream(file))).meta.raftsman).toMatchObject({
      engine: 'Etcd',
      ...fingerprint,
    });
  } finally {
    engine.close();
    await member.close();
  }
});

async function unpack(sample: string) {
  const path = newFolder();
  execFileSync('tar', ['-xzf', join(testdata, sample), '-C', path]);
  const { kvs } = JSON.parse(await readFile(join(path, 'keys.json'), 'utf8'));
  const decode = (text = '') => Buffer.from(text, 'base64').toString('latin1');
  const keys = (kvs as { key: string; value?: string }[]).map(({ key, value }) => [decode(key), decode(value)]);
  expect(keys).toHaveLength(466);
  return { path, keys };
}

test('a data folder of 0.7.0, whose files have a level: every key', async () => {
  const { path, keys } = await unpack('released-member-0.7.0.tar.gz');
  const state = await openData(join(path, 'n1'), ['--name=n1']);
  // These were acknowledged afterwards, just before the member was killed.
  const later = Array.from({ length: 54 }, (_, at) => [`last/${at + 1}`, `${at + 1}`]);
  const found = everyKey(state).map(({ key, value }) => [key, value]);
  expect(Object.fromEntries(found)).toEqual(Object.fromEntries([...keys, ...later]));
});

test('an encrypted archive of 0.8.0: every key', async () => {
  const { path, keys } = await unpack('released-encrypted-0.8.0.tar.gz');
  const file = join(path, 'encrypted.snap');
  const { out } = await archive('get', file, `--keys=${join(path, 'keys')}`, '--prefix=', '--output=json');
  const decode = (text = '', base64?: string) =>
    (base64 ? Buffer.from(base64, 'base64') : Buffer.from(text)).toString('latin1');
  const found: Partial<Record<string, string>>[] = JSON.parse(out).keys;
  expect(
    found.map(({ key, keyBytes, value, valueBytes }) => [decode(key, keyBytes), decode(value, valueBytes)]),
  ).toEqual(keys);
});
