/**
 * Creates RaftSnapshots for archives that were in a store before this Kubernetes cluster knew it. A user who has nothing left
 * but the store finds them with `kubectl get raftsnapshots`. They are like objects that come back from a backup
 * (`outcome.ts`): no snapshot is taken for them.
 */

import { setRun } from '../../../api/conditions.ts';
import { raftSnapshot } from '../../../api/kinds.ts';
import { apiVersion } from '../../../api/meta.ts';
import type { RaftSnapshot, RaftSnapshotStatus } from '../../../api/snapshot.ts';
import { MAX_EARLIER_CHANGES, type RaftSnapshotStore } from '../../../api/store.ts';
import { timestamp } from '../../../api/timestamp.ts';
import type { ArchiveFacts } from '../../../archives/stores/archive-facts.ts';
import type { Earlier } from '../../../archives/stores/namespace-contents.ts';
import { dueAt, type KnownArchive } from '../../../archives/stores/survey-archives.ts';
import type { Log } from '../../../base/log.ts';
import { isAlreadyExists, isInvalid } from '../../../kube/errors.ts';
import type { Live } from '../../../kube/objects.ts';
import type { Dependencies } from '../../resources/dependencies.ts';
import { ARCHIVE_FINALIZER } from '../../resources/expired-snapshots.ts';
import { FOUND_BY, POLICY, SCHEDULED_AT } from '../../resources/labels.ts';
import { MADE_AT, OUTCOME, outcomeOf, provenOutcome } from '../../resources/outcome.ts';
import { counted } from '../../resources/units.ts';
import { runName } from '../../schedule/index.ts';
import { isHeldBack } from './archive-ownership.ts';
import { planSearch } from './earlier-search.ts';

/** Archives from before this time get their RaftSnapshots; undefined if none do. */
export function awaitedSince(store: Live<RaftSnapshotStore>): Date | undefined {
  const { metadata, spec } = store;
  const awaits = planSearch(store).earlierArchives === 'Awaited';
  return awaits && spec.earlierArchives !== 'Ignored' ? new Date(metadata.creationTimestamp) : undefined;
}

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

/** Resolves to the number of RaftSnapshots that were created. An existing object of the same name stays as it is. */
export async function returnRecords(
  { client, views, settings }: Dependencies,
  store: Live<RaftSnapshotStore>,
  earlier: readonly KnownArchive[],
  log: Log,
): Promise<number> {
  const { namespace = '' } = store.metadata;
  const policies = views.policies.cache
    .list()
    .filter(({ metadata }) => metadata.namespace === namespace)
    .map(({ metadata }) => metadata.name);
  let made = 0;
  // The newest first: they matter most to a user who is already looking.
  const left = earlier.toReversed();
  while (left.length > 0)
    await Promise.all(
      left.splice(0, atOnce).map(async (known) => {
        const record = buildSnapshotRecord(store, known, policies);
        const { metadata } = record;
        const held = isHeldBack(record, settings) ? { ...metadata, finalizers: [ARCHIVE_FINALIZER] } : metadata;
        try {
          views.snapshots.wrote(await client.create<RaftSnapshot>(raftSnapshot, { ...record, metadata: held }));
          made += 1;
        } catch (error) {
          if (isAlreadyExists(error)) return;
          // No RaftSnapshot can have this name: other programs may write files with keys like those of Raftsman's archives.
          if (!isInvalid(error)) throw error;
          log.warn('cannot create a RaftSnapshot for an archive', { key: known.held.key, error });
        }
      }),
    );
  return made;
}

/** `policies`: the names of the existing ones. A long name is cut in the names of its snapshots. */
export function buildSnapshotRecord(
  store: Live<RaftSnapshotStore>,
  { held, facts }: KnownArchive,
  policies: readonly string[],
): Live<RaftSnapshot> {
  const { cluster, snapshot: name, takenAt } = held;
  const due = dueAt(name);
  const policy = due && (policies.find((one) => runName(one, due) === name) ?? name.slice(0, name.lastIndexOf('-')));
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
    // Unless it has moved, the store decides whether the archive is deleted with this object, at the time of the deletion.
    spec: {
      clusterName: cluster,
      storeName: store.metadata.name,
      deletionPolicy: store.status?.earlierSearch?.moved ? 'Retain' : 'Delete',
    },
  } as unknown as Live<RaftSnapshot>;
  const known = withOutcome(bare, statusOf(store, held, facts));
  // Facts that fit into no status were written by another program.
  return provenOutcome(known) ? known : withOutcome(bare, statusOf(store, held, undefined));

  function withOutcome(record: Live<RaftSnapshot>, status: RaftSnapshotStatus): Live<RaftSnapshot> {
    const annotations = { ...record.metadata.annotations, [OUTCOME]: outcomeOf(record, status) };
    return { ...record, metadata: { ...record.metadata, annotations } };
  }

  function statusOf(
    { metadata }: Live<RaftSnapshotStore>,
    { key, sizeBytes }: KnownArchive['held'],
    noted: ArchiveFacts | undefined,
  ): RaftSnapshotStatus {
    // Earlier proofs are not taken over: a user who wants one gets a proof of this very archive.
    const {
      cluster: _,
      createdAt: _createdAt,
      stateBytes: _stateBytes,
      verification: _proof,
      descent: _descent,
      ...ours
    } = noted ?? {};
    const revision = noted?.revision === undefined ? '' : ` at revision ${noted.revision}`;
    const keys = noted?.keys === undefined ? '' : ` with ${counted(noted.keys, 'key')}`;
    const message = `${cluster}${revision}${keys} is stored in RaftSnapshotStore "${metadata.name}" as ${key}. It was taken at ${timestamp(takenAt)}, before this Kubernetes cluster knew the store`;
    const complete = { status: 'True', reason: 'Succeeded', message } as const;
    return {
      ...ours,
      conditions: setRun(undefined, complete, true, takenAt) as NonNullable<RaftSnapshotStatus['conditions']>,
      startTime: timestamp(takenAt),
      completionTime: timestamp(takenAt),
      progress: { percent: 100, bytes: sizeBytes, totalBytes: sizeBytes },
      key,
      sizeBytes,
    };
  }
}
