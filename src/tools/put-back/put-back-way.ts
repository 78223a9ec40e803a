/** What `put-back.ts` needs to put one sort of thing back: plain keys, or objects of Kubernetes. */
import type { PutBack } from '../../api/put-back.ts';
import type { LeftOutReason, UnknownQuota, WarningReason } from '../../api/put-back-reasons.ts';
import type { StateHistory } from '../../archives/state/state-history.ts';
import type { RevisionTimes } from '../../base/revision-times.ts';
import type { LiveKeys } from '../../engines/live-keys.ts';

/** The source at the chosen moment. */
export interface SourceAtMoment {
  readonly history: StateHistory;
  readonly times: RevisionTimes;
  readonly revision: number;
  /** An earlier plan has seen the history only until this revision. */
  readonly readUntil?: number | undefined;
}

/** An object or a key, as people read it. The kind of a key is what happens to it, such as `Created`. */
export interface Named {
  readonly kind: string;
  /** Of a custom resource: the name of its CRD, such as `widgets.shop.test`. Several groups may have the same kind. */
  readonly crd?: string | undefined;
  readonly namespace?: string | undefined;
  readonly name: string;
}

export interface LeftOut extends Named {
  readonly reason: LeftOutReason;
}

export interface Warning extends Named {
  readonly reason: WarningReason;
}

/** What a person agrees to. It has no values. */
export interface Preview {
  readonly isAtomic: boolean;
  readonly comesBack: readonly Named[];
  readonly leftOut: readonly LeftOut[];
  readonly warnings: readonly Warning[];
  readonly unknownQuota?: UnknownQuota;
}

/** One planned change. The hash of a plan is made of these, in any order. */
export interface Step {
  readonly key: string;
  /** The `modRevision` of the value that is written. 0 for a deletion. */
  readonly sourceRevision: number;
  /**
   * The live `modRevision` of what is replaced. 0 if the key is missing, or if a newer revision must not change the
   * hash.
   */
  readonly ifModRevision: number;
}

export interface Plan extends Pick<PutBack, 'period' | 'deletedBefore'> {
  readonly preview: Preview;
  readonly steps: readonly Step[];
}

export interface Written {
  readonly count: number;
  /** They had the wanted value already. */
  readonly alreadyThere: number;
  /** Planned and not written, since a client was quicker, or the present has changed otherwise. */
  readonly kept: readonly (Named & { readonly reason?: LeftOutReason })[];
  /** Those that only the run could find. */
  readonly warnings?: readonly Warning[];
  /** All writes have this revision or an older one. */
  readonly lastRevision: number;
}

export interface Checked {
  readonly goneAgain: readonly Named[];
  readonly changedByOthers: readonly Named[];
}

/** A way gets its selection and its signal when it is made. It refuses with a `PutBackError`. */
export interface PutBackWay<P extends Plan = Plan, W extends Written = Written> {
  /**
   * Reads the cluster at `base`, and writes nothing. The same past and base give the same steps, also after a part was
   * written. It may be called again with a newer base, if `base` turns out to be compacted.
   */
  plan(past: SourceAtMoment, live: LiveKeys, base: number): Promise<P>;
  /**
   * Refuses a plan that would fill the cluster. Not called for an acknowledged plan, of which a part may be written
   * already.
   */
  expectSpace?(plan: P, live: LiveKeys): Promise<UnknownQuota | undefined>;
  /** Writes what is part of the plan and still right now. It may be interrupted anywhere, and may run twice at once. */
  write(plan: P, live: LiveKeys, onProgress: (done: number, total: number) => void): Promise<W>;
  /** Called 10 s after `write`. */
  check(plan: P, live: LiveKeys, written: W): Promise<Checked>;
}

/** Another attempt would fail too. The message says what to do, and has no value of a key. */
export class PutBackError extends Error {
  override readonly name = 'PutBackError';
  readonly code: `PUT_BACK_${string}`;
  /** Has names that the user did not type. It is for a Job's log or a terminal: more people may read a status. */
  readonly hint: string | undefined;

  constructor(code: `PUT_BACK_${string}`, message: string, options?: ErrorOptions & { hint?: string | undefined }) {
    super(message, options);
    this.code = code;
    this.hint = options?.hint;
  }
}
