/** Findings of a cluster that lacks a recent backup which restores. */

import type { AnyCluster } from '../../../api/cluster.ts';
import { type Condition, findCondition, isTrue } from '../../../api/conditions.ts';
import type { AnySnapshotPolicy, RaftSnapshotPolicy } from '../../../api/policy.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import { troubleOf } from '../../resources/backups/cluster-backups.ts';
import { declaredNameOf, SKIP_SNAPSHOTS } from '../../resources/labels.ts';
import { kubectlCommand, namedAs, pluginCommand } from '../cluster-state.ts';
import type { Trouble } from '../finding.ts';
import { describeKeyDrops } from '../key-drop-words.ts';
import { KEYS_DROPPED_FINDING } from '../missing-keys.ts';
import { nameWithKind, type Own, type Related } from '../related.ts';
import { blameStoresOf, MISSING_STORE_CURE, nameMissingStore } from '../store-troubles.ts';
import { CHANGING, defineFinding, defineTrouble, NEEDS_YOU, NOTE } from './entry.ts';

export const backupLost = defineTrouble({
  id: 'BackupLost',
  weight: { ...NEEDS_YOU, check: 'data' },
  manual: 'The newest backup cannot be restored.',
  describe: (cluster: AnyCluster, message: string) => ({
    title: cluster.status?.lastSnapshot ? 'The newest backup cannot be restored' : 'No backup can be restored',
    message,
    command: pluginCommand('snapshots', namedAs(cluster)),
  }),
  withoutKey: (cluster: AnyCluster, newest: RaftSnapshot) => ({
    title: 'The newest backup cannot be restored',
    message: `no encryption key opens the archive of RaftSnapshot "${newest.metadata.name}". Take another one`,
    command: pluginCommand('snapshot', namedAs(cluster)),
    about: nameWithKind(newest),
  }),
});

const READ_ONLY_TITLE = 'No new backups: the store is read-only';
const listStoresCommand = (cluster: AnyCluster) => `kubectl get raftsnapshotstores -n ${namedAs(cluster).namespace}`;

export const storeReadOnly = defineTrouble({
  id: 'StoreReadOnly',
  weight: { ...NEEDS_YOU, check: 'data' },
  manual:
    "Its policy's store has `readOnly`. With a suspended policy, this counts only if the cluster has backed up there, and was written to since.",
  describe: (cluster: AnyCluster, message: string) => ({
    title: READ_ONLY_TITLE,
    message: `${message}. Unless this is a rehearsal, remove that field, or name another store`,
    command: listStoresCommand(cluster),
  }),
  /**
   * The overlay for a rehearsal also turns off all other findings about backups. A rehearsal has never written to its
   * store, so this one is about a cluster that has got the overlay by mistake.
   */
  findWritesWithoutBackup(cluster: AnyCluster, { runs, policies, stores }: Own) {
    const { lastSnapshot, revision = 0, clusterId } = cluster.status ?? {};
    if (policies.some(({ kind, spec }) => kind === 'RaftSnapshotPolicy' && !spec.suspend)) return undefined;
    const last = runs
      .filter((run) => run.kind === 'RaftSnapshot')
      .find((snapshot) => snapshot.metadata.name === lastSnapshot?.name);
    const store = stores.find(({ metadata, spec }) => spec.readOnly && metadata.name === last?.spec.storeName);
    if (!store || last?.status?.clusterId !== clusterId || revision <= (last?.status?.revision ?? revision))
      return undefined;
    return {
      title: READ_ONLY_TITLE,
      message: `store ${store.metadata.name} has its backups, and spec.readOnly. Clients have written since the last snapshot. If the overlay for a rehearsal has reached this cluster by mistake, apply its own manifests again`,
      command: kubectlCommand('edit', store.kind, namedAs(store)),
      about: nameWithKind(store),
    };
  },
});

export const backupsFail = defineTrouble({
  id: 'BackupsFail',
  weight: { ...NEEDS_YOU, check: 'data' },
  manual: 'The snapshots of a policy fail.',
  describe(cluster: AnyCluster, { reason, message }: Condition, policies: readonly AnySnapshotPolicy[]) {
    const title = cluster.status?.lastSnapshot ? 'Backups fail' : 'No backup: snapshots fail';
    const lacking = policies.find((policy) => !policy.spec.suspend && troubleOf(policy)?.reason === 'StoreNotFound');
    if (reason === 'StoreNotFound' && lacking)
      return {
        title: `${nameLack(cluster, 'Backups fail')}. ${nameMissingStore(lacking.spec.storeName)}`,
        message: `${message}. ${MISSING_STORE_CURE}:`,
        command: kubectlCommand('edit', lacking.kind, { ...namedAs(lacking), name: declaredNameOf(lacking) }),
      };
    const isOfStore = ['StoreNotFound', 'StoreNotReady'].includes(reason);
    const command = isOfStore ? listStoresCommand(cluster) : pluginCommand('logs', namedAs(cluster));
    return { title, message, command, ...blameStoresOf(policies, message) };
  },
});

const nameLack = ({ status }: AnyCluster, words = 'The backup is overdue') =>
  status?.lastSnapshot ? words : 'No backup';

export const backupOverdue = defineTrouble({
  id: 'BackupOverdue',
  weight: { ...NEEDS_YOU, check: 'data' },
  manual:
    'It has no snapshot, or one is an hour overdue. Without a policy, one is due every 24 hours. If a cluster needs none, annotate it with `raftsman.dev/skip-snapshots=true`.',
  whileStuck: (cluster: AnyCluster, stuck: Trouble) => ({
    ...stuck,
    title: `${nameLack(cluster)}. ${stuck.title}`,
    follows: [],
  }),
  describe(cluster: AnyCluster, stores: Related['stores']) {
    const { lastSnapshot, conditions } = cluster.status ?? {};
    const title = nameLack(cluster);
    const skipping = cluster.status?.restoredFrom
      ? `. If this is a clone that needs none, annotate it with ${SKIP_SNAPSHOTS}=true`
      : '';
    const schedule = findCondition(conditions, 'BackedUp')
      ? ''
      : `. For regular ones, create a RaftSnapshotPolicy, or resume one that is suspended${skipping}`;
    const last = lastSnapshot ? `the last good snapshot is of ${lastSnapshot.time}` : 'it has no good snapshot';
    if (stores?.length === 0)
      return {
        title,
        message: `${last}, and you can list no store for one. Create a RaftSnapshotStore and a RaftSnapshotPolicy. This lists the fields of a store:`,
        command: 'kubectl explain raftsnapshotstore.spec',
      };
    const command = pluginCommand('snapshot', namedAs(cluster));
    return { title, message: `${last}. Take one now${schedule}`, command };
  },
});

export const takingBackup = defineFinding({
  id: 'TakingBackup',
  weight: CHANGING,
  manual: 'It is taking a missing snapshot, or a policy is about to.',
  describe: (about: string, title: string = 'Taking a backup') => ({ title, message: '', about }),
});

export const notBackedUpYet = defineFinding({
  id: 'NotBackedUpYet',
  weight: { ...NOTE, stopsHeartbeat: true, place: 'none' },
  manual: 'No policy has a good snapshot of it yet.',
  find: ({ status }: AnyCluster) =>
    isTrue(status?.conditions, 'BackedUp') ? undefined : { title: 'a policy has no snapshot of it yet', message: '' },
});

export const keysDropped = defineFinding({
  id: KEYS_DROPPED_FINDING,
  weight: { ...NOTE, check: 'keys', isInWhy: true },
  manual:
    '[Many keys are gone](../back-up/snapshots.md#when-most-keys-vanish). If your own restore has removed them, the snapshot is held without this finding. A full store does not end the hold.',
  find(policy: RaftSnapshotPolicy, snapshots: readonly RaftSnapshot[]) {
    const drop = describeKeyDrops(policy, snapshots);
    const [first, ...steps] = drop?.steps ?? [];
    if (drop === undefined || first === undefined) return undefined;
    const message = `${drop.message}. ${first.words}`;
    return { title: 'Many keys are gone', message, command: first.command, steps };
  },
  /** For a reader who may not list policies. */
  asRecorded: (title: string) => ({ title, message: 'the condition KeysDropped of its policy says more' }),
});
