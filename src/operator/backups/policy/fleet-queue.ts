/**
 * Limits how many snapshots of a fleet run at once (`spec.maxConcurrent`). A fleet is the clusters that one policy
 * selects. The cluster that has been due for longest goes first, and a snapshot that ends wakes the next. Waiting
 * policies ask again; one that stops asking loses its place.
 */
import type { RaftSnapshotPolicy } from '../../../api/policy.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import { type Key, keyOf, type Live, type Manifest } from '../../../kube/objects.ts';
import { byLabel, type Dependencies } from '../../resources/dependencies.ts';
import { FLEET, POLICY } from '../../resources/labels.ts';
import { delayMsOf } from './delay.ts';
import { hasEnded } from './policy-failures.ts';

/**
 * How soon the first in the queue asks again, and how late the last. They have to ask, since no event reports a
 * snapshot that does not start.
 */
const FIRST_MS = 5_000;
const LAST_MS = 60_000;
const FORGET_MS = 2 * LAST_MS;
/** A snapshot that does not exist by then could not be created. */
const MADE_MS = 5_000;
/** A snapshot that has not started by then cannot start at present, and no longer holds up the others. */
const STARTS_MS = 60_000;

interface Place {
  readonly due: number;
  readonly askedAt: number;
  /** The snapshot that may begin. */
  readonly begins?: Key;
}

/** The state of a queue at one moment. */
export interface QueueState {
  readonly max: number;
  /** The policies whose snapshots run. */
  readonly running: ReadonlySet<Key>;
  /** Whether a snapshot was created. */
  isMade(snapshot: Key): boolean;
  /** The time on the monotonic clock. */
  readonly now: number;
}

export class FleetQueues {
  readonly #queues = new Map<Key, Map<Key, Place>>();

  /**
   * Milliseconds until `policy` has to ask again for `snapshot`; undefined: it begins now. `due`: since when it is due,
   * in milliseconds since 1970.
   */
  ask(fleet: Key, policy: Key, snapshot: Key, due: number, state: QueueState): number | undefined {
    const all = this.#queues.get(fleet) ?? new Map<Key, Place>();
    this.#queues.set(fleet, all);
    for (const [key, { askedAt }] of all) if (state.now - askedAt > FORGET_MS) all.delete(key);
    all.delete(policy);
    let before = 0;
    for (const [key, place] of all)
      if (isWaiting(key, place, state) && isBefore([key, place.due], [policy, due])) before++;
    const begins = before < free(all, state);
    all.set(policy, { due, askedAt: state.now, ...(begins ? { begins: snapshot } : {}) });
    return begins ? undefined : Math.min(LAST_MS, FIRST_MS * (1 + Math.floor(before / state.max)));
  }

  /** The policies that may begin now. */
  next(fleet: Key, state: QueueState): readonly Key[] {
    const all = this.#queues.get(fleet) ?? new Map<Key, Place>();
    const waiting = [...all].flatMap(([key, place]) =>
      isWaiting(key, place, state) ? [[key, place.due] as const] : [],
    );
    return waiting
      .sort((a, b) => (isBefore(a, b) ? -1 : 1))
      .slice(0, Math.max(0, free(all, state)))
      .map(([key]) => key);
  }

  /** The policy no longer waits. */
  leave(policy: Key): void {
    for (const all of this.#queues.values()) if (all.get(policy)?.begins === undefined) all.delete(policy);
  }
}

const isWaiting = (key: Key, { begins }: Place, { running }: QueueState): boolean =>
  begins === undefined && !running.has(key);

function isBefore([a, dueA]: readonly [Key, number], [b, dueB]: readonly [Key, number]): boolean {
  return dueA < dueB || (dueA === dueB && a < b);
}

function free(all: ReadonlyMap<Key, Place>, { max, running, isMade, now }: QueueState): number {
  let left = max - running.size;
  for (const [key, { begins, askedAt }] of all)
    if (begins !== undefined && !running.has(key) && now - askedAt < MADE_MS && !isMade(begins)) left--;
  return left;
}

type Known = Pick<Dependencies, 'views' | 'clock'>;

/** The queue of the fleet that a policy belongs to. Undefined: there is none. */
function queueOf(
  { views, clock }: Known,
  fleet: Key | undefined,
  without?: Key,
): (QueueState & { readonly key: Key }) | undefined {
  const max = fleet === undefined ? undefined : views.fleets.get(fleet)?.spec.maxConcurrent;
  if (fleet === undefined || max === undefined) return undefined;
  const running = views.snapshots.cache.byIndex('runningOfFleet', fleet).filter((run) => {
    const isYoung = clock.now() - Date.parse(run.metadata.creationTimestamp) < STARTS_MS;
    return !run.metadata.deletionTimestamp && (run.status?.startTime !== undefined || isYoung);
  });
  return {
    key: fleet,
    max,
    running: new Set(running.flatMap(byLabel(POLICY)).filter((key) => key !== without)),
    isMade: (snapshot) => views.snapshots.cache.get(snapshot) !== undefined,
    now: clock.monotonic(),
  };
}

/**
 * How long a policy of a fleet has to wait before its snapshot can begin, in milliseconds; undefined: it begins now.
 */
export function waitOf(
  known: Known,
  queues: FleetQueues,
  policy: Live<RaftSnapshotPolicy>,
  run: Manifest,
  scheduled: Date,
): number | undefined {
  const key = keyOf(policy);
  const queue = queueOf(known, byLabel(FLEET)(policy)[0], key);
  return queue && queues.ask(queue.key, key, keyOf(run), scheduled.getTime() + delayMsOf(policy), queue);
}

/** The policies that may begin because this snapshot has ended. */
export function wokenBy(known: Known, queues: FleetQueues, snapshot: Live<RaftSnapshot>): readonly Key[] {
  const queue =
    hasEnded(snapshot) || snapshot.metadata.deletionTimestamp ? queueOf(known, byLabel(FLEET)(snapshot)[0]) : undefined;
  return queue ? queues.next(queue.key, queue) : [];
}
