/**
 * Why Kubernetes does not create a pod that should exist: a quota, an admission policy, a missing service account. Only
 * events of the StatefulSet or Job say it. Likewise, only a pod's events say why its volumes do not mount. Events are
 * read only while a pod is missing, or gets no containers.
 */

import { pause } from '../../../base/clock.ts';
import { type Event, events, type Job, type Pod, type StatefulSet } from '../../../kube/kinds.ts';
import { controllerOf, type Key, type Live } from '../../../kube/objects.ts';
import { inShort } from '../../runtime/event-words.ts';
import { Polls, type Question } from '../../runtime/polls.ts';
import type { Dependencies } from '../dependencies.ts';
import { CLAIM_NODE, isMember } from '../labels.ts';
import { isAttachedElsewhere } from '../pods/dead-node.ts';
import { withMarksCure } from '../pods/inheritance.ts';
import { awaitsContainers, findUnschedulable, podEnded } from '../pods/pods.ts';
import { findHolder, hasMounted } from './claim-node.ts';

/**
 * The messages of Kubernetes. For a StatefulSet by the pod's name; for a Job by its UID, since its pods have random
 * names. For a failed mount by the pod's UID. A StatefulSet's UID stands for pods that it lacks without a reason.
 */
export type RefusedPods = Readonly<Record<string, string>>;

type Owner = Live<Job | StatefulSet | Pod>;

const misplacedKey = ({ metadata }: Live<Pod>): string => `${metadata.uid}/misplaced`;

/** Whether the pod of a Job cannot start where it is meant to, and that of a new Job would go to another node. */
export const isMisplaced = (pod: Live<Pod>, refused: RefusedPods = {}): boolean => misplacedKey(pod) in refused;

/** A pod that is being created exists by then. */
const CREATION_MS = 1_000;
/** Most pods have their containers by then, and cost no request. */
const MOUNT_MS = 5_000;
/** Kubernetes drops further events of an object once it has had 25 within minutes. */
const UNEXPLAINED_MS = 10_000;
const EVERY_MS = 2_000;
const TIMEOUT_MS = 15_000;

export class PodRefusals {
  readonly #deps: Pick<Dependencies, 'client' | 'clock' | 'views'>;
  readonly #creations: Polls<RefusedPods>;
  /** Separate, because their longer pauses would hold up the other polls. */
  readonly #mounts: Polls<RefusedPods>;

  constructor(deps: Pick<Dependencies, 'client' | 'clock' | 'manager' | 'views'>, controller: string) {
    this.#deps = deps;
    const options = {
      clock: deps.clock,
      everyMs: () => EVERY_MS,
      timeoutMs: TIMEOUT_MS,
      concurrency: 8,
      wake: (key: Key) => deps.manager.enqueue(controller, key),
    };
    this.#creations = new Polls(options);
    this.#mounts = new Polls(options);
  }

  /**
   * What is known of `owners`, which lack pods, and of those `pods` that get no containers. Their events are read from
   * now on, and no others for this key.
   */
  of(key: Key, owners: readonly Owner[], pods: readonly Live<Pod>[] = []): RefusedPods {
    this.#creations.ask(
      key,
      owners.map((owner) => this.#question(owner, CREATION_MS, (said) => refusedPods(owner.metadata.uid, said))),
    );
    const unexplained = owners
      .filter(knowsOfLack)
      .map((owner) => this.#askAfter(owner, UNEXPLAINED_MS, () => ({ [owner.metadata.uid]: NO_REASON })));
    this.#mounts.ask(key, [
      ...unexplained,
      ...pods
        .filter((pod) => awaitsContainers(pod) || isPinnedInVain(pod))
        .map((pod) =>
          this.#question(pod, MOUNT_MS, async (said, signal) => ({
            ...failedMounts(pod, said),
            ...((await this.#hasBetterNode(pod, said, signal)) && { [misplacedKey(pod)]: '' }),
          })),
        ),
    ]);
    const answers = [...this.#creations.answers(key).values(), ...this.#mounts.answers(key).values()];
    return Object.assign({}, ...answers.map(({ value }) => value));
  }

  close(): void {
    this.#creations.close();
    this.#mounts.close();
  }

  /**
   * False while a volume only moves, or stays with a dead node. Another Job would wait just as long, and begin its
   * deadline again.
   */
  async #hasBetterNode(pod: Live<Pod>, said: readonly Live<Event>[], signal: AbortSignal): Promise<boolean> {
    const { metadata, spec } = pod;
    const isPinned = isPinnedInVain(pod);
    if (isMember(pod) || !(isPinned || isAttachedElsewhere(findMountFailure(said)))) return false;
    const holder = await findHolder(this.#deps, metadata.namespace ?? '', spec, signal);
    if (isPinned) return holder?.spec.nodeName !== metadata.annotations?.[CLAIM_NODE];
    return holder !== undefined && hasMounted(holder) && holder.spec.nodeName !== spec.nodeName;
  }

  #question(
    owner: Owner,
    patienceMs: number,
    read: (events: readonly Live<Event>[], signal: AbortSignal) => RefusedPods | Promise<RefusedPods>,
  ): Question<RefusedPods> {
    const { uid, namespace } = owner.metadata;
    return this.#askAfter(owner, patienceMs, async (signal) => {
      const selection = { namespace, fieldSelector: `regarding.uid=${uid}`, signal };
      return read((await this.#deps.client.listAll(events, selection)).items, signal);
    });
  }

  #askAfter(
    { metadata: { uid }, status }: Owner,
    patienceMs: number,
    answer: (signal: AbortSignal) => RefusedPods | Promise<RefusedPods>,
  ): Question<RefusedPods> {
    const ask = async (signal: AbortSignal) => {
      await pause(this.#deps.clock, patienceMs, signal);
      signal.throwIfAborted();
      return answer(signal);
    };
    // An answer holds only for the template that a StatefulSet has tried.
    return { id: uid, of: `${uid} ${(status as StatefulSet['status'])?.observedGeneration}`, ask };
  }
}

const NO_REASON = 'Kubernetes does not create its pod, and its events no longer say why';

/** Whether the controller of a StatefulSet has seen that a pod is missing. It tries to create that at once. */
function knowsOfLack(owner: Owner): boolean {
  const { kind, spec, status } = owner as Live<StatefulSet>;
  return kind === 'StatefulSet' && (status?.replicas ?? 0) < (spec.replicas ?? 0);
}

const isPinnedInVain = (pod: Live<Pod>): boolean =>
  pod.metadata.annotations?.[CLAIM_NODE] !== undefined && findUnschedulable(pod) !== undefined;

/** The kubelet turns to images only after it has mounted all volumes. */
const AFTER_MOUNTS = ['Pulling', 'Pulled', 'Created', 'Started'];
/** The kubelet repeats this every two minutes, whatever the cause. */
const MERE_TIMEOUT = /^Unable to attach or mount volumes: .*(timed out waiting|deadline exceeded)/s;

export function failedMounts({ metadata }: Live<Pod>, events: readonly Live<Event>[]): RefusedPods {
  const cause = findMountFailure(events);
  if (cause === undefined) return {};
  return { [metadata.uid]: inShort(`pod "${metadata.name}" cannot mount a volume: ${cause.trim()}`) };
}

function findMountFailure(events: readonly Live<Event>[]): string | undefined {
  const hasEnded = (failure: Live<Event>) =>
    events.some(
      (later) =>
        lastSeen(later) >= lastSeen(failure) &&
        (AFTER_MOUNTS.includes(later.reason ?? '') ||
          (later.reason === 'SuccessfulAttachVolume' && failure.reason === 'FailedAttachVolume')),
    );
  const failures = events
    .filter((event) => (event.reason === 'FailedMount' || event.reason === 'FailedAttachVolume') && !hasEnded(event))
    .sort((a, b) => lastSeen(b) - lastSeen(a))
    .map(({ note = '' }) => note);
  return failures.find((note) => !MERE_TIMEOUT.test(note)) ?? failures[0];
}

/** The last event of each pod counts: a pod that was created since is no longer refused. */
export function refusedPods(owner: string, events: readonly Live<Event>[]): RefusedPods {
  const refused: Record<string, string> = {};
  const isGood = ({ reason }: Event) => reason === 'SuccessfulCreate';
  const inOrder = events
    .filter((event) => event.reason === 'FailedCreate' || isGood(event))
    // Times are whole seconds: within the same second, the creation counts as the later event.
    .sort((a, b) => lastSeen(a) - lastSeen(b) || Number(isGood(a)) - Number(isGood(b)));
  for (const event of inOrder) {
    const { note = '' } = event;
    const pod = /\bPod (\S+) in StatefulSet /.exec(note)?.[1] ?? owner;
    if (isGood(event)) delete refused[pod];
    else refused[pod] = inShort(describeRefusal(note));
  }
  return refused;
}

function lastSeen({ series, deprecatedLastTimestamp, eventTime, metadata }: Live<Event>): number {
  return Date.parse(series?.lastObservedTime ?? deprecatedLastTimestamp ?? eventTime ?? metadata.creationTimestamp);
}

/** The cause, without the text before it, and without the name of a Job's pod, which differs at every try. */
function describeRefusal(note: string): string {
  const cause = note.replace(/^.*?(failed error|Error creating): /s, '').replace(/^pods "[^"]*" is forbidden: /, '');
  const what = /\bClaim \S+ for Pod /.test(note) ? 'disk' : 'pod';
  // For a Job, `withCure` names the store.
  return `Kubernetes does not create its ${what}: ${note.includes(' in StatefulSet ') ? withMarksCure(cause) : cause}`;
}

/** Jobs that need a pod and have none. `isOver`: failed Jobs do not count, since their result is already recorded. */
export function withoutPods(jobs: readonly Live<Job>[], pods: readonly Live<Pod>[], isOver = false) {
  const ends = isOver ? ['Complete', 'Failed'] : ['Complete'];
  return jobs.filter(
    ({ metadata, status }) =>
      metadata.deletionTimestamp === undefined &&
      !status?.conditions?.some((condition) => condition.status === 'True' && ends.includes(condition.type)) &&
      !pods.some((pod) => controllerOf(pod)?.uid === metadata.uid && !podEnded(pod)),
  );
}

/** The StatefulSet, if it has fewer pods than it should. */
export function shortOfPods(statefulSet: Live<StatefulSet> | undefined, pods: readonly Live<Pod>[]) {
  return statefulSet !== undefined && pods.length < (statefulSet.spec.replicas ?? 0) ? [statefulSet] : [];
}
