/**
 * What holds for members of every engine: a snapshot and the archived changes behind it give the state that the member
 * had.
 */

import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect } from '@jest/globals';
import * as fc from 'fast-check';
import { etcdTools } from '../../../../hack/kubernetes/go-build.ts';
import { type EtcdVersion, versions } from '../../../../hack/kubernetes/parts.ts';
import type { EngineType } from '../../../../src/api/engine.ts';
import type { ArchiveResult, MomentResult } from '../../../../src/archives/contract/job-result.ts';
import { piecesOf } from '../../../../src/archives/format/file.ts';
import { restoredRevision } from '../../../../src/archives/format/restored-revision.ts';
import { openHistory } from '../../../../src/archives/state/open-history.ts';
import { VolumeStore } from '../../../../src/archives/stores/volume/volume.ts';
import { digestKeys } from '../../../../src/engines/digest-member.ts';
import { profileOf } from '../../../../src/engines/register.ts';
import type { EtcdClient } from '../../../../src/etcd/client.ts';
import { methods } from '../../../../src/etcd/methods.ts';
import { restoreStore } from '../../../../src/member/mvcc/restore.ts';
import { Bucket } from '../../../archives/changes/archived-cluster.ts';
import { leaseSeconds, writeHistory } from '../../../archives/state/random-history.ts';
import { startEtcd } from '../../../compat/real-etcd.ts';
import { Pods } from '../../../engines/etcd/pods.ts';
import { patientClient } from '../../../etcd/client.ts';
import { TestCluster } from '../../../member/members.ts';
import { hashOf } from '../../../member/mvcc/operations.ts';
import { electionFlags, loneElections } from '../../../setup/elections.ts';
import { newFolder } from '../../../setup/folder.ts';
import { archive } from '../../archive/run.ts';
import { archivesPrefix, type Followed, follow } from '../followed-member.ts';
import { atRevision } from '../job-arguments.ts';

export interface RealMember {
  readonly engine: EngineType;
  /** Of the etcds that start with its data. */
  readonly version: EtcdVersion;
  readonly url: string;
  readonly client: EtcdClient;
  [Symbol.asyncDispose](): Promise<void>;
}

/** `more`: flags of an embedded member. */
export async function startMember(kind: 'Embedded' | EtcdVersion, ...more: string[]): Promise<RealMember> {
  if (kind !== 'Embedded') {
    const { url, client, stop } = await startEtcd({}, (await etcdTools(kind)).etcd);
    return { engine: 'Etcd', version: kind, url, client, [Symbol.asyncDispose]: stop };
  }
  const cluster = await TestCluster.create(1, electionFlags(loneElections));
  const end = () => cluster.end();
  await cluster.start(...more).catch(async (error: unknown) => {
    await end();
    throw error;
  });
  const { clientUrl: url, client } = cluster.members[0]!;
  return { engine: kind, version: versions.etcd, url, client, [Symbol.asyncDispose]: end };
}

const everything = { key: Buffer.of(0), rangeEnd: Buffer.of(0) };

/** In pages, so that an answer is never too large. */
export async function readKeys(client: EtcdClient, revision = 0) {
  const all = [];
  for (let { key } = everything; ;) {
    const { kvs, more } = await client.range({ ...everything, key, revision, limit: 20_000 });
    for (const one of kvs) all.push(JSON.stringify({ ...one, key: toText(one.key), value: toText(one.value) }));
    if (!more) return all;
    key = Buffer.concat([kvs.at(-1)!.key, Buffer.of(0)]);
  }
}

const toText = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1');

/** What a member says of its newest revision. */
export async function askMember(client: EtcdClient, revision: number) {
  const { hash, compactRevision } = await client.hashKv(revision);
  const fingerprint = await digestKeys(client, revision, () => ({ deadlineMs: 60_000 }));
  return { revision, history: { hash, compactRevision }, fingerprint, keys: await readKeys(client, revision) };
}
type Said = Awaited<ReturnType<typeof askMember>>;
type Found = ArchiveResult & MomentResult & Required<Pick<ArchiveResult, 'changes'>>;

const compactAbove = 1e9;

export async function findMoment({ job }: Followed, { revision, fingerprint }: Said): Promise<Found> {
  const { outcome } = await job({ verb: 'moment', prefix: archivesPrefix, moment: atRevision(revision), compactAbove });
  expect(outcome).toMatchObject({ ...fingerprint, changes: { folder: expect.any(String), count: expect.any(Number) } });
  return outcome as Found;
}

export async function fetchMoment({ job }: Followed, found: Found, engine: EngineType): Promise<string> {
  const { key, checksum, changes, revision } = found;
  const output = join(newFolder(), 'state');
  const flags = [`--key=${key}`, `--checksum=${checksum}`, `--changes=${changes.folder}`, `--until=${revision}`];
  const { outcome } = await job(
    'fetch',
    ...flags,
    `--compact-above=${compactAbove}`,
    `--engine=${engine}`,
    `--output=${output}`,
  );
  expect(outcome).toMatchObject({ key, revision, changes });
  return output;
}

export async function exportMoment({ folder }: Followed, ...flags: string[]): Promise<string> {
  const [file, source] = [join(newFolder(), 'db'), (await new Bucket().flags()).with(-1, folder)];
  expect(
    await archive('export', ...source, '--cluster=ns/demo', '--to', file, '--raise-revision=false', ...flags),
  ).toMatchObject({ status: 0 });
  return file;
}

/** An export can keep the history, so that HashKV covers each change since the member's last compaction. */
export async function expectSameHistory(member: RealMember, followed: Followed, found: Found, said: Said) {
  const { revision, history, keys } = said;
  const { compactRevision } = history;
  if (member.engine === 'Embedded') {
    const plan = { objects: [found.key], changes: { folder: found.changes.folder, until: revision } } as const;
    const opened = await openHistory(new VolumeStore(followed.folder), plan, { signal: new AbortController().signal });
    const { store } = await restoreStore(piecesOf(opened.file)).finally(opened.close);
    if (compactRevision > store.compactRevision) store.compact(compactRevision);
    while (store.sweep());
    expect(hashOf(store)).toMatchObject(history);
  }
  const tools = await etcdTools(member.version);
  const data = join(newFolder(), 'data');
  const peer = 'http://127.0.0.1:1';
  const flags = ['--name=real', `--initial-cluster=real=${peer}`, `--initial-advertise-peer-urls=${peer}`];
  const file = await exportMoment(followed, `--at=${revision}`, '--with-history');
  execFileSync(tools.etcdutl, ['snapshot', 'restore', file, `--data-dir=${data}`, ...flags], { stdio: 'ignore' });
  const { client, stop } = await startEtcd({ 'data-dir': data }, tools.etcd);
  try {
    if (compactRevision > (await client.hashKv()).compactRevision) await client.compact(compactRevision, true);
    expect(await client.hashKv()).toMatchObject({ ...history, header: { revision } });
    expect(await readKeys(client)).toEqual(keys);
  } finally {
    await stop();
  }
}

/** A new cluster of each engine begins with the moment, by the commands of its pods. */
export async function expectRestored({ version }: RealMember, followed: Followed, found: Found, said: Said) {
  const { key, checksum, changes, revision: until, recordsHash } = found;
  const expectData = async (client: EtcdClient, engine: EngineType) => {
    const revision = restoredRevision(until);
    const hash = profileOf(engine).raisedHash(recordsHash, revision);
    // An etcd compacts after it has started.
    await client.defragment();
    expect(await client.hashKv()).toMatchObject({ hash, header: { revision } });
    const keys = await readKeys(client);
    expect(keys).toEqual(said.keys);
    const named = new Set(keys.map((one) => (JSON.parse(one) as { lease: string }).lease));
    named.delete('0');
    const { leases } = await client.call(methods.leaseLeases, {});
    expect(new Set(leases.map(({ ID }) => ID))).toEqual(named);
    const granted = await Promise.all(
      leases.map(async ({ ID }) =>
        Number((await client.call(methods.leaseTimeToLive, { ID, keys: false })).grantedTTL),
      ),
    );
    // A lease may have ended before the follower asked for its time.
    for (const seconds of granted) expect([leaseSeconds, 60]).toContain(seconds);
    expect((await client.put({ key: Buffer.from('next') })).header?.revision).toBe(revision + 1);
    // An etcd takes these from its index, which it has built from the restored records.
    for (const { key, version, createRevision } of (await client.range({ ...everything, limit: 20 })).kvs) {
      await client.put({ key });
      expect((await client.range({ key })).kvs).toMatchObject([{ version: version + 1, createRevision }]);
    }
    return granted;
  };
  const file = await fetchMoment(followed, found, 'Embedded');
  await using embedded = await startMember(
    'Embedded',
    `--restore-archive=${file}`,
    `--restore-until=${until}`,
    `--restore-revision=${restoredRevision(until)}`,
  );
  const granted = await expectData(embedded.client, 'Embedded');

  const access = { env: followed.store.list, volumeMounts: [], volumes: [] };
  const pods = await Pods.of({ version, archive: { key, checksum, until, changes: changes.folder, ...access } });
  const client = patientClient({ endpoints: [pods.endpoint('e-0').url] });
  try {
    await pods.form(1);
    expect((await expectData(client, 'Etcd')).sort()).toEqual(granted.sort());
  } finally {
    client.close();
    await pods.close();
  }
  return granted;
}

interface Story {
  readonly seed: number;
  readonly steps: number;
  /** How many random revisions are rebuilt, beside the last one. */
  readonly moments: number;
}

/** A snapshot is taken after a quarter of the steps. The member compacts before that, and twice afterwards. */
export async function rebuildRandomHistory(member: RealMember, { seed, steps, moments }: Story): Promise<void> {
  const { client } = member;
  await using followed = await follow(member.engine, member.url);
  const savedAfter = steps >> 2;
  const compactAfter = [steps >> 3, steps >> 1, steps - (steps >> 2)];
  const random = await fc.sample(fc.noBias(fc.integer({ min: savedAfter + 10, max: steps })), {
    seed,
    numRuns: moments,
  });
  const said: Said[] = [];
  const onStep = async (done: number, revision: number) => {
    if (done === savedAfter) await followed.save('base');
    if (random.includes(done) || done === steps) said.push(await askMember(client, revision));
    if (compactAfter.includes(done) || done === steps) await followed.archived(revision);
  };
  await writeHistory(client, { seed, steps, compactAfter, onStep });
  await followed.stop();

  for (const each of said) {
    const found = await findMoment(followed, each);
    await expectSameHistory(member, followed, found, each);
    if (each === said.at(-1)) expect(await expectRestored(member, followed, found, each)).toContain(leaseSeconds);
  }
}
