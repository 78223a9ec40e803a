/**
 * Some changes of the template restart no member, such as the end of a restore. The StatefulSet would then report for
 * good that its update is not rolled out, and standard alerts fire for that. So these pods get the label of its present
 * revision.
 */
import type { Pod, StatefulSet } from '../../../../kube/kinds.ts';
import type { Live } from '../../../../kube/objects.ts';
import { podReady } from '../../../resources/pods/pods.ts';

const REVISION = 'controller-revision-hash';
/** On a pod whose label was changed: the revision that it was made from. */
const MADE_FROM = 'raftsman.dev/made-from';

export interface LabelPod {
  readonly kind: 'labelPod';
  readonly name: string;
  /** A label that is null is removed. */
  readonly metadata: Pick<Live['metadata'], 'uid' | 'annotations'> & {
    readonly labels: Readonly<Record<string, string | null>>;
  };
}

const madeFrom = ({ metadata }: Live<Pod>) => metadata.annotations?.[MADE_FROM] ?? metadata.labels?.[REVISION];

function presentRevision(statefulSet: Live<StatefulSet> | undefined): string | undefined {
  const { observedGeneration, updateRevision } = statefulSet?.status ?? {};
  return observedGeneration === statefulSet?.metadata.generation ? updateRevision : undefined;
}

/**
 * Whether the pod was made from another template than the StatefulSet has. That matters only if the pod cannot start.
 */
export function isOfOtherRevision(pod: Live<Pod>, statefulSet: Live<StatefulSet> | undefined): boolean {
  const present = presentRevision(statefulSet);
  return present !== undefined && madeFrom(pod) !== present;
}

/** For a cluster at rest, in which no member is to be replaced. */
export function planRevisionLabels(pods: readonly Live<Pod>[], statefulSet: Live<StatefulSet> | undefined): LabelPod[] {
  const present = presentRevision(statefulSet);
  return pods.flatMap((pod) => {
    const { name, uid, labels } = pod.metadata;
    const original = madeFrom(pod);
    if (present === undefined || original === undefined || labels?.[REVISION] === present || !podReady(pod)) return [];
    return {
      kind: 'labelPod',
      name,
      metadata: { uid, labels: { [REVISION]: present }, annotations: { [MADE_FROM]: original } },
    };
  });
}
