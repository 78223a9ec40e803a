import type { AppliedChanges } from '../../../archives/contract/job-result.ts';
import { runYielding } from '../../../archives/state/digest/digest-file.ts';
import type { OpenedHistory } from '../../../archives/state/open-history.ts';

/**
 * The archived changes that lead to a revision of an opened history. Undefined if the archive itself has that revision.
 */
export async function findApplied(
  { history, changes }: Pick<OpenedHistory, 'history' | 'changes'>,
  revision: number,
  signal: AbortSignal,
): Promise<AppliedChanges | undefined> {
  if (changes === undefined || revision <= changes.after) return undefined;
  const { folder } = changes;
  let { count } = changes;
  // A time or a deletion is found within more changes than it needs.
  if (revision < history.newest)
    await runYielding(
      history.changes((_buffer, _record, changedAt) => {
        if (changedAt > revision) count--;
      }),
      signal,
    );
  return { folder, count };
}
