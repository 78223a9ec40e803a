/** Tests the errors that stop a member at its start, each with one log line, and new clusters from an archive. */
import { copyFile, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll, afterEach, describe, expect, test } from '@jest/globals';
import { EmbeddedEngine } from '../../src/engines/embedded/embedded-engine.ts';
import { bytes, run, TestCluster, type TestMember } from './members.ts';
import { TestWatches } from './serve/watch/client.ts';

const engine = new EmbeddedEngine();
afterAll(() => engine.close());

const clusters: TestCluster[] = [];
afterEach(async () => {
  await Promise.all(clusters.splice(0).map((cluster) => cluster.end()));
});

async function newCluster(size: number, flags: readonly string[] = [], token?: string): Promise<TestCluster> {
  const cluster = await TestCluster.create(size, flags, token);
  clusters.push(cluster);
  return cluster;
}

/** Starts a member that must fail, and returns its exit status and last line. */
async function refusal(member: TestMember, ...more: string[]): Promise<{ code: number | null; line: string }> {
  const { code, stderr } = await run(['node', ...member.args, '--log-level=error', ...more]);
  const lines = stderr.trimEnd().split('\n');
  expect(lines).toHaveLength(1);
  return { code, line: lines[0]! };
}

describe('one line and a non-zero exit', () => {
  test('an unknown flag, a bad value and a missing value: exit 2', async () => {
    for (const [args, said] of [
      [['--no-such-flag'], /unknown flag --no-such-flag/],
      [['--heartbeat-interval=fast'], /--heartbeat-interval: "fast" is not a whole number/],
      [['--name'], /--name: needs a value/],
    ] as const) {
      const { code, stderr } = await run(['node', ...args]);
      expect([code, stderr.trimEnd().split('\n').length]).toEqual([2, 1]);
      expect(stderr).toMatch(said);
    }
  });

  test('the data directory of another member of the cluster', async () => {
    const cluster = await newCluster(3);
    await cluster.start();
    const [member, other] = cluster.members as [TestMember, TestMember];
    const joined = await cluster.grow(other);
    for (const one of cluster.members) await one.stop();
    for (const [owner, started] of [
      [other, member],
      [member, joined],
    ] as const) {
      const { code, line } = await refusal(started, `--data-dir=${owner.dataDir}`);
      expect([code, line]).toEqual([
        1,
        expect.stringMatching(/NODE_DATA_FOREIGN.* belongs to member .*: check --data-dir$/),
      ]);
      expect(line).toContain(`the flags name ${started.name} at ${started.peerUrl}`);
    }
  });

  test('a data directory of another cluster, from an early version that did not record the first members', async () => {
    const cluster = await newCluster(1);
    await cluster.start();
    const [member] = cluster.members as [TestMember];
    await member.stop();
    await rm(join(member.dataDir, 'member', 'genesis.json'));
    expect((await refusal(member, '--initial-cluster-token=another')).line).toMatch(
      /data directory .* belongs to member [0-9a-f]+ of cluster [0-9a-f]+, but the flags name member [0-9a-f]+ of cluster [0-9a-f]+: check/,
    );
    member.start();
    await member.ready();
  });

  test('GR-07 a data directory that another process uses', async () => {
    const cluster = await newCluster(1);
    await cluster.start();
    expect((await refusal(cluster.members[0]!)).line).toMatch(/is in use by another process/);
  });

  test('GR-05 an address that is in use, for members or for HTTP', async () => {
    const cluster = await newCluster(1);
    const server = createServer();
    const [member] = cluster.members as [TestMember];
    for (const [url, said] of [
      [member.httpUrl, /cannot listen for HTTP on .*EADDRINUSE/],
      [member.peerUrl, /cannot listen for members on .*EADDRINUSE/],
    ] as const) {
      await new Promise<void>((done) => server.listen(Number(new URL(url).port), '127.0.0.1', done));
      expect((await refusal(member)).line).toMatch(said);
      await new Promise((done) => server.close(done));
    }
  });

  test('an empty disk in a cluster that already exists, whatever the flag says of the cluster', async () => {
    const cluster = await newCluster(3);
    await cluster.start();
    const [lost] = cluster.members as [TestMember];
    await lost.client.put({ key: bytes('a'), value: bytes('1') });
    await lost.stop('SIGKILL');
    await rm(lost.dataDir, { recursive: true });
    const asked = await refusal(lost, '--initial-cluster-state=existing');
    expect(asked.line).toMatch(/member [0-9a-f]+ at .* has taken part in cluster .* data is gone/);
    const byMembers = await refusal(lost);
    expect(byMembers).toEqual({
      code: 1,
      line: expect.stringMatching(/member m[12] says that m0 has taken part .* data is gone/),
    });
    expect(await readdir(lost.dataDir)).not.toContain('member');
  });

  test('empty disks of a majority: the remaining member needs no quorum to see that they are lost, also with a long election timeout', async () => {
    const cluster = await newCluster(3);
    await cluster.start();
    const [left, ...lost] = cluster.members as [TestMember, ...TestMember[]];
    await left.client.put({ key: bytes('a'), value: bytes('1') });
    for (const member of lost) {
      await member.stop('SIGKILL');
      await rm(member.dataDir, { recursive: true });
    }
    const ends = await Promise.all(lost.map((member) => refusal(member, '--initial-cluster-state=existing')));
    for (const { line } of ends) expect(line).toMatch(/NODE_DATA_LOST: .* has taken part in cluster .* data is gone/);
  });

  test('RS-21 RA-18 GR-07 a damaged log, with file and offset', async () => {
    const cluster = await newCluster(1);
    await cluster.start();
    const [member] = cluster.members as [TestMember];
    for (let i = 0; i < 20; i++) await member.client.put({ key: bytes(`k${i}`), value: bytes('v') });
    await member.stop();
    const folder = join(member.dataDir, 'member', 'wal');
    const path = join(folder, (await readdir(folder))[0]!);
    const file = await readFile(path);
    file[file.indexOf('k10')]! ^= 1;
    await writeFile(path, file);
    expect((await refusal(member)).line).toMatch(
      /\.wal is damaged at offset \d+: a record does not match its checksum/,
    );
  });
});

describe('a new cluster from an archive', () => {
  test('NS-20 has every key unchanged, on every member, in its own configuration, and continues above all old revisions', async () => {
    const source = await newCluster(1);
    await source.start();
    const [from] = source.members as [TestMember];
    for (let i = 0; i < 100; i++) await from.client.put({ key: bytes(`key-${i % 40}`), value: bytes(`value-${i}`) });
    const archive = join(source.folder, 'archive.tar.gz');
    const saved = await run(['archive', 'save', '--endpoints', from.clientUrl, archive]);
    expect(saved).toMatchObject({ code: 0 });
    const { revision, ...held } = await engine.fingerprint({ url: from.clientUrl });
    const all = { key: bytes('key-'), rangeEnd: bytes('key.') };
    const before = await from.client.range(all);
    const restoredAt = revision + 1_000_000_000;

    const target = await newCluster(3, [], 'restored');
    await target.start(`--restore-archive=${archive}`, `--restore-revision=${restoredAt}`);
    const hashes = new Set<string>();
    for (const member of target.members) {
      expect(await engine.fingerprint({ url: member.clientUrl })).toEqual({ revision: restoredAt, ...held });
      expect((await member.client.range(all)).kvs).toEqual(before.kvs);
      // Clients of the old cluster learn that they have missed changes.
      for (const old of [2, revision, restoredAt - 1])
        await expect(member.client.range({ ...all, revision: old })).rejects.toMatchObject({ code: 'ETCD_COMPACTED' });
      const watches = new TestWatches(member.clientUrl);
      watches.create('key-1', { startRevision: revision + 1 });
      expect(await watches.next()).toMatchObject({ created: true });
      expect(await watches.next()).toMatchObject({ canceled: true, compactRevision: restoredAt });
      watches.close();
      hashes.add(JSON.stringify({ ...(await member.client.hashKv(restoredAt)), header: undefined }));
    }
    expect(hashes.size).toBe(1);
    const fresh = new TestWatches(target.members[1]!.clientUrl);
    fresh.create('new', { startRevision: restoredAt + 1 });
    await target.members[0]!.client.put({ key: bytes('new'), value: bytes('1') });
    expect(await fresh.events(1)).toEqual([{ type: 'put', key: 'new', value: '1', revision: restoredAt + 1 }]);
    fresh.close();
    expect((await target.members[1]!.client.range({ key: bytes('new') })).kvs[0]!.modRevision).toBe(restoredAt + 1);

    // A member that joins later starts empty, and gets the archive's state from the leader.
    const joined = await target.grow(target.members[0]!);
    expect((await joined.client.range({ key: bytes('key-'), rangeEnd: bytes('key.'), serializable: true })).count).toBe(
      40,
    );

    // A member that has data does not need the archive any more.
    await rm(archive);
    await target.members[2]!.stop();
    target.members[2]!.start(`--restore-archive=${archive}`);
    await target.members[2]!.ready();
  });

  test('NS-12 that is damaged, cut or missing leaves nothing behind', async () => {
    const source = await newCluster(1);
    await source.start();
    const [from] = source.members as [TestMember];
    for (let i = 0; i < 100; i++) await from.client.put({ key: bytes(`key-${i}`), value: bytes(`value-${i}`) });
    const good = join(source.folder, 'good.tar.gz');
    await run(['archive', 'save', '--endpoints', from.clientUrl, good]);
    const whole = await readFile(good);
    const bad = join(source.folder, 'bad.tar.gz');
    const target = await newCluster(1, [], 'restored');
    const [member] = target.members as [TestMember];
    for (const make of [
      () => writeFile(bad, whole.subarray(0, -8)),
      () => writeFile(bad, Buffer.concat([whole, Buffer.alloc(16)])),
      () =>
        writeFile(
          bad,
          whole.map((byte, i) => (i === whole.length >> 1 ? byte ^ 1 : byte)),
        ),
      () => rm(bad),
    ]) {
      await make();
      const { code, line } = await refusal(member, `--restore-archive=${bad}`);
      expect([code, line]).toEqual([1, expect.stringContaining(`cannot restore from ${bad}`)]);
      expect(await readdir(member.dataDir)).not.toContain('member');
    }
    await copyFile(good, bad);
    member.start(`--restore-archive=${bad}`);
    await member.ready();
    expect((await member.client.range({ key: bytes('key-99') })).count).toBe(1);
  });
});
