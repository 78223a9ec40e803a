/**
 * Unpacks LZW as Go's compress/lzw writes it: least significant bits first, and literals of eight bits. etcd-druid does
 * so for `.Z`. Unix's own compress has the same file ending, but another form.
 */
import { ArchiveError } from '../../format/types.ts';

const clear = 256;
const end = 257;
const MAX_CODES = 4096;
const outputBytes = 64 * 1024;

export class Lzw {
  readonly #prefix = new Uint16Array(MAX_CODES);
  readonly #suffix = new Uint8Array(MAX_CODES);
  readonly #length = new Uint16Array(MAX_CODES).fill(1, 0, clear);
  #next = end + 1;
  #width = 9;
  /** The code before; -1 after a clear. */
  #last = -1;
  #bits = 0;
  #held = 0;
  #ended = false;

  constructor() {
    for (let code = 0; code < clear; code++) this.#suffix[code] = code;
  }

  get ended(): boolean {
    return this.#ended;
  }

  /** Throws for data that are no LZW. */
  *decode(chunk: Uint8Array): Generator<Uint8Array, void, undefined> {
    let output = Buffer.allocUnsafe(outputBytes);
    let used = 0;
    for (let at = 0; at < chunk.length && !this.#ended; at++) {
      this.#bits |= chunk[at]! << this.#held;
      this.#held += 8;
      if (this.#held < this.#width) continue;
      const code = this.#bits & ((1 << this.#width) - 1);
      this.#bits >>>= this.#width;
      this.#held -= this.#width;
      if (code === clear) {
        [this.#next, this.#width, this.#last] = [end + 1, 9, -1];
        continue;
      }
      if (code === end) {
        this.#ended = true;
        break;
      }
      const length = this.#learn(code);
      if (used + length > output.length) {
        yield output.subarray(0, used);
        output = Buffer.allocUnsafe(outputBytes);
        used = 0;
      }
      used += length;
      for (let left = code, to = used - 1; to >= used - length; to--) {
        output[to] = this.#suffix[left]!;
        left = this.#prefix[left]!;
      }
    }
    if (used > 0) yield output.subarray(0, used);
  }

  /**
   * Adds a new code for the last code's string with the first byte of this one's. Returns the length of this one's
   * string.
   */
  #learn(code: number): number {
    const last = this.#last;
    const isNew = code === this.#next && last >= 0;
    if (code >= this.#next && !isNew) throw damageError();
    this.#last = code;
    if (last >= 0 && this.#next < MAX_CODES) {
      let first = isNew ? last : code;
      while (first >= clear) first = this.#prefix[first]!;
      this.#prefix[this.#next] = last;
      this.#suffix[this.#next] = first;
      this.#length[this.#next] = this.#length[last]! + 1;
      this.#next += 1;
      if (this.#next === 1 << this.#width && this.#width < 12) this.#width += 1;
    }
    return this.#length[code]!;
  }
}

export async function* unpackLzw(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
  const lzw = new Lzw();
  for await (const chunk of source) yield* lzw.decode(chunk);
  if (!lzw.ended) throw new ArchiveError('ARCHIVE_TRUNCATED', 'the compressed etcd snapshot is cut: copy it again');
}

function damageError(): ArchiveError {
  return new ArchiveError('ARCHIVE_SOURCE_INVALID', 'the compressed etcd snapshot is damaged: copy it again');
}
