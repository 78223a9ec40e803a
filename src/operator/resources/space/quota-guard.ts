/** What compacts a cluster when it nears its quota: one of its policies, or else the operator's default. */
import { type AnyCluster, isExternal } from '../../../api/cluster.ts';
import { deletesHistory, type NearQuotaSpec, type RaftCompactionPolicy } from '../../../api/compaction.ts';
import { isLasting } from '../labels.ts';

export const RETENTION_FLAG = 'auto-compaction-retention';

/** As long as kube-apiserver keeps. Watchers and paged lists have that time to follow. */
const DEFAULT_SPEC: NearQuotaSpec = { keepSeconds: 300, disarm: true };

export interface QuotaGuard {
  readonly spec: NearQuotaSpec;
  /** Absent for the default. */
  readonly policy?: RaftCompactionPolicy;
}

/** Members take 0, which is the flag's default, for off. */
export const isRetentionOn = (retention = ''): boolean => /[1-9]/.test(retention);

export const compactsByFlag = (cluster: AnyCluster): boolean =>
  !isExternal(cluster) && isRetentionOn(cluster.spec.engine.flags?.[RETENTION_FLAG]);

/** `policies`: all of this cluster. A suspended one turns the default off. */
export function findQuotaGuard(cluster: AnyCluster, policies: readonly RaftCompactionPolicy[]): QuotaGuard | undefined {
  const existing = policies.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  if (existing.length === 0) return hasDefault(cluster) ? { spec: DEFAULT_SPEC } : undefined;
  const [policy] = existing
    .filter(({ spec }) => !spec.suspend && (spec.nearQuota !== undefined || !isExternal(cluster)))
    .sort((a, b) => rankOf(a) - rankOf(b) || (ageOf(a) < ageOf(b) ? -1 : 1));
  return policy && { spec: policy.spec, policy };
}

/** A field that this operator does not know might ask to keep the history. */
const hasDefault = (cluster: AnyCluster): boolean =>
  !isExternal(cluster) && isLasting(cluster) && !compactsByFlag(cluster) && !cluster.metadata.unknownFields;

const rankOf = ({ spec }: RaftCompactionPolicy): number => (spec.nearQuota ? 0 : deletesHistory(spec) ? 1 : 2);

/** The oldest policy acts, so that a new one like it changes nothing. */
const ageOf = ({ metadata }: RaftCompactionPolicy): string => `${metadata.creationTimestamp} ${metadata.name}`;
