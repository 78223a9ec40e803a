import { afterAll, expect, test } from '@jest/globals';
import { EmbeddedEngine } from '../../src/engines/embedded/embedded-engine.ts';
import { authMethods } from '../../src/etcd/methods.ts';
import { until } from '../setup/until.ts';
import { TestCluster } from './members.ts';

const engine = new EmbeddedEngine();
let cluster: TestCluster;
afterAll(async () => {
  engine.close();
  await cluster?.end();
});

test('only the operator changes users behind the door', async () => {
  cluster = await (await TestCluster.create(3)).start();
  const endpoints = cluster.members.map(({ clientUrl }) => ({ url: clientUrl }));
  await until('shut', () => engine.shut(endpoints).then(() => true));
  const { client } = cluster.members[0]!;
  await expect(client.call(authMethods.roleAdd, { name: 'r' })).rejects.toMatchObject({ code: 'ETCD_CORRUPT' });
  await engine.users.letIn(endpoints, { name: 'operator' });
  await engine.open(endpoints);
  for (const endpoint of endpoints) expect(await engine.users.names([endpoint])).toEqual(['operator']);
});
