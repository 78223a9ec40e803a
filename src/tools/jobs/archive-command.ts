import { writeFile } from 'node:fs/promises';
import { engineTypes } from '../../api/engine.ts';
import { isProduct, products } from '../../api/external.ts';
import { ArchiveError } from '../../archives/format/types.ts';
import { exitStatus, isFailure, type JobFailure, type Outcome, type Verb } from '../../archives/job-result.ts';
import { openStore } from '../../archives/stores/open-store.ts';
import { timeOf } from '../../archives/stores/parse-answers.ts';
import { environmentOf } from '../../archives/stores/source-and-target.ts';
import { StoreError } from '../../archives/stores/store.ts';
import { NotAllowedError } from '../../base/engine-error.ts';
import { parseRestores } from '../../base/given-up.ts';
import { createLog, type Log } from '../../base/log.ts';
import { unknownEngine } from '../../engines/engine.ts';
import { realDisk } from '../../member/storage/disk.ts';
import { NamedError } from './archives-by-name.ts';
import type { Env, Output } from './command-io.ts';
import { copy } from './copy-archive.ts';
import { momentFrom } from './find-moment.ts';
import { type Flags, parseJob, usage } from './job-flags.ts';
import { leaveTerminationMessage, type Tracker } from './job-report.ts';
import { check, fetch, find, remove, verify } from './job-verbs.ts';
import { momentInArchives } from './moment-in-archives.ts';
import { newest } from './newest-archive.ts';
import { forget, note, noteFacts, withNoted } from './note-facts.ts';
import { fetchIfDue } from './prepare/prepare-fetch.ts';
import { attended } from './run-with-progress.ts';
import { keysFrom, packingFrom, storeFrom } from './store-from-env.ts';
import { withNearKeys } from './suggest-keys.ts';
import { verifyKnown } from './verify-unchanged.ts';

/**
 * Runs one verb and resolves to the exit status. SIGTERM ends it cleanly: half-done work is undone, and the termination
 * message says `JOB_STOPPED`.
 */
export async function runArchiveJob(
  argv: readonly string[],
  env: Env,
  output: Output,
  open: typeof openStore = openStore,
): Promise<number> {
  const log = createLog({ write: (line) => output.stderr(`${line}\n`) }).with({ component: 'job' });
  let verb: Verb;
  let given: Flags;
  try {
    const parsed = parseJob(argv);
    if (parsed === undefined) {
      output.stdout(usage);
      return exitStatus.done;
    }
    ({ verb, given } = parsed);
  } catch (error) {
    output.stderr(`raftsman job: ${(error as Error).message} (raftsman job --help lists the flags)\n`);
    return exitStatus.usage;
  }

  const stop = new AbortController();
  const messagePath = env['RAFTSMAN_TERMINATION_LOG'] ?? '/dev/termination-log';
  let outcome: Outcome;
  let verdict: string | undefined;
  try {
    outcome = await attended(stop, env, log, async (tracker) => {
      log.info('job begins', { verb, key: given.key });
      let done: Outcome = { key: given.key ?? '' };
      const work = async () => {
        done = await perform(verb, given, { env, open, tracker, signal: stop.signal, log });
      };
      const dataDir = given['if-older'];
      if (dataDir === undefined) await work();
      else verdict = await fetchIfDue(dataDir, env, work, { disk: realDisk, log });
      tracker.done();
      return done;
    });
  } catch (error) {
    outcome = failureOf(verb, error, stop.signal);
    log.error('job failed', { verb, key: given.key, ...outcome.error });
  }
  if (verdict !== undefined) {
    output.stderr(`${verdict}\n`);
    await writeFile(messagePath, `${verdict}\n`).catch(() => {});
    return exitStatus.failed;
  }
  await leaveTerminationMessage(messagePath, outcome, log);
  if (isFailure(outcome)) return outcome.error.permanent ? exitStatus.permanent : exitStatus.failed;
  log.info('job done', { verb, ...outcome });
  return exitStatus.done;
}

const DAY_MS = 86_400_000;

interface Place {
  readonly env: Env;
  readonly open: typeof openStore;
  readonly tracker: Tracker;
  readonly signal: AbortSignal;
  readonly log: Log;
}

async function perform(verb: Verb, given: Flags, place: Place): Promise<Outcome> {
  const { env, tracker, signal, log } = place;
  const { key = '', engine: type = 'Embedded', checksum, 'unless-exists': unlessExists, clear } = given;
  if (verb === 'copy') return copyBetween(given, place);
  if (given.endpoints !== undefined && verb === 'moment')
    return (await import('./moment-of-members.ts')).momentOfMembers(given, place);
  if (verb === 'compare' || verb === 'send' || verb === 'try') return withProduct(verb, given, place);
  const engines: readonly string[] = [...engineTypes, ...products];
  if (!engines.includes(type)) throw unknownEngine(type, engines);
  const expected = { engine: type, checksum };
  const store = storeFrom(env, place.open);
  try {
    const work = { store, key, keys: keysFrom(env), tracker, signal, lockUntil: lockOf(given) };
    switch (verb) {
      case 'save':
        return await (await import('./save-command.ts')).saveFrom({ ...work, expected, log }, given, env);
      case 'verify': {
        // For a proof, the archive is unpacked even if its checksum is right.
        const read = given.note === undefined ? verifyKnown : verify;
        const found = await read({ ...work, expected }).catch(async (error: unknown) => {
          throw await withNearKeys(error, store, key, signal);
        });
        const result = await withNoted(work, found);
        const proof = given.note && { verification: { mode: given.note, time: new Date().toISOString() } };
        if (proof) await noteFacts(work, result, log, proof);
        return result;
      }
      case 'find':
        if (given.newest === true) {
          const notAfter = timeOf(given['not-after']);
          const { prefix = '', engine: wanted, proven = false } = given;
          const restores = parseRestores(given.restores ?? '');
          return await withNoted(work, await newest(work, { prefix, engine: wanted, notAfter, proven, restores }));
        }
        return await withNoted(
          work,
          await find({ ...work, prefix: given.prefix ?? '', expected: given.engine ? { engine: type } : {} }),
        );
      case 'moment':
        return await momentInArchives({ ...work, prefix: given.prefix ?? '', engine: type }, momentFrom(given));
      case 'fetch':
        return await fetch({
          ...work,
          expected,
          output: given.output ?? '',
          extract: given.extract ?? false,
          // The members of a formed cluster have their data, or have lost them.
          isNeedless: given['if-older'] === undefined && env['RAFTSMAN_INITIAL_CLUSTER_STATE'] === 'existing',
          clear,
          unlessExists,
        });
      case 'delete': {
        const deleted = await remove(work);
        // If the Job is repeated, both are gone in the end.
        await forget(work, log);
        return deleted;
      }
      case 'note':
        return await note(work, given.facts ?? '');
      case 'check':
        await packingFrom(env).catch((error: unknown) => {
          throw new StoreError('STORE_KEY_ABSENT', `spec.encryption: ${(error as Error).message}`);
        });
        return await check({ ...work, prefix: given.prefix ?? '', before: timeOf(given['earlier-than']), log });
    }
  } finally {
    store.close();
  }
}

/**
 * Until when the archive is locked, by the clock of this node. If that is wrong, the store refuses the request. The
 * operator's clock is never checked that way.
 */
function lockOf({ 'lock-days': days }: Flags): Date | undefined {
  return days === undefined ? undefined : new Date(Math.ceil(Date.now() / 1000) * 1000 + Number(days) * DAY_MS);
}

async function copyBetween(given: Flags, place: Place): Promise<Outcome> {
  const { env, tracker, signal, log } = place;
  const { key = '', from = '', checksum, size } = given;
  const [near, away] = [environmentOf(env, 'source'), environmentOf(env, 'target')];
  const [sourceKeys, keys] = [keysFrom(near), keysFrom(away)];
  const store = storeFrom(away, place.open);
  const source = storeFrom(near, place.open);
  try {
    const expected = { checksum, sizeBytes: size === undefined ? undefined : Number(size) };
    const { key: sealWith } = await packingFrom(away);
    const stores = { store, keys, source, sourceKeys };
    const work = { ...stores, key, from, expected, sealWith, tracker, signal, lockUntil: lockOf(given) };
    const result = await withNoted({ store: source, signal }, await copy(work), from);
    await noteFacts({ store, signal }, result, log);
    return result;
  } finally {
    store.close();
    source.close();
  }
}

/** The archive is in the source. The one of `--before` may be in another store, which is then the target. */
async function withProduct(verb: 'compare' | 'send' | 'try', given: Flags, place: Place): Promise<Outcome> {
  const { env, tracker, signal, log } = place;
  const { key = '', engine, checksum, before } = given;
  if (!isProduct(engine)) throw unknownEngine(engine ?? '', products);
  const { compare, send, tryOut } = await import('./product-verbs.ts');
  const [near, away] = [environmentOf(env, 'source'), environmentOf(env, 'target')];
  const store = storeFrom(near, place.open);
  const other = storeFrom(away, place.open);
  try {
    const work = { store, key, keys: keysFrom(near), tracker, signal, log, expected: { engine, checksum } };
    if (verb === 'send') return await send(work, given);
    if (verb === 'try') {
      const result = await withNoted(work, await tryOut(work, given, env));
      const proof = { verification: { mode: 'Restore', time: new Date().toISOString() } };
      if (result.comparison?.missing === 0) await noteFacts(work, result, log, proof);
      return result;
    }
    return await compare(
      work,
      given,
      before === undefined ? undefined : { store: other, key: before, keys: keysFrom(away) },
    );
  } finally {
    store.close();
    other.close();
  }
}

const pointless = new Set([
  'VAULT_STAYS_SEALED',
  'SERVER_CANNOT_DECRYPT',
  'STORE_KEY_INVALID',
  'STORE_SPEC_INVALID',
  'STORE_NOT_LOCKABLE',
  'ENGINE_UNKNOWN',
  'ENGINE_ENDPOINT_INVALID',
]);
/** Only for verbs that read an archive. While one is written, another try may help. */
const pointlessToRead = new Set(['STORE_KEY_MISSING']);
/** Verbs whose Job is not repeated: the operator wants to know now, and creates another Job later. */
const pointlessToRepeat: Readonly<Partial<Record<Verb, (code: string) => boolean>>> = {
  check: () => true,
  compare: () => true,
  send: () => true,
  delete: (code) => code === 'STORE_ACCESS_DENIED' || code === 'STORE_NOT_WRITABLE',
};
const pointlessToWrite = new Set([
  'ARCHIVE_FILE_TOO_LARGE',
  'ARCHIVE_META_INVALID',
  'ARCHIVE_KEY_MISSING',
  'ARCHIVE_KEY_INVALID',
]);

function failureOf(verb: Verb, thrown: unknown, signal: AbortSignal): JobFailure {
  if (signal.aborted) {
    const message = `stopped before it was done: ${verb} can be run again`;
    return { error: { code: 'JOB_STOPPED', message, permanent: false } };
  }
  const isError = typeof (thrown as Error | undefined)?.message === 'string';
  const error = isError ? (thrown as Error) : new Error(String(thrown));
  // If the stream of a store breaks, the archive's reader fails and adds where. The code of the store says what happened.
  const known = error instanceof ArchiveError && error.cause instanceof StoreError ? error.cause : error;
  const { code = 'JOB_FAILED' } = known as { code?: string };
  const reading = verb !== 'save' && verb !== 'delete' && verb !== 'note' && verb !== 'check';
  const bad = known instanceof ArchiveError && known.code !== 'ARCHIVE_READ_FAILED';
  const permanent =
    error instanceof NamedError ||
    error instanceof NotAllowedError ||
    pointless.has(code) ||
    pointlessToRepeat[verb]?.(code) === true ||
    (reading ? bad || pointlessToRead.has(code) : pointlessToWrite.has(code));
  return { error: { code, message: error.message.replace(/\s*\n\s*/g, ' '), permanent } };
}
