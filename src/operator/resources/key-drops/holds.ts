/** How the hold after a drop in the number of keys is recorded on a snapshot. */

import { Check } from 'typebox/schema';
import { HOLD_DAYS, type KeyDrop, keyDrop } from '../../../api/key-drop.ts';
import type { RaftSnapshotPolicy } from '../../../api/policy.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import { parseJson } from '../../../base/parse-json.ts';
import { DAY_MS } from '../../../base/time-units.ts';

/** On snapshots and their copies: the drop as JSON, or `ended`. Unlike a field, an annotation outlasts older CRDs. */
const HOLD = 'raftsman.dev/hold';
const ENDED = 'ended';
/** The type of a policy's condition, which it has only while a drop is reported. */
export const KEYS_DROPPED = 'KeysDropped';
export const HOLD_OVERRIDDEN = 'HoldOverridden';

const schema = keyDrop('');

/** A snapshot that was found in a store has only that store's note. */
export function readHold({ metadata, status }: RaftSnapshot): KeyDrop | undefined {
  const text = metadata.annotations?.[HOLD];
  if (text === undefined) return status?.heldFor;
  const drop = parseJson(text);
  if (!Check(schema, drop)) return undefined;
  // Kubernetes would drop a later version's fields from the status, which would then never match.
  return Object.fromEntries(Object.entries(drop).filter(([name]) => name in schema.properties)) as KeyDrop;
}

export const hasHoldEnded = ({ metadata }: RaftSnapshot): boolean => metadata.annotations?.[HOLD] === ENDED;

/** Begins or ends a hold. An operator that does not know `spec.held` keeps the snapshot because of that field. */
export const buildHoldPatch = (drop: KeyDrop | undefined) => ({
  metadata: { annotations: { [HOLD]: drop ? JSON.stringify(drop) : ENDED } },
  spec: { held: drop ? true : null },
});

export const endOfHold = ({ time }: KeyDrop): Date => new Date(Date.parse(time) + HOLD_DAYS * DAY_MS);

/** The last revision that is known to have the keys. */
export const findLastBefore = ({ began, revision }: KeyDrop): number | undefined =>
  began ? began.revision - 1 : revision;

/** The oldest first. */
export const listReportedDrops = ({ status }: RaftSnapshotPolicy): readonly KeyDrop[] =>
  (status?.keyDrops ?? []).filter(
    ({ byRestore, snapshotName }) =>
      !byRestore && !status?.returnedKeyDrops?.some((returned) => returned.snapshotName === snapshotName),
  );

/**
 * The statuses of the snapshot before a drop and the two after it, as far as they still exist. `snapshots`: those of
 * one cluster in one store.
 */
export function findAroundDrop(drop: KeyDrop, snapshots: readonly RaftSnapshot[]) {
  const [next, later] = snapshots
    .flatMap(({ status }) => (status?.revision && (status.completionTime ?? '') >= drop.time ? status : []))
    .sort((a, b) => a.completionTime!.localeCompare(b.completionTime!));
  return { before: snapshots.find((snapshot) => isBeforeDrop(snapshot, drop))?.status, next, later };
}

/** Whether this is the snapshot from before the drop, or one of its copies. */
export const isBeforeDrop = (snapshot: RaftSnapshot, { snapshotName }: KeyDrop): boolean =>
  snapshot.metadata.deletionTimestamp === undefined &&
  [snapshot.metadata.name, snapshot.spec.copyOf, readHold(snapshot)?.snapshotName].includes(snapshotName);
