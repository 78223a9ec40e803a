/**
 * Finds out how a server behaves, with every kind of request that a save makes. Some servers are only nearly S3, and
 * say nothing of it. Locks are not tried, since a locked object could not be removed.
 */
import { addAbortListener } from 'node:events';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import type { StoreTrial } from '../../api/store.ts';
import { expectStored } from './expect-stored.ts';
import { isUnanswered, type Store, StoreError, type StoreErrorCode } from './store.ts';

export type TrialResult = Omit<StoreTrial, 'id'>;

interface Trial {
  readonly store: Store;
  /** What the keys of its objects begin with. */
  readonly prefix: string;
  readonly signal: AbortSignal;
}

const CONTENT = 'Raftsman tests how this server behaves. You may delete this object.';
const RANGE = { start: 9, end: 13 } as const;
/** One byte more than a part of any store. A whole part also finds a proxy that limits the size of requests. */
const LARGE_BYTES = 8 * 1024 * 1024 + 1;
/** For removing objects after the trial's own time is over. */
const LATE_TIDY_MS = 2_000;

/**
 * Writes below `namespace`, since rights can be limited to it. The same `id` gives the same keys, so a trial removes
 * what a broken one has left. Undefined if the server was away, which says nothing about its behaviour.
 */
export async function tryStore(
  store: Store,
  namespace: string,
  id: string,
  signal: AbortSignal,
): Promise<TrialResult | undefined> {
  try {
    return await runTrial({ store, prefix: `${namespace}/raftsman-trial-${id}-`, signal });
  } catch (error) {
    return isUnanswered(error) ? undefined : describe(error);
  }
}

async function runTrial(trial: Trial): Promise<TrialResult> {
  const unread = await readMissing(trial).catch(failSaves);
  if (unread) return unread;
  // Credentials that may not delete must not write, or the objects would stay.
  await remove(trial, 'a', 'b', 'large');
  let small: TrialResult;
  let isRemoved: boolean;
  try {
    small = (await saveSmall(trial).catch(failSaves)) ?? (await observe(trial).catch(describeAnswered));
  } finally {
    isRemoved = await tidy(trial, 'a', 'b');
  }
  if (small.fault || !isRemoved) return small;
  return { ...small, ...(trial.store.keepsVersions && { keepsVersions: true }), ...(await tryLargeInTurn(trial)) };
}

/** A save first looks for the archive of an earlier pod. It needs no right to read. */
async function readMissing({ store, prefix, signal }: Trial): Promise<undefined> {
  const key = `${prefix}missing`;
  await store.head(key, { signal }).catch(allow('STORE_ACCESS_DENIED'));
  await store.get(key, { signal }).catch(allow('STORE_KEY_MISSING', 'STORE_ACCESS_DENIED'));
}

/** An archive must be new, and the facts beside it need not be. */
async function saveSmall(trial: Trial): Promise<undefined> {
  await save(trial, 'a', CONTENT.length, false);
  await save(trial, 'b', CONTENT.length, true);
}

async function save({ store, prefix, signal }: Trial, name: string, sizeBytes: number, isNew: boolean): Promise<void> {
  const key = prefix + name;
  const put = await store.put(key, Readable.from(repeatContent(sizeBytes)), { isNew, signal });
  await expectStored({ store, key, signal }, put, sizeBytes);
}

function* repeatContent(sizeBytes: number): Generator<Uint8Array> {
  const chunk = Buffer.from(CONTENT.repeat(1000));
  for (let left = sizeBytes; left > 0; left -= chunk.length) yield chunk.subarray(0, left);
}

async function observe(trial: Trial): Promise<TrialResult> {
  const { store, prefix, signal } = trial;
  const first = `${prefix}a`;
  const second = `${prefix}b`;
  const list = (after?: string) =>
    Readable.from(store.list(prefix, { after, signal }))
      .map(({ key }) => key)
      .toArray();
  const read = async (range?: typeof RANGE) => text((await store.get(first, { range, signal })).chunks);
  const [all, later, range] = await Promise.all([
    list(),
    list(first),
    read(RANGE).catch(allow('STORE_ANSWER_INVALID')),
    read(),
  ]);
  const isReplaced = await save(trial, 'b', CONTENT.length, true).then(() => true, allow('STORE_KEY_TAKEN'));
  return {
    lists: all.includes(first) && all.includes(second) && later.includes(second),
    ranges: range === CONTENT.slice(RANGE.start, RANGE.end + 1),
    writeOnce: !isReplaced,
  };
}

/** The operator tries many stores at once, and has no memory for a part of each. */
let largeUnderWay: Promise<unknown> | undefined;

async function tryLargeInTurn(trial: Trial): Promise<TrialResult> {
  const hasWaited = largeUnderWay !== undefined;
  while (largeUnderWay) await untilAborted(largeUnderWay, trial.signal);
  const { promise, resolve } = Promise.withResolvers<void>();
  largeUnderWay = promise;
  try {
    const saved = save(trial, 'large', LARGE_BYTES, true);
    // An aborted upload still asks the server to drop its parts, and a silent server would hold up the whole check.
    await untilAborted(saved, trial.signal);
    return {};
  } catch (error) {
    // Other stores have used up the time.
    if (hasWaited && trial.signal.aborted) throw error;
    // A slow upload counts as a result, or each check would send it again.
    return { fault: isUnanswered(error) ? 'Unfinished' : 'LargeSaves', ...describe(error) };
  } finally {
    largeUnderWay = undefined;
    resolve();
    await tidy(trial, 'large');
  }
}

function untilAborted(work: Promise<unknown>, signal: AbortSignal): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const listener = addAbortListener(signal, () => reject(new StoreError('STORE_ABORTED', 'the time was over')));
    work.then(resolve, reject).finally(() => listener[Symbol.dispose]());
  });
}

const remove = ({ store, prefix, signal }: Trial, ...names: string[]) =>
  Promise.all(names.map((name) => store.delete(prefix + name, { signal })));

/** False if objects stay: a bucket may lock every object by a rule of its own. */
const tidy = (trial: Trial, ...names: string[]): Promise<boolean> =>
  remove(trial.signal.aborted ? { ...trial, signal: AbortSignal.timeout(LATE_TIDY_MS) } : trial, ...names).then(
    () => true,
    () => false,
  );

const failSaves = (error: unknown): TrialResult => ({ fault: 'Saves', ...describeAnswered(error) });

function describeAnswered(error: unknown): TrialResult {
  if (isUnanswered(error)) throw error;
  return describe(error);
}

function describe(error: unknown): TrialResult {
  if (!(error instanceof StoreError)) throw error;
  // A Job's last message has little room.
  return { message: error.message.slice(0, 240) };
}

const allow =
  (...codes: StoreErrorCode[]) =>
  (error: StoreError): undefined => {
    if (!codes.includes(error.code)) throw error;
  };
