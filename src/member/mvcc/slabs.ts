/**
 * Holds the values. Small ones share slabs, because a million small typed arrays weigh more than their contents. Slabs that were filled
 * long ago can move to a file, so that memory does not grow with the values.
 */
const empty = new Uint8Array(0);
/** Large enough for the C library to map each slab by itself: a freed slab goes back to the system, whatever lies around it. */
const defaultSlabBytes = 262_144;
/** A value that takes this share of a slab, or more, gets a slab of its own. */
const ownFrom = 1 / 16;
/** The newest values stay in memory: watchers, and clients that change them next, soon read most of them again. */
const defaultKeptBytes = 16 << 20;
/** If more than this waits for the file, values come faster than the background takes them. Whoever brings them then writes. */
const mostWaitingBytes = 16 << 20;

/** Stores values that have not been written lately. */
export interface ValueFile {
  /** Undefined if there is no room for them: they then stay in memory. Does not reject. */
  write(bytes: Uint8Array): Promise<StoredBytes | undefined>;
  /** The same, while everything else waits. */
  writeNow?(bytes: Uint8Array): StoredBytes | undefined;
}

/** Bytes in a file, kept for as long as this object is. Reading throws if they are not the bytes that were written. */
export interface StoredBytes {
  read(at: number, length: number): Uint8Array;
  /** Copies all of them to the beginning of `into`. */
  readAll(into: Uint8Array): void;
}

/** Bytes that hold values. They are kept until the last of those values is gone. */
export class Slab {
  readonly length: number;
  /** Bytes of values that are kept. */
  live = 0;
  /** Bytes of values that are gone. */
  dead = 0;
  /** Somebody may hold a view of its memory, which therefore cannot be used again. */
  isLent = false;
  #bytes: Uint8Array | StoredBytes;

  constructor(bytes: Uint8Array) {
    this.length = bytes.length;
    this.#bytes = bytes;
  }

  /** Undefined once the slab is in a file. */
  get bytes(): Uint8Array | undefined {
    return this.#bytes instanceof Uint8Array ? this.#bytes : undefined;
  }

  leaveTo(stored: StoredBytes): void {
    this.#bytes = stored;
  }

  read(at: number, length: number): Uint8Array {
    const bytes = this.#bytes;
    this.isLent = true;
    return bytes instanceof Uint8Array ? bytes.subarray(at, at + length) : bytes.read(at, length);
  }

  readAll(into: Uint8Array): void {
    if (!(this.#bytes instanceof Uint8Array)) this.#bytes.readAll(into);
  }
}

/** Reads many values in the order in which they were written: each slab comes from the file once, into the same memory. */
export class SlabReader {
  #room = empty;
  #held: Slab | undefined;

  /** The bytes of the whole slab; valid until the next call. */
  bytesOf(slab: Slab): Uint8Array {
    const { bytes } = slab;
    slab.isLent = true;
    if (bytes !== undefined) return bytes;
    if (this.#held === slab) return this.#room;
    if (this.#room.length < slab.length) this.#room = new Uint8Array(slab.length);
    this.#held = undefined;
    slab.readAll(this.#room);
    this.#held = slab;
    return this.#room;
  }
}

const none = new Slab(empty);

export class ValueSlabs {
  readonly #slabBytes: number;
  #filling = none;
  #used = 0;
  #unusedBytes = 0;
  /** Full slabs in memory, the oldest first, and their bytes. */
  readonly #full = new Set<Slab>();
  #fullBytes = 0;
  #file: ValueFile | undefined;
  #keptBytes = defaultKeptBytes;
  /** The slab that is being written in the background. */
  #leaving: Slab | undefined;
  /** The memory of a slab that has left. New memory for each would make V8 walk its heap for every few dozen megabytes. */
  #spare: Uint8Array | undefined;
  /** Where the value that was put last begins in `slab`. */
  at = 0;
  slab = none;

  constructor(slabBytes = defaultSlabBytes) {
    this.#slabBytes = slabBytes;
  }

  /** Bytes of removed values that cannot be freed, because their slab holds other values. */
  get unusedBytes(): number {
    return this.#unusedBytes;
  }

  put(value: Uint8Array): void {
    const { length } = value;
    this.at = 0;
    if (length === 0) {
      this.slab = none;
      return;
    }
    if (length >= this.#slabBytes * ownFrom) {
      this.slab = new Slab(new Uint8Array(value));
      this.slab.live = length;
      this.#onFull(this.slab);
      return;
    }
    if (this.#used + length > this.#filling.length) {
      this.beginAnew();
      this.#filling = new Slab(this.#spare ?? new Uint8Array(this.#slabBytes));
      this.#spare = undefined;
    }
    this.slab = this.#filling;
    this.at = this.#used;
    this.slab.bytes!.set(value, this.at);
    this.#used += length;
    this.slab.live += length;
  }

  /** Begins a new slab, so that later values share none with earlier ones. */
  beginAnew(): void {
    const full = this.#filling;
    this.#filling = none;
    this.#used = 0;
    this.#onFull(full);
  }

  /** Call this when a value of `size` bytes in `slab` is not kept any more. */
  release(slab: Slab, size: number): void {
    slab.live -= size;
    slab.dead += size;
    this.#unusedBytes += size;
    // A slab is freed when its last value is gone.
    if (slab.live > 0) return;
    this.#unusedBytes -= slab.dead;
    slab.dead = 0;
    this.#forget(slab);
  }

  /** From now on, all but the newest `keptBytes` move to the file. Without a file, everything stays in memory. */
  leaveTo(file: ValueFile | undefined, keptBytes = defaultKeptBytes): void {
    this.#file = file;
    this.#keptBytes = keptBytes;
    void this.#leave();
  }

  #onFull(slab: Slab): void {
    if (slab.live === 0) return;
    this.#full.add(slab);
    this.#fullBytes += slab.length;
    if (this.#fullBytes > this.#keptBytes) void this.#leave();
    if (this.#fullBytes > this.#keptBytes + mostWaitingBytes) this.#leaveNow(slab);
  }

  /** Takes the newest slab: it is still in the processor's cache, and one slab for each new one is a short wait. */
  #leaveNow(slab: Slab): void {
    const bytes = slab.bytes!;
    const stored = slab === this.#leaving ? undefined : this.#file?.writeNow?.(bytes);
    if (stored === undefined) return;
    slab.leaveTo(stored);
    this.#forget(slab);
    if (!slab.isLent && bytes.length === this.#slabBytes) this.#spare = bytes;
  }

  #forget(slab: Slab): void {
    if (this.#full.delete(slab)) this.#fullBytes -= slab.length;
  }

  /** One slab at a time: the log's writes go through the same few threads. */
  async #leave(): Promise<void> {
    if (this.#leaving) return;
    while (this.#file !== undefined && this.#fullBytes > this.#keptBytes) {
      const [oldest] = this.#full as Iterable<Slab> as [Slab];
      this.#leaving = oldest;
      const stored = await this.#file.write(oldest.bytes!);
      // Tried again when the next slab is full.
      if (stored === undefined) break;
      oldest.leaveTo(stored);
      this.#forget(oldest);
    }
    this.#leaving = undefined;
  }
}
