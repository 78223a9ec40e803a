/**
 * Reads from a store which Kubernetes a history is of. The facts beside its newest snapshot mostly tell. If not, its
 * data are read.
 */
import { eachChangeObject } from '../changes/list-changes.ts';
import { ChangeRange, openChanges } from '../changes/read-range.ts';
import { RecordView } from '../format/etcd/record-view.ts';
import { type KubernetesTraits, readNotedTraits, TraitCollector } from '../kubernetes/kubernetes-traits.ts';
import { runYielding } from '../state/digest/digest-file.ts';
import { openHistory } from '../state/open-history.ts';
import type { Store } from '../stores/store.ts';
import type { PastOptions } from './cluster-past.ts';
import type { Candidate, ClusterHistory, Folder } from './histories.ts';

/** Only all of its data prove that a history never had a Deployment. With more than these, that stays open. */
const MAX_SNAPSHOTS = 8;
const MAX_REVISIONS = 200_000;
/** kube-apiserver writes more objects than this before it serves a client, so no Deployment is older. */
const BOOTSTRAP_REVISIONS = 100;

/** Undefined for a history of another program, and in any doubt. `hasDeployments` is true if it ever had one. */
export async function readTraits(
  store: Store,
  { snapshots, folder }: ClusterHistory,
  options: PastOptions,
): Promise<KubernetesTraits | undefined> {
  const [newest, ...older] = snapshots.filter(({ isDamaged }) => !isDamaged);
  const read = (archive: Candidate) => readSnapshot(store, archive, options);
  const found = newest ? await read(newest) : folder && (await readBeginning(store, folder, options));
  if (found === undefined || found.hasDeployments) return found;
  const changed = folder ? await readChanges(store, folder, options) : found;
  if (changed === undefined || older.length >= MAX_SNAPSHOTS) return undefined;
  const traits = { id: found.id ?? changed.id, hasDeployments: changed.hasDeployments };
  for (const archive of older) {
    if (traits.hasDeployments) break;
    const earlier = await read(archive);
    // Without archived changes, the snapshots of two Kubernetes can seem to be one history.
    if (earlier === undefined || (earlier.id ?? traits.id) !== traits.id) return undefined;
    traits.hasDeployments = earlier.hasDeployments;
  }
  return traits;
}

async function readSnapshot(
  store: Store,
  { key, kubernetesId: id }: Candidate,
  { keys, signal }: PastOptions,
): Promise<KubernetesTraits | undefined> {
  if (id !== undefined) return id === '' ? undefined : { id, hasDeployments: true };
  const { history, close } = await openHistory(store, { objects: [key] }, { keys, signal, checksumOnly: true });
  try {
    const collector = new TraitCollector();
    const changes = history.changes((buffer, { keyAt, keyEnd }, _revision, isDeletion, readValue) =>
      collector.note(buffer.toString('latin1', keyAt, keyEnd), isDeletion, readValue),
    );
    await runYielding(changes, signal);
    return collector.traits;
  } finally {
    await close();
  }
}

/** What the etcd held before the first archived change. Stored changes may have no note of that. */
async function readBeginning(
  store: Store,
  { folder, after }: Folder,
  { keys, signal }: PastOptions,
): Promise<KubernetesTraits | undefined> {
  for await (const object of eachChangeObject(store, folder, { signal })) {
    const opened = await openChanges(store, object, { keys, signal });
    await opened.close();
    return readNotedTraits(opened.notes) ?? (after <= BOOTSTRAP_REVISIONS ? { hasDeployments: false } : undefined);
  }
  return undefined;
}

async function readChanges(
  store: Store,
  { folder, after, opening, end = { ...opening, hasChanges: true } }: Folder,
  { keys, signal }: PastOptions,
): Promise<KubernetesTraits | undefined> {
  if (end.revision - after > MAX_REVISIONS) return undefined;
  const collector = new TraitCollector();
  const view = new RecordView();
  for await (const changes of new ChangeRange(store, folder, { after, until: end.revision, keys, signal })) {
    for (const { record, isDeletion } of changes) {
      view.read(record, 0, record.length);
      const key = record.toString('latin1', view.keyAt, view.keyEnd);
      collector.note(key, isDeletion, () => record.subarray(view.valueAt, view.valueEnd));
    }
    if (collector.traits?.hasDeployments !== false) break;
  }
  return collector.traits;
}
