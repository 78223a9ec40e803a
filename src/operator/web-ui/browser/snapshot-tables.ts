/** The snapshots of a cluster, each with its restore commands. */
import { html, nothing } from 'lit-html';
import { type ClusterDetails, describeAbsence, describeKept, type SnapshotRow } from '../../health/shown.ts';
import { command } from './commands.ts';
import {
  badge,
  bytes,
  empty,
  none,
  number,
  remark,
  restoreCommands,
  type Shown,
  snapshotRemarks,
  table,
  when,
} from './parts.ts';

/** How many snapshots are listed before the reader asks for all. */
const FIRST_SNAPSHOTS = 8;

export function snapshotTables(
  {
    snapshots: all,
    snapshotCount,
    name,
    namespace,
  }: Pick<ClusterDetails, 'snapshots' | 'snapshotCount' | 'name' | 'namespace'>,
  now: number,
): Shown {
  if (all.length === 0)
    return html`${empty('There is no snapshot of this cluster. To take one:')}${command(`kubectl raftsman snapshot ${name} -n ${namespace}`)}`;
  const older = all.slice(FIRST_SNAPSHOTS);
  const hidden = snapshotCount - all.length;
  return html`${snapshotTable('Snapshots', all.slice(0, FIRST_SNAPSHOTS), now)}
  ${
    older.length === 0
      ? nothing
      : html`<details><summary>${older.length} older</summary>${snapshotTable('Older snapshots', older, now)}
        ${remark(hidden > 0 ? `${hidden} more are not shown: kubectl get raftsnapshots lists them.` : undefined)}
      </details>`
  }`;
}

function snapshotTable(label: string, rows: readonly SnapshotRow[], now: number): Shown {
  const verified = ({ verified: verdict, archive }: SnapshotRow) => {
    if (archive === 'Missing') return none;
    if (verdict?.outcome !== 'Succeeded') return verdict ? badge(verdict.outcome) : none;
    return html`${verdict.mode === 'Restore' ? 'Restore test' : 'Checksum'} passed<p class="remark">${when(verdict.time, now)}</p>`;
  };
  const place = ({ store, archive }: Pick<SnapshotRow, 'store' | 'archive'>) =>
    archive === undefined || archive === 'Good' ? store : `${store} (${archive.toLowerCase()})`;
  const copy = (copied: SnapshotRow['copies'][number]) =>
    copied.outcome === 'Succeeded'
      ? place(copied)
      : `${copied.store} (${copied.outcome === 'Failed' ? 'failed' : 'copying'})`;
  const absence = (row: SnapshotRow) =>
    describeAbsence(row) ? badge('Warning', `Archive ${describeAbsence(row)}`) : nothing;
  const result = ({ outcome, isWaiting }: SnapshotRow) =>
    outcome === 'Succeeded' ? nothing : isWaiting ? badge('Warning', 'Waiting') : badge(outcome);
  const stores = (row: SnapshotRow) =>
    [place(row), ...row.copies.map(copy)].map(
      (place, at) => html`${at > 0 ? ', ' : ''}<span class="store">${place}</span>`,
    );
  const restore = (row: SnapshotRow) =>
    row.restoreCommand === undefined
      ? nothing
      : html`<details class="restore"><summary>Restore</summary>${restoreCommands(row)}</details>`;
  return table(label, rows, [
    {
      title: 'Snapshot',
      is: 'prose',
      cell: (row) =>
        html`<span class="name">${row.name}</span>${absence(row)}${result(row)}${snapshotRemarks(row)}${restore(row)}`,
    },
    { title: 'Taken', cell: ({ outcome, time }) => (outcome === 'Running' ? 'not yet' : when(time, now)) },
    { title: 'Keys', is: 'figure', cell: ({ keys }) => number(keys) },
    { title: 'Why it is kept', is: 'prose', cell: (row) => describeKept(row) || none },
    { title: 'Verified', is: 'wide prose', cell: verified },
    {
      title: 'Stores',
      is: 'wide prose',
      cell: (row) => (row.outcome === 'Failed' ? none : html`${stores(row)}`),
    },
    { title: 'Revision', is: 'roomy wide figure', cell: ({ revision }) => number(revision) },
    { title: 'Size', is: 'wide figure', cell: ({ sizeBytes }) => bytes(sizeBytes) },
  ]);
}
