/**
 * What holds for the locks and elections of `etcdctl` when other data replace a cluster's, with members of every
 * engine.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from '@jest/globals';
import { etcdTools } from '../../hack/kubernetes/go-build.ts';
import { versions } from '../../hack/kubernetes/parts.ts';
import { type LineageOrigin, type RestoreRules, raisedAbove } from '../../src/base/lineage.ts';
import type { Endpoint } from '../../src/engines/engine.ts';
import type { EtcdClient } from '../../src/etcd/client.ts';
import { methods } from '../../src/etcd/methods.ts';
import { runJob } from '../../src/tools/jobs/job-command.ts';
import { patientClient } from '../etcd/client.ts';
import { patientFlags } from '../etcd/etcdctl.ts';
import { bytes, textOf } from '../member/members.ts';
import { newFolder } from '../setup/folder.ts';
import { until } from '../setup/until.ts';
import { toArguments } from '../tools/jobs/job-arguments.ts';
import { volumeStore } from './etcd/pods.ts';
import { begin, type Members, shut } from './lineages.ts';

/** As long as the lease of `etcdctl elect`: it outlasts the members' restart, so only the restore can end it. */
const seconds = 60;

/** An `etcdctl` that waits for a lock or an election, and then holds it. */
interface Holder {
  /** Resolves to the id of its lease once it holds. */
  holds(): Promise<string>;
  /** Resolves once it has been told that it holds no longer. */
  isTold(): Promise<unknown>;
}

export class LockedCluster {
  readonly #members: Members;
  readonly #client: EtcdClient;
  readonly #children: ChildProcess[] = [];
  /** The lineage of the members' data, and the revision at which each earlier one ended. */
  lineage = 1;
  readonly ends = new Map<number, number>();

  constructor(members: Members) {
    this.#members = members;
    this.#client = patientClient({ endpoints: this.#endpoints.map(({ url }) => url) });
  }

  get #endpoints() {
    return this.#members.names.map((name) => this.#members.endpoint(name));
  }

  async etcdctl(...words: readonly string[]): Promise<Holder> {
    const { etcdctl } = await etcdTools(versions.etcd);
    const endpoints = `--endpoints=${this.#endpoints.map(({ url }) => url).join()}`;
    const child = spawn(etcdctl, [endpoints, ...patientFlags, ...words], { env: {} });
    this.#children.push(child);
    let output = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk: Buffer) => (output += chunk));
    return {
      holds: async () =>
        String(BigInt(`0x${await until(`${words.join(' ')} holds`, async () => /^\w+\/(\w+)$/m.exec(output)?.[1])}`)),
      isTold: () => until(`${words.join(' ')} is told`, async () => output.includes('session expired')),
    };
  }

  lock = (name: string): Promise<Holder> => this.etcdctl('lock', `--ttl=${seconds}`, name);

  async grant(TTL = 3_600): Promise<string> {
    return (await this.#client.call(methods.leaseGrant, { ID: '0', TTL })).ID;
  }

  /** Resolves to the revision. */
  async put(key: string, lease = '0'): Promise<number> {
    return (await this.#client.put({ key: bytes(key), lease })).header!.revision;
  }

  async revoke(ID: string): Promise<void> {
    await this.#client.call(methods.leaseRevoke, { ID });
  }

  async delete(key: string): Promise<void> {
    await this.#client.deleteRange({ key: bytes(key) });
  }

  async keys(prefix: string): Promise<string[]> {
    const { kvs } = await this.#client.range({ key: bytes(`${prefix}/`), rangeEnd: bytes(`${prefix}0`) });
    return kvs.map(({ key }) => textOf(key));
  }

  /** Whether each of these leases lives. */
  live(...ids: readonly string[]): Promise<boolean[]> {
    return Promise.all(
      ids.map(async (ID) => (await this.#client.call(methods.leaseTimeToLive, { ID, keys: false })).TTL >= 0),
    );
  }

  /** Saves a snapshot that members can fetch. */
  async save(): Promise<LineageOrigin & { readonly archive: object }> {
    const store = newFolder();
    const { env, list } = volumeStore(store);
    const job = { ...env, RAFTSMAN_TERMINATION_LOG: join(store, 'termination.json'), RAFTSMAN_PROGRESS_PORT: '0' };
    const key = `${this.lineage}.snap`;
    const save = toArguments({
      verb: 'save',
      endpoints: [this.#endpoints[0]!.url],
      engine: this.#members.engine.type,
      key,
    });
    // The member that sends the snapshot has applied all writes.
    const first = patientClient({ endpoints: [this.#endpoints[0]!.url] });
    await first.range({ key: bytes('any') }).finally(() => first.close());
    expect(await runJob(save, job, { stdout: () => {}, stderr: () => {} })).toBe(0);
    this.#members.archive = { key, env: list, volumeMounts: [], volumes: [] };
    return { archive: { key } };
  }

  /** The members begin the next lineage, and keep clients out. Resolves to its first revision. */
  async replace(origin: LineageOrigin, rules: RestoreRules = {}): Promise<number> {
    const last = await shut(this.#members);
    this.ends.set(this.lineage, last);
    const lineage = { number: ++this.lineage, revision: raisedAbove(last, last), members: this.#members.names, origin };
    await begin(this.#members, this.#client, { ...lineage, ...rules });
    return lineage.revision;
  }

  /** How many different things the members report of the leases that they have spared. */
  async countSparings(): Promise<number> {
    const reports = await Promise.all(this.#members.names.map((name) => this.#members.volume(name)));
    return new Set(reports.map((report) => report!.spared)).size;
  }

  /** Writes once, and compares the hashes of the members at that revision. */
  async expectEqual(): Promise<void> {
    const revision = await this.put('compared');
    const hashOf = (endpoint: Endpoint) => until('a hash', () => this.#members.engine.recordsHash(endpoint, revision));
    const hashes = await Promise.all(this.#endpoints.map(hashOf));
    expect(hashes).toEqual(hashes.map(() => hashes[0]));
  }

  /** The first member finds its present data damaged at its next start. */
  damageFirst(): void {
    const members = this.#members;
    const { start, names, data } = members;
    members.start = (name) => {
      if (name !== names[0]) return start(name);
      members.start = start;
      const files = readdirSync(join(members.disk(name), data), { recursive: true, withFileTypes: true });
      for (const { parentPath, name: file } of files.filter((each) => each.isFile() && /snap/.test(each.parentPath)))
        writeFileSync(join(parentPath, file), 'damaged');
      return start(name);
    };
  }

  /** Afterwards no member has a lease that only marks another one. */
  async open(): Promise<void> {
    await until('clients are let in', () => this.#members.engine.open(this.#endpoints).then(() => true));
    for (const { url } of this.#endpoints) {
      const client = patientClient({ endpoints: [url] });
      await client.range({ key: bytes('any') });
      const { leases } = await client.call(methods.leaseLeases, {});
      const told = await Promise.all(leases.map(({ ID }) => client.call(methods.leaseTimeToLive, { ID, keys: false })));
      client.close();
      expect(told.filter(({ grantedTTL }) => grantedTTL > 3_600)).toEqual([]);
    }
  }

  close(): void {
    for (const child of this.#children) child.kill('SIGKILL');
    this.#client.close();
  }
}

/** The members go back to a moment of their own history, and the restore is undone. */
export async function endLocksAtMoment(cluster: LockedCluster): Promise<void> {
  const steady = await (await cluster.lock('steady')).holds();
  const former = await cluster.etcdctl('elect', 'leader', 'former');
  const formerLease = await former.holds();
  const [idle, mixed, again] = [await cluster.grant(), await cluster.grant(), await cluster.grant()];
  await cluster.put('mixed/early', mixed);
  const moment = await cluster.put('again/key', again);

  const late = await cluster.lock('job');
  const lateLease = await late.holds();
  // The leader resigns as the library's clients do: its lease lives on.
  await cluster.delete((await cluster.keys('leader'))[0]!);
  const present = await cluster.etcdctl('elect', 'leader', 'present');
  const presentLease = await present.holds();
  await cluster.put('mixed/late', mixed);
  await cluster.delete('again/key');
  await cluster.put('again/key', again);

  const from = cluster.lineage;
  await cluster.replace({ aside: from, until: moment });
  // The data that are compared are those of the moment.
  expect([await cluster.keys('mixed'), (await cluster.keys('leader')).length]).toEqual([['mixed/early'], 1]);
  await cluster.open();
  expect(await cluster.live(steady, idle)).toEqual([true, true]);
  expect(await cluster.live(lateLease, formerLease, presentLease, mixed, again)).toEqual([
    false,
    false,
    false,
    false,
    false,
  ]);
  expect([await cluster.keys('leader'), await cluster.keys('mixed')]).toEqual([[], []]);
  await Promise.all([late.isTold(), former.isTold(), present.isTold()]);
  const next = await cluster.lock('job');
  const nextLease = await next.holds();
  await cluster.put('idle/late', idle);

  await cluster.replace({ aside: from, until: cluster.ends.get(from)! });
  await cluster.open();
  expect(await cluster.live(steady, nextLease, idle)).toEqual([true, false, false]);
  // The undo gives back what the restore has ended.
  expect(await cluster.keys('mixed')).toEqual(['mixed/early', 'mixed/late']);
}

/** `isMoment`: the members take a state from the archive's history, and not the whole of it. */
export async function endLocksByArchive(cluster: LockedCluster, isMoment: boolean): Promise<void> {
  const name = isMoment ? 'moment' : 'whole';
  const [steady, loses, gains, ended] = (await Promise.all([1, 2, 3, 4].map(() => cluster.grant()))) as [
    string,
    string,
    string,
    string,
  ];
  await cluster.put(`${name}/steady`, steady);
  await cluster.put(`${name}/gains`, gains);
  const holder = await cluster.lock(`${name}lock`);
  await holder.holds();
  const until = await cluster.put(`${name}/ended`, ended);
  if (isMoment) await cluster.put(`${name}/unwanted`);
  const archive = await cluster.save();
  await cluster.put(`${name}/loses`, loses);
  await cluster.delete(`${name}/gains`);
  await cluster.revoke(ended);

  // That member marks no lease. The marks of the others must do.
  if (!isMoment) cluster.damageFirst();
  await cluster.replace(isMoment ? { ...archive, until } : archive);
  expect(await cluster.keys(name)).toEqual(['ended', 'gains', 'steady'].map((key) => `${name}/${key}`));
  await cluster.open();
  expect(await cluster.live(steady, await holder.holds(), loses, gains, ended)).toEqual([
    true,
    true,
    false,
    false,
    !isMoment,
  ]);
}

/** The new data are replaced before clients come in: by a second attempt, or by the data of before. */
export async function replaceUnopened(cluster: LockedCluster): Promise<void> {
  for (const isReturn of [true, false]) {
    const [loses, gains] = [await cluster.grant(), await cluster.grant()];
    const moment = await cluster.put('unopened/gains', gains);
    await cluster.delete('unopened/gains');
    await cluster.put('unopened/loses', loses);
    const aside = cluster.lineage;
    await cluster.replace({ aside, until: moment });
    await cluster.replace({ aside, until: isReturn ? cluster.ends.get(aside)! : moment });
    await cluster.open();
    expect(await cluster.live(loses, gains)).toEqual([isReturn, isReturn]);
  }
}

/** The default rules, through a moment, its undo and an archive. Then one member cannot tell which leases live. */
export async function spareShortLeases(cluster: LockedCluster): Promise<void> {
  const ending = { endsLeasesUpTo: 600 };
  const sparing = { ...ending, sparesLeases: true };
  const [steady, gains, ended] = [await cluster.grant(600), await cluster.grant(600), await cluster.grant(600)];
  for (const [name, lease] of Object.entries({ steady, gains })) await cluster.put(`short/${name}`, lease);
  const moment = await cluster.put('short/ended', ended);
  const archive = await cluster.save();
  await cluster.put('short/gained', gains);
  await cluster.revoke(ended);
  const expectLeft = async (...keys: string[]) => {
    expect([await cluster.countSparings(), await cluster.keys('short')]).toEqual([1, keys]);
    await cluster.open();
    await cluster.expectEqual();
    expect(await cluster.live(steady, gains, ended)).toEqual([keys.length > 0, false, false]);
  };

  const aside = cluster.lineage;
  await cluster.replace({ aside, until: moment }, sparing);
  await expectLeft('short/steady');
  await cluster.replace({ aside, until: cluster.ends.get(aside)! }, sparing);
  await expectLeft('short/steady');
  await cluster.replace(archive, sparing);
  await expectLeft('short/steady');

  cluster.damageFirst();
  const first = await cluster.replace(archive, sparing);
  expect(await cluster.countSparings()).toBe(2);
  await cluster.replace({ aside: cluster.lineage, until: first }, ending);
  await expectLeft();
}
