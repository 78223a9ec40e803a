/**
 * A disk in memory with the faults of real ones: it loses, tears and reorders unsynced writes, fails, fills up, flips
 * bits, and is slow. `kill` and `losePower` end the process that uses it, and return the disk that the next process
 * finds. It can also keep a journal of all operations, so that a test can ask later what a crash before any of them
 * would have left.
 */
import { basename, dirname } from 'node:path';
import {
  type AppendFile,
  type Disk,
  type DiskSize,
  type NamelessFile,
  type NewFile,
  type OpenFile,
  streamChunkBytes,
} from '../../../src/member/storage/disk.ts';
import {
  type Change,
  type Fate,
  failure,
  Image,
  left,
  missing,
  type Node,
  uncovered,
  type Write,
} from './disk-image.ts';
import { type Asked, despite, type Failure, isUnsynced, type Operation } from './disk-operations.ts';

export { type Fate, sector } from './disk-image.ts';
export { type Asked, type Failure, type Operation, once } from './disk-operations.ts';

export interface MemoryDiskOptions {
  /**
   * Called before an operation takes effect, and again before it is answered. While it waits, other operations
   * continue.
   */
  readonly pause?: (asked: Asked, when: 'before' | 'after') => Promise<void>;
  /** `false`: no journal, which would grow forever. `killed`, `powerLost` and `syncFailed` need one. */
  readonly journal?: boolean;
}

interface Unsynced {
  readonly place: number;
  readonly operation: Write | Change;
}

/** The part of the disk that survives the process. */
interface Inside {
  /** The contents that the kernel shows. */
  readonly now: Image;
  /** The contents after a power failure. */
  readonly platter: Image;
  unsynced: Unsynced[];
  /** The number of operations so far, which is the place of the next one. */
  places: number;
  nodes: number;
  /** The contents at the beginning of the journal. */
  readonly base: Image | undefined;
  readonly journal: Operation[];
}

function insideOf(platter: Image, journal: boolean, nodes = 1): Inside {
  const base = journal ? platter.copy() : undefined;
  return { now: platter.copy(), platter, unsynced: [], places: 0, nodes, base, journal: [] };
}

export class MemoryDisk implements Disk {
  /**
   * Called before an operation takes effect. Its result says how the operation fails. If a sync fails, its writes are
   * doomed: the kernel shows them and takes them for clean, and only `losePower` decides what is left of them.
   */
  fails: ((asked: Asked) => Failure | undefined) | undefined;
  /** Can change the bytes of one read, or of one chunk of a stream. */
  onRead: ((path: string, bytes: Uint8Array, offset: number) => void) | undefined;
  /** `gather` ends after this many pieces, as it does on a slow disk. */
  maxGathered = Number.POSITIVE_INFINITY;
  /** The size of the disk in bytes. If a write does not fit, its first part is written, and it fails with ENOSPC. */
  capacity = Number.POSITIVE_INFINITY;
  readonly #options: MemoryDiskOptions;
  readonly #inside: Inside;
  /** Operations that have not taken effect yet. `kill` decides what happens to them. */
  readonly #underWay = new Set<() => Operation | undefined>();
  #dead = false;

  constructor(options: MemoryDiskOptions = {}, inside?: Inside) {
    this.#options = options;
    this.#inside = inside ?? insideOf(new Image(), options.journal ?? true);
  }

  /** All operations since the disk was created or lost its power. */
  get journal(): readonly Operation[] {
    return this.#inside.journal;
  }

  note(what: string): void {
    this.#do({ type: 'note', what });
  }

  /**
   * Ends the process now. None of its later requests has an effect or an answer. `underWay` decides about each write,
   * sync or rename that has not taken effect yet. All earlier writes can be read.
   */
  kill(underWay: (operation: Operation) => Fate = () => 'lost'): MemoryDisk {
    for (const operation of this.#die()) {
      const fate = underWay(operation);
      const pieces = isUnsynced(operation) ? left(operation, fate) : fate === 'lost' ? [] : [operation];
      for (const piece of pieces) this.#do(piece);
    }
    return this.#next(this.#inside);
  }

  /** Ends the power and the process now. `fate` decides about each unsynced operation. */
  losePower(fate: (operation: Write | Change, isLast: boolean) => Fate): MemoryDisk {
    for (const operation of this.#die()) if (isUnsynced(operation)) this.#do(operation);
    const { platter, unsynced, places, nodes, base } = this.#inside;
    for (const { operation, place } of unsynced)
      for (const piece of left(operation, fate(operation, place === places - 1))) apply(platter, piece);
    return this.#next(insideOf(platter.copy(), base !== undefined, nodes));
  }

  /** A snapshot of the storage: it has only what was synced. This disk goes on. */
  copy(): MemoryDisk {
    const { platter, nodes, base } = this.#inside;
    return this.#next(insideOf(platter.copy(), base !== undefined, nodes));
  }

  /**
   * The disk as if the process had died after `count` operations. If the last one is a write, only `lastBytes` of it
   * are written.
   */
  killed(count: number, lastBytes = Number.POSITIVE_INFINITY): MemoryDisk {
    return this.#replayed(count, (last) =>
      last.type === 'write' ? { ...last, bytes: last.bytes.subarray(0, lastBytes) } : last,
    );
  }

  /** The disk as if the last operation was a write whose sync failed, and the process stopped because of that. */
  syncFailed(count: number): MemoryDisk {
    return this.#replayed(count, (last) => (last.type === 'write' ? { ...last, doomed: true } : last));
  }

  /** The disk as if the power had failed after `count` operations. */
  powerLost(count: number, fate: (operation: Write | Change, isLast: boolean) => Fate): MemoryDisk {
    return this.#replayed(count, (last) => last).losePower(fate);
  }

  /** Flips bits of a stored byte. */
  flip(path: string, at: number, mask: number): void {
    this.#do({ type: 'flip', file: this.#file(path), at, mask });
  }

  /** The path and size of all files. */
  files(): Map<string, number> {
    const files = new Map<string, number>();
    for (const { path, file } of this.#inside.now.walk()) if (file) files.set(path, file.length);
    return files;
  }

  room(): DiskSize {
    let used = 0;
    for (const size of this.files().values()) used += size;
    return { free: Math.max(0, this.capacity - used), total: this.capacity };
  }

  async list(path: string): Promise<string[]> {
    await this.#perform({ type: 'list', path });
    const { now } = this.#inside;
    return [...now.names(now.folder(path))!.keys()];
  }

  async read(path: string): Promise<Buffer> {
    try {
      await this.#perform({ type: 'read', path });
      const bytes = Buffer.from(this.#inside.now.file(this.#file(path))!.bytes);
      this.onRead?.(path, bytes, 0);
      return bytes;
    } catch (error) {
      throw new Error(`${path} cannot be read at offset 0: ${(error as Error).message}`, { cause: error });
    }
  }

  /**
   * As on a real disk, a file can be read to its end after it was removed. The buffer of a chunk is used again for the
   * next one.
   */
  async *stream(path: string, offset: number): AsyncGenerator<Uint8Array> {
    await this.#perform({ type: 'open', path });
    const file = this.#inside.now.file(this.#file(path))!;
    const chunk = Buffer.alloc(Math.min(streamChunkBytes, Math.max(0, file.length - offset)));
    for (let at = offset; at < file.length;) {
      await this.#perform({ type: 'read', path, at });
      const bytes = chunk.subarray(0, file.bytes.copy(chunk, 0, at));
      this.onRead?.(path, bytes, at);
      at += bytes.length;
      yield bytes;
    }
  }

  readNow(path: string, at: number, into: Buffer): Buffer {
    return into.subarray(0, this.openToRead(path).read(into, at));
  }

  openToRead(path: string): OpenFile {
    const file = this.#inside.now.file(this.#file(path))!;
    return this.#openFile(path, (into, at) => {
      const length = file.bytes.copy(into, 0, Math.min(at, file.length));
      this.onRead?.(path, into.subarray(0, length), at);
      return length;
    });
  }

  #openFile(path: string, read: OpenFile['read']): OpenFile {
    return {
      read,
      readLater: (into, at) => this.#perform({ type: 'readLater', path, at }).then(() => read(into, at)),
      gather: async (pieces, take) => {
        await this.#perform({ type: 'readLater', path, at: pieces[0]!.position });
        for (const [n, { position, length }] of pieces.entries()) {
          const bytes = new Uint8Array(length);
          if (n === this.maxGathered || read(bytes, position) < length) return n;
          take(bytes, n);
        }
        return pieces.length;
      },
      close: async () => {},
    };
  }

  /**
   * It takes none of the capacity, because its size depends on garbage collection. Its writes fail while the disk has a
   * limit.
   */
  openNameless(folder: string): NamelessFile {
    const written = new Map<number, Buffer>();
    const writeNow = (bytes: Uint8Array, at: number): void => {
      if (Number.isFinite(this.capacity)) throw failure('ENOSPC', folder);
      written.set(at, Buffer.from(bytes));
    };
    return {
      writeNow,
      write: async (bytes, at) => writeNow(bytes, at),
      ...this.#openFile(folder, (into, at) => {
        let from = at;
        while (!written.has(from)) from--;
        const length = written.get(from)!.copy(into, 0, at - from);
        this.onRead?.(folder, into.subarray(0, length), at);
        return length;
      }),
    };
  }

  async makeFolder(path: string): Promise<void> {
    if (this.#inside.now.find(path) !== undefined) return;
    await this.#perform({ type: 'makeFolder', path }, () =>
      this.#inside.now.find(path) === undefined ? this.#link(path, 'folder') : undefined,
    );
  }

  async create(path: string): Promise<NewFile> {
    let file: Node | undefined;
    await this.#perform({ type: 'create', path }, () => {
      if (this.#inside.now.find(path) !== undefined) throw failure('EEXIST', path);
      const link = this.#link(path, 'file');
      file = link.node;
      return link;
    });
    const opened = file!;
    let size = 0;
    return {
      append: async (bytes) => {
        await this.#write(path, opened, bytes, size);
        size += bytes.length;
      },
      sync: () => this.#sync(path, opened),
      close: () => this.#end(),
    };
  }

  async writeNew(path: string, bytes: Uint8Array): Promise<void> {
    const file = await this.create(path);
    await file.append(bytes);
    await file.sync();
    await file.close();
  }

  async rename(from: string, to: string): Promise<void> {
    await this.#perform({ type: 'rename', path: from }, () => {
      const { now } = this.#inside;
      const node = now.find(from);
      if (node === undefined || dirname(from) !== dirname(to)) throw missing(from);
      if (now.names(now.find(to) ?? -1)?.size) throw failure('ENOTEMPTY', to);
      return { type: 'rename', folder: now.folder(dirname(from)), from: basename(from), to: basename(to), node };
    });
  }

  /** Removes the contents of a folder one by one, and then the folder. */
  async remove(path: string): Promise<void> {
    const { now } = this.#inside;
    const node = now.find(path);
    for (const name of [...(now.names(node ?? -1)?.keys() ?? [])]) await this.remove(`${path}/${name}`);
    await this.#perform({ type: 'remove', path }, () =>
      now.find(path) === undefined
        ? undefined
        : { type: 'unlink', folder: now.folder(dirname(path)), name: basename(path) },
    );
  }

  async syncFolder(path: string): Promise<void> {
    await this.#perform({ type: 'syncFolder', path }, () => ({
      type: 'syncFolder',
      folder: this.#inside.now.folder(path),
    }));
  }

  async openAppend(path: string): Promise<AppendFile> {
    await this.#perform({ type: 'open', path });
    const file = this.#file(path);
    return {
      write: async (bytes, at) => {
        const only = await this.#write(path, file, bytes, at);
        await this.#sync(path, file, only);
      },
      zero: async (from, to) => {
        await this.#write(path, file, new Uint8Array(to - from), from);
        await this.#sync(path, file);
      },
      close: () => this.#end(),
    };
  }

  #file(path: string): Node {
    const node = this.#inside.now.find(path);
    if (node === undefined || !this.#inside.now.file(node)) throw missing(path);
    return node;
  }

  #link(path: string, kind: 'file' | 'folder'): Extract<Change, { type: 'link' }> {
    const { now } = this.#inside;
    return { type: 'link', folder: now.folder(dirname(path)), name: basename(path), node: this.#inside.nodes, kind };
  }

  async #write(path: string, file: Node, bytes: Uint8Array, at: number): Promise<number> {
    if (bytes.length === 0) return -1;
    return this.#perform({ type: 'write', path, at, bytes: bytes.length }, () => ({
      type: 'write',
      file,
      at,
      bytes: Uint8Array.from(bytes),
    }));
  }

  async #sync(path: string, file: Node, only?: number): Promise<void> {
    await this.#perform({ type: 'sync', path }, () => ({ type: 'sync', file, only }));
  }

  #end(): Promise<void> {
    return this.#dead ? never() : Promise.resolve();
  }

  /** Resolves to the operation's place in the journal. `plan` is called when the operation takes effect. */
  async #perform(asked: Asked, plan: () => Operation | undefined = () => undefined): Promise<number> {
    const { pause } = this.#options;
    if (this.#dead) await never();
    if (pause) {
      this.#underWay.add(plan);
      await pause(asked, 'before');
      if (this.#dead) await never();
      this.#underWay.delete(plan);
    }
    const planned = plan();
    const failed = this.fails?.(asked) ?? this.#withoutRoom(planned);
    const operation = failed ? despite(planned, failed) : planned;
    const place = operation ? this.#do(operation) : -1;
    if (pause) await pause(asked, 'after');
    if (this.#dead) await never();
    if (failed)
      throw Object.assign(failure(failed.code, `${asked.type} ${asked.path}`), { syscall: callOf(planned, asked) });
    return place;
  }

  #withoutRoom(operation: Operation | undefined): Failure | undefined {
    if (operation?.type !== 'write' || this.capacity === Number.POSITIVE_INFINITY) return undefined;
    const { file, at, bytes } = operation;
    const size = this.#inside.now.file(file)?.length ?? 0;
    const fits = size + this.room().free - at;
    return fits >= bytes.length || at + bytes.length <= size ? undefined : { code: 'ENOSPC', bytes: Math.max(0, fits) };
  }

  #do(operation: Operation): number {
    const inside = this.#inside;
    const { now, platter, unsynced } = inside;
    const place = inside.places++;
    if (inside.base) inside.journal.push(operation);
    switch (operation.type) {
      case 'link':
        inside.nodes = Math.max(inside.nodes, operation.node + 1);
        now.make(operation);
        platter.make(operation);
        now.change(operation);
        unsynced.push({ place, operation });
        break;
      case 'rename':
      case 'unlink':
      case 'write':
        apply(now, operation);
        unsynced.push({ place, operation });
        break;
      case 'sync':
        this.#settle(
          ({ operation: waiting, place: at }) =>
            waiting.type === 'write' &&
            waiting.file === operation.file &&
            !waiting.doomed &&
            (operation.only ?? at) === at,
          operation.failed,
        );
        break;
      case 'syncFolder': {
        const isOfFolder = ({ operation: waiting }: Unsynced): boolean =>
          waiting.type !== 'write' && waiting.folder === operation.folder;
        // If a folder has changed again after a failed sync, the kernel writes all of it, doomed changes included.
        const isChanged = unsynced.some((each) => isOfFolder(each) && !each.operation.doomed);
        this.#settle((each) => isChanged && isOfFolder(each), operation.failed);
        break;
      }
      case 'flip':
        now.flip(operation.file, operation.at, operation.mask);
        platter.flip(operation.file, operation.at, operation.mask);
        break;
      case 'note':
        break;
    }
    return place;
  }

  #settle(isSettled: (waiting: Unsynced) => boolean, failed: true | undefined): void {
    const inside = this.#inside;
    const settled = new Set(inside.unsynced.filter(isSettled));
    if (failed) {
      const doom = ({ place, operation }: Unsynced): Unsynced => ({ place, operation: { ...operation, doomed: true } });
      inside.unsynced = inside.unsynced.map((each) => (settled.has(each) ? doom(each) : each));
      return;
    }
    inside.unsynced = inside.unsynced.filter((each) => !settled.has(each));
    for (const { place, operation } of settled) {
      const gone = new Set(apply(inside.platter, operation));
      if (gone.size > 0)
        inside.unsynced = inside.unsynced.filter(
          ({ operation: other }) => !gone.has(other.type === 'write' ? other.file : other.folder),
        );
      // A new write replaces doomed bytes in the same place.
      if (operation.type === 'write')
        inside.unsynced = inside.unsynced.flatMap((other) =>
          other.place < place && other.operation.type === 'write'
            ? uncovered(other.operation, operation).map((piece) => ({ place: other.place, operation: piece }))
            : [other],
        );
    }
  }

  /** The operations under way when the process died. Each is planned after the one before it was kept or lost. */
  *#die(): Generator<Operation> {
    this.#dead = true;
    for (const plan of this.#underWay) {
      let operation: Operation | undefined;
      try {
        operation = plan();
      } catch {
        // An operation that would have failed has no effect.
      }
      if (operation) yield operation;
    }
  }

  #next(inside: Inside): MemoryDisk {
    const next = new MemoryDisk(this.#options, inside);
    next.fails = this.fails;
    next.onRead = this.onRead;
    next.capacity = this.capacity;
    return next;
  }

  #replayed(count: number, change: (last: Operation) => Operation): MemoryDisk {
    const { base, journal } = this.#inside;
    if (!base) throw new Error('the journal was not kept');
    const disk = new MemoryDisk({}, insideOf(base.copy(), true, this.#inside.nodes));
    for (let at = 0; at < count; at++) disk.#do(at === count - 1 ? change(journal[at]!) : journal[at]!);
    return disk;
  }
}

const never = (): Promise<never> => new Promise(() => {});

/** A write with O_DSYNC is one system call, so the error names it whichever part has failed. */
function callOf(operation: Operation | undefined, asked: Asked): string {
  const isSync = operation?.type === 'syncFolder' || (operation?.type === 'sync' && operation.only === undefined);
  return isSync ? 'fsync' : operation?.type === 'sync' ? 'write' : asked.type;
}

function apply(image: Image, operation: Write | Change): Node[] {
  if (operation.type !== 'write') return image.change(operation);
  image.write(operation);
  return [];
}
