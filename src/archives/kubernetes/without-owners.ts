/**
 * Cuts `metadata.ownerReferences` out of a stored value, and keeps all else: also fields that the table of kinds does
 * not know.
 */
import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { cutCborEntry } from './cbor-object.ts';
import { formatJson, type JsonObject, parseJson } from './object-json.ts';
import { metadataField, objectField, splitFields } from './protobuf-fields.ts';
import { decodeObject } from './stored-object.ts';
import { splitValue } from './value-form.ts';

const ownersField = 13;

/** A value that has no owners, is encrypted or cannot be read is returned as it is. */
export function withoutOwners(value: Buffer): Buffer {
  const stored = decodeObject(value);
  if (stored.kind !== 'object' || stored.object.metadata.ownerReferences === undefined) return value;
  const { mark, body } = splitValue(value);
  switch (stored.form) {
    case 'protobuf':
      return Buffer.concat([mark, cutField(body, [objectField, metadataField, ownersField])]);
    case 'CBOR':
      return Buffer.concat([mark, cutCborEntry(body, ['metadata', 'ownerReferences'])]);
    case 'JSON': {
      // Not `stored.object`: that may be in another version than the stored one.
      const object = parseJson(body.toString()) as { metadata: JsonObject };
      delete object.metadata.ownerReferences;
      return Buffer.from(`${formatJson(object)}\n`);
    }
  }
}

function cutField(message: Buffer, [wanted, ...below]: readonly number[]): Buffer {
  const fields = splitFields(message);
  // Of a message that occurs twice, the decoder has read only the last.
  const inner = fields.findLast(({ number, type }) => number === wanted && type === WireType.LengthDelimited);
  const parts = fields.flatMap((field): Uint8Array[] => {
    if (below.length === 0) return field.number === wanted ? [] : [field.whole];
    if (field !== inner) return [field.whole];
    return [new BinaryWriter().tag(field.number, field.type).bytes(cutField(field.content, below)).finish()];
  });
  return Buffer.concat(parts);
}
