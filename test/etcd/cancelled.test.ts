/** Cancelled calls of a client do not disturb its other calls on the same connection. */
import { afterEach, expect, test } from '@jest/globals';
import { patientClient } from './client.ts';
import { startSingle } from './single.ts';

const ending: (() => unknown)[] = [];
afterEach(async () => {
  for (const end of ending.splice(0).reverse()) await end();
});

test('thousands of cancelled reads do not disturb puts on the same connection', async () => {
  const member = await startSingle();
  ending.push(() => member.close());
  const client = patientClient({ endpoints: [member.url] });
  ending.push(() => client.close());
  // Reads wait, as on a member that cannot reach a quorum.
  let [reading, awaited, onAll] = [0, 0, () => {}];
  member.driver.linearize = () => {
    if (++reading === awaited) onAll();
    return new Promise(() => {});
  };
  const key = Buffer.from('k');
  for (let round = 1; round <= 20; round++) {
    const asked = Promise.withResolvers<void>();
    [awaited, onAll] = [100 * round, asked.resolve];
    const cancel = new AbortController();
    // Counts of keys use the same connection as puts.
    const reads = Array.from({ length: 100 }, () =>
      client.range({ key, countOnly: true }, { signal: cancel.signal }).catch(({ code }) => code),
    );
    await asked.promise;
    const puts = Array.from({ length: 10 }, () => client.put({ key, value: Buffer.of(round) }));
    cancel.abort();
    expect(new Set(await Promise.all(reads))).toEqual(new Set(['ETCD_CANCELLED']));
    await Promise.all(puts);
  }
  expect(member.keyValues.revision).toBe(201);
});
