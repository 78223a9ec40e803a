/** One cluster: first what is wrong and what is going on, then a tab with details. */

import { html, nothing } from 'lit-html';
import { capitalize } from '../../../base/capitalize.ts';
import {
  explainNoMoment,
  explainRisk,
  findLastMoment,
  findOpenGap,
  formatMissing,
  formatSnapshotRisk,
} from '../../health/changes-words.ts';
import type { Step } from '../../health/finding.ts';
import { describeMissing, KEYS_DROPPED_FINDING } from '../../health/missing-keys.ts';
import {
  type ChangesRow,
  type ClusterDetails,
  describeMember,
  describeRestoreTest,
  findingsAt,
  groupKeptAside,
  isAbout,
  type KeptAsideRow,
  listOtherRuns,
  type MemberRow,
  type RunRow,
  type ShownFinding,
  type ShownTrouble,
  trimIfDown,
} from '../../health/shown.ts';
import { describeTimeLeft, formatUtc, fromNow } from '../../health/time-words.ts';
import { counted, formatSize } from '../../resources/words/units.ts';
import type { DeletedCluster, Events, SampleHistory } from '../../screens/web-ui-answers.ts';
import { historyCharts } from './charts.ts';
import { command } from './commands.ts';
import { traceKeys } from './key-curve.ts';
import { describeFall } from './key-plot.ts';
import { formatTimes } from './message-words.ts';
import {
  badge,
  bytes,
  empty,
  none,
  number,
  planOrMessage,
  policyTable,
  remark,
  risk,
  runCard,
  runResult,
  type Shown,
  section,
  sourceLine,
  stateWithSummary,
  storeTable,
  table,
  tellForbidden,
  when,
} from './parts.ts';
import type { Choice } from './point-picker.ts';
import { toParameters } from './restore-points.ts';
import { snapshotTables } from './snapshot-tables.ts';
import { timeline } from './timeline.ts';

/** What the tabs need beside the cluster. */
interface Beside {
  readonly history: SampleHistory | undefined;
  readonly events: Events | undefined;
  readonly choice: Choice;
  /** The kinds that the reader may not list. */
  readonly forbidden: readonly string[];
  readonly now: number;
}

const tabs: Readonly<Record<string, (cluster: ClusterDetails, beside: Beside) => Shown>> = {
  Overview: overviewTab,
  Snapshots: snapshotsTab,
  Policies: policiesTab,
  Clients: clientsTab,
  Events: eventsTab,
};

/** `tab`: the last part of the address, which is a tab's title in lower case. */
export function clusterView(cluster: ClusterDetails, tab: string | undefined, beside: Beside): Shown {
  const { name, namespace, troubles, notes } = cluster;
  const { now } = beside;
  const [current, draw] = Object.entries(tabs).find(([title]) => title.toLowerCase() === tab) ?? [
    'Overview',
    overviewTab,
  ];
  const query = beside.choice.point ? `?${toParameters(beside.choice.point)}` : '';
  const link = (title: string) =>
    html`<a href="#/cluster/${namespace}/${name}/${title.toLowerCase()}${query}" aria-current=${title === current ? 'page' : nothing}>${title}</a>`;
  const others = listOtherRuns(cluster);
  const runs = others.filter(({ problem }) => problem === undefined);
  const wrong = [
    ...troubles.map((trouble) =>
      troubleCard(
        trouble,
        cluster.runs.find((run) => isAbout(trouble, run)),
        now,
      ),
    ),
    ...others.filter(({ problem }) => problem !== undefined).map((run) => runCard(run, now)),
  ];
  return html`<div class="title">
      <h1 tabindex="-1">${name}</h1><span class="faint">in ${namespace}</span>${stateWithSummary(cluster, (summary) => html`<strong>${summary}</strong>`)}
    </div>
    ${wrong.length === 0 ? nothing : section('What is wrong', html`${wrong}`)}
    ${keyDropNotice(cluster, beside)}
    ${facts(cluster, beside)}
    ${[cluster.restored, cluster.startNote].map((words) => (words ? html`<p class="faint">${capitalize(words)}</p>` : nothing))}
    ${findingsAt(cluster, 'notice')
      .filter(({ id }) => id !== KEYS_DROPPED_FINDING || !cluster.keyDrops)
      .map(notice)}
    ${
      runs.length + notes.length === 0
        ? nothing
        : section(
            'Going on',
            html`${runs.map((run) => runCard(run, now))}${notes.map((note) => html`<p class="notice busy">${capitalize(note)}</p>`)}`,
          )
    }
    <nav class="tabs" aria-label="Parts of this cluster">${Object.keys(tabs).map(link)}</nav>
    ${draw(trimIfDown(cluster), beside)}`;
}

export function deletedClusterView(cluster: DeletedCluster, now: number): Shown {
  const { name, namespace, cure, runs = [], snapshots } = cluster;
  return html`<div class="title"><h1 tabindex="-1">${name}</h1><span class="faint">in ${namespace}</span>${badge('Hibernated', 'Deleted')}</div>
    ${section('This cluster is gone', html`<article class="notice warn">${stepView(cure)}</article>`)}
    ${runs.length === 0 ? nothing : section('Going on', html`${runs.map((run) => runCard(run, now))}`)}
    ${snapshots.length === 0 ? nothing : section('Snapshots', snapshotTables(cluster, now))}`;
}

function overviewTab(cluster: ClusterDetails, { history, forbidden, now }: Beside): Shown {
  const { state, memberRows, upcoming, crowding, quotaBytes } = cluster;
  const next = upcoming.map(({ time, what }) => html`<li>${what} <span class="faint">${when(time, now)}</span></li>`);
  const crowded = crowding ? html`<p class="notice warn">${capitalize(crowding)}</p>` : nothing;
  return html`<div class="beside">
      ${section('Members', memberRows.length === 0 ? empty('No member is known.') : html`${members(memberRows)}${crowded}`)}
      ${state === 'Down' ? nothing : section('What comes next', next.length === 0 ? (tellForbidden(forbidden, 'RaftSnapshotPolicy') ?? empty('Nothing is scheduled.')) : html`<ul class="upcoming">${next}</ul>`)}
    </div>
    ${section('The last hours', history ? historyCharts(history, quotaBytes) : empty('The numbers are being fetched.'))}`;
}

function snapshotsTab(cluster: ClusterDetails, { choice, forbidden, now }: Beside): Shown {
  return html`${section('Snapshots', html`${cluster.keyDrops ? nothing : timeline(cluster, choice, now)}${tellForbidden(forbidden, 'RaftSnapshot') ?? snapshotTables(cluster, now)}`)}
    ${cluster.changes ? section('Archived changes', archivedChanges(cluster, cluster.changes, now)) : nothing}
    ${cluster.restores.length === 0 ? nothing : section('Last restores', restoreTable(cluster.restores, now))}
    ${groupKeptAside(cluster).map(({ title, rows }) => section(title, keptAside(title, rows, now)))}`;
}

function policiesTab({ policies, stores, heartbeat }: ClusterDetails, { forbidden, now }: Beside): Shown {
  return html`${section('Policies', html`${policies.length === 0 ? nothing : policyTable(policies, now)}${tellForbidden(forbidden, 'RaftSnapshotPolicy') ?? (policies.length === 0 ? empty('No policy takes snapshots of this cluster.') : nothing)}`)}
    ${heartbeat ? section('Heartbeat', html`<p>${capitalize(heartbeat.message)}</p>`) : nothing}
    ${stores.length === 0 ? nothing : section('Stores', storeTable(stores, now))}`;
}

function clientsTab(cluster: ClusterDetails): Shown {
  return html`${cluster.clients ? section('Clients', clientTable(cluster.clients)) : nothing}
    ${findingsAt(cluster, 'clients').map(notice)}
    ${section('How to connect', access(cluster))}`;
}

function eventsTab(cluster: ClusterDetails, { events, now }: Beside): Shown {
  return section('Events', events ? eventTable(cluster, events, now) : empty('The events have not arrived yet.'));
}

function facts(cluster: ClusterDetails, { forbidden, now }: Beside): Shown {
  const {
    engine,
    isExternal,
    release,
    members = '–',
    sizeBytes,
    quotaBytes,
    revision,
    lastSnapshot,
    changes,
  } = cluster;
  const fact = (term: string, value: Shown, more = '') =>
    html`<div><dt>${term}</dt><dd>${value} <span class="faint">${more}</span></dd></div>`;
  const about = [release, isExternal ? 'external' : undefined].filter(Boolean);
  return html`<dl class="facts">
    ${fact('Members serving', members)}
    ${cluster.keyCount ? fact('Keys', number(cluster.keyCount.keys)) : nothing}
    ${fact('Last snapshot', lastSnapshot === undefined ? 'none' : when(lastSnapshot, now), cluster.lastSnapshotNote)}
    ${changes ? fact('At risk', risk(changes), explainRisk(changes, now)) : forbidden.includes('RaftSnapshotPolicy') ? nothing : fact('At risk', formatSnapshotRisk(cluster))}
    ${cluster.oldestBackup ? fact('Can go back to', when(cluster.oldestBackup, now)) : nothing}
    ${cluster.heartbeat ? fact('Heartbeat', cluster.heartbeat.isSent ? 'sent' : html`<a href="#/cluster/${cluster.namespace}/${cluster.name}/policies">${badge('Warning', 'not sent')}</a>`) : nothing}
    ${cluster.restoreTest ? fact('Restore test', ...describeRestoreTest(cluster.restoreTest, now)) : nothing}
    ${fact('Size', bytes(sizeBytes), quotaBytes === undefined ? '' : [`of ${formatSize(quotaBytes)}`, ...describeTimeLeft(cluster.fullTime, now)].join(', '))}
    ${revision === undefined ? nothing : fact('Revision', number(revision))}
    ${fact('Engine', engine, about.join(', '))}
    ${cluster.image === undefined ? nothing : html`<div class="long"><dt>Image</dt><dd class="quiet">${cluster.image.split(/(?<=[/:@])/).map((part) => html`${part}<wbr />`)}</dd></div>`}
  </dl>`;
}

const stepView = (step: Partial<Step>): Shown =>
  html`${step.words ? html`<p>${capitalize(formatTimes(step.words))}</p>` : nothing}${step.command ? command(step.command) : nothing}`;

function notice({ title, message, command: line, steps = [] }: ShownFinding): Shown {
  const parts = [{ words: message, command: line }, ...steps].map(stepView);
  return section(title, html`<article class="notice warn">${parts}</article>`);
}

/**
 * The picture explains the accident at once, so it stands in the notice. Accepting gives up the hold, so it does not
 * stand among the safe commands.
 */
function keyDropNotice(cluster: ClusterDetails, { choice, now }: Beside): Shown {
  const { reported, repeated } = traceKeys(cluster, now);
  const cards = cluster.keyDrops?.map(({ message, snapshotName, hold, missingKeys, steps, acceptCommand }, at) => {
    // A notice beside the picture takes the picture's figures.
    const fall = at === 0 && reported && describeFall(reported);
    const again = at === 0 && repeated && `The number of keys rose, and fell again. ${describeFall(repeated)}`;
    const news = again || (fall && missingKeys && capitalize(describeMissing(missingKeys)));
    const words = fall
      ? `${fall}. The policy's last snapshot before that is ${snapshotName}. ${hold}`
      : capitalize(message);
    return html`<article class="notice warn"><p>${formatTimes(words)}.</p>
      ${news ? html`<p><strong>${news}.</strong></p>` : nothing}
      ${steps.filter((step) => step.command !== acceptCommand).map(stepView)}
      ${at === 0 ? timeline(cluster, choice, now) : nothing}
      <details><summary>If the deletion was intended</summary>
        <p>This ends the notice. Retention may then delete the last snapshot with those keys at once:</p>${command(acceptCommand)}
      </details>
    </article>`;
  });
  return cards ? section('Many keys are gone', html`${cards}`) : nothing;
}

function troubleCard(
  { isOutage, title, message, command: line, steps }: ShownTrouble,
  run: RunRow | undefined,
  now: number,
): Shown {
  return html`<article class="notice ${isOutage ? 'bad' : 'warn'}"><h3>${title}</h3>${sourceLine(run)}${planOrMessage(run, message, now)}${steps?.map(stepView) ?? command(line)}</article>`;
}

function clientTable({ total, listed, message }: NonNullable<ClusterDetails['clients']>): Shown {
  const rows = table('Clients', listed, [
    { title: 'RaftClient', is: 'prose', cell: ({ name }) => html`<span class="name">${name}</span>` },
    { title: 'Namespace', is: 'prose', cell: ({ namespace }) => namespace },
    { title: 'State', cell: ({ reason }) => badge(reason ? 'Warning' : 'Healthy', reason ?? 'Ready') },
  ]);
  return html`${total === 0 ? nothing : rows}
    ${remark(total > listed.length ? `${total - listed.length} more are not shown: kubectl get raftclients -A lists them.` : undefined)}
    ${message ? html`<p class="notice warn">${capitalize(message)}</p>` : nothing}`;
}

function credentials({ clientSecret, users }: ClusterDetails): Shown {
  return html`<p>${clientSecret ? html`TLS is on: Secret <code>${clientSecret}</code> has the CA and a client certificate.` : 'TLS is off.'}
    ${users}</p>`;
}

function access(cluster: ClusterDetails): Shown {
  const { endpoints, connectCommand, clientManifest, clientAdvice, isExternal } = cluster;
  const declared = html`<p>Give each application a RaftClient. It gets its own user, and a Secret of the same name.
    Other namespaces must be in the cluster's <code>spec.allowedClients</code>. ${clientAdvice}</p>
    <pre class="manifest">${clientManifest}</pre>`;
  return html`${isExternal ? nothing : credentials(cluster)}${clientManifest ? declared : nothing}<p>Clients in Kubernetes connect to <code>${endpoints.join(', ')}</code>. ${connectCommand ? 'For a shell with etcdctl on your machine:' : ''}</p>
    ${connectCommand ? command(connectCommand) : nothing}`;
}

function eventTable({ name, namespace }: ClusterDetails, { rows }: Events, now: number): Shown {
  if (rows === undefined)
    return html`${empty('You may not list events in this namespace. With that right, this command shows them:')}${command(`kubectl events --for raftcluster/${name} -n ${namespace}`)}`;
  if (rows.length === 0) return empty('There is no recent event.');
  return table('Events', rows, [
    { title: 'When', cell: ({ time }) => when(time, now) },
    {
      title: 'Event',
      is: 'prose',
      cell: (row) =>
        html`${row.isWarning ? badge('Warning', row.reason) : row.reason} <span class="faint">${row.about}</span>${remark(formatTimes(row.message))}`,
    },
  ]);
}

function members(rows: readonly MemberRow[]): Shown {
  const tone = ({ isReady, state, obstacle, differs }: MemberRow) => {
    if (differs) return 'Down';
    if (state === 'Serving') return 'Healthy';
    if (state === 'Starting' || state === 'Learning') return obstacle ? 'Warning' : 'Changing';
    return isReady || state === 'Waiting' ? 'Warning' : 'Down';
  };
  return table('Members', rows, [
    { title: 'Member', cell: ({ name }) => html`<span class="name">${name}</span>` },
    {
      title: 'State',
      is: 'prose',
      cell: (row) => html`${badge(tone(row), describeMember(row))}${remark(row.message)}`,
    },
    { title: 'Role', cell: ({ role }) => (role === 'Leader' ? html`<strong>${role}</strong>` : (role ?? none)) },
    { title: 'Node', is: 'wide prose', cell: ({ node }) => node ?? none },
    { title: 'Size', is: 'wide figure', cell: ({ sizeBytes }) => bytes(sizeBytes) },
    { title: 'Lag', is: 'wide figure', cell: ({ lag }) => number(lag) },
  ]);
}

function archivedChanges({ name, namespace }: ClusterDetails, changes: ChangesRow, now: number): Shown {
  const { policy, store, anyMomentSince, archivedRevision, gapCount = 0, gaps } = changes;
  const open = findOpenGap(changes);
  const end = findLastMoment(changes);
  const last = open?.afterRevision ?? archivedRevision;
  const exact = (time: string | undefined) =>
    time === undefined ? none : html`<time datetime=${time}>${formatUtc(time)}</time>`;
  if (anyMomentSince === undefined)
    return empty(
      `Moments of policy ${policy} in store ${store}${changes.earlier?.length ? ', since the restore' : ''}: ${explainNoMoment(changes)}.`,
    );
  const rows = gaps.map((gap) => ({ ...gap, name: formatMissing(gap) }));
  const gapTable = table('Gaps', rows, [
    { title: 'Gap', is: 'prose', cell: (gap) => capitalize(gap.name) },
    { title: 'Last moment before', is: 'prose', cell: ({ from }) => exact(from) },
    {
      title: 'First moment after',
      is: 'prose',
      cell: ({ until, afterRevision }) =>
        open && afterRevision >= open.afterRevision ? 'only from a later snapshot' : exact(until),
    },
  ]);
  const [earliest] = changes.earlier ?? [];
  return html`<p>${earliest ? html`Moments from before the last restore go back to ${exact(earliest.from)}. Since that restore, store` : 'Store'} ${store} has every moment from ${exact(anyMomentSince)} (${fromNow(anyMomentSince, now)})${end ? html` to ${exact(end)} (revision ${number(last)})` : nothing}${gapCount === 0 ? '' : html`, except in <strong>${counted(gapCount, 'gap')}</strong>`}.</p>
    ${rows.length === 0 ? nothing : gapTable}
    ${remark(gapCount > rows.length ? `Only the newest ${rows.length} are listed and drawn.` : undefined)}
    <p>This command lists each change with a time before it. Choose that time on the timeline, or an earlier one.</p>
    ${command(`kubectl raftsman changes ${name} -n ${namespace} --since 1h`)}`;
}

function restoreTable(rows: readonly RunRow[], now: number): Shown {
  return table('Last restores', rows, [
    { title: 'Restore', cell: ({ name }) => html`<span class="name">${name}</span>` },
    { title: 'Result', is: 'prose', cell: (row) => runResult(row, now) },
    { title: 'Ended', cell: ({ time }) => when(time, now) },
  ]);
}

function keptAside(label: string, rows: readonly KeptAsideRow[], now: number): Shown {
  return table(label, rows, [
    { title: 'Data', is: 'prose', cell: ({ what }) => `From ${what}` },
    { title: 'Kept until', cell: ({ until }) => (until === undefined ? 'you confirm' : when(until, now)) },
    { title: 'Folder', is: 'wide', cell: ({ name }) => html`<span class="name">${name}</span>` },
    { title: 'Last revision', is: 'wide figure', cell: ({ revision }) => number(revision) },
    { title: 'On each volume', is: 'figure', cell: ({ sizeBytes }) => bytes(sizeBytes) },
  ]);
}
