/**
 * A namespace may admit the members, and refuse the resources that a Job has by default. The operator may read no
 * LimitRange and create no pod, so it learns that only by trying. A Job notes which resources to try after its own.
 */
import type { Job } from '../../../kube/kinds.ts';
import type { Manifest } from '../../../kube/objects.ts';
import type { Container } from '../../../kube/shapes.ts';
import { NEXT_RESOURCES } from '../labels.ts';
import { memoryLimitOf } from '../pods/pod-resources.ts';
import { findOwn } from '../pods/pods.ts';

/** In the words of LimitRanges and quotas. Admission policies have words of their own, but name the same things. */
export const concernsResources = (refusal: string): boolean =>
  /\b(cpu|memory|ephemeral-storage|resources|requests|limits)\b/i.test(refusal);

export const isOverQuota = (refusal: string): boolean => refusal.includes('exceeded quota');

/** The same Job with the next resources, if these may end the refusal. */
export function makeNextTry({ metadata, spec }: Job, refusal: string | undefined): Manifest | undefined {
  const { [NEXT_RESOURCES]: noted = '[]', ...annotations } = metadata.annotations ?? {};
  if (refusal === undefined || !concernsResources(refusal)) return undefined;
  const { selector: _, template, ...rest } = spec;
  const pod = template?.spec;
  // A quota has room again when another Job ends. A larger Job might never fit.
  const most = isOverQuota(refusal) ? memoryLimitOf(findOwn(pod?.containers)?.resources) : undefined;
  const [resources, ...later] = (JSON.parse(noted) as Container['resources'][]).filter(
    (next) => most === undefined || memoryLimitOf(next) < most,
  );
  if (!resources || !pod) return undefined;
  const change = (container: Container): Container => ({ ...container, resources });
  // Kubernetes has put the Job's uid into the selector and into these labels.
  const labels = Object.entries(template.metadata?.labels ?? {}).filter(([key]) => !key.endsWith('controller-uid'));
  const next: Job = {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: {
      name: metadata.name,
      namespace: metadata.namespace,
      labels: metadata.labels,
      annotations: { ...annotations, [NEXT_RESOURCES]: JSON.stringify(later) },
      ownerReferences: metadata.ownerReferences,
    },
    spec: {
      ...rest,
      template: {
        metadata: { ...template.metadata, labels: Object.fromEntries(labels) },
        spec: { ...pod, initContainers: pod.initContainers?.map(change), containers: pod.containers.map(change) },
      },
    },
  };
  return next as Manifest;
}
