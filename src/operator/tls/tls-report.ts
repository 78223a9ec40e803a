/**
 * Turns what was found in a cluster's Secrets into the state that other controllers rely on, and a report for people.
 */

import type { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import type { RaftCluster } from '../../api/cluster.ts';
import { upTo } from '../../api/conditions.ts';
import { timestamp } from '../../api/timestamp.ts';
import { version } from '../../base/version.ts';
import { controllerOf, type Live } from '../../kube/objects.ts';
import type { Progress } from '../resources/conditions/progress-reasons.ts';
import { wantsCopy } from '../resources/tls/ca-seed.ts';
import { type Role, roles } from '../resources/tls/certificates.ts';
import type { CertificatesReport, Credentials, TlsState } from '../resources/tls/tls-state.ts';
import { hashOf } from '../runtime/manifests.ts';
import { plainName } from './certificate-names.ts';
import {
  disagreement,
  endsSoon,
  type Finding,
  hashTrust,
  type Material,
  type Sound,
  textAt,
} from './inspect-secret.ts';
import type { OwnSecrets } from './issue-certificates.ts';

export interface CertificateFindings {
  readonly names: Readonly<Record<Role, string>>;
  readonly secrets: Readonly<Record<Role, Finding>>;
  /** Why certificates cannot be issued at all. Reported before faults in them. */
  readonly fault?: Progress;
  /** What else goes on, such as a replacement of CAs. */
  readonly aside?: string;
  /** What counts in place of the Secrets while members are taken to another CA. */
  readonly carried?: { readonly operator: Material; readonly trust: string };
  /** `spec.tls.extraNames`, and what to do about those that the certificate of the members lacks. */
  readonly extraNames?: { readonly names: readonly string[] | undefined; readonly cure: string };
  /** When the first of them ends, where that is known better than from the certificates; in milliseconds since 1970. */
  readonly expiresAt?: number;
  /** How long before its end a certificate is to be renewed, where that is known. */
  readonly renewMs?: number;
}

export interface TlsOutcome {
  readonly found: CertificateFindings;
  readonly recheckMs: number;
  /**
   * Set if all that the operator's own CA has issued is in place. `dueAt`: when it has to do something next, in
   * milliseconds since 1970.
   */
  readonly calm?: { readonly secrets: OwnSecrets; readonly dueAt: number };
}

export type On = Extract<TlsState, { kind: 'on' }>;

/**
 * How soon a fault is checked again. A certificate that is not valid yet becomes so by itself, and no watch reports it.
 */
export const FAULT_MS = 10_000;

/** How long all may go unchecked if there is no fault: no certificate ends unnoticed. */
export const CALM_MS = 3_600_000;

export function recheckMsOf({ secrets }: CertificateFindings): number {
  return roles.some((role) => secrets[role].kind === 'fault') ? FAULT_MS : CALM_MS;
}

type Checked = NonNullable<On['checked']>;

/**
 * All that decides whether the certificates of the operator's own CA are right, except the time. Another version may
 * check more.
 */
function hashOfChecked(cluster: Live<RaftCluster>, secrets: OwnSecrets, clusterDomain?: string) {
  const { metadata, spec, status } = cluster;
  const contents = Object.entries(secrets).map(([what, secret]) => {
    return [what, secret.data, secret.metadata.annotations, controllerOf(secret)?.uid];
  });
  return hashOf([
    version,
    clusterDomain,
    metadata.uid,
    spec.tls,
    spec.replicas,
    status?.size,
    wantsCopy(cluster),
    contents,
  ]);
}

function isCurrent({ since, until }: Checked, now: Date): boolean {
  return Date.parse(since) <= now.getTime() && now.getTime() < Date.parse(until);
}

/** What the status keeps of certificates in which nothing is left to do until `dueAt`. */
export function buildTlsRecord(
  cluster: Live<RaftCluster>,
  { secrets, dueAt }: { readonly secrets: OwnSecrets; readonly dueAt: number },
  { trust = '' }: On,
  clusterDomain: string | undefined,
  now: Date,
): Checked {
  const hash = hashOfChecked(cluster, secrets, clusterDomain);
  const before = cluster.status?.certificatesChecked;
  if (before?.hash === hash && before.trust === trust && isCurrent(before, now)) return before;
  return { hash, trust, since: timestamp(now), until: timestamp(new Date(dueAt)) };
}

/**
 * The state that an earlier operator has recorded, if nothing has changed since. To check the certificates of a
 * thousand clusters takes seconds.
 */
export function recordedState(
  cluster: Live<RaftCluster>,
  secrets: OwnSecrets,
  clusterDomain: string | undefined,
  now: Date,
): (On & { readonly checked: Checked }) | undefined {
  const { certificatesChecked: checked, certificatesExpire: expires } = cluster.status ?? {};
  const { operator } = secrets;
  if (!checked || !expires || !operator || !isCurrent(checked, now)) return undefined;
  if (checked.hash !== hashOfChecked(cluster, secrets, clusterDomain)) return undefined;
  const [ca = '', cert = '', key = ''] = ['ca.crt', 'tls.crt', 'tls.key'].map((each) => textAt(operator, each));
  return { kind: 'on', credentials: { ca, cert, key }, trust: checked.trust, report: valid(expires), checked };
}

const valid = (expires: string | undefined) =>
  ({ status: 'True', reason: 'Valid', message: `the first certificate ends at ${expires}`, expires }) as const;

/** `before`: the state that counts until faults are corrected. */
export function stateOf(found: CertificateFindings, before: TlsState | undefined, now: Date): On {
  const { names, secrets, carried } = found;
  const old = before?.kind === 'on' ? before : undefined;
  const { client, operator } = secrets;
  const sound = allSound(secrets);
  const apart = sound && disagreement(names, sound, now);
  const fault = found.fault ?? firstFault(secrets) ?? apart;
  // Secrets are changed one by one. Until they agree, the operator goes on with the credentials that they had before.
  const mine = [operator, client].find((each) => each.kind === 'sound');
  const isNew = operator.kind === 'sound' && !apart;
  const credentials =
    isNew || !old?.credentials ? mine && credentialsOf(carried?.operator ?? mine.material) : old.credentials;
  // While there is a fault nothing may change for members: they keep what they have.
  const trust =
    sound && !fault
      ? (carried?.trust ?? hashTrust({ server: sound.server.material, peer: sound.peer.material }))
      : old?.trust;
  const ends = roles.flatMap((role) => {
    const each = secrets[role];
    return each.kind === 'sound' ? [each.until] : [];
  });
  const expiresAt = Math.min(...ends, found.expiresAt ?? Number.POSITIVE_INFINITY);
  const expires = Number.isFinite(expiresAt) ? timestamp(new Date(expiresAt)) : undefined;
  const report: CertificatesReport = {
    ...(fault ? { status: 'False', ...fault } : reportCertificates(found, sound, expires, now)),
    expires,
  };
  return {
    kind: 'on',
    credentials,
    trust,
    report: { ...report, message: upTo(4096, report.message) },
  };
}

function reportCertificates(
  { aside, extraNames, names, renewMs = Number.POSITIVE_INFINITY }: CertificateFindings,
  sound: Readonly<Record<Role, Sound>> | undefined,
  expires: string | undefined,
  now: Date,
): CertificatesReport {
  const soon = sound && roles.find((role) => endsSoon(sound[role], renewMs, now));
  if (soon) {
    const { leaf, until } = sound[soon];
    const what = until < leaf.validToDate.getTime() ? 'a CA of the certificate' : 'the certificate';
    const message = `${what} in Secret "${names[soon]}" ends at ${timestamp(new Date(until))} and has not been renewed: check its issuer`;
    return { status: 'False', reason: 'ExpiresSoon', message };
  }
  const lacking = sound ? (extraNames?.names ?? []).filter((name) => !isFor(sound.server.leaf, name)) : [];
  if (lacking.length > 0) {
    const message = `the certificate in Secret "${names.server}" is not for ${lacking.join(', ')}, which spec.tls.extraNames asks for: ${extraNames?.cure}`;
    return { status: 'False', reason: 'NamesMissing', message };
  }
  const report = valid(expires);
  return aside ? { ...report, reason: 'ReplacingCA', message: `${report.message}; ${aside}` } : report;
}

function isFor(leaf: X509Certificate, name: string): boolean {
  const plain = plainName(name);
  // A certificate for a wildcard is valid for any name that the wildcard covers.
  const host = plain.replace(/^\*/, 'any');
  return (isIP(plain) ? leaf.checkIP(plain) : leaf.checkHost(host, { subject: 'never' })) !== undefined;
}

function credentialsOf({ ca, certificate, key }: Material): Credentials {
  return { ca, cert: certificate, key };
}

/** The Secrets, if none has a fault, and they accept each other. */
export function findAgreed(
  { names, secrets, fault }: CertificateFindings,
  now: Date,
): Readonly<Record<Role, Sound>> | undefined {
  const sound = allSound(secrets);
  return sound && !fault && !disagreement(names, sound, now) ? sound : undefined;
}

function allSound(secrets: Readonly<Record<Role, Finding>>): Readonly<Record<Role, Sound>> | undefined {
  const { server, peer, client, operator } = secrets;
  if (server.kind !== 'sound' || peer.kind !== 'sound') return undefined;
  if (client.kind !== 'sound' || operator.kind !== 'sound') return undefined;
  return { server, peer, client, operator };
}

function firstFault(secrets: Readonly<Record<Role, Finding>>): Progress | undefined {
  const faults = roles.flatMap((role) => {
    const each = secrets[role];
    return each.kind === 'fault' ? [each] : [];
  });
  const [first] = faults;
  // Two roles may have one Secret.
  return first && { reason: first.reason, message: [...new Set(faults.map(({ message }) => message))].join('; ') };
}
