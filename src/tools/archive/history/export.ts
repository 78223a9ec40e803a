/** `raftsman archive export`: writes a moment as the file that `etcdctl snapshot save` would have written then. */
import type { FileHandle } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { writeAside } from '../../../archives/format/file.ts';
import { chooseRaisedRevision } from '../../../archives/format/raised-revision.ts';
import { isLandmarkKey } from '../../../archives/kubernetes/object-keys.ts';
import { exportState } from '../../../archives/state/export-state.ts';
import { listKeysAt } from '../../../archives/state/records-at.ts';
import { escapeControls } from '../change-lines.ts';
import type { ExportCommand } from '../history-flags.ts';
import { noteTo, refuseFolder, refuseTaken } from '../target.ts';
import type { Terminal } from '../terminal.ts';
import { describePast } from './looking.ts';
import { type HistoryAtMoment, type OpenedSource, withSource } from './open-source.ts';

export async function exportMoment(command: ExportCommand, io: Terminal, signal: AbortSignal): Promise<void> {
  const { to, force, withHistory, raisesRevision } = command;
  const target = { kind: 'file', path: to } as const;
  await refuseFolder(target);
  if (!force) await refuseTaken(target, undefined, 'choose another name, or add --force', signal);
  await withSource(command, io, signal, async (source) => {
    const past = await openExported(source, command, io);
    const isKubernetes = (await listKeysAt(past.history, past.revision, isLandmarkKey, signal)).size > 0;
    const raisedTo = raisesRevision
      ? chooseRaisedRevision(await source.listRevisions(past), Date.now(), isKubernetes)
      : undefined;
    const { keys } = await writeAside(to, (file) => writeMoment(past, file, raisedTo, signal), { overwrite: force });
    const note = noteTo(io);
    if (past.baseKey !== undefined)
      note('users and roles are those of the snapshot: archived changes do not have them');
    if (past.baseKey !== undefined && !withHistory && !raisesRevision)
      note('the file has no earlier revisions. To keep them, add --with-history');
    if (!raisesRevision && isKubernetes)
      note(
        'these are the data of a Kubernetes. If you restore them at a lower revision than its nodes have seen, these miss all changes. For a restore, export without --raise-revision=false and --with-history',
      );
    const raised = raisedTo === undefined ? '' : `. An etcd begins with them at revision ${raisedTo}`;
    io.stdout(
      escapeControls(`exported ${to}: ${keys} ${keys === 1 ? 'key' : 'keys'} at ${describePast(past)}${raised}\n`),
    );
  });
}

/** The moment, without the archived changes after it. */
export async function openExported(
  source: OpenedSource,
  command: Pick<ExportCommand, 'source' | 'at'> & { readonly withHistory?: boolean },
  io: Terminal,
): Promise<HistoryAtMoment> {
  const found = await source.at(command.at, undefined, command.withHistory ? undefined : { what: 'keys' });
  if (command.source.kind !== 'cluster' && command.at === 'last')
    noteTo(io)('this is one snapshot. If a policy has archived later changes, --store and --cluster include them');
  return source.withoutLaterChanges(found);
}

/** Fills an empty file. */
export const writeMoment = (
  past: HistoryAtMoment,
  file: FileHandle,
  raisedTo: number | undefined,
  signal: AbortSignal,
) => exportState({ ...past, file: past.file!, meta: past.summary!.meta, raisedTo }, file, { folder: tmpdir(), signal });
