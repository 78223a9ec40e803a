import { afterAll, beforeAll } from '@jest/globals';
import { startEtcd } from '../../../compat/real-etcd.ts';
import { testLooking } from '../look.ts';

let etcd: Awaited<ReturnType<typeof startEtcd>>;

beforeAll(async () => {
  etcd = await startEtcd();
});
afterAll(() => etcd.stop());

testLooking(() => etcd);
