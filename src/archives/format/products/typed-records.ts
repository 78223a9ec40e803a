/** The states of Nomad and Consul: a header, and then records of a byte for the type and a value in MessagePack. */
import { BinaryReader } from '@bufbuild/protobuf/wire';
import type { EntryForm, ProductEntry, StateFacts, Stored } from '../types.ts';
import { endOfValue, PackedValue } from './message-pack.ts';

export interface RecordType {
  /** As the product's own command to inspect a snapshot names it. */
  readonly kind: string;
  /** What users have stored in a record. Undefined if servers change or delete it by themselves. */
  stored(record: PackedValue): Stored | undefined;
  /** For the types that users know by a name, the field with it. */
  readonly nameField?: string;
  facts?(record: PackedValue, known: StateFacts): StateFacts;
}

/**
 * `types`: by their numbers, which never change. A type of a newer version or of Enterprise is shown by number, and
 * compared whole.
 */
export function formOf(types: Readonly<Record<number, RecordType>>): EntryForm {
  return {
    firstEntry: (bytes) => endOfValue(bytes, 0),
    entryAt(bytes, at) {
      const end = endOfValue(bytes, at + 1);
      if (end === undefined) return undefined;
      const type = types[bytes[at]!] ?? { kind: `Type${bytes[at]}`, stored: takeWhole };
      return { entry: entryOf(type, new PackedValue(bytes.subarray(at + 1, end))), end };
    },
  };
}

function entryOf({ kind, stored, nameField, facts }: RecordType, record: PackedValue): ProductEntry {
  return {
    kind,
    name: () => (nameField === undefined ? undefined : record.field(nameField).text),
    lasting: () => stored(record),
    facts: facts && ((known) => facts(record, known)),
  };
}

/** A type that servers or agents write by themselves, or that only follows records of another type. */
export const ofServers = (kind: string): RecordType => ({ kind, stored: () => undefined });

const identifying = ['Namespace', 'ID', 'AccessorID', 'Name', 'Key', 'Path', 'Value', 'Data', 'Rules'];

/**
 * For a record whose index changes only when users change it. The index stands for the fields that each version has in
 * another form.
 */
export function takeStamped(record: PackedValue, indexField = 'ModifyIndex'): Stored | undefined {
  const isBuiltIn = record.field(indexField).count <= 1;
  const ends = ['Session', 'Lock', 'ExpirationTime'].some((name) => !record.field(name).isEmpty);
  if (isBuiltIn || ends) return undefined;
  return { ...takeFields(record, [indexField, 'CreateIndex', ...identifying]), isStamped: true };
}

/** For a record that servers change too: the fields that only users set. */
export const takeFields = (record: PackedValue, names: readonly string[]): Stored => ({
  parts: names.map((name) => record.field(name).normalize()),
  isStamped: false,
});

/** All fields that have a value, except these. */
export function takeFieldsBut(record: PackedValue, others: readonly string[]): Stored {
  const names = [...record.fields.keys()]
    .filter((name) => !others.includes(name) && !record.field(name).isEmpty)
    .sort();
  return { parts: [Buffer.from(names.join()), ...takeFields(record, names).parts], isStamped: false };
}

/** For settings without an ID: two clusters can have different ones at the same index. */
export const takeSettings = (record: PackedValue): Stored => ({ ...takeFieldsBut(record, ['Hash']), isStamped: true });

export function takeWhole(record: PackedValue): Stored {
  const message = splitMessage(record.data).map(({ bytes }) => bytes);
  return { parts: message.length > 0 ? message.sort(Buffer.compare) : [record.normalize()], isStamped: false };
}

/**
 * Consul's newer types are messages of protobuf in a string, with the entries of maps in any order. Empty for other
 * bytes.
 */
export function splitMessage(message: Buffer): { readonly number: number; readonly bytes: Buffer }[] {
  const reader = new BinaryReader(message);
  const fields = [];
  try {
    for (let from = 0; from < message.length; from = reader.pos) {
      const [number, wireType] = reader.tag();
      reader.skip(wireType, number);
      fields.push({ number, bytes: message.subarray(from, reader.pos) });
    }
  } catch {
    return [];
  }
  return fields;
}

export const noteClusterId = (record: PackedValue, known: StateFacts): StateFacts => ({
  ...known,
  clusterId: /^[\w-]{1,64}$/.exec(record.field('ClusterID').text)?.[0],
});
