import { readWhole } from '../read-whole.ts';

const WINDOW_BYTES = 256 << 10;

/**
 * Reads a file in large pieces where its pages are wanted in their order, and page by page where they are scattered.
 */
export class ReadAhead {
  readonly #fd: number;
  readonly #sizeBytes: number;
  readonly #window = Buffer.allocUnsafeSlow(WINDOW_BYTES);
  #from = 0;
  #end = 0;
  /** Of the last read outside of the window. */
  #strayEnd = 0;

  constructor(fd: number, sizeBytes: number) {
    this.#fd = fd;
    this.#sizeBytes = sizeBytes;
  }

  read(into: Buffer, position: number): Buffer {
    const end = position + into.length;
    if (position < this.#from || end > this.#end) {
      const continuesWindow = position >= this.#from && position < this.#end + WINDOW_BYTES;
      if (into.length > WINDOW_BYTES / 2 || !(continuesWindow || position === this.#strayEnd)) {
        this.#strayEnd = end;
        return readWhole(this.#fd, into, position);
      }
      [this.#from, this.#end] = [position, Math.min(position + WINDOW_BYTES, this.#sizeBytes)];
      readWhole(this.#fd, this.#window.subarray(0, this.#end - position), position);
    }
    this.#window.copy(into, 0, position - this.#from, end - this.#from);
    return into;
  }
}
