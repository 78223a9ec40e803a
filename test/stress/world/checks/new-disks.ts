/** Whether members get new disks without the loss of a copy or of an undo, and whether all get them in the end. */
import { findCondition } from '../../../../src/api/conditions.ts';
import { raftCluster } from '../../../../src/api/kinds.ts';
import { persistentVolumeClaims } from '../../../../src/kube/kinds.ts';
import { EXTRA, NO_EXTRA_MEMBER, REPLACE } from '../../../../src/operator/resources/labels.ts';
import { votersOf } from '../members/state.ts';
import type { Failure } from '../story.ts';
import { MINUTE } from '../time.ts';
import { dataOn, type World } from '../world.ts';
import type { Promises } from './promises.ts';

const ordinalOf = (name: string) => Number(name.split('-').at(-1));

export function checkCopies(world: World, promises: Promises): void {
  const { api, members, story, time } = world;
  let scaledAt = Number.NEGATIVE_INFINITY;
  api.on(raftCluster, ({ object, before }) => {
    if (before && object.spec.replicas !== before.spec.replicas) scaledAt = time.monotonic();
  });
  const look = () => {
    const [leader] = members.leaders();
    if (!leader) return undefined;
    const voters = votersOf(leader.data.state).map(({ id }) => id);
    const group = members
      .groupOf(leader)
      .map(({ name, machine, data }) => ({ name, machine, id: data.self?.id ?? '' }));
    return { clusterId: leader.data.clusterId, voters, serving: group.filter(({ id }) => voters.includes(id)) };
  };
  let last = look();
  members.listeners.push(() => {
    const [before, now, cluster] = [last, look(), world.cluster()];
    last = now;
    const gone = before?.serving.find(({ id }) => !now?.voters.includes(id));
    // The operator may still act on the size of before.
    if (!now || !gone || !cluster || before?.clusterId !== now.clusterId || time.monotonic() - scaledAt < MINUTE)
      return;
    const { replicas } = cluster.spec;
    const needed = replicas - Number(cluster.metadata.annotations?.[NO_EXTRA_MEMBER] !== undefined);
    if (now.voters.length < needed) story.fail('fewer-copies', '', `${gone.name} leaves ${now.voters.length}`);
    if (ordinalOf(gone.name) >= replicas) return;
    story.reached.add('RaftCluster NewDisk');
    if (dataOn(gone.machine).some(({ lineage }) => lineage !== undefined && promises.holds(lineage)))
      story.fail('aside-deleted', 'for a new disk', gone.name);
  });
}

export function findOldDisk(world: World): Failure | undefined {
  const { metadata, spec, status } = world.cluster()!;
  const { reason = '' } = findCondition(status?.conditions, 'Progressing') ?? {};
  if (/^(DataKeptAside|DiskTooSmall|SnapshotFailed|StorageClassNotFound|UpdateFirst)$/.test(reason)) return undefined;
  const old = world.api
    .all(persistentVolumeClaims)
    .find(({ metadata: { name, annotations, creationTimestamp }, spec: claim }) => {
      if (ordinalOf(name) >= spec.replicas) return annotations?.[EXTRA] && !status?.keptAside?.length;
      if (creationTimestamp < (metadata.annotations?.[name.replace('data-', REPLACE)] ?? '')) return true;
      // A cluster that is created again takes its disks as they are.
      if (creationTimestamp < metadata.creationTimestamp) return false;
      const { storageClassName = 'local', size } = spec.storage;
      return claim.storageClassName !== storageClassName || claim.resources?.requests?.['storage'] !== size;
    });
  return (
    old && {
      kind: 'old-disks',
      cause: reason,
      details: JSON.stringify([old.metadata.name, old.metadata.annotations, old.spec]),
    }
  );
}
