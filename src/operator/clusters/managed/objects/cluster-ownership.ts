/**
 * Finds out whose data the disks of a RaftCluster hold, and whether all objects under its names are the operator's to
 * manage.
 */
import { firstArchiveOf, type RaftCluster } from '../../../../api/cluster.ts';
import { profileOf } from '../../../../engines/register.ts';
import type { PersistentVolumeClaim, StatefulSet } from '../../../../kube/kinds.ts';
import { controllerOf, type KubeObject, type Live } from '../../../../kube/objects.ts';
import { clusterMarks, FORMED, TOKEN } from '../../../resources/labels.ts';
import { DISK, ordinalOf } from '../../../resources/names.ts';
import { mayManage } from '../../../runtime/adoption.ts';
import type { ClusterObserved } from '../cluster-observe.ts';
import type { Blocked } from '../cluster-step.ts';
import { isBlank } from './disks.ts';
import { type CopyInput, findNamespaceCopy } from './namespace-copy.ts';
import { findUnfitSpec } from './served-with.ts';

type OwnershipInput = CopyInput & Pick<ClusterObserved, 'disks' | 'foreignDisks'>;

export interface Ownership {
  readonly token: string;
  readonly formed: boolean;
  readonly blocked?: Blocked;
}

export function ownershipOf(input: OwnershipInput): Ownership {
  const { cluster, children } = input;
  const { metadata, spec, status } = cluster;
  const profile = profileOf(spec.engine.type);
  const fresh = `${metadata.namespace ?? 'default'}-${metadata.name}-${metadata.uid}`;
  const kept = listKeptDisks(input);
  const tokenOf = (object: KubeObject) => object.metadata.annotations?.[TOKEN];
  const tokens = [...new Set(kept.flatMap((disk) => tokenOf(disk) ?? []))];
  const config = children.config && isOurs(cluster, children.config) ? children.config : undefined;
  const born = children.statefulSet && isOurs(cluster, children.statefulSet) && diskToken(children.statefulSet);
  const token = born || (tokens[0] ?? (config && tokenOf(config)) ?? fresh);
  const copy = findNamespaceCopy(input, kept);
  // Only the original has formed, so no screen advises a recovery or a restore of these members.
  if (copy) return { token, formed: status?.formed === true, blocked: copy };
  const blocked = inTheWay(input, { kept, tokens, usesOld: token !== fresh });
  const formed =
    status?.formed === true ||
    profile.readConfig(config?.data ?? {}).formed ||
    // Disks that this cluster does not start from do not tell whether it has formed.
    (blocked === undefined && kept.some((disk) => disk.metadata.annotations?.[FORMED] === token));
  return { token, formed, blocked };
}

/** Why the cluster cannot be created from the objects that exist, or cannot be changed. */
function inTheWay(
  { cluster, children, foreignDisks = [] }: OwnershipInput,
  {
    kept,
    tokens,
    usesOld,
  }: { kept: readonly Live<PersistentVolumeClaim>[]; tokens: readonly string[]; usesOld: boolean },
): Blocked | undefined {
  const { statefulSet } = children;
  const foreign = Object.values(children).find((child) => child !== undefined && !isOurs(cluster, child));
  if (foreign) return foreignObject(cluster, foreign);
  if (statefulSet && !controllerOf(statefulSet) && !children.config && !kept.some(hasFormed))
    return loneStatefulSet(statefulSet);
  const begins = statefulSet === undefined && !cluster.status?.formed;
  const going = begins ? kept.filter((disk) => isGoing(cluster, disk)) : [];
  if (going.length > 0) return disksGo(going);
  if (foreignDisks.length > 0 && statefulSet === undefined) return foreignDisk(foreignDisks);
  if (tokens.length > 1) return mixedDisks(kept);
  if (begins && usesOld && (firstArchiveOf(cluster) || onlyAbove(cluster, kept))) return usedDisks(cluster, kept);
  return plainText(cluster, statefulSet) ?? findUnfitSpec(cluster, statefulSet, kept);
}

/** The token in the StatefulSet's own disk template, which can never change. */
function diskToken({ spec }: Live<StatefulSet>): string | undefined {
  return spec.volumeClaimTemplates?.[0]?.metadata?.annotations?.[TOKEN];
}

/**
 * Blocks a cluster whose members were created without certificates while spec now asks for them. If they were replaced
 * one by one, the old and the new ones could not talk to each other.
 */
function plainText({ spec }: Live<RaftCluster>, statefulSet: Live<StatefulSet> | undefined): Blocked | undefined {
  if (spec.tls.mode === 'Disabled') return undefined;
  const template = statefulSet?.spec.template;
  if (!template?.spec?.containers?.some(profileOf(spec.engine.type).speaksPlainText)) return undefined;
  return {
    reason: 'PlainTextMembers',
    message: `spec.tls.mode is ${spec.tls.mode}, but the members were created without certificates. They stay as they are. For members with certificates, restore a snapshot into a new cluster`,
  };
}

function isOurs(cluster: Live<RaftCluster>, child: KubeObject): boolean {
  return mayManage(cluster, child, clusterMarks(cluster.metadata.name));
}

function foreignObject(cluster: Live<RaftCluster>, foreign: Live<KubeObject>): Blocked {
  const owner = controllerOf(foreign);
  const what = `${foreign.kind} "${foreign.metadata.name}"`;
  if (owner?.kind === 'RaftCluster' && owner.name === cluster.metadata.name)
    return {
      reason: 'WaitingForRemoval',
      message: `${what} of an earlier cluster of this name is still being removed: waiting until it is gone`,
    };
  return {
    reason: 'NameTaken',
    message: `${what} is in the way and belongs to ${owner ? `${owner.kind} "${owner.name}"` : 'something else'}: delete it, or give this cluster another name`,
    recheck: true,
  };
}

const hasFormed = ({ metadata }: Live<PersistentVolumeClaim>): boolean => metadata.annotations?.[FORMED] !== undefined;

/**
 * Only the ConfigMap and the disks say that the cluster has had data. Without them, its members would start empty, and
 * no backup would count.
 */
function loneStatefulSet({ metadata }: Live<StatefulSet>): Blocked {
  return {
    reason: 'NameTaken',
    message: `StatefulSet "${metadata.name}" has come back without the cluster's ConfigMap and disks: restore those too. To start without them, delete the StatefulSet and its PersistentVolumeClaims`,
  };
}

/** Whether the disk is being deleted, or will be together with an earlier cluster of the same name. */
function isGoing({ metadata: { uid } }: Live<RaftCluster>, { metadata }: Live<PersistentVolumeClaim>): boolean {
  const owners = metadata.ownerReferences?.filter(({ kind }) => kind === 'RaftCluster') ?? [];
  return metadata.deletionTimestamp !== undefined || owners.some((owner) => owner.uid !== uid);
}

/**
 * These disks are about to be deleted. Members that start on them would lose their data. And if the disks counted as
 * kept, the new and empty ones after them would look like lost members.
 */
function disksGo(disks: readonly Live<PersistentVolumeClaim>[]): Blocked {
  return {
    reason: 'WaitingForRemoval',
    message: `PersistentVolumeClaim ${disks.map(({ metadata }) => metadata.name).join(', ')} of an earlier cluster of this name is still being removed: waiting until it is gone`,
  };
}

/** A disk that members would use, although the operator did not create it. */
export function foreignDisk(names: readonly string[]): Blocked {
  return {
    reason: 'NameTaken',
    message: `PersistentVolumeClaim ${names.map((name) => `"${name}"`).join(', ')} is in the way and was not created for this cluster: delete it, or give this cluster another name`,
    recheck: true,
  };
}

function mixedDisks(disks: readonly Live<PersistentVolumeClaim>[]): Blocked {
  const list = disks.map(({ metadata }) => `${metadata.name} (${metadata.annotations?.[TOKEN] ?? 'unknown'})`);
  return {
    reason: 'DisksDiffer',
    message: `the PersistentVolumeClaims hold data of different clusters: ${list.join(', ')}. Delete those that do not belong to this one`,
  };
}

/**
 * Whether all disks have ordinals that spec does not ask for, as after an earlier cluster with more members. This one
 * would start without any of their data.
 */
function onlyAbove({ metadata, spec }: Live<RaftCluster>, disks: readonly Live<PersistentVolumeClaim>[]): boolean {
  const ordinals = disks.map((disk) => ordinalOf(metadata.name, disk.metadata.name, `${DISK}-`) ?? 0);
  return spec.replicas > 0 && ordinals.length > 0 && ordinals.every((ordinal) => ordinal >= spec.replicas);
}

function usedDisks(cluster: Live<RaftCluster>, disks: readonly Live<PersistentVolumeClaim>[]): Blocked {
  const why = firstArchiveOf(cluster)
    ? `${cluster.spec.bootstrap ? 'spec.bootstrap.restore' : 'the restore'} needs empty disks`
    : 'none of the members that spec.replicas asks for has a disk with data';
  return {
    reason: 'DisksInUse',
    message: `${why}, but an earlier cluster has left ${disks.map(({ metadata }) => metadata.name).join(', ')}: delete these PersistentVolumeClaims if you do not need their data, or give this cluster another name`,
  };
}

export function isDisk({ metadata }: Live<RaftCluster>, name: string): boolean {
  return ordinalOf(metadata.name, name, `${DISK}-`) !== undefined;
}

/** The claims with the names of this cluster's disks that may hold data. */
export const listKeptDisks = ({ cluster, disks }: Pick<OwnershipInput, 'cluster' | 'disks'>) =>
  disks.filter((disk) => isDisk(cluster, disk.metadata.name) && !isBlank(disk));
