/**
 * The cluster is lost with its disks, and applied again with `spec.autoRestore`. The real plans decide which data it
 * gets.
 */

import { findCondition } from '../../../src/api/conditions.ts';
import { ArchiveError } from '../../../src/archives/format/types.ts';
import { findBackups } from '../../../src/archives/moments/find-backups.ts';
import { tryPlans } from '../../../src/archives/moments/try-plans.ts';
import { StoreError } from '../../../src/archives/stores/store.ts';
import { MINUTE_MS } from '../../../src/base/time-units.ts';
import { Rebuild } from '../../operator/rebuild/rebuild.ts';
import { storeOf } from '../../operator/resources/objects.ts';
import { type Accident, restore } from './accidents.ts';
import { type Archive, ModelStore } from './model-store.ts';
import { selectRestorable } from './oracle.ts';
import { type State, Violation } from './state.ts';

type Start =
  | { readonly kind: 'empty' }
  | { readonly kind: 'waits'; readonly why: string }
  | { readonly kind: 'restored'; readonly revision: number };

const PREFIX = 'default/c/';
/** The manual promises a restore after six minutes of silence. */
const QUIET_MS = 6 * MINUTE_MS + 1000;
const { signal } = new AbortController();

/** Where the cluster waits, a person chooses its data at once. */
export async function applyAgain(state: State): Promise<Accident | undefined> {
  if (state.isAsleep) return undefined;
  const named = state.policy.spec.copies ? state.stores : [state.home];
  // The day decides, so that no chance is drawn.
  const mishap = (['none', 'moved', 'emptied', 'typo'] as const)[state.home.isAway ? 0 : state.date.getUTCDate() % 4];
  if (mishap === 'typo') await checkTypo(state, named);
  const fed = mishap === 'emptied' ? [new ModelStore(state.home.name), ...named.slice(1)] : named;
  const stores = mishap === 'moved' ? [leaveBehind(state), ...fed] : fed;
  const start = await planStart(state, stores);
  state.tell(`* the cluster is lost, and applied again (mishap: ${mishap}): ${JSON.stringify(start)}`);
  checkStart(state, stores, start);
  state.createdAt = state.time;
  return restore(state);
}

/** Plans again until the Jobs that it orders have answered. */
async function planStart(state: State, stores: readonly ModelStore[]): Promise<Start> {
  const later = new Date(state.now + QUIET_MS);
  const rebuild = new Rebuild({ storeName: stores[0]!.name }, [state.policy], state.time);
  rebuild.stores = stores.map(({ resource }) => resource);
  const ask = (name: string) => findBackups(stores.find((one) => one.name === name)!.open(), PREFIX, { signal });
  const { firstStart, conditions } = await rebuild.settle(later, ask);
  if (!firstStart) return { kind: 'waits', why: findCondition(conditions, 'Progressing')!.message };
  const { taken } = firstStart;
  return taken ? restoreLast(stores.find(({ name }) => name === taken.storeName)!) : { kind: 'empty' };
}

/** The policy has moved on, and `spec.autoRestore` still names the store that has only the oldest archive. */
function leaveBehind({ home }: State): ModelStore {
  const old = new ModelStore('old');
  for (const one of home.archives.slice(0, 1)) old.put(one);
  return old;
}

/** The files have a wrong prefix, which a person corrects once the cluster serves. */
async function checkTypo(state: State, stores: readonly ModelStore[]): Promise<void> {
  const later = new Date(state.now + QUIET_MS);
  const rebuild = new Rebuild({ storeName: state.home.name }, [state.policy], state.time);
  rebuild.stores = stores.map(({ name }) => storeOf(name, true, { s3: { bucket: 'typo' } }));
  await rebuild.settle(later, () => ({ kind: 'None' }));
  rebuild.start();
  rebuild.stores = stores.map(({ resource }) => resource);
  const { firstStart } = await rebuild.settle(later, (name) =>
    findBackups(state.findStore(name).open(), PREFIX, { signal }),
  );
  const newest = Math.max(...stores.map((one) => (one.isAway ? 0 : findNewest(one))));
  if (newest > 1 && firstStart?.missed === undefined)
    throw new Violation(
      `applied again: after a typo it stays empty and says nothing, and a store has revision ${newest}`,
    );
}

async function restoreLast(home: ModelStore): Promise<Start> {
  const archives = { store: home.open(), prefix: PREFIX, signal };
  try {
    const { found } = await tryPlans(archives, { kind: 'last', noOlder: true }, async ({ objects: [key], changes }) => {
      const base = home.read(key) as Archive;
      const write = { clusterId: base.clusterId, revision: changes?.until ?? base.revision, time: 0 };
      const needed = (changes?.objects ?? []).filter(({ first, last }) => first <= last && first <= write.revision);
      if (selectRestorable([write], [base, ...needed.map((one) => home.read(one.key))]).size === 0)
        throw new Violation(`applied again: the plan does not lead to revision ${write.revision}`);
      return write.revision;
    });
    return { kind: 'restored', revision: found };
  } catch (error) {
    if (error instanceof ArchiveError || error instanceof StoreError) return { kind: 'waits', why: error.message };
    throw error;
  }
}

/** Revisions grow across all histories of a year. */
const findNewest = ({ archives, changes }: ModelStore): number =>
  Math.max(
    0,
    ...archives.map(({ revision }) => revision),
    ...changes.flatMap(({ first, last }) => (first <= last ? last : [])),
  );

function checkStart({ far, writes }: State, stores: readonly ModelStore[], start: Start): void {
  const isAnyAway = stores.some(({ isAway }) => isAway);
  // A silent copy does not hold up a restore from the policy's own store.
  const counted = stores.filter((one) => one !== far || !far.isAway);
  const newest = Math.max(...counted.map(findNewest));
  if (start.kind === 'empty' && (isAnyAway || newest > 1))
    throw new Violation(`applied again: it starts empty, and the store has revision ${newest}`);
  if (start.kind === 'restored' && counted.some(({ isAway }) => isAway))
    throw new Violation('applied again: it restores, although its policy’s store is silent');
  // A documented limit: without its records, the operator cannot tell that a list has ended early.
  if (stores.some(({ archives, listLimit }) => archives.length > listLimit)) return;
  if (start.kind === 'restored' && start.revision !== newest)
    throw new Violation(`applied again: it has revision ${start.revision}, and the store has ${newest}`);
  const last = writes.filter(({ revision }) => revision === newest);
  const restores = counted.some(({ objects }) => selectRestorable(last, [...objects.values()]).size > 0);
  if (start.kind === 'waits' && restores && !counted.some(({ isAway }) => isAway))
    throw new Violation(`applied again: revision ${newest} restores, but the cluster waits: ${start.why}`);
}
