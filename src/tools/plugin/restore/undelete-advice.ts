/** The commands that help where a RaftRestore of objects falls short. */

import { type AnyCluster, isExternal } from '../../../api/cluster.ts';
import { otherNamespaceOf, type RaftRestore, targetName } from '../../../api/restore.ts';
import { pluginCommand } from '../../../operator/health/cluster-state.ts';
import { formatCommand, toFlags } from '../../archive/history/typed-command.ts';
import { formatKindAndName, isWithheld, type NameList } from '../../put-back/name-list.ts';

/** The same selection, with the objects that were deleted shortly before its moment. Undefined if there are none. */
export function formatEarlierUndelete(run: RaftRestore): string | undefined {
  const { deletedBefore: since, base: until } = run.status?.putBack ?? {};
  if (since === undefined) return undefined;
  const { namespaces = [], names } = run.spec.target.objects ?? {};
  return formatFurtherUndelete(run, [
    ...(names ?? namespaces.map((name) => `namespace/${name}`)),
    ...toFlags({ in: names && namespaces[0], since, until }),
  ])[0];
}

/** For each webhook configuration or APIService whose pods were not ready. */
export function formatLaterUndeletes(run: RaftRestore, { warning = [] }: NameList = {}): string[] {
  return warning.filter(isWithheld).flatMap((withheld) => formatFurtherUndelete(run, [formatKindAndName(withheld)]));
}

/** The warning names the claim. Its volume is among the objects whose deletion had already begun. */
export function formatVolumeUndeletes(run: RaftRestore, names: NameList = {}): string[] {
  if (!names.warning?.some(({ reason }) => reason === 'VolumeTerminating')) return [];
  return (names['left out'] ?? [])
    .filter(({ kind, crd, reason }) => kind === 'PersistentVolume' && !crd && reason === 'WasTerminating')
    .flatMap((terminating) => formatFurtherUndelete(run, [formatKindAndName(terminating)]));
}

/**
 * Another selection, with the cluster, the store and the history of this run. None for a clone: `undelete` reads only
 * its own namespace.
 */
function formatFurtherUndelete(run: RaftRestore, selection: readonly string[]): string[] {
  if (otherNamespaceOf(run) !== undefined) return [];
  const { storeName: store, clusterId } = run.spec.source.moment ?? {};
  const flags = toFlags({ 'etcd-prefix': run.spec.target.objects?.etcdPrefix, store, 'cluster-id': clusterId });
  const cluster = { namespace: run.metadata.namespace!, name: targetName(run) };
  return [pluginCommand('undelete', cluster, formatCommand([...selection, ...flags]))];
}

/** The same undelete without a pod. Capitals stand for what only the user knows. */
export function formatDirectPutBack({ spec: { source, target } }: RaftRestore, cluster: AnyCluster): string {
  const { namespaces, kinds, names, deletedUntil, deletedUntilRevision, etcdPrefix } = target.objects ?? {};
  const { moment } = source;
  const endpoints = isExternal(cluster) ? cluster.spec.external.endpoints.join(',') : 'URL';
  const isOfMembers = moment !== undefined && moment.storeName === undefined;
  // Only the operator knows when the members reached which revision.
  const time = moment?.time && (isOfMembers ? 'REVISION' : moment.time);
  return formatCommand([
    ...['raftsman', 'archive', 'put-back', ...(isOfMembers ? toFlags({ endpoints }) : ['FILE'])],
    ...(names ?? (kinds ? [kinds.join(',')] : [])),
    ...toFlags({
      in: namespaces?.join(','),
      at: moment?.before ? 'before-deletion' : (moment?.revision ?? time),
      until: deletedUntilRevision ?? deletedUntil,
      'etcd-prefix': etcdPrefix,
      into: endpoints,
      [isOfMembers ? 'tls-dir' : 'into-tls-dir']: endpoints.startsWith('http:') ? undefined : 'FOLDER',
    }),
  ]);
}
