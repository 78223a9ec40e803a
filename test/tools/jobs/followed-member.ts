/** A real member whose changes the real follower archives into a folder, and the Jobs of that store. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from '@jest/globals';
import type { EngineType } from '../../../src/api/engine.ts';
import { changesPrefix, parseChangeKey } from '../../../src/archives/changes/change-keys.ts';
import type { FollowedCluster } from '../../../src/archives/contract/job-requests.ts';
import type { ArchiveResult } from '../../../src/archives/contract/job-result.ts';
import { volumeStore } from '../../engines/etcd/pods.ts';
import { newFolder } from '../../setup/folder.ts';
import { compiled, mainFile } from '../../setup/program.ts';
import { until } from '../../setup/until.ts';
import { toArguments } from './job-arguments.ts';
import { jobsOf } from './store-jobs.ts';

export const archivesPrefix = 'ns/demo/';

export type Followed = Awaited<ReturnType<typeof follow>>;

/** Resolves once the store has the member's present revision. */
export async function follow(engine: EngineType, url: string, folder = newFolder()) {
  const store = volumeStore(folder);
  const cluster: FollowedCluster = {
    ...{ name: 'demo', prefix: changesPrefix('ns', 'demo'), engine },
    ...{ endpoints: [url], everySeconds: 0.05, keepDays: 7 },
  };
  const own = newFolder();
  const args = toArguments({ verb: 'follow', clusters: [cluster], spool: own });
  const child = spawn(process.execPath, [mainFile, 'job', ...args], {
    env: { ...compiled, ...store.env, RAFTSMAN_TERMINATION_LOG: join(own, 'end.json'), RAFTSMAN_PROGRESS_PORT: '0' },
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const ended = once(child, 'close');
  let log = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    log += text;
  });
  const stop = async () => {
    child.kill('SIGKILL');
    await ended;
  };
  const listObjects = () =>
    readdirSync(folder, { recursive: true, encoding: 'utf8' }).flatMap((key) => {
      const name = parseChangeKey(key);
      return name === undefined ? [] : [{ ...name, key }];
    });
  const archived = (revision: number) =>
    until(`revision ${revision} is archived`, () => listObjects().some(({ last }) => last >= revision), {
      seen: () => log,
    });
  await archived(1).catch(async (error: unknown) => {
    await stop();
    throw error;
  });
  const job = jobsOf({ volume: { claimName: 'claim' } }, store.env, newFolder());
  const save = async (name: string) => {
    const key = `${archivesPrefix}${name}-0badcafe.snap`;
    const { status, outcome } = await job({ verb: 'save', endpoints: [url], engine, key });
    expect([status, outcome]).toMatchObject([0, { key }]);
    return outcome as ArchiveResult & { readonly revision: number };
  };
  return { folder, store, job, save, archived, listObjects, stop, [Symbol.asyncDispose]: stop };
}
