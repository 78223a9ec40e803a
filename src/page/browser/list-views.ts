/** The views that list objects of all namespaces. */
import { html, nothing } from 'lit-html';
import { type ClusterRow, type RunRow, states } from '../../overview/shown.ts';
import type { Backups, Clusters, Hit, Listed } from '../answers.ts';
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
  runCard,
  type Shown,
  section,
  storeTable,
  table,
  when,
} from './parts.ts';

/** A link to the same view with more rows. */
export type More = (list: Listed<unknown>) => Shown;

const heading = (title: string) => html`<h1 tabindex="-1">${title}</h1>`;

export function clustersView(clusters: Clusters, only: string | null, more: More, now: number): Shown {
  const { rows, counts, runs } = clusters;
  const all = states.reduce((sum, state) => sum + counts[state], 0);
  if (all === 0)
    return html`${heading('Clusters')}${running(runs, now)}${empty('There is no RaftCluster that you may see.')}`;
  const filter = (href: string, isChosen: boolean, count: number, label: Shown) =>
    html`<a href=${href} aria-current=${isChosen ? 'true' : nothing}><strong>${count}</strong>${label}</a>`;
  const backup = ({ lastSnapshot, lastSnapshotNote }: ClusterRow) =>
    lastSnapshot ? html`${when(lastSnapshot, now)}${remark(lastSnapshotNote)}` : html`<span class="faint">none</span>`;
  return html`${heading('Clusters')}
    <nav class="counts" aria-label="Clusters by their state">
      ${filter('#/clusters', only === null, all, 'All')}
      ${states.map((state) => (counts[state] > 0 || only === state ? filter(`#/clusters?state=${state}`, only === state, counts[state], badge(state)) : nothing))}
    </nav>
    ${running(runs, now)}
    ${
      rows.length === 0
        ? empty('No cluster is in this state.')
        : table('Clusters', rows, [
            { title: 'Cluster', cell: (row) => inNamespace(clusterLink(row), row) },
            { title: 'State', is: 'prose', cell: ({ state, summary }) => html`${badge(state)}${remark(summary)}` },
            { title: 'Members', is: 'wide', cell: ({ members }) => members ?? none },
            { title: 'Last snapshot', cell: backup },
            { title: 'Next snapshot', is: 'wide', cell: ({ nextSnapshot }) => when(nextSnapshot, now) },
            {
              title: 'Engine',
              is: 'wide',
              cell: ({ engine, isExternal }) => `${engine}${isExternal ? ', external' : ''}`,
            },
            { title: 'Size', is: 'wide figure', cell: ({ sizeBytes }) => bytes(sizeBytes) },
          ])
    }
    ${more(clusters)}`;
}

const running = (runs: readonly RunRow[], now: number): Shown =>
  runs.length === 0 ? nothing : section('Going on', html`${runs.map((run) => runCard(run, now))}`);

export function backupsView({ policies, stores }: Backups, more: More, now: number): Shown {
  return html`${heading('Backups')}
  ${section('Policies', policies.total === 0 ? empty('There is no policy.') : html`${policyTable(policies.rows, now)}${more(policies)}`)}
  ${section('Stores', stores.total === 0 ? empty('There is no store.') : html`${storeTable(stores.rows, now)}${more(stores)}`)}`;
}

export function restoresView(list: Listed<RunRow>, more: More, now: number): Shown {
  const ended = list.rows.filter(({ outcome }) => outcome !== 'Running');
  const past = table('Restores and recoveries that have ended', ended, [
    { title: 'Name', cell: (row) => inNamespace(row.name, row) },
    {
      title: 'Result',
      is: 'prose',
      cell: ({ outcome, step, message }) => html`${badge(outcome, step)}${remark(message)}`,
    },
    { title: 'Kind', is: 'wide', cell: ({ kind }) => kindWord(kind) },
    { title: 'Cluster', is: 'wide', cell: (row) => clusterLink({ ...row, name: row.cluster }) },
    { title: 'Ended', is: 'wide', cell: ({ time }) => when(time, now) },
  ]);
  return html`${heading('Restores')}
  ${running(
    list.rows.filter(({ outcome }) => outcome === 'Running'),
    now,
  )}
  ${list.total === 0 ? empty('There is no restore and no recovery.') : ended.length === 0 ? nothing : section('Ended', past)}
  ${more(list)}`;
}

export function searchView(list: Listed<Hit>, words: string, more: More): Shown {
  const name = (hit: Hit) => (hit.kind === 'RaftCluster' ? clusterLink(hit) : hit.name);
  const hits = table('Results', list.rows, [
    { title: 'Name', is: 'prose', cell: (hit) => inNamespace(name(hit), hit) },
    { title: 'Kind', cell: ({ kind }) => kindWord(kind) },
    {
      title: 'Cluster',
      cell: (hit) => (hit.cluster === undefined ? none : clusterLink({ ...hit, name: hit.cluster })),
    },
    { title: 'Status', is: 'wide prose', cell: ({ says }) => remark(says) },
  ]);
  return html`${heading('Search')}
    <p role="status">${list.total === 1 ? '1 result' : `${list.total} results`} for “${words}”</p>
    ${list.total === 0 ? nothing : hits}${more(list)}`;
}
