/** `raftsman archive log`: lists the changes in an archive, or in a running cluster, since the last compaction. */

import { stat } from 'node:fs/promises';
import { readEncryptionConfig } from '../../../archives/kubernetes/encryption-config.ts';
import { type ChangedObject, ChangeTable, diffLayout, jsonLayout } from '../change-lines.ts';
import { UsageError } from '../flag-table.ts';
import type { LogCommand } from '../history-flags.ts';
import { noteTo } from '../target.ts';
import type { Terminal } from '../terminal.ts';
import { describeQuiet } from './change-diffs.ts';
import { toKeyFilter } from './key-filter.ts';
import { dateByLease } from './lease-times.ts';
import { listChanges, spanOf } from './list-changes.ts';
import { adviseUndo } from './log-advice.ts';
import { withSource } from './open-source.ts';
import { HistorySelection, isOneName } from './selection.ts';
import { formatKey, formatObjectName } from './shown-value.ts';
import { findOnlyKey } from './typed-command.ts';

export async function log(command: LogCommand, io: Terminal, signal: AbortSignal): Promise<void> {
  const { encryptionConfig, selection, json, diff } = command;
  const [word] = selection.words;
  // Beside another source, a file's name would be taken for a key, and the list would be empty.
  if (command.source.kind === 'members' && word && (await stat(word).catch(() => undefined))?.isFile())
    throw new UsageError(`log reads ${command.source.isLocal ? '--local' : '--endpoints'} or an archive, not both`);
  const decryption = readEncryptionConfig(encryptionConfig);
  const note = noteTo(io);
  const access = { decryption, onlyKeys: toKeyFilter(selection), isQuestion: true };
  return withSource({ ...command, ...access }, io, signal, async (source) => {
    const past = await source.newest(command);
    const { decrypted: history, times } = past;
    const selected = await new HistorySelection(selection, signal).in(history);
    const dating = await dateByLease(history, times, note, signal);
    const { from, to, isShort } = spanOf(command, history, dating);
    const compacted = `changes until revision ${history.oldest} are compacted: an older archive may have them`;
    if (isShort) note(compacted);
    const hasTime = [command.since, command.until].some((bound) => bound && 'time' in bound);
    if (hasTime && dating.times.length <= 1)
      note(
        'this source has no times for its changes, so the list may have some from outside that span. Name revisions instead',
      );
    else if (diff && selected.of === 'objects' && dating.times.length <= 1)
      note('the changes have no times: these data lack the Lease of one kube-controller-manager, as with minikube');
    const chooseLayout = (longestKey: number, findObject: (key: Buffer) => ChangedObject | undefined) => {
      if (json) return jsonLayout(history);
      if (!diff) return new ChangeTable(longestKey, history.newest, true);
      return diffLayout((changed) => {
        const object = findObject(changed);
        if (isOneName(selected, object)) return undefined;
        return object ? formatObjectName({ namespace: undefined, ...object }) : formatKey(changed.toString('latin1'));
      });
    };
    const { way, quiet } = await listChanges(command, {
      ...dating,
      history,
      selected,
      decryption,
      isForPeople: !json,
      chooseLayout,
      write: io.stdout,
      note,
      signal,
    });
    if (way === undefined && command.since === undefined && history.oldest > 1) note(compacted);
    if (quiet > 0) note(describeQuiet(quiet));
    if (json) return;
    const span = from <= to ? ` from revision ${from} to ${to}` : `: the newest revision is ${history.newest}`;
    if (way === undefined) return io.stdout(`no such change${span}\n`);
    const advice = await adviseUndo(command, findOnlyKey(past), { history, way, signal });
    for (const line of advice) io.stdout(`${line}\n`);
  });
}
