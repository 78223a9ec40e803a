/**
 * The engine and TLS mode with which a member has served, as its disk notes them. The API server lets neither field
 * change, but a user can delete the RaftCluster and create it again on the same disks.
 */
import type { RaftCluster } from '../../../../api/cluster.ts';
import type { PersistentVolumeClaim, StatefulSet } from '../../../../kube/kinds.ts';
import { isOwnedBy, type KubeObject, type Live } from '../../../../kube/objects.ts';
import { kubectlCommand, namedAs } from '../../../health/cluster-state.ts';
import { advise } from '../../../resources/conditions/advice.ts';
import { lineageOn, SERVED_WITH } from '../../../resources/labels.ts';
import type { Blocked } from '../cluster-step.ts';
import type { MemberObserved } from '../members/cluster-members.ts';
import { readMemberOnDisk } from '../members/listed-members.ts';

type Disk = Live<PersistentVolumeClaim>;

/** An older object was adopted from an earlier cluster, whose spec may have differed. */
const isMadeFor = (cluster: Live<RaftCluster>, { metadata }: Live<KubeObject>): boolean =>
  metadata.creationTimestamp >= cluster.metadata.creationTimestamp;

/** The annotation that the disk of this member should have, such as `Etcd/Managed`. Undefined: it keeps `has`. */
export function buildServedNote(
  cluster: Live<RaftCluster>,
  member: MemberObserved | undefined,
  has: string | undefined,
): string | undefined {
  if (!member?.ready || member.pod === undefined || !isMadeFor(cluster, member.pod)) return undefined;
  const note = `${cluster.spec.engine.type}/${cluster.spec.tls.mode}`;
  return note === has ? undefined : note;
}

/** Why members that run what spec says could not serve on these disks. */
export function findUnfitSpec(
  cluster: Live<RaftCluster>,
  statefulSet: Live<StatefulSet> | undefined,
  kept: readonly Disk[],
): Blocked | undefined {
  // Members have started with this spec already, so the stored notes are out of date.
  if (statefulSet && isMadeFor(cluster, statefulSet)) return undefined;
  // The cure would delete such a disk together with the cluster.
  if (kept.some((disk) => isOwnedBy(disk, cluster))) return undefined;
  const { engine, tls } = cluster.spec;
  const disks = listMembersDisks(kept);
  const notes = disks.flatMap(readNote);
  const oldEngine = notes.every(({ type }) => type !== engine.type) ? notes[0]?.type : undefined;
  // The member list has the scheme of each peer. An only member calls no peer, so it serves with either.
  const isOtherScheme = notes.every(({ mode }) => (mode === 'Disabled') !== (tls.mode === 'Disabled'));
  const oldMode = isOtherScheme && disks.length > 1 ? notes[0]?.mode : undefined;
  if (oldEngine === undefined && oldMode === undefined) return undefined;
  const why = oldEngine
    ? `the disks hold data of the engine ${oldEngine}, which ${engine.type} cannot read`
    : `the members on these disks know each other by addresses for TLS mode ${oldMode}, and cannot connect with ${tls.mode}`;
  const fields = [oldEngine && `spec.engine.type to ${oldEngine}`, oldMode && `spec.tls.mode to ${oldMode}`];
  const sentences = [
    `no member starts, because ${why}`,
    'The data are untouched. For another engine or mode, restore a snapshot into a new cluster',
    `To use these disks, set ${fields.filter(Boolean).join(' and ')} in your manifest`,
    'That cannot be edited, so apply the manifest again after this command, which keeps the disks',
  ];
  const removal = kubectlCommand('delete', cluster.kind, namedAs(cluster));
  return { reason: oldEngine ? 'EngineChanged' : 'TlsModeChanged', ...advise(sentences.join('. '), removal) };
}

/** Without the disks that removed members have left, or members that a recovery has left out. */
function listMembersDisks(kept: readonly Disk[]): Disk[] {
  const newest = Math.max(...kept.map(({ metadata }) => lineageOn(metadata)));
  return kept.filter((disk) => readMemberOnDisk(disk)?.as === 'in' && lineageOn(disk.metadata) === newest);
}

function readNote({ metadata }: Disk) {
  const [, type, mode] = /^(\w+)\/(\w+)$/.exec(metadata.annotations?.[SERVED_WITH] ?? '') ?? [];
  return type && mode ? [{ type, mode }] : [];
}
