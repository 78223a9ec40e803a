import { ArchiveError, type ArchiveFacts, type ArchiveMeta, type Keys, type TakenFacts } from '../types.ts';

/** Snapshots of other programs. Each is verified whole once, then its state is streamed. */

export type SourceKind = 'etcd' | 'goraft' | 'hashicorp' | 'snap';

export const sourceKinds: readonly SourceKind[] = ['etcd', 'goraft', 'hashicorp', 'snap'];

/** One snapshot of another program, found good. */
export interface ForeignSource {
  /** The file or folder that was chosen at the user's path. */
  readonly path: string;
  /** As the source has it; `id` is empty where it gives none. */
  readonly meta: Omit<ArchiveMeta, 'raftsman'>;
  /** As in ConvertedFacts. */
  readonly engine: string;
  readonly convertedFrom: string;
  /** Present if a cluster can be restored from the state. The archive is then like one that was taken from a member. */
  readonly facts?: TakenFacts;
  /** For an archive of ours that is only packed again: its facts, which stay as they are. */
  readonly kept?: ArchiveFacts;
  /**
   * For an archive whose bytes must stay as they are, because Vault has sealed it: it is only encrypted or decrypted.
   */
  readonly sealed?: { read(): AsyncIterable<Uint8Array>; readonly keys: Keys | undefined };
  /** SHA-256 of the state, lower-case hexadecimal. */
  readonly stateHash: string;
  /** What the user should know: what was skipped, and what else was found. */
  readonly notes: readonly string[];
  /** Reads the source again, and checks it on the way. It can be called any number of times. */
  state(): AsyncIterable<Uint8Array>;
  /** Present if the source keeps something open. */
  close?(): Promise<void>;
}

export interface SourceOptions {
  /** For archives that are encrypted. */
  readonly keys?: Keys;
  /**
   * The new archive is encrypted, or compressed by other means than gzip. Then the source may be an archive of ours,
   * too.
   */
  readonly repacks?: boolean;
  readonly signal?: AbortSignal;
}

/** Adds the source's path to every error about it. */
export async function inSource<T>(path: string, action: () => Promise<T>): Promise<T> {
  try {
    return await action();
  } catch (error) {
    throw addSourcePath(path, error);
  }
}

export function addSourcePath(path: string, error: unknown): unknown {
  if (!(error instanceof ArchiveError)) return error;
  const { code, message, place } = error;
  return new ArchiveError(code, `${path}: ${message}`, { cause: error, place });
}

export function unreadableError(problem: string): ArchiveError {
  return new ArchiveError('ARCHIVE_SOURCE_INVALID', problem);
}

/** Newest first: by term, then by index, as numbers (HR-06, D4). */
export function compareNewestFirst(a: { term: bigint; index: bigint }, b: { term: bigint; index: bigint }): number {
  if (a.term !== b.term) return a.term > b.term ? -1 : 1;
  if (a.index !== b.index) return a.index > b.index ? -1 : 1;
  return 0;
}
