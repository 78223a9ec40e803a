/** Findings of the members' disks and memory. */

import { type AnyCluster, isOwn } from '../../../api/cluster.ts';
import { findCondition, isTrue } from '../../../api/conditions.ts';
import { isLasting } from '../../resources/labels.ts';
import { describeDeletedClaims } from '../../resources/members/used-claims.ts';
import { diskOf, memberNames } from '../../resources/names.ts';
import { kubectlCommand, namedAs, nameMembers, pluginCommand } from '../cluster-state.ts';
import type { Step } from '../finding.ts';
import { giveUpKeptData, keepsDisks } from '../outage-cures.ts';
import { lacksReadyStore, type Related } from '../related.ts';
import { defineTrouble, NEEDS_YOU } from './entry.ts';

export const claimDeleted = defineTrouble({
  id: 'ClaimDeleted',
  // An outage makes it worse: a person may delete pods to end that.
  weight: { ...NEEDS_YOU, check: 'member', followsOutage: false },
  manual:
    "[A running member's claim is being deleted](disks.md#a-claim-that-is-being-deleted). Restarts, scale-downs, hibernation, restores and recoveries wait if they would lose its data, unless the restore or recovery has begun.",
  find(cluster: AnyCluster, related: Related) {
    const serves = isTrue(cluster.status?.conditions, 'Available');
    // A scale-down takes the others away, and `replace` does not know them.
    const staying = serves && isOwn(cluster) ? memberNames(cluster.metadata.name, cluster.spec.replicas) : undefined;
    const members = nameMembers(
      cluster,
      ({ name, claimDeletedTime }) => claimDeletedTime !== undefined && (staying?.includes(name) ?? true),
    );
    if (members[0] === undefined) return undefined;
    const named = namedAs(cluster);
    const danger = `${members.length === 1 ? `${members[0]} loses its` : 'Each of these members loses its'} data when its pod ends, and Kubernetes cannot take the deletion back. Delete no pod, and drain no node`;
    const trouble = {
      title: `The ${describeDeletedClaims(members)}`,
      needsWords: true,
      tells: ['reason/ClaimDeleted'],
    } as const;
    if (!serves)
      return {
        ...trouble,
        message: `${danger}. Without a majority no member gets a new disk. To keep a volume, see "A claim that is being deleted" in docs/run/disks.md`,
        command: kubectlCommand('describe', 'pvc', { ...named, name: diskOf(members[0]) }),
      };
    const { lastSnapshot, members: all = [] } = cluster.status ?? {};
    const isSaved = all.every(({ claimDeletedTime = '' }) => claimDeletedTime <= (lastSnapshot?.time ?? ''));
    const first: Step[] = [];
    if (!isSaved && !lacksReadyStore(cluster, related))
      first.push({ words: 'First take a snapshot:', command: pluginCommand('snapshot', named) });
    if (keepsDisks(cluster))
      first.push({
        words: 'Give up the data from before a restore or recovery, which the old disks keep:',
        command: giveUpKeptData(cluster),
      });
    const words = `${first.length === 0 ? 'Move' : 'Then move'} the data to a new disk. Clients keep writing:`;
    // Never the deletion of a pod, which `replaceDisk` may advise: that is what would lose the data.
    const cures = members.map((member, at) => ({
      ...(at === 0 && { words }),
      command: pluginCommand('replace', named, member),
    }));
    const steps = [...first, ...cures];
    return { ...trouble, message: danger, command: steps[0]!.command, steps };
  },
});

const shortageTitles: Readonly<Record<string, string>> = {
  MemoryLow: 'Members need more memory',
  NewDiskTooSmall: 'New disks could not hold the data',
};

export const undersized = defineTrouble({
  id: 'Undersized',
  weight: NEEDS_YOU,
  manual:
    "The data have outgrown the members' [memory or disks](../start/production.md#sizing). A memory limit from a LimitRange counts too. A restore in place must fit the smallest present volume, and one onto new disks `spec.storage.size`.",
  find(cluster: AnyCluster) {
    const { reason, message } = findCondition(cluster.status?.conditions, 'Undersized') ?? {};
    if (message === undefined || !isLasting(cluster)) return undefined;
    const title = shortageTitles[reason ?? ''] ?? 'Members need larger disks';
    return { title, message, command: kubectlCommand('edit', cluster.kind, namedAs(cluster)) };
  },
});
