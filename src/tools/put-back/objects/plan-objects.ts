/** Reads source and cluster, and makes the plan. Writes nothing. */
import type { LeftOutReason } from '../../../api/put-back-reasons.ts';
import { findKubernetes } from '../../../archives/kubernetes/find-object.ts';
import { namespaceResource, parseObjectKey } from '../../../archives/kubernetes/object-keys.ts';
import { findDeletions } from '../../../archives/moments/key-deletions.ts';
import { mapKeysAt } from '../../../archives/state/records-at.ts';
import type { LiveKeys } from '../../../engines/live-keys.ts';
import { type Past, type Plan, PutBackError, type Warning } from '../put-back-way.ts';
import type { ObjectSelection } from '../selection.ts';
import { findWarnings } from './find-warnings.ts';
import { judgeObjects, objectsEncrypted } from './leave-out.ts';
import { formatServerLeases, type Kubernetes, LiveObjects, toFacts } from './live-objects.ts';
import { isSameObject, type ObjectFacts, toNamed } from './object-facts.ts';
import { PastObjects } from './past-objects.ts';
import { addRelated, findMatches, findPerhapsOwned } from './select-objects.ts';

export interface ObjectsPlan extends Plan {
  readonly source: Past;
  readonly kubernetes: Kubernetes;
  readonly past: PastObjects;
  readonly base: number;
  readonly objects: readonly ObjectFacts[];
  /** By key: what the cluster had at `base`. */
  readonly atBase: ReadonlyMap<string, ObjectFacts>;
}

export async function planObjects(
  selection: ObjectSelection,
  source: Past,
  live: LiveKeys,
  base: number,
  signal: AbortSignal,
): Promise<ObjectsPlan> {
  const { etcdPrefix, namespaces = [], deletedUntil } = selection;
  const fields = { etcdPrefix: 'etcdPrefix (--etcd-prefix)', namespace: 'namespaces (--in)' };
  const kubernetes = await findKubernetes(source.history, { etcdPrefix, fields, signal });
  const past = await readPast(source, kubernetes, namespaces, signal);
  const cluster = new LiveObjects(live, kubernetes, base);
  await expectSameKubernetes(past, cluster);

  const matches = findMatches(past, selection, kubernetes.customKinds);
  const { inTime, later, isEndKnown } =
    deletedUntil === undefined
      ? { inTime: matches, later: [], isEndKnown: true }
      : await splitByDeletion(matches, Date.parse(deletedUntil), source, cluster, signal);
  const selected = addRelated(past, inTime);
  const { wanted, needed } = selected;
  const all = past.all.filter((one) => wanted.has(one) || needed.has(one));
  const present = await cluster.readPresent(past, all);
  const { comesBack, leftOut } = judgeObjects(past, all, present);

  // A Namespace, CRD or volume that is there is not what the user asked for.
  const isThere = (reason: LeftOutReason) => reason === 'Exists' || reason === 'MadeAgain';
  const reasons = new Map([...leftOut].filter(([one, reason]) => wanted.has(one) || !isThere(reason)));
  const perhapsOwned = findPerhapsOwned(past, selected);
  const existing = await cluster.find(perhapsOwned);
  for (const one of perhapsOwned) if (!existing.has(one.key)) reasons.set(one, 'PerhapsOwned');
  for (const one of later) if (!wanted.has(one) && !needed.has(one)) reasons.set(one, 'DeletedLater');

  const objects = [...comesBack];
  const perhapsLater = isEndKnown ? [] : inTime.filter((one) => comesBack.has(one));
  return {
    source,
    kubernetes,
    past,
    base,
    objects,
    atBase: present.objects,
    // Controllers go on changing an object that is Terminating, so its uid guards the write, and not its revision.
    steps: objects.map(({ key, modRevision }) => ({ key, sourceRevision: modRevision, ifModRevision: 0 })),
    preview: {
      isAtomic: objects.length <= 1,
      comesBack: objects.map(toNamed),
      leftOut: [...reasons].map(([one, reason]) => ({ ...toNamed(one), reason })),
      warnings: [
        ...findWarnings({ past, present, comesBack }),
        ...perhapsLater.map((one): Warning => ({ ...toNamed(one), reason: 'PerhapsDeletedLater' })),
      ],
    },
  };
}

/** The objects of these namespaces, or of all, and the cluster-wide ones. */
async function readPast(
  { history, revision }: Past,
  kubernetes: Kubernetes,
  namespaces: readonly string[],
  signal: AbortSignal,
): Promise<PastObjects> {
  const serverLeases = formatServerLeases(kubernetes.prefix);
  const isWanted = (key: string) => {
    const place = parseObjectKey(kubernetes.prefix, key);
    if (place?.namespace === undefined) return place !== undefined;
    return namespaces.length === 0 || namespaces.includes(place.namespace) || key.startsWith(serverLeases);
  };
  const objects = await mapKeysAt(
    history,
    revision,
    isWanted,
    (listed, readValue) => toFacts(kubernetes, { ...listed, value: readValue() }),
    signal,
  );
  return new PastObjects(objects.values());
}

async function expectSameKubernetes(past: PastObjects, cluster: LiveObjects): Promise<void> {
  const then = past.find({ resource: namespaceResource, name: 'kube-system' });
  if (then === undefined)
    throw new PutBackError(
      'PUT_BACK_NOTHING_SELECTED',
      'this Kubernetes did not exist at that moment. Name a later one',
    );
  const now = (await cluster.find([then])).get(then.key);
  if (then.content === 'encrypted' || now?.content === 'encrypted') throw objectsEncrypted(namespaceResource);
  if (then.uid !== undefined && then.uid === now?.uid) return;
  const found = now === undefined ? `has no key ${then.key}` : `has one with the uid ${now.uid ?? 'unknown'}`;
  throw new PutBackError(
    'PUT_BACK_OTHER_KUBERNETES',
    `the source is of another Kubernetes: its namespace kube-system has the uid ${then.uid ?? 'unknown'}, and the cluster ${found}. Use a snapshot of this cluster. To copy objects between clusters, apply the output of raftsman archive get --clean`,
  );
}

/** The operator notes the revision every minute. */
const nearSampleMs = 120_000;

/**
 * The first sample at or after `until` ends the time. A source without one cannot tell when an object was deleted, so every deletion counts.
 * An object that was deleted in time stays selected when it is back: an interrupted run may have left its dependents.
 */
async function splitByDeletion(
  matches: readonly ObjectFacts[],
  until: number,
  { history, times, revision }: Past,
  cluster: LiveObjects,
  signal: AbortSignal,
) {
  const sample = times.find(({ time }) => time >= until);
  const end = sample?.revision;
  const keys = new Set(matches.map(({ key }) => key));
  const deletions = await findDeletions(history, revision, (key) => keys.has(key), signal);
  const isInTime = ({ key }: ObjectFacts) => {
    const [first] = deletions.get(key) ?? [];
    return first !== undefined && first.began <= (end ?? first.began);
  };
  const others = matches.filter((one) => !isInTime(one));
  const live = await cluster.find(others);
  const isDeleted = (one: ObjectFacts) => {
    const now = live.get(one.key);
    return now === undefined || now.isTerminating || !isSameObject(one, now);
  };
  const isPutBack = (one: ObjectFacts) => live.get(one.key)?.createRevision !== one.createRevision;
  if (sample !== undefined)
    return {
      inTime: matches.filter(isInTime),
      later: others.filter(isDeleted),
      isEndKnown: sample.time - until <= nearSampleMs,
    };
  return {
    inTime: matches.filter((one) => isInTime(one) || isDeleted(one) || isPutBack(one)),
    later: [],
    isEndKnown: false,
  };
}
