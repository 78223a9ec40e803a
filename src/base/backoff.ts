/** A pause that doubles after each failure, up to a limit. With no doublings it is `firstMs`. */
export const backoffMs = (firstMs: number, maxMs: number, doublings: number): number =>
  Math.min(maxMs, firstMs * 2 ** doublings);
