import { X509Certificate } from 'node:crypto';
import { describe, expect, test } from '@jest/globals';
import type { RaftCluster } from '../../../src/api/cluster.ts';
import type { Secret } from '../../../src/kube/kinds.ts';
import type { Live } from '../../../src/kube/objects.ts';
import { type Role, roles } from '../../../src/operator/resources/tls/certificates.ts';
import { type Finding, inspect } from '../../../src/operator/tls/inspect-secret.ts';
import type { OwnSecrets } from '../../../src/operator/tls/issue-certificates.ts';
import {
  buildTlsRecord,
  CALM_MS,
  type CertificateFindings,
  FAULT_MS,
  recheckMsOf,
  recordedState,
  stateOf,
} from '../../../src/operator/tls/tls-report.ts';
import { newAuthority } from '../../../src/operator/tls/x509.ts';
import { clusterOf, meta, now } from '../resources/objects.ts';
import { ca, DAY, leafSecretOf, otherCa } from './secrets.ts';

const names = { server: 's', peer: 'p', client: 'k', operator: 'o' };
type Given = { [R in Role]?: Secret | null };

function found(given: Given = {}, more: Partial<CertificateFindings> = {}, at = now): CertificateFindings {
  const of = (role: Role): Finding =>
    inspect(role, names[role], given[role] === null ? undefined : (given[role] ?? leafSecretOf(role)), [], at);
  const secrets = { server: of('server'), peer: of('peer'), client: of('client'), operator: of('operator') };
  return { names, secrets, ...more };
}

describe('the condition for certificates', () => {
  test('without a fault has their end, the certificate for members, and the trusted CAs', () => {
    const state = stateOf(found(), undefined, now);
    expect(state.report).toEqual({
      status: 'True',
      reason: 'Valid',
      message: 'the first certificate ends at 2026-12-22T02:14:00Z',
      expires: '2026-12-22T02:14:00Z',
    });
    expect(state.credentials?.ca).toBe(ca.certificate);
    expect(state.trust).toMatch(/^[0-9a-f]{16}$/);
  });

  test('lists requested names that are missing in the certificate, while the members go on without them', () => {
    const cure = 'issue it anew';
    const names = ['db.example.com', '*.db.example.com', '203.0.113.7', 'localhost'];
    const state = stateOf(found({}, { extraNames: { names, cure } }), undefined, now);
    expect(state.report).toMatchObject({ status: 'False', reason: 'NamesMissing' });
    expect(state.report.message).toBe(
      'the certificate in Secret "s" is not for db.example.com, *.db.example.com, 203.0.113.7, which spec.tls.extraNames asks for: issue it anew',
    );
    expect(state.trust).toBe(stateOf(found(), undefined, now).trust);
    const server = leafSecretOf('server', { leaf: { hosts: ['*.db.example.com', 'db.example.com', '203.0.113.7'] } });
    const whole = found({ server }, { extraNames: { names: names.slice(0, 3), cure } });
    expect(stateOf(whole, undefined, now).report.reason).toBe('Valid');
  });

  test('names all faults at once, the first as the reason', () => {
    const { report } = stateOf(found({ server: null, client: null }), undefined, now);
    expect(report).toMatchObject({ status: 'False', reason: 'SecretNotFound' });
    expect(report.message).toMatch(/Secret "s" does not exist.*; Secret "k" does not exist/);
  });

  test('with a later fault keeps the earlier good certificates', () => {
    const before = stateOf(found(), undefined, now);
    const after = stateOf(found({ server: null, client: null, operator: null }), before, now);
    expect(after.credentials).toEqual(before.credentials);
    expect(after.trust).toBe(before.trust);
    expect(after.report.status).toBe('False');
  });

  test('with a fault from the beginning uses a good client certificate for the members, and changes nothing for them', () => {
    const state = stateOf(found({ server: null }), undefined, now);
    expect(state.credentials).toBeDefined();
    expect(state.trust).toBeUndefined();
  });

  test('uses the operator’s own certificate for members, and that of clients if the own one is faulty', () => {
    const nameIn = (given: Given) => {
      const { credentials } = stateOf(found(given), undefined, now);
      return credentials && new X509Certificate(credentials.cert).subject;
    };
    expect(nameIn({})).toBe('CN=raftsman-operator');
    expect(nameIn({ operator: null })).toBe('CN=c-client');
    expect(nameIn({ operator: null, client: null })).toBeUndefined();
  });

  test('does not depend on the order of the trusted CAs, but on their number', () => {
    const trust = (pem: string) =>
      stateOf(found({ server: leafSecretOf('server', { data: { 'ca.crt': pem } }) }), undefined, now).trust;
    expect(trust(`${otherCa.certificate}${ca.certificate}`)).toBe(trust(`${ca.certificate}${otherCa.certificate}`));
    expect(trust(`${otherCa.certificate}${ca.certificate}`)).not.toBe(trust(ca.certificate));
  });

  test('warns of one that ends soon and has not been renewed', () => {
    const at = new Date(now.getTime() + 28 * DAY);
    const { report } = stateOf(found({}, {}, at), undefined, at);
    expect(report).toMatchObject({ status: 'False', reason: 'ExpiresSoon' });
    expect(report.message).toMatch(/Secret "s" ends at 2026-12-22T02:14:00Z and has not been renewed/);
  });

  test('warns of a CA that ends before the certificates that it has issued', () => {
    const old = newAuthority('old', { notBefore: now.getTime() - DAY, notAfter: now.getTime() + 2 * DAY });
    const { report } = stateOf(found({ peer: leafSecretOf('peer', { authority: old }) }), undefined, now);
    expect(report).toMatchObject({ status: 'False', reason: 'ExpiresSoon', expires: '2026-11-24T02:14:00Z' });
    expect(report.message).toMatch(/^a CA of the certificate in Secret "p" ends at 2026-11-24T02:14:00Z/);
  });

  test('does not warn of a late renewal before half of that time is over', () => {
    const lastDays = (days: number) => new Date(now.getTime() + (30 - days) * DAY);
    const reason = (days: number) =>
      stateOf(found({}, { renewMs: 2 * DAY }, lastDays(days)), undefined, lastDays(days)).report.reason;
    expect(reason(2.5)).toBe('Valid');
    expect(reason(1.5)).toBe('Valid');
    expect(reason(0.9)).toBe('ExpiresSoon');
  });

  test('keeps the connection to members while Secrets are changed one by one', () => {
    const before = stateOf(found(), undefined, now);
    for (const role of ['client', 'operator'] as const) {
      const half = stateOf(found({ [role]: leafSecretOf(role, { authority: otherCa }) }), before, now);
      expect(half.report.reason).toBe('CertificateUntrusted');
      expect(half.credentials).toEqual(before.credentials);
    }
    const all = (role: Role) => leafSecretOf(role, { authority: otherCa });
    const others = { server: all('server'), peer: all('peer'), client: all('client'), operator: all('operator') };
    const whole = stateOf(found(others), before, now);
    expect(whole.credentials?.ca).toBe(otherCa.certificate);
  });

  test('is checked again soon after a fault, since a certificate may become valid by itself', () => {
    const early = { notBefore: now.getTime() + 20_000, notAfter: now.getTime() + 30 * DAY };
    const given = { server: leafSecretOf('server', { lifetime: early }) };
    expect(found(given).secrets.server).toMatchObject({ reason: 'CertificateNotYetValid' });
    expect(recheckMsOf(found(given))).toBe(FAULT_MS);
    expect(recheckMsOf(found())).toBe(CALM_MS);
  });

  test('shows a running change of CAs, and what it waits for', () => {
    const { report } = stateOf(found({}, { aside: 'a new CA waits for c-1' }), undefined, now);
    expect(report).toMatchObject({ status: 'True', reason: 'ReplacingCA' });
    expect(report.message).toMatch(/; a new CA waits for c-1$/);
  });
});

describe('certificates that an earlier operator has checked', () => {
  const cluster = clusterOf('c', { tls: { mode: 'Managed' } });
  const secrets = Object.fromEntries(roles.map((role) => [role, leafSecretOf(role)])) as OwnSecrets;
  const state = stateOf(found(secrets), undefined, now);
  const dueAt = now.getTime() + 10 * DAY;
  const checked = buildTlsRecord(cluster, { secrets, dueAt }, state, undefined, now);
  const status = { certificatesChecked: checked, certificatesExpire: state.report.expires };
  const recorded = { ...cluster, status } as Live<RaftCluster>;
  const later = (days: number) => new Date(now.getTime() + days * DAY);

  test('have the same state as when they were checked', () => {
    expect(recordedState(recorded, secrets, undefined, later(1))).toEqual({ ...state, checked });
    expect(buildTlsRecord(recorded, { secrets, dueAt: dueAt + DAY }, state, undefined, later(1))).toBe(checked);
  });

  const changed = (change: object) => ({ ...recorded, ...change }) as Live<RaftCluster>;
  const { operator: _, ...lacking } = secrets;
  test.each([
    ['a certificate is due', recorded, secrets, undefined, 10],
    ['the clock was set back', recorded, secrets, undefined, -1],
    ['a Secret has other data', recorded, { ...secrets, peer: leafSecretOf('peer') }, undefined, 1],
    ['a Secret is missing', recorded, lacking, undefined, 1],
    ['the domain of Kubernetes has changed', recorded, secrets, 'example.org', 1],
    [
      'spec.tls has changed',
      changed({ spec: clusterOf('c', { tls: { mode: 'CertManager' } }).spec }),
      secrets,
      undefined,
      1,
    ],
    ['there are more members', changed({ status: { ...status, size: 5 } }), secrets, undefined, 1],
    ['another cluster has taken the name', changed({ metadata: meta('c', { uid: 'other' }) }), secrets, undefined, 1],
    ['no operator has recorded anything', cluster, secrets, undefined, 1],
  ])('are checked again when %s', (_, of, given, domain, days) => {
    expect(recordedState(of, given as OwnSecrets, domain, later(days))).toBeUndefined();
  });
});
