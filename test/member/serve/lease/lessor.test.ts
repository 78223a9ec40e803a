import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { LeaseGrantRequest, LeaseRevokeRequest } from '../../../../src/etcd/gen/rpc.ts';
import { encodeEntry } from '../../../../src/member/state/kv-entries.ts';
import { electionMs, Replicas, settle } from './replicas.ts';

function grant(replicas: Replicas, ID: string, TTL: number): void {
  const data = encodeEntry('leaseGrant', 99, 0, LeaseGrantRequest.encode({ ID, TTL }).finish());
  replicas.append({ kind: 'normal', data });
}

async function pass(replicas: Replicas, ms: number): Promise<void> {
  for (const { clock } of replicas.all) clock.advance(ms);
  await settle();
  await replicas.apply();
}

const held = (replicas: Replicas): string[] =>
  Array.from(replicas.leader.keyValues.store.leases.values(), ({ id }) => id);

describe('the leader’s clock', () => {
  test('ends a lease when its time is up, on all members, and not before', async () => {
    const replicas = new Replicas(3);
    grant(replicas, '7', 10);
    await replicas.apply();
    await pass(replicas, 9_999);
    expect(held(replicas)).toEqual(['7']);
    await pass(replicas, 1);
    for (const { keyValues } of replicas.all) expect(keyValues.store.leases.size).toBe(0);
    expect(replicas.leader.counters).toMatchObject({ granted: 1, revoked: 1, expired: 1 });
  });

  test('gives a lease its whole time again when it is kept alive', async () => {
    const replicas = new Replicas(1);
    grant(replicas, '7', 10);
    await replicas.apply();
    for (let n = 0; n < 5; n++) {
      await pass(replicas, 8000);
      expect(await replicas.leader.ask('renew', '7')).toBe(10);
    }
    await pass(replicas, 4500);
    expect(await replicas.leader.ask('left', '7')).toBe(5);
    await pass(replicas, 5500);
    expect(held(replicas)).toEqual([]);
    expect(await replicas.leader.ask('renew', '7')).toBe(-1);
    expect(await replicas.leader.ask('left', '7')).toBe(-1);
  });

  test('answers a keep-alive that comes after the end when the lease is gone', async () => {
    const replicas = new Replicas(1);
    grant(replicas, '7', 10);
    await replicas.apply();
    replicas.leader.clock.stall(10_000);
    let answer: number | undefined;
    void replicas.leader.ask('renew', '7').then((seconds) => {
      answer = seconds;
    });
    await settle();
    expect([answer, held(replicas)]).toEqual([undefined, ['7']]);
    await pass(replicas, 0);
    expect([answer, held(replicas)]).toEqual([-1, []]);
  });

  test('RS-28 a new leader gives each lease its whole time again, and decisions of a deposed leader do not count', async () => {
    const replicas = new Replicas(3);
    const [old, next] = replicas.all;
    grant(replicas, '7', 10);
    await replicas.apply();
    await pass(replicas, 9_500);
    replicas.elect(next!);
    // The old leader does not know of the new one. It believes that the lease has ended, and its decision reaches the
    // log of the new term.
    await pass(replicas, 600);
    expect(old!.term).toBeLessThan(replicas.term);
    expect(replicas.entries.at(-1)!.kind).toBe('normal');
    expect(held(replicas)).toEqual(['7']);
    old!.learn();
    await pass(replicas, 10_000 + electionMs - 601);
    expect(held(replicas)).toEqual(['7']);
    await pass(replicas, 1);
    expect(held(replicas)).toEqual([]);
  });

  test('no lease ends while the alarm CORRUPT is active, and then each has its whole time again', async () => {
    const replicas = new Replicas(3);
    const door = (type: 'shut' | 'open') =>
      replicas.append({
        kind: 'normal',
        data: encodeEntry('door', 99, 0, Buffer.from(JSON.stringify({ type, memberId: 'f' }))),
      });
    for (const id of ['7', '8']) grant(replicas, id, 10);
    await replicas.apply();
    await pass(replicas, 9_000);
    door('shut');
    await replicas.apply();
    await pass(replicas, 60_000);
    expect(await replicas.leader.ask('renew', '8')).toBe(10);
    expect([held(replicas), replicas.entries.length]).toEqual([['7', '8'], 4]);
    door('open');
    await replicas.apply();
    await pass(replicas, 10_000 + electionMs - 1);
    expect(held(replicas)).toEqual(['7', '8']);
    await pass(replicas, 1);
    expect(held(replicas)).toEqual([]);
  });

  test('a deposed leader renews no lease', async () => {
    const replicas = new Replicas(3);
    const [old, next] = replicas.all;
    grant(replicas, '7', 10);
    await replicas.apply();
    replicas.elect(next!);
    let answer: number | undefined | 'none' = 'none';
    void old!.ask('renew', '7').then((seconds) => {
      answer = seconds;
    });
    await settle();
    expect(answer).toBe('none');
    old!.learn();
    await settle();
    expect(answer).toBe(undefined);
    expect(old!.counters.renewed).toBe(0);
  });

  test('RS-28 a renewal that a deposed leader confirms, before it hears of its successor, is kept by that successor', async () => {
    const replicas = new Replicas(3);
    const [old, next] = replicas.all;
    grant(replicas, '7', 10);
    await replicas.apply();
    old!.isSlow = true;
    const renewed = old!.ask('renew', '7');
    replicas.elect(next!);
    await pass(replicas, electionMs - 1);
    old!.isSlow = false;
    expect(await renewed).toBe(10);
    await pass(replicas, 9_999);
    expect(held(replicas)).toEqual(['7']);
  });

  test('RS-28 a leader that has not heard a quorum for an election timeout asks one before it confirms a renewal', async () => {
    const replicas = new Replicas(3);
    const [old, next] = replicas.all;
    grant(replicas, '7', 10);
    await replicas.apply();
    old!.isSlow = true;
    const renewed = old!.ask('renew', '7');
    replicas.elect(next!);
    await pass(replicas, electionMs + 1);
    old!.isSlow = false;
    await settle();
    old!.learn();
    expect(await renewed).toBe(undefined);
  });

  test('a leader asks a quorum once in an election timeout, and again for a lease that it does not know', async () => {
    const replicas = new Replicas(3);
    grant(replicas, '7', 10);
    await replicas.apply();
    expect(await replicas.leader.ask('renew', '7')).toBe(10);
    replicas.leader.isSlow = true;
    await pass(replicas, electionMs);
    expect(await replicas.leader.ask('renew', '7')).toBe(10);
    let answer: number | undefined;
    const asked = replicas.leader.ask('renew', '8').then((seconds) => {
      answer = seconds;
    });
    await settle();
    expect(answer).toBe(undefined);
    replicas.leader.isSlow = false;
    await asked;
    expect(answer).toBe(-1);
  });

  test('thousands of leases that end at once are ended in several entries', async () => {
    const replicas = new Replicas(1);
    for (let id = 1; id <= 3000; id++) grant(replicas, `${id}`, 10);
    await replicas.apply();
    const before = replicas.entries.length;
    await pass(replicas, 10_000);
    expect(held(replicas)).toEqual([]);
    expect(replicas.entries.length - before).toBe(30);
  });

  test('a lease that lasts longer than the longest timer does not end early', async () => {
    const replicas = new Replicas(1);
    grant(replicas, '7', 9_000_000_000);
    await replicas.apply();
    await pass(replicas, 40 * 24 * 3_600_000);
    expect(held(replicas)).toEqual(['7']);
  });
});

describe('checkpoints', () => {
  const checkpointMs = 300_000;

  test('the next leader gives a long lease only the time that it had left', async () => {
    const replicas = new Replicas(2, checkpointMs);
    grant(replicas, '7', 3600);
    await replicas.apply();
    for (let n = 0; n < 6; n++) await pass(replicas, checkpointMs);
    expect(replicas.all[1]!.keyValues.store.leases.get('7')!.remaining).toBe(1800);
    replicas.elect(replicas.all[1]!);
    await replicas.apply();
    expect(await replicas.leader.ask('left', '7')).toBe(1800 + electionMs / 1000);
  });

  test('a lease that is kept alive has no checkpoint any more when the client gets its answer', async () => {
    const replicas = new Replicas(2, checkpointMs);
    grant(replicas, '7', 3600);
    await replicas.apply();
    await pass(replicas, checkpointMs);
    const renewed = replicas.leader.ask('renew', '7');
    await settle();
    await replicas.apply();
    expect(await renewed).toBe(3600);
    expect(replicas.all[1]!.keyValues.store.leases.get('7')!.remaining).toBe(0);
  });

  test('without them the next leader gives it its whole time', async () => {
    const replicas = new Replicas(2);
    grant(replicas, '7', 3600);
    await replicas.apply();
    await pass(replicas, 1_800_000);
    replicas.elect(replicas.all[1]!);
    await replicas.apply();
    expect(await replicas.leader.ask('left', '7')).toBe(3601);
  });
});

type Step =
  | { kind: 'grant'; id: string; ttl: number }
  | { kind: 'renew'; id: string; by: number | undefined }
  | { kind: 'revoke'; id: string }
  | { kind: 'elect' | 'learn'; who: number }
  | { kind: 'pass'; ms: number }
  | { kind: 'stall'; who: number; ms: number };

const anyId = fc.constantFrom('1', '2', '3');
const anyMember = fc.nat({ max: 2 });
const anyStep: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 3,
    arbitrary: fc.record({ kind: fc.constant('grant' as const), id: anyId, ttl: fc.integer({ min: 2, max: 9 }) }),
  },
  {
    weight: 5,
    arbitrary: fc.record({
      kind: fc.constant('renew' as const),
      id: anyId,
      by: fc.option(anyMember, { nil: undefined, freq: 1 }),
    }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('revoke' as const), id: anyId }) },
  { weight: 4, arbitrary: fc.record({ kind: fc.constantFrom('elect', 'learn'), who: anyMember }) },
  { weight: 8, arbitrary: fc.record({ kind: fc.constant('pass' as const), ms: fc.integer({ min: 1, max: 4000 }) }) },
  {
    weight: 2,
    arbitrary: fc.record({
      kind: fc.constant('stall' as const),
      who: anyMember,
      ms: fc.integer({ min: 1, max: 4000 }),
    }),
  },
);

test('RS-28 no lease ends before the time that its owner was told, and every lease ends, whoever leads and however late clocks are', async () => {
  await fc.assert(
    fc.property(fc.array(anyStep, { minLength: 30, maxLength: 60, size: 'max' }), async (steps) => {
      const replicas = new Replicas(3);
      /** For each lease, the time until which its owner may rely on it. */
      const promised = new Map<string, number>();
      let now = 0;
      const ended = (): void => {
        const leases = new Set(held(replicas));
        for (const [id, until] of promised) {
          if (leases.has(id)) continue;
          expect([id, now >= until]).toEqual([id, true]);
          promised.delete(id);
        }
      };
      for (const step of steps) {
        switch (step.kind) {
          case 'grant':
            if (held(replicas).includes(step.id)) break;
            grant(replicas, step.id, step.ttl);
            promised.set(step.id, now + step.ttl * 1000);
            break;
          case 'renew':
            // Mostly the leader is asked, and sometimes a member that does not lead or only believes that it does.
            void (step.by === undefined ? replicas.leader : replicas.all[step.by]!)
              .ask('renew', step.id)
              .then((seconds) => {
                if (seconds !== undefined && seconds > 0) promised.set(step.id, now + seconds * 1000);
              });
            await settle();
            break;
          case 'revoke': {
            const data = encodeEntry('leaseRevoke', 99, 0, LeaseRevokeRequest.encode({ ID: step.id }).finish());
            replicas.append({ kind: 'normal', data });
            promised.delete(step.id);
            break;
          }
          case 'elect':
            replicas.elect(replicas.all[step.who]!);
            break;
          case 'learn':
            replicas.all[step.who]!.learn();
            break;
          case 'pass':
            now += step.ms;
            for (const { clock } of replicas.all) clock.advance(step.ms);
            break;
          case 'stall':
            // The timers of one member run late.
            now += step.ms;
            replicas.all.forEach(({ clock }, n) => {
              if (n === step.who) clock.stall(step.ms);
              else clock.advance(step.ms);
            });
            break;
        }
        await settle();
        await replicas.apply();
        ended();
      }
      for (const replica of replicas.all) replica.learn();
      await pass(replicas, 9000 + electionMs + 4000 * steps.length);
      expect(held(replicas)).toEqual([]);
    }),
    { seed: 11, numRuns: 100 },
  );
});
