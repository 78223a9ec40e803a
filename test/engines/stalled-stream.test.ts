import { expect, test } from '@jest/globals';
import { failOnStall } from '../../src/engines/stalled-stream.ts';
import { collect, sampleState, stream } from '../archives/format/samples.ts';

test('a stream is passed on unchanged, and its source ends when its reader has enough', async () => {
  const state = sampleState(100_000);
  expect((await collect(failOnStall(stream(state, 1000), 'a'))).equals(state)).toBe(true);
  let ended = false;
  async function* endless() {
    try {
      for (;;) yield state;
    } finally {
      ended = true;
    }
  }
  for await (const _ of failOnStall(endless(), 'a')) break;
  expect(ended).toBe(true);
});

test('a member that sends a part and then nothing more is given up, with its name in the error', async () => {
  async function* hanging() {
    yield sampleState(10);
    await new Promise(() => {});
  }
  const given: Uint8Array[] = [];
  const reading = async () => {
    for await (const chunk of failOnStall(hanging(), 'http://a:2379', 20)) given.push(chunk);
  };
  await expect(reading()).rejects.toMatchObject({
    code: 'ENGINE_UNAVAILABLE',
    reason: 'timeout',
    message: 'http://a:2379 has sent nothing of its snapshot for 0.02 s',
  });
  expect(given).toHaveLength(1);
});
