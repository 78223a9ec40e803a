/**
 * The operator's real trial of a store's encryption keys, and the check that retention waits for a key that may come
 * back.
 */
import { isTrue } from '../../../src/api/conditions.ts';
import { tryKeys } from '../../../src/archives/stores/key-trial.ts';
import { planKeyMarks, planKeyStatus } from '../../../src/operator/backups/store/key-marks.ts';
import { COPIED_BY, INTERIM, POLICY, TAKEN_AT } from '../../../src/operator/resources/labels.ts';
import type { ModelStore } from './model-store.ts';
import { type State, Violation } from './state.ts';

export async function tryStoreKeys(state: State, store: ModelStore): Promise<void> {
  const listOwn = () => state.snapshots.filter(({ spec }) => spec.storeName === store.name);
  const archives = listOwn().flatMap(({ status }) => status?.key ?? []);
  const held = async () => new Map([...store.secret].map(([id, { key }]) => [id, key]));
  const tried = { ...(await tryKeys(store.open(), archives, { place: '', held }, {})), version: '', archives };
  for (const { snapshot, status } of planKeyMarks(store.resource, listOwn(), tried, state.date)) {
    state.records.set(snapshot.metadata.name, { ...snapshot, status });
    state.tell(`${snapshot.metadata.name} ${status.lackingKeyId ? 'lacks its key' : 'opens again'}`);
  }
  for (const action of planKeyStatus(store.resource, listOwn(), tried, state.date))
    if (action.kind === 'status') store.resource = { ...store.resource, status: action.status };
}

/**
 * Call it when retention deletes a snapshot or a copy. One that the policy has taken because of a key counts as no
 * successor.
 */
export function checkNotEarly(state: State, name: string): void {
  const { policy, snapshots, records, replacedAt } = state;
  const { spec, status, metadata } = records.get(name)!;
  const archive = state.findStore(spec.storeName).objects.get(status?.key ?? '');
  const { retention } = (spec.copyOf && policy.spec.copies?.[0]) || policy.spec;
  // A documented limit: maxTotalSize and maxAgeDays override the rules.
  if (!archive?.lacksKey || metadata.annotations?.[INTERIM] || retention?.maxAgeDays || retention?.maxTotalSize) return;
  const timeOf = (one: (typeof snapshots)[number]) =>
    Date.parse(one.metadata.annotations?.[TAKEN_AT] ?? one.status?.completionTime ?? '');
  const successors = snapshots
    .filter((one) => one.metadata.labels?.[spec.copyOf ? COPIED_BY : POLICY] === policy.metadata.name)
    .filter((one) => isTrue(one.status?.conditions, 'Complete') && timeOf(one) >= timeOf(records.get(name)!))
    .filter((one) => one.metadata.name !== name && !replacedAt.has(timeOf(one)));
  if (successors.length < (retention?.last ?? 7))
    throw new Violation(`early: retention deletes ${name}, which lacks its key, after ${successors.length} newer ones`);
}
