/** Reads from a value that kube-apiserver has stored whether its object is being deleted. Pure. */
import { BinaryReader, WireType } from '@bufbuild/protobuf/wire';
import { decodeCbor } from './cbor-object.ts';
import { fieldAt, type Json } from './object-json.ts';
import { splitValue } from './value-form.ts';

/**
 * `terminating`: an object with a `deletionTimestamp`. `plain`: any other object, and any value that is none of Kubernetes. `encrypted`: an
 * object that cannot be read here.
 */
export type ValueState = 'plain' | 'terminating' | 'encrypted';

/** The numbers of the fields `Unknown.raw`, `metadata` (the same in every kind) and `ObjectMeta.deletionTimestamp`. */
const pathToTimestamp = [2, 1, 9];

/** Decodes as little as it can, since callers ask for every value of a history. */
export function classifyValue(value: Buffer): ValueState {
  const { form, body } = splitValue(value);
  if (form === 'encrypted') return form;
  try {
    const isTerminating =
      form === 'protobuf'
        ? hasTimestampField(body)
        : body.includes('deletionTimestamp') &&
          hasTimestampProperty(form === 'CBOR' ? decodeCbor(body) : JSON.parse(body.toString()));
    return isTerminating ? 'terminating' : 'plain';
  } catch {
    // kube-apiserver writes no value that cannot be parsed, so another client wrote this one.
    return 'plain';
  }
}

function hasTimestampField(body: Buffer): boolean {
  let message: Uint8Array | undefined = body;
  for (const number of pathToTimestamp) message = message && findField(message, number);
  // An empty message is Go's zero time.
  return message !== undefined && message.length > 0;
}

function findField(message: Uint8Array, wanted: number): Uint8Array | undefined {
  const reader = new BinaryReader(message);
  while (reader.pos < reader.len) {
    const [number, type] = reader.tag();
    if (number === wanted && type === WireType.LengthDelimited) return reader.bytes();
    reader.skip(type, number);
  }
  return undefined;
}

const hasTimestampProperty = (object: Json): boolean =>
  [['apiVersion'], ['kind'], ['metadata', 'deletionTimestamp']].every(
    (path) => typeof fieldAt(object, ...path) === 'string',
  );
