/**
 * A snapshot's bytes:
 *
 *     magic "RAFTSMAN"   8
 *     format version     1    = 1, or 2 where there are sections
 *     length of all      8    little-endian, header and trailer included
 *     length of header   4    little-endian
 *     header                  JSON
 *     records                 every change kept, in the order of revisions (encoding.ts)
 *     sections                what is kept beside the keys: marker, length and name, length and bytes
 *     trailer            13   marker, number of records, CRC-32C of everything before
 */
import { crc32c } from '../../base/crc/crc32c.ts';
import { varintSize, writeVarint } from '../../base/varint.ts';
import { recordOverhead, sectionMarker, trailerBytes, trailerMarker, writeKey, writeRecordHead } from './encoding.ts';
import { fillBucket } from './etcd-records.ts';
import { changesOf, type History, type HistoryView } from './history.ts';
import { type Load, SlabReader, type ValueSlabs } from './slabs.ts';
import { MvccError, type Snapshot, type SnapshotHeader } from './types.ts';

export const magic = new Uint8Array([0x52, 0x41, 0x46, 0x54, 0x53, 0x4d, 0x41, 0x4e]);
/** A snapshot without sections has the first format, so that versions that know no other can read it. */
export const formatVersions = { plain: 1, withSections: 2 } as const;
export const preambleBytes = 21;
export const headerLengthAt = 17;
/** Longest header that a restore accepts. */
export const maxHeaderBytes = 1_048_576;
const sliceBytes = 65_536;

export interface SnapshotOptions {
  /** Log index and term of the last entry in the state. */
  readonly index: number;
  readonly term: number;
  /** JSON to keep beside the keys, at most 512 KiB. */
  readonly attachment: unknown;
  /** Further parts of the state, by name. */
  readonly sections?: Readonly<Record<string, Uint8Array | undefined>>;
}

export function takeSnapshot(
  state: { readonly revision: number; readonly compactRevision: number; readonly keys: number },
  history: History,
  slabs: ValueSlabs,
  options: SnapshotOptions,
): Snapshot {
  const view = history.view();
  const { index, term, attachment } = options;
  const described = { index, term, ...state, records: view.count, attachment };
  const json = encodeJson(described);
  const sections = encodeSections(options.sections);
  const beside = sections.reduce((sum, { length }) => sum + length, 0);
  const sizeBytes = preambleBytes + json.length + view.bytes + beside + trailerBytes;
  const header: SnapshotHeader = { ...described, sizeBytes };
  let kept: HistoryView | undefined = view;
  const keptView = (): HistoryView => {
    if (kept === undefined) throw new MvccError('MVCC_SNAPSHOT_RELEASED', `the snapshot at ${index} was released`);
    return kept;
  };
  return {
    header,
    slices: (inPlace = false) => skipLoads(slices(header, json, keptView(), sections, inPlace)),
    stream: () => awaitLoads(slices(header, json, keptView(), sections, true)),
    fill: (bucket, hasContent) => fillBucket(bucket, keptView(), state.compactRevision, hasContent),
    adopt: (path, owner) => {
      const file = slabs.adopt(path, sizeBytes, owner);
      return (
        file && {
          file,
          moveValues: (which) => history.moveValues(keptView(), file, preambleBytes + json.length, which),
        }
      );
    },
    release: () => {
      keptView();
      kept = undefined;
    },
  };
}

export const encodeJson = (header: object): Uint8Array => new TextEncoder().encode(JSON.stringify(header));

export const encodeSections = (sections: SnapshotOptions['sections'] = {}): Uint8Array[] =>
  Object.entries(sections).flatMap(([name, bytes]) => (bytes ? [sectionHead(name, bytes.length), bytes] : []));

function sectionHead(name: string, length: number): Uint8Array {
  const bytes = new Uint8Array(1 + varintSize(name.length) + name.length + varintSize(length));
  bytes[0] = sectionMarker;
  writeVarint(bytes, writeKey(bytes, writeVarint(bytes, 1, name.length), name), length);
  return bytes;
}

/**
 * The header of the snapshot that begins with these bytes, unchecked. Undefined if it is no snapshot, or if its header
 * is longer than `head`.
 */
export function headerIn(head: Uint8Array): Omit<SnapshotHeader, 'sizeBytes'> | undefined {
  if (head.length < preambleBytes || !magic.every((byte, at) => head[at] === byte)) return undefined;
  const length = new DataView(head.buffer, head.byteOffset).getUint32(headerLengthAt, true);
  if (preambleBytes + length > head.length) return undefined;
  const json = new TextDecoder().decode(head.subarray(preambleBytes, preambleBytes + length));
  return JSON.parse(json) as Omit<SnapshotHeader, 'sizeBytes'>;
}

/** Everything before the records; `json` is the header. */
export function headOf(json: Uint8Array, sizeBytes: number, sections: readonly Uint8Array[]): Uint8Array {
  const head = new Uint8Array(preambleBytes + json.length);
  head.set(magic);
  const fields = new DataView(head.buffer);
  fields.setUint8(8, sections.length > 0 ? formatVersions.withSections : formatVersions.plain);
  fields.setBigUint64(9, BigInt(sizeBytes), true);
  fields.setUint32(headerLengthAt, json.length, true);
  head.set(json, preambleBytes);
  return head;
}

/** `crc`: the checksum of everything before it. */
export function trailerOf(records: number, crc: number): Uint8Array {
  const trailer = new Uint8Array(trailerBytes);
  const fields = new DataView(trailer.buffer);
  fields.setUint8(0, trailerMarker);
  fields.setBigUint64(1, BigInt(records), true);
  fields.setUint32(9, crc32c(crc, trailer, 0, 9), true);
  return trailer;
}

function* skipLoads(steps: Iterable<Uint8Array | Load>): Generator<Uint8Array> {
  for (const step of steps) if (typeof step !== 'function') yield step;
}

async function* awaitLoads(steps: Iterable<Uint8Array | Load>): AsyncGenerator<Uint8Array> {
  for (const step of steps) {
    if (typeof step === 'function') await step();
    else yield step;
  }
}

function* slices(
  header: SnapshotHeader,
  json: Uint8Array,
  view: HistoryView,
  sections: readonly Uint8Array[],
  inPlace: boolean,
): Generator<Uint8Array | Load> {
  let slice = new Uint8Array(sliceBytes);
  let used = 0;
  let crc = 0;
  const reader = new SlabReader();

  /** Returns the filled part of the slice. The next slice gets new memory, unless this one may be used again. */
  const seal = (): Uint8Array => {
    const full = slice.subarray(0, used);
    crc = crc32c(crc, full);
    if (!inPlace) slice = new Uint8Array(sliceBytes);
    used = 0;
    return full;
  };

  /** Copies bytes of any length, into as many slices as it takes. */
  function* copy(bytes: Uint8Array): Generator<Uint8Array> {
    for (let at = 0; at < bytes.length;) {
      if (used === sliceBytes) yield seal();
      const length = Math.min(sliceBytes - used, bytes.length - at);
      slice.set(bytes.subarray(at, at + length), used);
      used += length;
      at += length;
    }
  }

  yield* copy(headOf(json, header.sizeBytes, sections));

  for (const change of changesOf(view)) {
    const load = reader.planLoad(change);
    if (load) yield load;
    const maxBytes = recordOverhead + change.key.length;
    if (maxBytes + change.size <= sliceBytes) {
      if (used + maxBytes + change.size > sliceBytes) yield seal();
      used = writeRecordHead(slice, used, change);
      if (change.size > 0) {
        slice.set(reader.read(change), used);
        used += change.size;
      }
    } else {
      const head = new Uint8Array(maxBytes);
      yield* copy(head.subarray(0, writeRecordHead(head, 0, change)));
      yield* copy(reader.read(change));
    }
  }

  for (const bytes of sections) yield* copy(bytes);

  if (used + trailerBytes > sliceBytes) yield seal();
  slice.set(trailerOf(header.records, crc32c(crc, slice, 0, used)), used);
  used += trailerBytes;
  yield slice.subarray(0, used);
}
