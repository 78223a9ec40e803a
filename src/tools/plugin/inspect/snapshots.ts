/**
 * `snapshots`: all RaftSnapshots of a cluster, or of all clusters, the newest first. They outlive their cluster, so it
 * need not exist.
 */

import type { AnyCluster } from '../../../api/cluster.ts';
import { raftCluster, raftSnapshot, raftSnapshotPolicy } from '../../../api/kinds.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import { isNotFound } from '../../../kube/errors.ts';
import { keyBeside, keyOf } from '../../../kube/objects.ts';
import { pluginCommand } from '../../../operator/health/cluster-state.ts';
import { listLostHistories, markLost } from '../../../operator/health/lost-histories.ts';
import { areOfKubernetes, formatPutBacks } from '../../../operator/health/put-back-words.ts';
import { snapshotRows } from '../../../operator/health/rows.ts';
import { describeAbsence, describeKept, type SnapshotRow } from '../../../operator/health/shown.ts';
import { fromNow } from '../../../operator/health/time-words.ts';
import { isLasting } from '../../../operator/resources/labels.ts';
import { counted, formatSize } from '../../../operator/resources/words/units.ts';
import { formatTime } from '../../archive/time-zones.ts';
import { findArchivedChanges } from '../changes-policy.ts';
import type { PluginCommand } from '../flags/plugin-flags.ts';
import type { Session } from '../session.ts';
import { describeOutcome } from './cluster-lines.ts';
import { describeEmptyList, formatList, type ListColumn, listSelected } from './lists.ts';
import { adviseOnSnapshots } from './snapshot-advice.ts';

type Row = SnapshotRow & { readonly cluster: string };

export async function snapshots(session: Session, { words: [name], flags }: PluginCommand): Promise<void> {
  const { client, screen, signal } = session;
  // Not `visible`: for a user without the right, an empty list would say that there is no backup.
  const { items } = await listSelected(session, (where) => client.listAll(raftSnapshot, { ...where, signal })).catch(
    async (error) => {
      // This says that Raftsman is not installed.
      if (isNotFound(error)) await session.clusters();
      throw error;
    },
  );
  const taken = items.filter(
    (snapshot) => isLasting(snapshot) && (name === undefined || snapshot.spec.clusterName === name),
  );
  const clusters = await listSelected(session, ({ namespace }) => session.visible(raftCluster, { namespace }));
  const rows = listRows(taken, clusters);
  // Tells a mistyped name from a cluster without snapshots.
  if (rows.length === 0 && name !== undefined && !flags['all-namespaces'] && !flags.selector)
    await session.cluster(name);
  if (flags.output) return screen.data(rows, flags.output);
  if (rows.length === 0) return screen.print(describeEmptyList(session, `RaftSnapshot${name ? ` of ${name}` : ''}`));
  screen.print(formatList(session, rows, chooseColumns(session.now, name === undefined)));
  const example = { namespace: flags['all-namespaces'] ? 'NAMESPACE' : session.namespace, name: name ?? 'CLUSTER' };
  const changes = name === undefined || flags['all-namespaces'] ? undefined : await findArchivedChanges(session, name);
  const lost = clusters.flatMap((cluster) => {
    const own = taken.filter((snapshot) => keyBeside(snapshot, snapshot.spec.clusterName) === keyOf(cluster));
    return listLostHistories(cluster, own, changes?.store);
  });
  for (const { message, command } of lost) screen.tell(message, command);
  const policies = await listSelected(session, ({ namespace }) => session.visible(raftSnapshotPolicy, { namespace }));
  for (const own of groupByCluster(taken).values())
    for (const { message, commands } of adviseOnSnapshots(own, policies)) screen.tell(message, ...commands);
  if (!screen.isTerminal || rows.every(({ restoresFrom }) => restoresFrom.length === 0)) return;
  screen.tell(
    'To put back only a part of one:',
    ...formatPutBacks(example, 'NAME', 'snapshot NAME', areOfKubernetes(taken)),
  );
  screen.tell('To replace all data with it:', pluginCommand('restore', example, 'snapshot NAME'));
  if (changes?.anyMomentSince === undefined || lost.length > 0) return;
  const gaps = changes.gapCount ? `, with ${counted(changes.gapCount, 'gap')}` : '';
  const [earlier] = changes.earlier ?? [];
  const before = earlier ? `, and from before a restore back to ${formatTime(Date.parse(earlier.from))}` : '';
  screen.tell(
    `Store ${changes.store} also has the changes since ${formatTime(Date.parse(changes.anyMomentSince))}${gaps}${before}. Name a time, or for the newest data:`,
    pluginCommand('restore', example, 'last moment'),
  );
}

const groupByCluster = (all: readonly RaftSnapshot[]): Map<string, RaftSnapshot[]> =>
  Map.groupBy(all, (snapshot) => keyBeside(snapshot, snapshot.spec.clusterName));

function listRows(all: readonly RaftSnapshot[], clusters: readonly AnyCluster[]): Row[] {
  const living = new Map(clusters.map((cluster) => [keyOf(cluster), cluster]));
  return [...groupByCluster(all)]
    .flatMap(([key, some]) =>
      markLost(living.get(key), some, snapshotRows(some)).map((row) => ({
        ...row,
        cluster: some[0]!.spec.clusterName,
      })),
    )
    .sort((a, b) => Date.parse(b.time) - Date.parse(a.time));
}

function chooseColumns(now: number, namesCluster: boolean): ListColumn<Row>[] {
  return [
    { head: 'STATE', cell: describeOutcome },
    { head: 'WHEN', cell: ({ time }) => fromNow(time, now) },
    { head: 'CLUSTER', cell: ({ cluster }) => cluster, isWide: !namesCluster },
    { head: 'REVISION', cell: ({ revision }) => revision },
    { head: 'SIZE', cell: ({ sizeBytes }) => (sizeBytes === undefined ? undefined : formatSize(sizeBytes)) },
    { head: 'STORE', cell: ({ store }) => store },
    { head: 'KEYS', cell: ({ keys }) => keys },
    { head: 'TIME', cell: ({ time }) => time, isWide: true },
    {
      head: 'COPIES',
      cell: ({ copies }) =>
        copies
          .map((copy) => {
            const trouble = copy.outcome === 'Succeeded' ? describeAbsence(copy) : copy.outcome.toLowerCase();
            return trouble ? `${copy.store} (${trouble})` : copy.store;
          })
          .join(', '),
      isWide: true,
    },
    { head: 'KEPT AS', cell: describeKept, isWide: true },
    { head: 'MESSAGE', cell: ({ message }) => message, isWide: true },
  ];
}
