/**
 * Values as kube-apiserver stores them. `test/tools/jobs/deleted-namespace.long.integration.test.ts` reads those of a
 * real one.
 */
import { BinaryWriter } from '@bufbuild/protobuf/wire';
import { encode } from 'cborg';

export const field = (number: number, ...parts: readonly Uint8Array[]): Buffer =>
  Buffer.from(new BinaryWriter().tag(number, 2).bytes(Buffer.concat(parts)).finish());

const time = new BinaryWriter().tag(1, 0).int64(1_800_000_000).finish();

export function protobufObject(isTerminating: boolean, name = 'shop', rest: Uint8Array = Buffer.alloc(0)): Buffer {
  const metadata = field(1, field(1, Buffer.from(name)), field(8, time), ...(isTerminating ? [field(9, time)] : []));
  const type = field(1, field(1, Buffer.from('v1')), field(2, Buffer.from('Namespace')));
  return Buffer.concat([Buffer.from('k8s\0'), type, field(2, metadata, field(2, rest)), field(3), field(4)]);
}

export function jsonObject(isTerminating: boolean, name = 'shop', spec: unknown = {}): Buffer {
  const metadata = { name, ...(isTerminating && { deletionTimestamp: '2026-12-22T14:03:00Z' }) };
  return Buffer.from(`${JSON.stringify({ apiVersion: 'shop.test/v1', kind: 'Widget', metadata, spec })}\n`);
}

export const encryptedObject = Buffer.from('k8s:enc:aescbc:v1:one:\x01\x02');

const text = (number: number, value: string) => field(number, Buffer.from(value));

/** `metadata`: its fields beside the name. `fields`: those beside the metadata. */
export const protobufOfKind = (kind: string, metadata: readonly Buffer[], ...fields: readonly Buffer[]): Buffer =>
  Buffer.concat([
    Buffer.from('k8s\0'),
    field(1, text(1, 'v1'), text(2, kind)),
    field(2, field(1, text(1, 'app'), ...metadata), ...fields),
  ]);

export const ownerField = field(13, text(1, 'Widget'), text(3, 'one'), text(4, 'uid-1'));

export const cborObject = (object: unknown): Buffer => Buffer.concat([Buffer.of(0xd9, 0xd9, 0xf7), encode(object)]);
