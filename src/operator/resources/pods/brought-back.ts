/**
 * What shows that a tool such as Velero has created an object again: for which namespace it was made, and whether its
 * data are there.
 */
import type { PersistentVolumeClaim, Pod } from '../../../kube/kinds.ts';
import type { KubeObject } from '../../../kube/objects.ts';
import { CLUSTER, isFromVelero, isMember } from '../labels.ts';
import { namespaceInHosts } from '../names.ts';

/** The reason of a RaftCluster whose objects were made for another namespace. */
export const NAMESPACE_COPY = 'CopyOfAnotherNamespace';

/**
 * The namespace of the original, if the first member's address in `texts` has another one than the object. The operator
 * never writes such an address, so this is proof of a copy.
 */
export function findOriginal(object: KubeObject, texts: readonly string[]): string | undefined {
  const { labels, namespace } = object.metadata;
  const cluster = labels?.[CLUSTER];
  if (cluster === undefined || !isMember(object)) return undefined;
  const madeFor = namespaceInHosts(cluster, texts.join(' '));
  return madeFor === namespace ? undefined : madeFor;
}

/** For a member's pod, or a StatefulSet with its template. */
export const findOriginalOfPods = (object: KubeObject, spec: Pick<Pod['spec'], 'containers'> | undefined) =>
  findOriginal(
    object,
    (spec?.containers ?? []).flatMap(({ args = [] }) => args.filter((arg) => arg.includes('//$(POD_NAME).'))),
  );

/** The init container that Velero adds for file system backup. It was called `restic-wait` up to Velero 1.9. */
export const isRestoreWait = ({ name }: { readonly name?: string }): boolean =>
  name === 'restore-wait' || name === 'restic-wait';

/** Whether Velero still fills the pod's volume. It can do that only through this very pod. */
export function isBeingFilled({ metadata, spec, status }: Pod): boolean {
  if (metadata.deletionTimestamp !== undefined || (status?.phase ?? 'Pending') !== 'Pending') return false;
  const { state, lastState } = status?.initContainerStatuses?.find(isRestoreWait) ?? {};
  // After a restart of its node, a pod runs all init containers again.
  const hasEnded = [state, lastState].some((containerState) => containerState?.terminated?.exitCode === 0);
  return !hasEnded && !!spec.initContainers?.some(isRestoreWait);
}

/** Whether the volume that the claim gets may come with data, such as those of a volume snapshot. */
export const mayBringData = (claim: PersistentVolumeClaim): boolean =>
  isFromVelero(claim) || (claim.spec.dataSource ?? claim.spec.dataSourceRef) !== undefined;
