/**
 * Objects of a restore test that exist without their test. A backup that includes them brings them back
 * without owners, and often without their RaftCluster.
 */
import type { RaftCluster } from '../../../api/cluster.ts';
import type { PersistentVolumeClaim, StatefulSet } from '../../../kube/kinds.ts';
import type { KubeObject, Live, ResourceType } from '../../../kube/objects.ts';
import type { PodSpec } from '../../../kube/shapes.ts';
import { clusterMarks, isFromVelero, isLasting, VERIFIED_SNAPSHOT } from '../../resources/labels.ts';
import { DISK, verificationName } from '../../resources/names.ts';
import { isOrphan } from '../../runtime/adoption.ts';

export interface Found {
  readonly type: ResourceType;
  readonly object: Live;
}

/**
 * What exists under the name of one cluster. A user's cluster may have the name of a test, so the name proves nothing.
 */
export interface Namesakes {
  readonly name: string;
  readonly cluster?: Live<RaftCluster> | undefined;
  readonly statefulSet?: Live<StatefulSet> | undefined;
  readonly disks: readonly Live<PersistentVolumeClaim>[];
  /**
   * All objects but the RaftCluster. The StatefulSet and the disks come last, since they are the proof for the others.
   */
  readonly all: readonly Found[];
}

/** Only the member of a restore test can keep its data on the node's disk. */
export const hasNoClaim = (pod: Pick<PodSpec, 'volumes'> | undefined): boolean =>
  pod?.volumes?.some(({ name, emptyDir }) => name === DISK && emptyDir !== undefined) ?? false;

function isMarked(name: string, metadata: Pick<KubeObject['metadata'], 'labels'> | undefined): boolean {
  const snapshot = metadata?.labels?.[VERIFIED_SNAPSHOT];
  return snapshot !== undefined && verificationName(snapshot) === name;
}

/**
 * Whose the objects are, as far as the cluster, the StatefulSet and the disks tell. One of a user's outweighs all of a
 * test's.
 */
export function findOwnerKind({ name, cluster, statefulSet, disks }: Namesakes): 'test' | 'user' | undefined {
  const { volumeClaimTemplates: [claim] = [], template } = statefulSet?.spec ?? {};
  const areOfTest = [
    ...(cluster ? [!isLasting(cluster)] : []),
    ...(statefulSet ? [claim ? isMarked(name, claim.metadata) : hasNoClaim(template?.spec)] : []),
    ...disks.map(({ metadata }) => isMarked(name, metadata)),
  ];
  if (areOfTest.length === 0) return undefined;
  return areOfTest.includes(false) ? 'user' : 'test';
}

/** `isOfTest`: it is proven that the objects are those of a test. */
export function listToDelete({ name, cluster, disks, all }: Namesakes, isOfTest: boolean): Found[] {
  return all.filter(({ object }) => {
    const { metadata } = object;
    // A test also leaves its disk if its cluster is deleted before it owns that.
    if (disks.some((disk) => disk === object))
      return !cluster && !metadata.deletionTimestamp && isMarked(name, metadata);
    if (!isOfTest || !isOrphan(object, clusterMarks(name))) return false;
    // The next test may have begun by the time that Velero creates the last objects.
    return !cluster || (!isWithoutTest(cluster) && isFromVelero({ metadata }));
  });
}

/**
 * The cluster of a test that has lost its RaftRestore. The operator has no right to delete RaftClusters, so a user has
 * to.
 */
export const isWithoutTest = (cluster: Live<RaftCluster>): boolean => !isLasting(cluster) && isOrphan(cluster, {});

/** The objects that a new cluster of this name would take over, as kubectl names them. */
export const listInTheWay = ({ all }: Namesakes): string[] =>
  all
    .filter(({ object }) => !object.metadata.ownerReferences?.length)
    .map(({ type, object }) => `${type.kind.toLowerCase()}/${object.metadata.name}`);
