/** Whether a pod is ready, and why it does not run, whatever it is for. */

import { parseFailure } from '../../../archives/contract/job-result.ts';
import { type VolumeReport, volumeReportIn } from '../../../base/lineage.ts';
import { lastLine } from '../../../engines/last-log-line.ts';
import { memberContainer } from '../../../engines/member-containers.ts';
import type { ContainerStatus, Pod } from '../../../kube/kinds.ts';
import type { Live } from '../../../kube/objects.ts';
import { quantity } from '../../../kube/quantity.ts';
import { DISK } from '../names.ts';
import { findOriginalOfPods, isRestoreWait } from './brought-back.ts';

export const JOB_CONTAINER = 'job';

/** Raftsman's own container, or its status. Admission may put others before it, such as the proxy of a service mesh. */
export const findOwn = <T extends { readonly name?: unknown }>(containers: readonly T[] = []): T | undefined =>
  containers.find(({ name }) => name === memberContainer || name === JOB_CONTAINER) ?? containers[0];

/** What the operator keeps of a pod. All the rest of a spec takes several times as much memory. */
export function trimPod(pod: Live<Pod>): Live<Pod> {
  // The evidence of a copy is in its spec.
  if (findOriginalOfPods(pod, pod.spec) !== undefined) return pod;
  const { nodeName, containers, initContainers = [] } = pod.spec;
  const own = findOwn(pod.status?.containerStatuses);
  const sidecars = initContainers.filter(({ restartPolicy }) => restartPolicy === 'Always').map(({ name }) => name);
  // Another container matters only while it keeps the pod from starting. Its ends and restarts are not the member's.
  const ofOther = ({ name, state }: ContainerStatus): ContainerStatus[] => (state?.waiting ? [{ name, state }] : []);
  const status = pod.status && {
    ...pod.status,
    containerStatuses: pod.status.containerStatuses?.flatMap((container) =>
      container === own ? [brieflyOf(container)] : ofOther(container),
    ),
    initContainerStatuses: pod.status.initContainerStatuses?.flatMap((container) =>
      sidecars.includes(container.name) ? ofOther(container) : [brieflyOf(container)],
    ),
  };
  const container = findOwn(containers);
  const memory = container?.resources?.limits?.['memory'];
  const kept = container && {
    name: container.name,
    image: container.image,
    ...(memory && { resources: { limits: { memory } } }),
  };
  const waits = initContainers.filter(isRestoreWait).map(({ name }) => ({ name }));
  const volumes = pod.spec.volumes?.filter(({ name, persistentVolumeClaim }) => persistentVolumeClaim && name !== DISK);
  const spec = {
    nodeName,
    containers: kept && [kept],
    ...(waits.length > 0 && { initContainers: waits }),
    ...(volumes?.length ? { volumes } : {}),
  };
  return { ...pod, spec, status };
}

/** The names of the claims that a pod mounts. In the caches, members lack their own disks. */
export const listClaims = ({ volumes = [] }: Pick<Pod['spec'], 'volumes'>): string[] =>
  volumes.flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? []);

/**
 * The lowest memory limit that these pods have, or that their template asks for. A LimitRange may give them one that no
 * spec names.
 */
export function findMemoryLimit(
  pods: readonly Live<Pod>[],
  requested: string | number | undefined,
): string | number | undefined {
  return [requested, ...pods.map(({ spec }) => findOwn(spec.containers)?.resources?.limits?.['memory'])]
    .filter((limit) => limit !== undefined)
    .sort((a, b) => (quantity(a) ?? 0) - (quantity(b) ?? 0))[0];
}

function brieflyOf({ name, ready, started, restartCount, image, state, lastState }: ContainerStatus): ContainerStatus {
  return { name, ready, started, restartCount, image, state, lastState };
}

const harmless = new Set(['ContainerCreating', 'PodInitializing']);

/** What keeps a pod from running, in words: an image that cannot be pulled, a Secret that is missing, no room. */
export function obstacleOf(pod: Live<Pod>): string | undefined {
  const name = pod.metadata.name;
  const containers = [...(pod.status?.initContainerStatuses ?? []), ...(pod.status?.containerStatuses ?? [])];
  for (const { state, lastState } of containers) {
    const { reason, message } = state?.waiting ?? {};
    if (reason === undefined || harmless.has(reason)) continue;
    const last = lastState?.terminated;
    const lastWords = lastLine(last?.message).text.trim().slice(0, 500);
    const cause =
      parseFailure(last?.message)?.message ??
      (reason === 'CrashLoopBackOff' && last
        ? `its last run ended with status ${last.exitCode}${lastWords && `: ${lastWords}`}`
        : message);
    return `pod "${name}" cannot start: ${reason}${cause ? `: ${cause}` : ''}`;
  }
  const unscheduled = findUnschedulable(pod);
  // The scheduler's message ends with a full stop, but more text follows here.
  if (unscheduled)
    return `pod "${name}" cannot be scheduled: ${(unscheduled.message ?? 'no node fits').replace(/\.\s*$/, '')}`;
  return undefined;
}

/** The condition by which the scheduler says that no node fits. */
export const findUnschedulable = ({ status }: Live<Pod>) =>
  status?.conditions?.find(
    ({ type, status, reason }) => type === 'PodScheduled' && status === 'False' && reason === 'Unschedulable',
  );

/**
 * Whether its kubelet has created no container yet, and the status does not say why. A volume that does not mount looks
 * like this.
 */
export function awaitsContainers({ metadata, status }: Live<Pod>): boolean {
  const containers = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  if (metadata.deletionTimestamp !== undefined || status?.phase !== 'Pending' || containers.length === 0) return false;
  return containers.every(({ state }) => harmless.has(state?.waiting?.reason ?? ''));
}

export function podReady(pod: Live<Pod>): boolean {
  if (pod.metadata.deletionTimestamp !== undefined) return false;
  return (
    pod.status?.conditions?.some((condition) => condition.type === 'Ready' && condition.status === 'True') ?? false
  );
}

/** Whether the pod is in a phase that it never leaves. */
export const podEnded = ({ status }: Live<Pod>): boolean => status?.phase === 'Succeeded' || status?.phase === 'Failed';

/** How each container has last ended, the init containers first. */
export function endsOf({ status }: Live<Pod>) {
  const { initContainerStatuses = [], containerStatuses = [] } = status ?? {};
  return [...initContainerStatuses, ...containerStatuses].flatMap((container) => lastEndOf(container) ?? []);
}

/** How a container last ended, also if it has been restarted since. */
export const lastEndOf = ({ state, lastState }: ContainerStatus) => state?.terminated ?? lastState?.terminated;

/** What the member in this pod said of its volume when it started. */
export const volumeReportOf = (pod: Live<Pod>): VolumeReport | undefined =>
  endsOf(pod).flatMap(({ message }) => volumeReportIn(message) ?? [])[0];

/** Whether the kubelet says that the pod's own container runs, and is not ready. */
export function runsUnready(pod: Live<Pod> | undefined): boolean {
  const own = findOwn(pod?.status?.containerStatuses);
  return own?.state?.running !== undefined && own.ready === false;
}
