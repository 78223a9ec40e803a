/**
 * Checks the chain of an open connection against other authorities than those that TLS accepted it with. Dates are not
 * checked again.
 */
import { X509Certificate } from 'node:crypto';
import type { DetailedPeerCertificate, TLSSocket } from 'node:tls';

export function leadsTo(socket: TLSSocket, authorities: readonly X509Certificate[]): boolean {
  let below: X509Certificate | undefined;
  for (const certificate of chainOf(socket)) {
    // Node links the chain by names only.
    if (below !== undefined && !(certificate.ca && hasSigned(certificate, below))) return false;
    if (authorities.some((other) => other.raw.equals(certificate.raw) || hasSigned(other, certificate))) return true;
    below = certificate;
  }
  return false;
}

const hasSigned = (issuer: X509Certificate, certificate: X509Certificate): boolean =>
  certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);

/** The other side's own certificate comes first. */
function chainOf(socket: TLSSocket): X509Certificate[] {
  const chain = new Set<DetailedPeerCertificate>();
  // A root is its own issuer.
  for (
    let certificate = socket.getPeerCertificate(true);
    certificate?.raw && !chain.has(certificate);
    certificate = certificate.issuerCertificate
  )
    chain.add(certificate);
  return Array.from(chain, ({ raw }) => new X509Certificate(raw));
}
