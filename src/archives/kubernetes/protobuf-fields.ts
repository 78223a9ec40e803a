/** Splits a protobuf message into its fields, without a schema. */
import { BinaryReader, WireType } from '@bufbuild/protobuf/wire';

/** The numbers of `Unknown.raw` in the envelope of every value, and of `metadata` in every kind. */
export const objectField = 2;
export const metadataField = 1;

export interface WireField {
  readonly number: number;
  readonly type: WireType;
  /** With its tag and length. */
  readonly whole: Buffer;
  /** Without them. */
  readonly content: Buffer;
}

/** Throws if the message is damaged. */
export function splitFields(message: Buffer): WireField[] {
  const reader = new BinaryReader(message);
  const fields: WireField[] = [];
  while (reader.pos < reader.len) {
    const from = reader.pos;
    const [number, type] = reader.tag();
    if (type === WireType.StartGroup || type === WireType.EndGroup) throw new Error(`field ${number} is a group`);
    const { length } = type === WireType.LengthDelimited ? reader.bytes() : reader.skip(type);
    const to = reader.pos;
    fields.push({ number, type, whole: message.subarray(from, to), content: message.subarray(to - length, to) });
  }
  return fields;
}

/** Of the last field with this number, as protobuf has it. Empty if there is none. */
export const findContent = (fields: readonly WireField[], number: number): Buffer =>
  fields.findLast((field) => field.number === number && field.type === WireType.LengthDelimited)?.content ??
  Buffer.alloc(0);
