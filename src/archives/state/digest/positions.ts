/** A set of places in a file, one bit for each possible place. For a file of 2 GiB, this takes at most 45 MB. */
export class Positions {
  readonly #bits: Uint8Array;
  readonly #apart: number;

  /** `apart`: how many bytes there are at least between two places. */
  constructor(sizeBytes: number, apart: number) {
    this.#bits = new Uint8Array(Math.ceil(sizeBytes / apart / 8) + 1);
    this.#apart = apart;
  }

  add(position: number): void {
    const bit = Math.floor(position / this.#apart);
    this.#bits[Math.floor(bit / 8)]! |= 1 << (bit % 8);
  }

  has(position: number): boolean {
    const bit = Math.floor(position / this.#apart);
    return (this.#bits[Math.floor(bit / 8)]! & (1 << (bit % 8))) !== 0;
  }
}
