/**
 * What the operator does between two states of a cluster, with a real etcd and with members of the embedded engine:
 * clients may read, and nothing changes.
 */
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { markOf } from '../../src/archives/format/changed-leases.ts';
import { shutId } from '../../src/base/lineage.ts';
import { EmbeddedEngine } from '../../src/engines/embedded/embedded-engine.ts';
import type { Endpoint, Engine } from '../../src/engines/engine.ts';
import type { EtcdClient } from '../../src/etcd/client.ts';
import { methods } from '../../src/etcd/methods.ts';
import { putOp } from '../../src/etcd/requests.ts';
import { patientClient } from '../etcd/client.ts';
import { bytes, TestCluster } from '../member/members.ts';
import { electionFlags, quickElections } from '../setup/elections.ts';
import { until } from '../setup/until.ts';
import { Pods } from './etcd/pods.ts';

interface Members {
  readonly engine: Engine;
  readonly endpoints: readonly Endpoint[];
  /** Of each member's answer. */
  statuses(path: '/livez' | '/readyz'): Promise<(number | undefined)[]>;
  close(): Promise<void>;
}

async function etcds(): Promise<Members> {
  const pods = await Pods.of({ engine: { etcd: quickElections } });
  await pods.form(3);
  const names = ['e-0', 'e-1', 'e-2'];
  return {
    engine: pods.engine,
    endpoints: names.map((name) => pods.endpoint(name)),
    statuses: (path) => Promise.all(names.map((name) => pods.probe(name, path))),
    close: () => pods.close(),
  };
}

async function ours(): Promise<Members> {
  const cluster = await TestCluster.create(3, electionFlags(quickElections));
  await cluster.start();
  const engine = new EmbeddedEngine();
  return {
    engine,
    endpoints: cluster.members.map(({ clientUrl }) => ({ url: clientUrl })),
    statuses: (path) => Promise.all(cluster.members.map(async (member) => (await member.http(path)).status)),
    close: async () => {
      engine.close();
      await cluster.end();
    },
  };
}

/** In seconds: the shortest that both engines grant. */
const shortest = 3;
const shut = { type: 'Shut', memberId: shutId };

describe.each([
  ['etcd', etcds],
  ['the embedded engine', ours],
])('a cluster of %s that the operator has closed to writes', (_, begin) => {
  let members: Members;
  let client: EtcdClient;
  let lease: string;
  beforeAll(async () => {
    members = await begin();
    client = patientClient({ endpoints: members.endpoints.map(({ url }) => url) });
    await client.put({ key: bytes('kept'), value: bytes('1') });
    const { engine, endpoints } = members;
    lease = (await client.call(methods.leaseGrant, { ID: '0', TTL: shortest })).ID;
    await client.put({ key: bytes('leased'), lease });
    await engine.shut(endpoints);
    for (const endpoint of endpoints)
      await until('known to each member', async () => (await engine.status(endpoint)).alarms.length > 0);
  });
  afterAll(async () => {
    client?.close();
    await members?.close();
  });

  const keys = async () => {
    const { kvs } = await client.range({ key: bytes('\0'), rangeEnd: bytes('\0') });
    return kvs.map(({ key }) => Buffer.from(key).toString());
  };

  test('refuses every change of keys and leases, and is read as before', async () => {
    const { engine, endpoints } = members;
    const put = putOp({ key: bytes('new') });
    const changes = [
      () => client.put({ key: bytes('new') }),
      () => client.deleteRange({ key: bytes('kept') }),
      () => client.txn({ success: [put] }),
      () => client.compact(2),
      () => client.call(methods.leaseGrant, { ID: '0', TTL: 60 }),
      () => client.call(methods.leaseRevoke, { ID: lease }),
    ];
    for (const change of changes)
      await expect(change()).rejects.toMatchObject({ code: 'ETCD_CORRUPT', message: 'etcdserver: corrupt cluster' });
    await expect(engine.proveWrite(endpoints)).rejects.toMatchObject({ code: 'ENGINE_REFUSED' });
    expect(await keys()).toEqual(['kept', 'leased']);
    const found = await Promise.all(endpoints.map((endpoint) => engine.status(endpoint)));
    expect(found.map(({ alarms, errors }) => [alarms, errors])).toEqual(endpoints.map(() => [[shut], []]));
  });

  test('is alive but not ready, so that Services send it no client', async () => {
    expect(await members.statuses('/livez')).toEqual([200, 200, 200]);
    expect(await members.statuses('/readyz')).toEqual([503, 503, 503]);
  });

  test('can be compared and saved, and accepts another member', async () => {
    const { engine, endpoints } = members;
    const [first] = endpoints;
    const { revision } = await engine.status(first!);
    const hashes = await Promise.all(endpoints.map((endpoint) => engine.recordsHash(endpoint, revision)));
    expect(hashes).toEqual(endpoints.map(() => ({ hash: hashes[0]!.hash, compactRevision: -1 })));
    const snapshot = await engine.openSnapshot(endpoints);
    expect(snapshot.facts.revision).toBe(revision);
    snapshot.close();
    // etcd changes no members until all have been connected for a while.
    const stranger = { peerUrls: ['http://127.0.0.1:9'], learner: true };
    const added = await until('another member', () => engine.addMember(endpoints, stranger));
    await engine.removeMember(endpoints, added.id);
  });

  test('keeps leases that have expired, and gives them their whole time when it is opened again', async () => {
    const { engine, endpoints } = members;
    // By now the lease would have ended several times.
    await new Promise((resolve) => setTimeout(resolve, 3_000 * shortest));
    await engine.open(endpoints);
    expect((await client.call(methods.leaseTimeToLive, { ID: lease, keys: false })).TTL).toBeGreaterThan(0);
    await client.put({ key: bytes('new') });
    expect(await keys()).toEqual(['kept', 'leased', 'new']);
    for (const endpoint of endpoints)
      await until('known to each member', async () => (await engine.status(endpoint)).alarms.length === 0);
    expect(await members.statuses('/readyz')).toEqual([200, 200, 200]);
    await until('the lease ends', async () => !(await keys()).includes('leased'));
    // As often as the operator needs it.
    await engine.open(endpoints);
  });

  test('ends the marked leases and their marks when it is opened, and no other lease', async () => {
    const { engine, endpoints } = members;
    for (const ID of ['1', '2', markOf('1')]) await client.call(methods.leaseGrant, { ID, TTL: 3_600 });
    for (const lease of ['1', '2']) await client.put({ key: bytes(`of ${lease}`), lease });
    await engine.shut(endpoints);
    await engine.open(endpoints);
    expect((await keys()).filter((key) => key.startsWith('of '))).toEqual(['of 2']);
    expect((await client.call(methods.leaseTimeToLive, { ID: markOf('1'), keys: false })).TTL).toBe(-1);
  });
});
