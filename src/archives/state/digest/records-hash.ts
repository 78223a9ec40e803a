import { crc32c } from '../../../base/crc/crc32c.ts';

/**
 * The checksum that etcd's `HashKV` gives for these records. They are collected, since a long checksum is several times
 * faster.
 */
export class RecordsChecksum {
  readonly #waiting = Buffer.allocUnsafeSlow(256 << 10);
  #used = this.#waiting.write('key');
  #crc = 0;

  add(bytes: Uint8Array): void {
    if (this.#used + bytes.length > this.#waiting.length) {
      this.#crc = crc32c(this.digest(), bytes);
      this.#used = 0;
      return;
    }
    this.#waiting.set(bytes, this.#used);
    this.#used += bytes.length;
  }

  digest(): number {
    return crc32c(this.#crc, this.#waiting, 0, this.#used);
  }
}
