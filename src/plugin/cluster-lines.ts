/** One cluster as lines for a terminal. Pure. */
import { raftSnapshot } from '../api/kinds.ts';
import { inUnits } from '../controllers/units.ts';
import type { ClusterDetails, ClusterRow, SnapshotRow, State } from '../overview/shown.ts';
import { fromNow } from '../overview/time-words.ts';
import { explained, plain, type Screen, type Tone, tabled, wrapped } from './screen.ts';

const MOST_SNAPSHOTS = 3;

const tones: Readonly<Record<State, Tone>> = {
  Down: 'red',
  Warning: 'yellow',
  Changing: 'cyan',
  Healthy: 'green',
  Hibernated: 'dim',
};

export function lastSnapshotWords({ lastSnapshot, lastSnapshotNote }: ClusterRow, now: number): string {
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
