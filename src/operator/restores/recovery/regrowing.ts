/** The end of a recovery: the cluster serves with one member, and its own controller adds the others. */

import type { RaftCluster } from '../../../api/cluster.ts';
import { findCondition, isTrue } from '../../../api/conditions.ts';
import type { RaftRecoveryStatus, ReturnedMember } from '../../../api/recovery.ts';
import { type LastWords, parseLastWords } from '../../../base/lineage.ts';
import type { Pod } from '../../../kube/kinds.ts';
import type { Live } from '../../../kube/objects.ts';
import { adviseRestart, nameClients } from '../../resources/clients/affected-clients.ts';
import { lineageOn } from '../../resources/labels.ts';
import { endsOf } from '../../resources/pods/pods.ts';
import { releaseLock } from '../../resources/replacement/lock.ts';
import { describeEndedKeys } from '../../resources/replacement/restore-rules.ts';
import { counted } from '../../resources/words/units.ts';
import { warning } from '../../runtime/event-words.ts';
import { LOOK_AGAIN_MS } from './asking.ts';
import { describeLeftInStore } from './changes-instead.ts';
import { planStatus } from './recovery-status.ts';
import type { RecoveryAction, RecoveryObserved, RecoveryPlan } from './recovery-types.ts';

export function planGrowth(observed: RecoveryObserved, cluster: Live<RaftCluster>, now: Date): RecoveryPlan {
  const { recovery, pods, oldDataPods = [] } = observed;
  const { metadata, spec, status } = cluster;
  const name = `RaftCluster "${metadata.name}"`;
  const release = releaseLock(cluster, recovery);
  const returned = returnedIn(recovery.status!, [...pods, ...oldDataPods]);
  const news = returned.filter(({ member }) => !recovery.status?.returned?.some((known) => known.member === member));
  const events = news.map(
    (comeback): RecoveryAction => ({
      kind: 'event',
      event: warning('MemberReturned', 'Recover', returnedWords(comeback)),
    }),
  );
  const kept = returned.map((comeback) => ` ${returnedWords(comeback)}.`).join('');
  const facts = returned.length > 0 ? { returned } : {};
  const isWhole =
    status?.operation === undefined &&
    status?.size === spec.replicas &&
    status.readyReplicas === spec.replicas &&
    isTrue(status.conditions, 'Ready', metadata.generation);
  const { best, mayLose, archivedChanges, endedKeys, replacement } = recovery.status!;
  const stored = archivedChanges ? ` ${describeLeftInStore(metadata.name, archivedChanges)}` : '';
  const ended = describeEndedKeys(endedKeys, replacement?.lineage ?? {});
  const advice = [...ended, adviseRestart(nameClients(status?.clients))].join('. ');
  const progress = findCondition(status?.conditions, 'Progressing');
  // Only a user can end the wait for a node that stays dead.
  const why = progress?.reason === 'PodEnding' ? progress : findCondition(status?.conditions, 'Ready');
  const plan = isWhole
    ? planStatus(
        observed,
        {
          state: 'Complete',
          message: `${name} has all its ${counted(spec.replicas, 'member')} again, with the data of ${best} (may have lost: ${mayLose}).${stored}${kept} ${advice}.`,
        },
        now,
        facts,
      )
    : planStatus(
        observed,
        {
          state: 'Growing',
          message: `${name} takes writes with the data of ${best}, and the other members join it: ${why?.message ?? 'they are starting'}.${stored}${kept} ${advice}.`,
        },
        now,
        facts,
      );
  return {
    actions: [...plan.actions, ...events, ...release],
    ...(isWhole && release.length === 0 ? {} : { requeueAfterMs: LOOK_AGAIN_MS }),
  };
}

/** What the member in this pod has said of data that it does not use. */
export function oldDataOf(pod: Live<Pod>): Extract<LastWords, { old: unknown }>['old'] | undefined {
  return endsOf(pod).flatMap(({ message }) => {
    const words = parseLastWords(message);
    return words && 'old' in words ? [words.old] : [];
  })[0];
}

/**
 * The members that came back with their old data. Their pods say so, and the status keeps it when these pods are gone.
 */
function returnedIn({ returned = [], replacement, best, survivors }: RaftRecoveryStatus, pods: readonly Live<Pod>[]) {
  // The survivor's revisions after its last answer were not known as committed. The others may have other writes there.
  const { revision: agreed = Number.POSITIVE_INFINITY } = survivors?.find(({ member }) => member === best) ?? {};
  const found = new Map(returned.map((comeback) => [comeback.member, comeback]));
  for (const pod of pods) {
    const { name: member } = pod.metadata;
    const old = oldDataOf(pod);
    if (!old || found.has(member) || member === best) continue;
    const { before } = replacement!;
    // A pod from before this recovery stays until its node is back. Its words are about an earlier recovery.
    if (lineageOn(pod.metadata) <= before.lineage) continue;
    const { lineage, revision } = old;
    const lacking = Math.max(0, revision - Math.min(before.revision, agreed));
    found.set(member, { member, lineage, revision, ...(lineage === before.lineage && { lacking }) });
  }
  return [...found.values()];
}

function returnedWords({ member, revision, lacking }: ReturnedMember): string {
  const more =
    lacking === undefined || lacking === 0
      ? ', and nothing that the cluster lacks'
      : `, of which the cluster lacks at most ${counted(lacking, 'revision')}`;
  return `${member} came back with data up to revision ${revision}${lacking === undefined ? '' : more}. They stay on its volume`;
}
