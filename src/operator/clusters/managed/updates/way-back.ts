/**
 * Brings a member back if Kubernetes refuses its new pod. Nothing tells that beforehand: the operator may create no
 * pod, and a quota would count the old one too. So the template from before an update is saved in the ConfigMap.
 */
import type { RaftClusterStatus } from '../../../../api/cluster.ts';
import type { PodTemplateSpec } from '../../../../kube/shapes.ts';
import { kubectlCommand, namedAs } from '../../../health/cluster-state.ts';
import { offerSteps } from '../../../resources/conditions/advice.ts';
import type { Progress } from '../../../resources/conditions/progress-reasons.ts';
import { LAST_TEMPLATE, RESTARTED_AT, TEMPLATE } from '../../../resources/labels.ts';
import { diskOf, identityOf } from '../../../resources/names.ts';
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
  const message =
    before?.update === update
      ? keepRefusal(observed, facts, before.message)
      : findRefusal(observed, facts, JSON.parse(saved));
  if (message === undefined) return { saved, record: { checksum } };
  // A restart alone would take the member down again, so screens with room for one command show the edit.
  const choices = offerSteps(`${message}. So the update has stopped, and new pods get the earlier settings`, [
    { words: 'Correct spec:', command: kubectlCommand('edit', cluster.kind, namedAs(cluster)) },
    { words: 'Or, once Kubernetes admits the pod, try again:', command: restartCommand(cluster) },
  ]);
  return {
    saved,
    record: { checksum, refusal: { update, message } },
    refused: { reason: 'UpdateRefused', ...choices },
  };
}

/** If Kubernetes refuses the earlier template too, the two take turns until it admits one. */
function keepRefusal(observed: ClusterObserved, facts: ClusterFacts, message: string): string | undefined {
  const lacksLong = observed.refusedPods?.[observed.children.statefulSet?.metadata.uid ?? ''] !== undefined;
  return lacksLong && listMissing(observed, facts).length > 0 ? undefined : message;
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

/** Why a member gets no pod of the new template. */
function findRefusal(observed: ClusterObserved, facts: ClusterFacts, saved: PodTemplateSpec): string | undefined {
  const { children, refusedPods = {} } = observed;
  if (templateAnnotations(children.statefulSet)[TEMPLATE] === saved.metadata?.annotations?.[TEMPLATE]) return undefined;
  return listMissing(observed, facts).flatMap((name) => {
    const refusal = refusedPods[name] ?? refusedPods[children.statefulSet?.metadata.uid ?? ''];
    return refusal === undefined ? [] : `${name}: ${refusal}`;
  })[0];
}

/**
 * The members that have no pod, although Kubernetes has tried the present template. A member that is being added has
 * lost nothing, and no template helps one that lacks its disk.
 */
function listMissing(
  { cluster, children: { statefulSet }, disks }: ClusterObserved,
  { members, list }: ClusterFacts,
): string[] {
  if (statefulSet?.status?.observedGeneration !== statefulSet?.metadata.generation) return [];
  const voters = list?.filter(({ isLearner }) => !isLearner).map((member) => identityOf(cluster, member)?.name);
  const hasDisk = (member: string) =>
    disks.some(({ metadata }) => metadata.name === diskOf(member) && metadata.deletionTimestamp === undefined);
  return members.flatMap(({ name, pod }) => (!pod && hasDisk(name) && (voters?.includes(name) ?? true) ? name : []));
}
