import { mkdir, readdir, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { beforeAll, beforeEach, expect, test } from '@jest/globals';
import type { ArchiveResult } from '../../../src/archives/contract/job-result.ts';
import type { TakenFacts } from '../../../src/archives/format/types.ts';
import { readFacts, writeFacts } from '../../../src/archives/stores/archive-facts.ts';
import { environmentOf } from '../../../src/archives/stores/source-and-target.ts';
import { VolumeStore } from '../../../src/archives/stores/volume/volume.ts';
import { runJob } from '../../../src/tools/jobs/job-command.ts';
import { Tracker } from '../../../src/tools/jobs/job-report.ts';
import { copy as copyArchive } from '../../../src/tools/jobs/verbs/copy.ts';
import { hex, mixedState, sampleMeta, written } from '../../archives/format/samples.ts';
import { newFolder } from '../../setup/folder.ts';
import { type JobOutcome, parseOutcome, toArguments } from './job-arguments.ts';

let folder: string;
let bytes: Uint8Array;
const first = 'ns/demo/first-00000001.snap';
const second = 'ns/demo/second-00000002.snap';

beforeAll(async () => {
  const facts = { ...(sampleMeta(0).raftsman as TakenFacts), hash: 'c0ffee'.repeat(8) };
  bytes = await written(mixedState(), { raftsman: facts });
});
beforeEach(async () => {
  folder = newFolder();
  await put(join('source', first), bytes);
  await mkdir(join(folder, 'target'));
  keys = {};
});

async function put(name: string, content: Uint8Array): Promise<void> {
  await mkdir(dirname(join(folder, name)), { recursive: true });
  await writeFile(join(folder, name), content);
}

/** The folders with the encryption keys. A store without one does not encrypt. */
let keys: { source?: string; target?: string };

const spec = (secretName?: string) =>
  JSON.stringify({ volume: { claimName: 'claim' }, ...(secretName ? { encryption: { secretName } } : {}) });

async function copy(more = {}): Promise<{ status: number; outcome: JobOutcome | undefined }> {
  const log = join(folder, 'termination.json');
  const env = {
    SOURCE_RAFTSMAN_STORE: spec(keys.source && 'near'),
    ...(keys.source ? { SOURCE_RAFTSMAN_STORE_KEYS: keys.source } : {}),
    ...(keys.target ? { TARGET_RAFTSMAN_STORE_KEYS: keys.target } : {}),
    SOURCE_RAFTSMAN_STORE_MOUNT: join(folder, 'source'),
    TARGET_RAFTSMAN_STORE: spec(keys.target && 'away'),
    TARGET_RAFTSMAN_STORE_MOUNT: join(folder, 'target'),
    RAFTSMAN_TERMINATION_LOG: log,
    RAFTSMAN_PROGRESS_PORT: '0',
  };
  const status = await runJob(toArguments({ verb: 'copy', from: first, key: second, ...more }), env, {
    stdout: () => {},
    stderr: () => {},
  });
  return { status, outcome: parseOutcome('copy', await readFile(log, 'utf8')) };
}

const copied = () => readFile(join(folder, 'target', second));
/** All files in the target, whatever their names are. */
const left = async () =>
  (await readdir(join(folder, 'target'), { recursive: true, withFileTypes: true })).filter((one) => one.isFile());

test('a copy has the same bytes and the same facts as the first archive', async () => {
  const { status, outcome } = await copy();
  expect({ status, outcome }).toMatchObject({ status: 0, outcome: { key: second, revision: 12, keys: 9 } });
  expect(Buffer.compare(await copied(), bytes)).toBe(0);
  const { checksum, sizeBytes } = outcome as { checksum: string; sizeBytes: number };
  expect(sizeBytes).toBe(bytes.length);
  expect(await copy({ checksum, sizeBytes })).toEqual({ status, outcome });
});

test('a copy keeps the record of a restore and the ID of its Kubernetes, also once it is proven', async () => {
  const facts = {
    sizeBytes: bytes.length,
    descent: { since: '2026-01-05T10:00:00Z', isRestored: true },
    kubernetesId: 'a',
  };
  await writeFacts(new VolumeStore(join(folder, 'source')), first, facts);
  await copy();
  const target = join(folder, 'target');
  const env = {
    RAFTSMAN_STORE: spec(),
    RAFTSMAN_STORE_MOUNT: target,
    RAFTSMAN_TERMINATION_LOG: join(folder, 'result'),
    RAFTSMAN_PROGRESS_PORT: '0',
  };
  await runJob(toArguments({ verb: 'verify', key: second, note: 'Checksum' }), env, { stdout() {}, stderr() {} });
  expect(await readFacts(new VolumeStore(target), { key: second, ...facts })).toMatchObject({
    ...facts,
    verification: { mode: 'Checksum' },
  });
});

test('a whole copy of an earlier pod is kept, even if the first archive no longer exists', async () => {
  const done = await copy();
  await rm(join(folder, 'source', first));
  expect(await copy({ checksum: (done.outcome as ArchiveResult).checksum })).toEqual(done);
});

const spoil = async (change: (archive: Buffer) => void) => {
  const spoilt = Buffer.from(bytes);
  change(spoilt);
  await put(join('source', first), spoilt);
};

test.each<[string, string, object, () => Promise<unknown>]>([
  ['is gone', 'STORE_KEY_MISSING', {}, () => rm(join(folder, 'source', first))],
  ['is cut', 'ARCHIVE_TRUNCATED', {}, () => truncate(join(folder, 'source', first), bytes.length - 9)],
  ['has a changed byte', 'ARCHIVE_', {}, () => spoil((archive) => (archive[archive.length >> 1]! ^= 4))],
  [
    'has bytes after its end',
    'ARCHIVE_TRAILING_BYTES',
    {},
    () => put(join('source', first), Buffer.concat([bytes, bytes])),
  ],
  ['is another good one', 'ARCHIVE_CHANGED', { checksum: '0'.repeat(64) }, async () => {}],
  ['has another size', 'ARCHIVE_CHANGED', { sizeBytes: 7 }, async () => {}],
])('nothing is written if the first archive %s', async (_, code, more, spoils) => {
  await spoils();
  const { status, outcome } = await copy(more);
  expect({ status, outcome }).toMatchObject({
    status: 3,
    outcome: { error: { code: expect.stringContaining(code), permanent: true } },
  });
  expect(await left()).toEqual([]);
});

test('a copy is encrypted as the second store requires, whatever the first one does', async () => {
  const [near, away] = ['near-keys/2025', 'away-keys/2026'];
  for (const [at, name] of [near, away].entries()) await put(name, Buffer.alloc(32, at + 1));
  keys = { target: join(folder, 'away-keys') };
  const copyOf = async () => {
    const { status, outcome } = await copy();
    expect({ status, outcome }).toMatchObject({ status: 0, outcome: { key: second, revision: 12, keys: 9 } });
    const archive = await copied();
    expect(archive.toString('latin1', 0, 25)).toBe('raftsman-encrypted 1 2026');
    const { checksum, sizeBytes } = outcome as ArchiveResult;
    expect([checksum, sizeBytes]).toEqual([hex(archive), archive.length]);
    return archive;
  };
  // The encrypted copy becomes the source of a copy to a store with other keys.
  const sealed = await copyOf();
  await put(join('source', first), sealed);
  await rm(join(folder, 'target', second));
  await put('near-keys/2026', Buffer.alloc(32, 2));
  await put('away-keys/2026', Buffer.alloc(32, 3));
  keys = { source: join(folder, 'near-keys'), target: join(folder, 'away-keys') };
  expect((await copyOf()).equals(sealed)).toBe(false);
});

test('the copy fails if the second store reports another size than was sent', async () => {
  const real = new VolumeStore(join(folder, 'target'));
  const store = new Proxy(real, {
    get(target, name) {
      if (name === 'head') return async () => ({ key: second, sizeBytes: 7 });
      const value = Reflect.get(target, name, target) as unknown;
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
  const source = new VolumeStore(join(folder, 'source'));
  const { signal } = new AbortController();
  const work = { store, key: second, source, from: first, expected: {}, tracker: new Tracker(), signal };
  await expect(copyArchive(work)).rejects.toMatchObject({
    code: 'STORE_FAILED',
    message: expect.stringContaining('has 7 bytes'),
  });
});

test('each store gets its own credentials, and none under their usual names', () => {
  const environment = {
    HTTPS_PROXY: 'http://proxy',
    SOURCE_AWS_ACCESS_KEY_ID: 'first',
    TARGET_AWS_ACCESS_KEY_ID: 'second',
    TARGET_AWS_SESSION_TOKEN: 'token',
  };
  expect(environmentOf(environment, 'source')).toEqual({ HTTPS_PROXY: 'http://proxy', AWS_ACCESS_KEY_ID: 'first' });
  expect(environmentOf(environment, 'target')).toEqual({
    HTTPS_PROXY: 'http://proxy',
    AWS_ACCESS_KEY_ID: 'second',
    AWS_SESSION_TOKEN: 'token',
  });
});
