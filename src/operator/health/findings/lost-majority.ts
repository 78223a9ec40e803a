/** Findings of a cluster whose majority does not answer. */

import { type AnyCluster, isOwn, type QuorumLoss } from '../../../api/cluster.ts';
import { findCondition } from '../../../api/conditions.ts';
import { awaitsNode, releaseNode } from '../../resources/pods/dead-node.ts';
import { kubectlCommand, namedAs, pluginCommand } from '../cluster-state.ts';
import type { Finding } from '../finding.ts';
import { describeDivergedLoss, lastMoment, lastMomentElsewhere, nameDiverged, recovery } from '../outage-cures.ts';
import { nameWithKind } from '../related.ts';
import type { Run } from '../run-state.ts';
import { formatUtc } from '../time-words.ts';
import { DOWN, defineTrouble } from './entry.ts';
import type { Absence } from './obstacles.ts';

export const majorityLost = defineTrouble({
  id: 'MajorityLost',
  weight: DOWN,
  manual:
    '[A majority of the members](../recover/lost-majority.md) does not answer. With users and no TLS, signing in needs a majority, so the member that is left may show as `Hung` or `Starting`. A recovery then waits until its pod is no longer ready.',
  /** A recovery needs new pods too, and these members return with their data. */
  byRefusedPods: (absence: Absence) => ({ title: 'The majority is lost: Kubernetes refuses pods', ...absence }),
  describe(cluster: AnyCluster, { members, since }: QuorumLoss) {
    const lost = listLost(cluster);
    const silent = members.filter(({ answers }) => !answers).map(({ name }) => name);
    const what = `${silent.join(', ')} ${silent.length === 1 ? 'does' : 'do'} not answer${since ? ` since ${formatUtc(since)}` : ''}`;
    const diverged = members.filter((member) => member.diverged).map(({ name }) => name);
    if (diverged.length > 0) {
      const title = `The majority is lost: ${nameDiverged(diverged)}`;
      const why = `${what}. ${describeDivergedLoss(diverged, members.length)} this shows what a recovery would lose, and asks before it begins:`;
      return { title, message: why, command: recovery(cluster).command };
    }
    const back =
      lost.length === 0
        ? 'Bring them back: then nothing is lost'
        : `The data of ${lost.join(', ')} are gone. Bring their volumes back`;
    const why = `${what}. ${back}. If that is impossible, this shows what a recovery would lose, and asks before it begins:`;
    return { title: 'The majority is lost', message: why, command: recovery(cluster).command };
  },
});

export const allDisksLost = defineTrouble({
  id: 'AllDisksLost',
  weight: DOWN,
  manual:
    '[No member has its data](../recover/lost-majority.md#all-disks-are-lost), or those of the only member are damaged.',
  find(cluster: AnyCluster, { damaged, allDataLost }: QuorumLoss, { message }: Absence) {
    const restore = lastMoment(cluster).command;
    if (damaged) {
      const why = `${message}. Restore its backup under the same name. That keeps the damaged files aside on the volume:`;
      return { title: 'Its only member has damaged data', message: why, command: restore };
    }
    if (allDataLost) {
      const why =
        'no member has its data any more. Bring their volumes back, or restore its backup under the same name:';
      return { title: 'All disks are lost', message: why, command: restore };
    }
    return undefined;
  },
  /** The user has ordered that restore, so the same command would only order a second one. */
  whileRestored(outage: Finding, restore: Run) {
    const { message = 'the operator has not looked at it yet' } =
      findCondition(restore.status?.conditions, 'Complete') ?? {};
    return {
      ...outage,
      message: `RaftRestore ${restore.metadata.name} is to bring the data back: ${message}`,
      command: kubectlCommand('describe', restore.kind, namedAs(restore)),
      about: nameWithKind(restore),
    };
  },
});

export const outOfResources = defineTrouble({
  id: 'OutOfResources',
  weight: DOWN,
  manual: 'Members have run out of memory or disk space.',
  find(cluster: AnyCluster, { lack, message: ways }: QuorumLoss, { message }: Absence) {
    if (!lack) return undefined;
    const named = namedAs(cluster);
    const progressing = findCondition(cluster.status?.conditions, 'Progressing');
    const title = `Members ran out of ${lack === 'Memory' ? 'memory' : 'disk space'}`;
    const [cure, next] =
      lack === 'DiskSpace' && progressing?.reason === 'DiskCannotGrow'
        ? [progressing.message, pluginCommand('snapshots', named)]
        : [ways, kubectlCommand('edit', cluster.kind, named)];
    return { title, message: `${cure}; ${message}`, command: next };
  },
});

export const onlyMemberDown = defineTrouble({
  id: 'OnlyMemberDown',
  weight: DOWN,
  manual:
    'Its only member does not answer. After a rollback of Kubernetes to before the cluster grew, [recover it](../recover/lost-majority.md) all the same.',
  /** `ways`: what the operator has advised, which knows more of the pod. */
  find(cluster: AnyCluster, { members, since, message: ways }: QuorumLoss, { message, command }: Absence) {
    if (members.length !== 1 || listLost(cluster).length > 0 || members[0]!.diverged || !isOwn(cluster))
      return undefined;
    const { members: [member] = [], lastSnapshot } = cluster.status ?? {};
    const restore = lastMomentElsewhere(cluster).command;
    const recover = recovery(cluster).command;
    const node = member && awaitsNode(member) && member.node;
    const steps = [
      node ? releaseNode(node) : { command },
      lastSnapshot && {
        words: 'If its disk cannot come back, restore the backup into a new cluster:',
        command: restore,
      },
      ways.includes(recover) && {
        words: 'Only after a rollback of Kubernetes to before this cluster grew:',
        command: recover,
      },
    ].filter((step) => !!step);
    const why = `${message}; it has not answered${since ? ` since ${since}` : ''}. Bring it back${lastSnapshot ? '' : '. The cluster has no good snapshot'}`;
    return { title: 'Its only member is down', message: why, command, steps };
  },
});

const listLost = ({ status }: AnyCluster): string[] =>
  status?.members?.filter(({ state }) => state === 'Lost').map(({ name }) => name) ?? [];
