/** Plans what the operator's own CA of a cluster issues next. */

import type { X509Certificate } from 'node:crypto';
import { timestamp } from '../../api/timestamp.ts';
import type { TlsSpec } from '../../api/tls.ts';
import { DAY_MS } from '../../base/time-units.ts';
import { commonNameOf } from '../../engines/missing-rights.ts';
import type { Secret } from '../../kube/kinds.ts';
import type { Progress } from '../resources/conditions/progress-reasons.ts';
import { type Role, secretNames } from '../resources/tls/certificates.ts';
import {
  type Authorities,
  type Authority,
  type AuthorityState,
  type AuthorityStep,
  bundleOf,
  endOf,
  findValidFrom,
  lifetimeOf,
  planAuthority,
  type Realm,
  readAuthority,
  realmOf,
} from './authority.ts';
import { leafOf, type MoreNames, plainName } from './certificate-names.ts';
import { certificatesOf, inspect, textAt } from './inspect-secret.ts';
import { issued } from './parsed-certificates.ts';
import type { Leaf, Lifetime, Pair } from './x509.ts';

export interface ManagedInput {
  readonly cluster: { readonly name: string; readonly namespace: string } & MoreNames;
  readonly spec: TlsSpec['managed'];
  readonly secrets: { readonly [S in Role | 'authority']?: Secret };
  /** Members that have not proven yet that they have what the last step of the CAs gave them. */
  readonly unproven: readonly string[];
  readonly now: Date;
}

/** A Secret to write: with a new certificate, or only with other trusted CAs. */
export interface LeafWrite {
  readonly role: Role;
  /** `ca.crt`. */
  readonly bundle: string;
  readonly issue?: { readonly authority: Pair; readonly leaf: Leaf; readonly lifetime: Lifetime };
}

export type ManagedPlan =
  /** The CAs come first. The certificates are planned again after that. */
  | { readonly kind: 'authority'; readonly state?: AuthorityState; readonly step: AuthorityStep }
  | {
      readonly kind: 'leaves';
      readonly state: AuthorityState;
      readonly writes: readonly LeafWrite[];
      /** What the replacement of the CAs waits for, if one is underway. */
      readonly waiting?: string;
      /** When the next step is due if nothing else changes; in milliseconds since 1970. */
      readonly dueAt: number;
      /** When the first certificate or CA ends, once all is written; in milliseconds since 1970. */
      readonly expiresAt: number;
    }
  /** The Secret of the CAs, or its seed, cannot be used, so nothing is changed. */
  | ({ readonly kind: 'fault' } & Progress);

/**
 * The order in which certificates are renewed. Members must be able to trust each other before clients see a new
 * certificate.
 */
const order: readonly Role[] = ['peer', 'client', 'operator', 'server'];
/** A certificate is not replaced by one that lasts less than this much longer. */
const WORTHWHILE_MS = 3_600_000;

/**
 * How long before its end a certificate is renewed: always early enough for it to reach the files of members, whatever
 * spec says.
 */
export function renewMsOf({ certificateDays, renewBeforeDays }: TlsSpec['managed']): number {
  return Math.max(renewBeforeDays * DAY_MS, Math.min(DAY_MS, (certificateDays * DAY_MS) / 10));
}

export function planManaged(input: ManagedInput): ManagedPlan {
  const { cluster, spec, secrets, unproven } = input;
  const now = input.now.getTime();
  if (!secrets.authority)
    return { kind: 'authority', step: { kind: 'create', generation: spec.caGeneration, ...orphansOf(secrets) } };
  const fault = (what: string): ManagedPlan => ({
    kind: 'fault',
    reason: 'AuthorityInvalid',
    message: `Secret "${secretNames.authority(cluster.name)}": ${what}: correct it, or delete the Secret. The CA then comes back from its seed, or a new one takes over step by step`,
  });
  let state: AuthorityState;
  try {
    state = readAuthority(secrets.authority);
  } catch (error) {
    return fault((error as Error).message);
  }
  // No program accepts yet what this CA issues: the clock of the operator that created it was ahead, or this operator's
  // clock is behind.
  const from = findValidFrom(state.current);
  if (now < from)
    return fault(
      `client-ca.crt or peer-ca.crt is valid only from ${timestamp(new Date(from))} on, and the operator's clock is behind that`,
    );
  const authority = planAuthority(state, spec, unproven, now);
  if (authority.step) return { kind: 'authority', state, step: authority.step };
  const writes: LeafWrite[] = [];
  const ends = [endOf(state.current)];
  const due = authority.dueAt === undefined ? [] : [authority.dueAt];
  for (const role of order) {
    const leaf = leafOf(role, cluster.name, cluster.namespace, cluster);
    const look = planLeaf({ role, leaf, secret: secrets[role], spec, now: input.now }, state);
    if (look.write) writes.push(look.write);
    ends.push(look.expiresAt);
    due.push(look.renewAt);
  }
  return {
    kind: 'leaves',
    state,
    writes,
    waiting: authority.waiting,
    dueAt: Math.min(...due),
    expiresAt: Math.min(...ends),
  };
}

interface ManagedView {
  readonly write?: LeafWrite;
  readonly expiresAt: number;
  readonly renewAt: number;
}

interface LeafInput extends Pick<ManagedInput, 'spec' | 'now'> {
  readonly role: Role;
  readonly leaf: Leaf;
  readonly secret: Secret | undefined;
}

/** Whether one Secret needs a new certificate, or other trusted CAs. */
export function planLeaf({ role, leaf, secret, spec, now }: LeafInput, state: AuthorityState): ManagedView {
  const realm = realmOf(role);
  const bundle = bundleOf(state, realm);
  const lifetime = lifetimeOf(spec.certificateDays, now.getTime(), endOf(state.current));
  const renewMs = renewMsOf(spec);
  const found = inspect(role, secret?.metadata.name ?? '', secret, [], now);
  const signers = signersOf(state, realm);
  if (
    found.kind === 'sound' &&
    signers.some((signer) => signedBy(signer.certificate, found.leaf)) &&
    sameHosts(found.leaf.subjectAltName, leaf.hosts) &&
    (commonNameOf(found.leaf.raw) === undefined) === (leaf.commonName === undefined)
  ) {
    const expiresAt = found.leaf.validToDate.getTime();
    const renewAt = expiresAt - renewMs;
    const isDue = now.getTime() >= renewAt;
    if (!isDue || lifetime.notAfter < expiresAt + WORTHWHILE_MS) {
      const write = textAt(secret!, 'ca.crt') === bundle ? {} : { write: { role, bundle } };
      return { ...write, expiresAt, renewAt: isDue ? now.getTime() + WORTHWHILE_MS : renewAt };
    }
  }
  const signer = signers.find((authority): authority is Pair => authority.key !== undefined)!;
  return {
    write: { role, bundle, issue: { authority: signer, leaf, lifetime } },
    expiresAt: lifetime.notAfter,
    renewAt: lifetime.notAfter - renewMs,
  };
}

/** The next CA signs ahead of its time only if the key of the current one is lost. */
function signersOf({ current, next }: AuthorityState, realm: Realm): readonly Authority[] {
  return current[realm].key === undefined && next ? [current[realm], next[realm]] : [current[realm]];
}

function signedBy(authority: string, leaf: X509Certificate): boolean {
  return certificatesOf(authority).some((ca) => issued(ca, leaf));
}

function sameHosts(alternativeNames: string | undefined, hosts: readonly string[]): boolean {
  const given = (alternativeNames ?? '').split(', ').filter((name) => name !== '');
  const names = given.map((name) => plainName(name.replace(/^(DNS|IP Address):/, '')));
  return names.toSorted().join() === hosts.toSorted().join();
}

/**
 * The CAs that members trust although the Secret of the CAs is gone. A new CA must be added to these, not take their
 * place.
 */
function orphansOf({ server, peer }: ManagedInput['secrets']): { orphans?: Authorities } {
  const trusted = (secret: Secret | undefined): string | undefined => {
    const pem = secret && textAt(secret, 'ca.crt');
    try {
      return pem !== undefined && certificatesOf(pem).length > 0 ? pem : undefined;
    } catch {
      return undefined;
    }
  };
  const client = trusted(server);
  const peers = trusted(peer);
  return client && peers ? { orphans: { client: { certificate: client }, peer: { certificate: peers } } } : {};
}
