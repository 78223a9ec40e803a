import { afterAll, beforeAll } from '@jest/globals';
import type { EtcdClient } from '../../../../src/etcd/client.ts';
import { patientClient } from '../../../etcd/client.ts';
import { type Single, startSingle } from '../../../etcd/single.ts';
import { testLooking } from '../look.ts';

let member: Single;
let client: EtcdClient;

beforeAll(async () => {
  member = await startSingle();
  client = patientClient({ endpoints: [member.url] });
});
afterAll(async () => {
  client.close();
  await member.close();
});

testLooking(() => ({ url: member.url, client }));
