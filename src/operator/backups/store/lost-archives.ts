/**
 * Decides which archives have lost their RaftSnapshots in a restore of Kubernetes or of a namespace. It needs proof of
 * that.
 */
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import type { RaftSnapshotStore, RecordLedger } from '../../../api/store.ts';
import type { KnownArchive } from '../../../archives/stores/survey-archives.ts';
import type { Live } from '../../../kube/objects.ts';
import { idOfArchive, isBroughtBack, keyInRecord } from '../../resources/backups/archive-ownership.ts';
import { provenOutcome } from '../../resources/conditions/outcome.ts';
import { FOUND_BY, isFromVelero } from '../../resources/labels.ts';

type Snapshot = Live<RaftSnapshot>;

/** Two operators with one schedule create their snapshots within this time. No restore of Kubernetes is as quick. */
const TWIN_MS = 30_000;

const createdAt = ({ facts }: KnownArchive): number => Date.parse(facts?.record?.time ?? '');

/** The recent archives of which this Kubernetes cluster knows nothing. `snapshots`: those of the namespace. */
export function listUnknown(
  ledger: RecordLedger,
  recent: readonly KnownArchive[],
  snapshots: readonly Snapshot[],
): KnownArchive[] {
  const seen = new Set(ledger.seen?.map(({ id }) => id));
  const recorded = new Set(snapshots.map(keyInRecord));
  return recent.filter(
    (archive) =>
      createdAt(archive) >= Date.parse(ledger.since) &&
      !seen.has(idOfArchive(archive.held.key)) &&
      !recorded.has(archive.held.key),
  );
}

/**
 * Those of the unknown archives that a rollback of etcd has cut off. A copy of the whole Kubernetes cluster has the
 * same UIDs, but it writes while this one runs. `watchedSince`: this operator has seen every RaftSnapshot that was
 * created after this time.
 */
export function listRolledBack(
  unknown: readonly KnownArchive[],
  snapshots: readonly Snapshot[],
  watchedSince: number,
): KnownArchive[] {
  const created = new Map(snapshots.map(({ metadata }) => [metadata.name, Date.parse(metadata.creationTimestamp)]));
  const hasTwin = (archive: KnownArchive) =>
    Math.abs((created.get(archive.held.snapshot) ?? 0) - createdAt(archive)) < TWIN_MS;
  return unknown.some(hasTwin) ? [] : unknown.filter((archive) => createdAt(archive) <= watchedSince);
}

export interface Inheritance {
  /** The archives that were written after Velero's backup. */
  readonly lost: readonly KnownArchive[];
  /** The snapshots from Velero that take the place of the objects that wrote their archives. */
  readonly heirs: readonly Snapshot[];
}

/**
 * For a store that Velero has restored. Only in the same Kubernetes cluster is the original namespace certainly gone:
 * `account` tells that.
 * `earlier`: the archives that are older than the store. `snapshots`: those of the namespace.
 */
export function findInheritance(
  store: Live<RaftSnapshotStore>,
  earlier: readonly KnownArchive[],
  snapshots: readonly Snapshot[],
  account: string | undefined,
): Inheritance {
  const { metadata, spec, status } = store;
  const isRestored = isFromVelero({ metadata }) && !status?.earlierSearch?.moved;
  if (!isRestored || spec.readOnly || account === undefined) return { lost: [], heirs: [] };
  const own = earlier.filter(({ facts }) => facts?.record?.account === account);
  const records = Map.groupBy(snapshots, keyInRecord);
  const restored = snapshots.filter(
    (snapshot) =>
      isBroughtBack(snapshot) &&
      snapshot.spec.storeName === metadata.name &&
      !snapshot.metadata.annotations?.[FOUND_BY],
  );
  const starts = restored.map((snapshot) => Date.parse(provenOutcome(snapshot)?.startTime ?? '') || 0);
  // Without a snapshot in the backup, nothing tells which archives had lost theirs before.
  const backedUpAt = Math.max(0, ...starts) || Number.POSITIVE_INFINITY;
  const alone = new Set(own.map(({ held }) => held.key).filter((key) => records.get(key)?.length === 1));
  return {
    lost: own.filter((archive) => createdAt(archive) > backedUpAt && !records.has(archive.held.key)),
    heirs: restored.filter((snapshot) => alone.has(keyInRecord(snapshot))),
  };
}
