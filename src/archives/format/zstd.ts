/**
 * Archives in zstd. Each block is a frame of its own, so that several are compressed, or unpacked, at once. The last
 * frame holds a checksum of all others, since zstd itself does not notice every changed bit. Other programs skip that
 * frame, and read the rest as one stream.
 */
import { promisify } from 'node:util';
import { constants, crc32, createZstdCompress, type ZstdCompress, type ZstdOptions, zstdDecompress } from 'node:zlib';
import { blockBytes, blocksOf, readingOn } from './blocks.ts';
import { ByteReader } from './bytes.ts';
import { ArchiveError } from './types.ts';

const decompress = promisify<Uint8Array, ZstdOptions, Buffer>(zstdDecompress);
/** One thread of libuv's four stays free for files. */
const atOnce = 3;
const magic = Buffer.from([0x28, 0xb5, 0x2f, 0xfd]);
/** Head of a frame that programs skip, with four bytes of content. */
const endMagic = Buffer.from([0x50, 0x2a, 0x4d, 0x18, 4, 0, 0, 0]);
const params = {
  // Higher levels take twice the time to save a twentieth.
  [constants.ZSTD_c_compressionLevel]: 1,
  [constants.ZSTD_c_checksumFlag]: 1,
  // As large as a block. Then the frame states its size, and a reader needs no more memory than that.
  [constants.ZSTD_c_windowLog]: Math.log2(blockBytes),
};
/** Most bytes that a frame may hold. It is more than we write, so that later versions can write larger frames. */
const largestFrame = 8 * 1024 * 1024;
/**
 * Size of a packer's output buffer, which holds several small frames in a row. While it has room for a whole block,
 * zstd makes no extra copy of the block.
 */
const packerBytes = 4 * blockBytes;

export function isZstd(head: Uint8Array): boolean {
  return head.length > 0 && magic.subarray(0, head.length).equals(head.subarray(0, magic.length));
}

/** The same bytes give the same stream, however they are cut into chunks. */
export async function* zstd(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
  const packers = Array.from({ length: atOnce }, () => new Packer());
  const underWay: Promise<readonly Buffer[]>[] = [];
  const spent: Buffer[] = [];
  let checksum = 0;
  async function* oldest(): AsyncGenerator<Buffer, void, undefined> {
    for (const part of await underWay.shift()!) {
      checksum = crc32(part, checksum);
      yield part;
    }
  }
  try {
    let blocks = 0;
    for await (const block of readingOn(blocksOf(source, spent))) {
      // This packer has finished its last block, since frames are awaited in order.
      const packing = packers[blocks++ % atOnce]!.pack(block);
      underWay.push(packing);
      // An error is thrown where this frame is awaited.
      packing.then(
        () => block.length === blockBytes && spent.push(block),
        () => {},
      );
      if (underWay.length === atOnce) yield* oldest();
    }
    while (underWay.length > 0) yield* oldest();
  } finally {
    for (const packer of packers) packer.close();
  }
  const end = Buffer.alloc(endMagic.length + 4);
  end.set(endMagic);
  end.writeUInt32LE(checksum, endMagic.length);
  yield end;
}

/**
 * Packs blocks one after the other, each into a frame of its own. A call of `zstdCompress` for each would need so much
 * new memory that V8 spends a fifth of all processor time on collecting garbage.
 */
class Packer {
  readonly #stream: ZstdCompress;
  #fail = (_: Error): void => {};

  constructor() {
    // Each write ends a frame, which is read only after that.
    const options = { params, chunkSize: packerBytes, flush: constants.ZSTD_e_end, readableHighWaterMark: packerBytes };
    this.#stream = createZstdCompress(options).on('error', (error) => this.#fail(error));
  }

  pack(block: Buffer): Promise<readonly Buffer[]> {
    return new Promise((resolve, reject) => {
      this.#fail = reject;
      this.#stream.write(block, () => {
        const parts: Buffer[] = [];
        for (let part = this.#stream.read(); part !== null; part = this.#stream.read()) parts.push(part);
        resolve(parts);
      });
    });
  }

  close(): void {
    this.#stream.destroy();
  }
}

/** Unpacks what `zstd` has packed, and throws unless it is whole and the source ends there. */
export async function* unzstd(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
  const input = new ByteReader(source, 'zstd');
  const underWay: Promise<Buffer>[] = [];
  const spent: Buffer[] = [];
  let checksum = 0;
  const next = () => nextFrame(input, checksum, spent);
  try {
    for (let frame = await next(); frame !== undefined; frame = await next()) {
      checksum = crc32(frame.bytes, checksum);
      const unpacking = unpack(frame, spent);
      // An error is thrown where this frame is awaited.
      unpacking.catch(() => {});
      underWay.push(unpacking);
      if (underWay.length === atOnce) yield await underWay.shift()!;
    }
    for (const bytes of underWay) yield await bytes;
    await input.expectEnd('archive');
  } finally {
    await input.close();
  }
}

interface Frame {
  readonly bytes: Buffer;
  /** The buffer that holds them. */
  readonly room: Buffer;
  readonly start: number;
  /** Bytes that it unpacks to. */
  readonly size: number;
}

async function unpack({ bytes, room, start, size }: Frame, spent: Buffer[]): Promise<Buffer> {
  try {
    // Slightly more than needed: a full buffer costs another piece, and another switch between threads.
    const unpacked = await decompress(bytes, { chunkSize: size + 64, maxOutputLength: Math.max(size, 1) });
    spent.push(room);
    if (unpacked.length === size) return unpacked;
  } catch (cause) {
    throw damageError(start, (cause as Error).message, cause);
  }
  throw damageError(start, 'it holds another number of bytes than it says');
}

/**
 * Reads one frame (RFC 8878), whose end follows from the sizes of its blocks. Undefined after the last one, if
 * `checksum` is that of all frames.
 */
async function nextFrame(input: ByteReader, checksum: number, spent: Buffer[]): Promise<Frame | undefined> {
  const start = input.offset;
  const what = 'zstd data';
  const head = await input.exactly(magic.length, what);
  if (endMagic.subarray(0, head.length).equals(head)) {
    const end = Buffer.concat([head, await input.exactly(endMagic.length, what)]);
    const isRight = end.indexOf(endMagic) === 0 && end.readUInt32LE(endMagic.length) === checksum;
    if (!isRight) throw damageError(start, 'the checksum at its end is another than that of the data');
    return undefined;
  }
  if (!magic.equals(head)) throw damageError(start, 'no zstd data begin here');
  const [descriptor = 0] = await input.exactly(1, what);
  // In one segment, with a checksum, and without a dictionary. The highest two bits say how long the size is.
  if ((descriptor & 0x3f) !== 0x24) throw damageError(start, 'its frames are not as Raftsman writes them');
  const sizeBytes = 2 ** (descriptor >> 6);
  const sizeField = Buffer.from(await input.exactly(sizeBytes, what));
  const size =
    sizeBytes === 8
      ? Number(sizeField.readBigUInt64LE())
      : sizeField.readUIntLE(0, sizeBytes) + (sizeBytes === 2 ? 256 : 0);
  if (size > largestFrame) throw damageError(start, `a frame of ${size} bytes is more than Raftsman writes`);
  const max = packedBytes(size);
  const last = spent.pop();
  const room = last !== undefined && last.length >= max ? last : Buffer.allocUnsafeSlow(max);
  let end = Buffer.concat([head, Uint8Array.of(descriptor), sizeField]).copy(room);
  const take = async (length: number) => {
    if (end + length > max) throw damageError(start, 'a frame is longer than what it holds');
    const taken = room.subarray(end, end + length);
    await input.fill(taken, what);
    end += length;
    return taken;
  };
  for (let isLast = false; !isLast;) {
    const block = (await take(3)).readUIntLE(0, 3);
    isLast = (block & 1) === 1;
    // A block of one repeated byte stores it once.
    await take((block & 6) === 2 ? 1 : block >> 3);
  }
  await take(4);
  return { bytes: room.subarray(0, end), room, start, size };
}

/** The most bytes that a frame with this content can have. */
const packedBytes = (size: number): number => size + (size >> 8) + 128;

function damageError(offset: number, why: string, cause?: unknown): ArchiveError {
  return new ArchiveError('ARCHIVE_ZSTD_CORRUPT', `damaged zstd data from byte ${offset} on: ${why}`, {
    place: { layer: 'zstd', offset },
    cause,
  });
}
