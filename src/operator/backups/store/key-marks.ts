/** Records which archives no encryption key opens: on their RaftSnapshots, and with the cure on their store. */

import { findCondition, setCondition } from '../../../api/conditions.ts';
import { DECRYPTS, type RaftSnapshot } from '../../../api/snapshot.ts';
import { MAX_KEY_ENTRIES, type RaftSnapshotStore, type RaftSnapshotStoreStatus } from '../../../api/store.ts';
import type { Live } from '../../../kube/objects.ts';
import { describeStoreCommand, namedAs } from '../../health/cluster-state.ts';
import { describeLackingKeys } from '../../health/lacking-keys.ts';
import { judgeArchive, KEY_REASONS, newestFirst } from '../../resources/backups/restorable.ts';
import { note, warning } from '../../runtime/event-words.ts';
import { same } from '../../runtime/manifests.ts';
import type { Mark } from './archive-marks.ts';
import type { StoreAction, TriedKeys } from './store-plan.ts';

const isYounger = ({ metadata }: RaftSnapshotStore, { status }: RaftSnapshot): boolean =>
  (metadata.creationTimestamp ?? '') > (status?.startTime ?? '');

/** Empty while nothing changes. `snapshots`: those of this store. */
export function planKeyMarks(
  store: RaftSnapshotStore,
  snapshots: readonly Live<RaftSnapshot>[],
  { archives, results, entries = [] }: TriedKeys,
  now: Date,
): Mark[] {
  const found = new Map(archives.map((key, at) => [key, results[at]]));
  const resultOf = ({ status }: RaftSnapshot) => found.get(status?.key ?? '');
  // The mark on the newest starts another snapshot, and retention must know of all others when that is complete.
  const oldestFirst = snapshots.filter(judgeArchive).sort((a, b) => newestFirst(b, a));
  const newest = new Map(oldestFirst.map((snapshot) => [snapshot.spec.clusterName, snapshot]));
  const judge = (snapshot: RaftSnapshot, id: string) => {
    if (entries.includes(id)) return KEY_REASONS.replaced;
    // No operator had said that this entry must stay, so a user may have removed it on purpose.
    // A store that was created again has no `triedKeys` either, but it is younger than the archive.
    const isUpgraded = !store.status?.triedKeys && !isYounger(store, snapshot);
    const isFirst = isUpgraded && resultOf(newest.get(snapshot.spec.clusterName)!) === true;
    const wasEarlier = findCondition(snapshot.status?.conditions, DECRYPTS)?.reason === KEY_REASONS.removedEarlier;
    return isFirst || wasEarlier ? KEY_REASONS.removedEarlier : KEY_REASONS.removed;
  };
  return oldestFirst.flatMap((snapshot): Mark[] => {
    const [result, { lackingKeyId, conditions = [], ...rest } = {}] = [resultOf(snapshot), snapshot.status];
    if (result === true) {
      const others = conditions.filter(({ type }) => type !== DECRYPTS);
      return others.length === conditions.length ? [] : [{ snapshot, status: { ...rest, conditions: others } }];
    }
    // A cold or refused read proves nothing.
    if (typeof result !== 'string') return [];
    const message = `no entry of its store's Secret opens the archive, which needs the encryption key "${result}"`;
    const condition = { type: DECRYPTS, status: 'False', reason: judge(snapshot, result), message } as const;
    const marked = setCondition(conditions, { ...condition, observedGeneration: snapshot.metadata.generation }, now);
    if (marked === conditions && lackingKeyId === result) return [];
    return [{ snapshot, status: { ...rest, lackingKeyId: result, conditions: [...marked] } }];
  });
}

function describeTrial({ version, entries, untilTime }: TriedKeys, recorded: RaftSnapshotStoreStatus['triedKeys']) {
  const times = [untilTime, recorded?.version === version ? recorded.untilTime : undefined];
  return { version, entries: entries?.slice(0, MAX_KEY_ENTRIES), untilTime: times.filter(Boolean).sort().at(-1) };
}

/** Call it once the marks are written. `tried`: absent if there is no result for the present keys. */
export function planKeyStatus(
  store: RaftSnapshotStore,
  snapshots: readonly RaftSnapshot[],
  tried: TriedKeys | undefined,
  now: Date,
): StoreAction[] {
  const { triedKeys: recorded, ...rest } = store.status ?? {};
  const triedKeys = tried ? describeTrial(tried, recorded) : recorded;
  const lack = describeLackingKeys({ ...store, status: { ...rest, triedKeys } }, snapshots, now.getTime());
  const before = findCondition(rest.conditions, DECRYPTS);
  const message = lack?.steps.reduce((text, step) => `${text}\n${step.words}\n  ${step.command}`, lack.message) ?? '';
  const condition = {
    type: DECRYPTS,
    status: 'False',
    message,
    observedGeneration: store.metadata.generation,
  } as const;
  const conditions = lack
    ? [...setCondition(rest.conditions, { ...condition, reason: lack.reason }, now)]
    : rest.conditions?.filter((condition) => condition !== before);
  const status: RaftSnapshotStoreStatus = { ...rest, triedKeys, conditions };
  if (same(status, store.status ?? {})) return [];
  const actions: StoreAction[] = [{ kind: 'status', status }];
  if (lack && before?.reason !== lack.reason) {
    const tell = lack.reason === KEY_REASONS.removedEarlier ? note : warning;
    const text = `${lack.message} For the cure: ${describeStoreCommand(namedAs(store))}`;
    actions.push({ kind: 'event', event: tell(lack.reason, 'CheckStore', text) });
  }
  return actions;
}
