/** Simulates decay on a disk: bytes in a file change, and the disk reports nothing. */
import { closeSync, openSync, readFileSync, writeSync } from 'node:fs';

/**
 * Overwrites up to `length` bytes. `at` is a fraction of the written part of the file: the end of a log is allocated
 * but unused, and damage there would show nothing.
 */
export function rot(file: string, at: number, length: number): void {
  const bytes = readFileSync(file);
  const written = bytes.findLastIndex((byte) => byte !== 0) + 1;
  if (written === 0) throw new Error(`nothing is written in ${file}, so nothing can rot there`);
  const begin = Math.floor(written * at);
  overwrite(file, begin, Buffer.alloc(Math.min(length, written - begin), 0xa5));
}

export function overwrite(file: string, position: number, bytes: Uint8Array): void {
  const handle = openSync(file, 'r+');
  try {
    writeSync(handle, bytes, 0, bytes.length, position);
  } finally {
    closeSync(handle);
  }
}
