/**
 * Makes a snapshot for a new cluster of another one's bytes while those are read. The records stay as they are; only
 * what comes before and after them is new. So the bytes can be written to disk while they are still being checked.
 *
 * The head tells of what follows the records, so it comes last. Zeros hold its place until then.
 */
import { crc32c, followed } from '../../base/crc/crc32c.ts';
import { encodedSize, trailerBytes, writeRecordHead } from './encoding.ts';
import { type Piece, type Restored, type RestoreOptions, Restorer } from './restore.ts';
import { encodeJson, encodeSections, headOf, preambleBytes, trailerOf } from './snapshot.ts';

export interface Renewal<Given> extends Pick<RestoreOptions, 'values' | 'stored'> {
  /** At least what `measureHead` gives. */
  readonly headBytes: number;
  readonly attachment: unknown;
  /** Gets the verified state, and returns the new sections. It may change revisions and leases, and delete keys. */
  readonly amend: (old: Restored) => Restored['sections'];
  /** Gets the new snapshot in its order. `piece`: the bytes are all of this piece. */
  readonly write: (bytes: Uint8Array, piece?: Given) => Promise<void>;
}

export interface Renewed extends Restored {
  /** Replaces the zeros that were written first. */
  readonly head: Uint8Array;
  /** What was written after the old records. */
  readonly tail: Uint8Array;
}

/** For the header's other fields, with the longest numbers. */
const fieldsBytes = 256;
const SPACE = 0x20;

export const measureHead = (attachment: unknown): number =>
  preambleBytes + fieldsBytes + encodeJson({ attachment }).length;

/** Fails as `Restorer` does. */
export async function renewStore<Given extends Piece>(
  pieces: AsyncIterable<Given>,
  { headBytes, attachment, amend, write, ...options }: Renewal<Given>,
): Promise<Renewed> {
  const restorer = new Restorer({ ...options, isAlone: true, headBytes });
  const add: typeof write = (bytes, piece) => {
    restorer.file?.append(bytes);
    return write(bytes, piece);
  };
  await add(new Uint8Array(headBytes));
  const copied = { bytes: 0, crc: 0 };
  for await (const piece of pieces) {
    restorer.write(piece);
    const records = restorer.findRecords(piece.bytes);
    const isWhole = records.length === piece.bytes.length;
    copied.crc = isWhole ? followed(copied.crc, records.length) ^ piece.crc32c : crc32c(copied.crc, records);
    copied.bytes += records.length;
    await add(records, isWhole ? piece : undefined);
  }
  const old = restorer.finish();
  const { store } = old;
  const sections = amend(old);
  const deletions = store.history.since(old.header.revision + 1, Infinity, Infinity).changes;
  const beside = encodeSections({ ...Object.fromEntries(sections), leases: store.leases.encode() });
  const sizes = [...deletions.map(encodedSize), ...beside.map(({ length }) => length)];
  const tail = new Uint8Array(sizes.reduce((sum, size) => sum + size, trailerBytes));
  let filled = deletions.reduce((at, deletion) => writeRecordHead(tail, at, deletion), 0);
  for (const part of beside) {
    tail.set(part, filled);
    filled += part.length;
  }

  const { revision, compactRevision, keys } = store;
  const { index, term } = old.header;
  const records = old.header.records + deletions.length;
  const described = { index, term, revision, compactRevision, keys, records, attachment };
  const sizeBytes = headBytes + copied.bytes + tail.length;
  // Spaces at the end change nothing in JSON.
  const json = new Uint8Array(headBytes - preambleBytes).fill(SPACE);
  json.set(encodeJson(described));
  const head = headOf(json, sizeBytes, beside);
  const crc = crc32c(followed(crc32c(0, head), copied.bytes) ^ copied.crc, tail, 0, filled);
  tail.set(trailerOf(records, crc), filled);
  await add(tail);
  restorer.file?.fillHead(head);
  return { store, header: { ...described, sizeBytes }, sections, head, tail };
}
