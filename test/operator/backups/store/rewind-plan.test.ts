import { describe, expect, test } from '@jest/globals';
import type { RaftSnapshot } from '../../../../src/api/snapshot.ts';
import { MAX_SEEN, type RecordLedger } from '../../../../src/api/store.ts';
import { timestamp } from '../../../../src/api/timestamp.ts';
import type { ArchiveFacts } from '../../../../src/archives/stores/archive-facts.ts';
import type { Presence } from '../../../../src/archives/stores/archive-presence.ts';
import { packContents, unpacked } from '../../../../src/archives/stores/packed-archives.ts';
import type { RecordNote } from '../../../../src/archives/stores/record-note.ts';
import { type KnownArchive, parseStoredArchive } from '../../../../src/archives/stores/survey-archives.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { buildSnapshotRecord } from '../../../../src/operator/backups/store/existing-archives.ts';
import { enterRecords, hasGoneBack, withEntries } from '../../../../src/operator/backups/store/record-ledger.ts';
import { planRewind, type RewindObserved } from '../../../../src/operator/backups/store/rewind-plan.ts';
import { ownsArchive } from '../../../../src/operator/resources/backups/archive-ownership.ts';
import { provenOutcome } from '../../../../src/operator/resources/conditions/outcome.ts';
import { BROUGHT_BACK, COPIED_BY, POLICY } from '../../../../src/operator/resources/labels.ts';
import { condition, snapshotOf, storeOf } from '../../resources/objects.ts';

const at = (hour: number) => timestamp(new Date(Date.parse('2026-11-23T00:00:00Z') + hour * 3_600_000));
const store = storeOf();
const ledger: RecordLedger = { since: at(1) };
const fromVelero = { labels: { [BROUGHT_BACK]: 'nightly' } };

function archive(
  name: string,
  hour: number,
  note: Partial<RecordNote> = {},
  more: Partial<ArchiveFacts> = {},
): KnownArchive {
  const held = {
    ...parseStoredArchive({ key: `default/c/${name}-0000000${hour}.snap`, sizeBytes: 9 })!,
    takenAt: new Date(at(hour)),
  };
  const record = { store: store.metadata.uid, time: at(hour), policy: 'p', deletes: true, ...note };
  return { held, facts: { sizeBytes: 9, record, ...more } };
}

function record(name: string, hour: number, metadata: object = {}): Live<RaftSnapshot> {
  const key = `default/c/${name}-0000000${hour}.snap`;
  const status = { key, completionTime: at(hour), conditions: [condition('Complete', 'True', 'Succeeded')] };
  return snapshotOf(name, {}, status, { uid: `0000000${hour}`, creationTimestamp: at(hour), ...metadata });
}

function plan(more: Partial<RewindObserved>, seen: readonly [Live<RaftSnapshot>, Presence][] = []) {
  const sightings = { keys: seen.map(([one]) => one.status!.key!), presence: seen.map(([, presence]) => presence) };
  const snapshots = seen.map(([one]) => one);
  const usual = { store, ledger, sightings, snapshots, policies: [], recent: [], earlier: [], account: undefined };
  return planRewind({ ...usual, watchedSince: Date.parse(at(8)), ...more });
}
const namesOf = (records: readonly RaftSnapshot[]) => records.map(({ metadata }) => metadata.name);
const asCreated = (one: Live<RaftSnapshot>) => ({
  ...one,
  metadata: { ...one.metadata, uid: 'new' },
  status: provenOutcome(one),
});

describe('an archive without a record', () => {
  const lost = archive('n', 5);

  test.each<[string, Partial<RewindObserved>]>([
    ['its record was deleted', { ledger: { ...ledger, seen: [{ id: '00000005', time: at(5) }] } }],
    ['it is older than the ledger, as after an upgrade', { ledger: { since: at(6) } }],
    ['it was written while this operator watched', { watchedSince: Date.parse(at(4)) }],
    [
      'this cluster took the same snapshot at the same time',
      { snapshots: [record('n', 4, { creationTimestamp: at(5) })] },
    ],
    ['a user keeps it', { recent: [archive('n', 5, {}, { kept: true })] }],
  ])('gets none if %s', (_, more) => {
    expect(plan({ recent: [lost], ...more }).returned).toEqual([]);
  });

  test('is judged only once, so a restart does not take that of a second writer for a lost one', () => {
    const { ledger: next } = plan({ recent: [lost], watchedSince: Date.parse(at(4)) });
    expect(plan({ recent: [lost], ledger: next }).returned).toEqual([]);
  });

  test.each<[string, Partial<RecordNote>, string]>([
    ['of a policy', {}, 'Delete'],
    ['of a policy that retains its archives', { deletes: undefined }, 'Retain'],
    ['of a user', { policy: undefined }, 'Retain'],
  ])('%s gets one back', (_, note, deletionPolicy) => {
    const [one] = plan({ recent: [archive('n', 5, note)] }).returned;
    expect([one?.metadata.name, one?.spec.deletionPolicy]).toEqual(['n', deletionPolicy]);
    expect(one?.metadata.labels?.[POLICY]).toBe('policy' in note ? undefined : 'p');
  });

  test('gets another name if its own was used again, and belongs to it only in this very store', () => {
    const one = asCreated(plan({ recent: [lost], snapshots: [record('n', 9)] }).returned[0]!);
    const copied = { ...store, metadata: { ...store.metadata, uid: 'elsewhere' } };
    expect([one.metadata.name, ownsArchive(one, store), ownsArchive(one, copied)]).toEqual(['n-00000005', true, false]);
  });

  test('that is a copy never passes for that of a later snapshot with the name of its original', () => {
    const copy = archive('n-s', 6, { copyOf: lost.held.key, lockedUntil: at(99) });
    const one = asCreated(plan({ recent: [copy], snapshots: [record('n', 9)] }).returned[0]!);
    expect(one).toMatchObject({
      metadata: { labels: { [COPIED_BY]: 'p' } },
      spec: { copyOf: 'n-00000005' },
      status: { lockedUntil: at(99) },
    });
  });

  test('keeps its notes in the result of a Job', () => {
    const recent = [archive('n', 5, {}, { kept: true })];
    expect(unpacked(packContents({ count: 1, bytes: 9, pages: 1, recent }))?.recent).toEqual(recent);
  });

  test('that a user keeps never comes under retention by a search', () => {
    expect(buildSnapshotRecord(store, archive('n', 5, {}, { kept: true }), []).spec.deletionPolicy).toBe('Retain');
  });
});

describe('a record whose archive is gone', () => {
  const [gone, newer] = [record('gone', 2), record('newer', 3)];

  test('stays without proof of a rewind', () => {
    expect(
      plan({}, [
        [gone, 'Missing'],
        [newer, 'Stored'],
      ]),
    ).toMatchObject({ dropped: [], ledger });
  });

  test('is dropped after a rollback', () => {
    expect(namesOf(plan({ recent: [archive('n', 5)] }, [[gone, 'Missing']]).dropped)).toEqual(['gone']);
  });

  test('waits for a newer good archive', () => {
    const first = plan({ recent: [archive('n', 5, {}, { damaged: true })] }, [
      [gone, 'Missing'],
      [record('older', 1), 'Stored'],
    ]);
    expect(first.dropped).toEqual([]);
    expect(
      namesOf(
        plan({ ledger: first.ledger }, [
          [gone, 'Missing'],
          [newer, 'Stored'],
        ]).dropped,
      ),
    ).toEqual(['gone']);
  });

  test('stays if its archive was seen after the rewind', () => {
    const first = plan({ ledger: { ...ledger, doubted: ['00000002'] } }, [[gone, 'Stored']]);
    expect(
      plan({ ledger: first.ledger }, [
        [gone, 'Missing'],
        [newer, 'Stored'],
      ]).dropped,
    ).toEqual([]);
  });
});

describe('the ledger', () => {
  const keeping = { ...store, status: { ...store.status, records: ledger } };
  const restored = record('n', 2, { ...fromVelero, uid: 'abcdef12' });

  test.each([
    ['doubts a record that Velero creates', keeping, restored, ['abcdef12']],
    ['does not doubt one that Velero only updates', keeping, record('n', 2, fromVelero), undefined],
    ['does not doubt one that came back before an upgrade', store, restored, undefined],
  ])('%s', (_, one, snapshot, doubted) => {
    expect(enterRecords(one, [snapshot], new Date(at(3))).doubted).toEqual(doubted);
  });

  test('costs no write while no snapshot is created', () => {
    expect(enterRecords(keeping, [record('n', 0)], new Date(at(9)), at(8))).toBe(ledger);
  });

  test('claims nothing about the time for which it has no room', () => {
    const entries = Array.from({ length: MAX_SEEN + 2 }, (_, hour) => ({ id: String(hour), time: at(hour + 1) }));
    const full = withEntries(ledger, entries);
    expect([full.seen?.length, full.since > at(2), hasGoneBack(ledger, full)]).toEqual([MAX_SEEN, true, false]);
  });

  test('has gone back if it lacks an entry', () => {
    expect(hasGoneBack(withEntries(ledger, [{ id: 'a', time: at(2) }]), ledger)).toBe(true);
  });
});
