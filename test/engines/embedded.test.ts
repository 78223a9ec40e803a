import { createServer } from 'node:net';
import { afterAll, beforeAll, describe, expect, jest, test } from '@jest/globals';
import { verifyArchive } from '../../src/archives/format/verify.ts';
import { version } from '../../src/base/version.ts';
import { digestKeys } from '../../src/engines/digest-member.ts';
import { EmbeddedEngine } from '../../src/engines/embedded/embedded-engine.ts';
import { parseEndpoints } from '../../src/engines/endpoints.ts';
import { EtcdEngine } from '../../src/engines/etcd/etcd-engine.ts';
import { openMemberState } from '../../src/engines/member-state.ts';
import { openEngine } from '../../src/engines/register.ts';
import { snapshotArchive } from '../../src/engines/snapshot-archive.ts';
import type { EtcdClient } from '../../src/etcd/client.ts';
import { etcdError } from '../../src/etcd/errors.ts';
import { Tracker } from '../../src/tools/jobs/job-report.ts';
import { collect, verdict } from '../archives/format/samples.ts';
import { patientClient } from '../etcd/client.ts';
import { type Single, startSingle } from '../etcd/single.ts';
import { newFolder } from '../setup/folder.ts';

let member: Single;
let client: EtcdClient;
const engine = new EmbeddedEngine();
const bytes = (text: string): Uint8Array => Buffer.from(text);

beforeAll(async () => {
  member = await startSingle();
  client = patientClient({ endpoints: [member.url] });
  for (let at = 0; at < 20; at++) await client.put({ key: bytes(`key-${at}`), value: bytes(`value ${at}`.repeat(at)) });
  await client.deleteRange({ key: bytes('key-3') });
});
afterAll(async () => {
  engine.close();
  client.close();
  await member.close();
});

/** A port that no process listens on. */
async function closedPort(): Promise<number> {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as { port: number };
  await new Promise((resolve) => server.close(resolve));
  return port;
}

test('a user who takes an embedded member for an etcd is told so', async () => {
  const etcd = new EtcdEngine();
  await expect(etcd.users.rolesOf({ url: member.url })).rejects.toMatchObject({
    code: 'ENGINE_MISTAKEN',
    message: expect.stringMatching(/is a node of Raftsman, not an etcd: set spec\.external\.engine to Embedded/),
  });
  etcd.close();
});

describe('the embedded engine', () => {
  test('gets its status from the member itself, with IDs in hexadecimal', async () => {
    const status = await engine.status({ url: member.url });
    expect(status).toMatchObject({
      memberId: '8e9e05c52164694d',
      clusterId: 'cdf818194e3a8c32',
      revision: 22,
      isLearner: false,
    });
    expect(status.appliedIndex).toBeGreaterThan(0);
    expect(status.version).toMatch(/^\d+\.\d+\.\d+/);
    const members = await engine.members([{ url: member.url }]);
    expect(members.map(({ id }) => id)).toEqual(['8e9e05c52164694d']);
  });

  test('asks a member for its list again only after the member has applied something', async () => {
    const other = await startSingle();
    try {
      const membersNow = async () => (await engine.status({ url: other.url })).members;
      const first = await membersNow();
      expect(first).toMatchObject([{ name: '', clientUrls: [] }]);
      expect(await membersNow()).toBe(first);
      const { memberId } = other.driver;
      await other.keyValues.publish(other.driver, { memberId, name: 'm0', clientUrls: ['http://127.0.0.1:2379'] });
      expect(await membersNow()).toMatchObject([{ name: 'm0', clientUrls: ['http://127.0.0.1:2379'] }]);
    } finally {
      await other.close();
    }
  });

  test('takes a fingerprint at the present revision or an older one, which changes with the data', async () => {
    const now = await engine.fingerprint({ url: member.url });
    expect(now).toMatchObject({ revision: 22, keys: 19 });
    expect(now.hash).toMatch(/^[0-9a-f]{64}$/);
    expect(await engine.fingerprint({ url: member.url }, 22)).toEqual(now);
    const older = await engine.fingerprint({ url: member.url }, 21);
    expect(older).toMatchObject({ revision: 21, keys: 20 });
    expect(older.hash).not.toBe(now.hash);
  });

  test('refuses a revision that does not exist yet, with a message that names it', async () => {
    expect(await verdict(engine.fingerprint({ url: member.url }, 10_000))).toBe('ENGINE_REVISION_UNAVAILABLE');
  });

  test('takes a snapshot with its facts, its size and its bytes from the first endpoint that answers', async () => {
    const dead = { url: `http://127.0.0.1:${await closedPort()}` };
    const snapshot = await engine.openSnapshot([dead, { url: member.url }]);
    expect(snapshot.endpoint).toEqual({ url: member.url });
    expect(snapshot.facts).toMatchObject({ revision: 22, clusterId: 'cdf818194e3a8c32' });
    expect((await collect(snapshot.chunks)).length).toBe(snapshot.sizeBytes);
    expect(snapshot.sizeBytes % 512).toBe(32);
    snapshot.close();
  });

  test('takes the same fingerprint as by reading every key', async () => {
    for (const revision of [15, 22]) {
      const read = await digestKeys(client, revision, () => ({}));
      expect(await engine.fingerprint({ url: member.url }, revision)).toEqual(read);
      expect(read.keys).toBeGreaterThan(10);
    }
  });

  test('tells when an archive waits for its hash', async () => {
    const told = new Set<string>();
    const options = { onHashing: () => told.add('hashing'), onProgress: () => told.add('saving') };
    const archive = await snapshotArchive(engine, [{ url: member.url }], { cluster: '', now: new Date(), ...options });
    await collect(archive.chunks);
    expect([...told]).toEqual(['hashing', 'saving']);
  });

  test.each([
    [2 ** 20, 10],
    [5 * 2 ** 30, 35],
  ])('gives the hash of %i bytes %i minutes', async (sizeBytes, minutes) => {
    const snapshot = await engine.openSnapshot([{ url: member.url }]);
    const hashing = jest.spyOn(snapshot, 'fingerprint');
    jest.spyOn(engine, 'openSnapshot').mockResolvedValueOnce({ ...snapshot, sizeBytes });
    (await snapshotArchive(engine, [{ url: member.url }], { cluster: '', now: new Date() })).close();
    expect(hashing).toHaveBeenCalledWith({
      timeoutMs: minutes * 60_000,
      onHashed: expect.any(Function),
      onLeased: expect.any(Function),
    });
  });

  test('shows progress while its state is read, and while that is hashed', async () => {
    const tracker = new Tracker();
    const { history, close } = await openMemberState(engine, [{ url: member.url }], { onSpooled: tracker.onRead });
    expect(tracker.progress.percent).toBe(50);
    await history.fingerprint(history.newest, { folder: newFolder(), onHashed: tracker.onHashed }).finally(close);
    expect(tracker.progress.percent).toBeGreaterThan(70);
  });

  test('makes an archive from the snapshot and its fingerprint', async () => {
    const now = new Date('2026-05-06T07:08:09.123Z');
    const archive = await snapshotArchive(engine, [{ url: member.url }], { cluster: 'demo', now });
    const state: Uint8Array[] = [];
    const { meta } = await verifyArchive(archive.chunks, {
      onState: (chunk) => void state.push(Uint8Array.from(chunk)),
    });
    archive.close();
    const fingerprint = await engine.fingerprint({ url: member.url }, 22);
    expect(meta.raftsman).toEqual({
      engine: 'Embedded',
      engineVersion: version,
      clusterId: 'cdf818194e3a8c32',
      cluster: 'demo',
      ...fingerprint,
      recordsHash: (await member.keyValues.hashKeys(22, { withRecordsHash: true })).recordsHash,
      createdAt: '2026-05-06T07:08:09.123Z',
      memberId: '8e9e05c52164694d',
      compactedRevision: 1,
    });
    expect(meta.id).toBe(`${meta.term}-${meta.index}-${now.getTime()}`);
    expect(Buffer.concat(state).length).toBe(meta.size);
    expect(archive.summary().meta.size).toBe(meta.size);
  });

  test('ends the snapshot after an abort', async () => {
    const abort = new AbortController();
    const snapshot = await engine.openSnapshot([{ url: member.url }], { signal: abort.signal });
    abort.abort();
    expect(await verdict(collect(snapshot.chunks))).not.toBe('good');
  });

  test('tests with an unchanged write whether writes are accepted, and is refused when they are not', async () => {
    const small = await startSingle({ quotaBytes: 1_000 });
    const endpoint = { url: small.url };
    const writer = patientClient({ endpoints: [small.url] });
    try {
      const before = await engine.status(endpoint);
      await engine.proveWrite([endpoint]);
      expect(await engine.status(endpoint)).toMatchObject({ revision: before.revision, alarms: [] });
      expect(await engine.fingerprint(endpoint)).toMatchObject({ keys: 0 });
      small.refuse = etcdError('ETCD_NO_LEADER');
      await expect(engine.proveWrite([endpoint])).rejects.toMatchObject({
        code: 'ENGINE_UNAVAILABLE',
        reason: 'noLeader',
      });
      small.refuse = undefined;
      await writer.put({ key: bytes('k'), value: Buffer.alloc(740) });
      await expect(engine.proveWrite([endpoint])).rejects.toMatchObject({
        code: 'ENGINE_REFUSED',
        message: expect.stringContaining('database space exceeded'),
      });
      expect((await engine.status(endpoint)).alarms).toMatchObject([{ type: 'NoSpace' }]);
    } finally {
      writer.close();
      await small.close();
    }
  });

  test('refuses a downgrade with the reason', async () => {
    expect(await verdict(engine.downgrade([{ url: member.url }], 'enable', '3.5'))).toBe('ENGINE_REFUSED');
  });

  test('reports members that do not answer, missing endpoints and unknown engines', async () => {
    const url = `http://127.0.0.1:${await closedPort()}`;
    expect(await verdict(engine.status({ url }, { timeoutMs: 500 }))).toBe('ENGINE_UNAVAILABLE');
    expect(await verdict(engine.openSnapshot([{ url }]))).toBe('ENGINE_UNAVAILABLE');
    expect(await verdict(engine.status({ url: 'nonsense' }))).toBe('ENGINE_ENDPOINT_INVALID');
    expect(() => openEngine('Etcetera')).toThrow('unknown engine "Etcetera": use Embedded, Etcd');
  });

  test('accepts the same endpoints as etcdctl', () => {
    expect(parseEndpoints('http://a:1, b:2')).toEqual([{ url: 'http://a:1' }, { url: 'http://b:2' }]);
    for (const wrong of ['', ',', 'ftp://a', 'http://']) {
      expect(() => parseEndpoints(wrong)).toThrow('is not an endpoint');
    }
  });
});
