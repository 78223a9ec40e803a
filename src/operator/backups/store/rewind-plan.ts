/**
 * Plans what a look at a store means for RaftSnapshots that went back in time: the store is the truth.
 *
 * An archive from after that time gets a RaftSnapshot again, unless a user has chosen to keep it, or a second cluster
 * has written it. If no policy took it, it is retained. A RaftSnapshot whose archive was deleted meanwhile is missing
 * at first, and is deleted once its cluster has a newer good archive in that store.
 *
 * A rollback can bring back a copy that was still waiting. That RaftSnapshot can fail, and its archive then has none.
 */
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import type { RaftSnapshotStore, RecordLedger } from '../../../api/store.ts';
import type { Presence } from '../../../archives/stores/archive-presence.ts';
import { judgeUse } from '../../../archives/stores/judge-use.ts';
import type { KnownArchive } from '../../../archives/stores/survey-archives.ts';
import type { Live } from '../../../kube/objects.ts';
import { idOfArchive } from '../../resources/backups/archive-ownership.ts';
import { isMarkedMissing, isSound } from '../../resources/backups/restorable.ts';
import { TAKEN_AT } from '../../resources/labels.ts';
import type { Sightings } from './archive-marks.ts';
import { findInheritance, listRolledBack, listUnknown } from './lost-archives.ts';
import { buildLostRecords, type Namespace } from './lost-records.ts';
import { idOfRecord, withArchiveChecks, withEntries } from './record-ledger.ts';

type Snapshot = Live<RaftSnapshot>;

export interface RewindObserved extends Namespace {
  readonly store: Live<RaftSnapshotStore>;
  readonly ledger: RecordLedger;
  readonly sightings: Sightings | undefined;
  /** The recent archives of this RaftSnapshotStore that had no record at the look. */
  readonly recent: readonly KnownArchive[];
  /** The result of a search for archives that are older than the store. */
  readonly earlier: readonly KnownArchive[];
  /** This operator has seen every RaftSnapshot that was created after this time. */
  readonly watchedSince: number;
  /** The UID of the operator's ServiceAccount. */
  readonly account: string | undefined;
}

/**
 * In the order in which it must be carried out. The new records erase the proof of the rewind, so the doubts are
 * written first.
 */
export interface RewindPlan {
  readonly withChecks: RecordLedger;
  readonly heirs: readonly Snapshot[];
  readonly returned: readonly Snapshot[];
  /** Records whose archives were deleted in the time that is lost. */
  readonly dropped: readonly Snapshot[];
  readonly ledger: RecordLedger;
}

export function planRewind(observed: RewindObserved): RewindPlan {
  const { store, ledger, snapshots, recent, earlier, sightings } = observed;
  const own = snapshots.filter(({ spec }) => spec.storeName === store.metadata.name);
  const seen = new Map(sightings?.keys.map((key, at) => [key, sightings.presence[at]]));
  const presenceOf = (snapshot: Snapshot) => seen.get(snapshot.status?.key ?? '');
  const unknown = listUnknown(ledger, recent, snapshots);
  const rolledBack = listRolledBack(unknown, snapshots, observed.watchedSince);
  const { lost, heirs } = findInheritance(store, earlier, snapshots, observed.account);
  const unchecked = listNeedingCheck(ledger, own, presenceOf, rolledBack.length > 0);
  const good = [
    ...own.filter((snapshot) => isSound(snapshot) && presenceOf(snapshot) === 'Stored').map(describeRecord),
    ...[...rolledBack, ...earlier].filter(isGood).map(describeArchive),
  ];
  // A copy that was made again has the same time.
  const isSuperseded = ({ cluster, time }: Dated) =>
    good.some((snapshot) => snapshot.cluster === cluster && snapshot.time >= time);
  const withChecks = withArchiveChecks(ledger, unchecked.map(idOfRecord));
  const entries = unknown.map(({ held, facts }) => ({ id: idOfArchive(held.key), time: facts!.record!.time }));
  return {
    withChecks,
    heirs,
    returned: buildLostRecords(store, [...rolledBack, ...lost], observed),
    dropped: unchecked.filter(
      (snapshot) =>
        snapshot.metadata.deletionTimestamp === undefined &&
        (presenceOf(snapshot) === 'Missing' || isMarkedMissing(snapshot)) &&
        isSuperseded(describeRecord(snapshot)),
    ),
    ledger: withEntries(withChecks, entries),
  };
}

/** The doubt ends once the archive is seen, so that a later loss is reported. */
function listNeedingCheck(
  ledger: RecordLedger,
  own: readonly Snapshot[],
  presenceOf: (snapshot: Snapshot) => Presence | undefined,
  isRolledBack: boolean,
): Snapshot[] {
  const before = new Set(ledger.doubted);
  return own.filter((snapshot) => {
    const presence = presenceOf(snapshot);
    if (presence === 'Stored' || presence === 'Cold' || presence === 'WrongSize') return false;
    return before.has(idOfRecord(snapshot)) || (isRolledBack && presence === 'Missing');
  });
}

interface Dated {
  readonly cluster: string;
  readonly time: number;
}

const isGood = ({ held, facts }: KnownArchive): boolean => !held.isCold && judgeUse({ facts }).whole === 'Yes';
const describeArchive = ({ held }: KnownArchive): Dated => ({ cluster: held.cluster, time: held.takenAt.getTime() });
const describeRecord = (snapshot: Snapshot): Dated => ({
  cluster: snapshot.spec.clusterName,
  time: Date.parse(snapshot.metadata.annotations?.[TAKEN_AT] ?? snapshot.status?.completionTime ?? ''),
});
