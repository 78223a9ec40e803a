/** Variables for containers that unpack or hash all data of a cluster. */
import type { PodTemplate } from '../../../api/pod.ts';
import { temporaryLimitVariable } from '../../../base/durable-files.ts';
import { bulkMemory } from '../../../engines/member-containers.ts';
import { quantity } from '../../../kube/quantity.ts';
import type { EnvVar } from '../../../kube/shapes.ts';

/** `folder`: where the Job keeps temporary files. A user's own variable of the same name wins. */
export function listBulkVariables(template: PodTemplate, folder: string): EnvVar[] {
  const all = [
    ...bulkMemory,
    ...describeLimit(template, folder).map((value) => ({ name: temporaryLimitVariable, ...value })),
  ];
  return all.filter(({ name }) => !template.env?.some((own) => own['name'] === name));
}

/** The kubelet evicts a pod that exceeds these limits, and no file system shows them. */
function describeLimit({ volumeMounts = [], volumes = [] }: PodTemplate, folder: string): Omit<EnvVar, 'name'>[] {
  const mount = volumeMounts.find(({ mountPath }) => mountPath === folder);
  const { emptyDir } = mount ? (volumes.find(({ name }) => name === mount.name) ?? {}) : { emptyDir: {} };
  if (emptyDir === undefined) return [];
  const bytes = quantity((emptyDir as { readonly sizeLimit?: unknown }).sizeLimit);
  // This also finds a limit that a LimitRange has added.
  return [
    bytes ? { value: String(bytes) } : { valueFrom: { resourceFieldRef: { resource: 'limits.ephemeral-storage' } } },
  ];
}
