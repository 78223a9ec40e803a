import { describe, expect, test } from '@jest/globals';
import { EngineError } from '../../../src/base/engine-error.ts';
import { type PollAnswer, Polls, type Question } from '../../../src/operator/runtime/polls.ts';
import { manualClock, settle } from '../../base/manual-clock.ts';

function setup({ concurrency = 4, everyMs = (_: PollAnswer<string>): number | undefined => 1_000 } = {}) {
  const clock = manualClock();
  const woken: string[] = [];
  const polls = new Polls<string>({ clock, everyMs, timeoutMs: 500, concurrency, wake: (group) => woken.push(group) });
  return { clock, woken, polls };
}

function question(id: string, ask: Question<string>['ask'], more: Partial<Question<string>> = {}): Question<string> {
  return { id, of: id, ask, ...more };
}

describe('questions to members', () => {
  test('are asked at once and then at their interval; only a changed answer queues the group', async () => {
    const { clock, woken, polls } = setup();
    let asked = 0;
    polls.ask('g', [question('a', async () => `answer ${Math.ceil(++asked / 2)}`)]);
    await settle();
    expect(polls.answers('g').get('a')).toEqual({ value: 'answer 1', at: 0, failures: 0 });
    await clock.advance(1_000);
    expect([asked, woken]).toEqual([2, ['g']]);
    await clock.advance(1_000);
    expect([asked, woken]).toEqual([3, ['g', 'g']]);
    polls.close();
    expect(clock.pending).toBe(0);
  });

  test('with the same ID count as one, which keeps its answers', async () => {
    const { clock, polls } = setup();
    let asked = 0;
    const twice = [0, 1].map(() => question('a', async () => `answer ${++asked}`));
    polls.ask('g', twice);
    await settle();
    polls.ask('g', twice);
    expect([asked, polls.answer('g', 'a')?.value]).toEqual([1, 'answer 1']);
    await clock.advance(1_000);
    expect(polls.answer('g', 'a')?.value).toBe('answer 2');
    polls.close();
  });

  test('are asked at common moments, whenever they began', async () => {
    const { clock, polls } = setup();
    const asked: number[] = [];
    const ask = async () => `${asked.push(clock.monotonic())}`;
    for (const id of ['a', 'b', 'c']) {
      polls.ask(id, [question(id, ask)]);
      await clock.advance(300);
    }
    await clock.advance(1_100);
    expect(asked).toEqual([0, 300, 600, 1_000, 1_000, 1_000, 2_000, 2_000, 2_000]);
    polls.close();
  });

  test('of a thousand groups share a hundred requests a second; a failing one is asked as often as before', async () => {
    const { clock, polls } = setup({ concurrency: 64, everyMs: ({ failures }) => (failures > 0 ? 200 : 3_000) });
    let [asked, failed] = [0, 0];
    const answer = async () => {
      asked++;
      return 'here';
    };
    // A reconcile that asks the same question again does not send it again.
    for (let n = 0; n < 2 * 999; n++) polls.ask(`c-${n % 999}`, [question('a', answer)]);
    const fail = async () => {
      failed++;
      throw new Error('gone');
    };
    polls.ask('gone', [question('a', fail)]);
    await clock.advance(60_000);
    polls.close();
    expect(asked).toBe(7 * 999);
    expect(failed).toBe(301);
  });

  test('without an answer end at their timeout and delay no other group', async () => {
    const { clock, polls } = setup({ concurrency: 2 });
    const hang: Question<string>['ask'] = (signal) =>
      new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)));
    polls.ask('hung', [question('a', hang)]);
    polls.ask('well', [question('b', async () => 'here')]);
    await settle();
    expect(polls.answers('well').get('b')?.value).toBe('here');
    await clock.advance(500);
    expect(polls.answers('hung').get('a')).toMatchObject({ failures: 1, error: new Error('no answer within 500 ms') });
    polls.close();
  });

  test('without an answer keep the last one, count failures, and queue the group twice', async () => {
    const { clock, woken, polls } = setup();
    let well = true;
    const ask = async () => {
      if (well) return 'here';
      throw new Error('gone');
    };
    polls.ask('g', [question('a', ask)]);
    await settle();
    well = false;
    await clock.advance(5_000);
    expect(polls.answers('g').get('a')).toMatchObject({ value: 'here', failures: 5 });
    expect(woken).toEqual(['g', 'g', 'g']);
    polls.close();
  });

  test.each([
    ['a member that now listens', 1, new EngineError('ENGINE_UNAVAILABLE', 'silent', { reason: 'timeout' })],
    ['a member that now rejects the operator', 1, new EngineError('ENGINE_FORBIDDEN', 'no such user')],
    ['an error of the poll itself', 1, new Error('no answer within 500 ms')],
    ['the same cause in other words', 0, new EngineError('ENGINE_UNAVAILABLE', 'at 12:01', { reason: 'refused' })],
  ])('after many refused connections, %s queues the group %i time(s)', async (_, times, later) => {
    const { clock, woken, polls } = setup();
    let error: Error = new EngineError('ENGINE_UNAVAILABLE', 'at 12:00', { reason: 'refused' });
    polls.ask('g', [question('a', () => Promise.reject(error))]);
    await clock.advance(5_000);
    woken.length = 0;
    error = later;
    await clock.advance(5_000);
    polls.close();
    expect(woken).toHaveLength(times);
  });

  test('are asked again at once after an action, and once more after an answer that may be older than it', async () => {
    const { polls } = setup();
    const answers: (() => void)[] = [];
    polls.ask('g', [question('a', () => new Promise((done) => answers.push(() => done('here'))))]);
    await settle();
    polls.refresh('g');
    expect(answers).toHaveLength(1);
    answers[0]?.();
    await settle();
    expect(answers).toHaveLength(2);
    answers[1]?.();
    await settle();
    polls.refresh('g');
    await settle();
    expect(answers).toHaveLength(3);
    polls.close();
  });

  test('that change under the same name lose their answer; unchanged ones keep it', async () => {
    const { polls } = setup();
    let asked = 0;
    const ask = async () => `answer ${++asked}`;
    polls.ask('g', [question('a', ask)]);
    await settle();
    polls.ask('g', [question('a', ask)]);
    await settle();
    expect(polls.answers('g').get('a')?.value).toBe('answer 1');
    polls.ask('g', [question('a', ask, { again: 'the pod became ready' })]);
    await settle();
    expect(polls.answers('g').get('a')?.value).toBe('answer 2');
    polls.ask('g', [question('a', ask, { of: 'another pod' })]);
    expect(polls.answers('g').get('a')).toEqual({ failures: 0 });
    polls.close();
  });

  test('run only up to the limit at the same time', async () => {
    const { polls } = setup({ concurrency: 2 });
    let running = 0;
    let most = 0;
    const waiting: (() => void)[] = [];
    const ask = () =>
      new Promise<string>((resolve) => {
        most = Math.max(most, ++running);
        waiting.push(() => {
          running -= 1;
          resolve('done');
        });
      });
    polls.ask(
      'g',
      ['a', 'b', 'c', 'd', 'e'].map((id) => question(id, ask)),
    );
    for (let left = 5; left > 0; left -= 1) {
      await settle();
      waiting.shift()?.();
    }
    await settle();
    expect([...polls.answers('g').values()].every(({ value }) => value === 'done')).toBe(true);
    expect(most).toBe(2);
    polls.close();
  });

  test('with a final answer are not asked again', async () => {
    const { clock, polls } = setup({ everyMs: ({ failures }) => (failures > 0 ? 100 : undefined) });
    let asked = 0;
    const ask = async () => {
      if (++asked < 3) throw new Error('not yet');
      return 'for good';
    };
    polls.ask('g', [question('a', ask)]);
    await clock.advance(60_000);
    expect([asked, polls.answers('g').get('a')?.value]).toEqual([3, 'for good']);
    expect(clock.pending).toBe(0);
  });

  test('of a group that was removed are not asked any more', async () => {
    const { clock, woken, polls } = setup();
    polls.ask('g', [question('a', async () => 'x')]);
    polls.ask('g', []);
    await clock.advance(5_000);
    expect([woken, clock.pending, polls.answers('g').size]).toEqual([[], 0, 0]);
  });
});
