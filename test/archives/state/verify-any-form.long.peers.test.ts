import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { zstdCompressSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { etcdVersions, oldestEtcd } from '../../../hack/kubernetes/parts.ts';
import { checksumOf } from '../../../src/archives/format/checksum.ts';
import { ArchiveError, type ArchiveMeta, type TakenFacts } from '../../../src/archives/format/types.ts';
import { verifyAnyForm } from '../../../src/archives/state/verify-any-form.ts';
import type { Fingerprint } from '../../../src/base/fingerprint.ts';
import { etcdProfile } from '../../../src/engines/etcd/etcd-profile.ts';
import { buildProgram, perform } from '../../compat/go-program.ts';
import { Pods, volumeStore } from '../../engines/etcd/pods.ts';
import { SecuredEtcd } from '../../engines/etcd/secured.ts';
import { patientClient } from '../../etcd/client.ts';
import { etcdctl } from '../../etcd/etcdctl.ts';
import { newFolder } from '../../setup/folder.ts';
import { archive } from '../../tools/archive/run.ts';

const [newest, , five, seven] = etcdVersions;

const sha256 = (bytes: Uint8Array) => createHash('sha256').update(bytes).digest();

/** Pieces of odd sizes, as a network delivers them. */
async function* pieces(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  for (let at = 0, size = 1; at < bytes.length; at += size, size = (size * 7919) % 100_003)
    yield bytes.subarray(at, at + size);
}

async function found(bytes: Uint8Array) {
  const seen: { meta?: ArchiveMeta; state: Uint8Array[] } = { state: [] };
  const summary = await verifyAnyForm(pieces(bytes), {
    onMeta: (meta) => {
      expect(seen.state).toHaveLength(0);
      seen.meta = meta;
    },
    onState: (chunk) => void seen.state.push(Uint8Array.from(chunk)),
  });
  expect(seen.meta).toEqual(summary.meta);
  return { ...summary, facts: summary.meta.raftsman as TakenFacts, state: Buffer.concat(seen.state) };
}

const packings = ['gzip', 'zlib', 'lzw', 'zip'];
let pack: string;
beforeAll(async () => {
  pack = await buildProgram(join(import.meta.dirname, '../..', 'compat', 'packings'));
});

describe.each([five, newest, seven])('files of etcd %s', (version) => {
  let pods: Pods;
  let saved: Buffer;
  let onDisk: Buffer;
  let fingerprint: Fingerprint;

  beforeAll(async () => {
    pods = await Pods.of({ version });
    await pods.form(1);
    const { url } = pods.endpoint('e-0');
    const client = patientClient({ endpoints: [url] });
    const key = (at: number) => Buffer.from(`/registry/${['pods', 'leases', 'events'][at % 3]}/${at % 700}`);
    for (let at = 0; at < 3_000; at += 100) {
      await Promise.all(
        Array.from({ length: 100 }, (_, by) =>
          client.put({ key: key(at + by), value: Buffer.alloc((at * by) % 900, by) }),
        ),
      );
    }
    const ctl = (...args: string[]) => etcdctl(pods.tools.etcdctl, url, args);
    await ctl('del', '--prefix', '/registry/events/1');
    const lease = /lease ([0-9a-f]+)/.exec(await ctl('lease', 'grant', '3600'))![1]!;
    await ctl('put', `--lease=${lease}`, 'with a lease', 'x');
    await ctl('put', 'large', 'y'.repeat(100_000));
    await ctl('compact', '2000', '--physical');
    client.close();
    const file = join(pods.folder, 'saved.db');
    await ctl('snapshot', 'save', file);
    saved = readFileSync(file);
    fingerprint = await pods.engine.fingerprint(pods.endpoint('e-0'));
    await pods.kill('e-0');
    onDisk = readFileSync(join(pods.disk('e-0'), 'etcd', 'member', 'snap', 'db'));
  });
  afterAll(() => pods.close());

  test('from etcdctl have the facts and the hash that the member reports', async () => {
    const plain = await found(saved);
    expect(plain.facts).toMatchObject({ engine: 'Etcd', ...fingerprint });
    expect(plain.facts.engineVersion).toBe(`${version.split('.').slice(0, 2).join('.')}.0`);
    expect(plain.foreign).toEqual({ form: 'etcd snapshot', sealed: true });
    expect(plain.state.equals(saved)).toBe(true);
    expect(plain.checksum).toBe(checksumOf(sha256(saved)));
  });

  test.each(packings)('packed by %s as Go programs do it have the same content', async (packing) => {
    const path = join(pods.folder, packing);
    await perform(pack, packing, join(pods.folder, 'saved.db'), path);
    const packed = readFileSync(path);
    const { facts, foreign: form, state, sizeBytes, checksum } = await found(packed);
    expect(facts).toMatchObject(fingerprint);
    expect(form).toEqual({ form: `etcd snapshot, ${packing}`, sealed: true });
    expect(state.equals(saved)).toBe(true);
    expect({ sizeBytes, checksum }).toEqual({ sizeBytes: packed.length, checksum: checksumOf(sha256(packed)) });
    for (const cut of [1, 9, 4_000, packed.length >> 1])
      await expect(found(packed.subarray(0, -cut))).rejects.toThrow(ArchiveError);
  });

  test('packed by zstd have the same content', async () => {
    const { foreign: form, state } = await found(zstdCompressSync(saved));
    expect(form).toEqual({ form: 'etcd snapshot, zstd', sealed: true });
    expect(state.equals(saved)).toBe(true);
  });

  test('from a data folder have no seal, which is reported, and get one', async () => {
    const { facts, foreign: form, state, meta } = await found(onDisk);
    expect(facts).toMatchObject(fingerprint);
    expect(form).toEqual({ form: 'etcd snapshot', sealed: false });
    expect(meta.size).toBe(onDisk.length + 32);
    expect(state.subarray(0, -32).equals(onDisk)).toBe(true);
    expect(state.subarray(-32)).toEqual(sha256(onDisk));
  });

  test('from a stopped member become an archive, and a cluster with the same data', async () => {
    const store = newFolder();
    const { list } = volumeStore(store);
    const target = await Pods.of({ version, archive: { key: 'a.snap', env: list, volumeMounts: [], volumes: [] } });
    try {
      const path = join(store, 'a.snap');
      const converted = await archive('convert', join(pods.disk('e-0'), 'etcd'), path);
      expect(converted).toMatchObject({ status: 0, err: expect.stringContaining('member/snap/db has no checksum') });
      expect(JSON.parse((await archive('inspect', path)).out)).toMatchObject({
        ...fingerprint,
        engine: 'Etcd',
        takenFrom: 'etcd snapshot, without a checksum',
      });
      await target.form(1);
      const revision = etcdProfile.restoredRevision(fingerprint.revision);
      expect(await target.engine.fingerprint(target.endpoint('e-0'), revision)).toEqual({ ...fingerprint, revision });
      // The database file of a restored member is a valid snapshot too.
      await target.kill('e-0');
      const again = await found(readFileSync(join(target.disk('e-0'), 'etcd', 'member', 'snap', 'db')));
      expect(again.facts).toMatchObject({ ...fingerprint, revision });
    } finally {
      await target.close();
    }
  });

  test('can be read by verify and inspect, which also name the files beside them', async () => {
    const file = join(pods.folder, 'saved.db');
    expect(await archive('verify', file)).toMatchObject({
      status: 0,
      err: '',
      out: expect.stringContaining(
        `is good: etcd snapshot, ${fingerprint.keys} keys at revision ${fingerprint.revision}`,
      ),
    });
    expect(JSON.parse((await archive('inspect', file)).out)).toMatchObject({ ...fingerprint, sealed: true });
    const wal = join(pods.disk('e-0'), 'etcd/member/wal');
    for (const name of readdirSync(wal).filter((each) => each.endsWith('.wal')))
      expect(await archive('verify', join(wal, name))).toMatchObject({
        status: 1,
        err: expect.stringContaining('a log file of etcd'),
      });
    const [changed, cut] = [Buffer.from(saved), join(pods.folder, 'cut.db')];
    changed[saved.length >> 1]! ^= 1;
    for (const [bytes, words] of [
      [changed, 'is damaged'],
      [saved.subarray(0, saved.length >> 1), 'is cut'],
      [saved.subarray(0, 8192), 'is cut: it has 8192 bytes of'],
      [
        Buffer.from(onDisk.toString('latin1').replaceAll('meta', 'data'), 'latin1'),
        'no buckets of the names meta and key, but alarm, auth',
      ],
    ] as const) {
      writeFileSync(cut, bytes);
      expect(await archive('convert', cut, join(pods.folder, 'never'))).toMatchObject({
        status: 1,
        err: expect.stringContaining(words),
      });
    }
  });

  // The rest tests our reader, for which one version is enough.
  if (version !== newest) return;

  test('that are cut off or changed anywhere are refused, or their content is still found', async () => {
    const verdict = async (bytes: Uint8Array) => {
      const summary = await verifyAnyForm(Readable.from([bytes])).catch((error: unknown) => {
        if (error instanceof ArchiveError) return undefined;
        throw error;
      });
      return summary?.meta.raftsman as TakenFacts | undefined;
    };
    // The file has no seal, which would show any damage. Most bytes of a page belong to values, and the structure is at
    // its beginning.
    const places = fc.oneof(
      fc.nat(onDisk.length - 1),
      fc.tuple(fc.nat(onDisk.length >> 12), fc.nat(200)).map(([page, at]) => (page << 12) + at),
    );
    let refused = 0;
    await fc.assert(
      fc.property(fc.array(fc.tuple(places, fc.nat(255)), { minLength: 1, maxLength: 3 }), async (changes) => {
        const changed = Buffer.from(onDisk);
        for (const [at, value] of changes) if (at < changed.length) changed[at] = value;
        const facts = await verdict(changed);
        if (facts === undefined) refused += 1;
        else expect(facts.keys).toBeGreaterThan(0);
      }),
      { seed: 20261221, numRuns: 40 },
    );
    expect(refused).toBeGreaterThan(0);
    await fc.assert(
      fc.property(fc.nat(onDisk.length - 1), async (size) => {
        // The end of the file is not in use. A file that is cut there still has all keys.
        expect((await verdict(onDisk.subarray(0, size)))?.hash ?? fingerprint.hash).toBe(fingerprint.hash);
      }),
      { seed: 20261221, numRuns: 12 },
    );
  });
});

test('a file of etcd 3.4 has no term, but everything else', async () => {
  const etcd = await SecuredEtcd.start({ version: oldestEtcd, isSecure: false });
  try {
    for (const key of ['b', 'a', 'c']) await etcd.ctl('anybody', 'put', key, `value of ${key}`);
    await etcd.ctl('anybody', 'del', 'c');
    const path = join(etcd.folder, 'saved.db');
    await etcd.ctl('anybody', 'snapshot', 'save', path);
    const { facts, meta } = await found(readFileSync(path));
    expect(facts).toMatchObject(await etcd.engine.fingerprint({ url: etcd.urls[0]! }));
    expect([meta.term, facts.engineVersion]).toEqual([0n, '3.4.0']);
  } finally {
    await etcd.close();
  }
});
