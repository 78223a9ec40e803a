/** `raftsman job check`: tests whether the store exists, accepts the credentials and takes archives. */

import { countStore } from '../../../archives/changes/count-store.ts';
import type { RequestOf } from '../../../archives/contract/job-requests.ts';
import { tryKeys } from '../../../archives/stores/key-trial.ts';
import {
  packContents,
  packKeyTrial,
  packPresence,
  unpackChoice,
  unpackKeys,
  unpackSizes,
} from '../../../archives/stores/packed-archives.ts';
import { timeOf } from '../../../archives/stores/parse-answers.ts';
import { StoreError } from '../../../archives/stores/store.ts';
import { tryStore } from '../../../archives/stores/store-trial.ts';
import { type ArchiveWork, type RunVerb, withStore } from '../job.ts';
import { packingFrom } from '../store-from-env.ts';

export const run: RunVerb<'check'> = (job) =>
  withStore(job, async (work) => {
    const { request, env, log } = job;
    const { store, tracker, signal } = work;
    const { prefix = '', tryKeys: asked } = request;
    const archives = unpackKeys(request.archives ?? '');
    const lacksKey = await packingFrom(env).then(
      () => undefined,
      (error: Error) => `spec.encryption: ${error.message}`,
    );
    const keyTrial = asked && (await tryUnread(work, archives, unpackChoice(archives, asked.tried ?? '')));
    if (lacksKey !== undefined) {
      if (keyTrial) return { keyTrial, lacksKey };
      throw new StoreError('STORE_KEY_ABSENT', lacksKey);
    }
    tracker.at('Checking', 0);
    const notes = await store.check({ signal, within: prefix, first: true, write: true, thorough: true });
    const counted = prefix.endsWith('/')
      ? await count(work, request, keyTrial).catch((error: unknown) => {
          log.warn('the store can be used, but its archives cannot be counted', { error });
        })
      : undefined;
    const trial = request.trial && (await tryStore(store, prefix.replace(/\/$/, ''), request.trial, signal));
    return { ...(notes.length > 0 && { notes }), ...counted, keyTrial, ...(trial && { trial }) };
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

/** `keyTrial` shares the room of the result. */
async function count({ store, signal }: ArchiveWork, request: RequestOf<'check'>, keyTrial = '') {
  const { prefix = '', archives = '', busy = '', earlier, createdAt, recent } = request;
  const sizes = unpackSizes(request.sizes ?? '');
  const question = {
    namespace: prefix.slice(0, -1),
    expected: unpackKeys(archives).map((key, at) => ({ key, sizeBytes: sizes[at] })),
    busy: unpackKeys(busy),
    before: timeOf(earlier?.than),
    storeCreatedAt: timeOf(createdAt),
    recent: recent && { ...recent, since: new Date(recent.since) },
  };
  const found = await countStore(store, question, { signal });
  const presence = found.presence.length === 0 ? undefined : packPresence(found.presence);
  const contents = found.contents && { ...found.contents, earlier: found.contents.earlier?.slice(0, earlier?.oldest) };
  return { contents: contents && packContents(contents, (presence?.length ?? 0) + keyTrial.length), presence };
}
