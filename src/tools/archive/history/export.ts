/** `raftsman archive export`: writes a moment as the file that `etcdctl snapshot save` would have written then. */
import type { FileHandle } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { writeAside } from '../../../archives/format/file.ts';
import { chooseRaisedRevision } from '../../../archives/format/raised-revision.ts';
import { isLandmarkKey } from '../../../archives/kubernetes/object-keys.ts';
import { readKnownRevisions } from '../../../archives/moments/known-revisions.ts';
import { exportState } from '../../../archives/state/export-state.ts';
import { listKeysAt } from '../../../archives/state/records-at.ts';
import { StoreError } from '../../../archives/stores/store.ts';
import type { RevisionTimes } from '../../../base/revision-times.ts';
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
    const past = await openExported(source, command);
    const isKubernetes = (await listKeysAt(past.history, past.revision, isLandmarkKey, signal)).size > 0;
    const raisedTo = raisesRevision
      ? chooseRaisedRevision(await listRevisions(source, past), Date.now(), isKubernetes)
      : undefined;
    const { keys } = await writeAside(to, (file) => writeMoment(past, file, raisedTo, signal), { overwrite: force });
    const note = noteTo(io);
    if (past.plan?.changes) note('users and roles are those of the snapshot: archived changes do not have them');
    if (past.plan?.changes && !withHistory && !raisesRevision)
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
  opened: OpenedSource,
  { at, withHistory }: Pick<ExportCommand, 'at'> & { readonly withHistory?: boolean },
): Promise<HistoryAtMoment> {
  const past = await opened.at(at, { also: withHistory ? 'earlierChanges' : 'nothing' });
  if (opened.source.kind !== 'cluster' && at === 'last')
    noteTo(opened.io)(
      'this is one snapshot. If a policy has archived later changes, --store and --cluster include them',
    );
  return past;
}

/** Points of all histories that the source knows of the moment's cluster. */
export async function listRevisions(
  { source: { archives }, io }: OpenedSource,
  { history, times }: HistoryAtMoment,
): Promise<RevisionTimes> {
  const own = [{ revision: history.newest, time: times.at(-1)?.time ?? 0 }];
  if (archives === undefined) return own;
  try {
    return [...own, ...(await readKnownRevisions(archives.store, archives.prefix, archives))];
  } catch (error) {
    // One archive is read without the right to list.
    if (!(error instanceof StoreError && error.lacksRight)) throw error;
    noteTo(io)(`the credentials may not list ${archives.prefix}, so the new revision rests on this machine's clock`);
    return own;
  }
}

/** Fills an empty file. */
export const writeMoment = (
  past: HistoryAtMoment,
  file: FileHandle,
  raisedTo: number | undefined,
  signal: AbortSignal,
) => exportState({ ...past, file: past.file!, meta: past.summary!.meta, raisedTo }, file, { folder: tmpdir(), signal });
