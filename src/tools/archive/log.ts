/** `raftsman archive log`: lists the changes in an archive, or in a running cluster, since the last compaction. */
import type { LogCommand } from './archive-flags.ts';
import { ChangeTable, jsonLayout } from './change-lines.ts';
import { listChanges, spanOf } from './list-changes.ts';
import { openLogSource } from './log-source.ts';
import type { Terminal } from './terminal.ts';

export async function log(command: LogCommand, io: Terminal, signal: AbortSignal): Promise<void> {
  const source = await openLogSource(command, io, signal);
  try {
    const { history, times } = source;
    const { from, to, isShort } = spanOf(command, history, times);
    if (isShort)
      io.stderr(
        `raftsman archive: changes until revision ${history.oldest} are compacted: an older archive may have them\n`,
      );
    const chooseLayout = (longestKey: number) =>
      command.json ? jsonLayout(history) : new ChangeTable(longestKey, history.newest, true);
    const way = await listChanges(command, { history, times, chooseLayout, write: io.stdout, signal });
    if (command.json) return;
    if (way === undefined) return io.stdout(`no such change from revision ${from} to ${to}\n`);
    if (way.doubt) io.stdout(`${way.doubt}\n`);
    io.stdout(`${way.words}${way.revision === undefined ? '' : ` ${source.wayBack(way.revision)}`}\n`);
  } finally {
    await source.close();
  }
}
