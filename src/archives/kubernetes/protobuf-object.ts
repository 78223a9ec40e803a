/** Decodes an object from Kubernetes' protobuf into what Go's JSON of it would be. */
import { BinaryReader, WireType } from '@bufbuild/protobuf/wire';
import { findMessageOfKind, listFields, metadataMessage, type TableField } from './kind-table.ts';
import { isJsonObject, type Json, type JsonObject, MAX_LEVELS, parseJson } from './object-json.ts';
import { findContent, metadataField, objectField, splitFields, type WireField } from './protobuf-fields.ts';

export interface ProtobufObject {
  readonly object: JsonObject;
  readonly unknownFields: readonly string[];
  readonly isKindKnown: boolean;
}

interface Place {
  readonly path: string;
  readonly level: number;
  readonly unknownFields: Set<string>;
}

/** `envelope`: the value after its first four bytes. Throws if it is damaged. */
export function decodeProtobuf(envelope: Buffer): ProtobufObject {
  const outer = splitFields(envelope);
  const head = splitFields(findContent(outer, 1));
  const apiVersion = findContent(head, 1).toString();
  const kind = findContent(head, 2).toString();
  const fields = splitFields(findContent(outer, objectField));
  const message = findMessageOfKind(apiVersion, kind);
  const place: Place = { path: '', level: 0, unknownFields: new Set() };
  const body =
    message === undefined
      ? readMessage(
          onlyMetadata,
          fields.filter(({ number }) => number === metadataField),
          place,
        )
      : readMessage(listFields(message), fields, place);
  return {
    object: { apiVersion, kind, ...body },
    unknownFields: [...place.unknownFields],
    isKindKnown: message !== undefined,
  };
}

const onlyMetadata: readonly TableField[] = [
  { number: metadataField, name: 'metadata', type: metadataMessage, omitted: undefined },
];

function readMessage(table: readonly TableField[], fields: readonly WireField[], place: Place): JsonObject {
  if (place.level > MAX_LEVELS) throw new Error(`it has more than ${MAX_LEVELS} levels`);
  const byNumber = new Map<number, WireField[]>();
  for (const field of fields) if (!byNumber.get(field.number)?.push(field)) byNumber.set(field.number, [field]);
  const object: JsonObject = {};
  for (const field of table) {
    const { number, name, type } = field;
    const found = byNumber.get(number);
    if (found === undefined) {
      // Go writes every other type, also its zero value. If that is missing, the writer's version lacks the field.
      const isNil = /^[*[{]|^bytes$/.test(type);
      if (isNil && name !== undefined && field.omitted === undefined) object[name] = null;
      continue;
    }
    byNumber.delete(number);
    const path = name === undefined ? place.path : `${place.path}.${name}`;
    const value = readValue(type, found, { path, level: place.level + 1, unknownFields: place.unknownFields });
    if (name === undefined) Object.assign(object, value);
    else if (!isOmitted(field, value)) object[name] = value;
  }
  // A newer Kubernetes writes each of its new strings and structs, also where it is empty.
  for (const [number, found] of byNumber)
    if (found.some(({ content }) => content.length > 0)) place.unknownFields.add(`${place.path}#${number}`);
  return object;
}

function isOmitted({ type, omitted }: TableField, value: Json): boolean {
  if (omitted === undefined) return false;
  if (/^(string|bool|int|double|bytes)$/.test(type)) return !value;
  if (omitted === 'empty' || type.startsWith('*')) return false;
  return value === null || (isJsonObject(value) && Object.keys(value).length === 0);
}

/** `found`: each occurrence of the field. */
function readValue(type: string, found: readonly WireField[], place: Place): Json {
  if (type.startsWith('[]')) return found.map((field) => readValue(type.slice(2), [field], place));
  if (type.startsWith('{}')) return Object.fromEntries(found.map((entry) => readEntry(type.slice(2), entry, place)));
  if (type.startsWith('*')) return readValue(type.slice(1), found, place);
  const field = found.at(-1);
  const content = (wireType: WireType) => {
    if (field !== undefined && field.type !== wireType) throw new Error(`${place.path} has the wrong type`);
    return field?.content ?? Buffer.alloc(0);
  };
  if (type === 'int') return readInteger(content(WireType.Varint));
  if (type === 'bool') return readInteger(content(WireType.Varint)) !== 0;
  if (type === 'double') return content(WireType.Bit64).readDoubleLE();
  const bytes = content(WireType.LengthDelimited);
  if (type === 'string') return bytes.toString();
  if (type === 'bytes') return bytes.toString('base64');
  const fields = splitFields(bytes);
  const part = (number: number, type: string) =>
    readValue(
      type,
      fields.filter((candidate) => candidate.number === number),
      place,
    );
  switch (type) {
    case 'time':
      return fields.length === 0 ? null : `${formatSecond(part(1, 'int'))}Z`;
    case 'microTime': {
      const micros = String(Math.floor(Number(part(2, 'int')) / 1000)).padStart(6, '0');
      return fields.length === 0 ? null : `${formatSecond(part(1, 'int'))}.${micros}Z`;
    }
    case 'quantity':
      return part(1, 'string') || '0';
    case 'intOrString':
      return part(1, 'bool') ? part(3, 'string') : part(2, 'int');
    case 'json':
      return parseJson(findContent(fields, 1).toString() || 'null');
  }
  if (!type.startsWith('|')) return readMessage(listFields(type), fields, place);
  const choices = Object.values(readMessage(listFields(type.slice(1)), fields, place));
  return choices.findLast((choice) => choice !== null) ?? null;
}

function readEntry(type: string, entry: WireField, place: Place): [string, Json] {
  if (entry.type !== WireType.LengthDelimited) throw new Error(`${place.path} has the wrong type`);
  const fields = splitFields(entry.content);
  // Protobuf has no map of lists, so each list is field 1 of a message.
  const found = type.startsWith('[]')
    ? splitFields(findContent(fields, 2)).filter(({ number }) => number === 1)
    : fields.filter(({ number }) => number === 2);
  return [findContent(fields, 1).toString(), readValue(type, found, place)];
}

function readInteger(varint: Buffer): number | bigint {
  if (varint.length <= 1) return varint[0] ?? 0;
  const value = BigInt(new BinaryReader(varint).int64());
  return Number.isSafeInteger(Number(value)) ? Number(value) : value;
}

const formatSecond = (seconds: Json) => new Date(Number(seconds) * 1000).toISOString().slice(0, -'.000Z'.length);
