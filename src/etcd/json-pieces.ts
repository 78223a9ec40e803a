/**
 * Writes a large message as JSON in pieces. All at once would hold up the member, and take several times its memory.
 */
import type { DescField, DescMessage } from '@bufbuild/protobuf';
import { BinaryReader } from '@bufbuild/protobuf/wire';
import { jsonOfBytes } from './json.ts';

export const PIECE_BYTES = 65_536;

/** The elements of a list must follow each other in `bytes`, and be messages, as in all answers about keys. */
export function* jsonPieces(message: DescMessage, bytes: Uint8Array, maxBytes = PIECE_BYTES): Generator<string> {
  const convert = (part: Uint8Array): string => JSON.stringify(jsonOfBytes(message, part));
  if (bytes.length <= maxBytes) {
    yield convert(bytes);
    return;
  }
  let last: DescField | undefined;
  const closeList = (): string => (last?.fieldKind === 'list' ? ']' : '');
  for (const reader = new BinaryReader(bytes); reader.pos < reader.len;) {
    const from = reader.pos;
    const [number, type] = reader.tag();
    const field = message.fields.find((field) => field.number === number)!;
    const before = last === undefined ? '{' : `${closeList()},`;
    if (field.message === undefined) {
      reader.skip(type);
      yield before + convert(bytes.subarray(from, reader.pos)).slice(1, -1);
    } else {
      yield field === last ? ',' : `${before}"${field.name}":${field.fieldKind === 'list' ? '[' : ''}`;
      yield* jsonPieces(field.message, reader.bytes(), maxBytes);
    }
    last = field;
  }
  yield `${closeList()}}`;
}
