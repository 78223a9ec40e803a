/** Findings of data that another history of this cluster has, or writes. */

import { CHANGES_ARCHIVED } from '../../../api/changes.ts';
import type { AnyCluster } from '../../../api/cluster.ts';
import { type Condition, findCondition } from '../../../api/conditions.ts';
import { nameLoss, UNREAD } from '../../../api/first-start.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import { describeOtherWriter, findUnrecorded } from '../../resources/stores/unrecorded.ts';
import { describeStoreCommand, kubectlCommand, namedAs } from '../cluster-state.ts';
import { acceptLossCommand, restoreLastCommand } from '../first-start-words.ts';
import type { listLostHistories } from '../lost-histories.ts';
import { nameWithKind } from '../related.ts';
import { outcomeOf, type Policy } from '../rows.ts';
import type { Run } from '../run-state.ts';
import { formatUtc } from '../time-words.ts';
import { defineFinding, defineTrouble, NEEDS_YOU, NOTE } from './entry.ts';

export const missedData = defineTrouble({
  id: 'MissedData',
  weight: NEEDS_YOU,
  manual: 'A store has [data that the cluster has not started with](../recover/rebuild.md#data-that-appear-later).',
  find(cluster: AnyCluster) {
    const { missed, taken } = cluster.status?.firstStart ?? {};
    if (missed === undefined) return undefined;
    const accept = acceptLossCommand(cluster, nameLoss(missed));
    const command = restoreLastCommand(cluster, missed);
    const start = taken ? `with the data of ${formatUtc(taken.time)} from store ${taken.storeName}` : 'empty';
    return {
      title: 'A store has data that it lacks',
      message: `it started ${start}, but store ${missed.storeName} has data with its name until ${formatUtc(missed.time)}${missed.clusterId === UNREAD ? ', in an archive that is cold or damaged' : ''}. A restore gives up the writes since the start`,
      command,
      choices: [accept],
      steps: [
        { words: 'To restore now:', command },
        { words: 'To accept the loss instead:', command: accept },
      ],
      needsWords: true,
    };
  },
});

export const unprovenStart = defineTrouble({
  id: 'UnprovenStart',
  weight: NEEDS_YOU,
  manual: 'The restore of its first data has failed.',
  /** The members serve data that their restore could not confirm. No person may have watched it. */
  find({ status }: AnyCluster, runs: readonly Run[]) {
    const { from } = status?.autoRestore ?? {};
    const restore =
      from && status?.lineage === undefined && runs.find(({ metadata }) => metadata.uid === from.restoreUid);
    if (!restore || outcomeOf(restore) !== 'Failed') return undefined;
    return {
      title: 'The restore of its data has failed',
      message: findCondition(restore.status?.conditions, 'Complete')?.message ?? '',
      command: kubectlCommand('describe', restore.kind, namedAs(restore)),
      about: nameWithKind(restore),
    };
  },
});

export function findSharedPrefix({ status }: Policy): Condition | undefined {
  const archived = findCondition(status?.conditions, CHANGES_ARCHIVED);
  return archived?.reason === 'PrefixShared' ? archived : undefined;
}

export const secondWriter = defineTrouble({
  id: 'SecondWriter',
  // Backups of this cluster still work, and a silence that long would hide the operator's death.
  weight: { ...NEEDS_YOU, stopsHeartbeat: false, check: 'archives', followsOutage: false },
  manual:
    '[A second cluster](../recover/histories.md) writes to its store. Their backups must overlap by over a minute. Otherwise the second looks like a successor.',
  /** The count of a store notices snapshots, and the pod of a policy notices changes. Either may be first. */
  find({ metadata }: AnyCluster, store: RaftSnapshotStore, policies: readonly Policy[]) {
    // The archives in a read-only store are expected to be another cluster's.
    if (store.spec.readOnly) return undefined;
    const { name } = store.metadata;
    const { otherWriter } = findUnrecorded(store, metadata.name) ?? {};
    const message = otherWriter
      ? describeOtherWriter(store, metadata.name, otherWriter)
      : policies
          .filter((policy) => policy.kind === 'RaftSnapshotPolicy' && policy.spec.storeName === name)
          .map(findSharedPrefix)
          .find(Boolean)?.message;
    if (message === undefined) return undefined;
    const title = `A second cluster writes to store ${name}`;
    return { title, message, command: describeStoreCommand(namedAs(store)), about: nameWithKind(store) };
  },
});

export const lostHistory = defineFinding({
  id: 'LostHistory',
  weight: { ...NOTE, check: 'history' },
  manual:
    'A store has [the data of an earlier cluster](../recover/histories.md) with its name. Deleting their RaftSnapshots ends this finding, but `last` needs an ID until you [delete the history](../recover/histories.md#deleting-a-history).',
  describe: ({ clusterId, message, command }: ReturnType<typeof listLostHistories>[number]) => ({
    title: `Lost history ${clusterId}`,
    message,
    command,
  }),
});
