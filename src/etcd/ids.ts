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

/**
 * An embedded member that stops keeps a watch with this id open beyond the last write that it confirms. It is `last` in
 * ASCII.
 */
export const lastingWatchId = String(0x6c617374);
