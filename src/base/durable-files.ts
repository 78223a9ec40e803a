/** Files and folders that survive a loss of power. */
import { type FileHandle, mkdir, open, readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

const syncMs = 100;

/** Creates the folder and its missing parents, and makes sure that they survive a power loss. */
export async function makeFolder(folder: string): Promise<void> {
  const first = await mkdir(folder, { recursive: true, mode: 0o700 });
  if (first === undefined) return;
  for (let at = folder; at.length >= first.length; at = dirname(at)) await syncFolder(dirname(at));
}

/** `position`: the offset in the file. Default: after what was written last. */
export async function writeAll(file: FileHandle, bytes: Uint8Array, position?: number): Promise<void> {
  let written = 0;
  while (written < bytes.length) {
    const at = position === undefined ? null : position + written;
    written += (await file.write(bytes, written, bytes.length - written, at)).bytesWritten;
  }
}

/** Makes a new or removed name survive a power loss (ES-21). */
export async function syncFolder(path: string): Promise<void> {
  const folder = await open(path, 'r');
  try {
    await folder.sync();
  } finally {
    await folder.close();
  }
}

/** Makes all files in the folder durable. */
export async function syncTree(folder: string): Promise<void> {
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) await syncTree(path);
    else if (entry.isFile()) await syncFile(path);
  }
  await syncFolder(folder);
}

async function syncFile(path: string): Promise<void> {
  await using file = await open(path, 'r+');
  await file.sync();
}

/** Syncs the file while the rest is still being written, so that there is little to wait for in the end. */
export async function syncedMeanwhile<T>(file: FileHandle, writing: Promise<T>): Promise<T> {
  let isWritten = false;
  const written = writing.finally(() => {
    isWritten = true;
  });
  const sync = async () => {
    while (!isWritten) {
      await delay(syncMs);
      await file.datasync();
    }
  };
  const [result] = await Promise.all([written, sync()]);
  return result;
}

/** How many bytes a Job may have in temporary files before its pod is evicted. */
export const temporaryLimitVariable = 'RAFTSMAN_TEMPORARY_BYTES';
