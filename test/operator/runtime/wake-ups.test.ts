import { expect, test } from '@jest/globals';
import { WakeUps } from '../../../src/operator/runtime/wake-ups.ts';
import { manualClock } from '../../base/manual-clock.ts';

test('a key is woken at its last time alone, and not after that was cancelled', async () => {
  const clock = manualClock();
  const woken: string[] = [];
  const wakeUps = new WakeUps(clock, (key) => woken.push(key));
  for (const key of ['put/off', 'is/cancelled', 'is/closed']) wakeUps.set(key, clock.now() + 1_000);
  wakeUps.set('put/off', clock.now() + 3_000);
  wakeUps.set('is/cancelled', undefined);
  wakeUps.set('is/closed', clock.now() + 9_000);
  await clock.advance(2_999);
  expect(woken).toEqual([]);
  await clock.advance(1);
  wakeUps.close();
  await clock.advance(60_000);
  expect(woken).toEqual(['put/off']);
});
