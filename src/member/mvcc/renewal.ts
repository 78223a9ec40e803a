/**
 * Makes a snapshot for a new cluster of another one's bytes while those are read. The records stay as they are; only
 * what comes before and after them is new. So the bytes can be written to disk while they are still being checked. The
 * new checksum is derived from the old one, so that the records are read only once.
 */
import { crc32c, followed } from '../../base/crc/crc32c.ts';
import { withWholeTime } from './leases.ts';
import { headOf, preambleBytes, sectionHead, trailerOf } from './snapshot.ts';
import type { SnapshotHeader } from './types.ts';

/**
 * Chooses what is new in the header. Everything before its revision counts as compacted. `keepsLength`: no record
 * moves.
 */
export type Renew = (
  header: SnapshotHeader,
) => Pick<SnapshotHeader, 'revision' | 'attachment'> & { readonly keepsLength?: boolean };

/** The checksum at the very end, which covers everything before it. */
const checksumBytes = 4;
const SPACE = 0x20;

export class Renewal {
  readonly header: SnapshotHeader;
  /** The parts before and after the records. */
  #head: readonly Uint8Array[];
  #tail: readonly Uint8Array[] = [];
  /** The difference (XOR) between the new checksum and the old one that the part before the records causes. */
  readonly #difference: number;

  /** `head`: everything before the records of the old snapshot. */
  constructor(old: SnapshotHeader, head: Uint8Array, format: number, renew: Renew) {
    const { sizeBytes, ...kept } = old;
    const { revision, attachment, keepsLength } = renew(old);
    const described = { ...kept, revision, compactRevision: revision, attachment };
    const text = new TextEncoder().encode(JSON.stringify(described));
    const json = new Uint8Array(keepsLength ? head.length - preambleBytes : text.length).fill(SPACE);
    json.set(text);
    this.header = { ...described, sizeBytes: sizeBytes - head.length + preambleBytes + json.length };
    const renewed = headOf(json, this.header.sizeBytes, format);
    this.#head = [renewed];
    const summed = sizeBytes - head.length - checksumBytes;
    this.#difference = followed(crc32c(0, head) ^ crc32c(0, renewed), summed);
  }

  /**
   * Call this after the last record. `crc` is the old checksum. Leases have their whole time again, so that their
   * holders can find the new cluster.
   */
  end(sections: Map<string, Uint8Array>, crc: number): void {
    const before = partsOf(sections);
    const leases = sections.get('leases');
    if (leases !== undefined) sections.set('leases', withWholeTime(leases));
    const after = partsOf(sections);
    const seal = (covered: Uint8Array) =>
      crc ^ this.#difference ^ sumOf([...before, covered]) ^ sumOf([...after, covered]);
    this.#tail = [...after, trailerOf(this.header.records, seal)];
  }

  /** The parts that have become known since the last call. */
  take(): { readonly head: readonly Uint8Array[]; readonly tail: readonly Uint8Array[] } {
    const head = this.#head;
    const tail = this.#tail;
    this.#head = this.#tail = [];
    return { head, tail };
  }
}

const partsOf = (sections: ReadonlyMap<string, Uint8Array>): Uint8Array[] =>
  [...sections].flatMap(([name, bytes]) => [sectionHead(name, bytes.length), bytes]);

const sumOf = (parts: readonly Uint8Array[]): number => parts.reduce((crc, part) => crc32c(crc, part), 0);
