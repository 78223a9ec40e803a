import { expect, test } from '@jest/globals';
import { KeptToken, tokenIn } from '../../../src/archives/stores/access-token.ts';
import type { HttpAnswer } from '../../../src/archives/stores/http-exchange.ts';
import { StoreError } from '../../../src/archives/stores/store.ts';

const minutes = 60_000;

test('a token is renewed before it ends; while its server is away, the old one is used to its end', async () => {
  let [now, given] = [0, 0];
  let failure: StoreError | undefined;
  const source = async () => {
    if (failure) throw failure;
    given += 1;
    return { value: `token-${given}`, lifetime: 3600 };
  };
  const token = new KeptToken(source, () => now);
  const at = (minute: number) => {
    now = minute * minutes;
    return token.value();
  };
  expect([await at(0), await at(54)]).toEqual(['token-1', 'token-1']);
  failure = new StoreError('STORE_UNREACHABLE', 'away');
  expect([await at(56), await at(59)]).toEqual(['token-1', 'token-1']);
  await expect(at(60)).rejects.toThrow('away');
  failure = undefined;
  expect(await at(61)).toBe('token-2');
  failure = new StoreError('STORE_ACCESS_DENIED', 'gone');
  await expect(at(61 + 56)).rejects.toThrow('gone');
});

test('a token with little time left is used for half of that', async () => {
  let [now, given] = [0, 0];
  const token = new KeptToken(
    async () => ({ value: `token-${++given}`, lifetime: 100 }),
    () => now,
  );
  await token.value();
  now = 49_000;
  expect(await token.value()).toBe('token-1');
  now = 51_000;
  expect(await token.value()).toBe('token-2');
});

test('an incomplete token is refused, and never shown in a message', () => {
  const whole = JSON.stringify({ access_token: 'ya29.secret-of-the-pod', expires_in: 3599 });
  for (let length = 0; length < whole.length; length += 1) {
    const answer: HttpAnswer = { status: 200, headers: {}, body: Buffer.from(whole.slice(0, length)) };
    expect(() => tokenIn(answer, 'why')).toThrow(expect.objectContaining({ code: 'STORE_UNREACHABLE' }));
    expect(() => tokenIn(answer, 'why')).not.toThrow(/ya29/);
  }
});
