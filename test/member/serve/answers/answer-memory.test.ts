import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { AnswerMemory, type AnswerReservation } from '../../../../src/member/serve/answers/answer-memory.ts';

const MIB = 1 << 20;
beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

/** A member with a limit of 1,000 MiB that uses 200 without answers. */
function newMember(garbage = 0) {
  const memory = new AnswerMemory({
    limit: () => 1_000 * MIB,
    used: () => (200 + garbage) * MIB,
    inBuffers: () => garbage * MIB,
    collect: () => (garbage = 0),
  });
  return async (mebibytes: number, connection = {}) => {
    const caller = { token: '', commonName: '', requiresLeader: false, onGone() {}, connection, isGone: false };
    const call: { caller: typeof caller; room?: AnswerReservation; error?: Error } = { caller };
    memory.reserve(mebibytes * MIB, caller).then(
      (room) => Object.assign(call, { room }),
      (error) => Object.assign(call, { error }),
    );
    await jest.advanceTimersByTimeAsync(1_000);
    return call;
  };
}

test('a large answer waits for another, and a small one passes both', async () => {
  const ask = newMember();
  const [first, left, second, small] = [await ask(300), await ask(300), await ask(300), await ask(0.1)];
  expect([first, left, second, small].map(({ room }) => !!room)).toEqual([true, false, false, true]);
  left.caller.isGone = true;
  first.room!.release();
  await jest.runAllTimersAsync();
  expect(left.error).toMatchObject({ code: 'ETCD_CANCELLED' });
  expect(second.room).toBeDefined();
});

test('a client that does not read holds up only its own connection', async () => {
  const [ask, connection] = [newMember(), {}];
  (await ask(300, connection)).room!.onMade();
  const [own, other] = [await ask(1, connection), await ask(600)];
  await jest.runAllTimersAsync();
  expect([own, other].map(({ room }) => !!room)).toEqual([false, true]);
});

test('an answer that can never fit is refused with the next step', async () => {
  expect((await newMember()(800)).error?.message).toMatch(/800 MiB .* 1000 MiB of memory: ask for fewer keys/);
});

test('garbage is no reason to refuse', async () => {
  expect((await newMember(600)(500)).room).toBeDefined();
});
