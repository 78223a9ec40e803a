/** Builds the RaftSnapshot of an archive again, from the note of the object that wrote it. */
import { apiVersion } from '../../../api/meta.ts';
import type { RaftSnapshotPolicy } from '../../../api/policy.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import { timestamp } from '../../../api/timestamp.ts';
import type { RecordNote } from '../../../archives/stores/record-note.ts';
import { dueAt, type KnownArchive, parseStoredArchive } from '../../../archives/stores/survey-archives.ts';
import type { Live } from '../../../kube/objects.ts';
import { keyInRecord, spareName } from '../../resources/backups/archive-ownership.ts';
import {
  BASE,
  BEFORE_COMPACTION,
  CLUSTER,
  COPIED_BY,
  FLEET,
  INHERITED_IN,
  INTERIM,
  type Labels,
  MANAGED_BY,
  POLICY,
  SCHEDULED_AT,
  TAKEN_AT,
} from '../../resources/labels.ts';
import { withOutcomeOf } from './existing-archives.ts';

type Snapshot = Live<RaftSnapshot>;

export interface Namespace {
  readonly snapshots: readonly Snapshot[];
  readonly policies: readonly RaftSnapshotPolicy[];
}

/** An archive that a user has chosen to keep gets none. */
export function buildLostRecords(
  store: Live<RaftSnapshotStore>,
  lost: readonly KnownArchive[],
  around: Namespace,
): Snapshot[] {
  const taken = new Set(around.snapshots.map(({ metadata }) => metadata.name));
  return lost.flatMap((known) => {
    const { held, facts } = known;
    if (facts?.record === undefined || facts.kept) return [];
    const bare = buildBare(store, takeName(held, taken), known, facts.record, around);
    return [withOutcomeOf(bare, store, known, 'and a restore of Kubernetes objects has lost its RaftSnapshot')];
  });
}

/**
 * For archives of this store whose RaftSnapshots were deleted. They join no policy, and are retained: a user who only
 * asks for a list must lose no archive by that.
 */
export function buildDeletedRecords(
  store: Live<RaftSnapshotStore>,
  archives: readonly KnownArchive[],
  snapshots: readonly Snapshot[],
): Snapshot[] {
  const recorded = new Set(snapshots.map(keyInRecord));
  const taken = new Set(snapshots.map(({ metadata }) => metadata.name));
  return archives
    .filter(({ held }) => !recorded.has(held.key))
    .map((known) => {
      const bare = buildBare(store, takeName(known.held, taken), known, {}, { snapshots, policies: [] });
      return withOutcomeOf(bare, store, known, 'and its first RaftSnapshot was deleted');
    });
}

/** A policy makes up for a snapshot that it seems to have missed, under the same name. */
function takeName(held: KnownArchive['held'], taken: Set<string>): string {
  const name = taken.has(held.snapshot) ? spareName(held) : held.snapshot;
  taken.add(name);
  return name;
}

function buildBare(
  store: Live<RaftSnapshotStore>,
  name: string,
  { held }: KnownArchive,
  note: Partial<RecordNote>,
  around: Namespace,
): Snapshot {
  const policy = around.policies.find(({ metadata }) => metadata.name === note.policy);
  const original = note.copyOf === undefined ? undefined : findOriginal(note.copyOf, policy, around);
  const due = note.policy === undefined ? undefined : dueAt(original?.nameInKey ?? held.snapshot);
  return {
    apiVersion,
    kind: 'RaftSnapshot',
    metadata: {
      name,
      namespace: store.metadata.namespace ?? 'default',
      labels: labelsOf(held.cluster, note, policy),
      annotations: {
        [INHERITED_IN]: store.metadata.uid,
        ...(due && { [SCHEDULED_AT]: timestamp(due) }),
        ...(original && { [TAKEN_AT]: timestamp(held.takenAt) }),
        ...(note.isBase && { [BASE]: 'true' }),
        ...(note.isInterim && { [INTERIM]: note.isBeforeCompaction ? BEFORE_COMPACTION : 'true' }),
      },
    },
    spec: {
      clusterName: held.cluster,
      storeName: store.metadata.name,
      ...(original && { copyOf: original.name }),
      deletionPolicy: note.policy !== undefined && note.deletes ? 'Delete' : 'Retain',
    },
  } as unknown as Snapshot;
}

function labelsOf(cluster: string, note: Partial<RecordNote>, policy: RaftSnapshotPolicy | undefined): Labels {
  if (note.policy === undefined) return {};
  const marks = { [MANAGED_BY]: 'raftsman', [CLUSTER]: cluster };
  if (note.copyOf !== undefined) return { ...marks, [COPIED_BY]: note.policy };
  const fleet = policy?.metadata.labels?.[FLEET];
  return { ...marks, [POLICY]: note.policy, ...(fleet !== undefined && { [FLEET]: fleet }) };
}

/** The name that the snapshot with this archive has, or will have. A copy must never pass for that of other data. */
function findOriginal(key: string, policy: RaftSnapshotPolicy | undefined, { snapshots }: Namespace) {
  const held = parseStoredArchive({ key, sizeBytes: 0 });
  if (held === undefined) return undefined;
  const nameInKey = held.snapshot;
  const record = snapshots.find((snapshot) => keyInRecord(snapshot) === key);
  if (record) return { name: record.metadata.name, nameInKey };
  const isStillDue = (dueAt(nameInKey)?.getTime() ?? 0) > (Date.parse(policy?.status?.lastScheduleTime ?? '') || 0);
  const isTaken = isStillDue || snapshots.some(({ metadata }) => metadata.name === nameInKey);
  return { name: isTaken ? spareName(held) : nameInKey, nameInKey };
}
