import { expect, test } from '@jest/globals';
import { RecentSamples } from '../../../src/operator/web-ui/recent-samples.ts';

const at = (minute: number) => 1_800_000_000_000 + minute * 60_000;

test('a cluster at rest has one sample, however long it rests', () => {
  const recent = new RecentSamples();
  for (let minute = 0; minute < 2_000; minute++)
    recent.add('c', { time: at(minute), sizeBytes: 2048, lag: 0, leader: 'c-1' });
  expect(recent.of('c', at(2_000))).toEqual([{ time: at(0), sizeBytes: 2048, lag: 0, leader: 'c-1' }]);
});

test('a busy one keeps six hours, with what was unknown', () => {
  const recent = new RecentSamples();
  const sample = (minute: number) => ({
    time: at(minute),
    sizeBytes: minute * 2 ** 20,
    leader: minute % 7 === 0 ? undefined : `c-${minute % 3}`,
  });
  for (let minute = 0; minute <= 5_000; minute++) recent.add('c', sample(minute));
  expect(recent.of('c', at(5_000))).toEqual(Array.from({ length: 361 }, (_, count) => sample(4_640 + count)));
});

test('a clock that is set back leaves the samples in their order', () => {
  const recent = new RecentSamples();
  for (const [lag, minute] of [0, 10, 20, 5].entries()) recent.add('c', { time: at(minute), lag });
  expect(recent.of('c', at(5))).toEqual([
    { time: at(0), lag: 0 },
    { time: at(5), lag: 3 },
  ]);
});

test('small sizes are exact, so that the line does not fall to the present one', () => {
  const recent = new RecentSamples();
  for (const [minute, sizeBytes] of [0, 90, 200].entries()) recent.add('c', { time: at(minute), sizeBytes });
  expect(recent.of('c', at(3)).map(({ sizeBytes }) => sizeBytes)).toEqual([0, 90, 200]);
});
