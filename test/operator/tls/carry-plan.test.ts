import { expect, test } from '@jest/globals';
import { carriedTrust, type Role } from '../../../src/operator/resources/tls/certificates.ts';
import { SPREAD_MS } from '../../../src/operator/tls/authority.ts';
import { accepts, type Carry, type Materials, mapRoles, planCarry } from '../../../src/operator/tls/carry-plan.ts';
import { findOfOldCa } from '../../../src/operator/tls/cert-manager.ts';
import { hashTrust, inspect, type Sound } from '../../../src/operator/tls/inspect-secret.ts';
import { newAuthority, type Pair } from '../../../src/operator/tls/x509.ts';
import { now } from '../resources/objects.ts';
import { aMonth, ca, DAY, leafSecretOf, otherCa } from './secrets.ts';

const issue = (role: Role, given: Parameters<typeof leafSecretOf>[1]) =>
  inspect(role, role, leafSecretOf(role, given), [], now);
const issueAll = (authority: Pair, trusted = authority.certificate) =>
  mapRoles((role) => (issue(role, { authority, data: { 'ca.crt': trusted } }) as Sound).material);
const [first, second, third] = [issueAll(ca), issueAll(otherCa), issueAll(newAuthority('a third CA', aMonth))];
const both = ca.certificate + otherCa.certificate;

/** Three etcds. In each round, the Secrets may change, the operator plans, and at most one member restarts. */
function play(changes: Readonly<Record<number, Materials>>) {
  let given = first;
  let carry: Carry = { step: 'Kept', materials: first };
  const members = [0, 1, 2].map(() => ({ trust: hashTrust(first), atStart: first, isCarried: false }));
  const steps = new Set<string>();
  let restarts = 0;
  for (let round = 0; round < 30; round++) {
    given = changes[round] ?? given;
    const trusts = members.map(({ trust }) => trust);
    carry = planCarry(carry, given, trusts, new Date(now.getTime() + (round * SPREAD_MS) / 2));
    steps.add(carry.step);
    const filesOf = (isCarried: boolean) => (isCarried ? carry.materials : given);
    const isCarried = carry.step !== 'Kept';
    const wanted = filesOf(isCarried);
    for (const { atStart } of members) expect(accepts(atStart.server, wanted.operator, now)).toBe(true);
    const trust = isCarried ? carriedTrust(hashTrust(wanted)) : hashTrust(wanted);
    const next = members.find((one) => one.trust !== trust);
    if (next === undefined) continue;
    restarts++;
    Object.assign(next, { trust, atStart: wanted, isCarried });
    // The restarted member needs new connections to all others.
    for (const other of members)
      expect([
        accepts(other.atStart.peer, wanted.peer, now),
        accepts(wanted.peer, filesOf(other.isCarried).peer, now),
      ]).toEqual([true, true]);
  }
  expect(carry).toEqual({ step: 'Kept', materials: given });
  for (const member of members) expect(member).toMatchObject({ trust: hashTrust(given), isCarried: false });
  return { steps: [...steps], restarts };
}

test.each<[string, Record<number, Materials>, string[], number]>([
  ['a renewal', { 0: issueAll(ca) }, ['Kept'], 0],
  ['a new CA at once', { 0: second }, ['Trusting', 'Switching', 'Kept'], 6],
  ['a new CA in three steps', { 0: issueAll(ca, both), 5: issueAll(otherCa, both), 7: second }, ['Kept'], 6],
  ['these steps in a hurry', { 0: issueAll(ca, both), 1: second }, ['Kept', 'Trusting', 'Switching'], 7],
])('%s: members accept each other and the operator throughout', (_, changes, steps, restarts) => {
  expect(play(changes)).toEqual({ steps, restarts });
});

test.each([1, 2, 3, 4, 5, 6, 7])('so they do if the change is taken back in round %i, or another follows', (round) => {
  for (const next of [first, third]) expect(play({ 0: second, [round]: next }).steps).toContain('Trusting');
});

test('expired certificates are not carried', () => {
  const later = new Date(now.getTime() + 40 * DAY);
  expect(planCarry({ step: 'Kept', materials: first }, second, ['old'], later)).toEqual({
    step: 'Kept',
    materials: second,
  });
});

test.each([
  ['the same CA', ca, []],
  ['a new CA', otherCa, ['peer', 'client', 'operator']],
])('after one renewal with %s, cert-manager has to renew those of another CA', (_, authority, due) => {
  const server = issue('server', { authority, lifetime: { ...aMonth, notBefore: now.getTime() } });
  expect(
    findOfOldCa({ server, peer: issue('peer', {}), client: issue('client', {}), operator: issue('operator', {}) }, now),
  ).toEqual(due);
});
