/** The views that list objects of all namespaces. */

import { html, nothing } from 'lit-html';
import { formatSnapshotRisk } from '../../health/changes-words.ts';
import { type ClusterRow, type Group, groups, type RunRow } from '../../health/shown.ts';
import type { Backups, Clusters, Hit, Listed } from '../../screens/web-ui-answers.ts';
import { splitMessage } from './message-words.ts';
import {
  badge,
  bytes,
  clusterLink,
  empty,
  inNamespace,
  kindWord,
  none,
  policyTable,
  remark,
  risk,
  runCard,
  runResult,
  type Shown,
  section,
  stateBadge,
  stateWithSummary,
  storeTable,
  table,
  tellForbidden,
  when,
} from './parts.ts';

/** A link to the same view with more rows. */
type More = (list: Listed<unknown>) => Shown;

/** What all lists have around their rows. */
export interface Frame {
  readonly more: More;
  /** The address of the same view with other parameters. Null removes one. */
  readonly address: (changes: Readonly<Record<string, string | null>>) => string;
  /** The chosen one. Empty: all. */
  readonly namespace: string;
  readonly namespaces: readonly string[];
  readonly forbidden: readonly string[];
  readonly now: number;
}

function heading(title: string, { namespace, namespaces, address }: Frame): Shown {
  const choose = ({ target }: Event) => {
    location.hash = address({ namespace: (target as HTMLSelectElement).value || null });
  };
  const option = (name: string) =>
    html`<option value=${name} .selected=${name === namespace}>${name || 'All namespaces'}</option>`;
  const all = [...new Set(['', ...namespaces, namespace])];
  return html`<div class="title"><h1 tabindex="-1">${title}</h1>
    ${all.length > 2 || namespace ? html`<select aria-label="Namespace" @change=${choose}>${all.map(option)}</select>` : nothing}
  </div>`;
}

/** A reader sees nothing of a namespace without the right to list its clusters. */
function tellIfEmpty({ total }: Listed<unknown>, { forbidden, namespace }: Frame, words?: string): Shown {
  if (total > 0) return nothing;
  if (!forbidden.includes('RaftCluster')) return words ? empty(words) : nothing;
  const where = namespace ? 'this namespace' : 'all namespaces';
  return empty(`You may not list RaftClusters in ${where}, so this list may be incomplete.`);
}

const groupBadge = (group: Group) => (group === 'KeysGone' ? badge('Warning', 'Keys gone') : stateBadge(group));

export function clustersView(clusters: Clusters, only: string | null, frame: Frame): Shown {
  const { more, address, now } = frame;
  const { rows, counts, runs, deleted } = clusters;
  const left = table('Deleted clusters', deleted.rows, [
    { title: 'Cluster', cell: (row) => inNamespace(clusterLink(row), row) },
  ]);
  const gone = deleted.total === 0 ? nothing : section('Deleted, with disks or backups', html`${left}${more(deleted)}`);
  const all = groups.reduce((sum, state) => sum + counts[state], 0);
  if (all === 0)
    return html`${heading('Clusters', frame)}${running(runs, now)}${empty('There is no RaftCluster that you may see.')}${gone}`;
  const filter = (href: string, isChosen: boolean, count: number, label: Shown) =>
    html`<a href=${href} aria-current=${isChosen ? 'true' : nothing}><strong>${count}</strong>${label}</a>`;
  const backup = ({ lastSnapshot, lastSnapshotNote }: ClusterRow) =>
    lastSnapshot ? html`${when(lastSnapshot, now)}${remark(lastSnapshotNote)}` : html`<span class="faint">none</span>`;
  const atRisk = {
    title: 'At risk',
    is: 'wide',
    cell: (row: ClusterRow) => (row.changes ? risk(row.changes) : formatSnapshotRisk(row)),
  };
  return html`${heading('Clusters', frame)}
    <nav class="counts" aria-label="Clusters by their state">
      ${filter(address({ state: null }), only === null, all, 'All')}
      ${groups.map((state) => (counts[state] > 0 || only === state ? filter(address({ state }), only === state, counts[state], groupBadge(state)) : nothing))}
    </nav>
    ${running(runs, now)}
    ${
      rows.length === 0
        ? empty('No cluster is in this state.')
        : table('Clusters', rows, [
            { title: 'Cluster', cell: (row) => inNamespace(clusterLink(row), row) },
            { title: 'State', is: 'prose', cell: (row) => stateWithSummary(row, remark) },
            { title: 'Members', is: 'wide', cell: ({ members }) => members ?? none },
            { title: 'Last snapshot', cell: backup },
            ...(rows.some(({ changes }) => changes) ? [atRisk] : []),
            { title: 'Next snapshot', is: 'roomy wide', cell: ({ nextSnapshot }) => when(nextSnapshot, now) },
            {
              title: 'Engine',
              is: 'roomy wide',
              cell: ({ engine, isExternal }) => `${engine}${isExternal ? ', external' : ''}`,
            },
            { title: 'Size', is: 'wide figure', cell: ({ sizeBytes }) => bytes(sizeBytes) },
          ])
    }
    ${more(clusters)}${gone}`;
}

function running(runs: readonly RunRow[], now: number): Shown {
  const cards = (title: string, some: readonly RunRow[]) =>
    some.length === 0 ? nothing : section(title, html`${some.map((run) => runCard(run, now))}`);
  return html`${cards(
    'Needs you',
    runs.filter(({ problem }) => problem),
  )}${cards(
    'Going on',
    runs.filter(({ problem }) => !problem),
  )}`;
}

export function backupsView({ policies, stores }: Backups, frame: Frame): Shown {
  const { more, forbidden, now } = frame;
  const part = (title: string, list: Listed<unknown>, rows: Shown, kind: string, none: string) =>
    section(
      title,
      html`${list.total === 0 ? nothing : html`${rows}${more(list)}`}${tellForbidden(forbidden, kind) ?? tellIfEmpty(list, frame, none)}`,
    );
  return html`${heading('Backups', frame)}
  ${part('Policies', policies, policyTable(policies.rows, now), 'RaftSnapshotPolicy', 'There is no policy.')}
  ${part('Stores', stores, storeTable(stores.rows, now), 'RaftSnapshotStore', 'There is no store.')}`;
}

export function restoresView(list: Listed<RunRow>, frame: Frame): Shown {
  const { more, now } = frame;
  const ended = list.rows.filter(({ outcome }) => outcome !== 'Running');
  const past = table('Restores and recoveries that have ended', ended, [
    { title: 'Name', cell: (row) => inNamespace(row.name, row) },
    {
      title: 'Result',
      is: 'prose',
      cell: (row) => runResult(row, now),
    },
    { title: 'Kind', is: 'roomy wide', cell: ({ kind }) => kindWord(kind) },
    { title: 'Cluster', is: 'roomy prose', cell: (row) => clusterLink({ ...row, name: row.cluster }) },
    { title: 'Ended', cell: ({ time }) => when(time, now) },
  ]);
  return html`${heading('Restores', frame)}
  ${running(
    list.rows.filter(({ outcome }) => outcome === 'Running'),
    now,
  )}
  ${ended.length === 0 ? nothing : section('Ended', past)}
  ${tellForbidden(frame.forbidden, 'RaftRestore', 'RaftRecovery') ?? tellIfEmpty(list, frame, 'There is no restore and no recovery.')}
  ${more(list)}`;
}

export function searchView(list: Listed<Hit>, words: string, frame: Frame): Shown {
  const name = (hit: Hit) => (hit.kind === 'RaftCluster' ? clusterLink(hit) : hit.name);
  const hits = table('Results', list.rows, [
    { title: 'Name', is: 'prose', cell: (hit) => inNamespace(name(hit), hit) },
    { title: 'Kind', cell: ({ kind }) => kindWord(kind) },
    {
      title: 'Cluster',
      is: 'prose',
      cell: (hit) => (hit.cluster === undefined ? none : clusterLink({ ...hit, name: hit.cluster })),
    },
    {
      title: 'Status',
      is: 'prose',
      cell: ({ says, health }) =>
        health ? stateWithSummary(health, remark) : html`${splitMessage(says, frame.now).map(remark)}`,
    },
  ]);
  return html`${heading('Search', frame)}
    <p role="status">${list.total === 1 ? '1 result' : `${list.total} results`} for “${words}”</p>
    ${list.total === 0 ? nothing : hits}${frame.more(list)}
    ${tellForbidden(frame.forbidden, ...frame.forbidden.filter((kind) => kind !== 'RaftCluster')) ?? tellIfEmpty(list, frame)}`;
}
