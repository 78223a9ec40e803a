/** Archives that are damaged and keys that are deleted, and the check that a backup keeps those keys. */
import { findCondition, isTrue } from '../../../src/api/conditions.ts';
import { DAY_MS, HOUR_MS } from '../../../src/base/time-units.ts';
import { provenBad } from '../../../src/operator/backups/verification/verification-status.ts';
import { POLICY } from '../../../src/operator/resources/labels.ts';
import type { Accident } from './accidents.ts';
import { selectWithKeys } from './oracle.ts';
import { FULL_KEYS, type State, Violation } from './state.ts';

/** A verification finds the damage at once. The person comes when the accident ends. */
function damageArchive(state: State): Accident | undefined {
  const { home, chance } = state;
  const one = home.archives.at(chance.pick([0, -1, -1, -2]));
  const record = state.snapshots.find(({ status }) => status?.key === one?.key);
  if (!one || !record || one.isCold || one.lockedUntil > state.now || home.isAway) return undefined;
  home.objects.set(one.key, { ...one, isBroken: true });
  state.promised = selectWithKeys(state.promised, home.objects.values());
  const status = provenBad(record, 'ArchiveDamaged', 'its hash differs', state.date);
  state.records.set(record.metadata.name, { ...record, status });
  return { what: `${one.key} is damaged`, lastsMs: chance.pick([HOUR_MS, 30 * HOUR_MS]) };
}

function deleteKeys(state: State): Accident | undefined {
  if (state.isAsleep) return undefined;
  const isFull = state.keys === FULL_KEYS;
  state.keys = isFull ? state.chance.pick([0, FULL_KEYS / 4]) : FULL_KEYS;
  return { what: isFull ? `a client deletes all but ${state.keys} keys` : 'clients write the keys again' };
}

export const dataAccidents = [damageArchive, deleteKeys];

/** Call it when a policy's snapshot is saved. It finds the newest drop without the product's rule. */
export function noteCount(state: State, name: string): void {
  const { home, lastCounted = '', policy, keys, now } = state;
  const before = state.records.get(lastCounted);
  state.lastCounted = name;
  if (keys === FULL_KEYS) {
    state.drop &&= { ...state.drop, isBack: true };
    return;
  }
  const archive = home.archives.find(({ key }) => key === before?.status?.key);
  const isOwn = before?.metadata.labels?.[POLICY] === policy.metadata.name && !before.metadata.deletionTimestamp;
  if (archive && archive.keys !== FULL_KEYS) return;
  const isReadable = archive && !archive.isBroken && !archive.isCold;
  state.drop = isOwn && isReadable ? { name: lastCounted, policy: policy.metadata.name, time: now } : undefined;
}

function findOpenDrop({ drop, policy, now }: State): State['drop'] {
  return drop?.policy === policy.metadata.name && now < drop.time + 30 * DAY_MS ? drop : undefined;
}

/** Call it when retention deletes a snapshot or a copy. */
export function checkExpiry(state: State, name: string): void {
  const { spec, status } = state.records.get(name)!;
  const { retention } = (spec.copyOf && state.policy.spec.copies?.[0]) || state.policy.spec;
  // A documented limit: maxTotalSize and maxAgeDays override a hold.
  if (retention?.maxAgeDays || retention?.maxTotalSize || status?.keys === undefined) return;
  if (findOpenDrop(state)?.name === (spec.copyOf ?? name))
    throw new Violation(`held: retention deletes ${name}, the last snapshot before the keys were deleted`);
}

/** At the end of a day, the longest pause between two replacements has passed. */
export function checkReplaced({ home, policy, snapshots }: State): void {
  const { conditions, consecutiveFailures } = policy.status ?? {};
  if (consecutiveFailures || findCondition(conditions, 'Ready')?.reason !== 'Scheduled') return;
  const newest = snapshots.findLast(({ spec }) => spec.storeName === home.name);
  if (newest && !newest.metadata.deletionTimestamp && home.objects.get(newest.status?.key ?? '')?.isBroken)
    throw new Violation(`replaced: the newest snapshot, ${newest.metadata.name}, is damaged, and no other follows`);
}

export function checkHolds(state: State): void {
  const { policy, snapshots } = state;
  const [drop, isReported] = [findOpenDrop(state), isTrue(policy.status?.conditions, 'KeysDropped')];
  if (drop && !drop.isBack && !isReported) throw new Violation('held: the policy does not say that the keys are gone');
  if (drop?.isBack && state.keys === FULL_KEYS && isReported)
    throw new Violation('held: the policy says that keys are gone, which are back');
  const held = snapshots.filter(
    ({ metadata, spec }) =>
      spec.held && !metadata.deletionTimestamp && metadata.labels?.[POLICY] === policy.metadata.name,
  );
  if (held.length > 3) throw new Violation(`held: the policy holds ${held.length} snapshots`);
}
