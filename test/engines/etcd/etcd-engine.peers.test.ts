import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { versions } from '../../../hack/kubernetes/parts.ts';
import type { ArchiveResult } from '../../../src/archives/contract/job-result.ts';
import { verifyArchiveFile } from '../../../src/archives/format/file.ts';
import { EngineError } from '../../../src/base/engine-error.ts';
import { digestKeys } from '../../../src/engines/digest-member.ts';
import { EmbeddedEngine } from '../../../src/engines/embedded/embedded-engine.ts';
import type { MemberStatus } from '../../../src/engines/engine.ts';
import { etcdProfile } from '../../../src/engines/etcd/etcd-profile.ts';
import { snapshotArchive } from '../../../src/engines/snapshot-archive.ts';
import { methods } from '../../../src/etcd/methods.ts';
import { runArchive } from '../../../src/tools/archive/archive.ts';
import { runJob } from '../../../src/tools/jobs/job-command.ts';
import { collect, unpack, verdict } from '../../archives/format/samples.ts';
import { patientClient } from '../../etcd/client.ts';
import { etcdctl } from '../../etcd/etcdctl.ts';
import { startSingle } from '../../etcd/single.ts';
import { newFolder } from '../../setup/folder.ts';
import { until } from '../../setup/until.ts';
import { type Asked, parseOutcome, toArguments } from '../../tools/jobs/job-arguments.ts';
import { Pods, volumeStore } from './pods.ts';

const bytes = (text: string): Uint8Array => Buffer.from(text);
const all = (pods: Pods, names: readonly string[]) => names.map((name) => pods.endpoint(name));
const members = ['e-0', 'e-1', 'e-2'];

async function reason(promise: Promise<unknown>): Promise<unknown> {
  return promise.then(
    () => 'good',
    (error: unknown) => (error instanceof EngineError ? error.reason : error),
  );
}

/** Data of many kinds: keys that were replaced, deleted, compacted or bound to a lease, and large and binary values. */
async function fill(pods: Pods): Promise<void> {
  const client = patientClient({ endpoints: all(pods, members).map(({ url }) => url) });
  for (let at = 0; at < 300; at++)
    await client.put({ key: bytes(`k${at % 100}`), value: bytes(`value ${at}`.repeat(at)) });
  await client.put({ key: Uint8Array.of(0, 255, 10), value: new Uint8Array(1_000_000).fill(7) });
  await client.put({ key: bytes('empty'), value: new Uint8Array() });
  await client.deleteRange({ key: bytes('k1'), rangeEnd: bytes('k3') });
  const { header } = await client.put({ key: bytes('late'), value: bytes('1') });
  await client.compact(header!.revision - 5, true);
  await client.deleteRange({ key: bytes('late') });
  client.close();
}

describe('etcd as an engine', () => {
  let pods: Pods;
  beforeAll(async () => {
    pods = await Pods.of();
    await pods.form(3);
    await fill(pods);
  });
  afterAll(() => pods?.close());

  async function statusOf(name: string): Promise<MemberStatus> {
    return pods.engine.status(pods.endpoint(name));
  }

  /** Resolves when all members have applied what the leader has. */
  const settled = (): Promise<MemberStatus[]> =>
    until('all members to have the same revision and a leader', async () => {
      const found = await Promise.all(members.map(statusOf));
      return (
        new Set(found.map(({ revision }) => revision)).size === 1 && found.every(({ leaderId }) => leaderId) && found
      );
    });

  test('each member reports its ID, its member list and its data', async () => {
    const found = await settled();
    expect(found.map(({ name }) => name)).toEqual(members);
    expect(new Set(found.map(({ clusterId, leaderId }) => `${clusterId} ${leaderId}`)).size).toBe(1);
    for (const each of found) {
      expect(each).toMatchObject({ version: versions.etcd, isLearner: false, alarms: [], errors: [] });
      expect(each.members.map(({ name }) => name).sort()).toEqual(members);
      expect(each.sizeInUseBytes).toBeLessThanOrEqual(each.sizeBytes);
    }
  });

  test('a snapshot counts the keys that have a lease', async () => {
    const endpoint = pods.endpoint('e-0');
    const client = patientClient({ endpoints: [endpoint.url] });
    const { ID: lease } = await client.call(methods.leaseGrant, { ID: '0', TTL: 3600 });
    await client.put({ key: bytes('lock'), lease });
    const archive = await snapshotArchive(pods.engine, [endpoint], { cluster: 'e' });
    await collect(archive.chunks);
    await client.call(methods.leaseRevoke, { ID: lease });
    client.close();
    expect(archive.summary().meta.raftsman).toMatchObject({ leasedKeys: 1 });
  });

  const statusOfFile = (file: string) =>
    JSON.parse(execFileSync(pods.tools.etcdutl, ['snapshot', 'status', file, '-w', 'json'], { encoding: 'utf8' })) as {
      readonly revision: number;
      readonly totalKey: number;
      readonly hash: number;
    };

  test('the snapshot is the file that etcdctl saves, with the facts that etcdutl finds', async () => {
    await settled();
    const file = join(pods.folder, 'oracle.db');
    const { url } = pods.endpoint('e-0');
    await etcdctl(pods.tools.etcdctl, url, ['snapshot', 'save', file]);
    const oracle = statusOfFile(file);
    const spooled: number[] = [];
    const snapshot = await pods.engine.openSnapshot(all(pods, members), {
      spoolFolder: pods.folder,
      onSpooled: (at) => spooled.push(at),
    });
    const status = await statusOf('e-0');
    expect(snapshot.facts).toMatchObject({
      index: status.appliedIndex,
      term: status.term,
      revision: oracle.revision,
      clusterId: status.clusterId,
      engineVersion: versions.etcd,
    });
    expect(snapshot.facts.revision).toBe(status.revision);
    expect(new Set(snapshot.facts.configuration)).toEqual(
      new Set(status.members.map(({ id, peerUrls }) => ({ id, address: peerUrls[0], suffrage: 'voter' }))),
    );
    expect(spooled.at(-1)).toBe(snapshot.sizeBytes);
    // Two snapshots of the same data differ only in the number of etcd's last transaction, which etcdutl does not show.
    const own = join(pods.folder, 'own.db');
    writeFileSync(own, await collect(snapshot.chunks));
    expect(statSync(own).size).toBe(statSync(file).size);
    expect(statusOfFile(own)).toEqual(oracle);
  });

  test('a snapshot that is aborted at any point leaves no file', async () => {
    const [endpoint] = all(pods, members);
    const spoolFolder = mkdtempSync(join(pods.folder, 'spool-'));
    const abort = new AbortController();
    const { signal } = abort;
    const given = { signal, spoolFolder, onSpooled: () => abort.abort() };
    expect(await verdict(pods.engine.openSnapshot([endpoint!], given))).not.toBe('good');
    expect(await verdict(pods.engine.fingerprint(endpoint!, undefined, { signal }))).toBe('ENGINE_UNAVAILABLE');
    const later = new AbortController();
    const snapshot = await pods.engine.openSnapshot([endpoint!], { signal: later.signal, spoolFolder });
    later.abort();
    expect(await verdict(collect(snapshot.chunks))).not.toBe('good');
    snapshot.close();
    expect(readdirSync(spoolFolder)).toEqual([]);
  });

  test('a fingerprint is equal on all members at one revision, and depends on every part of a record', async () => {
    const [first] = await settled();
    const at = first!.revision;
    const found = await Promise.all(members.map((name) => pods.engine.fingerprint(pods.endpoint(name), at)));
    expect(new Set(found.map(({ hash }) => hash)).size).toBe(1);
    // k0 to k99 without k1, k10 to k19, k2 and k20 to k29, and also the binary key and the empty value.
    expect(found[0]).toMatchObject({ revision: at, keys: 80 });
    const client = patientClient({ endpoints: [pods.endpoint('e-1').url] });
    const { kvs } = await client.range({ key: bytes('k5') });
    await client.put({ key: bytes('k5'), value: kvs[0]!.value });
    client.close();
    await settled();
    const later = await pods.engine.fingerprint(pods.endpoint('e-1'));
    expect(later).toMatchObject({ revision: at + 1, keys: 80 });
    expect(later.hash).not.toBe(found[0]!.hash);
    expect(await pods.engine.fingerprint(pods.endpoint('e-2'), at)).toEqual(found[0]);
    expect(await verdict(pods.engine.fingerprint(pods.endpoint('e-0'), 3))).toBe('ENGINE_REVISION_UNAVAILABLE');
    expect(await verdict(pods.engine.fingerprint(pods.endpoint('e-0'), at + 99))).toBe('ENGINE_REVISION_UNAVAILABLE');
  });

  test('a fingerprint does not depend on how many keys are read at a time', async () => {
    const [{ revision }] = (await settled()) as [MemberStatus];
    const { url } = pods.endpoint('e-0');
    const whole = await pods.engine.fingerprint({ url }, revision);
    const client = patientClient({ endpoints: [url] });
    for (const maxValues of [1, 3, 79, 80, 81]) {
      expect(await digestKeys(client, revision, () => ({}), { maxValues })).toEqual(whole);
    }
    client.close();
  });

  test('a stopped member that keeps its port is distinguished from one that has ended', async () => {
    const [first] = await settled();
    const name = members.find((each) => each !== first!.members.find(({ id }) => id === first!.leaderId)?.name)!;
    await pods.freeze(name);
    try {
      expect(await reason(pods.engine.status(pods.endpoint(name), { timeoutMs: 800 }))).toBe('timeout');
    } finally {
      process.kill(pods.pid(name), 'SIGCONT');
    }
    await pods.kill(name);
    expect(await reason(pods.engine.status(pods.endpoint(name), { timeoutMs: 800 }))).toBe('refused');
    await pods.start(name);
    await pods.ready(name);
  });

  test('a learner joins with an empty disk, becomes a voter when it has caught up, leads, and leaves', async () => {
    const { engine } = pods;
    const others = all(pods, members);
    pods.config['initial-cluster-state'] = 'existing';
    expect(await pods.prepare('e-3')).toMatchObject({ status: 1, container: 'prepare' });
    const peerUrls = [pods.peerUrl('e-3')];
    // etcd accepts no new member until all members have been connected for five seconds.
    const added = await patiently(() => engine.addMember(others, { peerUrls, learner: true }));
    expect(added).toMatchObject({ name: '', peerUrls, isLearner: true });
    expect(await verdict(engine.addMember(others, { peerUrls, learner: true }))).toBe('ENGINE_MEMBER_EXISTS');
    pods.config['initial-cluster'] += `,e-3=${peerUrls[0]}`;
    pods.config['joining'] = 'e-3';
    expect(await verdict(engine.promoteMember(others, added.id))).toBe('ENGINE_LEARNER_BEHIND');
    await pods.start('e-3');
    await patiently(async () => {
      expect(await statusOf('e-3')).toMatchObject({ memberId: added.id, isLearner: true, members: [] });
    });
    await patiently(() => engine.promoteMember(others, added.id));
    expect(await verdict(engine.promoteMember(others, added.id))).toBe('ENGINE_NOT_LEARNER');
    await pods.ready('e-3');
    const list = await engine.members(others);
    const leaderOf = async () => list.find(({ id }) => id === leaderId)!.name;
    const { leaderId } = await statusOf('e-3');
    const leader = await leaderOf();
    const follower = members.find((name) => name !== leader)!;
    expect(await verdict(engine.moveLeader(pods.endpoint(follower), added.id))).toBe('ENGINE_NOT_LEADER');
    await engine.moveLeader(pods.endpoint(leader), added.id);
    expect((await statusOf('e-3')).leaderId).toBe(added.id);
    const { id } = list.find(({ name }) => name === leader)!;
    await engine.moveLeader(pods.endpoint('e-3'), id);
    await engine.removeMember(others, added.id);
    expect(await verdict(engine.removeMember(others, added.id))).toBe('ENGINE_MEMBER_NOT_FOUND');
    expect((await engine.members(others)).map(({ name }) => name).sort()).toEqual(members);
    await pods.kill('e-3');
    await pods.start('e-3');
    // etcd ends by itself. Its exit status is 0 if it knows that it was removed, so the operator cannot rely on its
    // last log line.
    expect([0, 1]).toContain(await pods.ended('e-3'));
  });

  describe('an archive of it', () => {
    let store: string;
    let saved: ArchiveResult;
    const job = async (...asked: Asked) => {
      const argv = toArguments(...asked);
      const log = join(store, 'termination.json');
      const env = { ...volumeStore(store).env, RAFTSMAN_TERMINATION_LOG: log, RAFTSMAN_PROGRESS_PORT: '0' };
      const quiet = { stdout: () => {}, stderr: () => {} };
      const status = await runJob(argv, env, quiet);
      return { status, outcome: parseOutcome(argv[0], readFileSync(log, 'utf8')) };
    };
    beforeAll(async () => {
      store = newFolder();
      const urls = all(pods, members).map(({ url }) => url);
      const { status, outcome } = await job({ verb: 'save', endpoints: urls, engine: 'Etcd', key: 'a.snap' });
      expect(status).toBe(0);
      saved = outcome as ArchiveResult;
    });

    test('can also be made by the archive command', async () => {
      const file = join(store, 'by-hand.snap');
      const say = { stdout: (text: string) => said.push(text), stderr: (text: string) => said.push(text) };
      const said: string[] = [];
      const flags = ['--engine=Etcd', `--endpoints=${pods.endpoint('e-2').url}`];
      expect(await runArchive(['save', ...flags, file], { ...say, env: {} })).toBe(0);
      expect(said.join()).toContain(`${saved.keys} keys at revision ${saved.revision}`);
      const { meta } = await verifyArchiveFile(file);
      expect(meta.raftsman).toMatchObject({ engine: 'Etcd', keys: saved.keys, hash: saved.hash });
    });

    test('says what it contains, also for a restore into a cluster of the embedded engine', async () => {
      const { revision } = await statusOf('e-0');
      expect(saved).toMatchObject({ engine: 'Etcd', engineVersion: versions.etcd, revision, keys: 80 });
      const { meta } = await verifyArchiveFile(join(store, 'a.snap'));
      expect(meta.configuration.servers).toHaveLength(3);
      execFileSync('tar', ['-x', '-C', store, 'state.bin'], {
        input: await unpack(readFileSync(join(store, 'a.snap'))),
      });
      expect(statusOfFile(join(store, 'state.bin'))).toMatchObject({ revision });
      expect(await job({ verb: 'verify', key: 'a.snap', engine: 'Etcd' })).toEqual({ status: 0, outcome: saved });
      expect(await job({ verb: 'verify', key: 'a.snap', engine: 'Embedded' })).toEqual({ status: 0, outcome: saved });
    });

    test('of an embedded cluster becomes a cluster of etcd', async () => {
      const single = await startSingle();
      expect(await job({ verb: 'save', endpoints: [single.url], key: 'e.snap' })).toMatchObject({ status: 0 });
      await single.close();
      const target = await Pods.of({
        archive: { key: 'e.snap', env: volumeStore(store).list, volumeMounts: [], volumes: [] },
      });
      try {
        target.config['initial-cluster'] = `e-0=${target.peerUrl('e-0')}`;
        expect(await target.prepare('e-0')).toMatchObject({ status: 0, container: 'prepare' });
      } finally {
        await target.close();
      }
    });

    test('becomes three members with exactly its data, which never start with less', async () => {
      const target = await Pods.of({
        archive: {
          key: 'a.snap',
          checksum: saved.checksum,
          env: volumeStore(store).list,
          volumeMounts: [],
          volumes: [],
        },
      });
      try {
        await target.form(3);
        const at = etcdProfile.restoredRevision(saved.revision!);
        for (const name of members) {
          const { keys, hash } = await target.engine.fingerprint(target.endpoint(name), at);
          expect({ keys, hash }).toEqual({ keys: saved.keys, hash: saved.hash });
          expect((await target.engine.status(target.endpoint(name))).revision).toBe(at);
          // etcd reports all revisions of the archive's cluster as compacted, so no client continues to read or watch
          // from one of them.
          const client = patientClient({ endpoints: [target.endpoint(name).url] });
          for (const revision of [saved.revision!, at - 1])
            expect(await verdict(client.range({ key: bytes('k5'), revision }))).toBe('ETCD_COMPACTED');
          client.close();
        }
        // If a pod is replaced before the cluster is known to have formed, its member keeps its data.
        const client = patientClient({ endpoints: [target.endpoint('e-0').url] });
        await client.put({ key: bytes('new'), value: bytes('1') });
        await target.kill('e-1');
        await target.start('e-1');
        await target.ready('e-1');
        // If a node restarts after that, its member neither fetches the archive nor restores it.
        target.config['initial-cluster-state'] = 'existing';
        rmSync(join(store, 'a.snap'));
        await target.kill('e-1');
        await target.start('e-1');
        await target.ready('e-1');
        const { kvs } = await client.range({ key: bytes('new') });
        expect(Buffer.from(kvs[0]!.value).toString()).toBe('1');
        client.close();
        await target.kill('e-1');
        rmSync(target.disk('e-1'), { recursive: true });
        const lost = await target.prepare('e-1');
        expect(lost).toMatchObject({ status: 1, container: 'prepare' });
        expect(etcdProfile.crash(lost.output)).toMatchObject({
          verdict: 'lost',
          text: expect.stringMatching(/^ETCD_DATA_LOST: the disk of e-1 holds no data/),
        });
      } finally {
        await target.close();
      }
    });
  });

  test('is no snapshot for the embedded engine', async () => {
    const engine = new EmbeddedEngine();
    expect(await verdict(engine.openSnapshot(all(pods, members)))).toBe('ENGINE_MISTAKEN');
    engine.close();
  });
});

/** etcd refuses some changes of members until all have been connected for a while. */
const patiently = async <T>(action: () => Promise<T>): Promise<T> =>
  (await until(async () => [await action()] as const))[0];
