/**
 * etcd lets a call wait until its log reaches the index in the caller's token. A client that keeps its token must be
 * refused instead.
 */

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { indexAt, raisedIndex, revisionStep } from '../../../src/base/lineage.ts';
import type { EtcdError } from '../../../src/etcd/errors.ts';
import { authMethods } from '../../../src/etcd/methods.ts';
import { runJob } from '../../../src/tools/jobs/job-command.ts';
import { patientClient } from '../../etcd/client.ts';
import { newFolder } from '../../setup/folder.ts';
import { toArguments } from '../../tools/jobs/job-arguments.ts';
import { Pods, volumeStore } from './pods.ts';

const root = { name: 'root', password: 'secret' };
const key = Buffer.from('a');
const store = newFolder();
const { env, list } = volumeStore(store);
const started: Pods[] = [];
/** The token of a client of each cluster so far. */
const tokens: string[] = [];

async function withClient<T>(pods: Pods, name: string, use: (client: ReturnType<typeof patientClient>) => Promise<T>) {
  const client = patientClient({ endpoints: [pods.endpoint(name).url] });
  return use(client).finally(() => client.close());
}

/** Makes many entries first, so that a log which only begins at the same index would not do. */
async function signIn(pods: Pods): Promise<void> {
  await withClient(pods, 'e-0', async (client) => {
    const { token } = await client.call(authMethods.authenticate, root);
    expect((await client.range({ key }, { token })).kvs).toHaveLength(1);
    for (let left = 100; left > 0; left--) await client.put({ key, value: key }, { token });
    tokens.push((await client.call(authMethods.authenticate, root)).token);
  });
}

async function expectRefusals(pods: Pods, name: string): Promise<void> {
  const answers = await withClient(pods, name, (client) =>
    Promise.all(tokens.map((token) => client.range({ key }, { token }).catch(({ code }: EtcdError) => code))),
  );
  expect(answers).toEqual(tokens.map(() => 'ETCD_AUTH_TOKEN'));
}

async function newCluster(index: number | undefined): Promise<Pods> {
  const pods = await Pods.of({ archive: { key: 'a.snap', index, env: list, volumeMounts: [], volumes: [] } });
  started.push(pods);
  return pods;
}

beforeAll(async () => {
  const pods = await Pods.of();
  started.push(pods);
  await pods.form(1);
  await withClient(pods, 'e-0', (client) => client.put({ key, value: key }));
  const job = { ...env, RAFTSMAN_TERMINATION_LOG: join(store, 'termination.json'), RAFTSMAN_PROGRESS_PORT: '0' };
  const save = toArguments({ verb: 'save', endpoints: [pods.endpoint('e-0').url], engine: 'Etcd', key: 'a.snap' });
  expect(await runJob(save, job, { stdout: () => {}, stderr: () => {} })).toBe(0);
  await turnUsersOn(pods);
  await signIn(pods);
});
afterAll(() => Promise.all(started.map((pods) => pods.close())));

const turnUsersOn = (pods: Pods) =>
  pods.engine.users.turnOn([pods.endpoint('e-0')], { rootPassword: root.password }, { timeoutMs: 60_000 });

test('each member of a new cluster refuses a token that is newer than its archive', async () => {
  const pods = await newCluster(indexAt(Date.now()));
  await pods.form(3);
  await turnUsersOn(pods);
  for (const name of ['e-0', 'e-1', 'e-2']) await expectRefusals(pods, name);
  await signIn(pods);
  await pods.close();
});

test('so does a second cluster of the same archive, and that one again after a restore in place', async () => {
  const pods = await newCluster(indexAt(Date.now()));
  await pods.form(1);
  await turnUsersOn(pods);
  await expectRefusals(pods, 'e-0');
  await signIn(pods);

  const endpoint = { ...pods.endpoint('e-0'), user: root };
  const options = { timeoutMs: 60_000 };
  await pods.engine.shut([endpoint], options);
  const { revision: until, index: seen } = await pods.engine.status(endpoint, options);
  await pods.stop('e-0', 60_000);
  const revision = until + revisionStep;
  Object.assign(pods.config, { 'initial-cluster-state': 'existing', formed: 'true' });
  pods.archive = undefined;
  const index = raisedIndex(revision, seen, Date.now());
  pods.lineage = { number: 2, revision, index, members: ['e-0'], origin: { aside: 1, until } };
  await pods.start('e-0');
  await pods.until('e-0', '/livez', 200);
  await pods.engine.open([endpoint], options);
  await expectRefusals(pods, 'e-0');
  await signIn(pods);
});

test('so does a cluster that follows all of these', async () => {
  const pods = await newCluster(indexAt(Date.now() + 1000));
  await pods.form(1);
  await turnUsersOn(pods);
  await expectRefusals(pods, 'e-0');
});

test('a member whose log begins elsewhere, as after a rollback during the restore, is of another cluster', async () => {
  const pods = await newCluster(undefined);
  const clusterIds = new Set<string>();
  for (const index of [undefined, 500, indexAt(Date.now())]) {
    pods.archive = { ...pods.archive!, index };
    await pods.form(1);
    clusterIds.add((await pods.engine.status(pods.endpoint('e-0'), { timeoutMs: 60_000 })).clusterId);
    await pods.kill('e-0');
    rmSync(pods.disk('e-0'), { recursive: true });
  }
  expect(clusterIds.size).toBe(3);
});
