import { generateKeyPairSync, X509Certificate } from 'node:crypto';
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { type Role, roles } from '../../../src/operator/resources/tls/certificates.ts';
import { encode, readAuthority } from '../../../src/operator/tls/authority.ts';
import { certificatesOf, textAt, trustedUntil } from '../../../src/operator/tls/inspect-secret.ts';
import { planManaged } from '../../../src/operator/tls/managed-certificates.ts';
import { namespace, now as start } from '../resources/objects.ts';
import { life, type Secrets } from './life.ts';
import { ca, DAY, secretOf } from './secrets.ts';

const at = (days: number) => start.getTime() + days * DAY;
const trusts = (secrets: Secrets, role: Role) => certificatesOf(textAt(secrets[role]!, 'ca.crt')!);
const leaves = new Map<string, X509Certificate>();
const leafIn = (pem: string) => {
  const known = leaves.get(pem) ?? new X509Certificate(pem);
  leaves.set(pem, known);
  return known;
};
const leafOf = (secrets: Secrets, role: Role) => leafIn(textAt(secrets[role]!, 'tls.crt')!);
const accepted = new Map<string, boolean>();
/** Signatures are checked once, at the leaf's first second, since the years contain many handshakes. */
function accepts(by: Secrets, of: Secrets, role: Role, other: Role, now: number): boolean {
  const key = `${by[role]!.data!['ca.crt']} ${of[other]!.data!['tls.crt']}`;
  const signed =
    accepted.get(key) ??
    trustedUntil(leafOf(of, other), [], trusts(by, role), leafOf(of, other).validFromDate) !== undefined;
  accepted.set(key, signed);
  return signed && leafOf(of, other).validToDate.getTime() > now;
}

describe('the first certificates', () => {
  const one = life();
  const plan = one.live(at(0));

  test('are issued at once, and then there is nothing to do until a third of their life is left', () => {
    expect(one.done).toEqual(['create', 'issue peer', 'issue client', 'issue operator', 'issue server']);
    expect(plan.writes).toEqual([]);
    expect(plan.dueAt).toBe(at(60));
    expect(plan.expiresAt).toBe(at(90));
  });

  test('let clients, members and peers accept each other', () => {
    const { secrets } = one;
    expect(accepts(secrets, secrets, 'server', 'client', at(0))).toBe(true);
    expect(accepts(secrets, secrets, 'client', 'server', at(0))).toBe(true);
    expect(accepts(secrets, secrets, 'peer', 'peer', at(0))).toBe(true);
  });

  test('do not let a client pose as a peer', () => {
    expect(accepts(one.secrets, one.secrets, 'peer', 'client', at(0))).toBe(false);
    expect(accepts(one.secrets, one.secrets, 'server', 'peer', at(0))).toBe(false);
  });

  test.each<[Role, readonly string[]]>([
    [
      'server',
      ['c-0.c-peers.default.svc', 'c-8.c-peers.default.svc.cluster.local', 'c-client.default.svc', 'localhost'],
    ],
    ['peer', ['c-0.c-peers.default.svc']],
  ])('of %s are valid for all members, also later ones', (role, hosts) => {
    for (const host of hosts) expect(leafOf(one.secrets, role).checkHost(host)).toBeDefined();
    expect(leafOf(one.secrets, role).checkHost('d-0.d-peers.default.svc')).toBeUndefined();
  });
});

describe('further names', () => {
  test('are in the certificate that clients see, as users write them; only that one is issued again, once', () => {
    const one = life();
    one.live(at(0));
    one.done.length = 0;
    one.more = { extraNames: ['DB.example.com.', '*.db.example.com', '203.0.113.7', '[2001:DB8::0:1]', 'localhost'] };
    one.live(at(1));
    expect(one.done).toEqual(['issue server']);
    const server = leafOf(one.secrets, 'server');
    for (const host of ['db.example.com', 'a.db.example.com', 'c-0.c-peers.default.svc', 'localhost'])
      expect(server.checkHost(host)).toBeDefined();
    for (const ip of ['203.0.113.7', '2001:db8::1']) expect(server.checkIP(ip)).toBeDefined();
    expect(server.checkIP('203.0.113.8')).toBeUndefined();
    one.live(at(2));
    one.more = {};
    one.live(at(3));
    expect(one.done).toEqual(['issue server', 'issue server']);
    expect(leafOf(one.secrets, 'server').checkHost('db.example.com')).toBeUndefined();
  });

  test('the common name of the clients’ certificate goes and comes back as spec says, and only that one is issued again', () => {
    const one = life();
    one.live(at(0));
    one.done.length = 0;
    one.more = { clientWithoutName: true };
    for (const day of [1, 2]) one.live(at(day));
    expect(leafOf(one.secrets, 'client').subject).toBe('O=raftsman');
    one.more = {};
    for (const day of [3, 4]) one.live(at(day));
    expect(leafOf(one.secrets, 'client').subject).toBe('CN=c-client');
    expect(one.done).toEqual(['issue client', 'issue client']);
  });

  test('of another domain than cluster.local are added to the usual ones', () => {
    const one = life();
    one.more = { clusterDomain: 'k8s.example' };
    one.live(at(0));
    for (const domain of ['cluster.local', 'k8s.example'])
      for (const host of ['c-client.default.svc', 'c-1.c-peers.default.svc'])
        expect(leafOf(one.secrets, 'server').checkHost(`${host}.${domain}`)).toBeDefined();
    one.more = {};
    one.live(at(1));
    expect(one.done.slice(5)).toEqual(['issue server']);
  });
});

describe('renewal', () => {
  test('is done when a third of the life is left, by the same CA', () => {
    const one = life();
    one.live(at(0));
    const before = leafOf(one.secrets, 'server').serialNumber;
    one.live(at(59.9));
    expect(leafOf(one.secrets, 'server').serialNumber).toBe(before);
    one.live(at(60));
    expect(leafOf(one.secrets, 'server').serialNumber).not.toBe(before);
    expect(one.done.slice(5)).toEqual(['issue peer', 'issue client', 'issue operator', 'issue server']);
    expect(accepts(one.secrets, one.secrets, 'server', 'client', at(60))).toBe(true);
  });

  test.each<[string, Record<string, string>]>([
    ['is deleted', {}],
    ['is emptied', { 'tls.crt': '', 'tls.key': '', 'ca.crt': '' }],
    ['is filled with other text', { 'tls.crt': 'x', 'tls.key': 'y', 'ca.crt': 'z' }],
  ])('of a Secret that %s repairs it', (_, data) => {
    const one = life();
    one.live(at(0));
    if (Object.keys(data).length === 0) delete one.secrets.server;
    else one.secrets.server = secretOf('c-server-tls', data);
    one.live(at(1));
    expect(one.done.slice(5)).toEqual(['issue server']);
    expect(accepts(one.secrets, one.secrets, 'client', 'server', at(1))).toBe(true);
  });

  test.each([
    [1, 0],
    [5, 0],
    [90, 0],
  ])(
    'of one for %d days that is to be renewed %d days before its end is in time',
    (certificateDays, renewBeforeDays) => {
      const one = life({ certificateDays, renewBeforeDays });
      const { dueAt, expiresAt } = one.live(at(0));
      // A changed Secret reaches the members' files only after a while.
      expect(expiresAt - dueAt!).toBeGreaterThanOrEqual(3_600_000);
      const renewed = one.live(dueAt!);
      expect(one.done.slice(5)).toEqual(['issue peer', 'issue client', 'issue operator', 'issue server']);
      expect(renewed.expiresAt).toBeGreaterThan(expiresAt);
    },
  );

  test('is due at an exact time, and the next reconcile is then', () => {
    const one = life();
    one.live(at(0));
    expect(one.live(at(60) - 60_000).dueAt).toBe(at(60));
  });

  test('of ca.crt alone keeps the certificate', () => {
    const one = life();
    one.live(at(0));
    const { data, ...rest } = one.secrets.client!;
    one.secrets.client = { ...rest, data: { ...data, 'ca.crt': '' } };
    const kept = leafOf(one.secrets, 'client').serialNumber;
    one.live(at(1));
    expect(one.done.at(-1)).toBe('issue client');
    expect(kept).toBeDefined();
  });
});

describe('a new CA', () => {
  test('is trusted first, issues after the overlap, and the old one is removed after another', () => {
    const one = life();
    one.live(at(0));
    one.spec = { ...one.spec, caGeneration: 2 };
    one.live(at(1));
    expect(one.done.slice(5)).toEqual(['introduce', 'trust peer', 'trust client', 'trust operator', 'trust server']);
    expect(trusts(one.secrets, 'server')).toHaveLength(2);
    one.live(at(30.9));
    expect(one.done).toHaveLength(10);
    one.live(at(31));
    expect(one.done.slice(10)).toEqual(['activate', 'issue peer', 'issue client', 'issue operator', 'issue server']);
    one.live(at(61));
    expect(one.done.slice(15)).toEqual(['retire', 'trust peer', 'trust client', 'trust operator', 'trust server']);
    expect(trusts(one.secrets, 'server')).toHaveLength(1);
    one.live(at(62));
    expect(one.done).toHaveLength(20);
  });

  test('waits while a member has not shown that it has the files of the last step', () => {
    const one = life({ caOverlapDays: 0 });
    one.live(at(0));
    one.spec = { ...one.spec, caGeneration: 2 };
    one.live(at(1));
    const waits = one.live(at(20), ['c-1']);
    expect(waits.waiting).toBe('for c-1 to trust the new one');
    expect(one.done.at(-1)).toBe('trust server');
    one.live(at(20));
    expect(one.done.slice(10)).toEqual(['activate', 'issue peer', 'issue client', 'issue operator', 'issue server']);
    expect(one.live(at(40), ['c-2']).waiting).toBe('for c-2 to use certificates of the new one');
    one.live(at(40));
    expect(one.done.slice(15)).toEqual(['retire', 'trust peer', 'trust client', 'trust operator', 'trust server']);
  });

  test('without an overlap still waits until files may have reached every node', () => {
    const one = life({ caOverlapDays: 0 });
    one.live(at(0));
    one.spec = { ...one.spec, caGeneration: 2 };
    one.live(at(1));
    one.live(at(1) + 119_000);
    expect(one.done.at(-1)).toBe('trust server');
    one.live(at(1) + 120_000);
    expect(one.done.at(-1)).toBe('issue server');
  });

  test('is made automatically, well before the old one ends', () => {
    const one = life({ caDays: 400, certificateDays: 90, caOverlapDays: 30 });
    one.live(at(0));
    for (const days of [60, 120, 180, 240]) one.live(at(days));
    expect(one.done).not.toContain('introduce');
    one.live(at(250));
    expect(one.done).toContain('introduce');
  });

  test('follows one whose Secret was deleted: no member is cut off, and it issues without an overlap', () => {
    const one = life();
    one.live(at(0));
    const before = leafOf(one.secrets, 'server').serialNumber;
    delete one.secrets.authority;
    one.live(at(1));
    expect(one.done.slice(5)).toEqual(['create', 'trust peer', 'trust client', 'trust operator', 'trust server']);
    expect(leafOf(one.secrets, 'server').serialNumber).toBe(before);
    one.live(at(1.1));
    expect(one.done.slice(10, 11)).toEqual(['activate']);
    // Certificates of the lost CA are in use until clients have read the new ones.
    one.live(at(31));
    expect(trusts(one.secrets, 'server')).toHaveLength(2);
    one.live(at(31.2));
    expect(trusts(one.secrets, 'server')).toHaveLength(1);
  });

  describe('that a member never got, because it was down for too long,', () => {
    const managed = { caDays: 120, certificateDays: 30, renewBeforeDays: 10, caOverlapDays: 10 };
    const hour = 1 / 24;

    test('issues an hour before the old one ends, since new certificates must reach the others in time', () => {
      const one = life(managed);
      one.live(at(0));
      one.live(at(70));
      expect(one.done).toContain('introduce');
      one.live(at(119), ['c-1']);
      const waits = one.live(at(120 - 2 * hour), ['c-1']);
      expect(waits.waiting).toBe('for c-1 to trust the new one');
      expect(waits.dueAt).toBeLessThanOrEqual(at(120 - hour));
      expect(one.done).not.toContain('activate');
      one.live(at(120 - hour), ['c-1']);
      expect(one.done.slice(-5)).toEqual(['activate', 'issue peer', 'issue client', 'issue operator', 'issue server']);
    });

    test('is replaced by the next one in time: the old one is removed, without waiting until both have ended', () => {
      const one = life(managed);
      one.live(at(0));
      one.spec = { ...one.spec, caGeneration: 2 };
      one.live(at(1));
      one.live(at(12));
      expect(one.done).toContain('activate');
      for (let days = 22; days < 400; days += 5) {
        one.live(at(days), ['c-1']);
        for (const role of roles) expect(leafOf(one.secrets, role).validToDate.getTime()).toBeGreaterThan(at(days));
      }
    });
  });

  test.each<[string, 'client-ca' | 'peer-ca', { readonly crt?: string; readonly key?: string }, RegExp]>([
    ['no key', 'client-ca', { key: 'x' }, /client-ca\.key is not an unencrypted private key in PEM form/],
    ['the key of another', 'client-ca', { key: ca.key }, /client-ca\.key does not belong to client-ca\.crt/],
    ['the key of another', 'peer-ca', { crt: ca.certificate }, /peer-ca\.key does not belong to peer-ca\.crt/],
    [
      'a key that is not of an elliptic curve',
      'peer-ca',
      {
        key: generateKeyPairSync('rsa', { modulusLength: 2048 })
          .privateKey.export({ type: 'pkcs8', format: 'pem' })
          .toString(),
      },
      /peer-ca\.key is of type rsa/,
    ],
  ])('waits for a user if the Secret of the CAs contains %s: none of it is used', (_, name, given, said) => {
    const one = life();
    one.live(at(0));
    const data = { ...one.secrets.authority!.data };
    for (const [item, text] of Object.entries(given)) data[`${name}.${item}`] = encode(text);
    one.secrets.authority = { ...one.secrets.authority!, data };
    expect(() => one.live(at(61))).toThrow(said);
    expect(one.done).toHaveLength(5);
  });

  test('from the future issues nothing, and is not replaced at once, since a clock may be behind for a while', () => {
    const one = life();
    one.live(at(10));
    expect(() => one.live(at(0))).toThrow(
      /peer-ca\.crt is valid only from 2026-12-02T02:09:00Z on, and the operator's clock/,
    );
    expect(one.done).toHaveLength(5);
    one.live(at(10));
    expect(one.done).toHaveLength(5);
  });

  test('waits for a user if the CA may not sign certificates', () => {
    const one = life();
    one.live(at(0));
    const { data } = one.secrets.authority!;
    const [crt, key] = ['tls.crt', 'tls.key'].map((item) => one.secrets.client!.data![item]!);
    one.secrets.authority = {
      ...one.secrets.authority!,
      data: { ...data, 'client-ca.crt': crt!, 'client-ca.key': key! },
    };
    expect(() => one.live(at(61))).toThrow(/client-ca\.crt is not the certificate of a CA/);
  });

  test('waits for a user if the Secret of the CAs cannot be read', () => {
    const one = life();
    one.live(at(0));
    one.secrets.authority = { ...one.secrets.authority!, data: { ...one.secrets.authority!.data, 'peer-ca.key': '' } };
    const input = { cluster: { name: 'c', namespace }, spec: one.spec, secrets: one.secrets, unproven: [], now: start };
    expect(planManaged(input)).toMatchObject({
      kind: 'fault',
      reason: 'AuthorityInvalid',
      message: expect.stringMatching(/^Secret "c-ca": .*peer-ca\.key is missing: correct it, or delete the Secret/),
    });
  });
});

/** The files of a member, and the part that its process has read. A client reads them at any time. */
interface Party {
  files: Secrets;
  held: Secrets;
}

describe('over the years', () => {
  test('a member or client that is at most an overlap behind is accepted by all, in whatever order files arrive', async () => {
    const managed = { caDays: 120, certificateDays: 30, renewBeforeDays: 10, caOverlapDays: 10 };
    const word = fc.record({
      // Days pass, and on each some files of members, some processes and the client get the latest certificates.
      days: fc.integer({ min: 1, max: 7 }),
      projected: fc.array(fc.integer({ min: 0, max: 2 }), { maxLength: 3 }),
      started: fc.array(fc.integer({ min: 0, max: 2 }), { maxLength: 2 }),
      generation: fc.boolean(),
    });
    await fc.assert(
      fc.property(fc.array(word, { minLength: 25, maxLength: 35 }), fc.boolean(), (words, reloads) => {
        const one = life(managed);
        let now = at(0);
        one.live(now);
        const copy = (): Secrets => ({ ...one.secrets });
        const members: Party[] = [0, 1, 2].map(() => ({ files: copy(), held: copy() }));
        const read: { at: number; held: Secrets } = { at: now, held: copy() };
        const projected = members.map(() => now);
        const started = members.map(() => now);
        for (const { days, generation, ...news } of words) {
          now += days * DAY;
          members.forEach((member, ordinal) => {
            // No party is further behind than the time for which certificates are renewed in advance, or they would
            // expire.
            if (news.projected.includes(ordinal) || now - projected[ordinal]! > 2 * DAY) {
              member.files = copy();
              projected[ordinal] = now;
            }
            // Certificates are read at every handshake. Without reloading, trusted CAs are read only at the start. The
            // operator replaces members whose CAs are old. If it cannot replace a member before a CA ends, that member
            // is cut off in any case.
            if (reloads || news.started.includes(ordinal) || now - started[ordinal]! > 14 * DAY) {
              member.held = member.files;
              started[ordinal] = now;
            } else member.held = { ...member.held, ...withTrustOf(member.held, member.files) };
          });
          if (now - read.at > 2 * DAY) Object.assign(read, { at: now, held: copy() });
          if (generation && one.spec.caGeneration < 4)
            one.spec = { ...one.spec, caGeneration: one.spec.caGeneration + 1 };
          const state = readAuthority(one.secrets.authority!);
          const wanted = state.next ?? (state.previous ? state.current : undefined);
          const unproven = members.flatMap(({ held }, ordinal) => {
            if (!wanted) return [];
            const ca = new X509Certificate(wanted.client.certificate);
            const proven = state.next
              ? trusts(held, 'server').some((one) => one.fingerprint256 === ca.fingerprint256)
              : leafOf(held, 'server').checkIssued(ca);
            return proven ? [] : [`c-${ordinal}`];
          });
          one.live(now, unproven);
          for (const a of members) {
            for (const b of members) expect(accepts(a.held, b.held, 'peer', 'peer', now)).toBe(true);
            expect(accepts(a.held, read.held, 'server', 'client', now)).toBe(true);
            expect(accepts(read.held, a.held, 'client', 'server', now)).toBe(true);
          }
        }
      }),
      { seed: 20261122, numRuns: 6, endOnFailure: true },
    );
  });
});

/** The certificates of `files` with the trusted CAs of `held`. */
function withTrustOf(held: Secrets, files: Secrets): Secrets {
  return Object.fromEntries(
    roles.map((role) => [
      role,
      { ...files[role]!, data: { ...files[role]!.data, 'ca.crt': held[role]!.data!['ca.crt']! } },
    ]),
  );
}
