/** The two ways to choose the objects of a plan: those of one moment, or those that were deleted in a period. */
import type { LeftOutReason } from '../../../api/put-back-reasons.ts';
import { crdResource, namespaceResource } from '../../../archives/kubernetes/object-keys.ts';
import { findDeletions } from '../../../archives/moments/key-deletions.ts';
import { reachedAt } from '../../../base/revision-times.ts';
import type { Plan, SourceAtMoment, Warning } from '../put-back-way.ts';
import type { DeletionsEnd, ObjectSelection } from '../selection.ts';
import { endAt, type ObjectHistory, readDeletedPast, readObjectsAt, readObjectsBy } from './deleted-past.ts';
import { findLastingReason } from './leave-out.ts';
import type { LiveObjects } from './live-objects.ts';
import { isSameObject, type ObjectFacts } from './object-facts.ts';
import { findOrdinal, PastObjects } from './past-objects.ts';
import { addRelated, findMatches, type Selected } from './select-objects.ts';

export interface Choosing extends ObjectHistory {
  readonly selection: ObjectSelection;
  readonly source: SourceAtMoment;
  readonly cluster: LiveObjects;
  readonly base: number;
  /** Refuses the objects of another Kubernetes. */
  readonly check: (past: PastObjects) => Promise<void>;
}

export interface ChosenObjects extends Pick<Plan, 'period' | 'deletedBefore'> {
  readonly past: PastObjects;
  readonly selected: Selected;
  /** Objects that the user may expect, and that are not selected. */
  readonly passedOver: readonly (readonly [ObjectFacts, LeftOutReason])[];
  readonly listWarnings: (object: ObjectFacts) => Warning['reason'][];
  /** The revision that an object is taken from. */
  readonly findMoment: (object: ObjectFacts) => number;
}

/** One command, or one prune, deletes its objects within this time. */
const SHORTLY_BEFORE_MS = 300_000;
/** The operator notes the revision every minute. */
const NEAR_SAMPLE_MS = 120_000;

/** Kubernetes would delete such a Job again at once. */
export const isExpired = ({ expiresAt }: ObjectFacts): boolean => expiresAt !== undefined && expiresAt <= Date.now();

export async function chooseAtMoment(choosing: Choosing): Promise<ChosenObjects> {
  const {
    selection,
    source: { revision, times },
    kubernetes,
    cluster,
  } = choosing;
  const objects = await readObjectsAt(choosing, revision);
  let past = new PastObjects(objects.values());
  await choosing.check(past);
  const select = () => addRelated(past, findMatches(past, selection, kubernetes.customKinds));
  const wanted = [...select().wanted];
  const sets = wanted.filter(({ claims }) => claims?.prefixes.length);
  const wholes = wanted.filter(({ resource }) => resource === namespaceResource || resource === crdResource);
  const moments =
    sets.length + wholes.length === 0 ? new Map<string, number>() : await findEarlierDeletions(choosing, objects);
  const earlier = [...(await readObjectsBy(choosing, moments)).values()];

  // `kubectl delete pvc,sts` takes the claims first. Without them, the pods would start on empty disks.
  const isInUse = (object: ObjectFacts) =>
    sets.some((set) => (findOrdinal(set, object) ?? Number.POSITIVE_INFINITY) < set.claims!.ordinals);
  for (const object of earlier.filter(isInUse)) objects.set(object.key, object);
  past = new PastObjects(objects.values());

  const time = times.findLast((record) => record.revision <= revision)?.time ?? 0;
  const since = reachedAt(times, time - SHORTLY_BEFORE_MS)?.revision ?? 0;
  const recent = earlier.filter(
    (object) =>
      moments.get(object.key)! >= since &&
      past.findParents(object).some((parent) => wholes.includes(parent)) &&
      !(isInUse(object) || isExpired(object) || findLastingReason(object)),
  );
  const live = await cluster.find(recent);
  const missed = recent.filter(({ key }) => live.get(key)?.isTerminating ?? true);
  return {
    past,
    selected: select(),
    passedOver: missed.filter(({ key }) => !objects.has(key)).map((object) => [object, 'DeletedBefore']),
    listWarnings: () => [],
    findMoment: () => revision,
    ...(missed.length > 0 && {
      deletedBefore: 1 + missed.reduce((least, { key }) => Math.min(least, moments.get(key)!), revision),
    }),
  };
}

/** For each key that is gone or Terminating at the moment: the revision before that deletion, if the history has it. */
async function findEarlierDeletions(
  { history, source, isWanted, signal }: Choosing,
  atMoment: ReadonlyMap<string, ObjectFacts>,
) {
  const isGone = (key: string) => (atMoment.get(key)?.isTerminating ?? true) && isWanted(key);
  const moments = new Map<string, number>();
  for (const [key, all] of await findDeletions(endAt(history, source.revision), history.oldest, isGone, signal)) {
    const last = all.findLast(({ began }) => history.oldest < began);
    if (last) moments.set(key, last.began - 1);
  }
  return moments;
}

/**
 * The first sample at or after a time ends the period. If the source ends earlier, it cannot tell when the other
 * missing objects were deleted, so they count too. An object stays selected when it is back: an interrupted run may
 * have left its dependents.
 */
export async function chooseDeleted(choosing: Choosing, end: DeletionsEnd): Promise<ChosenObjects> {
  const { selection, source, kubernetes, history, cluster, base } = choosing;
  const { last, certain } = resolveEnd(source, end);
  const until = Math.max(source.revision, Math.min(last, Math.max(base, history.newest + 1)));
  const readUntil = Math.min(until, history.newest, source.readUntil ?? until);
  const { past, moments, deletedAgain } = await readDeletedPast(choosing, source.revision, readUntil);
  await choosing.check(past);
  const matches = findMatches(past, selection, kubernetes.customKinds);
  const others = [...addRelated(past, matches).wanted].filter(({ key }) => !moments.has(key));
  const live = await cluster.find(others);
  const isGone = (object: ObjectFacts) => {
    const now = live.get(object.key);
    return now === undefined || now.isTerminating || !isSameObject(object, now);
  };
  const isPutBack = (object: ObjectFacts) => live.get(object.key)?.createRevision !== object.createRevision;
  const unseen = addRelated(
    past,
    readUntil < until ? others.filter((object) => isGone(object) || isPutBack(object)) : [],
  ).wanted;
  const selected = addRelated(past, matches, (object) => moments.has(object.key) || unseen.has(object));
  const named = new Set(selection.names ? matches : []);
  return {
    past,
    selected,
    period: { until, readUntil },
    passedOver: others
      .filter(
        (object) =>
          !selected.wanted.has(object) && !selected.needed.has(object) && (isGone(object) || named.has(object)),
      )
      .map((object) => [object, object.isTerminating ? 'WasTerminating' : isGone(object) ? 'DeletedLater' : 'Exists']),
    findMoment: ({ key }) => moments.get(key) ?? readUntil,
    listWarnings: (object) => [
      ...(deletedAgain.has(object.key) ? (['DeletedTwice'] as const) : []),
      ...(unseen.has(object) && !moments.has(object.key) ? (['DeletionNotInSource'] as const) : []),
      ...((moments.get(object.key) ?? -1) >= certain ? (['PerhapsDeletedLater'] as const) : []),
    ],
  };
}

/** The last revision that may be part of the period, and the last one that certainly is. */
function resolveEnd({ times }: SourceAtMoment, end: DeletionsEnd) {
  if ('revision' in end) return { last: end.revision, certain: end.revision };
  const sample = times.find(({ time }) => time >= end.time);
  const near = sample && sample.time - end.time <= NEAR_SAMPLE_MS ? sample : reachedAt(times, end.time);
  return { last: sample?.revision ?? Number.POSITIVE_INFINITY, certain: near?.revision ?? 0 };
}
