import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Environment, StoreSpec } from '../../../src/archives/stores/store.ts';
import { runJob } from '../../../src/tools/jobs/job-command.ts';
import { sampleState } from '../../archives/format/samples.ts';
import { patientClient } from '../../etcd/client.ts';
import type { Single } from '../../etcd/single.ts';
import { type Asked, type JobOutcome, parseOutcome, toArguments } from './job-arguments.ts';

export type StoreJob = (
  ...asked: Asked
) => Promise<{ readonly status: number; readonly outcome: JobOutcome | undefined }>;

/** Runs the Jobs of a store in this process. Their termination messages are written to `folder`. */
export function jobsOf(spec: StoreSpec, credentials: Environment, folder: string): StoreJob {
  const log = join(folder, 'termination.json');
  const env = {
    ...credentials,
    RAFTSMAN_STORE: JSON.stringify(spec),
    // A server that a test stops does not come back, so Jobs need not wait for it.
    RAFTSMAN_STORE_PATIENCE: '0',
    RAFTSMAN_TERMINATION_LOG: log,
    RAFTSMAN_PROGRESS_PORT: '0',
  };
  return async (...asked) => {
    const argv = toArguments(...asked);
    const status = await runJob(argv, env, { stdout: () => {}, stderr: () => {} });
    return { status, outcome: parseOutcome(argv[0], await readFile(log, 'utf8')) };
  };
}

/** Writes this many megabytes that cannot be compressed, so that the archive is uploaded in several parts. */
export async function fill({ url }: Single, megabytes: number): Promise<void> {
  const client = patientClient({ endpoints: [url] });
  for (let at = 0; at < megabytes; at++)
    await client.put({ key: Buffer.from(`k${at}`), value: sampleState(1_000_000, at + 1) });
  client.close();
}
