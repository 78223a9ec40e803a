/** Remembers which clients have had trouble with their certificates lately, for the member's status. */
import { type CertificateReport, mergeReports, REPORTED_FOR_MINUTES } from '../../base/certificate-report.ts';

/** An application tries again. A person's single mistake needs no attention. */
const minRefusals = 3;
const maxAddresses = 1000;
const rememberMs = REPORTED_FOR_MINUTES * 60_000;

interface Refusals {
  readonly reason: string;
  readonly count: number;
  readonly lastAt: number;
}

/** A socket that listens for both IP versions writes IPv4 addresses in another form than Kubernetes does. */
const unmapped = (address: string): string => address.replace(/^::ffff:/, '');

export class CertificateTroubles {
  readonly #now: () => number;
  /** By address. The one that was refused last comes last. */
  readonly #refusals = new Map<string, Refusals>();
  /**
   * When each user was last seen. Without this memory, each short connection would change the cluster's status twice.
   */
  readonly #expiring = new Map<string, number>();
  #listExpiring = (): Iterable<string> => [];

  constructor(now = () => performance.now()) {
    this.#now = now;
  }

  /** Only for a client that has shown a certificate. */
  noteRefused(address: string, reason: string): void {
    this.#forgetOldRefusals();
    const key = unmapped(address);
    const count = (this.#refusals.get(key)?.count ?? 0) + 1;
    this.#refusals.delete(key);
    this.#refusals.set(key, { reason, count, lastAt: this.#now() });
  }

  /** A client that was only late to read its new files needs no attention. */
  noteAccepted(address: string): void {
    this.#refusals.delete(unmapped(address));
  }

  /** `list` gives the users who are connected right now with a certificate that ends soon. */
  watchExpiring(list: () => Iterable<string>): void {
    this.#listExpiring = list;
  }

  report(): CertificateReport | undefined {
    const now = this.#now();
    this.#forgetOldRefusals();
    for (const user of this.#listExpiring()) this.#expiring.set(user, now);
    for (const [user, seenAt] of this.#expiring) if (now - seenAt >= rememberMs) this.#expiring.delete(user);
    const refused = [...this.#refusals]
      .filter(([, { count }]) => count >= minRefusals)
      .map(([address, { reason }]) => ({ address, reason }));
    return mergeReports([{ refused, expiringUsers: [...this.#expiring.keys()] }]);
  }

  #forgetOldRefusals(): void {
    for (const [address, { lastAt }] of this.#refusals) {
      if (this.#now() - lastAt < rememberMs && this.#refusals.size <= maxAddresses) return;
      this.#refusals.delete(address);
    }
  }
}
