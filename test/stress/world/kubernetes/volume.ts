/** A member's volume in memory. A file may claim a size of its own, so that large data cost nothing. */
import { basename, dirname } from 'node:path';
import { dataFolder } from '../../../../src/engines/member-containers.ts';
import type { Disk } from '../../../../src/member/storage/disk.ts';

/** A file whose content is a value of the model. */
export interface Modelled {
  readonly sizeBytes: number;
}

type File = Uint8Array | Modelled;
type Folder = Map<string, Folder | File>;

const failure = (code: string, path: string, words = code): Error =>
  Object.assign(new Error(`${code}: ${words}, ${path}`), { code });

export class Volume {
  capacityBytes: number;
  /** What files of other programs take. */
  foreignBytes = 0;
  /** Called after a file of the model was deleted. */
  onRemoved: ((file: Modelled, path: string) => void) | undefined;
  readonly #root: Folder = new Map();

  constructor(capacityBytes: number) {
    this.capacityBytes = capacityBytes;
  }

  get freeBytes(): number {
    return Math.max(0, this.capacityBytes - this.foreignBytes - this.usedBytes(dataFolder));
  }

  usedBytes(path: string): number {
    return this.files(path).reduce((sum, [, file]) => sum + sizeOf(file), 0);
  }

  /** All files at or below a path, with their paths. */
  files(path = dataFolder): [string, File][] {
    const found = this.find(path);
    if (!(found instanceof Map)) return found ? [[path, found]] : [];
    return [...found.keys()].flatMap((name) => this.files(`${path}/${name}`));
  }

  find(path: string): Folder | File | undefined {
    if (!path.startsWith(dataFolder)) throw failure('ENOENT', path, 'not on the volume');
    let at: Folder | File | undefined = this.#root;
    for (const name of path.slice(dataFolder.length).split('/'))
      if (name !== '') at = at instanceof Map ? at.get(name) : undefined;
    return at;
  }

  /** Also makes the folders above the file. */
  put(path: string, file: File): void {
    if (sizeOf(file) > this.freeBytes) throw failure('ENOSPC', path, 'no space left on device');
    this.#makeFolders(dirname(path)).set(basename(path), file);
  }

  /** The volume as one process uses it. Each operation first awaits `turn`, where the process may be killed. */
  open(turn: (writes: boolean) => Promise<void>): Disk {
    const unknown = (): never => {
      throw new TypeError('the model has only whole files');
    };
    return {
      ...{ readNow: unknown, openToRead: unknown, openNameless: unknown },
      list: async (path) => {
        await turn(false);
        return [...this.#folder(path).keys()];
      },
      read: async (path) => {
        await turn(false);
        const file = this.find(path);
        if (!(file instanceof Uint8Array)) throw failure('ENOENT', path);
        return Buffer.from(file);
      },
      makeFolder: async (path) => {
        await turn(true);
        this.#folder(dirname(path));
        this.#makeFolders(path);
      },
      writeNew: async (path, bytes) => {
        await turn(true);
        if (this.#folder(dirname(path)).has(basename(path))) throw failure('EEXIST', path);
        this.put(path, bytes);
      },
      rename: async (from, to) => {
        await turn(true);
        const [moved, there] = [this.find(from), this.find(to)];
        if (!moved) throw failure('ENOENT', from);
        if (there instanceof Map && there.size > 0) throw failure('ENOTEMPTY', to);
        this.#folder(dirname(to)).set(basename(to), moved);
        this.#folder(dirname(from)).delete(basename(from));
      },
      // File by file: a process can be killed in the middle.
      remove: async (path) => {
        for (const [each, file] of this.files(path)) {
          await turn(true);
          this.#folder(dirname(each)).delete(basename(each));
          if (!(file instanceof Uint8Array)) this.onRemoved?.(file, each);
        }
        if (this.find(path)) this.#folder(dirname(path)).delete(basename(path));
      },
      syncFolder: () => turn(false),
      stream: unknown,
      create: unknown,
      openAppend: unknown,
    };
  }

  #folder(path: string): Folder {
    const found = this.find(path);
    if (!(found instanceof Map)) throw failure(found ? 'ENOTDIR' : 'ENOENT', path);
    return found;
  }

  #makeFolders(path: string): Folder {
    if (!this.find(path)) this.#makeFolders(dirname(path)).set(basename(path), new Map());
    return this.#folder(path);
  }
}

const sizeOf = (file: File): number => (file instanceof Uint8Array ? file.length : file.sizeBytes);
