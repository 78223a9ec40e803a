/** Members are restarted for new CAs only when their nodes have the new files. */
import { beforeEach, expect, test } from '@jest/globals';
import type { TlsState } from '../../../src/operator/resources/tls/tls-state.ts';
import { TrustDelay } from '../../../src/operator/tls/tls-controller.ts';

type On = Extract<TlsState, { kind: 'on' }>;
const trusting = (trust?: string): On => ({
  kind: 'on',
  trust,
  report: { status: 'True', reason: 'Valid', message: '' },
});

let delay: TrustDelay;
/** The CAs that count as trusted at that time, and the remaining wait. */
const at = (now: number, before: TlsState | undefined, trust?: string) => {
  const { state, waitMs } = delay.current('default/c', before, trusting(trust), now);
  return [state.trust, waitMs];
};
beforeEach(() => {
  delay = new TrustDelay();
});

test('a change counts ten seconds after it was first seen', () => {
  expect(at(0, trusting('old'), 'new')).toEqual(['old', 10_000]);
  expect(at(4_000, trusting('old'), 'new')).toEqual(['old', 6_000]);
  expect(at(10_000, trusting('old'), 'new')).toEqual(['new', Number.POSITIVE_INFINITY]);
});

test('another change meanwhile waits for its own ten seconds', () => {
  at(0, trusting('old'), 'new');
  expect(at(4_000, trusting('old'), 'newer')).toEqual(['old', 10_000]);
});

test.each([
  ['no CA was trusted before', undefined],
  ['the CAs are the same', trusting('new')],
])('when %s there is no wait', (_, before) => {
  expect(at(0, before, 'new')).toEqual(['new', Number.POSITIVE_INFINITY]);
});
