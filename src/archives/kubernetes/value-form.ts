/** Tells by its first bytes in which form kube-apiserver has stored a value. Pure. */

export type ValueForm = 'encrypted' | 'protobuf' | 'CBOR' | 'JSON';

const marks: readonly (readonly [ValueForm, Buffer])[] = [
  ['encrypted', Buffer.from('k8s:enc:')],
  ['protobuf', Buffer.from('k8s\0')],
  ['CBOR', Buffer.of(0xd9, 0xd9, 0xf7)],
];

/** `mark` and `body` together are the value. JSON has no mark, so any value of another program counts as JSON here. */
export function splitValue(value: Buffer): { readonly form: ValueForm; readonly mark: Buffer; readonly body: Buffer } {
  const [form, { length }] = marks.find(([, mark]) => mark.equals(value.subarray(0, mark.length))) ?? ['JSON', ''];
  return { form, mark: value.subarray(0, length), body: value.subarray(length) };
}
