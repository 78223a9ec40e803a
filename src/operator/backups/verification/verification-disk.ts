/**
 * Chooses the disk of a restore test. The operator may not delete PersistentVolumes, so a test gets a claim only if
 * Kubernetes deletes the volume with it. Otherwise it uses its node's disk, which begins empty and is freed with the
 * pod.
 */
import type { KubeClient } from '../../../kube/contract.ts';
import { type StorageClass, storageClasses } from '../../../kube/kinds.ts';
import type { Manifest } from '../../../kube/objects.ts';
import { NO_CLAIM } from '../../resources/labels.ts';
import { isApiRefusal } from '../../runtime/refusals.ts';
import { throwAwaySpec } from './throw-away-cluster.ts';
import type { VerificationObserved } from './verification-types.ts';

/** Volumes of such a class are made by hand. Each has its own reclaim policy, by default `Retain`. */
const NO_PROVISIONER = 'kubernetes.io/no-provisioner';
const DEFAULT_MARKS = [
  'storageclass.kubernetes.io/is-default-class',
  'storageclass.beta.kubernetes.io/is-default-class',
];

type Seen = Pick<VerificationObserved, 'cluster' | 'policy' | 'snapshot'>;

/** Records the choice on the test's RaftRestore, so that it holds if the class changes or the operator restarts. */
export async function chooseDisk(
  client: Pick<KubeClient, 'listAll'>,
  observed: Seen,
  restore: Manifest,
  signal: AbortSignal,
): Promise<Manifest> {
  if (mayClaim(observed, await listClasses(client, signal))) return restore;
  const { metadata } = restore;
  return { ...restore, metadata: { ...metadata, annotations: { ...metadata.annotations, [NO_CLAIM]: 'true' } } };
}

function mayClaim(observed: Seen, all: readonly StorageClass[]): boolean {
  const name = throwAwaySpec(observed).storage?.storageClassName;
  // Several classes may be marked as the default.
  const candidates = all.filter((storageClass) =>
    name === undefined ? isDefault(storageClass) : storageClass.metadata.name === name,
  );
  if (candidates.length > 0) return candidates.every(deletesVolumes);
  // An unknown class is trusted only if a user has chosen it for restore tests.
  return observed.policy?.spec.verification?.storage?.storageClassName !== undefined;
}

/** None for an operator that is limited to namespaces. */
async function listClasses(client: Pick<KubeClient, 'listAll'>, signal: AbortSignal): Promise<readonly StorageClass[]> {
  try {
    return (await client.listAll(storageClasses, { signal })).items;
  } catch (error) {
    if (isApiRefusal(error)) return [];
    throw error;
  }
}

const isDefault = ({ metadata }: StorageClass): boolean =>
  DEFAULT_MARKS.some((mark) => metadata.annotations?.[mark] === 'true');

const deletesVolumes = ({ reclaimPolicy, provisioner }: StorageClass): boolean =>
  reclaimPolicy === 'Delete' && provisioner !== NO_PROVISIONER;
