import { readFileSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { pack } from 'tar-stream';

export type Entry = readonly [name: string, path: string | URL, mode: number];

/** A .tar.gz without times, so that the same files give the same checksum. */
export async function packFiles(files: readonly Entry[]): Promise<Buffer> {
  const tar = pack();
  for (const [name, path, mode] of files) tar.entry({ name, mode, mtime: new Date(0) }, readFileSync(path));
  tar.finalize();
  return gzipSync(await buffer(tar));
}
