/** Values as kube-apiserver stores them. `test/tools/jobs/deleted-namespace.long.integration.test.ts` reads those of a real one. */
import { BinaryWriter } from '@bufbuild/protobuf/wire';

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
