/** What a machine has installed before its user runs kubeadm. All of it comes from the cache. */
import { join } from 'node:path';
import { unpackDebian } from '../debian.ts';
import { readyKubernetes } from '../parts.ts';
import { type Programs, takePrograms } from '../programs.ts';
import type { Progress } from '../progress.ts';
import { unpackPackages } from '../ready.ts';

/** Go would need minutes for the newest kubeadm, so `RAFTSMAN_KUBERNETES` does not apply. */
const MINOR = '1.34';
export const kubernetesVersion = readyKubernetes[MINOR];

export interface Supplies {
  /** The files of a new disk. */
  readonly debian: string;
  readonly programs: Programs;
  readonly kubeadm: string;
}

export async function takeSupplies(progress: Progress): Promise<Supplies> {
  const [debian, programs, folder] = await Promise.all([
    unpackDebian('machine', progress),
    takePrograms(MINOR, [], progress),
    unpackPackages([`kubernetes-node=${kubernetesVersion}`], progress, ['kubeadm']),
  ]);
  return { debian, programs, kubeadm: join(folder, 'kubeadm') };
}
