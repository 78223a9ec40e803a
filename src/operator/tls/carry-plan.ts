/**
 * Takes members of etcd across a change of CA that another issuer has made in one step. They show a new certificate at
 * once, but trust a new CA only after a restart. So the operator keeps a copy of their certificates. During the change,
 * restarted members mount that copy, with both CAs. README.md has the steps.
 */
import { carriedTrust, type Role } from '../resources/tls/certificates.ts';
import { SPREAD_MS } from './authority.ts';
import { certificatesOf, hashTrust, type Material, trustedUntil } from './inspect-secret.ts';

export const carriedRoles = ['server', 'peer', 'operator'] as const satisfies readonly Role[];
type CarriedRole = (typeof carriedRoles)[number];
export type Materials = Readonly<Record<CarriedRole, Material>>;

export type Carry = {
  readonly materials: Materials;
} /** Members use the issuer's Secrets. The copy has the CAs that all of them trust. */ & (
  | { readonly step: 'Kept' }
  /** Members restart with both CAs. Peers and operator still show their old certificates. */
  | { readonly step: 'Trusting' }
  /** They show the new ones, as soon as the kubelets have brought them. `since`: in milliseconds since 1970. */
  | { readonly step: 'Switching'; readonly since: number }
);

export const mapRoles = (of: (role: CarriedRole) => Material): Materials => ({
  server: of('server'),
  peer: of('peer'),
  operator: of('operator'),
});

/** `given`: the issuer's Secrets, which agree. `trusts`: what each member's pod was started with. */
export function planCarry(
  carry: Carry | undefined,
  given: Materials,
  trusts: readonly (string | undefined)[],
  now: Date,
): Carry {
  const done = { step: 'Kept', materials: given } as const;
  const haveAll = (trust: string) => trusts.every((other) => other === trust);
  if (carry === undefined || haveAll(hashTrust(given))) return done;
  const { materials: kept } = carry;
  const areAccepted = ({ peer, operator }: Materials) =>
    accepts(kept.peer, peer, now) && accepts(kept.server, operator, now);
  const withBothCas = (shown: Materials) =>
    mapRoles((role) => ({ ...shown[role], ca: joinCas(kept[role].ca, given[role].ca) }));
  const trusting = { step: 'Trusting', materials: withBothCas({ ...kept, server: given.server }) } as const;
  // Expired certificates carry no member anywhere.
  if (!areAccepted(given)) return areAccepted(kept) ? trusting : done;
  switch (carry.step) {
    case 'Kept':
      // The issuer has taken care that restarted members and the others accept each other.
      return { ...carry, materials: mapRoles((role) => ({ ...given[role], ca: kept[role].ca })) };
    case 'Trusting':
      if (!areAccepted(kept)) return done;
      if (!haveAll(carriedTrust(hashTrust(trusting.materials)))) return trusting;
      return { step: 'Switching', since: now.getTime(), materials: withBothCas(given) };
    case 'Switching':
      return Math.abs(now.getTime() - carry.since) < SPREAD_MS ? { ...carry, materials: withBothCas(given) } : done;
  }
}

export function accepts({ ca }: Material, { certificate }: Material, now: Date): boolean {
  const [leaf, ...between] = certificatesOf(certificate);
  return leaf !== undefined && trustedUntil(leaf, between, certificatesOf(ca), now) !== undefined;
}

const joinCas = (...bundles: string[]): string => [...new Set(bundles.flatMap(certificatesOf).map(String))].join('');
