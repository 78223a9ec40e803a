/** Numbers from 0 to 2^53 as varints: unsigned LEB128, as in protobuf. */

/** How many bytes the number takes. */
export function varintSize(value: number): number {
  let size = 1;
  for (let rest = value; rest >= 128; rest = Math.floor(rest / 128)) size++;
  return size;
}

/** Returns where the number ends. */
export function writeVarint(bytes: Uint8Array, at: number, value: number): number {
  let rest = value;
  // Bit operations hold 32 bits only.
  while (rest > 0x7fffffff) {
    bytes[at++] = (rest % 128) | 128;
    rest = Math.floor(rest / 128);
  }
  while (rest > 127) {
    bytes[at++] = (rest & 127) | 128;
    rest >>>= 7;
  }
  bytes[at++] = rest;
  return at;
}
