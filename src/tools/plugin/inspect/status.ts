/**
 * `status`: one cluster on one screen, or a line for each. It reads only objects and a member's metrics, so it works
 * while the operator is down.
 */

import {
  raftCompaction,
  raftCompactionPolicy,
  raftRecovery,
  raftRestore,
  raftSnapshot,
  raftSnapshotPolicy,
  raftSnapshotStore,
} from '../../../api/kinds.ts';
import { pause, systemClock } from '../../../base/clock.ts';
import type { ListSelection } from '../../../kube/contract.ts';
import { TransportError } from '../../../kube/errors.ts';
import { keyBeside, keyOf } from '../../../kube/objects.ts';
import { chooseChanges } from '../../../operator/health/changes-row.ts';
import { findEarliestMoment, formatRisk, formatSnapshotRisk } from '../../../operator/health/changes-words.ts';
import { byUrgency } from '../../../operator/health/cluster-state.ts';
import { operatorAway } from '../../../operator/health/findings/operator.ts';
import { type ClusterDetails, type ClusterRow, describeState } from '../../../operator/health/shown.ts';
import { fromNow } from '../../../operator/health/time-words.ts';
import { isLasting } from '../../../operator/resources/labels.ts';
import { formatSize } from '../../../operator/resources/words/units.ts';
import { clusterDetails, type Surroundings, toListedCluster } from '../../../operator/screens/cluster-details.ts';
import type { PluginCommand } from '../flags/plugin-flags.ts';
import { readKeyCount } from '../member-metrics.ts';
import { wrapped } from '../screen.ts';
import type { Session } from '../session.ts';
import { clusterLines, lastSnapshotWords } from './cluster-lines.ts';
import { describeEmptyList, formatList, type ListColumn, listSelected } from './lists.ts';
import { askForOperators } from './operator-presence.ts';

const AGAIN_MS = 1_000;

export async function status(session: Session, { words: [name] }: PluginCommand): Promise<void> {
  const { screen, flags, signal } = session;
  const { output } = flags;
  const look = () => (name === undefined ? lookAtAll(session) : lookAtOne(session, name));
  let seen = await look();
  const redraws = flags.watch && screen.isTerminal && !output;
  if (!flags.watch) output ? screen.data(seen.data, output) : screen.print(seen.lines);
  if (!flags.watch) return;
  for (let before = '', silence: string[] = []; !signal.aborted;) {
    const json = JSON.stringify(seen.data);
    if (redraws) screen.redraw([...silence, ...seen.lines]);
    else if (json !== before) output ? screen.item(seen.data, output) : screen.print([...seen.lines, '']);
    before = json;
    await pause(systemClock, AGAIN_MS, signal);
    try {
      seen = await look();
      silence = [];
    } catch (error) {
      if (!(error instanceof TransportError)) throw error;
      if (silence.length === 0)
        silence = wrapped(`Kubernetes does not answer since ${new Date().toLocaleTimeString()}.`, screen.columns);
    }
  }
}

interface Seen {
  readonly data: unknown;
  readonly lines: readonly string[];
}

async function lookAtOne(session: Session, name: string): Promise<Seen> {
  const [cluster, around] = await Promise.all([session.cluster(name), surroundings(session)]);
  const [{ unattendedSince }, keys] = await Promise.all([
    askForOperators(session)(cluster),
    readKeyCount(session, cluster),
  ]);
  const details = { ...clusterDetails(cluster, { ...around, unattendedSince }, session.now), keys };
  const lines = clusterLines(details, session.now, session.screen, [...session.hidden], session.flags.wide);
  const wide = session.flags.wide ? ['', ...formatRows(session, [details])] : [];
  return { data: details, lines: [...lines, ...wide] };
}

async function lookAtAll(session: Session): Promise<Seen> {
  const rows = await listed(session);
  const lines = rows.length === 0 ? describeEmptyList(session, 'RaftCluster') : formatRows(session, rows);
  return { data: rows, lines };
}

export async function surroundings(session: Session, where?: ListSelection): Promise<Surroundings> {
  const [recoveries, restores, compactions, snapshots, policies, compactionPolicies, stores] = await Promise.all([
    session.visible(raftRecovery, where),
    session.visible(raftRestore, where),
    session.visible(raftCompaction, where),
    session.visible(raftSnapshot, where),
    session.visible(raftSnapshotPolicy, where),
    session.visible(raftCompactionPolicy, where),
    session.visible(raftSnapshotStore, where),
  ]);
  const runs = [...recoveries, ...restores, ...compactions, ...snapshots];
  return { runs, policies: [...policies, ...compactionPolicies], stores };
}

type Row = ClusterRow & Pick<ClusterDetails, 'version' | 'revision'>;

async function listed(session: Session): Promise<Row[]> {
  const [clusters, snapshots, policies] = await listSelected(session, (where) =>
    // The labels are those of clusters.
    Promise.all([
      session.clusters(where),
      session.visible(raftSnapshot, { namespace: where.namespace }),
      session.visible(raftSnapshotPolicy, { namespace: where.namespace }),
    ]),
  );
  const taken = new Map(clusters.map((cluster) => [keyOf(cluster), [] as (typeof snapshots)[number][]]));
  for (const snapshot of snapshots) taken.get(keyBeside(snapshot, snapshot.spec.clusterName))?.push(snapshot);
  const archiving = policies.filter(({ spec }) => spec.changes !== undefined && spec.clusterName !== undefined);
  const lasting = clusters.filter(isLasting);
  const presences = await Promise.all(lasting.map(askForOperators(session)));
  const unattended = presences.map(({ unattendedSince }) => unattendedSince);
  const first = unattended.findIndex(Boolean);
  // A screen that is redrawn has it in the column WHY.
  if (first >= 0 && !session.flags.watch) {
    const { message, command } = operatorAway.describe(lasting[first]!.metadata.namespace, unattended[first]!);
    session.screen.tell(message, command);
  }
  return lasting
    .map((cluster, at) => ({
      ...toListedCluster(cluster, taken.get(keyOf(cluster))!, session.now, unattended[at]),
      changes: chooseChanges(
        archiving.filter((policy) => keyBeside(policy, policy.spec.clusterName) === keyOf(cluster)),
        session.now,
        { cluster, isUnattended: unattended[at] !== undefined },
      ),
      version: cluster.status?.version,
      revision: cluster.status?.revision,
    }))
    .sort(byUrgency);
}

function formatRows(session: Session, rows: readonly Row[]): string[] {
  const { now } = session;
  const ofChanges: ListColumn<Row>[] = [
    { head: 'AT RISK', cell: (row) => (row.changes ? formatRisk(row.changes) : formatSnapshotRisk(row)) },
    { head: 'ANY MOMENT SINCE', cell: ({ changes }) => changes && findEarliestMoment(changes), isWide: true },
    { head: 'GAPS', cell: ({ changes }) => changes?.gapCount, isWide: true },
  ];
  return formatList(session, rows, [
    { head: 'STATE', cell: ({ state }) => describeState(state) },
    { head: 'MEMBERS', cell: ({ members }) => members },
    { head: 'LAST SNAPSHOT', cell: (row) => lastSnapshotWords(row, now) },
    ...(rows.some(({ changes }) => changes) ? ofChanges : []),
    { head: 'NEXT SNAPSHOT', cell: ({ nextSnapshot }) => nextSnapshot && fromNow(nextSnapshot, now), isWide: true },
    { head: 'ENGINE', cell: ({ engine }) => engine, isWide: true },
    // The embedded engine reports the version of etcd's API that it speaks.
    {
      head: 'VERSION',
      cell: ({ engine, version }) => (engine === 'Embedded' ? version && `API ${version}` : version),
      isWide: true,
    },
    { head: 'LEADER', cell: ({ leader }) => leader, isWide: true },
    {
      head: 'SIZE',
      cell: ({ sizeBytes }) => (sizeBytes === undefined ? undefined : formatSize(sizeBytes)),
      isWide: true,
    },
    { head: 'REVISION', cell: ({ revision }) => revision, isWide: true },
    { head: 'WHY', cell: ({ summary }) => summary },
  ]);
}
