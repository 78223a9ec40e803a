/** Decides when `status.changes` and the condition ChangesArchived of a policy are written, and with which events. */

import { CHANGES_ARCHIVED, type ChangesStatus, describeRisk, STATUS_EVERY_SECONDS } from '../../api/changes.ts';
import type { AnyCluster } from '../../api/cluster.ts';
import { findCondition, setCondition } from '../../api/conditions.ts';
import type { RaftSnapshotPolicy, RaftSnapshotPolicyStatus } from '../../api/policy.ts';
import { timestamp } from '../../api/timestamp.ts';
import { changesPrefix } from '../../archives/changes/change-keys.ts';
import type { EventInput } from '../../kube/contract.ts';
import type { Live } from '../../kube/objects.ts';
import { changesRow } from '../health/changes-row.ts';
import { findEarliestMoment, formatRisk } from '../health/changes-words.ts';
import { note, warning } from '../runtime/event-words.ts';
import { same } from '../runtime/manifests.ts';
import type { ChangesAction } from './changes-types.ts';
import type { ChangesVerdict } from './wanted-changes.ts';

const ACTION = 'ArchiveChanges';
/** Reasons that are part of the usual course. */
const harmless = new Set(['Archiving', 'NeedsSnapshot']);

type Facts = Omit<ChangesStatus, 'atRisk' | 'updateTime' | 'storeName'>;

/** News is written at once. Figures that move all the time wait for their turn. */
export function planStatus(
  policy: Live<RaftSnapshotPolicy>,
  verdict: ChangesVerdict,
  facts: Facts,
  now: Date,
  cluster?: AnyCluster,
): readonly ChangesAction[] {
  const { metadata, spec, status: old } = policy;
  const { atRiskSeconds } = facts;
  const figures = { ...facts, storeName: spec.storeName, updateTime: timestamp(now) };
  const observation = { type: CHANGES_ARCHIVED, ...verdict, observedGeneration: metadata.generation };
  const conditions = [...setCondition(old?.conditions, observation, now)];
  const atRisk = describeWorstRisk([{ ...policy, status: { ...old, changes: figures, conditions } }], [cluster], now);
  const earliestMoment = findEarliestMoment(figures);
  const changes: ChangesStatus = { ...figures, earliestMoment, ...(atRiskSeconds !== undefined && { atRisk }) };
  const status = { ...old, changes, conditions };
  if (same(pickNews(status), pickNews(old))) {
    if (atRiskSeconds === undefined) return [];
    const isAtRest = verdict.status === 'True' && changes.archivedRevision === old?.changes?.archivedRevision;
    // The clock may have been set back.
    const ageMs = Math.abs(now.getTime() - Date.parse(old?.changes?.updateTime ?? ''));
    if (ageMs < STATUS_EVERY_SECONDS[isAtRest ? 'atRest' : 'busy'] * 1000) return [];
  }
  return [
    { kind: 'status', policy, status, events: [...reportVerdict(old, verdict), ...reportGaps(old?.changes, changes)] },
  ];
}

/** For the column AT-RISK. */
export function describeWorstRisk(
  policies: readonly RaftSnapshotPolicy[],
  clusters: readonly (AnyCluster | undefined)[],
  now: Date,
): string | undefined {
  const byName = new Map(clusters.map((cluster) => [cluster?.metadata.name, cluster]));
  const rows = policies
    .flatMap((policy) => changesRow(policy, now.getTime(), { cluster: byName.get(policy.spec.clusterName) }) ?? [])
    .filter(({ atRiskSeconds }) => atRiskSeconds !== undefined);
  const baseless = rows.find(({ anyMomentSince }) => anyMomentSince === undefined);
  if (baseless) return formatRisk(baseless);
  return rows.length === 0 ? undefined : describeRisk(Math.max(...rows.map((row) => row.atRiskSeconds!)));
}

function pickNews({ conditions, changes = {} }: RaftSnapshotPolicyStatus = {}): unknown {
  const { status, reason, observedGeneration, message } = findCondition(conditions, CHANGES_ARCHIVED) ?? {};
  const { clusterId, job, gaps, lastGaps, anyMomentSince, needsSnapshotAfter, atRiskSeconds } = changes;
  // The text of an error may differ at every try.
  const settings = reason === 'Archiving' ? message : undefined;
  const has = [needsSnapshotAfter, atRiskSeconds].map((value) => value !== undefined);
  const offered = [
    changes.historyId,
    changes.earlier,
    anyMomentSince,
    changes.wantsSnapshotFor,
    changes.undated?.map(({ from }) => from),
  ];
  return [
    offered,
    status,
    reason,
    observedGeneration,
    settings,
    clusterId,
    job,
    gaps,
    lastGaps?.map(({ afterRevision, nextRevision }) => [afterRevision, nextRevision]),
    has,
  ];
}

function reportVerdict(
  old: RaftSnapshotPolicyStatus | undefined,
  { status, reason, message }: ChangesVerdict,
): EventInput[] {
  if (status === 'Unknown' || findCondition(old?.conditions, CHANGES_ARCHIVED)?.reason === reason) return [];
  // The condition Ready has these reasons too, with events of its own.
  if (['ClusterNotFound', 'StoreNotFound', 'StoreNotReady'].includes(reason)) return [];
  return [(harmless.has(reason) ? note : warning)(reason, ACTION, message)];
}

function reportGaps(old: ChangesStatus | undefined, { lastGaps = [] }: ChangesStatus): EventInput[] {
  return lastGaps
    .filter(({ afterRevision }) => !old?.lastGaps?.some((known) => known.afterRevision === afterRevision))
    .map(({ afterRevision, nextRevision, from, until }) => {
      const text = `the moments between revision ${afterRevision} (${from}) and revision ${nextRevision} (${until}) cannot be restored: their changes are missing from the store, damaged, or without their encryption key`;
      return warning('ChangesGap', ACTION, text);
    });
}

/** For a policy from which `spec.changes` was removed. */
export function planRemoval(policy: Live<RaftSnapshotPolicy>): readonly ChangesAction[] {
  const { metadata, spec, status: old } = policy;
  const conditions = old?.conditions?.filter(({ type }) => type !== CHANGES_ARCHIVED);
  const prefix = changesPrefix(metadata.namespace ?? 'default', spec.clusterName);
  const text = `the policy has no spec.changes. Archived changes stay in RaftSnapshotStore "${spec.storeName}" under ${prefix}: delete them there when you do not need them`;
  const events = old?.changes?.archivedRevision === undefined ? [] : [note('ChangesStopped', ACTION, text)];
  return [{ kind: 'status', policy, status: { ...old, changes: undefined, conditions }, events }];
}
