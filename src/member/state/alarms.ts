/**
 * Active alarms: part of the replicated state, so that all members refuse the same writes. `NOSPACE` is active for
 * members that ran out of space. `CORRUPT` is raised by clients alone, and refuses every change of keys, leases and
 * users: the operator keeps clients out with it while other data take the place of the cluster's. Only an entry
 * `usersBehindDoor` passes it.
 */
import { isId } from '../raft/membership.ts';
import { asMemberId, type MemberId } from '../raft/types.ts';
import { KvError } from './kv-errors.ts';

/**
 * `quota`: stays until a client disarms it. An alarm `NOSPACE` that a client raised counts as one, too. `disk`: ends by
 * itself when the disk has room again. `shut`: the alarm `CORRUPT`.
 */
export type AlarmCause = SpaceCause | 'shut';
type SpaceCause = 'quota' | 'disk';

export type AlarmAction = SpaceAction | DoorAction;

type SpaceAction =
  | { readonly type: 'raise'; readonly memberId: MemberId; readonly cause: SpaceCause }
  /** From the member itself: its disk has room again. */
  | { readonly type: 'lift'; readonly memberId: MemberId }
  /** From a client: ends the member's alarm `NOSPACE`, whatever its cause. */
  | { readonly type: 'disarm'; readonly memberId: MemberId };

/** From a client: raises or ends the member's alarm `CORRUPT`. */
interface DoorAction {
  readonly type: 'shut' | 'open';
  readonly memberId: MemberId;
}

/** As etcd names and lists them. */
export interface ActiveAlarm {
  readonly type: 'NOSPACE' | 'CORRUPT';
  readonly memberId: MemberId;
}

export class Alarms {
  readonly #causes = new Map<MemberId, ReadonlySet<AlarmCause>>();

  /** The alarms in a snapshot. A stored snapshot may lack that section. Throws `KV_SNAPSHOT_ATTACHMENT`. */
  static from(attachment: unknown): Alarms {
    const alarms = new Alarms();
    const { alarms: kept = {} } = (attachment ?? {}) as { alarms?: Readonly<Record<string, unknown>> };
    for (const [id, causes] of Object.entries(kept)) {
      if (!isId(id) || !Array.isArray(causes) || !causes.every(isCause)) {
        throw new KvError('KV_SNAPSHOT_ATTACHMENT', `the snapshot has an alarm that this version does not know: ${id}`);
      }
      alarms.#causes.set(asMemberId(id), new Set(causes));
    }
    return alarms;
  }

  /** For a snapshot. */
  get attachment(): Readonly<Record<string, readonly AlarmCause[]>> {
    return Object.fromEntries(this.#members.map((id) => [id, [...this.#causes.get(id)!].sort()]));
  }

  get areRaised(): boolean {
    return this.#causes.size > 0;
  }

  /** Whether no key, lease or user may change. */
  get isShut(): boolean {
    return this.active.some(({ type }) => type === 'CORRUPT');
  }

  /** Sorted by member. */
  get active(): readonly ActiveAlarm[] {
    return this.#members.flatMap((memberId) => {
      const causes = [...this.#causes.get(memberId)!];
      const types = [causes.some(isSpaceCause) && 'NOSPACE', causes.some(isDoor) && 'CORRUPT'] as const;
      return types.filter((type) => type !== false).map((type) => ({ type, memberId }));
    });
  }

  /**
   * Why all members refuse a change of keys or leases, if they do. `grows`: it makes the state larger, which they
   * refuse while any member is out of space.
   */
  refusal(grows: boolean): 'ETCD_CORRUPT' | 'ETCD_NO_SPACE' | undefined {
    if (!this.areRaised) return undefined;
    if (this.isShut) return 'ETCD_CORRUPT';
    return grows ? 'ETCD_NO_SPACE' : undefined;
  }

  has(member: MemberId, cause: AlarmCause): boolean {
    return this.#causes.get(member)?.has(cause) ?? false;
  }

  /** Returns whether that changed anything. */
  perform(action: AlarmAction): boolean {
    const { memberId } = action;
    const before = this.#causes.get(memberId) ?? new Set<AlarmCause>();
    const after = afterAction(before, action);
    if (after.size > 0) this.#causes.set(memberId, after);
    else this.#causes.delete(memberId);
    return after.size !== before.size;
  }

  get #members(): MemberId[] {
    return [...this.#causes.keys()].sort();
  }
}

function afterAction(causes: ReadonlySet<AlarmCause>, action: AlarmAction): ReadonlySet<AlarmCause> {
  switch (action.type) {
    case 'raise':
      return new Set([...causes, action.cause]);
    case 'lift':
      return new Set([...causes].filter((cause) => cause !== 'disk'));
    case 'disarm':
      return new Set([...causes].filter(isDoor));
    case 'shut':
      return new Set([...causes, 'shut']);
    case 'open':
      return new Set([...causes].filter(isSpaceCause));
  }
}

export const isSpaceCause = (value: unknown): value is SpaceCause => value === 'quota' || value === 'disk';
const isDoor = (value: unknown): value is 'shut' => value === 'shut';
const isCause = (value: unknown): value is AlarmCause => isSpaceCause(value) || isDoor(value);
