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
import { inUnits } from '../controllers/units.ts';
import { pause, systemClock } from '../kube/clock.ts';
import { TransportError } from '../kube/errors.ts';
import { keyBeside, keyOf } from '../kube/objects.ts';
import { clusterDetails, clusterLine, type Surroundings } from '../overview/cluster-details.ts';
import { byUrgency } from '../overview/cluster-state.ts';
import type { ClusterDetails, ClusterRow, SnapshotRow, State } from '../overview/shown.ts';
import { fromNow } from '../overview/time-words.ts';
import type { PluginCommand } from './plugin-flags.ts';
import { explained, plain, type Screen, type Tone, tabled, wrapped } from './screen.ts';
import type { Session } from './session.ts';

const AGAIN_MS = 1_000;
const MOST_SNAPSHOTS = 3;

const tones: Readonly<Record<State, Tone>> = {
  Down: 'red',
  Warning: 'yellow',
  Changing: 'cyan',
  Healthy: 'green',
  Hibernated: 'dim',
};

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

function lastSnapshotWords({ lastSnapshot, lastSnapshotNote }: ClusterRow, now: number): string {
  if (lastSnapshot === undefined) return 'none';
  return `${fromNow(lastSnapshot, now)}${lastSnapshotNote === undefined ? '' : `, ${lastSnapshotNote}`}`;
}

/** `hidden`: kinds that the user may not list. */
export function clusterLines(
  cluster: ClusterDetails,
  now: number,
  screen: Pick<Screen, 'columns' | 'toned'>,
  hidden: readonly string[],
): string[] {
  const { columns } = screen;
  const { name, namespace, state, engine, sizeBytes, quotaBytes, revision, memberRows, snapshots, snapshotCount } =
    cluster;
  const part = (title: string, lines: readonly string[]) =>
    lines.length === 0 ? [] : ['', screen.toned('bold', title), ...lines];
  const text = (words: string) => wrapped(words, columns, '  ');
  const toType = (line: string | undefined) => (line === undefined ? [] : [`  ${screen.toned('cyan', line)}`]);
  const facts = [
    `${engine}${cluster.isExternal ? ', external' : ''}`,
    ...(sizeBytes === undefined
      ? []
      : [`${inUnits(sizeBytes)}${quotaBytes === undefined ? '' : ` of ${inUnits(quotaBytes)}`}`]),
    ...(revision === undefined ? [] : [`revision ${revision}`]),
  ];
  const shown = snapshots.slice(0, MOST_SNAPSHOTS);
  const problems = [...cluster.policies, ...cluster.stores, ...shown.map((one) => ({ ...one, problem: one.message }))];
  const told = (some: readonly { name: string; problem?: string }[]) =>
    some.flatMap((one) => (one.problem ? text(`${one.name}: ${one.problem}`) : []));
  const isKnown = !hidden.includes(raftSnapshot.plural);
  return [
    `${screen.toned('bold', plain(`${namespace}/${name}`))}  ${screen.toned(tones[state], state)}`,
    ...wrapped(facts.join(', '), columns),
    ...cluster.troubles.flatMap(({ isOutage, title, message, command }) => [
      '',
      screen.toned(isOutage ? 'red' : 'yellow', title),
      ...text(message),
      ...toType(command),
    ]),
    ...part('Going on', [
      ...cluster.runs.flatMap((run) => [
        ...text(`${run.kind} ${run.name}${run.percent === undefined ? '' : `, ${run.percent}%`}: ${run.message}`),
        ...toType(run.command),
      ]),
      ...cluster.notes.flatMap(text),
    ]),
    ...part(`Members ${plain(cluster.members ?? '')}`, [
      ...tabled(
        memberRows.map((member) => [member.name, member.state, member.role ?? '']),
        columns,
        '  ',
      ),
      ...(cluster.troubles.length > 0
        ? []
        : told(memberRows.map((member) => ({ ...member, problem: member.message })))),
    ]),
    ...part(snapshotCount > shown.length ? `Snapshots, the newest of ${snapshotCount}` : 'Snapshots', [
      ...tabled(
        shown.map((one) => [one.name, fromNow(one.time, now), verdictOn(one), one.keptFor.join(',')]),
        columns,
        '  ',
      ),
      ...(shown.length === 0 && isKnown ? text('none') : []),
      ...(cluster.lastSnapshotNote === undefined ? [] : text(`last backup: ${lastSnapshotWords(cluster, now)}`)),
      ...told(problems),
    ]),
    ...part(
      'Kept aside on each volume',
      tabled(
        cluster.keptAside.map(({ what, sizeBytes: size, until }) => [
          what,
          size === undefined ? '' : inUnits(size),
          until === undefined ? 'until you confirm' : `ends ${fromNow(until, now)}`,
        ]),
        columns,
        '  ',
      ),
    ),
    ...part(
      'Next',
      cluster.upcoming.length === 0
        ? []
        : explained(
            cluster.upcoming.map(({ time, what }) => [fromNow(time, now), what]),
            columns,
            '  ',
          ),
    ),
    ...(hidden.length === 0
      ? []
      : ['', ...wrapped(`Not shown, since you may not list them: ${hidden.toSorted().join(', ')}`, columns)]),
  ];
}

function verdictOn({ outcome, verified, givenUpBy }: SnapshotRow): string {
  if (outcome !== 'Succeeded') return outcome.toLowerCase();
  if (givenUpBy !== undefined && verified?.outcome !== 'Failed') return 'given up';
  return verified?.outcome === 'Succeeded' ? 'verified' : verified?.outcome === 'Failed' ? 'bad' : 'complete';
}
