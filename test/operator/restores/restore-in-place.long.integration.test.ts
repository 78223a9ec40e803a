/**
 * Other data take the place of a cluster's, with a real API server and real members of both engines. The data are
 * compared. The stand-in node has no DNS for programs other than ours, so there is one member of etcd.
 *
 * @needs root conda go
 */
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';
import { versions } from '../../../hack/kubernetes/parts.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import { systemClock } from '../../../src/base/clock.ts';
import type { Endpoint } from '../../../src/engines/engine.ts';
import { secrets } from '../../../src/kube/kinds.ts';
import { restoreDeadlines } from '../../../src/operator/resources/replacement/deadlines.ts';
import { textAt } from '../../../src/operator/tls/inspect-secret.ts';
import { patientClient } from '../../etcd/client.ts';
import { until } from '../../setup/until.ts';
import { dataAt, put } from '../resources/data.ts';
import { type Ground, kinds, type Plane, plane, small } from '../resources/plane.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('controllers-restore-in-place');
});
afterAll(async () => {
  await server?.stop();
});

const complete = { status: 'True', reason: 'Succeeded' } as const;
const target = { cluster: { name: 'c' } };
const beforeDeletion = { moment: { clusterName: 'c', before: { deletionOf: 'first' } } };
const storage = { size: '1Gi' };
const engines = [
  { engine: { type: 'Embedded' }, replicas: 3 },
  { engine: { type: 'Etcd', version: versions.etcd }, replicas: 1 },
] as const;

/** The data of each member. */
const dataOf = (endpoints: readonly Endpoint[]) => Promise.all(endpoints.map(dataAt));

/** Writes two keys, and deletes one of them. Resolves to the data before and after the deletion. */
async function writeAndDelete(endpoints: readonly Endpoint[]) {
  const [first] = endpoints as [Endpoint];
  const client = patientClient({ endpoints: [first.url], tls: first.tls, user: first.user });
  try {
    await put(client, 'first', 'one');
    await put(client, 'second', 'two');
    const before = await dataAt(first);
    await client.deleteRange({ key: Buffer.from('first') });
    await put(client, 'third', 'three');
    return { before, after: await dataAt(first) };
  } finally {
    client.close();
  }
}

/** Resolves when the cluster has so many members, and the operator has nothing left to do. */
const settled = (ground: Ground, replicas: number) =>
  ground.until(kinds.cluster, 'c', (one) => {
    const { conditions = [], readyReplicas, operation } = one?.status ?? {};
    const has = (wanted: string, is: string) =>
      conditions.some(
        ({ type, status, observedGeneration }) =>
          type === wanted && status === is && observedGeneration === one?.metadata.generation,
      );
    return has('Ready', 'True') && has('Progressing', 'False') && readyReplicas === replicas && operation === undefined;
  });

test.concurrent.each(engines)(
  '$engine.type: a cluster with TLS and users keeps both when it gets its data back, and when that is undone',
  async ({ engine, replicas }) => {
    const field = engine.type.toLowerCase();
    await server.on(`users-${field}`, async (ground) => {
      await ground.create(kinds.cluster, 'c', {
        replicas,
        storage,
        engine: { ...engine, [field]: { users: { enabled: true } } },
      });
      await until(async () => (await ground.events('c')).includes('UsersEnabled'));
      await settled(ground, replicas);
      const endpoints = await asRoot(ground, replicas);
      const { before, after } = await writeAndDelete(endpoints);

      await ground.create(kinds.restore, 'oops', { source: beforeDeletion, target });
      await ground.condition(kinds.restore, 'oops', 'Complete', complete);
      expect(await dataOf(endpoints)).toEqual(endpoints.map(() => before));
      const [{ url, tls }] = endpoints as [Endpoint];
      const stranger = patientClient({ endpoints: [url], tls });
      await expect(put(stranger, 'first', 'changed')).rejects.toThrow(/permission denied/);
      stranger.close();

      await ground.create(kinds.restore, 'back', { source: { undoOf: 'oops' }, target });
      await ground.condition(kinds.restore, 'back', 'Complete', complete);
      expect(await dataOf(endpoints)).toEqual(endpoints.map(() => after));
    });
  },
);

test.concurrent.each(engines)(
  '$engine.type: clients stay out for as long as authentication cannot be turned on again',
  async ({ engine, replicas }) => {
    const field = engine.type.toLowerCase();
    await server.on(`late-users-${field}`, async (ground) => {
      const { client, namespace, node, clock, operatorClient } = ground;
      await ground.create(kinds.cluster, 'c', { ...small, replicas, storage, engine });
      await settled(ground, replicas);
      const url = () => node.endpoint('c-0');
      const { after } = await writeAndDelete([{ url: url() }]);
      await ground.create(kinds.restore, 'oops', { source: beforeDeletion, target });
      await ground.condition(kinds.restore, 'oops', 'Complete', complete);
      const spec = { engine: { [field]: { users: { enabled: true } } } };
      await client.patch(kinds.cluster, { namespace, name: 'c' }, { spec });
      await ground.condition(kinds.cluster, 'c', 'UsersReady', { reason: 'Enabled' });
      await settled(ground, replicas);

      const find = operatorClient.find.bind(operatorClient);
      const outage = jest
        .spyOn(operatorClient, 'find')
        .mockImplementation((type, ref, options) =>
          ref.name === 'c-root' ? Promise.reject(new Error('no answer')) : find(type, ref, options),
        );
      await ground.create(kinds.restore, 'back', {
        source: { undoOf: 'oops' },
        target: { cluster: { name: 'c', restoreUsers: true } },
      });
      await ground.condition(kinds.restore, 'back', 'Complete', { reason: 'Opening' });
      jest.spyOn(clock, 'monotonic').mockImplementation(() => systemClock.monotonic() + clock.aheadMs);
      const cause = 'authentication is still off';
      clock.aheadMs += 30_000;
      await ground.until(kinds.restore, 'back', (one) =>
        findCondition(one?.status?.conditions, 'Complete')!.message.includes(cause),
      );
      clock.aheadMs += restoreDeadlines.Opening.deadlineMs;
      const back = await ground.until(kinds.restore, 'back', (one) => one?.status?.completionTime !== undefined);
      const ended = findCondition(back?.status?.conditions, 'Complete');
      expect(ended).toMatchObject({ reason: 'Failed', message: expect.stringContaining(cause) });
      await ground.until(kinds.cluster, 'c', (one) =>
        findCondition(one?.status?.conditions, 'Ready')!.message.includes(cause),
      );
      const stranger = patientClient({ endpoints: [url()] });
      await expect(put(stranger, 'first', 'changed')).rejects.toThrow(/corrupt cluster/);

      outage.mockRestore();
      await settled(ground, replicas);
      await expect(put(stranger, 'first', 'changed')).rejects.toThrow(/user name is empty/);
      stranger.close();
      const password = textAt(await client.get(secrets, { namespace, name: 'c-root' }), 'password')!;
      expect(await dataAt({ url: url(), user: { name: 'root', password } })).toEqual(after);
    });
  },
);

/** The members as the user root reaches them, with the certificate for clients. */
async function asRoot({ client, namespace, node }: Ground, replicas: number): Promise<readonly Endpoint[]> {
  const root = await client.get(secrets, { namespace, name: 'c-root' });
  const given = await client.get(secrets, { namespace, name: 'c-client-tls' });
  const bytes = (key: string) => Buffer.from(textAt(given, key)!);
  const tls = { ca: bytes('ca.crt'), cert: bytes('tls.crt'), key: bytes('tls.key'), serverName: 'c-client' };
  const user = { name: textAt(root, 'username')!, password: textAt(root, 'password')! };
  return Array.from({ length: replicas }, (_, at) => ({ url: node.endpoint(`c-${at}`, 'https'), tls, user }));
}

test.concurrent.each(engines)(
  '$engine.type: changes of the number of members and of their settings wait until the data are replaced',
  async ({ engine, replicas }) => {
    await server.on(`scale-${engine.type.toLowerCase()}`, async (ground) => {
      const { client, namespace, node } = ground;
      const patch = (spec: object) => client.patch(kinds.cluster, { namespace, name: 'c' }, { spec });
      const members = (count: number) =>
        Array.from({ length: count }, (_, at): Endpoint => ({ url: node.endpoint(`c-${at}`) }));
      await ground.create(kinds.cluster, 'c', { ...small, storage, replicas, engine });
      await settled(ground, replicas);
      const { before, after } = await writeAndDelete(members(1));

      const more = replicas === 1 ? 1 : replicas + 2;
      await ground.create(kinds.restore, 'oops', { source: beforeDeletion, target });
      await ground.until(kinds.restore, 'oops', (one) => one?.status?.replacement !== undefined);
      await patch({ replicas: more, engine: { quotaBytes: 64 * 1024 ** 2 } });
      await ground.condition(kinds.restore, 'oops', 'Complete', complete);
      await settled(ground, more);
      expect(await dataOf(members(more))).toEqual(members(more).map(() => before));

      await ground.create(kinds.restore, 'back', { source: { undoOf: 'oops' }, target });
      await ground.until(kinds.restore, 'back', (one) => one?.status?.replacement?.step === 'Replacing');
      await patch({ replicas, engine: { quotaBytes: 96 * 1024 ** 2 } });
      await ground.condition(kinds.restore, 'back', 'Complete', complete);
      await settled(ground, replicas);
      expect(await dataOf(members(replicas))).toEqual(members(replicas).map(() => after));
    });
  },
);
