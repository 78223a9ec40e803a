/**
 * Where the objects of all clusters wait for the store. They are as the store gets them, so also encrypted. They end
 * with the pod.
 */
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Log } from '../../base/log.ts';

export interface SpooledObject {
  read(): Promise<Buffer>;
  remove(): Promise<void>;
}

/** A file takes whole blocks, and the kubelet counts those. */
const blockBytes = 4096;

export class SpoolFolder {
  readonly #folder: string;
  readonly #log: Log;
  #freeBytes: number;
  #files = 0;
  #isFull = false;

  static async create(parent: string, maxBytes: number, log: Log): Promise<SpoolFolder> {
    await mkdir(parent, { recursive: true });
    return new SpoolFolder(await mkdtemp(join(parent, 'changes-')), maxBytes, log);
  }

  private constructor(folder: string, maxBytes: number, log: Log) {
    this.#folder = folder;
    this.#freeBytes = maxBytes;
    this.#log = log;
  }

  /** Undefined if there is no room. */
  async write(bytes: Buffer): Promise<SpooledObject | undefined> {
    const takenBytes = Math.ceil(bytes.length / blockBytes) * blockBytes;
    if (takenBytes > this.#freeBytes) return this.#refuse();
    this.#freeBytes -= takenBytes;
    const path = join(this.#folder, String(this.#files++));
    const remove = async () => {
      await rm(path, { force: true }).catch((error: unknown) => this.#log.warn('a spooled file stays', { error }));
      this.#freeBytes += takenBytes;
    };
    try {
      await writeFile(path, bytes, { mode: 0o600 });
    } catch (error) {
      await remove();
      return this.#refuse(error);
    }
    this.#isFull = false;
    return { read: () => readFile(path), remove };
  }

  close(): Promise<void> {
    return rm(this.#folder, { recursive: true, force: true });
  }

  #refuse(error?: unknown): undefined {
    if (!this.#isFull)
      this.#log.warn('the spool is full: further changes wait in their cluster, as old revisions', { error });
    this.#isFull = true;
  }
}
