/** Reads from a value that kube-apiserver has stored whether its object is being deleted. */
import { BinaryReader, WireType } from '@bufbuild/protobuf/wire';
import { decodeCbor } from './cbor-object.ts';
import { fieldAt, type Json } from './object-json.ts';
import { splitValue } from './value-form.ts';

/**
 * `terminating`: an object with a `deletionTimestamp`, or a release that Helm uninstalls. `plain`: any other object,
 * and any value that is none of Kubernetes. `encrypted`: an object that cannot be read here.
 */
export type ValueState = 'plain' | 'terminating' | 'encrypted';

/** The numbers of the fields `Unknown.raw`, `metadata` (the same in every kind) and `ObjectMeta.deletionTimestamp`. */
const numbers = { object: 2, metadata: 1, deletionTimestamp: 9 };
/** Two labels, in protobuf. Helm sets them before its first deletion, and upgrades no release that has them. */
const uninstalling = ['\n\x06status\x12\x0cuninstalling', '\n\x05owner\x12\x04helm'].map((label) => Buffer.from(label));

/** Decodes as little as it can, since callers ask for every value of a history. */
export function classifyValue(value: Buffer): ValueState {
  const { form, body } = splitValue(value);
  if (form === 'encrypted') return form;
  try {
    const isTerminating =
      form === 'protobuf'
        ? isMarked(body)
        : body.includes('deletionTimestamp') &&
          hasTimestampProperty(form === 'CBOR' ? decodeCbor(body) : JSON.parse(body.toString()));
    return isTerminating ? 'terminating' : 'plain';
  } catch {
    // kube-apiserver writes no value that cannot be parsed, so another client wrote this one.
    return 'plain';
  }
}

function isMarked(body: Buffer): boolean {
  const object = findField(body, numbers.object);
  const metadata = object && (findField(object, numbers.metadata) as Buffer | undefined);
  if (metadata === undefined) return false;
  // An empty message is Go's zero time.
  if (findField(metadata, numbers.deletionTimestamp)?.length) return true;
  return uninstalling.every((label) => metadata.includes(label));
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
