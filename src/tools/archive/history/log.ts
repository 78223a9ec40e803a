/** `raftsman archive log`: lists the changes in an archive, or in a running cluster, since the last compaction. */
import { ChangeTable, jsonLayout } from '../change-lines.ts';
import type { LogCommand } from '../history-flags.ts';
import type { Terminal } from '../terminal.ts';
import { listChanges, spanOf } from './list-changes.ts';
import { adviseCommands } from './log-advice.ts';
import { withSource } from './open-source.ts';

export const log = (command: LogCommand, io: Terminal, signal: AbortSignal): Promise<void> =>
  withSource(command, io, signal, async (source) => {
    const { history, times, key } = await source.newest(command);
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
    const commands = way.revision === undefined ? [] : adviseCommands(command, key, way, way.revision);
    io.stdout(`${[...(way.doubt ? [way.doubt] : []), way.words, ...commands].join('\n')}\n`);
  });
