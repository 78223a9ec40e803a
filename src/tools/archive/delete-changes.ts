/** `raftsman archive delete-changes`: frees the room of a cluster's archived changes. Snapshots and origins stay. */
import { toChangesPrefix } from '../../archives/changes/change-keys.ts';
import { listChanges, type StoredChanges } from '../../archives/changes/list-changes.ts';
import { ArchiveError } from '../../archives/format/types.ts';
import { type ClusterPast, findHistoryOf, readPast } from '../../archives/moments/cluster-past.ts';
import { type Candidate, idOfFolder } from '../../archives/moments/histories.ts';
import { openAmongArchives } from '../../archives/moments/open-archives.ts';
import type { ClusterArchives } from '../../archives/moments/try-plans.ts';
import { isColdError } from '../../archives/stores/store.ts';
import { formatSize } from '../../operator/resources/words/units.ts';
import type { DeleteChangesCommand } from './archive-flags.ts';
import { escapeControls } from './change-lines.ts';
import { withSource } from './history/open-source.ts';
import type { Terminal } from './terminal.ts';

export const deleteChanges = (command: DeleteChangesCommand, io: Terminal, signal: AbortSignal): Promise<void> =>
  withSource(command, io, signal, async (opened) => {
    const { source, force, yes } = command;
    const say = (line: string) => io.stdout(`${escapeControls(line)}\n`);
    const archives = opened.source.archives!;
    const { store } = archives;
    const within = `${toChangesPrefix(archives.prefix)}${source.clusterId ? `${source.clusterId.toLowerCase()}/` : ''}`;
    const listed = await listChanges(store, within, { signal });
    if (listed.length === 0) return say(`${store.location} has no archived changes in ${within}`);
    const past = await readPast(store, archives.prefix, { ...archives, skipsEncrypted: true });
    const due: StoredChanges[] = [];
    for (const [folder, objects] of Map.groupBy(listed, (object) => object.folder)) {
      const base = await verifyLast(archives, past, idOfFolder(folder));
      const isNeeded = ({ last }: StoredChanges) => typeof base === 'string' || last > base.revision;
      const needed = objects.filter(isNeeded);
      say(`${folder} has ${describe(objects)}.`);
      if (typeof base === 'string') say(`  No snapshot is known to replace them: ${base}.`);
      else say(`  ${base.key} is good, and has revision ${base.revision}.`);
      if (needed.length > 0) {
        const last = needed.reduce((highest, object) => Math.max(highest, object.last), 0);
        const fate = force ? 'With --force, that moment is lost' : 'These changes stay unless you add --force';
        say(`  The last moment, revision ${last}, needs ${describe(needed)}. ${fate}.`);
      }
      for (const object of objects) if (force || !isNeeded(object)) due.push(object);
    }
    if (due.length === 0) return say('Nothing was deleted.');
    if (!yes) return say(`This would delete ${describe(due)}, and the moments that need them. To do that, add --yes.`);
    // The oldest first, so that an interruption leaves no gap.
    for (const { key } of due.sort((a, b) => a.last - b.last)) {
      signal.throwIfAborted();
      await store.delete(key, { signal });
    }
    say(`Deleted ${describe(due)}.`);
  });

/**
 * Reads the last moment of a history as a restore does. Resolves to the snapshot that it builds on, or to why there is
 * none.
 */
async function verifyLast(
  archives: ClusterArchives,
  past: ClusterPast,
  clusterId: string,
): Promise<Candidate | string> {
  const [newest] = past.histories;
  if (newest?.origin?.from && newest.snapshots.length === 0) return 'no snapshot was taken since the last restore';
  try {
    const { plan, close } = await openAmongArchives({ ...archives, clusterId }, { kind: 'last' });
    await close();
    const [key] = plan.objects;
    const history = findHistoryOf(past, key);
    return history?.id === clusterId
      ? history.snapshots.find((snapshot) => snapshot.key === key)!
      : 'this history has none';
  } catch (error) {
    if (error instanceof ArchiveError || isColdError(error)) return error.message;
    throw error;
  }
}

const describe = (objects: readonly StoredChanges[]): string =>
  `${objects.length} ${objects.length === 1 ? 'object' : 'objects'} (${formatSize(objects.reduce((sum, object) => sum + object.sizeBytes, 0))})`;
