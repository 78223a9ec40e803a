/** Whether a member's claim is still the one that it has served from, and stays. */

import type { MemberStatus } from '../../../api/cluster.ts';
import { quorumOf } from '../../../engines/engine.ts';
import type { PersistentVolumeClaim } from '../../../kube/kinds.ts';
import type { Live } from '../../../kube/objects.ts';
import { MEMBER } from '../labels.ts';
import { diskOf } from '../names.ts';

/** A claim that was created again has no mark. */
export const hasUsedClaim = (disks: readonly Live<PersistentVolumeClaim>[], member: string): boolean =>
  disks.some(
    ({ metadata }) => metadata.name === diskOf(member) && !metadata.deletionTimestamp && metadata.annotations?.[MEMBER],
  );

export const findDeletedClaim = (disks: readonly Live<PersistentVolumeClaim>[] | undefined, member: string) =>
  disks?.find(({ metadata }) => metadata.name === diskOf(member) && metadata.deletionTimestamp !== undefined);

type Holder = Pick<MemberStatus, 'name' | 'claimDeletedTime' | 'diverged' | 'state'>;

/** The members with deleted claims, if no majority would have the data after all pods have ended. Otherwise none. */
export function listFatalClaims(voters: readonly Holder[]): string[] {
  const keepers = voters.filter(
    ({ claimDeletedTime, diverged, state }) => !claimDeletedTime && !diverged && state !== 'Lost',
  );
  if (keepers.length >= quorumOf(voters.length)) return [];
  return voters.filter(({ claimDeletedTime }) => claimDeletedTime).map(({ name }) => name);
}

export const describeDeletedClaims = (members: readonly string[]): string =>
  `${members.length === 1 ? 'claim' : 'claims'} ${members.map((member) => diskOf(member)).join(', ')} ${members.length === 1 ? 'is' : 'are'} being deleted`;
