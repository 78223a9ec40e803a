/** Reads source and cluster, and makes the plan. Writes nothing. */

import type { LeftOutReason } from '../../../api/put-back-reasons.ts';
import { ArchiveError } from '../../../archives/format/types.ts';
import { findKubernetes } from '../../../archives/kubernetes/find-object.ts';
import { namespaceResource, parseObjectKey } from '../../../archives/kubernetes/object-keys.ts';
import type { LiveKeys } from '../../../engines/live-keys.ts';
import { type Plan, PutBackError, type SourceAtMoment, type Warning } from '../put-back-way.ts';
import { findDeletionsEnd, type ObjectSelection } from '../selection.ts';
import { chooseAtMoment, chooseDeleted, isExpired } from './choose-objects.ts';
import { findWarnings } from './find-warnings.ts';
import { judgeObjects, objectsEncrypted } from './leave-out.ts';
import { formatServerLeases, type Kubernetes, LiveObjects } from './live-objects.ts';
import { claimResource, type ObjectFacts, toNamed } from './object-facts.ts';
import type { PastObjects } from './past-objects.ts';
import { findPerhapsOwned } from './select-objects.ts';
import { findStoredElsewhere } from './stored-elsewhere.ts';

export interface ObjectsPlan extends Plan {
  readonly source: SourceAtMoment;
  readonly kubernetes: Kubernetes;
  readonly past: PastObjects;
  readonly base: number;
  readonly objects: readonly ObjectFacts[];
  /** By key: what the cluster had at `base`. */
  readonly atBase: ReadonlyMap<string, ObjectFacts>;
}

export async function planObjects(
  selection: ObjectSelection,
  source: SourceAtMoment,
  live: LiveKeys,
  base: number,
  signal: AbortSignal,
): Promise<ObjectsPlan> {
  const { etcdPrefix, namespaces = [] } = selection;
  const fields = { etcdPrefix: 'etcdPrefix (--etcd-prefix)', namespace: 'namespaces (--in)' };
  const kubernetes = await findKubernetes(source.history, { etcdPrefix, fields, signal });
  if (!kubernetes.hasNamespaces)
    throw new ArchiveError(
      'ARCHIVE_KUBERNETES_MISSING',
      `these data have no namespaces below ${kubernetes.prefix}, and objects cannot be put back safely without them. If this etcd has only some kinds, create the objects from the output of raftsman archive get --clean --etcd-prefix ${kubernetes.prefix}`,
    );
  const cluster = new LiveObjects(live, kubernetes, base);
  const isWanted = wantNamespaces(kubernetes, namespaces);
  const check = (past: PastObjects) => expectSameKubernetes(past, cluster);
  const choosing = { selection, source, history: source.history, kubernetes, cluster, base, isWanted, check, signal };
  const end = findDeletionsEnd(selection);
  const { past, selected, passedOver, listWarnings, findMoment, ...revisions } = await (end
    ? chooseDeleted(choosing, end)
    : chooseAtMoment(choosing));
  const { wanted, needed } = selected;
  const all = past.all.filter((object) => wanted.has(object) || needed.has(object));
  const present = await cluster.readPresent(past, all);
  const expired = new Set(all.filter(isExpired));
  const { comesBack, leftOut } = judgeObjects(
    past,
    all.filter((object) => !expired.has(object)),
    present,
  );

  // A Namespace, CRD or volume that is there is not what the user asked for. But a new claim has other data.
  const isThere = ({ resource }: ObjectFacts, reason: LeftOutReason) =>
    reason === 'Exists' || (reason === 'MadeAgain' && resource !== claimResource);
  const reasons = new Map([...leftOut].filter(([object, reason]) => wanted.has(object) || !isThere(object, reason)));
  const perhapsOwned = findPerhapsOwned(past, selected);
  const existing = await cluster.find(perhapsOwned);
  for (const object of perhapsOwned) if (!existing.has(object.key)) reasons.set(object, 'PerhapsOwned');
  for (const object of expired) reasons.set(object, 'Expired');
  for (const [object, reason] of passedOver) reasons.set(object, reason);
  const wholes = [...wanted].filter(({ resource }) => resource === namespaceResource);
  const elsewhere = await findStoredElsewhere(
    choosing,
    new Map(wholes.map((object) => [object.name, findMoment(object)])),
    live,
  );

  const objects = [...comesBack];
  return {
    ...revisions,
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
      leftOut: [...reasons].map(([object, reason]) => ({ ...toNamed(object), reason })).concat(elsewhere),
      warnings: [
        ...findWarnings({ past, present, comesBack }),
        ...objects.flatMap((object) => listWarnings(object).map((reason): Warning => ({ ...toNamed(object), reason }))),
      ],
    },
  };
}

/** The objects of these namespaces, or of all, and the cluster-wide ones. */
function wantNamespaces(kubernetes: Kubernetes, namespaces: readonly string[]) {
  const serverLeases = formatServerLeases(kubernetes.prefix);
  return (key: string) => {
    const place = parseObjectKey(kubernetes.prefix, key);
    if (place?.namespace === undefined) return place !== undefined;
    return namespaces.length === 0 || namespaces.includes(place.namespace) || key.startsWith(serverLeases);
  };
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
