/** The writes that lead to some data. Two histories with the same hash have the same writes. */
import { crc32 } from 'node:zlib';

/** The last write, and through `previous` all before it. */
export interface History {
  readonly revision: number;
  readonly hash: number;
  readonly keys: number;
  /** The bytes of all writes so far, and of those that no later write has replaced. */
  readonly writtenBytes: number;
  readonly liveBytes: number;
  /** When the write was made, in milliseconds since 1970. */
  readonly at: number;
  readonly previous?: History;
}

export interface Write {
  /** No two writes have the same. */
  readonly id: number;
  readonly bytes: number;
  /** It replaces an earlier write of its size, so a compaction frees that much. */
  readonly replaces: boolean;
  readonly at: number;
}

export const noWrites: History = { revision: 1, hash: 0, keys: 0, writtenBytes: 0, liveBytes: 0, at: 0 };

export function append(previous: History, revision: number, { id, bytes, replaces, at }: Write): History {
  return {
    revision,
    hash: crc32(`${id} ${revision}`, previous.hash),
    keys: previous.keys + (replaces ? 0 : 1),
    writtenBytes: previous.writtenBytes + bytes,
    liveBytes: previous.liveBytes + (replaces ? 0 : bytes),
    at,
    previous,
  };
}

/** The history as it was at this revision. */
export function upTo(history: History, revision: number): History {
  let last = history;
  while (last.previous && last.revision > revision) last = last.previous;
  return last;
}

/** The writes of `whole` that `part` lacks, the newest first. Undefined if `part` is no beginning of `whole`. */
export function writesAfter(part: History, whole: History): History[] | undefined {
  const writes: History[] = [];
  for (let last: History | undefined = whole; last; last = last.previous) {
    if (last.hash === part.hash) return writes;
    writes.push(last);
  }
  return undefined;
}
