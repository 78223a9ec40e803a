/** The last sentences of a restore's result. The plugin prints its own command in their place. */
import { type RaftRestore, type Replacement, targetName } from '../../../api/restore.ts';
import { hadNoData } from './restore-state.ts';

export function describeUndo(restore: RaftRestore, replacement: Pick<Replacement, 'before' | 'undoUntil'>): string {
  if (hadNoData(replacement)) return 'No member had usable data before, so there is no undo';
  return `What was there before (up to revision ${replacement.before?.revision}) stays on their volumes until ${replacement.undoUntil}. ${describeUndoManifest(restore)}`;
}

export const describeUndoManifest = (restore: RaftRestore): string =>
  `To have it back, create a RaftRestore with spec: {source: {undoOf: ${restore.metadata.name}}, target: {cluster: {name: ${targetName(restore)}}}}`;
