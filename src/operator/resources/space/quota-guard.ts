/** What compacts a cluster near its quota, a policy or the default, and which revisions that keeps. */
import { type AnyCluster, isExternal } from '../../../api/cluster.ts';
import {
  deletesHistory,
  fillNearQuota,
  type RaftCompactionPolicy,
  type RaftCompactionSpec,
} from '../../../api/compaction.ts';
import { keyOf } from '../../../kube/objects.ts';
import type { Views } from '../dependencies.ts';
import { isLasting } from '../labels.ts';

export const RETENTION_FLAG = 'auto-compaction-retention';

/** As long as kube-apiserver keeps. Watchers and paged lists have that time to follow. */
const KEPT_SECONDS = 300;

/** Without `keepRevisions` and `keepSeconds`, no revision is deleted. */
export interface QuotaRule extends Pick<RaftCompactionSpec, 'keepRevisions' | 'keepSeconds' | 'defragment' | 'disarm'> {
  readonly percent: number;
}

export interface QuotaGuard {
  readonly rule: QuotaRule;
  /** Absent for the default. */
  readonly policy?: RaftCompactionPolicy;
}

/** Members take 0, which is the flag's default, for off. */
export const isRetentionOn = (retention = ''): boolean => /[1-9]/.test(retention);

export const compactsByFlag = (cluster: AnyCluster): boolean =>
  !isExternal(cluster) &&
  cluster.spec.engine.type === 'Etcd' &&
  isRetentionOn(cluster.spec.engine.flags?.[RETENTION_FLAG]);

/** `policies`: all of this cluster. Undefined if all of them are suspended. */
export function findQuotaGuard(cluster: AnyCluster, policies: readonly RaftCompactionPolicy[]): QuotaGuard | undefined {
  const existing = policies
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    .sort((a, b) => rankOf(a) - rankOf(b) || (ageOf(a) < ageOf(b) ? -1 : 1));
  const policy = existing.find(({ spec }) => !spec.suspend && (spec.nearQuota !== undefined || !isExternal(cluster)));
  // A field that this operator does not know might ask to keep the history.
  const hasDefaults =
    !isExternal(cluster) &&
    isLasting(cluster) &&
    ![cluster, ...existing].some(({ metadata }) => metadata.unknownFields);
  if (!policy && (existing.length > 0 || !hasDefaults)) return undefined;
  const { percent, ...own } = fillNearQuota(policy?.spec ?? {});
  // A suspended policy still tells how much history its user needs.
  const { keepRevisions, keepSeconds } = [
    own,
    ...(hasDefaults ? existing.map(({ spec }) => fillNearQuota(spec)) : []),
  ].find(deletesHistory) ?? { keepSeconds: hasDefaults && !compactsByFlag(cluster) ? KEPT_SECONDS : undefined };
  const { defragment, disarm = true } = policy?.spec ?? {};
  return { rule: { percent, keepRevisions, keepSeconds, defragment, disarm }, ...(policy && { policy }) };
}

export const guardOf = (views: Pick<Views, 'compactionPolicies'>, cluster: AnyCluster): QuotaGuard | undefined =>
  findQuotaGuard(cluster, views.compactionPolicies.cache.byIndex('cluster', keyOf(cluster)));

const rankOf = ({ spec }: RaftCompactionPolicy): number => (spec.nearQuota ? 0 : deletesHistory(spec) ? 1 : 2);

/** The oldest policy acts, so that a new one like it changes nothing. */
const ageOf = ({ metadata }: RaftCompactionPolicy): string => `${metadata.creationTimestamp} ${metadata.name}`;
