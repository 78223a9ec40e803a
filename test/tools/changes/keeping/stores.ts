/** A real store whose dates follow a test's clock, with a follower that writes one key for each revision. */
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { expect } from '@jest/globals';
import { formatChangeKey } from '../../../../src/archives/changes/change-keys.ts';
import { type ChangeEntry, writeChanges } from '../../../../src/archives/changes/change-object.ts';
import { listChanges } from '../../../../src/archives/changes/list-changes.ts';
import { ChangeRange } from '../../../../src/archives/changes/read-range.ts';
import type { Keys, Packing, TakenFacts } from '../../../../src/archives/format/types.ts';
import { verifyArchive } from '../../../../src/archives/format/verify.ts';
import { writeArchive } from '../../../../src/archives/format/write.ts';
import { writeFacts } from '../../../../src/archives/stores/archive-facts.ts';
import { type Store, StoreError } from '../../../../src/archives/stores/store.ts';
import { VolumeStore } from '../../../../src/archives/stores/volume/volume.ts';
import type { Clock } from '../../../../src/base/clock.ts';
import type { RevisionTimes } from '../../../../src/base/revision-times.ts';
import { KeyValue } from '../../../../src/etcd/gen/kv.ts';
import { isMerged } from '../../../../src/tools/changes/keeping/merged-names.ts';
import { newFolder } from '../../../setup/folder.ts';
import { folder, prefix, start } from './names.ts';

/** Its time moves only while all who use it sleep. */
export class TestClock implements Clock {
  time = start;
  /** How many loops use it. */
  loops = 0;
  readonly #sleepers = new Set<{ readonly until: number; wake(): void }>();
  #onSleep = () => {};

  now = () => this.time;
  monotonic = this.now;

  after(ms: number, wake: () => void): () => void {
    const sleeper = { until: this.time + ms, wake };
    this.#sleepers.add(sleeper);
    this.#onSleep();
    return () => this.#sleepers.delete(sleeper);
  }

  async pass(ms = 0): Promise<void> {
    const end = this.time + ms;
    for (;;) {
      while (this.#sleepers.size < this.loops) await new Promise<void>((resolve) => (this.#onSleep = resolve));
      const [next] = [...this.#sleepers].filter(({ until }) => until <= end).sort((a, b) => a.until - b.until);
      this.time = Math.max(this.time, next?.until ?? end);
      if (next === undefined) return;
      this.#sleepers.delete(next);
      next.wake();
    }
  }
}

const changeAt = (revision: number, value: Buffer = Buffer.from(`v${revision}`)): ChangeEntry => {
  const fields = { key: Buffer.from(`k${revision}`), value, version: 1, lease: '0' };
  const record = KeyValue.encode({ ...fields, createRevision: revision, modRevision: revision }).finish();
  return { revision, sub: 0, isDeletion: false, record: Buffer.from(record) };
};

type Verb = 'put' | 'get' | 'list' | 'delete';
let count = 0;

export class TestStore {
  /** The calls through `store`. */
  calls: Verb[] = [];
  /** The bytes that `store` was asked for. A server sends them even if the reader stops early. */
  downloadedBytes = 0;
  /** How often `store` was asked to describe an object. */
  heads = 0;
  /** Runs before each call through `store`, and may throw. */
  onCall: (verb: Verb, key: string) => void | Promise<void> = () => {};
  /** Runs after a put through `store`. */
  onPut: (key: string) => void | Promise<void> = () => {};
  /** As in S3, lists call these objects cold also once they are thawed. */
  isCold: (key: string) => boolean = () => false;
  isThawed = false;
  packing: Packing = {};
  readonly real: Store;
  readonly store: Store;
  readonly #clock: Pick<Clock, 'now'>;
  readonly #dates = new Map<string, Date>();

  constructor(clock: Pick<Clock, 'now'>, real: Store = new VolumeStore(newFolder())) {
    this.#clock = clock;
    this.real = real;
    const call = (verb: Verb, key: string) => {
      this.calls.push(verb);
      return this.onCall(verb, key);
    };
    const dates = this.#dates;
    const mark = (key: string) => (this.isCold(key) ? { isCold: true } : {});
    this.store = {
      location: real.location,
      readings: (key) => real.readings(key),
      head: async (key, options) => {
        this.heads++;
        const found = await real.head(key, options);
        return found && !this.isThawed ? { ...found, ...mark(key) } : found;
      },
      confirmLock: (...args) => real.confirmLock(...args),
      check: (options) => real.check(options),
      close: () => real.close(),
      get: async (key, options) => {
        await call('get', key);
        if (this.isCold(key) && !this.isThawed) throw new StoreError('STORE_KEY_COLD', `${key} is cold`);
        const found = await real.get(key, options);
        this.downloadedBytes += found.sizeBytes;
        return found;
      },
      delete: async (key, options) => {
        await call('delete', key);
        return real.delete(key, options);
      },
      put: async (key, source, options) => {
        await call('put', key);
        const stored = await real.put(key, source, options);
        dates.set(key, new Date(clock.now()));
        await this.onPut(key);
        return stored;
      },
      async *list(within, options) {
        await call('list', within);
        for await (const one of real.list(within, options))
          yield { ...one, ...mark(one.key), modifiedAt: dates.get(one.key) };
      },
    };
  }

  /** As a follower does. Revision N names the lease N, and is received a second before the object is written. */
  async write(
    first: number,
    last: number,
    {
      into = folder,
      lockUntil,
      notes,
      value,
    }: { into?: string; value?: Buffer; notes?: unknown; lockUntil?: Date } = {},
  ) {
    const safeUntil = this.#clock.now();
    const revisions = Array.from({ length: last - first + 1 }, (_, at) => first + at);
    const batch = {
      ...{ clusterId: into.split(/[/-]/)[2]!, engine: 'Etcd', first, last, safeUntil, notes },
      changes: revisions.map((revision) => changeAt(revision, value)),
      leases: new Map(revisions.map((revision) => [BigInt(revision), 60])),
      times: revisions.map((revision) => ({ time: safeUntil - 1000, revision })),
    };
    const random = (++count).toString(16).padStart(8, '0');
    const key = formatChangeKey({ folder: into, first, last, safeUntil, random });
    this.#dates.set(key, new Date(safeUntil));
    return this.real.put(key, writeChanges(batch, this.packing).chunks, { lockUntil });
  }

  /** Only its facts are true. */
  async snapshot(
    revision: number,
    compactedRevision = revision,
    clusterId = 'c1',
    times: RevisionTimes = [],
  ): Promise<void> {
    const [key, now] = [`ns/demo/s-${(++count).toString(16).padStart(8, '0')}.snap`, new Date(this.#clock.now())];
    const raftsman = {
      engine: 'Etcd',
      engineVersion: '',
      clusterId,
      cluster: '',
      revision,
      keys: 0,
      hash: '',
      createdAt: '',
    };
    const raft = { version: 1, id: 's', index: 1n, term: 1n, configuration: { servers: [] }, configurationIndex: 0n };
    const state = Readable.from([Buffer.from('state')]);
    const { chunks } = writeArchive({ ...raft, size: 5, raftsman, times }, state, { ...this.packing, modifiedAt: now });
    const { sizeBytes } = await this.real.put(key, chunks);
    this.#dates.set(key, now);
    await writeFacts(this.real, key, {
      sizeBytes,
      revision,
      compactedRevision,
      clusterId,
      createdAt: now.toISOString(),
    });
  }

  async damage(key: string): Promise<void> {
    const bytes = await buffer((await this.real.get(key)).chunks);
    await this.real.put(key, Readable.from([bytes.subarray(0, -9)]));
  }

  /** Writes an object again as a later release might. */
  async renew(key: string): Promise<void> {
    const state: Buffer[] = [];
    const onState = (chunk: Uint8Array) => void state.push(Buffer.from(chunk));
    const { meta } = await verifyArchive((await this.real.get(key)).chunks, { onState });
    const facts = meta.raftsman as TakenFacts;
    const raftsman = { ...facts, changes: { ...(facts.changes as object), version: 2 } };
    await this.real.put(
      key,
      writeArchive({ ...meta, raftsman }, Readable.from(state), { modifiedAt: new Date(0) }).chunks,
    );
  }

  objects = () => listChanges(this.real, prefix);

  /** Such as `[2-9] 10-12`, where the first is a merged object. */
  async describe(): Promise<string> {
    const words = (await this.objects()).map((one) =>
      isMerged(one) ? `[${one.first}-${one.last}]` : `${one.first}-${one.last}`,
    );
    return words.join(' ');
  }

  /** Reads the revisions as a restore does, with their leases and times. */
  async expectWhole(after: number, until: number, keys?: Keys): Promise<void> {
    const range = new ChangeRange(this.real, folder, { after, until, keys });
    const revisions = Array.from({ length: until - after }, (_, at) => after + 1 + at);
    const changes: ChangeEntry[] = [];
    for await (const piece of range) changes.push(...piece);
    expect(changes).toEqual(revisions.map((revision) => changeAt(revision)));
    expect(revisions.filter((revision) => !range.leases.has(BigInt(revision)))).toEqual([]);
    expect(revisions.filter((revision) => !range.times.some((one) => one.revision === revision))).toEqual([]);
  }
}
