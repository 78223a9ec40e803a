import type { Server } from 'node:http';
import type { Log } from '../../base/log.ts';
import { progressPort } from '../../engines/member-containers.ts';
import type { Env } from './command-io.ts';
import { serveProgress, Tracker } from './job-report.ts';

/**
 * Does `work`, while `GET /progress` reports how far it is. A signal to end raises `stop`, so that half-done work is
 * undone.
 */
export async function runWithProgress<T>(
  stop: AbortController,
  env: Env,
  log: Log,
  work: (tracker: Tracker) => Promise<T>,
): Promise<T> {
  const onSignal = () => stop.abort(new Error('stopped by SIGTERM'));
  process.once('SIGTERM', onSignal);
  process.once('SIGINT', onSignal);
  const tracker = new Tracker();
  let server: Server | undefined;
  try {
    server = await serveProgress(tracker, Number(env['RAFTSMAN_PROGRESS_PORT'] ?? progressPort), log);
    return await work(tracker);
  } finally {
    process.off('SIGTERM', onSignal);
    process.off('SIGINT', onSignal);
    server?.close();
    server?.closeAllConnections();
  }
}
