/** `raftsman archive usage`: what fills the database of an archive, a store or running members. */
import { escapeInJson } from '../change-lines.ts';
import { describePast } from '../history/looking.ts';
import { withSource } from '../history/open-source.ts';
import type { UsageCommand } from '../history-flags.ts';
import { noteTo } from '../target.ts';
import type { Terminal } from '../terminal.ts';
import { measureUsage } from './measure-usage.ts';
import { formatUsage, toUsageData } from './usage-layouts.ts';

export const printUsage = (command: UsageCommand, io: Terminal, signal: AbortSignal): Promise<void> =>
  withSource({ ...command, isQuestion: true }, io, signal, async (source) => {
    const past = await source.at(command.at);
    if (command.source.kind === 'cluster') noteTo(io)(`reading ${describePast(past)}`);
    const usage = await measureUsage(past.history, { revision: past.revision, prefix: command.prefix, signal });
    const text = command.json
      ? escapeInJson(JSON.stringify(toUsageData(usage), null, 2))
      : formatUsage(usage, io.columns ?? 100, past.plan?.changes !== undefined).join('\n');
    io.stdout(`${text}\n`);
  });
