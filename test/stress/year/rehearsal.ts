/**
 * A team has rehearsed with production's files, without the overlay. It writes into a copy of the store, as if it
 * cleaned up afterwards.
 */
import { timestamp } from '../../../src/api/timestamp.ts';
import { formatChangeKey } from '../../../src/archives/changes/change-keys.ts';
import { ArchiveError } from '../../../src/archives/format/types.ts';
import { chooseHistory, type HistoryHints } from '../../../src/archives/moments/choose-history.ts';
import { readPast } from '../../../src/archives/moments/cluster-past.ts';
import { HOUR_MS, MINUTE_MS } from '../../../src/base/time-units.ts';
import { describeHints } from '../../../src/operator/restores/source/source-jobs.ts';
import { planExpiry } from '../../../src/tools/changes/keeping/plan-keeping.ts';
import { clusterOf, restoreOf } from '../../operator/resources/objects.ts';
import type { Chance } from '../soak/random.ts';
import { ModelStore } from './model-store.ts';
import { BYTES, type State, Violation } from './state.ts';

const ID = 'beef';
const PREFIX = 'default/c/';
const FOLDER = `default.changes/c/${ID}/`;
const { signal } = new AbortController();

export async function rehearse(state: State, chance: Chance): Promise<void> {
  const { home, now, clusterId, createdAt, keepDays } = state;
  const began = now - chance.pick([2, 12, 30, 100]) * HOUR_MS;
  const own = home.archives.filter((one) => one.clusterId === clusterId && !one.isCold && !one.isBroken);
  const base = own.findLast(({ takenAt }) => takenAt < began);
  if (base === undefined) return;
  state.tell(`* a rehearsal has run since ${timestamp(new Date(began))}`);
  const shared = writeBeside(state, base.revision, began);
  const hasArchived = home.changes.some((one) => one.clusterId === clusterId && one.safeUntil > began + HOUR_MS);
  const hasContinued = hasArchived || own.some(({ takenAt }) => takenAt > began + HOUR_MS);
  if (hasContinued && (await chooseLast(shared, {})) !== undefined)
    throw new Violation('rehearsal: a new cluster gets a last moment, although production has continued');
  const [alone, beside] = [
    await chooseLast(copyStore(home), askAs(clusterId, createdAt)),
    await chooseLast(shared, askAs(clusterId, createdAt)),
  ];
  if (beside !== alone)
    throw new Violation(`rehearsal: production's last moment was in ${alone}, and is now in ${beside}`);
  if ((await chooseLast(shared, askAs(ID, timestamp(new Date(began))))) !== ID)
    throw new Violation('rehearsal: its last moment is not its own');
  const expired = planExpiry(
    { objects: shared.changes, troubles: new Map() },
    [],
    { keepDays, ownFolder: FOLDER },
    now,
  );
  if (hasArchived && expired.some(({ folder }) => folder !== FOLDER))
    throw new Violation("rehearsal: it deletes production's changes");
}

function copyStore({ name, objects }: ModelStore): ModelStore {
  const copy = new ModelStore(name);
  for (const one of objects.values()) copy.put(one);
  return copy;
}

/** The rehearsal has written last. */
function writeBeside({ home, now, keepDays }: State, restored: number, began: number): ModelStore {
  const shared = copyStore(home);
  const descent = { since: timestamp(new Date(began)), isRestored: true };
  for (const [at, time] of [began + MINUTE_MS, now + MINUTE_MS].entries()) {
    const [revision, random] = [restored + at + 1, `${ID}000${at}`];
    const written = { clusterId: ID, modifiedAt: new Date(time), lockedUntil: 0, sizeBytes: BYTES.write };
    shared.put({ ...written, key: `${PREFIX}rehearsal-${random}.snap`, revision, takenAt: time, descent });
    const name = { folder: FOLDER, first: revision, last: revision, safeUntil: time, random };
    if (keepDays) shared.put({ ...written, ...name, key: formatChangeKey(name) });
  }
  return shared;
}

/** What the operator tells the Job of a running cluster. */
function askAs(clusterId: string, creationTimestamp: string): HistoryHints {
  const restore = restoreOf({ moment: { clusterName: 'c', storeName: 's', last: true } });
  return describeHints({ restore, newestOf: clusterOf('c', {}, { clusterId }, { creationTimestamp }) });
}

/** The ID of the history. Undefined if the restore is refused. */
async function chooseLast(store: ModelStore, hints: HistoryHints): Promise<string | undefined> {
  const { histories } = await readPast(store.open(), PREFIX, { signal });
  try {
    return chooseHistory(histories, { kind: 'last' }, hints)[0]!.history.id;
  } catch (error) {
    if (error instanceof ArchiveError) return undefined;
    throw error;
  }
}
