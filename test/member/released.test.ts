/**
 * Opens the data that the first released version has written. Its own program, of commit d2f7ab2, has made
 * `testdata/released-*`: the folder of a member that was killed, and an archive from just before.
 *
 * @needs tar
 */
import { execFileSync } from 'node:child_process';
import { createReadStream } from 'node:fs';
import { cp, mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { parseOutcome } from '../../src/archives/contract/job-result.ts';
import { verifyAnyForm } from '../../src/archives/state/verify-any-form.ts';
import { EmbeddedEngine } from '../../src/engines/embedded/embedded-engine.ts';
import type { KeyValues } from '../../src/member/state/kv.ts';
import { runJob } from '../../src/tools/jobs/job-command.ts';
import { startSingle } from '../etcd/single.ts';
import { newFolder } from '../setup/folder.ts';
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
  expect(await runJob(['verify', '--key=a.snap', '--engine=Embedded'], env, said)).toBe(0);
  const outcome = parseOutcome(await readFile(env.RAFTSMAN_TERMINATION_LOG, 'utf8'));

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
