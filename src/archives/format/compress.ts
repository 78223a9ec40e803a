import { promisify } from 'node:util';
import { constants, crc32, deflateRaw, type ZlibOptions } from 'node:zlib';
import { blockBytes, blocksOf, readingOn } from './blocks.ts';

const deflate = promisify<Uint8Array, ZlibOptions, Buffer>(deflateRaw);
/** How far back deflate can refer. */
const windowBytes = 32 * 1024;
/** One thread of libuv's four stays free for files. */
const atOnce = 3;
/**
 * These slices of each block are compressed first, to estimate how well it shrinks. Several, so that no single value
 * decides.
 */
const slices = 8;
const sliceBytes = 8 * 1024;
/** Saving less than 3 % is not worth the time. */
const alike = 0.97;
/** zlib's maximum: half a megabyte of memory for each block. */
const memLevel = 9;
const fullSearch = { level: 6, memLevel };
/** Takes a third of the time, and 10 to 20 % more space. Used for the rest of a large state, after `searchedBytes`. */
const quickSearch = { level: 3, memLevel };
const searchedBytes = 32 * 1024 * 1024;
const withoutSearch = { strategy: constants.Z_HUFFMAN_ONLY, memLevel };
const storedLimit = 65_535;
const header = Uint8Array.of(0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 3);
/** The only block of an empty stream. */
const emptyBlock = Uint8Array.of(3, 0);

/**
 * Compresses into one gzip member, several blocks at once in zlib's thread pool. zlib takes longest over data that does
 * not shrink, so each block gets the method that suits it. The same bytes give the same member, however they are cut
 * into chunks.
 */
export async function* gzip(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
  const underWay: Promise<readonly Uint8Array[]>[] = [Promise.resolve([header])];
  const spent: Buffer[] = [];
  let before: Uint8Array = new Uint8Array(0);
  let checksum = 0;
  let size = 0;
  const blocks = readingOn(blocksOf(source, spent));
  try {
    let current = await blocks.next();
    if (current.done === true) underWay.push(Promise.resolve([emptyBlock]));
    while (current.done !== true) {
      const block = current.value;
      checksum = crc32(block, checksum);
      size += block.length;
      const search = size > searchedBytes ? quickSearch : fullSearch;
      current = await blocks.next();
      underWay.push(compressBlock(block, { before, isLast: current.done === true, search }, spent));
      before = Buffer.from(block.subarray(-windowBytes));
      if (underWay.length === atOnce) yield* await underWay.shift()!;
    }
  } finally {
    await blocks.return();
  }
  for (const block of underWay) yield* await block;
  const trailer = Buffer.alloc(8);
  trailer.writeUInt32LE(checksum, 0);
  trailer.writeUInt32LE(size % 2 ** 32, 4);
  yield trailer;
}

interface Place {
  readonly search: ZlibOptions;
  readonly before: Uint8Array;
  readonly isLast: boolean;
}

/** The result ends at a full byte, so that any kind of block can follow. */
async function compressBlock(
  block: Buffer,
  { before, isLast, search }: Place,
  spent: Buffer[],
): Promise<readonly Uint8Array[]> {
  const way = await chooseMethod(block, search);
  // A stored block is handed out itself, and the caller may keep it. So its memory is not used again.
  if (way === undefined) return encodeStored(block, isLast);
  const dictionary = before.length === 0 ? {} : { dictionary: before };
  const finishFlush = isLast ? constants.Z_FINISH : constants.Z_SYNC_FLUSH;
  const bytes = await deflate(block, { ...way, ...dictionary, finishFlush });
  if (block.length === blockBytes) spent.push(block);
  return [bytes];
}

/** The fastest method among those that give about the same size. Undefined: store the block uncompressed. */
async function chooseMethod(block: Uint8Array, search: ZlibOptions): Promise<ZlibOptions | undefined> {
  const sample = Buffer.concat(
    Array.from({ length: slices }, (_, n) => {
      const at = Math.floor((n * block.length) / slices);
      return block.subarray(at, at + sliceBytes);
    }),
  );
  const sizeBy = async (way: ZlibOptions) => (await deflate(sample, { ...way, chunkSize: sample.length + 64 })).length;
  const size = await sizeBy(search);
  if (size > sample.length * alike) return undefined;
  // Most likely enough memory for the whole result.
  const chunkSize = Math.ceil((size / sample.length) * 1.1 * block.length) + 4096;
  // Base64 and similar text has few different bytes and no repetitions, so searching for them is useless.
  if (size > sample.length / 2 && size > (await sizeBy(withoutSearch)) * alike) return { ...withoutSearch, chunkSize };
  return { ...search, chunkSize };
}

function encodeStored(block: Uint8Array, isLast: boolean): Uint8Array[] {
  const parts: Uint8Array[] = [];
  for (let at = 0; at < block.length; at += storedLimit) {
    const bytes = block.subarray(at, at + storedLimit);
    const head = Buffer.alloc(5);
    head[0] = isLast && at + storedLimit >= block.length ? 1 : 0;
    head.writeUInt16LE(bytes.length, 1);
    head.writeUInt16LE(bytes.length ^ 0xffff, 3);
    parts.push(head, bytes);
  }
  return parts;
}
