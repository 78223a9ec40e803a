/** The steps of every put-back, for the Job and for the command line: plan, write, check. */
import { createHash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { EngineError, type EngineErrorCode } from '../../base/engine-error.ts';
import type { LiveKeys } from '../../engines/live-keys.ts';
import {
  type Checked,
  type Plan,
  PutBackError,
  type PutBackWay,
  type SourceAtMoment,
  type Step,
  type Written,
} from './put-back-way.ts';

export interface Planned {
  readonly plan: Plan;
  /** The live revision that the plan was made at. */
  readonly base: number;
  /** What a person acknowledges. */
  readonly hash: string;
}

/** A compaction may remove the present revision while the plan reads it. */
const MAX_ATTEMPTS = 3;

/** Writes nothing. Plans at `acknowledgedBase`, or at the present if there is none or the members no longer have it. */
export async function planPutBack(
  way: PutBackWay,
  past: SourceAtMoment,
  live: LiveKeys,
  acknowledgedBase?: number,
): Promise<Planned> {
  for (let attempt = 1; ; attempt++) {
    try {
      const base = (attempt === 1 ? acknowledgedBase : undefined) ?? (await live.revision());
      const plan = await way.plan(past, live, base);
      const unknownQuota = acknowledgedBase === undefined && (await way.expectSpace?.(plan, live));
      const preview = unknownQuota ? { ...plan.preview, unknownQuota } : plan.preview;
      return { plan: { ...plan, preview }, base, hash: hashSteps(plan.steps) };
    } catch (error) {
      if (attempt === MAX_ATTEMPTS || !hasCode(error, 'ENGINE_REVISION_UNAVAILABLE')) throw toRefusal(error);
    }
  }
}

export interface WriteOptions {
  readonly signal: AbortSignal;
  readonly onProgress?: (done: number, total: number) => void;
  /** Called before the wait for the check. */
  readonly onWritten?: (written: Written) => void;
  /** How long clients and controllers get to react before the check. Default: 10 s. */
  readonly checkAfterMs?: number | undefined;
}

export interface Done {
  readonly written: Written;
  readonly checked: Checked;
}

export async function writePutBack(
  way: PutBackWay,
  { plan }: Planned,
  live: LiveKeys,
  { signal, onProgress = () => {}, onWritten, checkAfterMs = 10_000 }: WriteOptions,
): Promise<Done> {
  try {
    const written = await way.write(plan, live, onProgress);
    onWritten?.(written);
    if (written.count + written.alreadyThere === 0) return { written, checked: { goneAgain: [], changedByOthers: [] } };
    await sleep(checkAfterMs, undefined, { signal });
    return { written, checked: await checkAtPresent(way, plan, live, written) };
  } catch (error) {
    throw toRefusal(error);
  }
}

async function checkAtPresent(way: PutBackWay, plan: Plan, live: LiveKeys, written: Written): Promise<Checked> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await way.check(plan, live, written);
    } catch (error) {
      if (attempt === MAX_ATTEMPTS || !hasCode(error, 'ENGINE_REVISION_UNAVAILABLE')) throw error;
    }
  }
}

/** Values are left out: everyone who may read the restore sees the hash, and could try short values against it. */
function hashSteps(steps: readonly Step[]): string {
  const hash = createHash('sha256');
  for (const { key, sourceRevision, ifModRevision } of steps.toSorted((step, other) => (step.key < other.key ? -1 : 1)))
    hash.update(`${sourceRevision} ${ifModRevision} ${key.length} ${key}`, 'latin1');
  return hash.digest('hex').slice(0, 16);
}

const hasCode = (error: unknown, code: EngineErrorCode): error is EngineError =>
  error instanceof EngineError && error.code === code;

/** Some answers of the members stay the same until a person acts. */
function toRefusal(error: unknown): unknown {
  const options = { cause: error };
  if (hasCode(error, 'ENGINE_NOT_WRITABLE'))
    return new PutBackError('PUT_BACK_NOT_WRITABLE', `${error.message}. Then put back again`, options);
  if (!hasCode(error, 'ENGINE_FORBIDDEN')) return error;
  const advice = 'Use a certificate or a user that may read and write the selected keys';
  return new PutBackError('PUT_BACK_FORBIDDEN', `the members refuse us (${error.message}). ${advice}`, options);
}
