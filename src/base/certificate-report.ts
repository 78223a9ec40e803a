/**
 * What embedded members report about the certificates of their clients. It has no counts or times, so a client's retry
 * does not change it.
 */

export interface CertificateReport {
  /** Clients that are refused again and again. */
  readonly refused: { readonly address: string; readonly reason: string }[];
  /** Users who are connected with a certificate that ends within a week, or has ended. */
  readonly expiringUsers: string[];
}

const MAX_REPORTED = 5;
const MAX_REPORTED_LENGTH = 200;
/** Longer than the pause between two starts of a pod that keeps crashing. */
export const REPORTED_FOR_MINUTES = 10;

/** Sorted, bounded, and without duplicates. Undefined if there is nothing to report. */
export function mergeReports(reports: readonly CertificateReport[]): CertificateReport | undefined {
  const cut = (text: string) => text.slice(0, MAX_REPORTED_LENGTH);
  const firstOf = (texts: Iterable<string>) => [...new Set(texts)].sort().slice(0, MAX_REPORTED);
  const reasons = new Map(
    reports.flatMap(({ refused }) => refused).map(({ address, reason }) => [cut(address), cut(reason)]),
  );
  const refused = firstOf(reasons.keys()).map((address) => ({ address, reason: reasons.get(address)! }));
  const expiringUsers = firstOf(reports.flatMap((report) => report.expiringUsers).map(cut));
  return refused.length + expiringUsers.length === 0 ? undefined : { refused, expiringUsers };
}
