/** Archives of a cluster that no encryption key opens. */
import type { AnyCluster } from '../../../api/cluster.ts';
import {
  findRestorable,
  judgeArchive,
  KEY_REASONS,
  lacksKey,
  newestFirst,
} from '../../resources/backups/restorable.ts';
import { describeStoreCommand, namedAs, pluginCommand } from '../cluster-state.ts';
import type { Cause, Finding } from '../finding.ts';
import { describeLackingKeys } from '../lacking-keys.ts';
import { nameWithKind, type Own } from '../related.ts';

/** `lack`: why the cluster has no recent backup. It is returned with the findings, since a key may be its cause. */
export function addKeyFindings(cluster: AnyCluster, { runs, stores }: Own, lack: Finding | undefined, now: number) {
  const snapshots = runs.filter((run) => run.kind === 'RaftSnapshot');
  const ofKeys = stores.flatMap((store): Finding[] => {
    const found = describeLackingKeys(store, snapshots, now);
    if (found === undefined) return [];
    const { reason, title, message, steps } = found;
    const command = describeStoreCommand(namedAs(store));
    if (reason === KEY_REASONS.removedEarlier)
      return [{ id: 'OldEncryptionKeyGone', title, message: `${message} This shows what to do:`, command }];
    const tells = found.snapshots.map(({ metadata }): Cause => `archive/${metadata.name}`);
    return [{ id: 'EncryptionKeyGone', title, message, command, steps, about: nameWithKind(store), tells }];
  });
  if (!snapshots.some(lacksKey)) return { ofKeys, lack };
  const [newest] = snapshots
    .filter((snapshot) => snapshot.spec.copyOf === undefined && judgeArchive(snapshot))
    .sort(newestFirst);
  if (newest === undefined || !lacksKey(newest) || findRestorable(snapshots).has(newest)) return { ofKeys, lack };
  // Without a policy, an older snapshot would pass for a recent backup, while restores of the newest fail.
  const lost: Finding = lack ?? {
    id: 'BackupLost',
    title: 'The newest backup cannot be restored',
    message: `no encryption key opens the archive of RaftSnapshot "${newest.metadata.name}". Take another one`,
    command: pluginCommand('snapshot', namedAs(cluster)),
    about: nameWithKind(newest),
  };
  const isEffect = lost.id === 'BackupLost' || (lost.id === 'BackupOverdue' && lost.about === undefined);
  const follows: Cause[] = [...(lost.follows ?? []), `archive/${newest.metadata.name}`];
  return { ofKeys, lack: isEffect ? { ...lost, follows } : lost };
}
