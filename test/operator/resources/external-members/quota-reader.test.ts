import { expect, test } from '@jest/globals';
import { QuotaReader } from '../../../../src/operator/resources/external-members/quota-reader.ts';
import { viewsOf } from '../objects.ts';

test('the quota of an older etcd is read once at rest, and again when the member may have restarted', async () => {
  let [ms, reads] = [0, 0];
  const reader = new QuotaReader({ monotonic: () => ms });
  const read = async () => ++reads;
  const status = viewsOf('c').get('c-0')!.status!;
  const poll = async (more = {}) => (await reader.addQuota(Promise.resolve({ ...status, ...more }), read)).quotaBytes;
  expect([await poll({ quotaBytes: 77 }), await poll(), await poll({ revision: 999 })]).toEqual([77, 1, 1]);
  ms += 86_400_000;
  expect([await poll(), await poll({ revision: 999 }), await poll({ term: 9 })]).toEqual([1, 2, 3]);
  await expect(reader.addQuota(Promise.reject(new Error('away')), read)).rejects.toThrow('away');
  expect(await poll({ term: 9 })).toBe(4);
});
