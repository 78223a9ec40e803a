/** Goes through the archives of a cluster that may have a moment, until one of them has it. */

import { cureWords } from '../../base/cure-words.ts';
import { BeforeFirstMoment, describeNearest, MissingChanges } from '../changes/nearest-moments.ts';
import { type Moment, momentMissing } from '../format/moment.ts';
import { ArchiveError } from '../format/types.ts';
import type { MomentPlan } from '../state/open-history.ts';
import { newestIsCold } from '../stores/cold-objects.ts';
import { isColdError, type Store, type StoreError } from '../stores/store.ts';
import { avoidDamaged } from './avoid-damaged.ts';
import {
  type ChosenHistory,
  chooseHistory,
  describeHistories,
  type HistoryHints,
  refuseBetween,
} from './choose-history.ts';
import { type ClusterPast, expectNoNewerCold, type PastOptions, readPast } from './cluster-past.ts';
import { readExaminedPast } from './examined-past.ts';
import { narrowMoment } from './find-moment.ts';
import { idOfFolder } from './histories.ts';
import { isBadArchive, isKeyError, MAX_READ } from './newest-first.ts';
import { planMoment } from './plan-moment.ts';
import type { Plans, SafePoint, Shortfall } from './plans.ts';

export interface ClusterArchives extends PastOptions, HistoryHints {
  readonly safe?: SafePoint | undefined;
  readonly store: Store;
  /** `namespace/cluster/`. */
  readonly prefix: string;
}

type Attempt<T> = (plan: MomentPlan, moment: Moment) => Promise<T>;

/**
 * `attempt` opens the history of a plan, and looks for the moment that it is given. If it finds that the archive is bad
 * or lacks the moment, the next plan is tried. `refusals` says why, for the plans before the one that served, and what
 * else is in doubt. `warnings`: the data may be wrong. Throws `ARCHIVE_MOMENT_MISSING` if none serves, and
 * `ARCHIVE_HISTORY_AMBIGUOUS` if the moment may be in two histories. Throws `STORE_KEY_COLD` if it needs a cold object.
 */
export async function tryPlans<T>(
  archives: ClusterArchives,
  moment: Moment,
  attempt: Attempt<T>,
): Promise<{ readonly found: T; readonly refusals: readonly string[]; readonly warnings: readonly string[] }> {
  const read = moment.kind === 'last' ? readExaminedPast : readPast;
  const past = await read(archives.store, archives.prefix, archives);
  try {
    return await tryHistories(past, archives, moment, attempt);
  } catch (error) {
    const { cold = [] } = past;
    if (!(error instanceof ArchiveError && error.code === 'ARCHIVE_MOMENT_MISSING')) throw error;
    // A snapshot that was skipped may have it. The search for a deletion has read them by itself.
    if (past.readWhole && moment.kind !== 'beforeDeletion')
      return tryPlans({ ...archives, focus: undefined }, moment, attempt);
    if (cold.length === 0) throw moment.kind === 'time' ? markTooEarly(error, past, archives, moment.time) : error;
    const { key } = cold.find(({ time }) => moment.kind !== 'time' || time <= moment.time) ?? cold.at(-1)!;
    throw momentMissing(
      `the moment may need objects in cold storage, such as "${key}": thaw them in the bucket, and try again. Without them, ${error.message}`,
    );
  }
}

/** Keeps the message, and lets the command line offer the first moment by itself. */
function markTooEarly(refusal: ArchiveError, { histories }: ClusterPast, { clusterId }: HistoryHints, time: number) {
  const snapshots = histories
    .filter(({ id }) => clusterId === undefined || id === clusterId.toLowerCase())
    .flatMap(({ id, snapshots }) =>
      snapshots.map((snapshot) => ({ ...snapshot, ...(histories.length > 1 && { history: id }) })),
    )
    .sort((a, b) => a.time - b.time);
  const [first] = snapshots;
  if (first === undefined || first.isDamaged || first.time <= time) return refusal;
  return new BeforeFirstMoment(refusal.message, time, first);
}

async function tryHistories<T>(past: ClusterPast, archives: ClusterArchives, moment: Moment, attempt: Attempt<T>) {
  const { store, prefix } = archives;
  const { histories } = past;
  if (histories.every(({ snapshots }) => snapshots.length === 0))
    throw momentMissing([`${store.location} has no archive of ${prefix.slice(0, -1)}`, ...past.notes].join('; '));
  const chosen = chooseHistory(histories, moment, archives);
  if (moment.kind === 'last' && archives.safe) await expectListed(past, archives.safe, archives.clusterId);
  const { history, revision } = chosen[0]!;
  // A restore has chosen that revision, but a cold snapshot may have what clients wrote afterwards.
  const afterRestore = past.cold?.find(({ time }) => revision !== undefined && time >= histories[0]!.first.time);
  if (afterRestore) throw newestIsCold(afterRestore.key);
  const wanted: Moment = revision === undefined ? moment : { kind: 'revision', revision };
  try {
    const tried = await tryInTurn(planEach(past, chosen, wanted, archives), wanted, (plan, narrowed) => {
      if (wanted.kind === 'last') expectNoNewerCold(past, plan, archives.clusterId);
      return avoidDamaged(past, plan, narrowed, (tried) => attempt(tried, narrowed));
    });
    const { found, notes, warnings } = tried.found;
    return { found, refusals: [...tried.refusals, ...notes], warnings };
  } catch (error) {
    const isMissing = error instanceof ArchiveError && error.code === 'ARCHIVE_MOMENT_MISSING';
    if (!isMissing || histories.length === 1 || chosen.length > 1) throw error;
    if (moment.kind === 'time' && moment.time < history.first.time && archives.clusterId === undefined)
      throw refuseBetween(histories, moment.time);
    // The revisions that it names may mean other data in another history.
    throw momentMissing(`in history ${history.id}, ${error.message}. ${describeHistories(histories)}`);
  }
}

/** Some servers end a list early, and say that it is whole. `last` would then give old data. */
async function expectListed(past: ClusterPast, safe: SafePoint, named: string | undefined): Promise<void> {
  const id = idOfFolder(safe.folder);
  if (named !== undefined && named.toLowerCase() !== id) return;
  const { snapshots: [base] = [], folder, origin } = past.histories.find((history) => history.id === id) ?? {};
  const reach = folder && (await past.reach(folder, base ?? folder.opening));
  const listed = reach?.beyond.at(-1)?.last ?? reach?.last ?? (base ?? origin)?.revision ?? 1;
  if (listed >= safe.revision) return;
  const older = base ? `name revision ${listed}` : `name another history with ${cureWords().historyField}`;
  throw momentMissing(
    `revision ${safe.revision} was archived in ${safe.folder}, but the store lists no change after revision ${listed} there. Objects were deleted, or the server ends its lists early. If the cluster still runs, take a snapshot. Otherwise, remove the delete markers in that folder, or ${older} for older data`,
  );
}

async function* planEach(
  past: ClusterPast,
  chosen: readonly ChosenHistory[],
  moment: Moment,
  { safe, clusterId }: ClusterArchives,
): Plans {
  let shortfall: Shortfall | undefined;
  for (const choice of chosen) {
    const { history, revision, passedOver } = choice;
    const notes = [...past.notes, ...(choice.notes ?? [])];
    if (revision !== undefined) notes.push(`a restore has given up all changes after revision ${revision}`);
    else if (passedOver) notes.push(`another cluster with this name has written later, in history ${passedOver}`);
    else if (clusterId === undefined && history !== past.histories[0])
      notes.push(`these data are of an earlier history of this cluster, ${history.id}`);
    const plans = planMoment(past, choice, moment, safe);
    let next = await plans.next();
    for (; next.done !== true; next = await plans.next())
      yield { ...next.value, notes: [...notes, ...(next.value.notes ?? [])] };
    shortfall = next.value;
  }
  return shortfall;
}

/** Whether another plan can still give this moment, and not an earlier one. */
function allowsNextPlan(error: unknown, { kind }: Moment): error is ArchiveError | StoreError {
  // For `last` and `beforeDeletion`, any other plan would end earlier, or find an earlier deletion.
  if (error instanceof MissingChanges || isKeyError(error)) return kind !== 'last' && kind !== 'beforeDeletion';
  return isColdError(error) ? kind !== 'beforeDeletion' : isBadArchive(error);
}

async function tryInTurn<T>(plans: Plans, moment: Moment, attempt: Attempt<T>) {
  const refusals: string[] = [];
  let wanted = moment;
  let missing: MissingChanges | undefined;
  let closed: unknown;
  let next = await plans.next();
  for (; next.done !== true; next = await plans.next()) {
    const plan = next.value;
    // It needs the same revision.
    if (missing !== undefined && plan.changes?.folder === missing.folder) continue;
    // Another snapshot alone has older data.
    if (closed !== undefined && moment.kind === 'last' && plan.changes === undefined) continue;
    try {
      return { found: await attempt(plan, wanted), refusals: [...refusals, ...(plan.notes ?? [])] };
    } catch (error) {
      if (!allowsNextPlan(error, moment)) throw error;
      if (isColdError(error) || isKeyError(error)) closed ??= error;
      if (error instanceof MissingChanges) missing = error;
      wanted = narrowMoment(wanted, error);
      // The result of a Job has little room, so the last one takes the place of the one before it.
      refusals[Math.min(refusals.length, MAX_READ - 1)] =
        error instanceof MissingChanges ? error.reason : `${plan.objects[0]}: ${error.message}`;
    }
  }
  if (closed !== undefined) throw closed;
  throw explainMissing(next.value, missing, refusals);
}

function explainMissing(
  shortfall: Shortfall | undefined,
  missing: MissingChanges | undefined,
  refusals: readonly string[],
): ArchiveError {
  if (shortfall?.reason === undefined && missing === undefined)
    return momentMissing(`${refusals.join('; ')}. ${cureWords().listBackups}`);
  const { reason = missing?.reason, before = missing?.before, after }: Shortfall = shortfall ?? {};
  const others = refusals.filter((refusal) => refusal !== reason);
  return momentMissing([`${reason}. ${describeNearest({ before, after })}`, ...others].join('; '));
}
