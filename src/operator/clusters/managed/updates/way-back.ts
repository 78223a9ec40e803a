/**
 * Brings a member back if Kubernetes refuses its new pod. Nothing tells that beforehand: the operator may create no
 * pod, and a quota would count the old one too. So the template from before an update is saved in the ConfigMap.
 */
import type { RaftClusterStatus } from '../../../../api/cluster.ts';
import type { PodTemplateSpec } from '../../../../kube/shapes.ts';
import { advise } from '../../../resources/conditions/advice.ts';
import type { Progress } from '../../../resources/conditions/progress-reasons.ts';
import { LAST_TEMPLATE, RESTARTED_AT, TEMPLATE } from '../../../resources/labels.ts';
import { diskOf } from '../../../resources/names.ts';
import { hashOf } from '../../../runtime/manifests.ts';
import { type ClusterFacts, objectsInput } from '../cluster-facts.ts';
import { recordIn } from '../cluster-lineage.ts';
import type { ClusterObserved } from '../cluster-observe.ts';
import { memberTemplate, wantedOf } from '../objects/member-template.ts';
import { restartCommand } from './operator-update.ts';
import { templateAnnotations, type WantedTemplate } from './template-revision.ts';

export interface WayBack {
  /** The template from before the update, as JSON. */
  readonly saved: string;
  readonly record: NonNullable<RaftClusterStatus['lastTemplate']>;
  /** Set while members get the saved template again. */
  readonly refused?: Progress;
}

/** Undefined unless an update waits, is underway, or was refused. */
export function planWayBack(
  observed: ClusterObserved,
  facts: ClusterFacts,
  wanted: WantedTemplate,
): WayBack | undefined {
  const { cluster, children } = observed;
  const saved = facts.formed ? chooseSaved(observed, facts, wanted) : undefined;
  if (saved === undefined) return undefined;
  const checksum = hashOf(saved);
  if (!children.statefulSet) return { saved, record: { checksum } };
  // A restore changes the template, but nothing that Kubernetes has refused.
  const asked = memberTemplate({ ...objectsInput(observed, facts), lineage: undefined, bootstrap: undefined });
  const update = hashOf([asked, wanted.annotations[RESTARTED_AT]]);
  const { refusal: before } = cluster.status?.lastTemplate ?? {};
  const message = before?.update === update ? before.message : findRefusal(observed, facts, JSON.parse(saved));
  if (message === undefined) return { saved, record: { checksum } };
  const words = `${message}. So the update has stopped, and new pods get the earlier settings. Correct spec, or remove the cause and try again`;
  const refused = { reason: 'UpdateRefused', ...advise(words, restartCommand(cluster)) } as const;
  return { saved, record: { checksum, refusal: { update, message } }, refused };
}

/** Once every member has a pod of the StatefulSet's template, that is the one to go back to. */
function chooseSaved(observed: ClusterObserved, facts: ClusterFacts, wanted: WantedTemplate): string | undefined {
  const { statefulSet, config } = observed.children;
  const runs = templateAnnotations(statefulSet)[TEMPLATE];
  const pods = facts.members.map(({ pod }) => pod);
  const isAdmitted = pods.length > 0 && pods.every((pod) => pod && pod.metadata.annotations?.[TEMPLATE] === runs);
  const earlier = config?.metadata.annotations?.[LAST_TEMPLATE];
  // The right to write a ConfigMap must not become the right to run any pod.
  const isOurs = earlier !== undefined && hashOf(earlier) === observed.cluster.status?.lastTemplate?.checksum;
  if (isOurs && !isAdmitted) return earlier;
  const begins = wanted.annotations[TEMPLATE] !== runs && hasPendingChange(observed, facts);
  return begins ? JSON.stringify(statefulSet?.spec.template) : undefined;
}

/** Whether spec asks for another template than the StatefulSet has, apart from the lineage. */
export function hasPendingChange(observed: ClusterObserved, facts: ClusterFacts): boolean {
  const { statefulSet } = observed.children;
  if (statefulSet === undefined) return false;
  const { annotations } = wantedOf({ ...objectsInput(observed, facts), lineage: recordIn(statefulSet) });
  return annotations[TEMPLATE] !== templateAnnotations(statefulSet)[TEMPLATE];
}

/** Why a member gets no pod of the new template. No template helps one that lacks its disk. */
function findRefusal(
  { children: { statefulSet }, disks, refusedPods = {} }: ClusterObserved,
  { members }: ClusterFacts,
  saved: PodTemplateSpec,
): string | undefined {
  const isNew = templateAnnotations(statefulSet)[TEMPLATE] !== saved.metadata?.annotations?.[TEMPLATE];
  if (!statefulSet || !isNew || statefulSet.status?.observedGeneration !== statefulSet.metadata.generation)
    return undefined;
  const hasDisk = (member: string) =>
    disks.some(({ metadata }) => metadata.name === diskOf(member) && metadata.deletionTimestamp === undefined);
  return members
    .filter(({ name, pod }) => !pod && hasDisk(name))
    .flatMap(({ name }) => {
      const refusal = refusedPods[name] ?? refusedPods[statefulSet.metadata.uid];
      return refusal === undefined ? [] : `${name}: ${refusal}`;
    })[0];
}
