/** Asks before a restore takes the newest data, if those are from after a drop in the number of keys. */
import { findCondition, isTrue } from '../../../api/conditions.ts';
import { pluginCommand } from '../../health/cluster-state.ts';
import { isAutomatic } from '../../resources/backups/first-data.ts';
import { describeDropBefore } from '../../resources/key-drops/drop-before.ts';
import { formatRestoreQuestion, parseQuestionFacts } from '../../resources/replacement/question.ts';
import { hashOf } from '../../runtime/manifests.ts';
import { planWait } from '../restore-status.ts';
import type { RestoreObserved, RestorePlan } from '../restore-types.ts';

/** Undefined if the restore may go on. This question comes before all others, which then take `spec.acknowledge`. */
export function askAfterDrop(observed: RestoreObserved, now: Date): RestorePlan | undefined {
  const { restore } = observed;
  const { spec, status, metadata } = restore;
  const acknowledge = `drop-${hashOf(metadata.uid).slice(0, 6)}`;
  if (spec.acknowledge === acknowledge || isAutomatic(restore)) return undefined;
  // The question stays when the drop is no longer reported: the restore must not begin by itself days later.
  const facts =
    status?.acknowledge === acknowledge
      ? parseQuestionFacts(findCondition(status.conditions, 'Complete')?.message ?? '')
      : describeRisk(observed);
  if (facts === undefined) return undefined;
  return planWait(observed, 'NeedsAcknowledgement', formatRestoreQuestion(restore, facts, acknowledge), now, {
    acknowledge,
  });
}

function describeRisk({ restore, sourcePolicies = [], inStore = [] }: RestoreObserved): string | undefined {
  const { spec, status, metadata } = restore;
  const hasChosen = isTrue(status?.conditions, 'Verified');
  const hasAnswered = spec.acknowledge !== undefined && status?.orderedFor !== undefined;
  const found = hasChosen || hasAnswered ? undefined : describeDropBefore(spec.source, sourcePolicies, inStore);
  if (found === undefined) return undefined;
  const cluster = { namespace: metadata.namespace ?? 'default', name: found.policy.spec.clusterName };
  return `${found.words}. "${pluginCommand('status', cluster)}" shows how to get them back. Nothing was changed: delete this RaftRestore if you do not want it.`;
}
