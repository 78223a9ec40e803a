/**
 * Finds the keys that are gone after some deletions, and the revision from which a put-back brings most of them back.
 * It needs no times.
 */
import { runYielding } from '../../../archives/state/digest/digest-file.ts';
import type { ChangeHistory } from '../../../archives/state/state-history.ts';

/** The deletions that count: those of keys with this prefix, in these revisions. */
export interface Deletions {
  readonly prefix: string;
  readonly from: number;
  readonly to: number;
}

/** The last value of a key. Keys are bytes as latin1. */
export interface LostKey {
  readonly key: string;
  readonly created: number;
  /** The first and the last revision that have this value. */
  readonly first: number;
  readonly last: number;
}

export interface Loss {
  readonly revision: number;
  /** The lost keys that this revision has with their last values, and with older ones. */
  readonly current: readonly LostKey[];
  readonly older: readonly LostKey[];
  readonly lacking: readonly LostKey[];
}

const hasLease = ({ lease }: { readonly lease: string | number | bigint }): boolean => BigInt(lease) !== 0n;

/** Undefined if no key is lost. Keys with a lease expire by design, and keys that exist again are not lost. */
export async function findLoss(
  history: ChangeHistory,
  deletions: Deletions,
  signal?: AbortSignal,
): Promise<Loss | undefined> {
  const lost = await listLostKeys(history, deletions, signal);
  if (lost.length === 0) return undefined;
  const revision = findBestRevision(lost);
  const isCurrent = ({ first, last }: LostKey) => first <= revision && revision <= last;
  const others = lost.filter((key) => !isCurrent(key));
  const present = await selectPresent(history, new Set(others.map(({ key }) => key)), revision, signal);
  return {
    revision,
    current: lost.filter(isCurrent),
    older: others.filter(({ key }) => present.has(key)),
    lacking: others.filter(({ key }) => !present.has(key)),
  };
}

async function listLostKeys(history: ChangeHistory, { prefix, from, to }: Deletions, signal?: AbortSignal) {
  const beginning = Buffer.from(prefix).toString('latin1');
  // Undefined: the key has a lease. `last` is infinite while the key exists.
  const values = new Map<string, LostKey | undefined>();
  const findDeleted = history.changes((buffer, { keyAt, keyEnd }, revision, isDeletion) => {
    if (!isDeletion || revision < from || revision > to) return;
    const key = buffer.toString('latin1', keyAt, keyEnd);
    if (key.startsWith(beginning)) values.set(key, undefined);
  });
  await runYielding(findDeleted, signal);
  const followValues = history.changes((buffer, record, revision, isDeletion) => {
    const key = buffer.toString('latin1', record.keyAt, record.keyEnd);
    if (!values.has(key)) return;
    const value = values.get(key);
    if (isDeletion) values.set(key, value && { ...value, last: revision - 1 });
    else if (hasLease(record)) values.set(key, undefined);
    else {
      const first = Math.max(revision, history.oldest);
      values.set(key, { key, created: record.createRevision, first, last: Number.POSITIVE_INFINITY });
    }
  });
  await runYielding(followValues, signal);
  return [...values.values()].filter((value): value is LostKey => Number.isFinite(value?.last));
}

/**
 * The revision at which most keys have their last values. Among equals, the one whose keys have lived longest: a
 * queue's keys do not.
 */
function findBestRevision(lost: readonly LostKey[]): number {
  const byFirst = lost.toSorted((a, b) => a.first - b.first);
  const measureLife = ({ created, last }: LostKey) => last - created;
  const present = { count: 0, life: 0 };
  let best = { revision: 0, ...present };
  let begun = 0;
  for (const ending of lost.toSorted((a, b) => a.last - b.last)) {
    for (; begun < byFirst.length && byFirst[begun]!.first <= ending.last; begun++) {
      present.count++;
      present.life += measureLife(byFirst[begun]!);
    }
    if ((present.count - best.count || present.life - best.life) >= 0) best = { revision: ending.last, ...present };
    present.count--;
    present.life -= measureLife(ending);
  }
  return best.revision;
}

/** Those of `keys` that a put-back of this revision would write. */
async function selectPresent(history: ChangeHistory, keys: ReadonlySet<string>, at: number, signal?: AbortSignal) {
  const present = new Set<string>();
  if (keys.size === 0) return present;
  const changes = history.changes((buffer, record, revision, isDeletion) => {
    if (revision > at) return;
    const key = buffer.toString('latin1', record.keyAt, record.keyEnd);
    if (isDeletion || hasLease(record)) present.delete(key);
    else if (keys.has(key)) present.add(key);
  });
  await runYielding(changes, signal);
  return present;
}

/**
 * How many keys without a lease, of those that existed at `revision`, are left at the later revision where the history
 * begins.
 */
export async function countSurvivors(history: ChangeHistory, revision: number, signal?: AbortSignal): Promise<number> {
  let count = 0;
  const changes = history.changes((_, record, changedAt, isDeletion) => {
    if (changedAt <= history.oldest && !isDeletion && record.createRevision <= revision && !hasLease(record)) count++;
  });
  await runYielding(changes, signal);
  return count;
}
