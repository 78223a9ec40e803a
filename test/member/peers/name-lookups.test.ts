import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { NameLookups } from '../../../src/member/peers/name-lookups.ts';

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

/** A DNS that gives these answers in turn, each after `ms`. */
function dns(ms: number, ...answers: (string | Error)[]) {
  return jest.fn(async () => {
    await new Promise((resolve) => setTimeout(resolve, ms));
    const answer = answers.shift()!;
    if (answer instanceof Error) throw answer;
    return [answer];
  });
}

async function after(ms: number, lookups: NameLookups): Promise<string> {
  const found = lookups.find('m1').then(
    ({ addresses }) => addresses.join(),
    (error: Error) => error.message,
  );
  await jest.advanceTimersByTimeAsync(ms);
  return Promise.race([found, 'waits']);
}

test('an answer after the limit serves the next try, and DNS is not asked again meanwhile', async () => {
  const slow = dns(25_000, '127.0.0.2');
  const lookups = new NameLookups(undefined, slow);
  for (const ms of [10_000, 15_000])
    expect(await after(ms, lookups)).toBe("the name m1 was not resolved in time: check the cluster's DNS");
  expect(slow).toHaveBeenCalledTimes(1);
  expect(await after(250, lookups)).toBe('127.0.0.2');
});

test('a healthy DNS wins over earlier addresses, and a name that is gone loses its address', async () => {
  const lookups = new NameLookups(() => '127.0.0.9', dns(5, '127.0.0.2', '127.0.0.3', new Error('ENOTFOUND')));
  for (const address of ['127.0.0.2', '127.0.0.3', '127.0.0.9']) expect(await after(5, lookups)).toBe(address);
});

test('a member that connects while DNS is silent ends the wait', async () => {
  const since = Date.now();
  const seen = () => (Date.now() - since > 900 ? '127.0.0.9' : undefined);
  expect(await after(1000, new NameLookups(seen, dns(60_000)))).toBe('127.0.0.9');
});

test('a lookup that is given up leaves no timer', async () => {
  const stop = new AbortController();
  const found = new NameLookups(undefined, () => new Promise(() => {})).find('m1', stop.signal);
  stop.abort();
  await expect(found).rejects.toThrow('given up');
  expect(jest.getTimerCount()).toBe(0);
});
