/** Archives under the cluster's name that no retention will delete. */
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import { timestamp } from '../../../api/timestamp.ts';
import { kubectlCommand, namedAs, pluginCommand } from '../../../operator/health/cluster-state.ts';
import { newestFirst } from '../../../operator/resources/backups/restorable.ts';
import { COPIED_BY, FIND_ARCHIVES, FOUND_BY, INHERITED_IN, POLICY } from '../../../operator/resources/labels.ts';
import { expireCommand } from '../../../operator/resources/stores/expired-snapshots.ts';
import { findUnrecorded } from '../../../operator/resources/stores/unrecorded.ts';
import { counted } from '../../../operator/resources/words/units.ts';
import { type CheckFacts, type CheckFinding, findingsFor, joinNames, pickWorst } from './finding.ts';

const MAX_NAMED = 3;

export function checkLeftArchives({ around, details, now }: CheckFacts): CheckFinding | undefined {
  const [writer] = findingsFor({ details }, 'archives');
  // Owned would be the wrong advice beside another writer.
  if (writer) return { result: 'Problem', message: writer.message };
  const snapshots = around.runs.filter((run) => run.kind === 'RaftSnapshot').sort(newestFirst);
  const policies = details.policies.filter(({ kind }) => kind === 'RaftSnapshotPolicy').map(({ name }) => name);
  const used = around.stores.filter(({ metadata }) => details.stores.some(({ name }) => name === metadata.name));
  return pickWorst(
    used.flatMap((store) => {
      const own = snapshots.filter(({ spec }) => spec.storeName === store.metadata.name);
      return checkStore(store, details.name, own, policies, now);
    }),
  );
}

/** `snapshots`: those of the cluster in this store, the newest first. `policies`: the names of the cluster's. */
function checkStore(
  store: RaftSnapshotStore,
  cluster: string,
  snapshots: readonly RaftSnapshot[],
  policies: readonly string[],
  now: number,
): CheckFinding[] {
  if (store.spec.readOnly) return [];
  const { earlier = 0, newer = 0, otherWriter } = findUnrecorded(store, cluster) ?? {};
  const listMarked = (annotation: string) =>
    snapshots.filter(({ metadata }) => metadata.annotations?.[annotation] === store.metadata.uid);
  const found = listMarked(FOUND_BY);
  const kept = earlier + (store.spec.earlierArchives === 'Owned' ? 0 : found.length);
  // The other cluster's archives are among the newer ones.
  if (newer > 0 && !otherWriter) return [adviseListing(store, cluster, newer, now)];
  const unruled = [...listMarked(INHERITED_IN), ...(kept > 0 ? [] : found)]
    .filter(({ metadata: { labels } }) => !policies.includes(labels?.[POLICY] ?? labels?.[COPIED_BY] ?? ''))
    .sort(newestFirst);
  if (unruled.length > 0) return [adviseDeleting(unruled.toReversed())];
  return kept > 0 ? [adviseOwning(store, cluster, kept, now)] : [];
}

function adviseListing(store: RaftSnapshotStore, cluster: string, count: number, now: number): CheckFinding {
  const { namespace, name } = store.metadata;
  const message = `${counted(count, 'archive')} in ${namespace}/${cluster}/ of store ${name} ${count === 1 ? 'has' : 'have'} no RaftSnapshot, and no retention will delete ${count === 1 ? 'it' : 'them'}`;
  if (store.spec.earlierArchives === 'Ignored')
    return {
      result: 'Note',
      message,
      advice: `to list and delete them, first set spec.earlierArchives of the store to Kept`,
    };
  return {
    result: 'Note',
    message,
    advice: `to delete one, give them RaftSnapshots again. "${pluginCommand('snapshots', { namespace: namespace ?? 'default', name: cluster })}" then lists them, and "${expireCommand(namespace)}" deletes one. Begin with:`,
    command: `${kubectlCommand('annotate', store.kind, namedAs(store))} --overwrite ${FIND_ARCHIVES}=${timestamp(new Date(now))}`,
  };
}

function adviseOwning(store: RaftSnapshotStore, cluster: string, count: number, now: number): CheckFinding {
  const patch = {
    metadata: { annotations: { [FIND_ARCHIVES]: timestamp(new Date(now)) } },
    spec: { earlierArchives: 'Owned' },
  };
  return {
    result: 'Note',
    message: `no retention will delete ${counted(count, 'archive')} in ${store.metadata.namespace}/${cluster}/ from before store ${store.metadata.name} was created`,
    advice: 'if the clusters that wrote to it before are gone for good:',
    command: `${kubectlCommand('patch', store.kind, namedAs(store))} --type=merge -p '${JSON.stringify(patch)}'`,
  };
}

function adviseDeleting(oldestFirst: readonly RaftSnapshot[]): CheckFinding {
  const names = oldestFirst.slice(0, MAX_NAMED).map(({ metadata }) => metadata.name);
  const more = oldestFirst.length > MAX_NAMED ? [`${oldestFirst.length - MAX_NAMED} more`] : [];
  return {
    result: 'Note',
    message: `no retention will delete ${joinNames([...names, ...more])}, which no policy has adopted`,
    advice: 'delete those that you no longer need, such as the oldest:',
    command: expireCommand(oldestFirst[0]!.metadata.namespace, oldestFirst[0]!.metadata.name),
  };
}
