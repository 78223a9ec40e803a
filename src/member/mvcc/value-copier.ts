/** Copies the values of an answer to their places in it. Those on the disk are read in the order of their files. */
import { SlabReader, type StoredBytes, type StoredPart, type ValuePlace } from './slabs.ts';

/** A few short values are read at once. From the page cache, that is several times faster than in another thread. */
const MAX_QUICK_VALUES = 16;
export const MAX_QUICK_BYTES = 65_536;
/** Reading over a gap of this size costs less than another read. */
export const MAX_GAP_BYTES = 16_384;
export const MAX_RUN_BYTES = 524_288;
/** Values are sorted within stretches of a file, because sorting all of them at once would hold up other work. */
const STRETCH_BYTES = 1 << 20;
/** Reads of one answer that are under way together. */
const LANES = 4;
/** For a read up to this size, a trip to another thread costs more than the bytes do. So such reads share a trip. */
const MAX_SHORT_BYTES = 32_768;
/** Fewer short reads are not worth the memory of a thread. More would keep other answers waiting. */
const MIN_GATHERED = 16;
const MAX_GATHERED = 512;

interface Copy {
  readonly from: number;
  readonly size: number;
  readonly to: number;
}

/**
 * The fields of one `Copy` after the other. An object for each value would outlive many collections, and make each of
 * them long.
 */
type PackedCopies = number[];

function unpack(packed: PackedCopies): Copy[] {
  const copies: Copy[] = [];
  for (let at = 0; at < packed.length; at += 3)
    copies.push({ from: packed[at]!, size: packed[at + 1]!, to: packed[at + 2]! });
  return copies;
}

/** Values that one read brings. */
interface Run extends StoredPart {
  end: number;
  readonly copies: Copy[];
}

/** New memory for the reads of each answer would make V8 collect garbage. */
const idleReaders: SlabReader[] = [];

export class ValueCopier {
  readonly #target: Uint8Array | undefined;
  /**
   * The lists have gaps for stretches without a value. The map also keeps the files open, whatever is compacted or
   * moved meanwhile.
   */
  readonly #stretches = new Map<StoredBytes, PackedCopies[]>();
  #count = 0;
  #bytes = 0;

  /** Without a target, the values are only brought into the page cache. */
  constructor(target?: Uint8Array) {
    this.#target = target;
  }

  /** A value in memory is copied at once. */
  add({ slab, at, size }: ValuePlace, to = 0): void {
    const { stored } = slab;
    if (stored === undefined) {
      this.#target?.set(slab.read(at, size), to);
      return;
    }
    const from = slab.base + at;
    const stretch = Math.floor(from / STRETCH_BYTES);
    const stretches = this.#stretches.get(stored) ?? [];
    if (stretches.length === 0) this.#stretches.set(stored, stretches);
    if (stretches[stretch]) stretches[stretch].push(from, size, to);
    else stretches[stretch] = [from, size, to];
    this.#count++;
    this.#bytes += size;
  }

  /**
   * Undefined if all values are copied already. `check` is called before each read, and may end the work by throwing.
   */
  finish(check?: () => void): Promise<void> | undefined {
    return this.#count === 0 || this.#copyNow() ? undefined : this.#copyInBackground(check);
  }

  #copyNow(): boolean {
    if (this.#count > MAX_QUICK_VALUES || this.#bytes > MAX_QUICK_BYTES) return false;
    for (const { stored, copies } of this.#planRuns()) {
      for (const { from, size, to } of copies) {
        if (stored.isSlow) return false;
        const value = stored.read(from, size);
        this.#target?.set(value, to);
      }
    }
    return true;
  }

  async #copyInBackground(check?: () => void): Promise<void> {
    const plan = this.#planRuns();
    let next = plan.next();
    /** Sets short runs aside, until there are enough of them or another file begins. */
    function* listLongRuns(short: Run[]): Generator<Run> {
      for (; !next.done && short.length < MAX_GATHERED; next = plan.next()) {
        const run = next.value;
        if (short[0]?.stored.sharesFileWith(run.stored) === false) return;
        if (run.end - run.from > MAX_SHORT_BYTES) yield run;
        else short.push(run);
      }
    }
    while (!next.done) {
      const short: Run[] = [];
      await this.#copyEach(listLongRuns(short), check);
      const done = short.length < MIN_GATHERED ? 0 : await this.#copyTogether(short, check);
      if (done < short.length) await this.#copyEach(short.slice(done).values(), check);
    }
  }

  /** Resolves to the number of runs that are copied. */
  #copyTogether(runs: readonly Run[], check?: () => void): Promise<number> {
    check?.();
    return runs[0]!.stored.gather(runs, (bytes, start, index) => {
      for (const { from, size, to } of runs[index]!.copies)
        this.#target?.set(bytes.subarray(from - start, from - start + size), to);
    });
  }

  /** The lanes share `runs`. One that fails ends it for all. */
  async #copyEach(runs: IterableIterator<Run>, check?: () => void): Promise<void> {
    const work = async (): Promise<void> => {
      const reader = idleReaders.pop() ?? new SlabReader();
      for (const { stored, from, end, copies } of runs) {
        check?.();
        await stored.load(from, end - from, reader, 0);
        for (const copy of copies) this.#target?.set(stored.view(copy.from, copy.size, reader), copy.to);
      }
      if (idleReaders.length < LANES) idleReaders.push(reader);
    };
    await Promise.all(Array.from({ length: Math.min(LANES, this.#count) }, work));
  }

  *#planRuns(): Generator<Run> {
    for (const stored of [...this.#stretches.keys()].sort((a, b) => a.position - b.position)) {
      let run: Run | undefined;
      const stretches = this.#stretches.get(stored)!;
      for (const packed of stretches.length === 1 ? stretches : Object.values(stretches)) {
        for (const copy of unpack(packed).sort((a, b) => a.from - b.from)) {
          if (run === undefined || copy.from > run.end + MAX_GAP_BYTES || copy.from >= run.from + MAX_RUN_BYTES) {
            if (run) yield run;
            run = { stored, from: copy.from, end: 0, copies: [copy] };
          } else run.copies.push(copy);
          run.end = copy.from + copy.size;
        }
      }
      yield run!;
    }
  }
}
