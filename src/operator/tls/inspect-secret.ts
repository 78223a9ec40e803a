/** Checks the certificates in a Secret, and says what is wrong with them. */
import type { X509Certificate } from 'node:crypto';
import { timestamp } from '../../api/timestamp.ts';
import type { Secret } from '../../kube/kinds.ts';
import type { Role } from '../resources/tls/certificates.ts';
import { hashOf } from '../runtime/manifests.ts';
import { belongsTo, certificateOf, issued, privateKeyOf } from './parsed-certificates.ts';

/** What a Secret of a role holds, as PEM. */
export interface Material {
  /** The certificate, followed by intermediate certificates if there are any. */
  readonly certificate: string;
  readonly key: string;
  /** Every CA that is trusted. */
  readonly ca: string;
}

export interface Fault {
  /** In CamelCase, for a condition. */
  readonly reason:
    | 'SecretNotFound'
    | 'SecretKeyMissing'
    | 'CertificateInvalid'
    | 'KeyMismatch'
    | 'CertificateNotYetValid'
    | 'CertificateExpired'
    | 'HostNotCovered'
    | 'UsageMissing'
    | 'CertificateUntrusted';
  /** Names the Secret and the key, and says what to do. */
  readonly message: string;
}

export interface Sound {
  readonly material: Material;
  readonly leaf: X509Certificate;
  /**
   * When the first certificate of the chain ends: the leaf, an intermediate one or the CA. In milliseconds since 1970.
   */
  readonly until: number;
}

export type Finding = ({ readonly kind: 'sound' } & Sound) | ({ readonly kind: 'fault' } & Fault);

const extendedUsages = { server: '1.3.6.1.5.5.7.3.1', client: '1.3.6.1.5.5.7.3.2' } as const;
const usageNames = { server: 'serverAuth', client: 'clientAuth' } as const;

/** Members both connect to their peers and accept connections from them. */
const needed: Readonly<Record<Role, readonly (keyof typeof extendedUsages)[]>> = {
  server: ['server'],
  peer: ['server', 'client'],
  client: ['client'],
  operator: ['client'],
};

export function textAt(secret: Secret, key: string): string | undefined {
  const encoded = secret.data?.[key];
  return encoded ? Buffer.from(encoded, 'base64').toString('utf8') : undefined;
}

/** The certificates of a PEM file, in its order. Throws if one of them cannot be read. */
export function certificatesOf(pem: string): X509Certificate[] {
  const blocks = pem.match(/-----BEGIN CERTIFICATE-----[\s\S]*?-----END CERTIFICATE-----/g) ?? [];
  return blocks.map(certificateOf);
}

/** A hash of the CAs whose certificates members accept, in whatever order they are written. */
export function hashTrust({ server, peer }: Readonly<Record<'server' | 'peer', Pick<Material, 'ca'>>>): string {
  const of = ({ ca }: Pick<Material, 'ca'>) => certificatesOf(ca).map(({ fingerprint256 }) => fingerprint256);
  return hashOf([of(server).toSorted(), of(peer).toSorted()]);
}

/** Whether the Secret serves its role now, for all these hosts. */
export function inspect(
  role: Role,
  name: string,
  secret: Secret | undefined,
  hosts: readonly string[],
  now: Date,
): Finding {
  const fault = (reason: Fault['reason'], message: string): Finding => ({
    kind: 'fault',
    reason,
    message: `Secret "${name}"${message}`,
  });
  if (!secret) return fault('SecretNotFound', ` does not exist: create it with tls.crt, tls.key and ca.crt`);
  const [certificate, key, ca] = ['tls.crt', 'tls.key', 'ca.crt'].map((each) => textAt(secret, each));
  if (!certificate) return fault('SecretKeyMissing', ' has no key tls.crt: put the certificate there, as PEM');
  if (!key) return fault('SecretKeyMissing', ' has no key tls.key: put the private key there, as PEM');
  if (!ca)
    return fault('SecretKeyMissing', ' has no key ca.crt: put the certificates of the trusted CAs there, as PEM');
  let chain: X509Certificate[];
  let authorities: X509Certificate[];
  try {
    chain = certificatesOf(certificate);
  } catch (error) {
    return fault('CertificateInvalid', `: tls.crt is not a certificate: ${(error as Error).message}`);
  }
  try {
    authorities = certificatesOf(ca);
  } catch (error) {
    return fault('CertificateInvalid', `: ca.crt is not a list of certificates: ${(error as Error).message}`);
  }
  const [leaf] = chain;
  if (!leaf) return fault('CertificateInvalid', ': tls.crt holds no certificate in PEM form');
  if (authorities.length === 0) return fault('CertificateInvalid', ': ca.crt holds no certificate in PEM form');
  try {
    if (!belongsTo(privateKeyOf(key), leaf))
      return fault(
        'KeyMismatch',
        ': tls.key does not belong to the certificate in tls.crt: put a certificate and its own key there',
      );
  } catch (error) {
    return fault('CertificateInvalid', `: tls.key is not a private key in PEM form: ${(error as Error).message}`);
  }
  if (leaf.validFromDate > now)
    return fault('CertificateNotYetValid', `: tls.crt is valid only from ${timestamp(leaf.validFromDate)} on`);
  if (leaf.validToDate <= now)
    return fault('CertificateExpired', `: tls.crt has expired at ${timestamp(leaf.validToDate)}: renew it`);
  const missing = needed[role].find((usage) => leaf.keyUsage?.includes(extendedUsages[usage]) === false);
  if (missing)
    return fault('UsageMissing', `: tls.crt is not valid for ${usageNames[missing]}: issue a certificate for that use`);
  const uncovered = hosts.find((host) => leaf.checkHost(host, { subject: 'never' }) === undefined);
  if (uncovered !== undefined)
    return fault('HostNotCovered', `: tls.crt is not for host ${uncovered}: add it to the alternative names`);
  const until = trustedUntil(leaf, chain.slice(1), authorities, now);
  if (until === undefined) return fault('CertificateUntrusted', `: ${whyUntrusted(chain, authorities, now)}`);
  return { kind: 'sound', material: { certificate, key, ca }, leaf, until };
}

function whyUntrusted(chain: readonly X509Certificate[], authorities: readonly X509Certificate[], now: Date): string {
  const stale = [...chain.slice(1), ...authorities].find(
    (certificate) =>
      !isValid(certificate, now) && chain.some((child) => child !== certificate && issued(certificate, child)),
  );
  if (!stale)
    return 'no CA in ca.crt has issued the certificate in tls.crt: put the CA that has into ca.crt, and intermediate certificates into tls.crt, after the certificate';
  const [when, cure] =
    stale.validToDate <= now
      ? [
          `has expired at ${timestamp(stale.validToDate)}`,
          'put its successor there, and a certificate that it has issued',
        ]
      : [`is valid only from ${timestamp(stale.validFromDate)} on`, 'check the clock of the machine that issued it'];
  const where = authorities.includes(stale) ? 'ca.crt' : 'tls.crt';
  return `the CA ${JSON.stringify(stale.subject)} in ${where}, by which tls.crt would be trusted, ${when}: ${cure}`;
}

/** Why members and clients with these Secrets do not accept each other, if so. Each may trust CAs of its own. */
export function disagreement(
  names: Readonly<Record<Role, string>>,
  found: Readonly<Record<Role, Sound>>,
  now: Date,
): Fault | undefined {
  for (const [of, by] of [
    ['client', 'server'],
    ['server', 'client'],
    ['operator', 'server'],
    ['server', 'operator'],
  ] as const) {
    const chain = certificatesOf(found[of].material.certificate);
    if (trustedUntil(found[of].leaf, chain.slice(1), certificatesOf(found[by].material.ca), now) === undefined)
      return {
        reason: 'CertificateUntrusted',
        message: `Secret "${names[by]}": no CA in ca.crt has issued the certificate in tls.crt of Secret "${names[of]}": the two must accept each other`,
      };
  }
  return undefined;
}

/**
 * Until when a leaf is trusted: until the first certificate of its chain ends. If several CAs have issued it, the chain
 * that lasts longest counts. `between`: intermediate certificates. In milliseconds since 1970; undefined if the leaf is
 * not trusted now.
 */
export function trustedUntil(
  leaf: X509Certificate,
  between: readonly X509Certificate[],
  authorities: readonly X509Certificate[],
  now: Date,
): number | undefined {
  const left = between.filter((certificate) => isValid(certificate, now));
  const trusted = authorities.filter((certificate) => isValid(certificate, now));
  const ends: number[] = [];
  let until = Number.POSITIVE_INFINITY;
  for (let at: X509Certificate | undefined = isValid(leaf, now) ? leaf : undefined; at !== undefined;) {
    const child: X509Certificate = at;
    until = Math.min(until, child.validToDate.getTime());
    for (const ca of trusted) if (issued(ca, child)) ends.push(Math.min(until, ca.validToDate.getTime()));
    const next = left.findIndex((certificate) => issued(certificate, child));
    at = next < 0 ? undefined : left.splice(next, 1)[0];
  }
  return ends.length === 0 ? undefined : Math.max(...ends);
}

function isValid({ validFromDate, validToDate }: X509Certificate, now: Date): boolean {
  return validFromDate <= now && validToDate > now;
}

/**
 * A certificate with less time left than this should have been renewed already: 7 days, a tenth of its life, or half of
 * the time in which it is to be renewed, whichever is shortest.
 */
const SOON_MS = 7 * 86_400_000;

export function endsSoon({ leaf, until }: Pick<Sound, 'leaf' | 'until'>, renewMs: number, now: Date): boolean {
  const life = leaf.validToDate.getTime() - leaf.validFromDate.getTime();
  return until - now.getTime() < Math.min(SOON_MS, life / 10, renewMs / 2);
}
