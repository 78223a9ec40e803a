/**
 * A cluster whose snapshots and changes a test writes into a volume, at times that it chooses. Its data are a store of
 * the embedded engine.
 */

import { rm, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { formatChangeKey } from '../../../src/archives/changes/change-keys.ts';
import { type ChangeEntry, writeChanges } from '../../../src/archives/changes/change-object.ts';
import type { Packing } from '../../../src/archives/format/types.ts';
import { writeArchive } from '../../../src/archives/format/write.ts';
import { type Descent, writeFacts } from '../../../src/archives/stores/archive-facts.ts';
import { type HistoryOrigin, writeOrigin } from '../../../src/archives/stores/history-origins.ts';
import { VolumeStore } from '../../../src/archives/stores/volume/volume.ts';
import type { RevisionTime } from '../../../src/base/revision-times.ts';
import { KeyValue } from '../../../src/etcd/gen/kv.ts';
import { MvccStore } from '../../../src/member/mvcc/store.ts';
import type { KeyRecord } from '../../../src/member/mvcc/types.ts';
import { del, one, put } from '../../member/mvcc/operations.ts';
import { newFolder } from '../../setup/folder.ts';
import { sampleMeta, stream } from '../format/samples.ts';
import { fingerprintAt } from '../state/random-store.ts';

/** The time of a test's minute. */
export const minute = (number: number): number => Date.parse('2026-01-05T10:00:00Z') + number * 60_000;

export class Bucket {
  readonly path = newFolder();
  readonly store = new VolumeStore(this.path);
  written = 0;

  remove = (key: string) => rm(join(this.path, key));
  damage = (key: string) => writeFile(join(this.path, key), Buffer.from('1f8b0800', 'hex'));

  /** The flags of `raftsman archive` for it. */
  async flags(): Promise<string[]> {
    const manifest = join(newFolder(), 'store.yaml');
    await writeFile(manifest, 'kind: RaftSnapshotStore\nmetadata: {name: s}\nspec: {volume: {claimName: c}}\n');
    return ['--store', manifest, '--mount', this.path];
  }
}

export class ArchivedCluster {
  readonly data = new MvccStore();
  /** Of each revision. */
  readonly fingerprints = new Map<number, object>();
  /** In minutes. */
  now = 0;
  /** How far the clock of the pod that archives changes is ahead, in minutes. */
  skew = 0;
  packing: Packing = {};
  /** What snapshots say about themselves in place of the truth. */
  told: { readonly revision?: number; readonly compactedRevision?: number } = {};
  /** Absent beside the snapshots of earlier releases. */
  descent: Descent | undefined;
  /** The same. */
  kubernetesId: string | undefined;
  /** What the follower leaves in each object. */
  notes: unknown;
  readonly #bucket: Bucket;
  readonly name: string;
  readonly #changes: ChangeEntry[] = [];
  readonly #times: RevisionTime[] = [];
  readonly #records = new Map<number, readonly KeyRecord[]>([[1, []]]);
  #archived = 1;

  /** `name`: of its folder. */
  constructor(bucket: Bucket, name = 'c1') {
    this.#bucket = bucket;
    this.name = name;
    this.fingerprints.set(1, fingerprintAt(this.data, 1));
  }

  /** Another history, which begins with the data of a revision of this one. `raised`: their revision there. */
  restore(name: string, revision: number, raised = revision): ArchivedCluster {
    const next = new ArchivedCluster(this.#bucket, name);
    const records = this.#records.get(revision)!;
    for (const { key, modRevision, createRevision, version, lease, value } of records.toSorted(
      (a, b) => a.modRevision - b.modRevision,
    ))
      next.data.restoreChange(key, modRevision, 0, createRevision, version, lease, value);
    next.data.restoreRevisions(raised, raised);
    next.fingerprints.clear();
    next.fingerprints.set(raised, this.fingerprints.get(revision)!);
    next.#records.set(raised, records);
    next.now = this.now + 2;
    return next.skip();
  }

  async noteOrigin(more: Partial<HistoryOrigin> = {}): Promise<void> {
    const origin = { id: this.name, time: new Date(minute(this.now)).toISOString(), revision: this.data.revision };
    await writeOrigin(this.#bucket.store, 'prod.changes/demo/', { ...origin, ...more });
  }

  /** Makes one revision each minute. `key=value` puts, and `key` deletes. */
  write(...steps: string[]): this {
    for (const step of steps) {
      const [key = '', value] = step.split('=');
      this.change(() => (value === undefined ? this.data.deleteRange(del(one(key))) : this.data.put(put(key, value))));
    }
    return this;
  }

  /** Notes what `act` has done to the data: at most one revision. */
  change(act: () => void): void {
    const before = this.data.revision;
    act();
    const { revision } = this.data;
    if (revision === before) return;
    this.now += 1;
    const time = minute(this.now + this.skew);
    this.#times.push({ time: time - 1000, revision: before }, { time, revision });
    this.fingerprints.set(revision, fingerprintAt(this.data, revision));
    this.#records.set(revision, this.data.page('', revision, 1_000).records);
    const page = this.data.history.since(revision, Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY);
    for (const { key, value, sub, modRevision, createRevision, version, lease } of page.changes) {
      const fields = { key: Buffer.from(key, 'latin1'), value, modRevision, createRevision, version, lease };
      const record = Buffer.from(KeyValue.encode(fields).finish());
      this.#changes.push({ revision, sub, isDeletion: version === 0, record });
    }
  }

  /** Leaves the changes until now out of the next object. */
  skip(): this {
    this.#archived = this.data.revision;
    return this;
  }

  /** Stores the changes since the last call, or a marker. `isLate`: the pod has received them only now. */
  async archive(first = this.#archived + 1, isLate = false): Promise<string> {
    const last = this.data.revision;
    const head = { first, last, safeUntil: minute(this.now + this.skew) };
    const changes = this.#changes.filter(({ revision }) => revision >= first);
    const exact = this.#times.slice(-2 * (last - first + 1));
    const times = changes.length === 0 ? [] : isLate ? [{ time: head.safeUntil, revision: last }] : exact;
    const batch = { ...head, clusterId: this.#clusterId, engine: 'Embedded', changes, leases: new Map(), times };
    const key = formatChangeKey({ ...head, folder: `prod.changes/demo/${this.name}/`, random: this.#nextRandom() });
    await this.#put(key, writeChanges({ ...batch, notes: this.notes }, this.packing).chunks);
    this.#archived = last;
    return key;
  }

  /** `compact`: its own history has only its last revision. `isDated`: it has the operator's times. */
  async snapshot({
    compact = true,
    isDated = false,
    givenUpBy,
  }: {
    compact?: boolean;
    isDated?: boolean;
    givenUpBy?: string;
  } = {}): Promise<string> {
    const { data } = this;
    const { revision } = data;
    if (compact && revision > Math.max(1, data.compactRevision)) data.compact(revision);
    while (data.sweep());
    const state = Buffer.concat([...data.snapshot({ index: 7, term: 2, attachment: {} }).slices()]);
    const modifiedAt = new Date(minute(this.now));
    const facts = { engine: 'Embedded', clusterId: this.#clusterId, revision, createdAt: modifiedAt.toISOString() };
    const raftsman = { ...facts, ...fingerprintAt(data, revision), engineVersion: '1', cluster: 'demo', ...this.told };
    const key = `prod/demo/at${revision}-${this.#nextRandom()}.snap`;
    const meta = sampleMeta(state.length, {
      raftsman,
      ...(isDated && { times: [...this.#times, { time: minute(this.now), revision }] }),
    });
    const sizeBytes = await this.#put(key, writeArchive(meta, stream(state), { ...this.packing, modifiedAt }).chunks);
    const compactedRevision = Math.max(1, data.compactRevision);
    await writeFacts(this.#bucket.store, key, {
      ...facts,
      keys: data.keys,
      sizeBytes,
      compactedRevision,
      givenUpBy,
      descent: this.descent,
      kubernetesId: this.kubernetesId,
      ...this.told,
    });
    return key;
  }

  get #clusterId(): string {
    return this.name.split('-')[0]!;
  }

  #nextRandom(): string {
    return String(++this.#bucket.written).padStart(8, '0');
  }

  async #put(key: string, chunks: AsyncIterable<Uint8Array>): Promise<number> {
    const { sizeBytes } = await this.#bucket.store.put(key, chunks);
    await utimes(join(this.#bucket.path, key), new Date(), new Date(minute(this.now)));
    return sizeBytes;
  }
}
