/** Which archives of a bucket are read to try the encryption keys, and how often. */
import { buffer } from 'node:stream/consumers';
import { describe, expect, test } from '@jest/globals';
import { findCondition } from '../../../../src/api/conditions.ts';
import type { RaftSnapshot } from '../../../../src/api/snapshot.ts';
import type { RaftSnapshotStore } from '../../../../src/api/store.ts';
import { timestamp } from '../../../../src/api/timestamp.ts';
import { type Store, StoreError } from '../../../../src/archives/stores/store.ts';
import { HOUR_MS } from '../../../../src/base/time-units.ts';
import { keyOf, type Live } from '../../../../src/kube/objects.ts';
import { KeyChecks } from '../../../../src/operator/backups/store/key-checks.ts';
import { FOUND_BY } from '../../../../src/operator/resources/labels.ts';
import { ArchivedCluster, Bucket } from '../../../archives/changes/archived-cluster.ts';
import { manualClock } from '../../../base/manual-clock.ts';
import { backup } from '../../resources/backups.ts';
import { fakeDependencies } from '../../resources/fake-dependencies.ts';
import { meta, now, storeOf } from '../../resources/objects.ts';

const [old, present] = [Buffer.alloc(32, 1), Buffer.alloc(32, 2)];
const s3 = { bucket: 'snaps', credentialsSecret: { name: 'login' } };
const encryption = { secretName: 'keys' };
const login = { AWS_ACCESS_KEY_ID: 'aWQ=', AWS_SECRET_ACCESS_KEY: 'a2V5' };

async function readArchive(id?: string, key = old): Promise<Buffer> {
  const bucket = new Bucket();
  const cluster = new ArchivedCluster(bucket);
  if (id) cluster.packing = { key: { id, key } };
  const { chunks } = await bucket.store.get(await cluster.write('a=1').snapshot(), {});
  return buffer(chunks);
}

/** A store that was created about two hours ago, with its records, its Secrets and an operator. */
class Scene {
  readonly clock = manualClock(now.getTime());
  readonly snapshots = new Map<string, Live<RaftSnapshot>>();
  readonly failing = new Map<string, StoreError['code']>();
  store: Live<RaftSnapshotStore>;
  entries: Record<string, Buffer> = { k: old };
  versions = { login: '1', keys: '1' };
  checks = this.#start();
  readonly #archives = new Map<string, Buffer>();
  #reads: string[] = [];

  constructor(spec: object) {
    this.store = storeOf('s', true, spec);
  }

  add(name: string, hours: number, archive: Buffer, metadata = {}): void {
    this.snapshots.set(name, backup(name, hours, { status: { key: name }, metadata }));
    this.#archives.set(name, archive);
  }

  restart(): void {
    this.checks.close();
    this.checks = this.#start();
  }

  /** Resolves to the archives that were read meanwhile. */
  async pass(hours = 0): Promise<string[]> {
    const key = keyOf(this.store);
    for (let hour = 0; hour <= hours; hour++) {
      this.checks.follow(key, this.store, this.versions.keys);
      this.checks.followAccess(key, this.store, Object.values(this.versions).join());
      this.checks.poll(key, this.store);
      await this.clock.advance(hour < hours ? HOUR_MS : 0);
      await this.checks.report(key, new Date(this.clock.now()));
    }
    return this.#reads.splice(0).sort();
  }

  reasonOf(name: string): string | undefined {
    return findCondition(this.snapshots.get(name)?.status?.conditions, 'Decrypts')?.reason;
  }

  #start(): KeyChecks {
    const get = async (name: string) => {
      this.#reads.push(name);
      const code = this.failing.get(name);
      if (code) throw new StoreError(code, code);
      return { chunks: ReadableStream.from([this.#archives.get(name)]) };
    };
    const find = async (_: unknown, { name }: { name: string }) => {
      const entries = Object.entries(this.entries).map(([id, key]) => [id, key.toString('base64')]);
      return { metadata: meta(name), data: name === 'login' ? login : Object.fromEntries(entries) };
    };
    const deps = fakeDependencies({
      clock: this.clock,
      client: { find, replace: async (_: unknown, object: unknown) => object },
      views: {
        stores: { get: () => this.store, wrote: (store: Live<RaftSnapshotStore>) => (this.store = store) },
        snapshots: {
          byIndex: () => [...this.snapshots.values()],
          wrote: (snapshot: Live<RaftSnapshot>) => this.snapshots.set(snapshot.metadata.name, snapshot),
        },
      },
    });
    const openStore = async () => ({ get, close: () => {} }) as unknown as Store;
    return new KeyChecks({ ...deps, openStore }, 'Any', () => {});
  }
}

describe('a store that was created again', () => {
  test('without spec.encryption has its earlier archives tried, once', async () => {
    const scene = new Scene({ s3 });
    scene.add('encrypted', 20, await readArchive('k'));
    scene.add('plain', 10, await readArchive());
    expect(await scene.pass(24)).toEqual(['encrypted', 'plain']);
    expect([scene.reasonOf('encrypted'), scene.reasonOf('plain')]).toEqual(['EncryptionKeyRemoved', undefined]);
    scene.snapshots.delete('encrypted');
    await scene.pass();
    scene.restart();
    expect(await scene.pass(24)).toEqual([]);
  });

  test('without an old entry needs a person, although its newest archive opens', async () => {
    const scene = new Scene({ s3, encryption });
    scene.entries = { second: present };
    scene.add('a', 20, await readArchive('k'));
    scene.add('b', 10, await readArchive('second', present));
    await scene.pass();
    expect([scene.reasonOf('a'), scene.reasonOf('b')]).toEqual(['EncryptionKeyRemoved', undefined]);
  });
});

test('a store that never had spec.encryption reads only archives that it has not written', async () => {
  const scene = new Scene({ s3 });
  scene.add('own', 1, await readArchive());
  expect(await scene.pass(7)).toEqual([]);
  expect(scene.store.status?.triedKeys).toBeUndefined();
  scene.add('found', 1, await readArchive('k'), { annotations: { [FOUND_BY]: 'uid-of-s' } });
  expect(await scene.pass()).toEqual(['found']);
  expect(scene.reasonOf('found')).toBe('EncryptionKeyRemoved');
});

describe('each archive is read', () => {
  async function begin() {
    const scene = new Scene({ s3, encryption });
    const archive = await readArchive('k');
    for (const name of ['a', 'b', 'c']) scene.add(name, 1, archive);
    return { scene, archive };
  }

  test('once for each version of the Secret, also across restarts of the operator', async () => {
    const { scene } = await begin();
    expect(await scene.pass(24)).toEqual(['a', 'b', 'c']);
    scene.restart();
    scene.versions.login = '2';
    expect(await scene.pass(24)).toEqual([]);
    scene.entries = { k: present };
    scene.versions.keys = '2';
    expect(await scene.pass(24)).toEqual(['a', 'b', 'c']);
    scene.restart();
    expect(await scene.pass(24)).toEqual([]);
    expect(scene.reasonOf('a')).toBe('EncryptionKeyReplaced');
  });

  test('when its record appears, also if that happens while no operator runs', async () => {
    const { scene, archive } = await begin();
    await scene.pass(1);
    scene.add('found', 30, archive, { creationTimestamp: timestamp(new Date(scene.clock.now())) });
    expect(await scene.pass(1)).toEqual(['found']);
    scene.add('unseen', 30, archive, { creationTimestamp: timestamp(new Date(scene.clock.now())) });
    scene.restart();
    expect(await scene.pass(1)).toEqual(['unseen']);
  });

  test('until it answers, and the others are not read again', async () => {
    const { scene } = await begin();
    scene.failing.set('b', 'STORE_UNREACHABLE');
    const reads = await scene.pass(1);
    expect(reads.filter((name) => name !== 'b')).toEqual(['a', 'c']);
    scene.failing.clear();
    expect(await scene.pass(24)).toEqual(['b']);
  });

  test('after a refusal, only when the credentials change', async () => {
    const { scene } = await begin();
    scene.failing.set('b', 'STORE_ACCESS_DENIED');
    expect(await scene.pass(24)).toEqual(['a', 'b', 'c']);
    scene.failing.clear();
    scene.versions.login = '2';
    expect(await scene.pass(24)).toEqual(['b']);
  });

  test('again when a user asks', async () => {
    const { scene } = await begin();
    await scene.pass();
    scene.checks.readAgain(keyOf(scene.store));
    expect(await scene.pass(24)).toEqual(['a', 'b', 'c']);
  });
});
