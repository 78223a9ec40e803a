/**
 * Writes the changes of a plan in transactions. Each change has its own condition, so a client's newer write wins, and
 * stops no other change.
 */
import type { UnknownQuota } from '../../../api/put-back-reasons.ts';
import { EngineError } from '../../../base/engine-error.ts';
import { runSideBySide } from '../../../base/side-by-side.ts';
import type { Found, KeyChange, LiveKeys } from '../../../engines/live-keys.ts';
import { formatSize } from '../../../operator/resources/words/units.ts';
import { PutBackError } from '../put-back-way.ts';
import type { PlannedChange } from './key-changes.ts';
import type { KeyState } from './key-state.ts';

/** Members take 127 nested transactions and 1.5 MiB by default. */
const batch = { keys: 100, bytes: 1024 * 1024 };
/** More would let the writes of clients wait behind ours. */
const underWay = 3;
/** The cluster's room is read again after this many bytes. */
const QUOTA_CHECK_BYTES = 4 * batch.bytes;

/** A request has each key three times: in its condition, its write and its read. */
const measureRequest = ({ key, to }: PlannedChange): number => 3 * key.length + (to?.bytes ?? 0);
/** With what the pages of a database leave unused. */
const measureStored = ({ key, to }: PlannedChange): number => 1.5 * (key.length + (to?.bytes ?? 0) + 64);

const total = (changes: readonly PlannedChange[], measure: (change: PlannedChange) => number): number =>
  changes.reduce((sum, change) => sum + measure(change), 0);

export const fitsOneTransaction = (changes: readonly PlannedChange[]): boolean =>
  changes.length <= 1 || (changes.length <= batch.keys && total(changes, measureRequest) <= batch.bytes);

export const expectSpaceFor = (changes: readonly PlannedChange[], live: LiveKeys): Promise<UnknownQuota | undefined> =>
  expectSpace(total(changes, measureStored), live);

/** A write beyond the quota raises an alarm, and then the members refuse the writes of all clients. */
async function expectSpace(bytes: number, live: LiveKeys): Promise<UnknownQuota | undefined> {
  if (bytes === 0) return undefined;
  const { freeBytes, usedBytes } = await live.readQuotaUsage();
  if (freeBytes === undefined) return { neededBytes: Math.ceil(bytes), usedBytes };
  if (freeBytes >= bytes) return undefined;
  throw new PutBackError(
    'PUT_BACK_NO_ROOM',
    `the keys need about ${formatSize(bytes)}, and the cluster has ${formatSize(freeBytes)} left below its quota. A full cluster refuses the writes of all clients. Raise the quota, or take a snapshot and compact the cluster. Then put back again`,
  );
}

export interface Tally {
  count: number;
  alreadyThere: number;
  lastRevision: number;
  /** A client has changed these keys since the plan. */
  readonly kept: PlannedChange[];
}

type Pending = KeyChange & { readonly planned: PlannedChange };

/** `source` has the values that the changes name. */
export async function writeChanges(
  changes: readonly PlannedChange[],
  source: KeyState,
  live: LiveKeys,
  onProgress: (done: number, total: number) => void,
): Promise<Tally> {
  const tally: Tally = { count: 0, alreadyThere: 0, lastRevision: 0, kept: [] };
  const oversized: PlannedChange[] = [];
  const isAtomic = fitsOneTransaction(changes);

  async function send(part: readonly Pending[]): Promise<void> {
    try {
      const { revision, found } = await live.change(part);
      tally.lastRevision = Math.max(tally.lastRevision, revision);
      for (const [at, entry] of part.entries()) note(tally, entry, found[at]!);
      onProgress(tally.count + tally.alreadyThere + tally.kept.length, changes.length);
    } catch (error) {
      if (!(error instanceof EngineError) || error.code !== 'ENGINE_TOO_LARGE') throw error;
      if (part.length === 1) return void oversized.push(part[0]!.planned);
      if (isAtomic) throw notAtomicError(part.length, error);
      await send(part.slice(0, part.length >> 1));
      await send(part.slice(part.length >> 1));
    }
  }

  const batches = withQuotaChecks(toBatches(withValues(changes, source)), total(changes, measureStored), live);
  await runSideBySide(batches, send, underWay);
  if (oversized.length > 0) throw oversizedError(oversized);
  return tally;
}

function note(tally: Tally, { value, planned }: Pending, found: Found): void {
  if (found.isWritten) return void tally.count++;
  const { instead } = found;
  const isThere = instead === undefined ? value === undefined : !instead.hasLease && value?.equals(instead.value);
  if (isThere) tally.alreadyThere++;
  else tally.kept.push(planned);
}

/** Deletions come last, so that an interrupted run has removed nothing before it brought something back. */
async function* withValues(changes: readonly PlannedChange[], source: KeyState): AsyncGenerator<Pending> {
  const toPending = (planned: PlannedChange, value?: Buffer): Pending => ({
    key: planned.key,
    value,
    ifModRevision: planned.from?.modRevision ?? 0,
    planned,
  });
  const puts = new Map<string, PlannedChange>();
  for (const change of changes) if (change.to !== undefined) puts.set(change.key, change);
  if (puts.size > 0) {
    const isWanted = (key: string, modRevision: number) => puts.get(key)?.to?.modRevision === modRevision;
    for await (const { key, value } of source.readValues(isWanted)) yield toPending(puts.get(key)!, value);
  }
  for (const change of changes) if (change.to === undefined) yield toPending(change);
}

async function* toBatches(all: AsyncIterable<Pending>): AsyncGenerator<readonly Pending[]> {
  let part = [] as Pending[];
  let bytes = 0;
  for await (const entry of all) {
    const size = measureRequest(entry.planned);
    if (part.length === batch.keys || (part.length > 0 && bytes + size > batch.bytes)) {
      yield part;
      [part, bytes] = [[], 0];
    }
    part.push(entry);
    bytes += size;
  }
  if (part.length > 0) yield part;
}

/**
 * Clients fill the cluster too. Asks for twice the next stretch, since members count a write a little later than they
 * answer it.
 */
async function* withQuotaChecks(
  batches: AsyncIterable<readonly Pending[]>,
  allBytes: number,
  live: LiveKeys,
): AsyncGenerator<readonly Pending[]> {
  let sent = 0;
  let askAt = 0;
  for await (const part of batches) {
    if (sent >= askAt) {
      await expectSpace(Math.min(allBytes - sent, 2 * QUOTA_CHECK_BYTES), live);
      askAt = sent + QUOTA_CHECK_BYTES;
    }
    for (const { planned } of part) sent += measureStored(planned);
    yield part;
  }
}

function notAtomicError(count: number, cause: EngineError): PutBackError {
  return new PutBackError(
    'PUT_BACK_TOO_LARGE',
    `the plan is one transaction with ${count} keys, and the members refuse it (${cause.message}). Select fewer keys, or raise the members' --max-txn-ops and --max-request-bytes`,
    { cause },
  );
}

/** Names no key, since the message gets into a status. */
function oversizedError(oversized: readonly PlannedChange[]): PutBackError {
  const largest = oversized.reduce((change, other) =>
    measureRequest(other) > measureRequest(change) ? other : change,
  );
  const which = oversized.length === 1 ? '1 key does' : `${oversized.length} keys do`;
  return new PutBackError(
    'PUT_BACK_VALUE_TOO_LARGE',
    `${which} not fit into one request, and all other keys are done. The largest value has ${largest.to?.bytes ?? 0} bytes: raftsman archive get lists the sizes. Raise the members' --max-request-bytes, and put back again`,
  );
}
