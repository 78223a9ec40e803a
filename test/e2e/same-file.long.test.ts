/** A namespace is lost twice under a writer. Only the Secret and production.yaml are applied again. */

import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { RaftCluster } from '../../src/api/cluster.ts';
import { findBackups } from '../../src/archives/moments/find-backups.ts';
import { S3Store } from '../../src/archives/stores/s3/s3.ts';
import { type S3Server, startS3 } from '../archives/stores/s3/versitygw.ts';
import { patientClient } from '../etcd/client.ts';
import { patienceMs, until } from '../setup/until.ts';
import { asNode20 } from '../tools/plugin/old-node.ts';
import { untilArchived, watchArchiving } from './archiving.ts';
import { readData, writeData } from './data.ts';
import type { Kubectl } from './kubectl.ts';
import { example, kubeconfig, newNamespace, productionOnOneNode, ready, removeNamespace } from './namespace.ts';
import { newPluginUser } from './plugin-user.ts';
import { clientTls, onCluster, type Target } from './target.ts';
import { localNode } from './theirs/local.ts';

let bucket: S3Server;
beforeAll(async () => {
  bucket = await startS3({ address: localNode(kubeconfig()).addresses.host });
});
afterAll(() => bucket.close());

/** The Secret, the cluster, the store and the two policies. */
function listObjects(type: string, { credentials, endpoint } = bucket, more = {}): string[] {
  const { accessKeyId, secretAccessKey } = credentials;
  const stringData = { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey };
  const file = productionOnOneNode({
    'mycompany-backups': bucket.bucket,
    '# endpoint: https://s3.example.com': `endpoint: ${endpoint}`,
    '# forcePathStyle': 'forcePathStyle',
    'replicas: 3': `replicas: 3\n  engine: ${JSON.stringify({ type, [type.toLowerCase()]: { users: { enabled: true } } })}`,
    ...more,
  });
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'archive-credentials' }, stringData };
  return [JSON.stringify(secret), ...file.split('---\n')];
}

/** Repeats `attempt` whatever comes of it, until `work` has ended. */
async function keepTrying(attempt: () => Promise<unknown>, work: () => Promise<unknown>): Promise<void> {
  let goesOn = true;
  const trying = (async () => {
    for (; goesOn; await sleep(200)) await attempt().catch(() => {});
  })();
  await work().finally(() => {
    goesOn = false;
    return trying;
  });
}

/** How many keys each pod shows, ready or not. A cluster that has started empty would answer without a user. */
async function countAtPods(there: Kubectl, root: Target['user']): Promise<number[]> {
  const objects = await there.list('secrets,pods');
  const tls = clientTls(
    objects.find(({ metadata }) => metadata.name === 'demo-client-tls')!.data!,
    'demo',
    there.namespace,
  );
  const members = objects.filter(({ metadata, status }) => /^demo-\d$/.test(metadata.name) && status?.['podIP']);
  const answers = members.flatMap(({ status }) =>
    [undefined, root].map(async (user) => {
      const client = patientClient({ endpoints: [`https://${status!['podIP']}:2379`], tls, user, deadlineMs: 3_000 });
      const all = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0), countOnly: true, serializable: true };
      return client.range(all).finally(() => client.close());
    }),
  );
  return (await Promise.allSettled(answers)).flatMap((one) => (one.status === 'fulfilled' ? [one.value.count] : []));
}

/** Resolves to the data that were certainly archived, and to the revisions of all acknowledged writes. */
async function loseUnderWriter(there: Kubectl, target: Target, prefix: string) {
  await writeData(target, prefix, 100);
  const client = patientClient({ endpoints: [target.url], tls: target.tls, user: target.user, deadlineMs: 3_000 });
  const acknowledged = new Map<string, number>();
  let [sent, archived] = [0, await readData(target)];
  const write = async () => {
    const key = Buffer.from(`${prefix}/order-${sent++}`);
    acknowledged.set(`${key}`, (await client.put({ key, value: key })).header!.revision);
  };
  await keepTrying(write, async () => {
    await until('ten writes', () => acknowledged.size >= 10);
    archived = await readData(target);
    const pod = await watchArchiving(there, 'demo');
    await pod.untilStored(archived.revision).finally(pod.close);
    await removeNamespace(there);
  }).finally(() => client.close());
  return { archived, acknowledged };
}

/** The time from the creation of the last object that the cluster needs to that of this one. */
async function reportDelay(there: Kubectl, kind: string, name: string): Promise<void> {
  const objects = ['raftcluster/demo', 'raftsnapshotstore/backups', 'secret/archive-credentials', `${kind}/${name}`];
  const printed = await there.run(['get', ...objects, '-o=jsonpath={.items[*].metadata.creationTimestamp}']);
  const times = printed.trim().split(' ').map(Date.parse);
  process.stderr.write(`${there.namespace}: ${kind} after ${(times.pop()! - Math.max(...times)) / 1000} s\n`);
}

test.each(['Embedded', 'Etcd'])(
  '%s: every archived write is back, no client reads an empty cluster, and backups continue',
  async (type) => {
    const objects = listObjects(type);
    const there = await newNamespace(`e2e-same-file-${type.toLowerCase()}`);
    const isTrue = (kind: string, name: string, type: string) =>
      there.untilCondition(kind, name, { type, status: 'True' }, patienceMs);
    await there.apply(objects.join('\n---\n'));
    await ready(there, 'demo');
    await reportDelay(there, 'statefulset', 'demo');
    await isTrue('raftcluster', 'demo', 'UsersReady');
    const user = { name: 'root', password: atob((await there.get('secret', 'demo-root'))!.data!['password']!) };
    const asRoot = <T>(work: (target: Target) => Promise<T>) =>
      onCluster(there, 'demo', (target) => work({ ...target, user }));
    // Only snapshots have users.
    await there.apply(example('snapshot.yaml'));
    await isTrue('raftsnapshot', 'demo-first', 'Complete');
    await untilArchived(there, 'demo');

    for (const order of ['13420', '04321']) {
      const { archived, acknowledged } = await asRoot((target) => loseUnderWriter(there, target, `/${order}`));
      await newNamespace(there.namespace);
      const counts: number[] = [];
      await keepTrying(
        async () => counts.push(...(await countAtPods(there, user))),
        async () => {
          for (const at of order) await there.apply(objects[Number(at)]!);
          await ready(there, 'demo');
          await until('an answer for the client', () => counts.length > 0);
        },
      );
      const { metadata, status } = (await there.get('raftcluster', 'demo')) as unknown as RaftCluster;
      await isTrue('raftrestore', status!.autoRestore!.restoreName!, 'Complete');
      await reportDelay(there, 'raftrestore', status!.autoRestore!.restoreName!);
      const { items } = await until('the data', () => asRoot(readData));
      expect(items.filter(({ modRevision }) => modRevision <= archived.revision)).toEqual(archived.items);
      const reached = [...acknowledged].filter(([, revision]) => revision <= status!.restoredFrom!.revision!);
      expect(items.map(({ key, modRevision }) => [key, modRevision])).toEqual(expect.arrayContaining(reached));
      expect([metadata.generation, ...new Set(counts)]).toEqual([1, items.length]);
      await untilArchived(there, 'demo');
      await there.run(['wait', 'raftcluster/demo', '--for=jsonpath={.status.health.state}=Healthy', '--timeout=5m']);
    }
    await removeNamespace(there);
  },
);

test('the first bucket is lost with the namespace, and the copy brings the data back. Then all disks are lost', async () => {
  const address = localNode(kubeconfig()).addresses.host;
  const [lost, empty] = await Promise.all([startS3({ address }), startS3({ address })]);
  const [secret, , store] = listObjects('Etcd');
  const offsite = [secret!, store!].map((one) =>
    one.replace('archive-credentials', 'offsite').replace('name: backups', 'name: offsite'),
  );
  const withCopies = {
    'replicas: 3': 'replicas: 3\n  engine: {type: Etcd}',
    '  verification: {mode: Restore}': '  copies: [{storeName: offsite}]',
  };
  const there = await newNamespace('e2e-same-file-copy');
  const { type, reader } = await newPluginUser(there);
  const apply = (first: S3Server) =>
    there.apply([...listObjects('Etcd', first, withCopies), ...offsite].join('\n---\n'));
  const read = async () => (await until('the data', () => onCluster(there, 'demo', readData))).items;
  const statusOf = async () => ((await there.get('raftcluster', 'demo')) as unknown as RaftCluster).status!;
  const healthIs = (wanted: string) =>
    until(
      wanted,
      async () => {
        const { state, summary = state } = (await statusOf()).health!;
        return summary === wanted;
      },
      { everyMs: 2_000, withinMs: 300_000 },
    );
  // The machine's own Node.js may be too old to read archives.
  await reader.type(`ln -s '${process.execPath}' bin/node`);
  const forecast = async (options = '') => {
    const line = `PATH=$PWD/bin:$PATH NODE_OPTIONS='${options}' kubectl raftsman check demo -o json || true`;
    return JSON.parse(await reader.type(line)).lines.rebuild;
  };
  try {
    await apply(lost);
    await ready(there, 'demo');
    await reportDelay(there, 'statefulset', 'demo');
    await untilArchived(there, 'demo');
    await onCluster(there, 'demo', (target) => writeData(target, '/first', 100));
    const { items, revision } = await onCluster(there, 'demo', readData);
    const copy = new S3Store(
      { bucket: bucket.bucket, endpoint: bucket.endpoint, prefix: 'raftsman', forcePathStyle: true },
      bucket,
    );
    await until(
      'the copy of the last write',
      async () => {
        const found = await findBackups(copy, `${there.namespace}/demo/`, { signal: AbortSignal.timeout(patienceMs) });
        return found.kind === 'One' && found.spans[0]!.revision >= revision;
      },
      { everyMs: 2_000, withinMs: 400_000 },
    ).finally(() => copy.close());
    expect(await forecast()).toEqual({
      result: 'Note',
      message: expect.stringMatching(/^it would restore .* from store backups$/),
      advice: expect.stringContaining('whenEmpty: Wait'),
    });
    expect(await forecast(asNode20()['NODE_OPTIONS'])).toEqual({
      result: 'Unknown',
      message: expect.stringContaining('were not read from here (that needs Node.js 22.15 or newer)'),
      advice: expect.stringContaining('whenEmpty: Wait'),
    });

    await removeNamespace(there);
    await newNamespace(there.namespace);
    await apply(empty);
    await ready(there, 'demo');
    expect([(await statusOf()).restoredFrom?.storeName, await read()]).toEqual(['offsite', items]);
    await untilArchived(there, 'demo');
    await healthIs('Healthy');
    expect(await forecast()).toMatchObject({ result: 'Note', advice: expect.stringContaining('whenEmpty: Wait') });
    await there.run(['patch', 'raftcluster/demo', '--type=merge', '-p={"spec":{"autoRestore":{"whenEmpty":"Wait"}}}']);
    expect(await forecast()).toMatchObject({ result: 'Good' });

    await there.run([
      'delete',
      ...['pvc/data-demo', 'pod/demo'].flatMap((name) => [0, 1, 2].map((at) => `${name}-${at}`)),
    ]);
    await healthIs('All disks are lost');
    await type(`${(await statusOf()).health!.command!.replace('kubectl raftsman ', '')} --yes`);
    await ready(there, 'demo');
    expect(await read()).toEqual(items);
    await untilArchived(there, 'demo');
    await healthIs('Healthy');
    await removeNamespace(there);
  } finally {
    reader.leave();
    await Promise.all([lost.close(), empty.close()]);
  }
});
