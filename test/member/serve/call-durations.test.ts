import { expect, test } from '@jest/globals';
import { Histogram, Registry } from '@prometheus-io/client';
import { callDurations } from '../../../src/member/serve/call-durations.ts';

test('writes the same text as a Histogram', async () => {
  const [ours, theirs] = [new Registry(), new Registry()];
  const recorderOf = callDurations(ours);
  const about = { name: 'grpc_server_handling_seconds', help: 'Time that calls took.' };
  const histogram = new Histogram({ ...about, labelNames: ['method'], registers: [theirs] });
  recorderOf({ method: 'NeverCalled' });
  const record = recorderOf({ method: 'Put' });
  for (const seconds of [0, 0.005, 0.0051, 0.3, 10, 11]) {
    record(seconds);
    histogram.observe({ method: 'Put' }, seconds);
  }
  expect(await ours.metrics()).toBe(await theirs.metrics());
});
