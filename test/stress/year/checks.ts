/** What must hold at the end of each day. The message of a violation begins with the name of its check. */

import { isTrue } from '../../../src/api/conditions.ts';
import { DAY_MS } from '../../../src/base/time-units.ts';
import { MAX_MISSING } from '../../../src/operator/schedule/retention.ts';
import { LONGEST_DAYS } from './accidents.ts';
import { checkHolds, checkReplaced } from './lost-data.ts';
import type { ModelStore } from './model-store.ts';
import { show } from './operator.ts';
import { selectRestorable, selectWithKeys, type Write } from './oracle.ts';
import { BY_HAND } from './person.ts';
import { isPlanned } from './planned-restore.ts';
import { checkKeysTold } from './replaced-keys.ts';
import { checkRecords } from './rewinds.ts';
import { type State, Violation } from './state.ts';

type Shown = ReturnType<typeof show>;

/** `isCalm`: no accident has lasted or begun since the person came. */
export async function checkDay(state: State, isCalm: boolean): Promise<void> {
  const shown = show(state);
  const contradiction = shown.findContradiction();
  if (contradiction) throw new Violation(`screens: ${contradiction}`);
  checkRecords(state);
  checkOfferedSnapshots(state, shown);
  await checkOfferedMoments(state, shown);
  checkKept(state);
  checkHolds(state);
  checkReplaced(state);
  checkKeysTold(state);
  if (isCalm) checkRecovered(state, shown);
  for (const store of state.stores) checkBounded(state, store);
}

const describe = ({ revision, time }: Write) => `revision ${revision} of ${new Date(time).toISOString()}`;
const findLost = (writes: readonly Write[], { objects }: ModelStore, select = selectRestorable) => {
  const restorable = select(writes, objects.values());
  return writes.find((one) => !restorable.has(one));
};

function checkOfferedSnapshots(state: State, shown: Shown): void {
  if (state.stores.some(({ unseen }) => unseen.archives)) return;
  const readable = state.snapshots.filter(({ spec, status }) =>
    state
      .findStore(spec.storeName)
      .archives.some(({ key, isCold, isBroken, lacksKey }) => key === status?.key && !isCold && !isBroken && !lacksKey),
  );
  for (const { name, restoreCommand, restoresFrom = [], archive } of shown.snapshots) {
    const sources = readable.filter(({ metadata, spec }) => metadata.name === name || spec.copyOf === name);
    const isOffered = restoreCommand !== undefined || name === shown.status.lastSnapshot?.name;
    if (
      (isOffered && sources.length === 0) ||
      restoresFrom.some((store) => !sources.some(({ spec }) => spec.storeName === store))
    )
      throw new Violation(`offered: snapshot ${name} has no archive`);
    if (archive === 'Missing' && sources.some(({ metadata }) => metadata.name === name))
      throw new Violation(`offered: the archive of ${name} exists, but is called missing`);
  }
  if (readable.length === 0 && (shown.state === 'Healthy' || isTrue(shown.status.conditions, 'BackedUp')))
    throw new Violation('offered: the cluster counts as backed up without any archive');
}

async function checkOfferedMoments({ home, writes, policy, chance }: State, { changes }: Shown): Promise<void> {
  // A documented limit: deleted changes go unnoticed while archiving is paused.
  if (home.unseen.archives || home.unseen.changes || changes?.anyMomentSince === undefined) return;
  const { anyMomentSince, safeUntil = '', gaps, needsSnapshot } = changes;
  const [since, until] = [Date.parse(anyMomentSince), Date.parse(needsSnapshot ? (gaps[0]?.from ?? '') : safeUntil)];
  const offered = writes
    .filter(({ time, clusterId }) => time >= since && time <= until && clusterId === policy.status?.changes?.clusterId)
    .filter(({ revision }) => !gaps.some((gap) => revision > gap.afterRevision && revision < gap.nextRevision));
  const lost = findLost(offered, home);
  if (lost) throw new Violation(`offered: ${describe(lost)} does not restore: ${JSON.stringify(changes)}`);
  if (offered.length === 0) return;
  const [write, by] = [chance.pick(offered), chance.pick(['revision', 'time'] as const)];
  if (!(await isPlanned(home, write, by))) throw new Violation(`offered: no plan by ${by} leads to ${describe(write)}`);
}

/** A reported gap excuses only moments that never reached the store. One that retention has caused does not. */
function checkKept(state: State): void {
  const { home, keepDays, policy, now } = state;
  const { maxAgeDays = Number.POSITIVE_INFINITY, maxTotalSize } = policy.spec.retention;
  // A documented limit: maxTotalSize and maxAgeDays override moments.
  if (maxTotalSize !== undefined) return;
  const isKept = ({ time }: Write) => time > now - keepDays * DAY_MS;
  const lost = findLost([...state.promised].filter(isKept), home, selectWithKeys);
  if (lost) throw new Violation(`kept: ${describe(lost)} is within keepDays, and no longer restores`);
  const young = home.archives.filter(({ takenAt }) => takenAt > now - (maxAgeDays - 1) * DAY_MS);
  state.promised = selectWithKeys(state.writes.filter(isKept), [...young, ...home.changes]);
}

function checkRecovered(state: State, shown: Shown): void {
  const { home, far, lastDue, policy, keepDays } = state;
  const says = `HEALTH is ${shown.state}: ${shown.troubles.map(({ title, message }) => `${title} (${message})`).join('; ')}`;
  if (shown.state !== 'Healthy') throw new Violation(`recovered: no step has helped. ${says}`);
  // Times before the policy existed were never due.
  const due = lastDue > Date.parse(policy.metadata.creationTimestamp) ? lastDue : 0;
  if (
    ![...home.archives, ...far.archives].some(
      ({ takenAt, isCold, isBroken, lacksKey }) => takenAt >= due && !isCold && !isBroken && !lacksKey,
    )
  )
    throw new Violation(`recovered: no archive is as new as the schedule asks. ${says}`);
  if (keepDays && findLost(state.writes.slice(-1), home))
    throw new Violation(`recovered: the last moment does not restore. ${says}`);
}

/** The bounds are generous, but do not grow with time. */
function checkBounded(state: State, store: ModelStore): void {
  const { policy, keepDays, periodDays } = state;
  const { retention, lockDays = 0 } = (store === state.far && policy.spec.copies?.[0]) || policy.spec;
  const { last = 7, daily = 0, weekly = 0, monthly = 0 } = retention ?? {};
  // Twice: the snapshots of a renamed policy stay for a while, and so do cold ones.
  const maxArchives = 2 * (2 * last + daily + weekly + monthly + keepDays + lockDays / Math.min(1, periodDays) + 8);
  const records = state.snapshots.filter(({ spec }) => spec.storeName === store.name);
  const byHand = records.filter(({ metadata }) => metadata.name.startsWith(BY_HAND)).length;
  const missing = records.filter(({ status }) => status?.key && !store.objects.has(status.key)).length;
  const days = new Set(store.changes.map(({ safeUntil }) => Math.floor(safeUntil / DAY_MS))).size;
  const keys = new Set([...records.map(({ status }) => status?.key), ...state.left]);
  const counts = [
    ['archives without a record', store.archives.filter(({ key }) => !keys.has(key) && !state.kept.has(key)).length, 0],
    // A documented limit: a policy keeps further records of missing archives.
    ['records', records.length - byHand - Math.min(missing, MAX_MISSING), maxArchives],
    // Twice: the changes of an earlier history expire together.
    ['days of changes', days, 2 * (keepDays + 2 + periodDays) + LONGEST_DAYS],
  ] as const;
  for (const [what, count, max] of counts)
    if (count > max) throw new Violation(`bounded: store ${store.name} has ${count} ${what}, more than ${max}`);
}
