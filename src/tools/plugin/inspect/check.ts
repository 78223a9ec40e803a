/**
 * `check`: what a cluster would survive. It reads objects, the members' metrics and the lists of stores, and changes
 * nothing.
 */

import pMap from 'p-map';
import { type AnyCluster, hibernates, isOwn } from '../../../api/cluster.ts';
import { storageClasses as classKind, nodes as nodeKind, persistentVolumeClaims, pods } from '../../../kube/kinds.ts';
import type { KubeObject } from '../../../kube/objects.ts';
import { namedAs } from '../../../operator/health/cluster-state.ts';
import { selectOwn } from '../../../operator/health/related.ts';
import { CLUSTER, isLasting } from '../../../operator/resources/labels.ts';
import { clusterDetails } from '../../../operator/screens/cluster-details.ts';
import type { CheckFinding } from '../check/finding.ts';
import { readMemberTimes } from '../check/member-times.ts';
import { readBackups } from '../check/read-backups.ts';
import { type CaSecrets, readCaSecrets } from '../check/read-ca.ts';
import { listRebuildStores } from '../check/rebuild.ts';
import { type CheckReport, checkCluster, checkLines, formatReport } from '../check/report.ts';
import type { PluginCommand } from '../flags/plugin-flags.ts';
import { explained, formatTable } from '../screen.ts';
import type { Session } from '../session.ts';
import { describeEmptyList, listSelected } from './lists.ts';
import { askForOperators, HIDDEN_LEASE } from './operator-presence.ts';
import { surroundings } from './status.ts';

/** Most of a cluster's time is a pause between two readings. */
const CLUSTERS_AT_ONCE = 48;

export async function checkClusters(session: Session, { words: [name] }: PluginCommand): Promise<number> {
  const { screen, flags } = session;
  const clusters =
    name === undefined
      ? (await listSelected(session, (where) => session.clusters(where))).filter(isLasting)
      : [await session.cluster(name)];
  const reports = await gatherReports(session, clusters, { stores: name !== undefined, ca: true });
  if (flags.output) screen.data(name === undefined ? reports : reports[0], flags.output);
  else screen.print(name === undefined ? formatRows(session, reports) : formatReport(reports[0]!, screen));
  return reports.some(({ problems }) => problems > 0) ? 1 : 0;
}

/**
 * Lists each kind once, however many clusters there are. The cluster with the most problems comes first. `reads`: what
 * needs Secrets.
 */
export async function gatherReports(
  session: Session,
  clusters: readonly AnyCluster[],
  reads: { readonly stores?: boolean; readonly ca?: boolean } = {},
): Promise<CheckReport[]> {
  const namespaces = [...new Set(clusters.map(({ metadata }) => metadata.namespace))];
  if (namespaces.length === 0) return [];
  const where = { namespace: namespaces.length === 1 ? namespaces[0] : undefined };
  const isOne = clusters.length === 1;
  const readTimes = (cluster: AnyCluster) => {
    const members = (isOwn(cluster) && !hibernates(cluster) && cluster.status?.members) || [];
    // A kubectl for each member of each cluster would take too long.
    return Promise.all(members.map(({ name }) => readMemberTimes(session, { ...namedAs(cluster), name }, isOne)));
  };
  const readCa = async (cluster: AnyCluster): Promise<{ ca?: CaSecrets | undefined }> =>
    reads.ca ? { ca: await readCaSecrets(session, cluster) } : {};
  const labelled = { ...where, labelSelector: isOne ? `${CLUSTER}=${clusters[0]!.metadata.name}` : CLUSTER };
  const hasOwn = clusters.some(isOwn);
  const [all, allPods, claims, nodes, storageClasses, times, cas] = await Promise.all([
    surroundings(session, where),
    session.visible(pods, labelled),
    hasOwn ? session.visible(persistentVolumeClaims, labelled) : [],
    hasOwn ? session.visible(nodeKind, { namespace: undefined }) : [],
    hasOwn ? session.visible(classKind, { namespace: undefined }) : [],
    pMap(clusters, readTimes, { concurrency: CLUSTERS_AT_ONCE }),
    pMap(clusters, readCa, { concurrency: CLUSTERS_AT_ONCE }),
  ]);
  const { now, hidden } = session;
  const presences = await Promise.all(clusters.map(askForOperators(session)));
  if (presences.some(({ isLeaseHidden }) => isLeaseHidden)) session.screen.tell(HIDDEN_LEASE);
  const reports = clusters.map(async (cluster, at) => {
    const keepNear = <T extends KubeObject>(objects: readonly T[]) =>
      objects.filter(({ metadata }) => metadata.namespace === cluster.metadata.namespace);
    const own = selectOwn(cluster, { runs: keepNear(all.runs), policies: keepNear(all.policies) });
    const around = { ...own, stores: keepNear(all.stores), unattendedSince: presences[at]!.unattendedSince };
    const fleets = keepNear(all.policies).filter(({ spec }) => 'clusterSelector' in spec);
    const details = clusterDetails(cluster, { ...around, policies: [...own.policies, ...fleets] }, now);
    const searched = reads.stores && isOwn(cluster) ? listRebuildStores(cluster, around) : [];
    return checkCluster({
      ...(await readBackups(session, details.name, searched)),
      cluster,
      around,
      details,
      pods: keepNear(allPods),
      claims: keepNear(claims),
      nodes,
      storageClasses,
      times: times[at]!,
      fleets,
      ...cas[at],
      hidden,
      now,
    });
  });
  return (await Promise.all(reports)).sort((a, b) => b.problems - a.problems);
}

const RESULT_COLUMNS = [
  ['PROBLEMS', 'Problem'],
  ['NOTES', 'Note'],
  ['NOT KNOWN', 'Unknown'],
] as const;

/** A missing column would read as good news, so a narrow terminal gets some lines for each cluster instead. */
function formatRows(session: Session, reports: readonly CheckReport[]): string[] {
  if (reports.length === 0) return describeEmptyList(session, 'RaftCluster');
  const { screen, flags } = session;
  const formatName = ({ namespace, name }: CheckReport) => (flags['all-namespaces'] ? `${namespace}/${name}` : name);
  const listWith = ({ lines }: CheckReport, result: CheckFinding['result']) =>
    checkLines.flatMap(({ id, label }) => (lines[id]?.result === result ? label : [])).join('; ') || 'none';
  const rows = reports.map((report) => [
    formatName(report),
    ...RESULT_COLUMNS.map(([, result]) => listWith(report, result)),
  ]);
  const table = formatTable([['NAME', ...RESULT_COLUMNS.map(([head]) => head)], ...rows], Number.POSITIVE_INFINITY);
  if (!screen.isTerminal || table.every(({ length }) => length <= screen.columns)) return table;
  return reports.flatMap((report, at) => {
    const cells = RESULT_COLUMNS.map(([head, result]) => [head, listWith(report, result)]);
    return [
      ...(at === 0 ? [] : ['']),
      screen.toned('bold', formatName(report)),
      ...explained(cells, screen.columns, '  '),
    ];
  });
}
