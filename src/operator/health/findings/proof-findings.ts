/**
 * Restore tests and checksums that cannot run. They say nothing about an archive, and hold up the policy's later ones.
 */
import type { AnyCluster } from '../../../api/cluster.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import { isSound, newestFirst } from '../../resources/backups/restorable.ts';
import { namedAs, pluginCommand } from '../cluster-state.ts';
import type { Finding, Trouble } from '../finding.ts';
import { nameWithKind } from '../related.ts';
import type { Run } from '../run-state.ts';

export function findVerificationTrouble(cluster: AnyCluster, runs: readonly Run[]): Trouble | undefined {
  const snapshots = runs.filter((run) => run.kind === 'RaftSnapshot');
  // Other findings explain why an archive that does not restore cannot be tested.
  const [stuck] = snapshots.filter((snapshot) => isStuck(snapshot, snapshots) && isSound(snapshot)).sort(newestFirst);
  if (stuck === undefined) return undefined;
  const { metadata, spec, status } = stuck;
  const isTest = status?.verification?.running?.mode === 'Restore';
  return {
    id: 'PolicyFails',
    title: isTest ? 'A restore test cannot run' : 'A backup cannot be verified',
    message: `RaftSnapshot "${metadata.name}" still counts as good. Cause: ${status?.verification?.running?.failure?.message}. After you have fixed that, try again`,
    command: pluginCommand('verify', namedAs(cluster), `${metadata.name}${isTest ? '' : ' --mode Checksum'}`),
    about: nameWithKind(stuck),
    follows: [`store/${spec.storeName}`],
  };
}

function isStuck({ status }: RaftSnapshot, all: readonly RaftSnapshot[]): boolean {
  const failure = status?.verification?.running?.failure;
  if (!failure?.needsYou) return false;
  // A checksum does not show that restore tests work again.
  const modes = ['Restore', status?.verification?.running?.mode];
  return !all.some((other) => {
    const { mode, time = '' } = other.status?.verification ?? {};
    return time > failure.time && modes.includes(mode);
  });
}

/** Whether a finding comes from `findVerificationTrouble`. */
export const isVerificationTrouble = ({ id, about }: Pick<Finding, 'id' | 'about'>): boolean =>
  id === 'PolicyFails' && about?.startsWith('RaftSnapshot/') === true;
