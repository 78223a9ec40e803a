import { writeFile } from 'node:fs/promises';
import { exitStatus } from '../../archives/contract/job-outcome.ts';
import { type JobRequest, parseRequest, type Verb } from '../../archives/contract/job-requests.ts';
import type { JobFailure, JobResult } from '../../archives/contract/job-result.ts';
import { jobVerbs, needsTime } from '../../archives/contract/job-verbs.ts';
import { ArchiveError } from '../../archives/format/types.ts';
import { openStore } from '../../archives/stores/open-store.ts';
import { StoreError } from '../../archives/stores/store.ts';
import { systemClock } from '../../base/clock.ts';
import { EngineError, NotAllowedError } from '../../base/engine-error.ts';
import { createLog } from '../../base/log.ts';
import { awaitServers, NEW_POD_MS } from '../../base/reach.ts';
import { PutBackError } from '../put-back/put-back-way.ts';
import { NamedError } from './archives-by-name.ts';
import type { Env, Output } from './command-io.ts';
import { parseFetch } from './fetch-flags.ts';
import type { FailureWithVerdict, RunVerb } from './job.ts';
import { formatTerminationMessage, leaveTerminationMessage, terminationPathOf } from './job-report.ts';
import { runWithProgress } from './run-with-progress.ts';

/**
 * Runs one verb and resolves to the exit status. SIGTERM ends it cleanly: half-done work is undone, and the termination
 * message says `JOB_STOPPED`. `onLoaded` is called once the verb's code is loaded.
 */
export async function runArchiveJob(
  argv: readonly string[],
  env: Env,
  output: Output,
  { open = openStore, onLoaded = () => {} }: { readonly open?: typeof openStore; readonly onLoaded?: () => void } = {},
): Promise<number> {
  const log = createLog({ write: (line) => output.stderr(`${line}\n`) }).with({ component: 'job' });
  if (argv.includes('--help') || argv.includes('-h')) {
    // The image has compiled code only for what `--help` loads.
    await Promise.all((Object.keys(jobVerbs) as Verb[]).map(loadVerb));
    output.stdout((await import('./job-usage.ts')).usage);
    return exitStatus.done;
  }
  const messagePath = terminationPathOf(env);
  const request = argv[0] === 'fetch' ? parseFetch(argv.slice(1)) : parseRequest(argv);
  if (typeof request === 'string') {
    output.stderr(`raftsman job: ${request} (see raftsman job --help)\n`);
    const error = { code: 'JOB_USAGE', message: request, permanent: true };
    await writeFile(messagePath, formatTerminationMessage({ error })).catch(() => {});
    return exitStatus.usage;
  }

  const { verb } = request;
  const key = 'key' in request ? request.key : undefined;
  const stop = new AbortController();
  let unreached: string | undefined;
  let outcome: JobResult | JobFailure | FailureWithVerdict;
  try {
    const run = await loadVerb(verb);
    onLoaded();
    outcome = await runWithProgress(stop, env, log, async (tracker) => {
      log.info('job begins', { verb, key });
      unreached = await awaitMembers(request, env, stop.signal);
      if (needsTime(request)) await (await import('./server-time.ts')).followServerTime(env, log, stop.signal);
      await expectPastMoment(request);
      const done = await run({ request, env, open, tracker, signal: stop.signal, log });
      tracker.done();
      return done;
    });
  } catch (error) {
    if (unreached && error instanceof EngineError && error.code === 'ENGINE_UNAVAILABLE')
      error.message = `no member could be reached for ${NEW_POD_MS / 1000} s: ${unreached}. ${error.message}`;
    outcome = toFailure(verb, error, stop.signal);
    const hint = error instanceof PutBackError ? error.hint : undefined;
    log.error('job failed', { verb, key, ...outcome.error, hint });
  }
  if ('verdict' in outcome) {
    output.stderr(`${outcome.verdict}\n`);
    await writeFile(messagePath, `${outcome.verdict}\n`).catch(() => {});
    return exitStatus.failed;
  }
  await leaveTerminationMessage(messagePath, outcome, log);
  if ('error' in outcome) return outcome.error.permanent ? exitStatus.permanent : exitStatus.failed;
  log.info('job done', { verb, ...outcome });
  return exitStatus.done;
}

/**
 * Nothing is sent meanwhile, so this is safe for a Job that runs only once. Outside of a pod, a wrong address is
 * reported at once.
 */
async function awaitMembers(request: JobRequest, env: Env, signal: AbortSignal): Promise<string | undefined> {
  const endpoints = ('endpoints' in request && request.endpoints) || [];
  const urls = endpoints.filter((url) => /^https?:/.test(url) && URL.canParse(url));
  return env['KUBERNETES_SERVICE_HOST'] ? awaitServers(urls, { signal }) : undefined;
}

async function expectPastMoment(request: JobRequest): Promise<void> {
  const moment = 'moment' in request ? request.moment : undefined;
  if (moment?.kind !== 'time') return;
  (await import('../../archives/moments/find-moment.ts')).expectPast(moment.time, systemClock.now());
}

/** Each verb loads only its own code: most need no engine. The bundler finds the files by this pattern. */
async function loadVerb(verb: Verb): Promise<RunVerb<Verb>> {
  const { run } = (await import(`./verbs/${verb}.ts`)) as { readonly run: RunVerb<Verb> };
  return run;
}

const pointless = new Set([
  'JOB_USAGE',
  'VAULT_STAYS_SEALED',
  'SERVER_CANNOT_DECRYPT',
  'STORE_KEY_INVALID',
  'STORE_SPEC_INVALID',
  'STORE_NOT_LOCKABLE',
  'ENGINE_ENDPOINT_INVALID',
]);
const pointlessToRead = new Set(['STORE_KEY_MISSING']);
const pointlessToWrite = new Set([
  'ARCHIVE_FILE_TOO_LARGE',
  'ARCHIVE_META_INVALID',
  'ARCHIVE_KEY_MISSING',
  'ARCHIVE_KEY_INVALID',
]);

function toFailure(verb: Verb, thrown: unknown, signal: AbortSignal): JobFailure {
  if (signal.aborted) {
    const message = `stopped before it was done: ${verb} can be run again`;
    return { error: { code: 'JOB_STOPPED', message, permanent: false } };
  }
  const isError = typeof (thrown as Error | undefined)?.message === 'string';
  const error = isError ? (thrown as Error) : new Error(String(thrown));
  // If the stream of a store breaks, the archive's reader fails and adds where. The code of the store says what
  // happened.
  const known = error instanceof ArchiveError && error.cause instanceof StoreError ? error.cause : error;
  const { code = 'JOB_FAILED' } = known as { code?: string };
  const { readsArchive, permanentCodes = [] } = jobVerbs[verb];
  const bad = known instanceof ArchiveError && known.code !== 'ARCHIVE_READ_FAILED';
  const permanent =
    error instanceof NamedError ||
    error instanceof NotAllowedError ||
    error instanceof PutBackError ||
    pointless.has(code) ||
    permanentCodes === 'all' ||
    permanentCodes.includes(code) ||
    (readsArchive ? bad || pointlessToRead.has(code) : pointlessToWrite.has(code));
  return { error: { code, message: error.message.replace(/\s*\n\s*/g, ' '), permanent } };
}
