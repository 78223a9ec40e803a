/** The requests to a disk, the operations that they cause, and how they fail. */
import type { Change, Node, Write } from './disk-image.ts';

export type Operation =
  | Change
  | Write
  /**
   * `only`: syncs the write at this place in the journal. Absent: all writes to the file. `failed`: the writes are
   * doomed.
   */
  | { readonly type: 'sync'; readonly file: Node; readonly only?: number; readonly failed?: true }
  | { readonly type: 'syncFolder'; readonly folder: Node; readonly failed?: true }
  | { readonly type: 'flip'; readonly file: Node; readonly at: number; readonly mask: number }
  /** A mark that the test looks for later. */
  | { readonly type: 'note'; readonly what: string };

/** A request to the disk. A durable write is a `write` and a `sync`. A folder is removed file by file. */
export interface Asked {
  readonly type:
    | 'list'
    | 'read'
    | 'readLater'
    | 'makeFolder'
    | 'create'
    | 'open'
    | 'write'
    | 'sync'
    | 'rename'
    | 'remove'
    | 'syncFolder';
  /** The path when the file was opened. */
  readonly path: string;
  /** Of a write. */
  readonly at?: number;
  readonly bytes?: number;
}

export interface Failure {
  readonly code: string;
  /** For a write: how many of its bytes are written although it fails. Default: none. */
  readonly bytes?: number;
}

/** Whether the operation is durable only after a later sync. */
export const isUnsynced = (operation: Operation): operation is Write | Change =>
  ['write', 'link', 'rename', 'unlink'].includes(operation.type);

/** The part of a failed operation that takes effect. */
export function despite(operation: Operation | undefined, { bytes = 0 }: Failure): Operation | undefined {
  if (operation?.type === 'sync' || operation?.type === 'syncFolder') return { ...operation, failed: true };
  if (operation?.type !== 'write' || bytes === 0) return undefined;
  return { ...operation, bytes: operation.bytes.subarray(0, bytes) };
}

/** A value for `fails`: only the next operation of this type fails, on this path or on any. */
export function once(type: Asked['type'], path?: string, code = 'EIO'): (asked: Asked) => Failure | undefined {
  let isDue = true;
  return (asked) => {
    if (!isDue || asked.type !== type || (path ?? asked.path) !== asked.path) return undefined;
    isDue = false;
    return { code };
  };
}
