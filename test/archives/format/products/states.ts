/** States as Vault, Nomad and Consul write them. */
export type Packed =
  null | boolean | number | string | Buffer | readonly Packed[] | { readonly [field: string]: Packed };

function head(size: number, small: number, smallLimit: number, wide: readonly [number, number]): Buffer {
  if (size < smallLimit) return Buffer.of(small | size);
  const width = size < 2 ** 16 ? 2 : 4;
  const bytes = Buffer.alloc(1 + width, wide[width / 2 - 1]);
  bytes.writeUIntBE(size, 1, width);
  return bytes;
}

export function packed(value: Packed): Buffer {
  if (value === null) return Buffer.of(0xc0);
  if (typeof value === 'boolean') return Buffer.of(value ? 0xc3 : 0xc2);
  if (typeof value === 'number') return head(value, 0, 128, [0xcd, 0xce]);
  if (Buffer.isBuffer(value)) return Buffer.concat([head(value.length, 0, 0, [0xc5, 0xc6]), value]);
  if (typeof value === 'string')
    return Buffer.concat([head(Buffer.byteLength(value), 0xa0, 32, [0xda, 0xdb]), Buffer.from(value)]);
  if (Array.isArray(value)) return Buffer.concat([head(value.length, 0x90, 16, [0xdc, 0xdd]), ...value.map(packed)]);
  const fields = Object.entries(value);
  return Buffer.concat([head(fields.length, 0x80, 16, [0xde, 0xdf]), ...fields.flat().map(packed)]);
}

export type Typed = readonly [type: number, value: Packed];

const typed = (records: readonly Typed[]) => records.flatMap(([type, value]) => [Buffer.of(type), packed(value)]);

export const consulState = (records: readonly Typed[]): Buffer =>
  Buffer.concat([packed({ LastIndex: 9 }), ...typed(records)]);
export const nomadState = (records: readonly Typed[]): Buffer =>
  Buffer.concat([packed({}), ...typed([[2, { Key: 'jobs', Value: 9 }], ...records])]);

function measured(bytes: Buffer): Buffer {
  const length: number[] = [];
  for (let left = bytes.length; left > 0 || length.length === 0; left >>= 7)
    length.push((left & 127) | (left > 127 ? 128 : 0));
  return Buffer.concat([Buffer.from(length), bytes]);
}

export const vaultState = (entries: readonly (readonly [key: string, value: string | Buffer])[]): Buffer =>
  Buffer.concat(
    [['core/audit', 'x'] as const, ...entries].map(([key, value]) =>
      measured(
        Buffer.concat([Buffer.of(0x0a), measured(Buffer.from(key)), Buffer.of(0x12), measured(Buffer.from(value))]),
      ),
    ),
  );
