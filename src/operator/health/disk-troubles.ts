/**
 * Members whose cure is a new or larger disk: they have diverged, hang, are full, or their claims are being deleted.
 */

import { type AnyCluster, isExternal, isOwn, type MemberStatus } from '../../api/cluster.ts';
import { findCondition, isTrue } from '../../api/conditions.ts';
import { quorumOf } from '../../engines/engine.ts';
import { quantity } from '../../kube/quantity.ts';
import { describeDeletedClaims } from '../resources/members/used-claims.ts';
import { diskOf, memberNames } from '../resources/names.ts';
import { suggestLargerDisk } from '../resources/pods/sizing.ts';
import { describeFullVolumes } from '../resources/space/space.ts';
import { kubectlCommand, namedAs, pluginCommand } from './cluster-state.ts';
import type { Step, Trouble } from './finding.ts';
import { giveUpKeptData, keepsDisks, replaceDisk } from './outage-cures.ts';
import { limitsMs, type Patience } from './patience.ts';
import { lacksReadyStore, type Related } from './related.ts';
import { formatUtc } from './time-words.ts';

const listMembers = ({ status }: AnyCluster, holds: (member: MemberStatus) => boolean | undefined): string[] =>
  (status?.members ?? []).filter(holds).map(({ name }) => name);

/** No member joins while another is down. So all of them are ordered at once, and only the last command waits. */
function replaceAll(cluster: AnyCluster, members: readonly string[]): Pick<Trouble, 'command' | 'steps'> {
  const waitsNot = keepsDisks(cluster) ? '' : ' --no-wait';
  const steps = members.map(
    (member, at): Step => ({ command: replaceDisk(cluster, member) + (at < members.length - 1 ? waitsNot : '') }),
  );
  return { command: steps[0]!.command, ...(steps.length > 1 && { steps }) };
}

export const nameDiverged = (members: readonly string[]): string =>
  `${members.join(' and ')} ${members.length === 1 ? 'has' : 'have'} writes that the others lack`;

/** The cure holds only while a majority serves. */
export function findDivergence(cluster: AnyCluster): Trouble | undefined {
  const members = listMembers(cluster, ({ diverged }) => diverged);
  if (members.length === 0) return undefined;
  const [subject, object] = members.length === 1 ? ['The member has', 'it'] : ['These members have', 'them'];
  return {
    id: 'Diverged',
    title: nameDiverged(members),
    message: `${subject} stopped, as after volumes return from different times. Those last writes do not come back. Give ${object} the data of the others`,
    needsWords: true,
    ...replaceAll(cluster, members),
  };
}

/** Ends before the words for a recovery. */
export function describeDivergedLoss(diverged: readonly string[], voters: number): string {
  const cause = `${nameDiverged(diverged)}, and ${diverged.length === 1 ? 'does' : 'do'} not serve again`;
  return voters - diverged.length >= quorumOf(voters)
    ? `${cause}. Bring the others back. If that is impossible,`
    : `${cause}. The others are too few, so`;
}

export function findLongHang(cluster: AnyCluster, patience: Patience): Trouble | undefined {
  const hung = (cluster.status?.members ?? []).filter(({ hungSince }) => patience.hasRunOut(limitsMs.hung, hungSince));
  if (hung.length === 0) return undefined;
  const names = hung.map(({ name }) => name);
  const [verb, object] = names.length === 1 ? ['hangs', 'it'] : ['hang', 'them'];
  return {
    id: 'MembersNotServing',
    title: `${names.join(' and ')} ${verb}`,
    message: `${names[0]} has not answered since ${formatUtc(hung[0]!.hungSince!)}, while the others serve. An etcd does that after volumes return from different times, and its last writes then do not come back. Unless you are defragmenting ${object}, give ${object} the data of the others`,
    needsWords: true,
    ...replaceAll(cluster, names),
  };
}

export function findDeletedClaims(cluster: AnyCluster, related: Related): Trouble | undefined {
  const serves = isTrue(cluster.status?.conditions, 'Available');
  // A scale-down takes the others away, and `replace` does not know them.
  const staying = serves && isOwn(cluster) ? memberNames(cluster.metadata.name, cluster.spec.replicas) : undefined;
  const members = listMembers(
    cluster,
    ({ name, claimDeletedTime }) => claimDeletedTime !== undefined && (staying?.includes(name) ?? true),
  );
  if (members[0] === undefined) return undefined;
  const named = namedAs(cluster);
  const danger = `${members.length === 1 ? `${members[0]} loses its` : 'Each of these members loses its'} data when its pod ends, and Kubernetes cannot take the deletion back. Delete no pod, and drain no node`;
  const trouble = {
    id: 'ClaimDeleted',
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
}

/** A member refuses writes for its volume. No compaction frees what other files take, so the cure is a larger one. */
export function findFullVolume(cluster: AnyCluster): Trouble | undefined {
  const { members = [], conditions, diskSize, quorumLoss, sizeBytes = 0 } = cluster.status ?? {};
  const full = members.filter(({ volumeFull }) => volumeFull).map(({ name }) => name);
  if (full.length === 0 || quorumLoss || isExternal(cluster)) return undefined;
  const named = namedAs(cluster);
  const title = `It refuses writes: the volume of ${full.join(', ')} is full`;
  const { reason, message = '' } = findCondition(conditions, 'Progressing') ?? {};
  if (reason === 'DiskCannotGrow')
    return { id: 'Full', title, message, command: pluginCommand('replace', named, full[0]!), tells: ['progress'] };
  const present = quantity(diskSize ?? cluster.spec.storage.size) ?? 0;
  if (reason === 'GrowDisk') {
    const claim = { ...named, name: diskOf(full[0]!) };
    return { id: 'Full', title, message, command: kubectlCommand('describe', 'pvc', claim), tells: ['progress'] };
  }
  const size = suggestLargerDisk(cluster.spec, present, sizeBytes);
  const patch = JSON.stringify({ spec: { storage: { size } } });
  const command = `${kubectlCommand('patch', cluster.kind, named)} --type=merge -p '${patch}'`;
  return { id: 'Full', title, message: describeFullVolumes(full), command };
}
