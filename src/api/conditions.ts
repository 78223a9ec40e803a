/** `metav1.Condition`: one observation of a resource's state, and the rules by which a list of them changes. */
import * as Type from 'typebox';
import type { Advice } from './advice.ts';
import { listOf, text, time } from './schema.ts';
import { timestamp } from './timestamp.ts';

const schema = Type.Object(
  {
    type: Type.String({
      description: 'The type of the condition, in CamelCase, such as Ready or Complete.',
      maxLength: 316,
      pattern:
        '^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$',
    }),
    status: Type.Unsafe<ConditionStatus>(
      Type.String({
        description: 'The status of the condition: True, False or Unknown.',
        enum: ['True', 'False', 'Unknown'],
      }),
    ),
    observedGeneration: Type.Optional(
      Type.Integer({
        description:
          'The metadata.generation that this condition describes. If it is lower than that of the resource, the condition is out of date.',
        format: 'int64',
        minimum: 0,
        maximum: Number.MAX_SAFE_INTEGER,
      }),
    ),
    lastTransitionTime: time('The time when status last changed.'),
    reason: Type.String({
      description: 'The reason for the status, in CamelCase, for programs.',
      minLength: 1,
      maxLength: 1024,
      pattern: '^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$',
    }),
    message: text('The reason for the status, for people: what is wrong, and what to do about it.', 32768),
  },
  { description: 'One condition of this resource.' },
);

/** The schema allows more, for other writers. People do not read longer messages to the end. */
const MAX_MESSAGE = 4096;

/** Cuts a text to what its field can hold. An ellipsis marks the cut. */
export function upTo(max: number, words: string): string {
  return words.length <= max ? words : `${words.slice(0, max - 1)}…`;
}

export type ConditionStatus = 'True' | 'False' | 'Unknown';
export type Condition = Readonly<Type.Static<typeof schema>>;

/** The `status.conditions` field of every kind: at most one condition of each type. */
export const conditions = Type.Optional(
  listOf(schema, {
    description: 'The conditions of this resource, by type.',
    maxItems: 16,
    keys: ['type'],
  }),
);

/** Why something waits, has failed or has succeeded: `reason` is for programs, and `message` for people. */
export interface Explanation<Reason extends string = string> {
  readonly reason: Reason;
  readonly message: string;
  readonly advice?: Advice | undefined;
}

/** What a controller reports. The transition time is derived from the previous condition. */
export interface Observation extends Explanation {
  readonly type: string;
  readonly status: ConditionStatus;
  /** The `metadata.generation` that was looked at. */
  readonly observedGeneration?: number | undefined;
}

/**
 * The conditions with `observed` among them. `lastTransitionTime` moves to `now` only when `status` changes; an
 * observation that says nothing new returns the very same list, so that a reconcile can see by `===` that there is
 * nothing to write. Other conditions keep their place.
 */
export function setCondition(
  conditions: readonly Condition[] | undefined,
  observed: Observation,
  now: Date,
): readonly Condition[] {
  const before = conditions ?? [];
  const at = before.findIndex((condition) => condition.type === observed.type);
  const old = before[at];
  const { observedGeneration, advice: _, ...rest } = observed;
  const next: Condition = {
    ...rest,
    message: upTo(MAX_MESSAGE, rest.message),
    // Left out if it is unknown, as in what the API server returns.
    ...(observedGeneration === undefined ? {} : { observedGeneration }),
    lastTransitionTime: old?.status === observed.status ? old.lastTransitionTime : timestamp(now),
  };
  if (old === undefined) return [...before, next];
  const same =
    old.status === next.status &&
    old.reason === next.reason &&
    old.message === next.message &&
    old.observedGeneration === next.observedGeneration;
  return same ? before : before.with(at, next);
}

export function findCondition(conditions: readonly Condition[] | undefined, type: string): Condition | undefined {
  return conditions?.find((condition) => condition.type === type);
}

/** Whether the condition is True and, if `generation` is given, describes that generation. */
export function isTrue(conditions: readonly Condition[] | undefined, type: string, generation?: number): boolean {
  const condition = findCondition(conditions, type);
  if (condition?.status !== 'True') return false;
  return generation === undefined || condition.observedGeneration === generation;
}

/**
 * Why an object is not as its spec says, by the rules of kstatus. Argo CD, Flux and other tools use them for kinds that
 * they do not know.
 *
 * - `Reconciling`: the operator works on the object, or waits for something that can come by itself. These tools wait
 *   too.
 * - `Stalled`: the object stays so until a user changes something, such as a spec that is refused. These tools call it
 *   failed.
 *
 * An object that is as its spec says has neither. `Ready` must not be False on such an object, or these tools wait for
 * ever. So an object that rests because its spec says so (hibernated, suspended) is `Ready`, with a reason that says
 * it.
 */
export interface Unfinished extends Explanation {
  readonly type: 'Reconciling' | 'Stalled';
}

/**
 * Sets `unfinished` as the only condition of its kind, or removes both. If nothing changes, it returns the very same
 * list.
 */
export function setUnfinished(
  conditions: readonly Condition[] | undefined,
  unfinished: Unfinished | undefined,
  observedGeneration: number | undefined,
  now: Date,
): readonly Condition[] {
  const before = conditions ?? [];
  const isOver = ({ type }: Condition) => (type === 'Reconciling' || type === 'Stalled') && type !== unfinished?.type;
  const rest = before.some(isOver) ? before.filter((condition) => !isOver(condition)) : before;
  return unfinished ? setCondition(rest, { ...unfinished, status: 'True', observedGeneration }, now) : rest;
}

/**
 * The conditions of an object that runs once: `Complete`; as with Jobs, `Failed` too if the run has failed; and
 * `Reconciling` or `Stalled` until it is complete. These two repeat the cause from `Complete`, since Argo CD and Flux
 * show no other condition.
 */
export function setRun(
  conditions: readonly Condition[] | undefined,
  complete: Omit<Observation, 'type'>,
  hasEnded: boolean,
  now: Date,
): readonly Condition[] {
  const { status, reason, message, observedGeneration } = complete;
  const isFailed = hasEnded && status !== 'True';
  const withComplete = setCondition(conditions, { ...complete, type: 'Complete' }, now);
  const ended = isFailed
    ? setCondition(
        withComplete,
        { ...complete, type: 'Failed', status: 'True', message: 'condition Complete says why' },
        now,
      )
    : withComplete;
  const type = isFailed ? 'Stalled' : 'Reconciling';
  return setUnfinished(ended, status === 'True' ? undefined : { type, reason, message }, observedGeneration, now);
}
