/** Reads from a value that kube-apiserver has stored whether its object is being deleted. Pure. */
import { BinaryReader, WireType } from '@bufbuild/protobuf/wire';

/**
 * `terminating`: an object with a `deletionTimestamp`. `plain`: any other object, and any value that is none of Kubernetes. `encrypted` and
 * `CBOR`: an object that cannot be read here.
 */
export type ValueState = 'plain' | 'terminating' | 'encrypted' | 'CBOR';

const protobufMagic = Buffer.from('k8s\0');
const encryptedMagic = Buffer.from('k8s:enc:');
const cborMagic = Buffer.of(0xd9, 0xd9, 0xf7);
/** The numbers of the fields `Unknown.raw`, `metadata` (the same in every kind) and `ObjectMeta.deletionTimestamp`. */
const pathToTimestamp = [2, 1, 9];

export function classifyValue(value: Buffer): ValueState {
  const beginsWith = (magic: Buffer) => magic.equals(value.subarray(0, magic.length));
  if (beginsWith(encryptedMagic)) return 'encrypted';
  if (beginsWith(cborMagic)) return 'CBOR';
  try {
    const isTerminating = beginsWith(protobufMagic) ? hasTimestampField(value) : hasTimestampProperty(value);
    return isTerminating ? 'terminating' : 'plain';
  } catch {
    // kube-apiserver writes no value that cannot be parsed, so another client wrote this one.
    return 'plain';
  }
}

function hasTimestampField(value: Buffer): boolean {
  let message: Uint8Array | undefined = value.subarray(protobufMagic.length);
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

function hasTimestampProperty(value: Buffer): boolean {
  if (!value.includes('"deletionTimestamp"')) return false;
  const { apiVersion, kind, metadata } = JSON.parse(value.toString());
  return [apiVersion, kind, metadata?.deletionTimestamp].every((one) => typeof one === 'string');
}
