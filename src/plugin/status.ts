/** `status`: one cluster on one screen, or a line for each. It reads only objects, so it works while the operator is down. */
import {
  raftCompaction,
  raftCompactionPolicy,
  raftRecovery,
  raftRestore,
  raftSnapshot,
  raftSnapshotPolicy,
  raftSnapshotStore,
} from '../api/kinds.ts';
import { isLasting } from '../controllers/labels.ts';
import { pause, systemClock } from '../kube/clock.ts';
import { TransportError } from '../kube/errors.ts';
import { keyBeside, keyOf } from '../kube/objects.ts';
import { clusterDetails, clusterLine, type Surroundings } from '../overview/cluster-details.ts';
import { byUrgency } from '../overview/cluster-state.ts';
import type { ClusterRow } from '../overview/shown.ts';
import { clusterLines, lastSnapshotWords } from './cluster-lines.ts';
import type { PluginCommand } from './plugin-flags.ts';
import { tabled, wrapped } from './screen.ts';
import type { Session } from './session.ts';

const AGAIN_MS = 1_000;

export async function status(session: Session, { words: [name] }: PluginCommand): Promise<void> {
  const { screen, flags, signal, wantsJson } = session;
  const look = async () => {
    if (name === undefined) {
      const rows = await listed(session);
      return { data: rows, lines: listLines(rows, session) };
    }
    const [cluster, around] = await Promise.all([session.cluster(name), surroundings(session)]);
    const details = clusterDetails(cluster, around, session.now);
    return { data: details, lines: clusterLines(details, session.now, screen, [...session.hidden]) };
  };
  let seen = await look();
  if (!flags.watch) return wantsJson ? screen.json(seen.data) : screen.print(seen.lines);
  for (let before = '', silence: string[] = []; !signal.aborted; ) {
    const said = JSON.stringify(seen.data);
    if (screen.isTerminal && !wantsJson) screen.redraw([...silence, ...seen.lines]);
    else if (said !== before) wantsJson ? screen.json(seen.data, 0) : screen.print([...seen.lines, '']);
    before = said;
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

export async function surroundings(session: Session): Promise<Surroundings> {
  const [recoveries, restores, compactions, snapshots, policies, compactionPolicies, stores] = await Promise.all([
    session.visible(raftRecovery),
    session.visible(raftRestore),
    session.visible(raftCompaction),
    session.visible(raftSnapshot),
    session.visible(raftSnapshotPolicy),
    session.visible(raftCompactionPolicy),
    session.visible(raftSnapshotStore),
  ]);
  const runs = [...recoveries, ...restores, ...compactions, ...snapshots];
  return { runs, policies: [...policies, ...compactionPolicies], stores };
}

async function listed(session: Session): Promise<ClusterRow[]> {
  const where = { namespace: session.flags['all-namespaces'] ? undefined : session.namespace };
  const [clusters, snapshots] = await Promise.all([session.clusters(where), session.visible(raftSnapshot, where)]);
  const taken = new Map(clusters.map((cluster) => [keyOf(cluster), [] as (typeof snapshots)[number][]]));
  for (const one of snapshots) taken.get(keyBeside(one, one.spec.clusterName))?.push(one);
  return clusters
    .filter(isLasting)
    .map((cluster) => clusterLine(cluster, taken.get(keyOf(cluster))!, session.now))
    .sort(byUrgency);
}

function listLines(rows: readonly ClusterRow[], { screen, flags, namespace, now }: Session): string[] {
  const isAll = flags['all-namespaces'];
  if (rows.length === 0)
    return wrapped(
      `There is no RaftCluster${isAll ? '' : ` in namespace ${namespace}. -A lists all namespaces`}.`,
      screen.columns,
    );
  const lines = rows.map((row) => [
    isAll ? keyOf(row) : row.name,
    row.state,
    row.members ?? '',
    lastSnapshotWords(row, now),
    row.summary ?? '',
  ]);
  return tabled([['NAME', 'STATE', 'MEMBERS', 'LAST SNAPSHOT', 'WHY'], ...lines], screen.columns);
}
