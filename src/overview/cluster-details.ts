/** All that people are shown of one cluster. Pure. */
import { type AnyCluster, isExternal, quotaOf } from '../api/cluster.ts';
import { findCondition } from '../api/conditions.ts';
import type { RaftSnapshot } from '../api/snapshot.ts';
import type { RaftSnapshotStore } from '../api/store.ts';
import { CONFIRMED, isLasting, LEADER } from '../controllers/labels.ts';
import { lagOf, largest, type MemberStatus } from '../engines/engine.ts';
import { clusterRow, kubectlCommand, troublesOf } from './cluster-state.ts';
import { clusterOf, outcomeOf, type Policy, policyRow, type Run, runRow, snapshotRows, storeRow } from './rows.ts';
import type { ClusterDetails, ClusterRow, KeptAsideRow, PolicyRow, SnapshotRow, Trouble } from './shown.ts';

/** Objects in the cluster's namespace. Those of other clusters are ignored. */
export interface Surroundings {
  /** Snapshots are among them. */
  readonly runs: readonly Run[];
  readonly policies: readonly Policy[];
  readonly stores: readonly RaftSnapshotStore[];
  /** The members' last answers, by name. */
  readonly answers?: ReadonlyMap<string, MemberStatus>;
}

/** A retention may keep ten thousand. */
const MOST_SNAPSHOTS = 500;

/** The line of a cluster in a list. `snapshots`: those of this cluster. */
export function clusterLine(cluster: AnyCluster, snapshots: readonly RaftSnapshot[], now: number): ClusterRow {
  return clusterRow(cluster, [...troublesOf(cluster, now), ...badArchive(snapshots)]);
}

export function clusterDetails(cluster: AnyCluster, around: Surroundings, now: number): ClusterDetails {
  const { metadata, status } = cluster;
  const { answers = new Map<string, MemberStatus>() } = around;
  const runs = around.runs.filter((run) => clusterOf(run) === metadata.name && isLasting(run));
  const taken = runs.filter((run) => run.kind === 'RaftSnapshot');
  const snapshots = snapshotRows(taken);
  const policies = around.policies.map(policyRow).filter((policy) => policy.cluster === metadata.name);
  const used = new Set([...policies.flatMap(({ stores }) => stores), ...taken.map(({ spec }) => spec.storeName)]);
  const troubles = [...troublesOf(cluster, now), ...badArchive(taken)];
  const quotaBytes = isExternal(cluster) ? undefined : quotaOf(cluster);
  return {
    ...clusterRow(cluster, troubles),
    version: status?.version,
    sizeBytes: largest(answers, 'sizeBytes') ?? status?.sizeBytes,
    revision: largest(answers, 'revision') ?? status?.revision,
    quotaBytes,
    troubles,
    notes: notesOn(cluster),
    memberRows: (status?.members ?? []).map(({ name, role, state, ready, message }) => {
      const answer = answers.get(name);
      return {
        name,
        role,
        state: state ?? (ready ? 'Serving' : 'Starting'),
        isReady: ready,
        message,
        sizeBytes: answer?.sizeBytes,
        lag: answer && lagOf(answer, answers.values()),
      };
    }),
    runs: runs.filter((run) => outcomeOf(run) === 'Running').map(runRow),
    snapshots: snapshots.slice(0, MOST_SNAPSHOTS),
    snapshotCount: snapshots.length,
    keptAside: keptAsideRows(cluster),
    upcoming: upcoming(cluster, policies, runs, now),
    policies,
    stores: around.stores.filter(({ metadata }) => used.has(metadata.name)).map(storeRow),
  };
}

/** The status of a cluster does not say that one of its archives has failed verification. */
function badArchive(snapshots: readonly RaftSnapshot[]): Trouble[] {
  const bad = snapshots.filter(({ status }) => findCondition(status?.conditions, 'Verified')?.status === 'False');
  const [newest]: readonly (SnapshotRow | undefined)[] = snapshotRows(bad);
  if (newest === undefined) return [];
  const message = `RaftSnapshot "${newest.name}": ${newest.message}`;
  return [
    { isOutage: false, title: 'A backup is bad', message, command: kubectlCommand('describe', 'RaftSnapshot', newest) },
  ];
}

function notesOn({ metadata, status }: AnyCluster): string[] {
  const progressing = findCondition(status?.conditions, 'Progressing');
  const isTold = ['UpToDate', 'External', 'QuorumLost', 'Restoring'].includes(progressing?.reason ?? '');
  const isStalled = findCondition(status?.conditions, 'Stalled') !== undefined;
  const leader = metadata.annotations?.[LEADER];
  return [
    ...(progressing === undefined || isTold || isStalled ? [] : [progressing.message]),
    ...(leader === undefined ? [] : [`the annotation ${LEADER} asks that ${leader} leads`]),
  ];
}

function keptAsideRows({ status }: AnyCluster): KeptAsideRow[] {
  return (status?.keptAside ?? []).toReversed().map(({ lineage, record, revision, sizeBytes, until }) => ({
    name: `before-${lineage}`,
    what: `before ${record?.replace('/', ' ') ?? 'a restore or a recovery'}`,
    revision,
    sizeBytes,
    until,
  }));
}

/** The restores whose data of before the members keep. */
function undoable(status: AnyCluster['status'], runs: readonly Run[]): { name: string; until?: string }[] {
  const { keptAside, pastRestores = [], lineage } = status ?? {};
  if (keptAside !== undefined)
    return pastRestores.flatMap(({ name, uid }) =>
      keptAside.filter((kept) => kept.uid === uid).map(({ until }) => ({ name, until })),
    );
  // With an operator of version 0.3, only the RaftRestore says so.
  return runs.flatMap((run) => {
    if (run.kind !== 'RaftRestore' || run.metadata.annotations?.[CONFIRMED] !== undefined) return [];
    const { replacement } = run.status ?? {};
    const isKept = outcomeOf(run) === 'Succeeded' && replacement?.lineage?.number === lineage;
    return isKept ? [{ name: run.metadata.name, until: replacement?.undoUntil }] : [];
  });
}

function upcoming({ status }: AnyCluster, policies: readonly PolicyRow[], runs: readonly Run[], now: number) {
  const all = [
    ...policies.map(({ kind, name, next }) => ({
      time: next,
      what: `${kind === 'RaftCompactionPolicy' ? 'Compaction' : 'Snapshot'} by policy ${name}`,
    })),
    ...undoable(status, runs)
      .filter(({ until = '' }) => Date.parse(until) > now)
      .map(({ name, until }) => ({ time: until, what: `Last chance to undo restore ${name}` })),
    { time: status?.certificatesChecked?.until, what: 'Renewal of certificates' },
    ...(status?.certificatesChecked ? [] : [{ time: status?.certificatesExpire, what: 'A certificate expires' }]),
  ];
  return all
    .flatMap(({ time, what }) => (time === undefined ? [] : [{ time, what }]))
    .sort((a, b) => Date.parse(a.time) - Date.parse(b.time));
}
