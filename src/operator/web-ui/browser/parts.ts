/** The pieces that several views have. lit-html writes every value as text, so a name or a message is never markup. */

import { html, nothing, type TemplateResult } from 'lit-html';
import { repeat } from 'lit-html/directives/repeat.js';
import { capitalize } from '../../../base/capitalize.ts';
import { formatRisk, isOverLimit } from '../../health/changes-words.ts';
import {
  type ChangesRow,
  type ClusterRow,
  describeState,
  lacksKeys,
  type Named,
  type PolicyRow,
  type RestoreCommands,
  type RunOutcome,
  type RunRow,
  type SnapshotRow,
  type State,
  type StoreRow,
} from '../../health/shown.ts';
import { formatUtc, fromNow } from '../../health/time-words.ts';
import { formatSize } from '../../resources/words/units.ts';
import { command } from './commands.ts';
import { formatTimes, splitMessage } from './message-words.ts';
import { describeSchedule } from './schedule-words.ts';

export type Shown = TemplateResult | string | typeof nothing;

export const none = html`<span class="faint">–</span>`;
export const bytes = (count: number | undefined): Shown => (count === undefined ? none : formatSize(count));
export const number = (count: number | undefined): Shown => count?.toLocaleString('en') ?? none;

export function when(time: string | undefined, now: number): Shown {
  if (time === undefined) return none;
  return html`<time datetime=${time} title=${formatUtc(time)}>${fromNow(time, now)}</time>`;
}

const tones: Readonly<Record<State | RunOutcome, string>> = {
  Down: 'bad',
  Failed: 'bad',
  Warning: 'warn',
  Changing: 'busy',
  Running: 'busy',
  Healthy: 'good',
  Succeeded: 'good',
  Hibernated: 'idle',
};

/** Each tone has a shape as well as a colour. */
export const badge = (as: State | RunOutcome, text: string = as) =>
  html`<span class="badge ${tones[as]}">${text}</span>`;

export const stateBadge = (state: State) => badge(state, describeState(state));

/** Green would hide that many keys are gone. */
export const stateWithSummary = (
  { state, summary }: Pick<ClusterRow, 'state' | 'summary'>,
  show: (summary?: string) => Shown,
): Shown =>
  lacksKeys({ state, summary })
    ? html`<span class="badge warn long">${describeState(state)}, but ${summary?.toLowerCase()}</span>`
    : html`${stateBadge(state)}${show(summary)}`;

export const risk = (changes: ChangesRow): Shown =>
  isOverLimit(changes) ? badge('Warning', formatRisk(changes)) : formatRisk(changes);

export const clusterLink = ({ namespace, name }: Named) => html`<a href="#/cluster/${namespace}/${name}">${name}</a>`;

export const inNamespace = (name: Shown, { namespace }: Named) =>
  html`<span class="name">${name}</span><span class="namespace">${namespace}</span>`;

export function restoreCommands({ restoreCommand: whole, putBackCommands: parts = [] }: RestoreCommands): Shown {
  return html`${parts.length === 0 ? nothing : html`${remark('Only a part, while all else stays:')}${parts.map(command)}`}
    ${whole === undefined ? nothing : html`${remark('All data:')}${command(whole)}`}`;
}

/** What a person must know of a snapshot before restoring it. */
export const snapshotRemarks = ({ message, givenUpBy, isOfLostHistory }: SnapshotRow): Shown =>
  html`${remark(message ?? (givenUpBy && `Given up by restore ${givenUpBy}`))}${isOfLostHistory ? remark('Of a lost history') : nothing}`;

export interface TableColumn<T> {
  readonly title: string;
  readonly cell: (row: T) => Shown;
  /**
   * `wide`: left out where the screen is narrow. `roomy`: left out of a narrow table, but not of a phone's cards.
   * `figure`: aligned to the right. `prose`: may have several lines.
   */
  readonly is?: string;
}

type Row = { readonly name: string; readonly namespace?: string; readonly kind?: string };

/** A row keeps its elements when the order changes, and with them the keyboard's focus. */
export function table<T extends Row>(
  label: string,
  rows: readonly T[],
  columns: readonly TableColumn<T>[],
  explain: (row: T) => string | undefined = () => undefined,
): Shown {
  // A long text gets the whole width, below its row.
  const line = (row: T) =>
    html`<tr>${columns.map(({ title, cell, is = '' }) => html`<td class=${is} data-title=${title}>${cell(row)}</td>`)}</tr>
      ${explain(row) ? html`<tr class="explained"><td colspan=${columns.length}>${remark(explain(row))}</td></tr>` : nothing}`;
  return html`<table aria-label=${label}>
    <thead><tr>${columns.map(({ title, is = '' }) => html`<th scope="col" class=${is}>${title}</th>`)}</tr></thead>
    <tbody>${repeat(rows, ({ kind, namespace, name }) => `${kind} ${namespace} ${name}`, line)}</tbody>
  </table>`;
}

export const remark = (text: string | undefined): Shown =>
  text ? html`<p class="remark">${capitalize(text)}</p>` : nothing;

export const section = (title: string, body: Shown) => html`<section><h2>${title}</h2>${body}</section>`;

export const empty = (text: string) => html`<p class="empty">${text}</p>`;

/** Undefined if the reader may list all of these kinds. Otherwise an empty list would read as a missing backup. */
export function tellForbidden(forbidden: readonly string[], ...kinds: readonly string[]): Shown | undefined {
  const names = kinds.filter((kind) => forbidden.includes(kind)).map((kind) => `${kind.replace(/y$/, 'ie')}s`);
  return names.length === 0
    ? undefined
    : empty(`You may not list ${names.join(' or ')}, so some may exist that are not shown.`);
}

/** `RaftRestore` becomes `Restore`. */
export const kindWord = (kind: string) =>
  kind.replace(/^Raft/, '').replace(/(?<=[a-z])[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);

export function runCard(run: RunRow, now: number): Shown {
  const title = `${kindWord(run.kind)} ${run.name}`;
  const { problem, isWaiting, percent } = run;
  return html`<article class="notice ${problem === undefined ? 'busy' : 'warn'}">
    <header>
      <h3>${title} of ${clusterLink({ ...run, name: run.cluster })} <span class="faint">in ${run.namespace}</span> ${problem}</h3>
      <span class="faint">${problem ? 'Created' : `${isWaiting ? `Waiting (${run.step.toLowerCase()})` : run.step}, created`} ${when(run.time, now)}</span>
    </header>
    ${sourceLine(run)}
    ${percent === undefined || isWaiting || problem ? nothing : html`<progress max="100" value=${percent} aria-label=${title}></progress>`}
    ${planOrMessage(run, run.message, now)}
    ${run.command === undefined ? nothing : command(run.command)}
  </article>`;
}

export function planOrMessage(run: RunRow | undefined, message: string, now: number): Shown {
  if (!run?.plan) return html`${splitMessage(message, now).map((statement) => html`<p>${capitalize(statement)}</p>`)}`;
  return html`<dl class="plan">${run.plan.map(([term, text]) => html`<dt>${term}</dt><dd>${text}</dd>`)}</dl>
    <p>To see the names, and to decide:</p>`;
}

export function runResult(run: RunRow, now: number): Shown {
  const { outcome, step, message, undoWords = '', undoCommand } = run;
  const [first, ...details] = splitMessage(message.replace(undoWords, ''), now);
  return html`${badge(outcome, step)}${first ? html`<p class="result">${capitalize(first)}</p>` : nothing}${details.map(remark)}${sourceLine(run)}
    ${undoCommand ? html`${remark('To undo it:')}${command(undoCommand)}` : nothing}`;
}

export const sourceLine = (run: RunRow | undefined): Shown =>
  remark(run?.source && `Asked for ${run.part ? `${run.part} from ` : ''}${run.source}`);

const works = (problem: string | undefined, text = 'Ready') =>
  problem === undefined ? badge('Healthy', text) : badge('Warning', 'Problem');

export function policyTable(rows: readonly PolicyRow[], now: number): Shown {
  const what = ({ kind, cluster, namespace }: PolicyRow) =>
    html`${kind === 'RaftCompactionPolicy' ? 'Compacts' : 'Backs up'}
    ${cluster === undefined ? 'clusters by their labels' : clusterLink({ namespace, name: cluster })}`;
  return table(
    'Policies',
    rows,
    [
      { title: 'Policy', cell: (row) => inNamespace(row.name, row) },
      { title: 'State', cell: (row) => (row.isSuspended ? badge('Hibernated', 'Suspended') : works(row.problem)) },
      {
        title: 'Does',
        is: 'prose',
        cell: (row) => html`${what(row)}${row.stores.length > 0 ? ` to ${row.stores.join(', ')}` : ''}`,
      },
      {
        title: 'Schedule',
        is: 'prose',
        cell: (row) =>
          html`${describeSchedule(row.schedule)}<p class="remark"><code>${row.schedule}</code> ${row.timeZone}</p>`,
      },
      { title: 'Keeps', is: 'wide prose', cell: (row) => row.keeps },
      { title: 'Last success', cell: (row) => when(row.lastSuccess, now) },
      { title: 'Next', is: 'roomy', cell: (row) => when(row.next, now) },
    ],
    ({ problem, isSuspended }) => (isSuspended ? undefined : problem && formatTimes(problem)),
  );
}

export function storeTable(rows: readonly StoreRow[], now: number): Shown {
  return table(
    'Stores',
    rows,
    [
      { title: 'Store', cell: (row) => inNamespace(row.name, row) },
      { title: 'State', cell: (row) => works(row.problem) },
      { title: 'Place', is: 'prose', cell: (row) => `${row.location}${row.isEncrypted ? ', encrypted' : ''}` },
      { title: 'Archives', is: 'wide figure', cell: (row) => number(row.archives) },
      { title: 'Size', is: 'wide figure', cell: (row) => bytes(row.bytes) },
      { title: 'Newest', is: 'roomy', cell: (row) => when(row.newest, now) },
    ],
    ({ problem }) => problem && formatTimes(problem),
  );
}
