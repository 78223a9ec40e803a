/** Finds the archive of a cluster whose history contains a moment, and verifies it. */
import { tmpdir } from 'node:os';
import { piecesOf } from '../../archives/format/file.ts';
import type { Moment } from '../../archives/format/moment.ts';
import type { ArchiveResult } from '../../archives/job-result.ts';
import { findFacts } from '../../archives/moments/find-moment.ts';
import { tryPlans } from '../../archives/moments/try-plans.ts';
import { changeFor } from '../../archives/state/convert-state.ts';
import { type OpenedHistory, openHistory } from '../../archives/state/open-history.ts';
import type { MomentPlan } from '../../archives/state/plan-moment.ts';
import { toArchiveResult } from './archive-result.ts';
import { HeldState } from './held-state.ts';
import type { Work } from './job.ts';

export interface MomentWork extends Omit<Work, 'key'> {
  /** `namespace/cluster/`. */
  readonly prefix: string;
  /** The engine that the data are restored to. */
  readonly engine: string;
}

/** The result has revision, keys and hash of the moment, and not those of the whole archive. */
export async function findMomentInArchives(work: MomentWork, moment: Moment): Promise<ArchiveResult> {
  const { found, refusals } = await tryPlans(work, moment, (plan, wanted) => verifyPlan(work, plan, wanted));
  return { ...found, notes: [...(found.notes ?? []), ...refusals] };
}

async function verifyPlan(work: MomentWork, plan: MomentPlan, moment: Moment): Promise<ArchiveResult> {
  const { store, keys, engine, tracker, signal } = work;
  const onProgress = (bytes: number, totalBytes: number) => tracker.at('Verifying', bytes, totalBytes);
  const opened = await openHistory(store, plan, { keys, signal, restoreInto: engine, onProgress });
  try {
    const { history, times, summary, file } = opened;
    const ofArchive = toArchiveResult(plan.objects[0], summary);
    const ofMoment = await findFacts(history, times, moment, { folder: tmpdir(), signal });
    const held = new HeldState();
    held.onMeta(summary.meta);
    const stateBytes = await measureState(opened, work);
    return { ...ofArchive, ...(await held.facts(signal, file)), ...ofMoment, stateBytes };
  } finally {
    await opened.close();
  }
}

/** The size of the data as members will store them. */
async function measureState(
  { summary: { meta }, file }: OpenedHistory,
  { engine, signal }: MomentWork,
): Promise<number> {
  const change = changeFor(engine, meta);
  if (change === undefined) return meta.size;
  for await (const chunk of piecesOf(file)) {
    signal.throwIfAborted();
    await change.write(chunk);
  }
  return change.end();
}
