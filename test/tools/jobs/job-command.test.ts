import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join, resolve } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import type { EngineType } from '../../../src/api/engine.ts';
import type { JobRequest } from '../../../src/archives/contract/job-requests.ts';
import { type ArchiveResult, type JobFailure, parseProgress } from '../../../src/archives/contract/job-result.ts';
import { inHex } from '../../../src/archives/format/checksum.ts';
import { verifyArchiveFile } from '../../../src/archives/format/file.ts';
import type { TakenFacts } from '../../../src/archives/format/types.ts';
import type { Restores } from '../../../src/base/given-up.ts';
import { version } from '../../../src/base/version.ts';
import { EmbeddedEngine } from '../../../src/engines/embedded/embedded-engine.ts';
import { runJob } from '../../../src/tools/jobs/job-command.ts';
import { archiveOf, goodPieces, hex, sampleState, unpack, written } from '../../archives/format/samples.ts';
import { patientClient } from '../../etcd/client.ts';
import { type Single, startSingle } from '../../etcd/single.ts';
import { newFolder } from '../../setup/folder.ts';
import { type Asked, type JobOutcome, parseOutcome, toArguments } from './job-arguments.ts';

const root = resolve(import.meta.dirname, '../../..');
let member: Single;
let folder: string;
let env: Record<string, string>;
/** The log lines of the jobs in this test. */
let lines: string[];

beforeAll(async () => {
  member = await startSingle();
  const client = patientClient({ endpoints: [member.url] });
  for (let at = 0; at < 30; at++)
    await client.put({ key: Buffer.from(`k${at}`), value: Buffer.from(sampleState(2000, at)) });
  client.close();
});
afterAll(() => member.close());

beforeEach(async () => {
  folder = newFolder();
  lines = [];
  env = {
    RAFTSMAN_STORE: JSON.stringify({ volume: { claimName: 'claim', path: 'prod' } }),
    RAFTSMAN_STORE_MOUNT: folder,
    RAFTSMAN_TERMINATION_LOG: join(folder, 'termination.json'),
    RAFTSMAN_PROGRESS_PORT: '0',
  };
});

const job = (...asked: Asked) => run(toArguments(...asked));

async function run(argv: readonly string[]): Promise<{ status: number; outcome: JobOutcome | undefined }> {
  const status = await runJob(argv, env, { stdout: (text) => lines.push(text), stderr: (text) => lines.push(text) });
  const message = await readFile(join(folder, 'termination.json'), 'utf8').catch(() => undefined);
  return { status, outcome: parseOutcome(argv[0], message) };
}

async function saved(): Promise<ArchiveResult> {
  const { status, outcome } = await job({ verb: 'save', endpoints: [member.url], cluster: 'demo', key: 'ns/a.tar.gz' });
  expect(status).toBe(0);
  return outcome as ArchiveResult;
}

/**
 * An archive as a machine with bad memory may write it: the data are damaged before they are compressed, so the
 * checksum of the archive is right.
 */
async function damagedInside(archive: Uint8Array): Promise<Buffer> {
  const files = await unpack(archive);
  files[files.indexOf('state.bin') + 512 + 2000]! ^= 1;
  return gzipSync(files);
}

const listReadings = (checksum?: string): Asked[] => [
  [{ verb: 'verify', key: 'ns/a.tar.gz', engine: 'Embedded', checksum }],
  ['fetch', '--key=ns/a.tar.gz', `--output=${folder}/out.tar.gz`, ...(checksum ? [`--checksum=${checksum}`] : [])],
];

describe('a job', () => {
  test('save stores an archive, and verify finds the same facts in it', async () => {
    const result = await saved();
    const engine = new EmbeddedEngine();
    const { hash } = await engine.fingerprint({ url: member.url });
    engine.close();
    const path = join(folder, 'prod/ns/a.tar.gz');
    const archive = await verifyArchiveFile(path);
    expect(result).toEqual({
      key: 'ns/a.tar.gz',
      index: Number(archive.meta.index),
      term: 3,
      revision: 31,
      compactedRevision: 1,
      keys: 30,
      hash,
      recordsHash: expect.any(Number),
      sizeBytes: archive.sizeBytes,
      checksum: inHex(archive.checksum),
      engine: 'Embedded',
      engineVersion: version,
      clusterId: 'cdf818194e3a8c32',
      memberId: '8e9e05c52164694d',
      cluster: 'demo',
      stateBytes: archive.meta.size,
      createdAt: (archive.meta.raftsman as TakenFacts).createdAt,
    });
    expect(Math.abs(Date.parse(result.createdAt!) - Date.now())).toBeLessThan(60_000);
    expect(await job({ verb: 'verify', key: 'ns/a.tar.gz' })).toEqual({ status: 0, outcome: result });
    // Users see the checksum in hex, and members get it in Base64.
    for (const checksum of [result.checksum, archive.checksum])
      expect(await job({ verb: 'verify', key: 'ns/a.tar.gz', checksum })).toMatchObject({ status: 0 });
  });

  test('fetch writes the verified archive into a file, and removes what a killed run has left', async () => {
    const result = await saved();
    const output = join(folder, 'restore.tar.gz');
    await writeFile(`${output}.0badcafe.partial`, 'half');
    expect(await job('fetch', '--key=ns/a.tar.gz', `--output=${output}`)).toEqual({ status: 0, outcome: result });
    expect(inHex((await verifyArchiveFile(output)).checksum)).toBe(result.checksum);
    expect((await readdir(folder)).sort()).toEqual(['prod', 'restore.tar.gz', 'termination.json']);
  });

  test('fetch accepts an archive with the recorded checksum, and verifies any other one', async () => {
    const result = await saved();
    const [path, output] = [join(folder, 'prod/ns/a.tar.gz'), join(folder, 'restore.tar.gz')];
    const fetch = () => job('fetch', '--key=ns/a.tar.gz', `--output=${output}`, `--checksum=${result.checksum}`);
    expect(await fetch()).toEqual({ status: 0, outcome: result });
    const good = await readFile(path);
    expect(good.equals(await readFile(output))).toBe(true);
    await rm(output);
    const damaged = Buffer.from(good);
    damaged[good.length - 5]! ^= 1;
    for (const [bytes, code] of [
      [good.subarray(0, good.length - 1), 'ARCHIVE_TRUNCATED'],
      [damaged, 'ARCHIVE_ZSTD_CORRUPT'],
      [await archiveOf(goodPieces()), 'ARCHIVE_CHANGED'],
    ] as const) {
      await writeFile(path, bytes);
      expect(await fetch()).toMatchObject({ status: 3, outcome: { error: { code, permanent: true } } });
    }
    expect((await readdir(folder)).sort()).toEqual(['prod', 'termination.json']);
  });

  test('verify only compares the recorded checksum if it matches, and unpacks any other archive', async () => {
    await saved();
    const path = join(folder, 'prod/ns/a.tar.gz');
    const other = await damagedInside(await readFile(path));
    await writeFile(path, other);
    const checksum = hex(other);
    const verify = (more = {}) => job({ verb: 'verify', key: 'ns/a.tar.gz', ...more });
    expect(await verify({ checksum })).toMatchObject({ status: 0, outcome: { keys: 30, checksum } });
    const damaged = { status: 3, outcome: { error: { code: 'ARCHIVE_HASH_MISMATCH' } } };
    expect(await verify()).toMatchObject(damaged);
    expect(await verify({ checksum: hex('another') })).toMatchObject(damaged);
    expect(await verify({ checksum, note: 'Checksum' })).toMatchObject(damaged);
  });

  test('fetch does nothing if the data are already there, whatever the state of the store', async () => {
    env['RAFTSMAN_STORE_MOUNT'] = join(folder, 'not-mounted');
    const output = join(folder, 'restore.tar.gz');
    const there = await job('fetch', '--key=a', `--output=${output}`, `--unless-exists=${folder}`);
    expect(there).toEqual({ status: 0, outcome: { key: 'a' } });
    const absent = await job('fetch', '--key=a', `--output=${output}`, `--unless-exists=${folder}/none`);
    expect(absent).toMatchObject({ status: 1, outcome: { error: { code: 'STORE_FOLDER_MISSING', permanent: false } } });
  });

  test('fetch clears nothing if it cannot see whether the data are there', async () => {
    const [loop, kept] = [join(folder, 'loop'), join(folder, 'kept')];
    await symlink(loop, loop);
    await writeFile(kept, 'data');
    const ended = await job('fetch', '--key=a', `--output=${folder}/a`, `--unless-exists=${loop}`, `--clear=${kept}`);
    expect(ended).toMatchObject({ status: 1, outcome: { error: { message: expect.stringContaining('ELOOP') } } });
    expect(await readFile(kept, 'utf8')).toBe('data');
  });

  test('a key that is a folder or half of a name is refused, with the keys that begin like it', async () => {
    for (const time of ['2026-01-01T00:00:00Z', '2026-01-02T00:00:00Z']) {
      const backup = join(folder, 'prod/backups/etcd/main', time);
      await mkdir(backup, { recursive: true });
      for (const name of ['_etcd_backup.meta', 'etcd.backup.gz']) await writeFile(join(backup, name), name);
    }
    const refusal = async (key: string) => {
      const { status, outcome } = await job({ verb: 'verify', key, engine: 'Etcd' });
      const { code, message } = (outcome as JobFailure).error;
      expect([status, code]).toEqual([3, 'STORE_KEY_MISSING']);
      return message;
    };
    const newest = 'backups/etcd/main/2026-01-02T00:00:00Z';
    for (const key of [newest, `${newest}/`, `prod/${newest}`, `${newest}/e`])
      expect(await refusal(key)).toContain(`${newest}/etcd.backup.gz`);
    expect(await refusal('backups')).toContain('etcd.backup.gz');
    expect(await refusal('backups/etcd/main/2026-01-03')).toContain(
      `; what backups/etcd/main/ has is ${'backups/etcd/main/2026-01-01'}`,
    );
    expect(await refusal('backup/none')).toMatch(
      /^there is no "backup\/none" in \S+; kubectl get raftsnapshots -o wide shows the keys of archives/,
    );
  });

  test('a store with encryption keys encrypts a new archive with the current one, and later opens the archive with the same key', async () => {
    const keys = join(folder, 'keys');
    await mkdir(keys);
    const key = (seed: number) => Buffer.from(sampleState(32, seed)).toString('base64');
    const spec = { volume: { claimName: 'claim', path: 'prod' }, compression: 'Zstd' };
    const using = (encryption: object) => {
      env['RAFTSMAN_STORE'] = JSON.stringify({ ...spec, encryption: { secretName: 'archive-keys', ...encryption } });
    };
    env['RAFTSMAN_STORE_KEYS'] = keys;
    using({});
    const save = { verb: 'save', endpoints: [member.url], key: 'ns/a.tar.gz' } as const;
    expect(await job(save)).toMatchObject({ status: 3, outcome: { error: { code: 'ARCHIVE_KEY_MISSING' } } });
    await writeFile(join(keys, 'first'), `${key(1)}\n`);
    const result = await saved();
    const path = join(folder, 'prod/ns/a.tar.gz');
    expect(await readFile(path, 'latin1')).toMatch(/^raftsman-encrypted 1 first /);
    // New archives get the second key. The existing one still opens with the first.
    await writeFile(join(keys, 'second'), key(2));
    using({ keyId: 'second' });
    expect(await job({ verb: 'verify', key: 'ns/a.tar.gz', checksum: result.checksum })).toEqual({
      status: 0,
      outcome: result,
    });
    // Members have no keys, so `fetch` writes the archive without encryption.
    const output = join(folder, 'restore.tar.gz');
    const fetch = ['fetch', '--key=ns/a.tar.gz', `--output=${output}`, `--checksum=${result.checksum}`] as const;
    expect(await job(...fetch)).toEqual({ status: 0, outcome: result });
    expect((await verifyArchiveFile(output)).meta.raftsman).toMatchObject({ revision: 31, keys: 30 });
    expect(await job(...fetch, '--extract')).toEqual({ status: 0, outcome: result });
    expect((await readFile(output)).length).toBe(result.stateBytes);
    await writeFile(join(keys, 'first'), key(3));
    const wrong = { code: 'ARCHIVE_KEY_WRONG', message: expect.stringContaining('"first" in Secret "archive-keys"') };
    expect(await job({ verb: 'verify', key: 'ns/a.tar.gz' })).toMatchObject({ status: 3, outcome: { error: wrong } });
    await rm(join(keys, 'first'));
    expect(await job({ verb: 'verify', key: 'ns/a.tar.gz' })).toMatchObject({
      status: 3,
      outcome: { error: { code: 'ARCHIVE_KEY_MISSING', message: expect.stringContaining('it has "second"') } },
    });
    // Without its key, the archive cannot be verified. It may be good, so it is not replaced.
    expect(await job({ ...save, once: true })).toMatchObject({
      status: expect.any(Number),
      outcome: { error: { code: 'ARCHIVE_KEY_MISSING' } },
    });
    expect(await readFile(path, 'latin1')).toMatch(/^raftsman-encrypted 1 first /);
  });

  test('the facts beside an archive are written with it, record its verification, and are deleted with it', async () => {
    const key = 'ns/demo/a-0badcafe.snap';
    const beside = join(folder, 'prod/ns/demo/a-0badcafe.json');
    const save = { verb: 'save', endpoints: [member.url], cluster: 'demo', key, once: true } as const;
    // A restore takes recordsHash from the archive that it verifies, so the facts have none.
    const { key: _, recordsHash: _records, ...result } = (await job(save)).outcome as ArchiveResult;
    const facts = async () => JSON.parse(await readFile(beside, 'utf8'));
    expect(await facts()).toEqual({ version: 1, ...result });
    const verification = { mode: 'Checksum', time: '2026-12-21T18:00:00Z' };
    const said = (sizeBytes: number) => ({ version: 1, sizeBytes, verification }) as const;
    expect(await job({ verb: 'note', key, facts: said(result.sizeBytes) })).toEqual({
      status: 0,
      outcome: { key },
    });
    expect(await facts()).toEqual({ version: 1, ...result, verification });
    expect(await job({ verb: 'verify', key, note: 'Restore' })).toMatchObject({ status: 0 });
    expect((await facts()).verification).toEqual({ mode: 'Restore', time: expect.stringContaining('T') });
    // The size in these facts is that of another archive.
    expect(await job({ verb: 'note', key, facts: said(1) })).toEqual({ status: 0, outcome: { key: '' } });
    expect(await job({ verb: 'note', key, facts: {} as never })).toMatchObject({ status: 2 });
    // A pod may die after it has written the archive and before it has written the facts. The next pod writes them.
    await rm(beside);
    expect(await job(save)).toMatchObject({ status: 0, outcome: result });
    expect(await facts()).toEqual({ version: 1, ...result });
    await job({ verb: 'delete', key });
    expect(await readdir(join(folder, 'prod/ns/demo'))).toEqual([]);
  });

  test('find chooses the newest good archive of a cluster, and says which newer ones it skipped', async () => {
    const keyAt = (name: string) => `ns/demo/${name}-0badcafe.snap`;
    for (const name of ['first', 'second', 'third'])
      await job({ verb: 'save', endpoints: [member.url], key: keyAt(name) });
    const find = (newest = {}) => job({ verb: 'find', newest, prefix: 'ns/demo/', engine: 'Embedded' });
    expect(await find()).toMatchObject({ status: 0, outcome: { key: keyAt('third'), notes: [] } });
    await writeFile(join(folder, 'prod', keyAt('third')), 'damaged');
    const notes = [expect.stringContaining(`${keyAt('third')} is bad`)];
    const { outcome } = await find();
    expect(outcome).toMatchObject({ key: keyAt('second'), notes });
    const { createdAt = '' } = outcome as ArchiveResult;
    const before = new Date(Date.parse(createdAt) - 1).toISOString();
    // Without facts beside it, the archive itself says when it was taken.
    await rm(join(folder, 'prod/ns/demo/second-0badcafe.json'));
    expect((await find({ notAfter: before })).outcome).toMatchObject({ key: keyAt('first') });
    expect((await find({ proven: true })).outcome).toMatchObject({ key: '', notes: ['3 have not been verified'] });
    await job({ verb: 'verify', key: keyAt('first'), note: 'Checksum' });
    expect((await find({ proven: true })).outcome).toMatchObject({
      key: keyAt('first'),
      notes: ['2 have not been verified'],
    });
  });

  test('a save that runs again, as after a rollback of Kubernetes, leaves the note that keeps its archive', async () => {
    const key = 'ns/demo/again-0badcafe.snap';
    const save = { verb: 'save', endpoints: [member.url], key, once: true } as const;
    const { sizeBytes } = (await job(save)).outcome as ArchiveResult;
    await job({ verb: 'note', key, facts: { version: 1, sizeBytes, kept: true } });
    expect(await job(save)).toMatchObject({ status: 0 });
    const facts = await readFile(join(folder, 'prod/ns/demo/again-0badcafe.json'), 'utf8');
    expect(JSON.parse(facts)).toMatchObject({ sizeBytes, kept: true });
  });

  test('find passes over archives that a restore gave up, by what the cluster remembers or by the store alone', async () => {
    const keyAt = (name: string) => `ns/demo/${name}-0badcafe.snap`;
    const own = await startSingle();
    const client = patientClient({ endpoints: [own.url] });
    const taken: ArchiveResult[] = [];
    for (const name of ['good', 'scheduled', 'oops-before']) {
      await client.put({ key: Buffer.from('k'), value: Buffer.from(name) });
      taken.push((await job({ verb: 'save', endpoints: [own.url], key: keyAt(name) })).outcome as ArchiveResult);
    }
    client.close();
    await own.close();
    const [good, , last] = taken.map(({ revision }) => revision);
    const find = async (...all: Restores['all']) =>
      (
        await job({
          verb: 'find',
          newest: { hints: all.length > 0 ? { restores: { since: 0, all } } : {} },
          prefix: 'ns/demo/',
        })
      ).outcome;
    const note = async (givenUpBy: string) => {
      for (const { key, sizeBytes } of taken.slice(1))
        await job({ verb: 'note', key, facts: { version: 1, sizeBytes, givenUpBy } });
    };
    const passedOver = {
      key: keyAt('good'),
      notes: [
        `${keyAt('oops-before')} has a state that RaftRestore "oops" gave up, and 1 more was given up (spec.source.archive can name such an archive)`,
      ],
    };
    const newest = { key: keyAt('oops-before'), notes: [] };
    const restored = { name: 'oops', restored: good!, replaced: last! };
    expect(await find(restored)).toMatchObject(passedOver);
    await note('oops');
    expect(await find()).toMatchObject(passedOver);
    // It can be named, and a proof keeps the note.
    expect(await job({ verb: 'verify', key: keyAt('oops-before'), note: 'Checksum' })).toMatchObject({ status: 0 });
    expect(await find()).toMatchObject(passedOver);
    // The cluster knows of an undo before the store does.
    expect(await find(restored, { name: 'undo', restored: last!, replaced: 1000000009 })).toMatchObject(newest);
    await note('');
    expect(await find()).toMatchObject(newest);
    for (const { key } of taken) await rm(join(folder, 'prod', key.replace('.snap', '.json')));
    expect(await find(restored)).toMatchObject(passedOver);
    expect(
      await job({ verb: 'find', newest: { hints: { restores: 'oops' as never } }, prefix: 'ns/demo/' }),
    ).toMatchObject({ status: 2 });
  });

  test('find unpacks the newest archive unless it has the checksum of its last verification', async () => {
    const [older, newer] = ['ns/demo/a-0badcafe.snap', 'ns/demo/b-0badcafe.snap'];
    for (const key of [older, newer]) await job({ verb: 'save', endpoints: [member.url], key });
    const path = join(folder, 'prod', newer);
    const bytes = await damagedInside(await readFile(path));
    await writeFile(path, bytes);
    const note = (more: object) => {
      const facts = { version: 1 as const, sizeBytes: bytes.length, checksum: hex(bytes), ...more };
      return job({ verb: 'note', key: newer, facts: facts });
    };
    const found = async () => {
      const { outcome } = await job({ verb: 'find', newest: {}, prefix: 'ns/demo/', engine: 'Embedded' });
      return (outcome as ArchiveResult).key;
    };
    await note({});
    expect(await found()).toBe(older);
    await note({ verification: { mode: 'Checksum', time: '2026-12-21T18:00:00Z' } });
    expect(await found()).toBe(newer);
    bytes[bytes.length - 5]! ^= 1;
    await writeFile(path, bytes);
    expect(await found()).toBe(older);
  });

  test('a snapshot does not fail if its facts cannot be written', async () => {
    const key = 'ns/demo/a-0badcafe.snap';
    await mkdir(join(folder, 'prod/ns/demo/a-0badcafe.json/taken'), { recursive: true });
    const save = { verb: 'save', endpoints: [member.url], key } as const;
    expect(await job(save)).toMatchObject({ status: 0, outcome: { key } });
    expect(lines.join('')).toContain('the facts beside it cannot be written');
    expect(await job({ verb: 'delete', key })).toMatchObject({ status: 0, outcome: { key } });
  });

  test('delete succeeds, also if there is nothing to delete', async () => {
    await saved();
    for (const _ of [1, 2]) {
      expect(await job({ verb: 'delete', key: 'ns/a.tar.gz' })).toEqual({ status: 0, outcome: { key: 'ns/a.tar.gz' } });
      expect(await readdir(join(folder, 'prod/ns'))).toEqual([]);
    }
  });

  test('a bad archive makes verify and fetch fail for good, and fetch leaves no file', async () => {
    await saved();
    const path = join(folder, 'prod/ns/a.tar.gz');
    const good = await readFile(path);
    const damaged = Buffer.from(good);
    damaged[good.length >> 1] = (damaged[good.length >> 1] ?? 0) ^ 0x10;
    const cases: [string, Uint8Array, RegExp][] = [
      ['truncated', good.subarray(0, good.length - 1), /^ARCHIVE_TRUNCATED$/],
      ['padded', Buffer.concat([good, new Uint8Array(512)]), /^ARCHIVE_TRAILING_BYTES$/],
      ['corrupt', damaged, /^ARCHIVE_/],
      ['no archive', Buffer.from('hello'), /^ARCHIVE_NOT_GZIP$/],
      ['of other make', await archiveOf(goodPieces()), /^ARCHIVE_FOREIGN$/],
      [
        'of another engine',
        await written(sampleState(10), { raftsman: { ...(await factsOf(good)), engine: 'Consul' } }),
        /^ARCHIVE_FOREIGN$/,
      ],
      [
        'converted',
        await written(sampleState(10), {
          raftsman: {
            engine: 'Goraft',
            convertedFrom: 'goraft snapshot file',
            convertedAt: '2026-11-22T05:06:07.000Z',
          },
        }),
        /^ARCHIVE_FOREIGN$/,
      ],
    ];
    for (const [what, bytes, code] of cases) {
      await writeFile(path, bytes);
      for (const request of listReadings()) {
        const result = await job(...request);
        expect([what, result]).toEqual([
          what,
          {
            status: 3,
            outcome: { error: { code: expect.stringMatching(code), message: expect.any(String), permanent: true } },
          },
        ]);
      }
    }
    expect((await readdir(folder)).sort()).toEqual(['prod', 'termination.json']);
  });

  async function factsOf(bytes: Uint8Array) {
    const path = join(folder, 'prod/facts');
    await writeFile(path, bytes);
    return (await verifyArchiveFile(path)).meta.raftsman!;
  }

  test('save takes no snapshot if another archive already has the name, and asks no member', async () => {
    const nobody = { endpoints: [`http://127.0.0.1:${await closedPort()}`] };
    const again = () => job({ verb: 'save', ...nobody, key: 'ns/demo/a-00000001.snap', refuseOthers: 'ns/demo/a-' });
    const put = (name: string) => writeFile(join(folder, 'prod/ns/demo', name), 'somebody’s');
    await mkdir(join(folder, 'prod/ns/demo'), { recursive: true });
    // The archive of an earlier try, and files whose names only look similar.
    for (const name of ['a-00000001.snap', 'a-b-00000002.snap', 'a-0000000g.snap', 'a-00000002.snap.old'])
      await put(name);
    expect(await again()).toMatchObject({ status: 1, outcome: { error: { code: 'ENGINE_UNAVAILABLE' } } });
    await put('a-cafe0002.snap');
    expect(await again()).toMatchObject({
      status: 3,
      outcome: { error: { code: 'JOB_TAKEN_BEFORE', message: expect.stringContaining(' ns/demo/a-cafe0002.snap') } },
    });
    for (let at = 10; at < 22; at++) await put(`a-000000${at}.snap`);
    const { outcome } = await again();
    const { message } = (outcome as JobFailure).error;
    expect(message.match(/ns\/demo\/a-[0-9a-f]{8}\.snap/g)).toHaveLength(10);
    expect(message).toContain(' and 3 more');
  });

  test('save keeps a whole archive from an earlier pod of the same Job, if it is asked to', async () => {
    const save = { verb: 'save', endpoints: [member.url], key: 'ns/a.tar.gz' } as const;
    const first = await job({ ...save, once: true });
    expect(first).toMatchObject({ status: 0, outcome: { revision: expect.any(Number) } });
    const nobody = { endpoints: [`http://127.0.0.1:${await closedPort()}`] };
    expect(await job({ verb: 'save', ...nobody, key: 'ns/a.tar.gz', once: true })).toEqual(first);
    // Otherwise the snapshot is taken again, and also if the existing archive is damaged.
    const again = await job(save);
    expect((again.outcome as ArchiveResult).createdAt).not.toBe((first.outcome as ArchiveResult).createdAt);
    await writeFile(join(folder, 'prod/ns/a.tar.gz'), 'half');
    expect(await job({ ...save, once: true })).toMatchObject({ status: 0 });
    expect(await job({ verb: 'verify', key: 'ns/a.tar.gz' })).toMatchObject({ status: 0 });
  });

  test('find verifies the only archive with a name, and says if there is none or several', async () => {
    const find = (engine?: EngineType) => job({ verb: 'find', prefix: 'ns/demo/a-', engine });
    expect(await find()).toEqual({ status: 0, outcome: { key: '' } });
    const key = 'ns/demo/a-cafe0001.snap';
    const save = await job({ verb: 'save', endpoints: [member.url], key, refuseOthers: 'ns/demo/a-' });
    expect(save).toMatchObject({ status: 0, outcome: { key, revision: 31, createdAt: expect.any(String) } });
    expect(await find()).toEqual(save);
    expect(await find('Embedded')).toEqual(save);
    expect(await find('Etcd')).toMatchObject({ status: 3, outcome: { error: { code: 'ARCHIVE_FOREIGN' } } });
    await writeFile(join(folder, 'prod/ns/demo/a-cafe0002.snap'), 'half');
    expect(await find()).toMatchObject({
      status: 3,
      outcome: { error: { code: 'JOB_SEVERAL_FOUND', message: expect.stringContaining(`${key}, ns/demo/a-cafe0002`) } },
    });
    await rm(join(folder, 'prod', key));
    expect(await find()).toMatchObject({ status: 3, outcome: { error: { code: 'ARCHIVE_NOT_GZIP' } } });
  });

  test('check tells whether the store works, and changes nothing', async () => {
    expect(await job({ verb: 'check' })).toEqual({ status: 0, outcome: {} });
    expect(await readdir(folder)).toEqual(['termination.json']);
    env['RAFTSMAN_STORE_MOUNT'] = join(folder, 'not-mounted');
    // The operator creates another Job later, so this pod must not be repeated.
    expect(await job({ verb: 'check' })).toMatchObject({
      status: 3,
      outcome: { error: { code: 'STORE_FOLDER_MISSING', message: expect.stringContaining('not-mounted') } },
    });
    expect(await job({ verb: 'find', prefix: 'a' })).toMatchObject({
      outcome: { error: { code: 'STORE_FOLDER_MISSING' } },
    });
  });

  test('an archive other than the requested one is refused', async () => {
    await saved();
    for (const checksum of [`sha-256=${'A'.repeat(43)}=`, '0'.repeat(64)]) {
      for (const request of listReadings(checksum)) {
        const { status, outcome } = await job(...request);
        const message = expect.stringContaining(`, not ${checksum}`);
        expect([status, outcome]).toMatchObject([3, { error: { code: 'ARCHIVE_CHANGED', message } }]);
      }
    }
    expect((await readdir(folder)).sort()).toEqual(['prod', 'termination.json']);
  });

  test('only errors that may pass cause a retry', async () => {
    const dead = { endpoints: [`http://127.0.0.1:${await closedPort()}`] };
    const cases: [JobRequest, number, string][] = [
      [{ verb: 'save', ...dead, key: 'a' }, 1, 'ENGINE_UNAVAILABLE'],
      [{ verb: 'save', endpoints: ['nonsense://x'], key: 'a' }, 3, 'ENGINE_ENDPOINT_INVALID'],
      [{ verb: 'save', endpoints: [member.url], key: '../a' }, 3, 'STORE_KEY_INVALID'],
      [{ verb: 'verify', key: 'nothing' }, 3, 'STORE_KEY_MISSING'],
      [{ verb: 'fetch', key: 'nothing', output: `${folder}/x` }, 3, 'STORE_KEY_MISSING'],
    ];
    for (const [request, status, code] of cases) {
      expect(await job(request)).toMatchObject({ status, outcome: { error: { code, permanent: status === 3 } } });
    }
    env['RAFTSMAN_STORE'] = '{"s3":{}}';
    expect(await job({ verb: 'verify', key: 'a' })).toMatchObject({
      status: 3,
      outcome: { error: { code: 'STORE_SPEC_INVALID' } },
    });
    delete env['RAFTSMAN_STORE'];
    expect(await job({ verb: 'verify', key: 'a' })).toMatchObject({
      status: 3,
      outcome: { error: { message: expect.stringContaining('RAFTSMAN_STORE is not set') } },
    });
  });

  test('an error message too long for a termination message is shortened', async () => {
    env['RAFTSMAN_STORE'] = JSON.stringify({ s3: { bucket: 'b', endpoint: `\u0001"${'é'.repeat(5000)}` } });
    const { status, outcome } = await job({ verb: 'verify', key: 'a' });
    expect([status, outcome]).toMatchObject([3, { error: { code: 'STORE_SPEC_INVALID' } }]);
    expect((await readFile(join(folder, 'termination.json'))).length).toBeLessThanOrEqual(4096);
  });

  test.each([
    [[], 'the verb must be one of save, copy'],
    [['restore'], 'the verb must be one of'],
    [['verify'], 'verify takes one argument, which is its request as JSON'],
    [['verify', '--key=a'], 'verify takes one argument'],
    [['verify', '{"key":"a"}', 'b'], 'verify takes one argument'],
    [['save', '{"key":"a"}'], 'save.endpoints is missing'],
    [['delete', '{"key":"a","output":"b"}'], 'delete.output is not a field: use key, alsoKept'],
    [
      ['save', '{"key":"a","endpoints":["u"],"engine":"Zab"}'],
      'save.engine must be equal to one of the allowed values: Embedded, Etcd',
    ],
    [['save', '{"key":"a","endpoints":["u"],"lockDays":"2027-01-01T00:00:00Z"}'], 'save.lockDays must be integer'],
    [['fetch', '--key=a', '--nonsense'], '--nonsense'],
  ])('%j is wrong usage: it gives status 2, and one line with the cause', async (argv, cause) => {
    const error = { code: 'JOB_USAGE', message: expect.stringContaining(cause), permanent: true };
    expect(await run(argv)).toEqual({ status: 2, outcome: { error } });
    expect(lines).toEqual([expect.stringMatching(/^raftsman job: .*\n$/)]);
  });

  test('--help is no wrong usage', async () => {
    expect((await run(['--help'])).status).toBe(0);
  });

  test.each<[string, (time: string) => JobRequest]>([
    ['find.newest.notAfter', (notAfter) => ({ verb: 'find', prefix: 'a/', newest: { notAfter } })],
    ['check.earlier.than', (than) => ({ verb: 'check', prefix: 'a/', earlier: { than } })],
  ])('%s with an invalid time is refused, not ignored', async (field, ask) => {
    for (const time of ['', 'tomorrow', '5', '2026-12-21', '2026-12-21T18:00:00', '2026-02-30T18:00:00Z']) {
      lines = [];
      expect([time, (await job(ask(time))).status]).toEqual([time, 2]);
      expect(lines.join('')).toContain(`${field} must`);
    }
    expect((await job(ask('2026-12-21T18:00:00.5+01:00'))).status).not.toBe(2);
  });
});

async function closedPort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as { port: number };
  server.close();
  await once(server, 'close');
  return port;
}

describe('a job as a process', () => {
  test('reports its progress while it runs; SIGTERM ends it cleanly, with a message, and leaves nothing in the store', async () => {
    // A member that accepts the connection and never answers.
    const hole = createServer((socket) => socket.on('error', () => {}).resume()).listen(0, '127.0.0.1');
    await once(hole, 'listening');
    const port = await closedPort();
    const child = spawn(
      process.execPath,
      [
        '--disable-warning=ExperimentalWarning',
        'src/main.ts',
        'job',
        ...toArguments({
          verb: 'save',
          endpoints: [`http://127.0.0.1:${(hole.address() as { port: number }).port}`],
          key: 'a',
        }),
      ],
      {
        cwd: root,
        env: { ...process.env, ...env, RAFTSMAN_PROGRESS_PORT: String(port) },
        stdio: ['ignore', 'pipe', 'pipe'],
      },
    );
    try {
      const url = `http://127.0.0.1:${port}/progress`;
      let body: string | undefined;
      while (body === undefined) {
        expect(child.exitCode).toBeNull();
        body = await globalThis.fetch(url).then(
          (response) => response.text(),
          () => undefined,
        );
      }
      expect(parseProgress(body)).toEqual({ phase: 'Starting', bytes: 0 });
      expect((await globalThis.fetch(`http://127.0.0.1:${port}/`)).status).toBe(404);
      child.kill('SIGTERM');
      const [status] = (await once(child, 'exit')) as [number];
      expect(status).toBe(1);
      expect(parseOutcome('save', await readFile(join(folder, 'termination.json'), 'utf8'))).toMatchObject({
        error: { code: 'JOB_STOPPED', permanent: false },
      });
      expect((await readdir(folder)).sort()).toEqual(['termination.json']);
    } finally {
      child.kill('SIGKILL');
      hole.close();
    }
  });
});
