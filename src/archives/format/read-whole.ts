import { readSync } from 'node:fs';
import { ArchiveError } from './types.ts';

/** Fills the buffer from `position` on, synchronously. Throws `ARCHIVE_SOURCE_INVALID` if the file ends too early. */
export function readWhole(fd: number, buffer: Buffer, position: number): Buffer {
  for (let at = 0; at < buffer.length;) {
    const bytes = readSync(fd, buffer, at, buffer.length - at, position + at);
    if (bytes === 0)
      throw new ArchiveError('ARCHIVE_SOURCE_INVALID', `the snapshot ends before byte ${position + buffer.length}`);
    at += bytes;
  }
  return buffer;
}
