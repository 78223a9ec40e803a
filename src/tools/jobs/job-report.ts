import { writeFile } from 'node:fs/promises';
import { createServer, type Server } from 'node:http';
import { type FollowReport, REPORT_PATH } from '../../archives/contract/follow-report.ts';
import { terminationMessageLimit, toWritten } from '../../archives/contract/job-outcome.ts';
import type { JobFailure, JobProgress, JobResult, Phase } from '../../archives/contract/job-result.ts';
import type { Log } from '../../base/log.ts';
import type { Env } from './command-io.ts';

/** The progress of a job, for its progress server. */
export class Tracker {
  #progress: JobProgress = { phase: 'Starting', bytes: 0 };
  /** Only `follow` sets it. */
  reportChanges: ((query: URLSearchParams) => FollowReport) | undefined;

  get progress(): JobProgress {
    return this.#progress;
  }

  at(phase: Phase, bytes: number, totalBytes?: number): void {
    // 100 is kept for the end, since readers take it for success.
    const percent = totalBytes === undefined || totalBytes === 0 ? 0 : Math.floor((bytes / totalBytes) * 100);
    this.#progress = {
      phase,
      bytes,
      ...(totalBytes === undefined ? {} : { totalBytes, percent: phase === 'Done' ? 100 : Math.min(percent, 99) }),
    };
  }

  /** For data that are read and then hashed: each is half of the work. */
  readonly onRead = (bytes: number, totalBytes: number): void => this.at('Verifying', Math.ceil(bytes / 2), totalBytes);

  readonly onHashed = (share: number): void => {
    const { totalBytes = 0 } = this.#progress;
    this.at('Verifying', Math.ceil((totalBytes * (1 + share)) / 2), totalBytes);
  };

  done(): void {
    const { bytes, totalBytes } = this.#progress;
    this.at('Done', totalBytes ?? bytes, totalBytes ?? bytes);
  }
}

/** Serves `GET /progress`. A job without it still does its work, so a port in use is a warning. */
export async function serveProgress(tracker: Tracker, port: number, log: Log): Promise<Server | undefined> {
  const server = createServer((request, response) => {
    const [path, query] = (request.url ?? '').split('?');
    const isChanges = path === REPORT_PATH;
    const answer =
      request.url === '/progress' ? tracker.progress : isChanges && tracker.reportChanges?.(new URLSearchParams(query));
    const found = answer && (request.method === 'GET' || request.method === 'HEAD');
    const body = found ? JSON.stringify(answer) : '{"error":"only GET /progress is here"}';
    response.writeHead(found ? 200 : 404, { 'content-type': 'application/json', connection: 'close' }).end(body);
  });
  return new Promise((resolve) => {
    server.once('error', (error) => {
      log.warn('cannot serve progress', { port, error });
      resolve(undefined);
    });
    server.listen(port, () => resolve(server));
  });
}

/**
 * The outcome as JSON that fits into a termination message. If it is too long, the message of an error is shortened,
 * and the longest facts of an archive are left out.
 */
export function formatTerminationMessage(outcome: JobResult | JobFailure): string {
  const whole = JSON.stringify('error' in outcome ? outcome : toWritten(outcome));
  if (Buffer.byteLength(whole) <= terminationMessageLimit) return whole;
  if (!('error' in outcome))
    return Object.keys(outcome).some((name) => name !== 'key')
      ? formatTerminationMessage(withoutLongest(outcome))
      : whole;
  const { error } = outcome;
  // Escapes take up to six bytes a character, so that shortening is by trial.
  for (let keep = error.message.length - 1; keep > 0; keep = Math.floor(keep * 0.9)) {
    const text = JSON.stringify({ error: { ...error, message: `${error.message.slice(0, keep)}…` } });
    if (Buffer.byteLength(text) <= terminationMessageLimit) return text;
  }
  return JSON.stringify({ error: { ...error, message: '' } });
}

function withoutLongest(result: JobResult): JobResult {
  const lengthOf = ([name, fact]: [string, unknown]) => (name === 'key' ? 0 : JSON.stringify({ fact }).length);
  const facts = Object.entries(result);
  const [longest] = facts.toSorted((first, other) => lengthOf(other) - lengthOf(first));
  return Object.fromEntries(facts.filter((fact) => fact !== longest));
}

export async function leaveTerminationMessage(path: string, outcome: JobResult | JobFailure, log: Log): Promise<void> {
  try {
    await writeFile(path, formatTerminationMessage(outcome));
  } catch (error) {
    log.warn('cannot leave a termination message', { path, error });
  }
}

export const terminationPathOf = (env: Env): string => env['RAFTSMAN_TERMINATION_LOG'] ?? '/dev/termination-log';
