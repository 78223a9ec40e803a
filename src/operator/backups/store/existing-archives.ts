/**
 * Creates RaftSnapshots for archives that were in a store before this Kubernetes cluster knew it. A user who has
 * nothing left but the store finds them with `kubectl get raftsnapshots`. They are like objects that come back from a
 * backup (`outcome.ts`): no snapshot is taken for them.
 */

import pMap from 'p-map';
import { setRun } from '../../../api/conditions.ts';
import { raftSnapshot } from '../../../api/kinds.ts';
import { apiVersion } from '../../../api/meta.ts';
import type { RaftSnapshot, RaftSnapshotStatus } from '../../../api/snapshot.ts';
import { MAX_EARLIER_CHANGES, type RaftSnapshotStore } from '../../../api/store.ts';
import { timestamp } from '../../../api/timestamp.ts';
import type { Earlier } from '../../../archives/stores/namespace-contents.ts';
import { dueAt, type KnownArchive } from '../../../archives/stores/survey-archives.ts';
import type { Log } from '../../../base/log.ts';
import { isAlreadyExists, isInvalid } from '../../../kube/errors.ts';
import type { Live } from '../../../kube/objects.ts';
import { MADE_AT, OUTCOME, outcomeOf, provenOutcome } from '../../resources/conditions/outcome.ts';
import type { Dependencies } from '../../resources/dependencies.ts';
import { FOUND_BY, POLICY, SCHEDULED_AT } from '../../resources/labels.ts';
import { counted, formatSize } from '../../resources/words/units.ts';
import { runName } from '../../schedule/index.ts';
import { planSearch } from './earlier-search.ts';

/** Archives from before this time get their RaftSnapshots; undefined if none do. */
export function awaitedSince(store: Live<RaftSnapshotStore>): Date | undefined {
  const { metadata, spec } = store;
  const awaits = planSearch(store).earlierArchives === 'Awaited';
  return awaits && spec.earlierArchives !== 'Ignored' ? new Date(metadata.creationTimestamp) : undefined;
}

/** Whether a user has asked for the RaftSnapshots of all archives, also of those whose RaftSnapshots were deleted. */
export const awaitsDeleted = (store: Live<RaftSnapshotStore>): boolean =>
  awaitedSince(store) !== undefined && planSearch(store).earlierSearch?.request !== undefined;

/** For the status of the store. */
export function listEarlierChanges(earlier: readonly Earlier[]) {
  return earlier
    .flatMap(({ held: { cluster: clusterName }, changes }) => {
      if (!changes) return [];
      const { revision, safeUntil } = changes;
      return [{ clusterName, revision, ...(safeUntil > 0 && { safeUntil: timestamp(new Date(safeUntil)) }) }];
    })
    .slice(-MAX_EARLIER_CHANGES);
}

const atOnce = 8;

/** Resolves to the number of RaftSnapshots that were created. */
export async function returnRecords(
  deps: Dependencies,
  store: Live<RaftSnapshotStore>,
  earlier: readonly KnownArchive[],
  log: Log,
): Promise<number> {
  const { namespace = '' } = store.metadata;
  const policies = deps.views.policies.cache
    .list()
    .filter(({ metadata }) => metadata.namespace === namespace)
    .map(({ metadata }) => metadata.name);
  const records = earlier.map((known) => buildSnapshotRecord(store, known, policies));
  return (await createRecords(deps, records, log)).keys.length;
}

interface Created {
  /** The keys of the archives that have got a record. */
  readonly keys: string[];
  /** How many names existed already. Those objects stay as they are. */
  taken: number;
}

/** `records`: the oldest first. */
export async function createRecords(
  { client, views }: Dependencies,
  records: readonly Live<RaftSnapshot>[],
  log: Log,
): Promise<Created> {
  const created: Created = { keys: [], taken: 0 };
  const create = async (record: Live<RaftSnapshot>) => {
    const key = provenOutcome(record)?.key ?? '';
    try {
      views.snapshots.wrote(await client.create<RaftSnapshot>(raftSnapshot, record));
      created.keys.push(key);
    } catch (error) {
      if (isAlreadyExists(error)) created.taken += 1;
      // No RaftSnapshot can have this name: other programs may write files with keys like those of Raftsman's
      // archives.
      else if (isInvalid(error)) log.warn('cannot create a RaftSnapshot for an archive', { key, error });
      else throw error;
    }
  };
  // The newest first: they matter most to a user who is already looking.
  await pMap(records.toReversed(), create, { concurrency: atOnce });
  return created;
}

/** `policies`: the names of the existing ones. A long name is cut in the names of its snapshots. */
export function buildSnapshotRecord(
  store: Live<RaftSnapshotStore>,
  known: KnownArchive,
  policies: readonly string[],
): Live<RaftSnapshot> {
  const { cluster, snapshot: name } = known.held;
  const due = dueAt(name);
  const policy =
    due && (policies.find((policy) => runName(policy, due) === name) ?? name.slice(0, name.lastIndexOf('-')));
  const scheduled = due && timestamp(due);
  const bare = {
    apiVersion,
    kind: 'RaftSnapshot',
    metadata: {
      name,
      namespace: store.metadata.namespace ?? 'default',
      ...(policy ? { labels: { [POLICY]: policy } } : {}),
      annotations: {
        [FOUND_BY]: store.metadata.uid,
        ...(scheduled ? { [SCHEDULED_AT]: scheduled, [MADE_AT]: scheduled } : {}),
      },
    },
    // Unless it has moved or a user keeps the archive, the store decides whether retention deletes the archive.
    spec: {
      clusterName: cluster,
      storeName: store.metadata.name,
      deletionPolicy: store.status?.earlierSearch?.moved || known.facts?.kept ? 'Retain' : 'Delete',
    },
  } as unknown as Live<RaftSnapshot>;
  return withOutcomeOf(bare, store, known, 'before this Kubernetes cluster knew the store');
}

/** Adds the annotation from which the record gets its status. `circumstance` ends the message. */
export function withOutcomeOf(
  bare: Live<RaftSnapshot>,
  store: Live<RaftSnapshotStore>,
  known: KnownArchive,
  circumstance: string,
): Live<RaftSnapshot> {
  const annotate = (archive: KnownArchive): Live<RaftSnapshot> => {
    const outcome = outcomeOf(bare, statusOf(store, archive, circumstance));
    return {
      ...bare,
      metadata: { ...bare.metadata, annotations: { ...bare.metadata.annotations, [OUTCOME]: outcome } },
    };
  };
  const record = annotate(known);
  // Facts that fit into no status were written by another program.
  return provenOutcome(record) ? record : annotate({ held: known.held });
}

function statusOf(
  { metadata }: Live<RaftSnapshotStore>,
  { held, facts: noted, writtenBytes }: KnownArchive,
  circumstance: string,
): RaftSnapshotStatus {
  const { cluster, key, takenAt } = held;
  // With the size that it was written with, the next look at the store finds the damage.
  const sizeBytes = writtenBytes ?? held.sizeBytes;
  // Earlier proofs are not taken over: a user who wants one gets a proof of this very archive.
  const {
    cluster: _,
    createdAt: _createdAt,
    stateBytes: _stateBytes,
    verification: _proof,
    descent: _descent,
    record,
    ...ours
  } = noted ?? {};
  const revision = noted?.revision === undefined ? '' : ` at revision ${noted.revision}`;
  const keys = noted?.keys === undefined ? '' : ` with ${counted(noted.keys, 'key')}`;
  const message = `${cluster}${revision}${keys} is stored in RaftSnapshotStore "${metadata.name}" as ${key}. It was taken at ${timestamp(takenAt)}, ${circumstance}`;
  const complete = { status: 'True', reason: 'Succeeded', message } as const;
  return {
    ...ours,
    conditions: setRun(undefined, complete, true, takenAt) as NonNullable<RaftSnapshotStatus['conditions']>,
    startTime: timestamp(takenAt),
    completionTime: timestamp(takenAt),
    progress: { percent: 100, bytes: sizeBytes, totalBytes: sizeBytes },
    key,
    sizeBytes,
    size: formatSize(sizeBytes),
    ...(record?.lockedUntil && { lockedUntil: record.lockedUntil }),
  };
}
