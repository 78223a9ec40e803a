/** Tells a restore that its data lack many keys of an earlier archive. No policy may be left to report that drop. */
import { makesUpFor } from '../../api/key-drop.ts';
import type { ArchiveResult } from '../../archives/contract/job-result.ts';
import { isArchiveKey } from '../../archives/stores/archive-key.ts';
import { survey, withFacts } from '../../archives/stores/survey-archives.ts';
import type { Log } from '../../base/log.ts';
import type { ArchiveWork } from './job.ts';

/** Each costs a request, while a person waits. */
const MAX_ARCHIVES = 24;

/** Only retention's note shows a drop. It stays beside the archive until the drop is accepted or has expired. */
export async function withDropWarning<T extends ArchiveResult>(work: ArchiveWork, result: T, log: Log): Promise<T> {
  const warning = await describeDrop(work, result).catch((error: unknown) => {
    work.signal.throwIfAborted();
    log.warn('the archive is good, but those beside it cannot be listed', { error });
  });
  return warning ? { ...result, warnings: [...(result.warnings ?? []), warning] } : result;
}

async function describeDrop({ store, signal }: ArchiveWork, result: ArchiveResult): Promise<string | undefined> {
  const { key, keys = 0, revision = 0, clusterId } = result;
  // Another file may be anywhere in a large bucket.
  if (!isArchiveKey(key)) return undefined;
  const { newest } = await survey(store, { prefix: key.replace(/[^/]*$/, ''), max: MAX_ARCHIVES, signal });
  for await (const { held, facts } of withFacts(store, newest, { signal })) {
    const drop = facts?.heldFor;
    if (!drop || drop.byRestore || facts.clusterId !== clusterId || revision <= (drop.revision ?? revision)) continue;
    if (!makesUpFor(drop, keys))
      return `these data are from after a drop in the number of keys. Archive "${held.key}" has the ${drop.keysBefore} keys from before`;
  }
  return undefined;
}
