/**
 * Ids of clusters and members are uint64. People see them as lowercase hex without padding; our message types hold them
 * as decimal text.
 */

export function decimalId(hex: string): string {
  return BigInt(`0x${hex}`).toString();
}

export function hexId(decimal: string): string {
  return BigInt(decimal).toString(16);
}
