/**
 * Patroni, Vault, Traefik and Milvus, as their pages configure them, go through upkeep, a restore, its undo and a loss.
 * Each is judged by what it serves. `ENGINE` chooses one engine.
 */
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { parseAllDocuments } from 'yaml';
import { apiVersion } from '../../src/api/meta.ts';
import { patientClient } from '../etcd/client.ts';
import { patienceMs, until } from '../setup/until.ts';
import { policyWithChanges, untilArchived, watchArchiving } from './archiving.ts';
import { readData } from './data.ts';
import type { Kubectl } from './kubectl.ts';
import { example, newNamespace, ready, removeNamespace } from './namespace.ts';
import { pageOf } from './pages.ts';
import { Patroni } from './programs/patroni.ts';
import { type Reader, startMilvus, startTraefik, startVault } from './programs/readers.ts';
import { onCluster, type Target } from './target.ts';

const objects = ['patroni', 'vault', 'traefik', 'milvus'].flatMap((page) =>
  parseAllDocuments(/^```yaml\n(apiVersion.*?)^```/ms.exec(pageOf(`docs/external/applications.md#${page}`))![1]!).map(
    (one) => one.toJS(),
  ),
);
const [cluster, ...clients] = objects;

describe.each(['Embedded', 'Etcd'].filter((type) => (process.env['ENGINE'] || type) === type))('%s', (type) => {
  let data: Kubectl;
  let shop: Kubectl;
  const patroni = new Patroni();
  const readers: Reader[] = [];

  const apply = (kind: string, name: string, spec: object) =>
    data.apply(JSON.stringify({ apiVersion, kind, metadata: { name }, spec }));
  const isTrue = (kind: string, name: string, condition: string) =>
    data.untilCondition(kind, name, { type: condition, status: 'True' }, patienceMs);
  const applyCluster = () =>
    apply('RaftCluster', 'demo', {
      ...cluster.spec,
      engine: { type, [type.toLowerCase()]: cluster.spec.engine.embedded },
      autoRestore: { storeName: 'backups' },
      allowedClients: clients.flatMap(({ spec }) =>
        spec.access.map((right: object) => ({ namespace: 'shop', ...right })),
      ),
    });

  async function asRoot<T>(work: (target: Target) => Promise<T>): Promise<T> {
    const user = { name: 'root', password: atob((await data.get('secret', 'demo-root'))!.data!['password']!) };
    return onCluster(data, 'demo', (target) => work({ ...target, user }));
  }
  const put = (key: string, value: string) =>
    asRoot(({ url, tls, user }) => {
      const client = patientClient({ endpoints: [url], tls, user });
      return client.put({ key: Buffer.from(key), value: Buffer.from(value) }).finally(() => client.close());
    });

  const inEach = (what: string, work: (reader: Reader) => Promise<unknown>) =>
    Promise.all(
      readers.map((one) =>
        until(`${one.program.name} ${what}`, () => work(one), { everyMs: 2_000, seen: one.program.log }),
      ),
    );
  const expectServed = (word: string) =>
    inEach(`to serve "${word}"`, async (one) => expect(await one.get()).toBe(word) ?? true);
  async function set(word: string): Promise<void> {
    await inEach(`to take "${word}"`, (one) => one.set(word).then(() => true));
    await expectServed(word);
  }

  async function restore(name: string, source: object): Promise<void> {
    await apply('RaftRestore', name, { source, target: { cluster: { name: 'demo' } } });
    await isTrue('raftrestore', name, 'Complete');
  }

  beforeAll(async () => {
    [data, shop] = await Promise.all([newNamespace('data'), newNamespace('shop')]);
    await data.apply(example('store-s3.yaml', { 'prefix: demo': `prefix: applications-${type}` }));
    await applyCluster();
    await isTrue('raftcluster', 'demo', 'UsersReady');
    for (const one of clients) await shop.apply(JSON.stringify(one));
    const started = (start: Promise<Reader>) => start.then((reader) => readers.push(reader));
    await Promise.all([
      patroni.start(shop),
      ...[startVault(shop), startTraefik(shop, put), startMilvus(shop)].map(started),
    ]);
    await set('before');
    await patroni.expectPrimaries('pg1');
    await data.apply(policyWithChanges('demo', 5));
    await apply('RaftSnapshot', 'before', { clusterName: 'demo', storeName: 'backups' });
    await isTrue('raftsnapshot', 'before', 'Complete');
  }, 900_000);

  afterAll(async () => {
    await Promise.all([patroni.stop(), ...readers.map(({ program }) => program.stop())]);
    await Promise.all([data, shop].map(removeNamespace));
  });

  test('a rolling restart ends no program, and changes no primary', async () => {
    const listMembers = async () =>
      (await data.list('pods', '--selector=app.kubernetes.io/component=member')).map(({ metadata }) => metadata.uid);
    const before = await listMembers();
    await data.run(['annotate', 'raftcluster', 'demo', 'raftsman.dev/restart=now']);
    const areNew = async () => (await listMembers()).filter((uid) => !before.includes(uid)).length === 3;
    await until('three new members', areNew, { everyMs: 2_000 });
    await ready(data, 'demo');
    await set('after');
    await patroni.expectPrimaries('pg1');
    expect([...patroni.programs, ...readers.map(({ program }) => program)].flatMap(({ restarts }) => restarts)).toEqual(
      [],
    );
  });

  test('after a restore from before a failover, the new primary stays, and the others serve the restored state', async () => {
    await patroni.failOver();
    await patroni.expectPrimaries('pg1', 'pg2');
    await restore('back', { snapshotName: 'before' });
    await expectServed('before');
    await patroni.expectPrimaries('pg1', 'pg2');
  });

  test('the same holds after its undo', async () => {
    await restore('undo', { undoOf: 'back' });
    await expectServed('after');
    await patroni.expectPrimaries('pg1', 'pg2');
  });

  test('and after the cluster and its disks are lost, and it restores itself', async () => {
    await untilArchived(data, 'demo');
    const archiving = await watchArchiving(data, 'demo');
    await archiving.untilStored((await asRoot(readData)).revision).finally(archiving.close);
    await data.run(['delete', 'raftcluster/demo', ...[0, 1, 2].map((at) => `pvc/data-demo-${at}`)]);
    await applyCluster();
    await ready(data, 'demo');
    await expectServed('after');
    await set('last');
    await patroni.expectPrimaries('pg1', 'pg2');
  });
});
