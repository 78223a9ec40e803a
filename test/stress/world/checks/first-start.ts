/** Which data a cluster first serves, and how often the operator orders a restore. */
import { raftCluster, raftRestore, raftSnapshot, raftSnapshotPolicy } from '../../../../src/api/kinds.ts';
import { persistentVolumeClaims } from '../../../../src/kube/kinds.ts';
import { controllerOf } from '../../../../src/kube/objects.ts';
import { startsEmpty } from '../../../../src/operator/resources/labels.ts';
import { type History, noWrites } from '../members/history.ts';
import type { World } from '../world.ts';

/** Returns the check for the data that clients first find on new volumes. */
export function checkFirstStarts(world: World): (history: History) => void {
  const { api, bucket, story } = world;
  let archivesBefore = 0;
  /** Why the operator must not order a restore for the present cluster. */
  let objection: string | undefined;
  /** The archives that users have named for it. */
  const named = new Set<string | undefined>();
  /** Whether the cluster or a policy has named the store ever since the cluster was created. */
  let isStoreNamed = false;

  api.on(raftCluster, ({ type, object }) => {
    if (type !== 'ADDED') return;
    archivesBefore = bucket.everSaved.length;
    named.clear();
    isStoreNamed = object.spec.autoRestore !== undefined || api.all(raftSnapshotPolicy).length > 0;
    const asks = object.spec.autoRestore?.mode !== 'Automatic';
    objection =
      api.all(persistentVolumeClaims).length > 0 ? 'it has disks' : asks ? 'its mode is not Automatic' : undefined;
  });
  api.on(raftSnapshotPolicy, ({ type }) => {
    if (type === 'DELETED' && !world.cluster()?.spec.autoRestore) isStoreNamed = false;
  });
  api.on(raftRestore, ({ type, object }) => {
    const { metadata, spec, status } = object;
    const cluster = world.cluster()?.metadata;
    if (!cluster) return;
    const isMeant = metadata.creationTimestamp >= cluster.creationTimestamp || spec.acknowledge !== undefined;
    if (isMeant && spec.source.snapshotName !== undefined)
      named.add(api.find(raftSnapshot, spec.source.snapshotName)?.status?.key ?? status?.archive?.key);
    if (type !== 'ADDED' || controllerOf(object)?.uid !== cluster.uid) return;
    if (objection !== undefined) story.fail('unasked-restore', objection, metadata.name);
    objection = 'it has had one';
  });

  return ({ hash, revision }) => {
    objection = 'it has served';
    const { everSaved, archives } = bucket;
    // A user may delete archives meanwhile, and a Job of the earlier cluster may still add one.
    const newest = everSaved.slice(0, archivesBefore).findLastIndex(({ result }) => archives.has(result.key));
    const allowed = everSaved.filter(({ result }, at) => at >= newest || named.has(result.key));
    const isEmpty = hash === noWrites.hash;
    const wasSilent = world.cluster()?.status?.firstStart?.stores.some(({ message }) => message);
    if (allowed.some(({ state }) => state.history.hash === hash)) story.reached.add('RaftCluster AutoRestored');
    else if (!isEmpty || (newest >= 0 && (isStoreNamed || !wasSilent) && !startsEmpty(world.cluster()!)))
      story.fail('backup-ignored', isEmpty ? 'it is empty' : 'it has other data', `revision ${revision}`);
  };
}
