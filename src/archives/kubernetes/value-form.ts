/** Tells by its first bytes in which form kube-apiserver has stored a value. */
import { inflateRawSync } from 'node:zlib';

export type ValueForm = 'encrypted' | 'protobuf' | 'CBOR' | 'JSON';

const marks: readonly (readonly [ValueForm, Buffer])[] = [
  ['encrypted', Buffer.from('k8s:enc:')],
  ['protobuf', Buffer.from('k8s\0')],
  ['CBOR', Buffer.of(0xd9, 0xd9, 0xf7)],
];

/** Of `--storage-compression-config`: this mark, the algorithm, and four bytes of a checksum. */
const frame = { mark: Buffer.from('\0k8s'), algorithmAt: 4, headBytes: 9, stored: 0, deflate: 1 };
/** Kubernetes compresses no value above 1.5 MiB. */
const MAX_INFLATED_BYTES = 4 << 20;

/** A frame that cannot be opened stays as it is. */
function unframe(value: Buffer): Buffer {
  if (value[0] !== 0 || !frame.mark.equals(value.subarray(0, frame.algorithmAt))) return value;
  const body = value.subarray(frame.headBytes);
  if (value[frame.algorithmAt] !== frame.deflate) return value[frame.algorithmAt] === frame.stored ? body : value;
  // The length comes first, in bytes of seven bits.
  const stream = body.subarray(body.findIndex((byte) => byte < 0x80) + 1);
  try {
    return inflateRawSync(stream, { maxOutputLength: MAX_INFLATED_BYTES });
  } catch {
    return value;
  }
}

/**
 * `mark` and `body` together are the value, without Kubernetes' compression. JSON has no mark, so any value of another
 * program counts as JSON here.
 */
export function splitValue(stored: Buffer): { readonly form: ValueForm; readonly mark: Buffer; readonly body: Buffer } {
  const value = unframe(stored);
  const [form, { length }] = marks.find(([, mark]) => mark.equals(value.subarray(0, mark.length))) ?? ['JSON', ''];
  return { form, mark: value.subarray(0, length), body: value.subarray(length) };
}
