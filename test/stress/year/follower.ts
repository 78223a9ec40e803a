/**
 * Stands in for the pod that archives changes. Its real plans decide what expires, what is copied and what is offered.
 */
import { MAX_GAPS } from '../../../src/api/changes.ts';
import { timestamp } from '../../../src/api/timestamp.ts';
import { formatChangeKey } from '../../../src/archives/changes/change-keys.ts';
import { DAY_MS } from '../../../src/base/time-units.ts';
import { pickFigures } from '../../../src/operator/changes/archived-figures.ts';
import { planStatus } from '../../../src/operator/changes/changes-status.ts';
import { limitMoments } from '../../../src/operator/resources/backups/restorable.ts';
import { assessFolder } from '../../../src/tools/changes/keeping/assess-folder.ts';
import { lockSmallUntil } from '../../../src/tools/changes/keeping/kept-store.ts';
import type { Base } from '../../../src/tools/changes/keeping/list-bases.ts';
import {
  type ClusterHoldings,
  findLastWrite,
  planCopies,
  planExpiry,
} from '../../../src/tools/changes/keeping/plan-keeping.ts';
import type { Changes, ModelStore } from './model-store.ts';
import { BYTES, type State } from './state.ts';

const nameFolder = ({ clusterId }: State) => `default.changes/c/${clusterId}/`;
const formatTime = (time: number) => timestamp(new Date(time));

const listBases = ({ archives }: ModelStore): Base[] =>
  archives
    .filter(({ damaged }) => !damaged)
    .map((one) => ({
      ...one,
      oldest: one.revision,
      writtenAt: one.modifiedAt.getTime(),
      opens: !one.isCold && !one.lacksKey,
    }));

const isReadable = ({ isCold, lacksKey }: Changes) => !isCold && !lacksKey;

const listHoldings = ({ changes }: ModelStore): ClusterHoldings => ({
  objects: changes,
  troubles: new Map(
    changes.filter((one) => !isReadable(one)).map(({ key, isCold }) => [key, isCold ? 'cold' : 'sealed']),
  ),
});

const stamp = ({ date, now }: State, lockDays: number | undefined) => ({
  modifiedAt: date,
  lockedUntil: lockSmallUntil(lockDays, now)?.getTime() ?? 0,
});

export function archiveChanges(state: State): void {
  const { home, followed, revision, clusterId, now, policy } = state;
  if (!state.keepDays || state.isAsleep) return;
  const name = {
    folder: nameFolder(state),
    first: followed + 1,
    last: revision,
    safeUntil: now,
    random: state.makeId(),
  };
  const object = { ...name, key: formatChangeKey(name), clusterId, sizeBytes: BYTES.write };
  if (!home.put({ ...object, ...stamp(state, policy.spec.lockDays) })) state.followed = revision;
}

export function keepChanges(state: State): void {
  const { home, far, keepDays, now, policy } = state;
  if (!keepDays || state.isAsleep || home.isAway) return;
  expire(state, home, policy.spec.lockDays);
  const [copy] = policy.spec.copies ?? [];
  if (!copy || far.isAway) return;
  for (const one of planCopies(listHoldings(home), { ...listHoldings(far), bases: listBases(far), keepDays }, now))
    if (isReadable(one as Changes)) far.put({ ...(one as Changes), ...stamp(state, copy.lockDays) });
  expire(state, far, copy.lockDays);
}

function expire(state: State, store: ModelStore, lockDays: number | undefined): void {
  const { keepDays, now } = state;
  const fullForMs = store.hasRoom(BYTES.write) ? undefined : now - findLastWrite(store.changes);
  const rules = { keepDays, lockDays, fullForMs, ownFolder: nameFolder(state) };
  const expired = planExpiry(listHoldings(store), listBases(store), rules, now);
  for (const { key } of expired) store.delete(key, now);
  if (expired.length > 0) state.tell(`changes ${expired[0]!.first} to ${expired.at(-1)!.last} expire in ${store.name}`);
}

/** Writes `status.changes` of the policy. */
export function reportChanges(state: State): void {
  const { home, keepDays, policy, now, clusterId } = state;
  if (!keepDays) return;
  const write = (status: 'True' | 'False' | 'Unknown', reason: string, facts: Parameters<typeof planStatus>[2]) => {
    const message = home.hasRoom(BYTES.write) ? reason : 'STORE_FULL';
    for (const action of planStatus(policy, { status, reason, message }, facts, state.date))
      if (action.kind === 'status') state.policy = { ...policy, status: action.status };
  };
  const folders = Map.groupBy(home.changes.filter(isReadable), ({ folder }) => folder);
  const newest = folders.get(nameFolder(state))?.at(-1);
  if (state.isAsleep || home.isAway || newest === undefined) {
    const own = state.snapshots.filter(({ spec }) => spec.storeName === home.name);
    const figures = limitMoments(pickFigures(policy.status?.changes), own);
    if (state.isAsleep) write('Unknown', 'ClusterHibernated', figures);
    else write('False', 'StoreAway', figures);
    return;
  }
  const bases = listBases(home).filter(({ opens }) => opens);
  const { anyMomentSince, gaps, needsSnapshotAfter } = assessFolder(
    newest.folder,
    folders,
    bases,
    now - keepDays * DAY_MS,
  );
  home.unseen.changes = false;
  const facts = {
    clusterId,
    archivedRevision: newest.last,
    safeUntil: formatTime(newest.safeUntil),
    atRiskSeconds: (now - newest.safeUntil) / 1000,
    anyMomentSince: anyMomentSince === undefined ? undefined : formatTime(anyMomentSince),
    gaps: gaps.length,
    lastGaps: gaps
      .slice(-MAX_GAPS)
      .map((gap) => ({ ...gap, from: formatTime(gap.from), until: formatTime(gap.until) })),
  };
  const isOutgrown = bases.every(({ revision }) => revision < state.burst);
  if (newest.safeUntil < now) write('False', 'StoreAway', facts);
  else if (needsSnapshotAfter !== undefined) write('False', 'NeedsSnapshot', { ...facts, needsSnapshotAfter });
  else write('True', 'Archiving', { ...facts, ...(isOutgrown && { wantsSnapshotFor: 'Size' }) });
}
