/** One cluster as lines for a terminal. */

import { raftSnapshot } from '../../../api/kinds.ts';
import {
  explainNoMoment,
  explainRisk,
  findEarliestMoment,
  formatMissing,
  formatRisk,
  isOverLimit,
} from '../../../operator/health/changes-words.ts';
import { pluginCommand } from '../../../operator/health/cluster-state.ts';
import type { Place, Step } from '../../../operator/health/finding.ts';
import { NEWEST_SNAPSHOTS } from '../../../operator/health/findings/list-findings.ts';
import {
  type ChangesRow,
  type ClusterDetails,
  type ClusterRow,
  describeAbsence,
  describeKept,
  describeMember,
  describeRestoreTest,
  describeState,
  findingsAt,
  groupKeptAside,
  listOtherRuns,
  type RunRow,
  type ShownTrouble,
  type SnapshotRow,
  type State,
  trimIfDown,
} from '../../../operator/health/shown.ts';
import { describeTimeLeft, fromNow, spanWords } from '../../../operator/health/time-words.ts';
import { counted, formatSize } from '../../../operator/resources/words/units.ts';
import { formatTime } from '../../archive/time-zones.ts';
import { explained, formatTable, plain, type Screen, type Tone, wrapped } from '../screen.ts';
import { sayOnce } from './say-once.ts';

const MAX_CLIENTS = 5;
const MAX_GAPS = 2;
const EARLIEST = 'Earliest moment';
/** Of one message. `-o json` has all of it. */
const MAX_LINES = 6;
/** The height of a usual terminal. */
const SCREEN_LINES = 24;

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

type Shown = ClusterDetails & { readonly keys?: number | undefined };
type Surface = Pick<Screen, 'columns' | 'toned' | 'formatCommand'>;

/** How the parts of the screen are laid out. */
function openLayout(cluster: Shown, screen: Surface) {
  const { columns } = screen;
  const part = (title: string, lines: readonly string[]) =>
    lines.length === 0 ? [] : ['', screen.toned('bold', title), ...lines];
  const once = sayOnce();
  const wholeText = (words: string) => wrapped(once(words), columns, '  ');
  const text = (words: string) => {
    const lines = wholeText(words);
    return lines.length > MAX_LINES ? [...lines.slice(0, MAX_LINES - 1), '  … (-o json has the rest)'] : lines;
  };
  const toType = (line: string | undefined) =>
    line === undefined ? [] : [`  ${screen.toned('cyan', screen.formatCommand(line))}`];
  const stepLines = ({ words = '', command }: Partial<Step>) => [...wholeText(words), ...toType(command)];
  const table = (rows: readonly (readonly string[])[]) => formatTable(rows, columns, '  ');
  const remarks = (place: Place) =>
    findingsAt(cluster, place).flatMap(({ title, message }) => text(title ? `${title}: ${message}` : message));
  const notices = (place: Place) =>
    findingsAt(cluster, place).flatMap(({ title, message, command, steps = [] }) => [
      '',
      // A notice that only shortens a wait is the whole answer.
      ...(cluster.state === 'Changing' && isInHead(cluster, title, columns)
        ? []
        : [screen.toned('bold', plain(title))]),
      ...wholeText(message),
      ...toType(command),
      ...steps.flatMap(stepLines),
    ]);
  return { screen, part, text, wholeText, toType, stepLines, table, remarks, notices };
}

type Layout = ReturnType<typeof openLayout>;

export interface Section {
  readonly lines: readonly string[];
  /** A cure or a notice. */
  readonly isAdvice?: boolean;
  /**
   * `words` stand for the section on a screen that is too long. The lowest `rank` is folded first.
   * `outlastsAdvice`: it is folded only if the screen is too long even without its cures and notices.
   */
  readonly fold?: { readonly rank: number; readonly words: string; readonly outlastsAdvice?: true };
}

/** `hidden`: kinds that the user may not list. `isWide`: nothing is folded. */
export const clusterLines = (...given: Parameters<typeof listSections>): string[] =>
  listSections(...given).flatMap(({ lines }) => lines);

export function listSections(
  cluster: Shown,
  now: number,
  screen: Surface,
  hidden: readonly string[],
  isWide = false,
): Section[] {
  const layout = openLayout(cluster, screen);
  const { part, text, notices } = layout;
  const { changes, troubles, unformed, startNote, clients, keptAside } = cluster;
  const isCalm = troubles.length === 0 && cluster.state !== 'Down';
  // An empty start may explain why there is no backup.
  const isBackedUp = !unformed && cluster.lastSnapshot !== undefined && cluster.lastSnapshotNote === undefined;
  const sections: Section[] = [
    { lines: headLines(cluster, now, screen) },
    { lines: [...troubleLines(cluster, layout, isWide), ...notices('notice')], isAdvice: true },
    ...runSections(cluster, layout),
    { lines: memberLines(cluster, layout) },
    {
      lines: clientLines(trimIfDown(cluster), layout),
      fold: { rank: 4, words: `clients (${clients?.ready}/${clients?.total} ready)` },
    },
    { lines: notices('clients'), isAdvice: true },
    {
      lines: unformed ? [] : snapshotLines(cluster, now, layout, !hidden.includes(raftSnapshot.plural)),
      fold: { rank: 5, words: `snapshots (last backup: ${lastSnapshotWords(cluster, now)})` },
    },
    {
      lines:
        changes && !unformed
          ? part(plain(`Changes, archived in store ${changes.store}`), changesLines(changes, now, screen))
          : [],
      fold: { rank: 6, words: 'changes', outlastsAdvice: true },
    },
    {
      lines: keptLines(cluster, now, layout),
      fold: { rank: 3, words: `data kept ${keptAside.some(({ isForUndo }) => isForUndo) ? 'for undo' : 'aside'}` },
    },
    { lines: isCalm && !unformed ? nextLines(cluster, now, screen) : [], fold: { rank: 1, words: 'next runs' } },
    {
      lines: part('First start', startNote && (isWide || !isBackedUp) ? text(startNote) : []),
      fold: { rank: 2, words: 'first start' },
    },
    {
      lines:
        hidden.length === 0
          ? []
          : ['', ...wrapped(`Not shown, since you may not list them: ${hidden.toSorted().join(', ')}`, screen.columns)],
    },
  ];
  return isWide ? sections : foldToScreen(sections, screen.columns);
}

/** Folds one section after the other, until the screen fits a terminal or nothing is left to fold. */
function foldToScreen(all: readonly Section[], columns: number): Section[] {
  const foldable = all
    .filter(({ fold, lines }) => fold && lines.length > 0)
    .sort((a, b) => a.fold!.rank - b.fold!.rank);
  let shown = [...all];
  for (const [at, next] of foldable.entries()) {
    const counting = shown.filter(({ isAdvice }) => !(isAdvice && next.fold!.outlastsAdvice));
    if (counting.flatMap(({ lines }) => lines).length <= SCREEN_LINES) break;
    const folded = foldable.slice(0, at + 1);
    const words = folded.map(({ fold }) => fold!.words).reverse();
    shown = [
      ...all.filter((section) => !folded.includes(section)),
      { lines: wrapped(`-o wide adds: ${words.join(', ')}`, columns) },
    ];
  }
  return shown;
}

/** The answer and the facts. */
function headLines(cluster: Shown, now: number, screen: Surface): string[] {
  const { state, engine, sizeBytes, quotaBytes, revision } = cluster;
  const { columns } = screen;
  const facts = [
    `${engine}${cluster.isExternal ? ', external' : ''}`,
    ...(cluster.release === undefined ? [] : [cluster.release]),
    ...(cluster.keys === undefined ? [] : [counted(cluster.keys, 'key')]),
    ...(sizeBytes === undefined
      ? []
      : [`${formatSize(sizeBytes)}${quotaBytes === undefined ? '' : ` of ${formatSize(quotaBytes)}`}`]),
    ...describeTimeLeft(cluster.fullTime, now),
    ...(revision === undefined ? [] : [`revision ${revision}`]),
  ];
  const access = [...cluster.endpoints, ...(cluster.usersState ? [`users are ${cluster.usersState}`] : [])];
  const answer = fitAnswer(cluster, columns) ?? describeState(state);
  return [
    `${screen.toned('bold', formatTitle(cluster))}  ${screen.toned(tones[state], answer)}`,
    ...wrapped(facts.join(', '), columns),
    ...wrapped(access.join(', '), columns),
    ...(cluster.restored ? wrapped(cluster.restored, columns) : []),
  ];
}

const formatTitle = ({ namespace, name }: Shown): string => plain(`${namespace}/${name}`);

/** The state with its summary. Undefined if the first line has no room for that. */
function fitAnswer(cluster: Shown, columns: number): string | undefined {
  const { state, summary } = cluster;
  const answer = `${describeState(state)}${summary === undefined ? '' : `: ${summary}`}`;
  const [first, more] = wrapped(answer, columns - formatTitle(cluster).length - 2);
  return more === undefined ? first : undefined;
}

const isInHead = (cluster: Shown, title: string, columns: number): boolean =>
  title === cluster.summary && fitAnswer(cluster, columns) !== undefined;

/** The trouble to mend first, with its cure. Each other one gets its title and its command. */
function troubleLines(cluster: Shown, { screen, wholeText, toType, stepLines }: Layout, isWide: boolean): string[] {
  const { troubles } = cluster;
  const titleLines = ({ title, isOutage }: ShownTrouble) =>
    wrapped(title, screen.columns).map((line) => screen.toned(isOutage ? 'red' : 'yellow', line));
  const whole = troubles.filter((trouble, at) => isWide || at === 0 || trouble.needsWords);
  const brief = troubles.filter((trouble) => !whole.includes(trouble));
  return [
    ...whole.flatMap((trouble) => [
      '',
      ...(isInHead(cluster, trouble.title, screen.columns) ? [] : titleLines(trouble)),
      ...wholeText(trouble.message),
      ...(trouble.steps ?? [{ command: trouble.command }]).flatMap(stepLines),
    ]),
    ...(brief.length === 0
      ? []
      : [
          '',
          ...brief.flatMap((trouble) => [...titleLines(trouble), ...toType(trouble.command)]),
          `To read more of ${brief.length === 1 ? 'this' : 'these'}: ${screen.formatCommand(pluginCommand('check', cluster))}`,
        ]),
  ];
}

function runSections(cluster: Shown, { part, text, toType, remarks }: Layout): Section[] {
  const linesOf = (run: RunRow) => {
    const title = `${run.kind} ${run.name}${run.source ? ` of ${run.part ? `${run.part} from ` : ''}${run.source}` : ''}${run.percent === undefined ? '' : `, ${run.percent}%`}`;
    // While the cluster is down, all that waits for it quotes its status.
    if (cluster.state === 'Down' && run.isWaiting && run.kind !== 'RaftRecovery')
      return text(`${title}: ${run.step.toLowerCase()}`);
    return [...text(`${title}: ${run.message}`), ...toType(run.command === cluster.command ? undefined : run.command)];
  };
  const runs = listOtherRuns(cluster);
  const waiting = runs.filter(({ problem, isWaiting }) => problem ?? isWaiting);
  const working = runs.filter((run) => !waiting.includes(run));
  const hasRow = ({ kind, name, step }: RunRow) =>
    kind === raftSnapshot.kind && step === 'Running' && listNewest(cluster).some((snapshot) => snapshot.name === name);
  return [
    // A run that waits says what for, and what to type.
    { lines: part('Waiting', waiting.flatMap(linesOf)), isAdvice: true },
    { lines: part('Going on', [...working.filter((run) => !hasRow(run)).flatMap(linesOf), ...remarks('goingOn')]) },
  ];
}

function memberLines(cluster: Shown, { screen, part, table, remarks }: Layout): string[] {
  const { members = '', memberRows, troubles, unformed, leader } = cluster;
  if (unformed?.pods === 0) return [];
  const title = `Members ${plain(members)}`;
  const areWell = memberRows.every((member) => describeMember(member) === 'Serving') && remarks('members').length === 0;
  // The trouble is elsewhere, and needs the room.
  if (troubles.length > 0 && leader !== undefined && areWell)
    return ['', `${screen.toned('bold', title)}, ${plain(leader)} leads`];
  const rows = memberRows.map((member) => [member.name, describeMember(member), member.role ?? '', member.node ?? '']);
  return part(title, [...table(rows), ...remarks('members')]);
}

function clientLines({ clients }: Shown, { part, table, text }: Layout): string[] {
  if (clients === undefined) return [];
  return part(`Clients ${clients.ready}/${clients.total}`, [
    ...table(
      clients.listed
        .slice(0, MAX_CLIENTS)
        .map((client) => [`${client.namespace}/${client.name}`, client.reason ?? 'Ready']),
    ),
    ...(clients.total > MAX_CLIENTS ? text(`and ${clients.total - MAX_CLIENTS} more`) : []),
    ...(clients.message === undefined ? [] : text(clients.message)),
  ]);
}

const listNewest = ({ snapshots }: Shown) => snapshots.slice(0, NEWEST_SNAPSHOTS);

/** `isKnown`: the user may list snapshots. */
function snapshotLines(
  cluster: Shown,
  now: number,
  { part, table, text, remarks }: Layout,
  isKnown: boolean,
): string[] {
  const { snapshotCount, restoreTest, heartbeat, runs, lastSnapshotName, lastSnapshotNote } = cluster;
  const shown = listNewest(cluster);
  const rows = shown.map((snapshot) => {
    const { percent } = runs.find(({ kind, name }) => kind === raftSnapshot.kind && name === snapshot.name) ?? {};
    const note = snapshot.name === lastSnapshotName && lastSnapshotNote ? `, ${lastSnapshotNote}` : '';
    return [
      snapshot.name,
      snapshot.outcome === 'Running' ? 'not taken yet' : `${fromNow(snapshot.time, now)}${note}`,
      `${describeOutcome(snapshot)}${percent === undefined ? '' : `, ${percent}%`}`,
      snapshot.keys === undefined ? '' : counted(snapshot.keys, 'key'),
      describeKept(snapshot),
    ];
  });
  const isNoted = lastSnapshotNote === undefined || shown.some(({ name }) => name === lastSnapshotName);
  return part(snapshotCount > shown.length ? `Snapshots, the newest of ${snapshotCount}` : 'Snapshots', [
    ...table(rows),
    ...(shown.length === 0 && isKnown ? text('none') : []),
    ...(isNoted ? [] : text(`last backup: ${lastSnapshotWords(cluster, now)}`)),
    ...(restoreTest ? text(`restore test: ${describeRestoreTest(restoreTest, now).join(', ')}`) : []),
    ...(heartbeat?.isSent ? text('heartbeat: sent') : []),
    ...remarks('backups'),
  ]);
}

const keptLines = (cluster: Shown, now: number, { part, table }: Layout): string[] =>
  groupKeptAside(cluster).flatMap(({ title, rows }) =>
    part(
      `${title} on each volume`,
      table(
        rows.map(({ what, sizeBytes: size, until }) => [
          what,
          size === undefined ? '' : formatSize(size),
          until === undefined ? 'until you confirm' : `ends ${fromNow(until, now)}`,
        ]),
      ),
    ),
  );

/** The data that are kept for an undo have their own line, with the same time. */
function nextLines({ upcoming, keptAside }: Shown, now: number, screen: Surface): string[] {
  const coming = upcoming
    .filter(({ time }) => !keptAside.some(({ until, isForUndo }) => isForUndo && until === time))
    .map(({ time, what }) => `${what.replace(/^./, (first) => first.toLowerCase())} ${fromNow(time, now)}`);
  const [first, ...rest] = wrapped(coming.join(', '), screen.columns, ' '.repeat('Next  '.length));
  return first === undefined ? [] : ['', `${screen.toned('bold', 'Next')}  ${first.trimStart()}`, ...rest];
}

function changesLines(changes: ChangesRow, now: number, screen: Pick<Screen, 'columns' | 'toned'>): string[] {
  const { gapCount = 0, gaps } = changes;
  const earliest = findEarliestMoment(changes);
  const at = (time: string) => formatTime(Date.parse(time));
  const lines = (...rows: string[][]) =>
    explained(
      rows.map(([term = '', text = '']) => [term.padEnd(EARLIEST.length), text]),
      screen.columns,
      '  ',
    );
  const risk = lines(['At risk', [formatRisk(changes), explainRisk(changes, now)].filter(Boolean).join(', ')]);
  const shown = gaps.slice(0, MAX_GAPS);
  const more = gapCount > shown.length && shown.length > 0 ? ', of which the newest:' : '';
  return [
    ...(isOverLimit(changes) ? risk.map((line) => screen.toned('yellow', line)) : risk),
    ...lines(
      [EARLIEST, earliest ? `${at(earliest)} (${fromNow(earliest, now)})` : explainNoMoment(changes)],
      ...(gapCount === 0 ? [] : [['Gaps', `${gapCount}${more}`]]),
      ...shown.map((gap) => [
        '',
        `${formatMissing(gap)}${gap.from && gap.until ? `, for ${spanWords(Date.parse(gap.until) - Date.parse(gap.from))} from ${at(gap.from)}` : ''}`,
      ]),
    ),
  ];
}

export function describeOutcome(row: SnapshotRow): string {
  const { outcome, isWaiting, verified, givenUpBy, isOfLostHistory, archive, restoresFrom } = row;
  if (isWaiting) return 'waiting';
  if (outcome !== 'Succeeded') return outcome.toLowerCase();
  const absence = describeAbsence(row);
  if (absence) return restoresFrom.length > 0 ? `${absence}, has a copy` : absence;
  if (archive === 'Bad') return 'bad';
  if (givenUpBy !== undefined && verified?.outcome !== 'Failed') return 'given up';
  if (isOfLostHistory && verified?.outcome !== 'Failed') return 'lost history';
  if (archive === 'Unconfirmed') return 'unconfirmed';
  return verified?.outcome === 'Succeeded' ? 'verified' : verified?.outcome === 'Failed' ? 'bad' : 'complete';
}
