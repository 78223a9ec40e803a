/** The waits between tries grow while an action keeps failing. */
import { expect, test } from '@jest/globals';
import { systemClock } from '../../../src/base/clock.ts';
import { ApiError } from '../../../src/kube/errors.ts';
import { Refusals } from '../../../src/operator/runtime/refusals.ts';
import { MAX_REFUSED_MS, nextTry, retryDelay } from '../../../src/operator/runtime/retry.ts';

test('a delay is as long as the action has been failing, within limits', () => {
  expect([0, 60_000, 86_400_000].map((failing) => retryDelay(failing))).toEqual([15_000, 60_000, 6 * 3_600_000]);
  expect(retryDelay(86_400_000, MAX_REFUSED_MS)).toBe(600_000);
});

test('a try that a wrong clock has dated into the next year does not prevent the following ones', () => {
  const [since, now] = ['2026-11-22T02:00:00Z', new Date('2026-11-22T02:10:00Z')];
  const triedAt = (creationTimestamp: string) => nextTry(since, { metadata: { creationTimestamp } }, undefined, now);
  expect(triedAt('2026-11-22T02:09:00Z')).toEqual(new Date('2026-11-22T02:18:00Z'));
  expect(triedAt('2027-11-22T02:09:00Z')).toEqual(now);
});

test('a refusal by Kubernetes is reported at once, tried again less and less often, and forgotten after a success', () => {
  let now = 0;
  const refusals = new Refusals({ ...systemClock, monotonic: () => now });
  let request = 0;
  const asks = () => {
    const message = `exceeded quota, in request ${request++}`;
    return (
      refusals.note('default/n', new ApiError('POST jobs', 403, { reason: 'Forbidden', message })).requeueAfterMs ?? 0
    );
  };
  expect(asks()).toBe(1);
  expect(refusals.of('default/n').refused).toContain('exceeded quota');
  const waits: number[] = [];
  for (let i = 0; i < 10; i++) {
    waits.push(asks());
    now += waits.at(-1)!;
  }
  expect(waits).toEqual([15_000, 15_000, 30_000, 60_000, 120_000, 240_000, 480_000, 600_000, 600_000, 600_000]);
  refusals.forget('default/n');
  expect(asks()).toBe(1);
});

test('other errors than refusals are thrown and not kept', () => {
  const failure = new ApiError('POST jobs', 500);
  expect(() => new Refusals().note('default/n', failure)).toThrow(failure);
});
