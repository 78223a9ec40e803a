/** `raftsman job check`: tests whether the store exists, accepts the credentials and takes archives. */

import { addEarlierChanges } from '../../../archives/changes/earlier-changes.ts';
import type { JobResult } from '../../../archives/contract/job-result.ts';
import type { ExpectedArchive } from '../../../archives/stores/archive-presence.ts';
import { tryKeys } from '../../../archives/stores/key-trial.ts';
import { measureChanges, takeInventory } from '../../../archives/stores/namespace-contents.ts';
import {
  packContents,
  packKeyTrial,
  packPresence,
  unpackChoice,
  unpackKeys,
  unpackSizes,
} from '../../../archives/stores/packed-archives.ts';
import { timeOf } from '../../../archives/stores/parse-answers.ts';
import type { RecentQuestion } from '../../../archives/stores/recent-archives.ts';
import { StoreError } from '../../../archives/stores/store.ts';
import { tryStore } from '../../../archives/stores/store-trial.ts';
import type { Log } from '../../../base/log.ts';
import { type ArchiveWork, type RunVerb, withStore } from '../job.ts';
import { packingFrom } from '../store-from-env.ts';

export const run: RunVerb<'check'> = (job) =>
  withStore(job, async (work) => {
    const { request, env, log } = job;
    const { prefix = '', earlier, recent, tryKeys: keyQuestion } = request;
    const archives = unpackKeys(request.archives ?? '');
    const lacksKey = await packingFrom(env).then(
      () => undefined,
      (error: Error) => `spec.encryption: ${error.message}`,
    );
    const keyTrial = keyQuestion && (await tryUnread(work, archives, unpackChoice(archives, keyQuestion.tried ?? '')));
    if (lacksKey !== undefined) {
      if (keyTrial) return { keyTrial, lacksKey };
      throw new StoreError('STORE_KEY_ABSENT', lacksKey);
    }
    const sizes = unpackSizes(request.sizes ?? '');
    const result = await check({
      ...work,
      prefix,
      expected: archives.map((key, at) => ({ key, sizeBytes: sizes[at] })),
      before: timeOf(earlier?.than),
      oldest: earlier?.oldest,
      storeCreatedAt: timeOf(request.createdAt),
      recent: recent && { ...recent, since: new Date(recent.since) },
      keyTrial,
      log,
    });
    const trial = request.trial && (await tryStore(work.store, prefix.replace(/\/$/, ''), request.trial, work.signal));
    return trial ? { ...result, trial } : result;
  });

/** The result has a place for each of `archives`, also for those that were tried before. */
async function tryUnread(
  { store, keys, signal }: Omit<ArchiveWork, 'key'>,
  archives: readonly string[],
  tried: ReadonlySet<string>,
): Promise<string> {
  const unread = archives.filter((key) => !tried.has(key));
  const { entries, results } = await tryKeys(store, unread, keys, { signal });
  const found = new Map(unread.map((key, at) => [key, results[at]]));
  return packKeyTrial({ entries, results: archives.map((key) => found.get(key) ?? null) });
}

interface CheckWork extends Omit<ArchiveWork, 'key'> {
  readonly prefix: string;
  /** The archives that the store should have. */
  readonly expected: readonly ExpectedArchive[];
  readonly before: Date | undefined;
  readonly oldest: number | undefined;
  readonly storeCreatedAt: Date | undefined;
  readonly recent: RecentQuestion | undefined;
  readonly keyTrial: string | undefined;
  readonly log: Log;
}

/** `notes`: what will not work. */
async function check(work: CheckWork): Promise<JobResult<'check'>> {
  const { store, prefix, keyTrial, tracker, signal, log } = work;
  tracker.at('Checking', 0);
  const notes = await store.check({ signal, within: prefix, first: true, write: true, thorough: true });
  const counted = prefix.endsWith('/')
    ? await count(work, prefix.slice(0, -1)).catch((error: unknown) => {
        log.warn('the store can be used, but its archives cannot be counted', { error });
      })
    : undefined;
  return { ...(notes.length === 0 ? {} : { notes }), ...counted, ...(keyTrial && { keyTrial }) };
}

async function count(
  { store, expected, before, oldest, storeCreatedAt, recent, keyTrial = '', signal }: CheckWork,
  namespace: string,
): Promise<Pick<JobResult<'check'>, 'contents' | 'presence'>> {
  const found = await takeInventory(store, namespace, expected, { before, storeCreatedAt, recent, signal });
  const presence = expected.length === 0 ? undefined : packPresence(found.presence);
  if (found.contents === undefined) return { presence };
  const contents = await addEarlierChanges(store, found.contents, { signal });
  const changes = await measureChanges(store, namespace, { signal });
  const earlier = contents.earlier?.slice(0, oldest);
  const taken = (presence?.length ?? 0) + keyTrial.length;
  return { contents: packContents({ ...contents, earlier, changesBytes: changes?.bytes }, taken), presence };
}
