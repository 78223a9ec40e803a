import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { RaftSnapshotStore } from '../../../../src/api/store.ts';
import type { ArchiveFacts } from '../../../../src/archives/stores/archive-facts.ts';
import { pack, unpack } from '../../../../src/archives/stores/packed-archives.ts';
import { parseStoredArchive } from '../../../../src/archives/stores/survey-archives.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { buildSnapshotRecord } from '../../../../src/operator/backups/store/existing-archives.ts';
import { ownsArchive } from '../../../../src/operator/resources/backups/archive-ownership.ts';
import { pastOf } from '../../../../src/operator/resources/conditions/outcome.ts';
import { POLICY } from '../../../../src/operator/resources/labels.ts';
import { runName } from '../../../../src/operator/schedule/index.ts';
import { storeOf } from '../../resources/objects.ts';

const store = storeOf();
const due = new Date('2026-11-20T02:00:00Z');
const known = (snapshot: string, facts?: ArchiveFacts) => ({
  held: parseStoredArchive({
    key: `default/c/${snapshot}-0badcafe.snap`,
    sizeBytes: 9,
    modifiedAt: new Date('2026-11-20T02:01:00Z'),
  })!,
  facts,
});
const saying = (earlierArchives: RaftSnapshotStore['spec']['earlierArchives']) =>
  ({ ...store, spec: { ...store.spec, earlierArchives } }) as Live<RaftSnapshotStore>;

describe('the RaftSnapshot of an earlier archive', () => {
  test('has run, with the facts beside the archive, and belongs to the policy in its name', () => {
    const long = `nightly-${'of-a-long-name'.repeat(3)}`;
    for (const policy of ['nightly', long]) {
      const record = buildSnapshotRecord(store, known(runName(policy, due), { sizeBytes: 9, revision: 41, keys: 7 }), [
        long,
      ]);
      expect(record.metadata.labels).toEqual({ [POLICY]: policy });
      expect(pastOf(record)).toMatchObject({
        kind: 'returned',
        write: { revision: 41, keys: 7, sizeBytes: 9, completionTime: '2026-11-20T02:00:00Z' },
      });
    }
    expect(buildSnapshotRecord(store, known('by-hand'), []).metadata.labels).toBeUndefined();
  });

  test('has run, whatever the file beside the archive contains', async () => {
    await fc.assert(
      fc.property(fc.string({ maxLength: 200 }), fc.string({ maxLength: 200 }), (hash, engine) => {
        const record = buildSnapshotRecord(store, known('by-hand', { sizeBytes: 9, hash, engine }), []);
        expect(pastOf(record)).toMatchObject({ kind: 'returned', write: { key: 'default/c/by-hand-0badcafe.snap' } });
      }),
      { seed: 20261221, numRuns: 200 },
    );
  });

  test('deletes the archive only when the store’s owner says that it belongs to no other Kubernetes', () => {
    const record = buildSnapshotRecord(store, known('by-hand'), []);
    const past = pastOf(record);
    const snapshot = { ...record, status: past?.write, metadata: { ...record.metadata, uid: 'another' } };
    expect(ownsArchive(snapshot, saying('Owned'))).toBe(true);
    for (const other of [undefined, saying(undefined), saying('Kept'), saying('Ignored')])
      expect(ownsArchive(snapshot, other)).toBe(false);
    // As restored by Velero in another Kubernetes, where the store has another uid.
    const elsewhere = { ...saying('Owned'), metadata: { ...store.metadata, uid: 'elsewhere' } };
    expect(ownsArchive(snapshot, elsewhere)).toBe(false);
    const foreign = { ...snapshot, status: { ...past?.write, key: 'default/other/by-hand-0badcafe.snap' } };
    expect(ownsArchive(foreign, saying('Owned'))).toBe(false);
  });

  test('is short enough for many to fit into the result of a Job', async () => {
    const many = Array.from({ length: 300 }, (_, at) =>
      known(`nightly-${29_000_000 + 60 * at}`, { sizeBytes: 9, revision: at * 977, keys: 7, engine: 'Etcd' }),
    );
    const text = pack(many, 3000);
    expect(text.length).toBeLessThanOrEqual(3000);
    const back = unpack(text);
    expect(back.length).toBeGreaterThan(40);
    expect(back.at(-1)).toMatchObject({ held: { key: many.at(-1)!.held.key }, facts: { revision: 299 * 977 } });
    await fc.assert(
      fc.property(fc.string(), (anything) => {
        expect(unpack(anything)).toEqual([]);
      }),
      { seed: 20261221, numRuns: 300 },
    );
  });
});
