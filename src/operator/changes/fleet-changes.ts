/** Sums up how far the changes of all clusters are archived, for a policy that selects them. */

import { CHANGES_ARCHIVED, type ChangesStatus, STATUS_EVERY_SECONDS } from '../../api/changes.ts';
import type { AnyCluster } from '../../api/cluster.ts';
import { findCondition, setCondition } from '../../api/conditions.ts';
import type { FleetPolicy, RaftSnapshotPolicy, RaftSnapshotPolicyStatus } from '../../api/policy.ts';
import { timestamp } from '../../api/timestamp.ts';
import { counted } from '../resources/words/units.ts';
import { describeWorstRisk } from './changes-status.ts';
import type { ChangesVerdict } from './wanted-changes.ts';

const MAX_NAMED = 20;

/**
 * The policy's status with `changes` and the condition ChangesArchived. Each figure is that of the cluster with the
 * worst.
 */
export function sumUpChanges(
  { metadata, spec, status: old }: FleetPolicy,
  parts: readonly RaftSnapshotPolicy[],
  now: Date,
  clusters: readonly AnyCluster[] = [],
): RaftSnapshotPolicyStatus | undefined {
  if (spec.changes === undefined)
    return (
      old && { ...old, changes: undefined, conditions: old.conditions?.filter(({ type }) => type !== CHANGES_ARCHIVED) }
    );
  const observation = { type: CHANGES_ARCHIVED, ...judgeParts(parts), observedGeneration: metadata.generation };
  const conditions = setCondition(old?.conditions, observation, now);
  const all = parts.flatMap(({ status }) => status?.changes ?? []);
  const risks = all.flatMap(({ atRiskSeconds }) => atRiskSeconds ?? []);
  const findLatest = (field: 'anyMomentSince' | 'earliestMoment') =>
    all
      .flatMap((figures) => figures[field] ?? [])
      .sort()
      .at(-1);
  const changes: ChangesStatus = {
    storeName: spec.storeName,
    ...(risks.length > 0 && { atRiskSeconds: Math.max(...risks), atRisk: describeWorstRisk(parts, clusters, now) }),
    anyMomentSince: findLatest('anyMomentSince'),
    earliestMoment: findLatest('earliestMoment'),
    gaps: all.reduce((sum, { gaps = 0 }) => sum + gaps, 0),
    updateTime: timestamp(now),
  };
  // Each of hundreds of parts has new figures once a minute.
  const { updateTime = '', gaps, anyMomentSince } = old?.changes ?? {};
  const isRecent = Math.abs(now.getTime() - Date.parse(updateTime)) < STATUS_EVERY_SECONDS.busy * 1000;
  const isNews = conditions !== old?.conditions || gaps !== changes.gaps || !anyMomentSince !== !changes.anyMomentSince;
  return { ...old, conditions: [...conditions], changes: isRecent && !isNews ? old?.changes : changes };
}

/**
 * Clusters without changes, such as those of Vault, do not count as long as there are others: a selector may well take
 * in both.
 */
function judgeParts(parts: readonly RaftSnapshotPolicy[]): ChangesVerdict {
  const all = parts
    .flatMap(({ spec, status }) => {
      const condition = findCondition(status?.conditions, CHANGES_ARCHIVED);
      return condition ? [{ name: spec.clusterName, ...condition }] : [];
    })
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  const archived = all.filter(({ status }) => status === 'True');
  const failing = all.filter(({ status, reason }) => status === 'False' && reason !== 'NotSupported');
  const [first] = failing;
  if (first) {
    const names = failing.slice(0, MAX_NAMED).map(({ name }) => name);
    const more = failing.length > MAX_NAMED ? ` and ${failing.length - MAX_NAMED} more` : '';
    const message = `changes of ${names.join(', ')}${more} are not archived. RaftCluster "${first.name}": ${first.message}`;
    return { status: 'False', reason: first.reason, message };
  }
  if (archived.length > 0) {
    const message = `changes of ${archived.length} of ${counted(parts.length, 'cluster')} are archived`;
    return { status: 'True', reason: 'Archiving', message };
  }
  const {
    status = 'Unknown',
    reason = 'Starting',
    message = 'no changes are archived yet',
  } = all.find((condition) => condition.status === 'Unknown') ?? all[0] ?? {};
  return { status, reason, message };
}
