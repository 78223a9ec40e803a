/** Version 0.3 stops at the log entry by which the operator changes users while clients are kept out. */
import { readdirSync } from 'node:fs';
import { afterAll, expect, test } from '@jest/globals';
import { EmbeddedEngine } from '../../src/engines/embedded/embedded-engine.ts';
import { authMethods } from '../../src/etcd/methods.ts';
import { dataPaths } from '../../src/member/storage/data-dir.ts';
import { until } from '../setup/until.ts';
import { TestCluster } from './members.ts';

const engine = new EmbeddedEngine();
let cluster: TestCluster;
afterAll(async () => {
  engine.close();
  await cluster?.end();
});

test('only the operator changes users behind the door, and each member takes a snapshot when it opens', async () => {
  cluster = await (await TestCluster.create(3)).start();
  const endpoints = cluster.members.map(({ clientUrl }) => ({ url: clientUrl }));
  const snapshots = () =>
    cluster.members.map(({ dataDir }) =>
      readdirSync(dataPaths(dataDir).snapshots)
        .filter((name) => !name.endsWith('.tmp'))
        .join(),
    );
  const before = snapshots();
  await until('shut', () => engine.shut(endpoints).then(() => true));
  const { client } = cluster.members[0]!;
  await expect(client.call(authMethods.roleAdd, { name: 'r' })).rejects.toMatchObject({ code: 'ETCD_CORRUPT' });
  await engine.users.letIn(endpoints, { name: 'operator' });
  await engine.open(endpoints);
  for (const endpoint of endpoints) expect(await engine.users.names([endpoint])).toEqual(['operator']);
  await until('each member has a new snapshot', () => snapshots().every((names, at) => names !== before[at]));
});
