/** What a key was before a change. */
import type { Change } from './history.ts';

/** The key's state before the change's revision. Undefined if the key did not exist, or if that state is compacted. */
export function recordBefore(change: Change, compactRevision: number): Change | undefined {
  const revision = change.modRevision - 1;
  // A put that creates the key has no state before it, even if its transaction deleted the key first.
  if (revision < compactRevision || change.createRevision === change.modRevision) return undefined;
  let before = change.previous;
  while (before !== undefined && before.modRevision > revision) before = before.previous;
  return before === undefined || before.version === 0 ? undefined : before;
}
