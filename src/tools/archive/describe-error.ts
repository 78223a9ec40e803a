/** What `raftsman archive` says about the error that has ended it. */
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { BeforeFirstMoment, describeNearest, FutureMoment } from '../../archives/changes/nearest-moments.ts';
import { isFullAt } from '../../archives/format/file.ts';
import type { ArchiveCommand } from './archive-flags.ts';
import { formatCommand, toFlags } from './history/typed-command.ts';
import { reword } from './terminal-words.ts';

/** Messages about a file for errors of the system, whose own messages name the call that failed. */
const ofSystem: Readonly<Record<string, string>> = {
  ENOENT: 'does not exist',
  ENOTDIR: 'does not exist: a part of its path is a file, not a folder',
  EACCES: 'may not be opened by this user',
  EPERM: 'may not be opened by this user',
  EROFS: 'is on a read-only disk',
};

export function describeError(error: unknown, command: ArchiveCommand): string {
  const { code, path, message } = error as NodeJS.ErrnoException;
  if (code === 'EEXIST') return `${message}: choose another name`;
  const isTemporary = path?.replace(/[0-9a-f]{12}$/, '') === join(tmpdir(), 'raftsman-');
  if (isFullAt(String(message), tmpdir()) || (isTemporary && code === 'ENOSPC'))
    return `the temporary folder ${tmpdir()} has no room for the unpacked data: set TMPDIR to a folder with more room`;
  const plain = code === undefined ? undefined : ofSystem[code];
  if (plain !== undefined && isTemporary)
    return `the temporary folder ${tmpdir()} ${plain} (${code}). Set TMPDIR to a folder with room for the unpacked data`;
  if (plain !== undefined && path !== undefined) return `${path} ${plain} (${code})`;
  const words = ('at' in command && adviseMoment(error)) || reword(message);
  if (code === 'STORE_FOLDER_MISSING') return `${words}, or name its folder with --mount [${code}]`;
  // Codes of Raftsman are worth searching for. Those of the system are already in the message.
  return typeof code === 'string' && /^(ARCHIVE|STORE|ENGINE|CLI|PUT_BACK|KUBEADM)_/.test(code)
    ? `${words} [${code}]`
    : words;
}

/**
 * A time outside of all backups is mostly a typing error. The reasons of single archives and the other histories would
 * hide that.
 */
function adviseMoment(error: unknown): string | undefined {
  if (error instanceof FutureMoment) return `${error.message}. For the newest moment, use --at last`;
  if (!(error instanceof BeforeFirstMoment)) return undefined;
  const { time, first } = error;
  const flags = formatCommand(toFlags({ at: first.revision, 'cluster-id': first.history }));
  return `${new Date(time).toISOString()} is before the first backup. ${describeNearest({ after: first })}. For it, use ${flags}`;
}
