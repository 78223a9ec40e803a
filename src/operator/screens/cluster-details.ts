/** All that people are shown of one cluster. */

import {
  type AnyCluster,
  engineOf,
  isExternal,
  isOwn,
  productOf,
  quotaOf,
  type RaftCluster,
} from '../../api/cluster.ts';
import { findCondition } from '../../api/conditions.ts';
import { isOpenBao, unmarkVersion } from '../../api/external.ts';
import { apiVersion } from '../../api/meta.ts';
import type { RaftSnapshotPolicy } from '../../api/policy.ts';
import type { RaftSnapshot } from '../../api/snapshot.ts';
import type { RaftSnapshotStore } from '../../api/store.ts';
import { timestamp } from '../../api/timestamp.ts';
import { lagOf, largest, type MemberStatus } from '../../engines/engine.ts';
import { ports } from '../../engines/member-flags.ts';
import { chooseChanges } from '../health/changes-row.ts';
import { namedAs, pluginCommand, spelledOut } from '../health/cluster-state.ts';
import type { Finding } from '../health/finding.ts';
import { describeHeartbeat } from '../health/findings/heartbeat.ts';
import { secondWriter } from '../health/findings/histories.ts';
import { crowded } from '../health/findings/members.ts';
import { runOpen } from '../health/findings/runs.ts';
import { describeRecentStart } from '../health/first-start-words.ts';
import { type Health, judgeCluster } from '../health/health.ts';
import { describeKeyDrops } from '../health/key-drop-words.ts';
import { listLostHistories, markLost } from '../health/lost-histories.ts';
import { areOfKubernetes, formatPutBacks } from '../health/put-back-words.ts';
import { type Related, selectOwn } from '../health/related.ts';
import { describeRestore } from '../health/restore-words.ts';
import { outcomeOf, policyRow, type Run, runRow, snapshotRows, storeRow } from '../health/rows.ts';
import type {
  ClusterDetails,
  ClusterRow,
  KeptAsideRow,
  PolicyRow,
  RestoreCommands,
  RestoreTestRow,
  SnapshotRow,
  TimeSpan,
} from '../health/shown.ts';
import { findingsAt, isAbout, MAX_SNAPSHOTS, type ShownFinding } from '../health/shown.ts';
import { lacksKey } from '../resources/backups/restorable.ts';
import { wantsUsers } from '../resources/clients/users-state.ts';
import { findAdvice } from '../resources/conditions/advice.ts';
import type { CountedKeys, KeyCount } from '../resources/key-drops/key-counts.ts';
import { listOddMembers } from '../resources/members/odd-members.ts';
import { clusterNames, schemeOf } from '../resources/names.ts';
import { holdsData } from '../resources/replacement/kept-aside.ts';
import type { Archived } from '../resources/stores/archived-changes.ts';
import { secretsOf } from '../resources/tls/certificates.ts';
import { listRestorableSpans } from './restorable-spans.ts';

export interface Surroundings extends Related {
  readonly stores: readonly RaftSnapshotStore[];
  /** The members' last answers, by name. */
  readonly answers?: ReadonlyMap<string, MemberStatus>;
  /** The last reports on its archived changes. Only the active operator has them. */
  readonly archived?: readonly Archived[];
  readonly counted?: CountedKeys | undefined;
}

const MAX_RESTORES = 3;

/**
 * The line of a cluster in a list. For objects that the caller leaves out, the answer in the cluster's status counts.
 */
export function toListedCluster(
  cluster: AnyCluster,
  runs: readonly Run[],
  now: number,
  unattendedSince?: string,
): ClusterRow {
  return clusterRow(cluster, judgeCluster(cluster, { runs, policies: [], unattendedSince }, now));
}

function clusterRow(cluster: AnyCluster, { state, summary, command }: Health): ClusterRow {
  const { status } = cluster;
  return {
    ...namedAs(cluster),
    state,
    summary,
    command,
    engine: engineOf(cluster),
    isExternal: isExternal(cluster),
    members: status?.membersReady,
    leader: status?.leader,
    sizeBytes: status?.sizeBytes,
    lastSnapshot: status?.lastSnapshot?.time,
    lastSnapshotNote: status?.lastSnapshot?.beforeRestore ? 'from before the restore' : undefined,
    nextSnapshot: status?.nextSnapshotTime,
  };
}

export function clusterDetails(cluster: AnyCluster, around: Surroundings, now: number): ClusterDetails {
  const { metadata, status } = cluster;
  const { answers = new Map<string, MemberStatus>() } = around;
  const { runs, policies: own, stores } = selectOwn(cluster, around);
  const taken = runs.filter((run) => run.kind === 'RaftSnapshot');
  const snapshots = markLost(cluster, taken, snapshotRows(taken));
  const policies = around.policies.map(policyRow).filter((policy) => policy.cluster === metadata.name);
  const archiving = own.filter((policy): policy is RaftSnapshotPolicy => policy.kind === 'RaftSnapshotPolicy');
  const health = judgeCluster(cluster, around, now);
  const changes = chooseChanges(archiving, now, {
    cluster,
    reported: around.archived,
    isUnattended: around.unattendedSince !== undefined,
  });
  const restorableSpans = changes && listRestorableSpans(changes);
  const keyDrops = archiving.flatMap((policy) => describeKeyDrops(policy, taken) ?? []);
  const drops = archiving.flatMap(({ status }) => status?.keyDrops ?? []).sort((a, b) => a.time.localeCompare(b.time));
  const findings = health.findings.map(showFinding);
  const otherWriters = findings.filter(({ id }) => id === secondWriter.id).map(({ message }) => message);
  const isKubernetes = areOfKubernetes(taken);
  const restored = describeRestore(cluster, around.runs, now);
  const odd = listOddMembers(cluster);
  const quotaBytes = isExternal(cluster) ? status?.quotaBytes : quotaOf(cluster);
  return {
    ...clusterRow(cluster, health),
    ...(isUnformed(cluster) && { unformed: { pods: status?.replicas ?? 0 } }),
    lastSnapshotName: status?.lastSnapshot?.name,
    changes,
    ...(keyDrops.length > 0 && { keyDrops }),
    ...(drops.length > 0 && { drops }),
    ...(around.counted && { keyCount: showCount(around.counted) }),
    ...describeRecentStart(cluster, now, restored !== undefined),
    restored,
    ...(otherWriters.length > 0 && { otherWriters }),
    lostHistories: listLostHistories(cluster, taken, changes?.store),
    version: status?.version,
    release: describeRelease(cluster),
    image: status?.image,
    ...describeAccess(cluster),
    sizeBytes: largest(answers, 'sizeBytes') ?? status?.sizeBytes,
    revision: largest(answers, 'revision') ?? status?.revision,
    quotaBytes,
    fullTime: status?.alarms?.some(({ type }) => type === 'NoSpace') ? undefined : status?.fullTime,
    findings,
    troubles: health.troubles,
    notes: findingsAt({ findings }, 'goingOn').map(({ message }) => message),
    crowding: findings.find(({ id }) => id === crowded.id)?.message,
    memberRows: (status?.members ?? []).map(({ name, role, state, ready, message, obstacle, node }) => {
      const answer = answers.get(name);
      return {
        name,
        role,
        state: state ?? (ready ? 'Serving' : 'Starting'),
        isReady: ready,
        message,
        obstacle: obstacle && spelledOut(obstacle),
        ...(odd.includes(name) && { differs: true }),
        node,
        sizeBytes: answer?.sizeBytes,
        lag: answer && lagOf(answer, answers.values()),
      };
    }),
    runs: runs
      .filter((run) => outcomeOf(run) === 'Running')
      .map((run) => runRow(run, now))
      .map((row) => ({
        ...row,
        message: findings.find((finding) => finding.id === runOpen.id && isAbout(finding, row))?.message ?? row.message,
      })),
    restores: runs
      .filter((run) => run.kind === 'RaftRestore' && outcomeOf(run) !== 'Running')
      .map((run) => runRow(run, now))
      .sort((a, b) => b.time.localeCompare(a.time))
      .slice(0, MAX_RESTORES),
    restoreTest: findRestoreTest(archiving, taken),
    snapshots: snapshots.slice(0, MAX_SNAPSHOTS).map((row) => ({
      ...row,
      ...(row.restoresFrom.length === 0
        ? { restoreCommand: undefined }
        : formatRestores(cluster, row.name, `snapshot ${row.name}`, isKubernetes)),
    })),
    snapshotCount: snapshots.length,
    oldestBackup: findOldestBackup(snapshots, restorableSpans),
    // Its condition does not age, so it counts only while an operator works.
    heartbeat: around.unattendedSince ? undefined : describeHeartbeat(archiving, around.policies),
    restorableSpans,
    momentCommands: changes && formatRestores(cluster, 'TIME', 'TIME', isKubernetes),
    keptAside: keptAsideRows(cluster),
    upcoming: upcoming(cluster, policies, now),
    policies,
    stores: stores.map(storeRow),
  };
}

/** Only a step of a tenth of the keys is worth its own two points in a curve. */
function showCount({ counts }: CountedKeys): ClusterDetails['keyCount'] {
  const show = (time: number, { keys, revision }: KeyCount) => ({ time: timestamp(new Date(time)), keys, revision });
  const changes = counts.slice(1).flatMap((count, at) => {
    const before = counts[at]!;
    const isLarge = Math.abs(count.keys - before.keys) * 10 > Math.max(count.keys, before.keys);
    return isLarge ? [show(before.time, before), show(count.countedTime, count)] : [];
  });
  return { keys: counts.at(-1)!.keys, changes };
}

/** A majority may take writes while the last member still waits for a node. */
const isUnformed = (cluster: AnyCluster): boolean =>
  isOwn(cluster) && !cluster.status?.formed && cluster.status?.members?.some(({ ready }) => ready) === false;

function findOldestBackup(snapshots: readonly SnapshotRow[], spans: readonly TimeSpan[] = []): string | undefined {
  const good = snapshots.filter(({ restoresFrom, isOfLostHistory }) => restoresFrom.length > 0 && !isOfLostHistory);
  const times = [...good.map(({ time }) => time), ...spans.map(({ from }) => from)];
  return times.sort((a, b) => Date.parse(a) - Date.parse(b))[0];
}

function findRestoreTest(
  policies: readonly RaftSnapshotPolicy[],
  snapshots: readonly RaftSnapshot[],
): RestoreTestRow | undefined {
  const testing = policies.filter(({ spec }) => spec.verification?.mode === 'Restore');
  // A policy's time may be that of a checksum, so it counts only for a reader who sees no snapshots.
  const passed =
    snapshots.length === 0
      ? testing.map(({ status }) => status?.verification?.lastTime)
      : snapshots
          .filter((snapshot) => !lacksKey(snapshot))
          .map(({ status }) => (status?.verification?.mode === 'Restore' ? status.verification.time : undefined));
  const lastPassed = passed.filter(Boolean).sort().at(-1);
  if (lastPassed === undefined && testing.length === 0) return undefined;
  const byCount = testing.find(({ spec }) => !spec.suspend && spec.verification?.schedule === undefined);
  return {
    lastPassed,
    seconds: snapshots
      .map(({ status }) => status?.verification)
      .find((verification) => verification?.mode === 'Restore' && verification.time === lastPassed)?.restoreSeconds,
    next: testing.flatMap(({ status }) => status?.verification?.nextScheduleTime ?? []).sort()[0],
    every: byCount && (byCount.spec.verification?.every ?? 1),
  };
}

function formatRestores(cluster: AnyCluster, at: string, moment: string, isKubernetes: boolean): RestoreCommands {
  // The operator cannot replace the data of an etcd that it does not run.
  const into = isExternal(cluster) && !productOf(cluster) ? ' --into restored --size 10Gi' : '';
  const named = namedAs(cluster);
  return {
    restoreCommand: pluginCommand('restore', named, moment + into),
    putBackCommands: productOf(cluster) ? undefined : formatPutBacks(named, at, moment, isKubernetes),
  };
}

/** The embedded engine reports the version of the protocol that it speaks. Its own is in its image. */
function describeRelease(cluster: AnyCluster): string | undefined {
  const { version } = cluster.status ?? {};
  if (version === undefined) return undefined;
  if (isOpenBao({ version })) return `OpenBao ${unmarkVersion(version)}`;
  return engineOf(cluster) === 'Embedded' ? `API of etcd ${version}` : `version ${version}`;
}

function describeAccess(
  cluster: AnyCluster,
): Pick<
  ClusterDetails,
  | 'endpoints'
  | 'connectCommand'
  | 'clientSecret'
  | 'users'
  | 'usersState'
  | 'rootPassword'
  | 'clientManifest'
  | 'clientAdvice'
  | 'clients'
  | 'expiringUsers'
> {
  if (isExternal(cluster)) return { endpoints: cluster.spec.external.endpoints };
  const named = namedAs(cluster);
  const host = `${clusterNames(named.name).client}.${named.namespace}.svc`;
  return {
    endpoints: [`${schemeOf(cluster)}://${host}:${ports.client}`],
    connectCommand: pluginCommand('connect', named),
    clientSecret: cluster.spec.tls.mode === 'Disabled' ? undefined : secretsOf(cluster).client,
    ...describeUsers(cluster),
    clientManifest: [
      `apiVersion: ${apiVersion}`,
      'kind: RaftClient',
      `metadata: {name: app, namespace: "${named.namespace}"}`,
      'spec:',
      `  cluster: {name: "${named.name}", namespace: "${named.namespace}"}`,
      '  access: [{prefix: /app/, permission: ReadWrite}]',
      ...(cluster.spec.tls.mode === 'Managed' ? [] : ['  authentication: Password']),
    ].join('\n'),
    clientAdvice: wantsUsers(cluster)
      ? undefined
      : `This needs spec.engine.${cluster.spec.engine.type.toLowerCase()}.users.enabled: true in the cluster, which shuts out all clients without a user.`,
    clients: cluster.status?.clients,
    expiringUsers: cluster.status?.clientCertificates?.expiringUsers,
  };
}

function describeUsers(cluster: RaftCluster): Pick<ClusterDetails, 'users' | 'usersState' | 'rootPassword'> {
  const { reason = '', message } = findCondition(cluster.status?.conditions, 'UsersReady') ?? {};
  const { words, steps = [] } = findAdvice(cluster, 'UsersReady');
  const state = ({ Enabled: 'on', Disabled: 'off' } as const)[reason];
  return {
    usersState: state ?? (wantsUsers(cluster) === undefined ? 'not managed' : undefined),
    users: state && `Users are ${state}: ${words === undefined ? message : 'clients must be etcd users'}.`,
    ...(words !== undefined && { rootPassword: { message: words, commands: steps.map(({ command }) => command) } }),
  };
}

function showFinding({ weight, tells: _, follows: __, brief: ___, ...finding }: Finding): ShownFinding {
  const { health, place, check } = weight;
  return { ...finding, health, place, check };
}

function keptAsideRows({ status }: AnyCluster): KeptAsideRow[] {
  const all = status?.quorumLoss?.allDataLost ? [] : (status?.keptAside ?? []);
  // A restore that found no data has begun on new disks, which lack all that was kept before.
  return all
    .slice(all.findLastIndex((entry) => !holdsData(entry)) + 1)
    .toReversed()
    .map(({ lineage, record, uid, revision, sizeBytes, until }) => ({
      name: `before-${lineage}`,
      what: `before ${record?.replace('/', ' ') ?? 'a restore or a recovery'}`,
      ...(status?.pastRestores?.some((past) => past.uid === uid) && { isForUndo: true }),
      revision,
      sizeBytes,
      until,
    }));
}

/** The restores whose data of before the members keep. */
function undoable(status: AnyCluster['status']): { name: string; until?: string }[] {
  const { keptAside = [], pastRestores = [] } = status ?? {};
  return pastRestores.flatMap(({ name, uid }) =>
    keptAside.filter((kept) => kept.uid === uid && holdsData(kept)).map(({ until }) => ({ name, until })),
  );
}

function upcoming({ status }: AnyCluster, policies: readonly PolicyRow[], now: number) {
  const all = [
    ...policies.map(({ kind, name, next }) => ({
      time: next,
      what: `${kind === 'RaftCompactionPolicy' ? 'Compaction' : 'Snapshot'} by policy ${name}`,
    })),
    ...undoable(status)
      .filter(({ until = '' }) => Date.parse(until) > now)
      .map(({ name, until }) => ({ time: until, what: `Last chance to undo restore ${name}` })),
    { time: status?.certificatesChecked?.until, what: 'Renewal of certificates' },
    ...(status?.certificatesChecked ? [] : [{ time: status?.certificatesExpire, what: 'A certificate expires' }]),
  ];
  return all
    .flatMap(({ time, what }) => (time === undefined ? [] : [{ time, what }]))
    .sort((a, b) => Date.parse(a.time) - Date.parse(b.time));
}
