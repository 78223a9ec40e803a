/**
 * Collects what only a restore into an existing cluster needs to know: from the caches, and by asking the members
 * beside the reconciles.
 */

import type { RaftCluster } from '../../../api/cluster.ts';
import { findCondition } from '../../../api/conditions.ts';
import type { RaftRestore } from '../../../api/restore.ts';
import type { VolumeReport } from '../../../base/lineage.ts';
import type { Pod } from '../../../kube/kinds.ts';
import type { Key, Live } from '../../../kube/objects.ts';
import { keyBeside, keyOf } from '../../../kube/objects.ts';
import { templateAnnotations } from '../../clusters/managed/updates/template-revision.ts';
import type { RevisionMemory } from '../../compaction/revision-history.ts';
import type { Dependencies } from '../../resources/dependencies.ts';
import { isMember, TEMPLATE } from '../../resources/labels.ts';
import { clusterNames } from '../../resources/names.ts';
import { podReady, volumeReportOf } from '../../resources/pods/pods.ts';
import { holdsLock } from '../../resources/replacement/lock.ts';
import { Polls } from '../../runtime/polls.ts';
import type { ExistingFacts, Volumes } from '../existing-cluster/existing-cluster.ts';
import { CALL_TIMEOUT_MS, reachMembers, replacedMembers } from '../replacement/replaced-members.ts';
import { questionsOf } from './replacing-data.ts';

/**
 * Clients wait so long at most for root's password and the users of RaftClients. `admitClients` waits for
 * authentication itself.
 */
const USERS_MS = 30_000;
const VOLUME_MS = 10_000;

export interface InPlaceObserver {
  observe(restore: Live<RaftRestore>, target: Live<RaftCluster>): ExistingFacts;
  forget(key: Key): void;
  close(): void;
}

export function inPlaceObserver(
  deps: Dependencies,
  revisions: Pick<RevisionMemory, 'ofAllLineages'>,
  wake: (key: Key) => void,
): InPlaceObserver {
  const { clock, views } = deps;
  const replaced = replacedMembers(deps, wake);
  const volumePolls = new Polls<{ readonly report: VolumeReport | undefined }>({
    clock,
    everyMs: ({ failures }) => (failures > 0 ? 1_000 : VOLUME_MS),
    timeoutMs: CALL_TIMEOUT_MS,
    concurrency: 32,
    wake,
  });

  /** Members of etcd report their volumes only when they start. */
  function volumesOf(restore: Live<RaftRestore>, target: Live<RaftCluster>, pods: readonly Live<Pod>[]): Volumes {
    const key = keyOf(restore);
    const engine = deps.engine(target.spec.engine.type);
    const { step = 'Shutting' } = restore.status?.replacement ?? {};
    const asked = (step === 'Shutting' || step === 'Comparing') && engine.volume ? pods : [];
    const questions = reachMembers(deps, target, asked).map(({ id, of, endpoint }) => ({
      id,
      of,
      ask: async (signal: AbortSignal) => ({
        report: await engine.volume!(endpoint, { signal, timeoutMs: CALL_TIMEOUT_MS }),
      }),
    }));
    volumePolls.ask(key, questions);
    const answers = volumePolls.answers(key);
    const reports = pods.flatMap((pod) => {
      const { name } = pod.metadata;
      const fresh = answers.get(name)?.value?.report;
      const report = fresh ?? volumeReportOf(pod);
      return report ? [[name, { ...report, isOld: fresh === undefined }] as const] : [];
    });
    const isPending = questions.some(({ id }) => !answers.get(id)?.value && !answers.get(id)?.failures);
    const hasAnswered = (pod: Live<Pod>) =>
      engine.volume ? answers.get(pod.metadata.name)?.value : volumeReportOf(pod);
    const silent = pods.filter((pod) => !hasAnswered(pod)).map(({ metadata }) => metadata.name);
    return { reports: new Map(reports), silent, isPending };
  }

  return {
    observe(restore, target) {
      const { undoOf } = restore.spec.source;
      const pods = views.pods.byIndex('cluster', keyOf(target)).filter(isMember);
      const statefulSet = views.statefulSets.get(keyBeside(target, clusterNames(target.metadata.name).statefulSet));
      const holder = views.restores.byIndex('target', keyOf(target)).find((other) => holdsLock(target, other));
      const runs = templateAnnotations(statefulSet)[TEMPLATE];
      const { isSettled, changes } = deps.users.settled(target);
      const { replacement, conditions } = restore.status ?? {};
      // The users of a paused cluster are not changed, and the time of a pause does not count.
      const isUnderway = !target.spec.paused && findCondition(conditions, 'Complete')?.reason === replacement?.step;
      // Nor does a time without an operator.
      const waitedMs = replaced.pollingMs(keyOf(restore), questionsOf(restore, target, false));
      const areUsersReady = isUnderway && (isSettled || waitedMs >= USERS_MS);
      return {
        replaced: replaced.poll(keyOf(restore), questionsOf(restore, target, areUsersReady), target, pods),
        userChanges: changes,
        // Only the search for a moment reads them, and there can be thousands.
        revisions: replacement ? [] : revisions.ofAllLineages(target),
        undone: undoOf === undefined ? undefined : views.restores.get(keyBeside(restore, undoOf)),
        replacedLineage: holder?.status?.completionTime ? undefined : holder?.status?.replacement?.before?.lineage,
        recoveries: views.recoveries.byIndex('cluster', keyOf(target)),
        memberPods: pods,
        volumes: volumesOf(restore, target, pods),
        isTemplateUntried:
          runs !== undefined &&
          !pods.some((pod) => podReady(pod) && (pod.metadata.annotations?.[TEMPLATE] ?? runs) === runs),
      };
    },
    forget(key) {
      replaced.forget(key);
      volumePolls.ask(key, []);
    },
    close() {
      replaced.close();
      volumePolls.close();
    },
  };
}
