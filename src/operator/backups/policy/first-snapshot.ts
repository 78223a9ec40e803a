/**
 * Decides whether a policy takes its first snapshot ahead of its schedule. It does so once for each cluster and store
 * that it names. If that snapshot fails, `make-up.ts` tries again.
 */
import { CHANGES_ARCHIVED } from '../../../api/changes.ts';
import { findCondition } from '../../../api/conditions.ts';
import type { RaftSnapshotPolicy } from '../../../api/policy.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import { MINUTE_MS } from '../../../base/time-units.ts';
import { awaitsFirstSnapshot, describeTarget } from '../../resources/backups/cluster-backups.ts';
import { judgeArchive } from '../../resources/backups/restorable.ts';
import { FLEET } from '../../resources/labels.ts';
import { delayMsOf } from './delay.ts';
import { hasEnded } from './policy-failures.ts';
import type { ExtraRun, PolicyObserved } from './policy-types.ts';

/** A store whose credentials may not list never ends its search for earlier archives. */
const SEARCH_MS = 5 * MINUTE_MS;

export function planFirstSnapshot(observed: PolicyObserved<RaftSnapshotPolicy, RaftSnapshot>): ExtraRun | undefined {
  const { policy, runs, ofCluster = runs, restoredClusterId, searchesSince } = observed;
  const { metadata, spec, status } = policy;
  const inStore = ofCluster.filter((snapshot) => snapshot.spec.storeName === spec.storeName);
  // Archives of an earlier cluster with this name count, unless this one was restored. It may have started empty by
  // mistake, and its snapshot would then be the newest.
  const hasOne = inStore
    .filter((snapshot) => restoredClusterId === undefined || snapshot.status?.clusterId === restoredClusterId)
    .some((snapshot) => judgeArchive(snapshot) !== undefined);
  const first = {
    why: 'the store has no snapshot of the cluster yet',
    annotations: {},
    status: { firstSnapshotFor: describeTarget(policy) },
  };
  if (hasOne || !awaitsFirstSnapshot(policy)) return { ...first, isDue: false };
  // Changes cannot build on a snapshot from before their pod began, so they ask for it themselves.
  const isAsked = spec.changes && findCondition(status?.conditions, CHANGES_ARCHIVED)?.reason !== 'NotSupported';
  if (isAsked || observed.mayLackData || !inStore.every(hasEnded)) return undefined;
  const created = Date.parse(metadata.creationTimestamp);
  const spread = metadata.labels?.[FLEET] === undefined ? 0 : delayMsOf(policy);
  const searched = searchesSince === undefined ? 0 : Math.max(created, Date.parse(searchesSince)) + SEARCH_MS;
  return { ...first, isDue: true, notBefore: new Date(Math.max(spread && created + spread, searched)) };
}
