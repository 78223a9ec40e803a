/** Keys of one prefix come back through the plugin while clients write, and that is undone. */

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { raftRestore } from '../../src/api/kinds.ts';
import { patientClient } from '../etcd/client.ts';
import { patienceMs, until } from '../setup/until.ts';
import { differences, type KeyValue, readData, writeData } from './data.ts';
import type { Kubectl } from './kubectl.ts';
import { LiveCluster } from './live-cluster.ts';
import { example, newNamespace, ready, removeNamespace } from './namespace.ts';
import { recipe } from './pages.ts';
import { newPluginUser, type PluginUser } from './plugin-user.ts';
import { WRITTEN, Writers } from './writers.ts';

let kubectl: Kubectl;
let user: PluginUser;

beforeAll(async () => {
  kubectl = await newNamespace('e2e-put-keys-back');
  user = await newPluginUser(kubectl);
}, patienceMs);

afterAll(async () => {
  user?.reader.leave();
  await removeNamespace(kubectl);
}, patienceMs);

const below = (prefix: string, items: readonly KeyValue[]) => items.filter(({ key }) => key.startsWith(prefix));

test.each(['Embedded', 'Etcd'])(
  '%s: a deleted prefix comes back although the leader is killed, the undo deletes it again, and no other write is lost',
  async (type) => {
    const name = type.toLowerCase();
    await kubectl.apply(
      example('cluster.yaml', { 'name: demo': `name: ${name}`, 'spec:\n': `spec:\n  engine: {type: ${type}}\n` }),
    );
    await ready(kubectl, name);
    const cluster = await LiveCluster.of(kubectl, name);
    const writers = new Writers(cluster);
    const target = { url: (await cluster.urls())[0]!, ...cluster.connection() };
    const client = patientClient({ endpoints: await cluster.urls(), ...cluster.connection() });
    const readAll = async () => (await until('all keys to be read', () => readData(target))).items;
    try {
      const shop = await writeData(target, '/shop', 3000);
      await client.deleteRange({ key: Buffer.from('/shop/'), rangeEnd: Buffer.from('/shop0') });
      // The prefix without its slash would take these too.
      await writeData(target, '/shopping', 30);
      const [rewritten, newer] = ['/shop/000001', Buffer.from('written after the deletion')];
      await client.put({ key: Buffer.from(rewritten), value: newer });
      const before = await readAll();

      const leader = await cluster.leader();
      const isWriting = async () =>
        (await cluster.kube.find(raftRestore, { namespace: kubectl.namespace, name }))?.status?.putBack?.mayHaveWritten;
      const [said] = await Promise.all([
        user.type(`restore ${name} revision ${shop.revision} --prefix /shop/ --name ${name} --yes`),
        until('the restore to write', isWriting).then(() => cluster.signal(leader, 'SIGKILL')),
      ]);
      expect(said).toMatch(new RegExp(`Comes back +${shop.expected.size - 1} keys\n +/shop/000000, /shop/000002`));
      const restored = await readAll();
      const expected = new Map(shop.expected).set(rewritten, newer.toString('hex'));
      expect(differences(expected, below('/shop/', restored))).toEqual([]);
      expect(below('/shopping/', restored)).toEqual(below('/shopping/', before));

      const kept = '/shop/000002';
      await until('a write after the restore', () => client.put({ key: Buffer.from(kept), value: newer }));
      await user.answer(`restore ${name} undo`, 'y');
      await writers.end();
      const undone = await readAll();
      const left = new Map([rewritten, kept].map((key) => [key, newer.toString('hex')]));
      expect(differences(left, below('/shop/', undone))).toEqual([]);
      expect(below('/shopping/', undone)).toEqual(below('/shopping/', before));

      const revisions = new Map(below(WRITTEN, undone).map(({ key, modRevision }) => [key, modRevision]));
      expect(writers.acknowledged.length).toBeGreaterThan(0);
      expect(writers.acknowledged.filter(({ key, revision }) => revisions.get(key) !== revision)).toEqual([]);
    } finally {
      client.close();
      await writers.end();
      await cluster.close();
      await kubectl.run(['delete', 'raftcluster', name, '--wait=false']);
    }
  },
);

test('the advice of changes brings back all keys of one deletion, and a whole restore first counts what it loses', async () => {
  await kubectl.apply(example('cluster.yaml', { 'name: demo': 'name: advised', 'replicas: 3': 'replicas: 1' }));
  await ready(kubectl, 'advised');
  const etcdctl = (words: string) => user.type(`connect advised -- etcdctl ${words}`);
  for (const key of ['apples', 'pears', 'plums']) await etcdctl(`put /shop/${key} ${key.length}`);
  const before = await etcdctl('get /shop/ --prefix');
  await etcdctl('del /shop/ --prefix');
  const [, advice] = /kubectl raftsman (restore .* --key.*)/.exec(await user.type('changes advised'))!;
  await user.type(`${advice} --yes`);
  expect(await etcdctl('get /shop/ --prefix')).toBe(before);

  await etcdctl('put /shop/later 1');
  const asked = await user.answer('restore advised before deletion of /shop/pears', 'y');
  expect(asked).toMatch(/Revision +4\s+Loses +all that was written later: 4 puts and 3 deletions so far.*\[y\/N\]/s);
  expect(await until('the restored keys', () => etcdctl('get /shop/ --prefix'))).toBe(before);
  await expect(user.answer('restore advised 2 days ago', 'n')).rejects.toThrow('was created after that time');
});

test('the recipe for a store inside the cluster prints keys; in the operator’s pod, the command names TMPDIR', async () => {
  await kubectl.apply(example('cluster.yaml'));
  await kubectl.apply(example('store-s3.yaml'));
  await ready(kubectl, 'demo');
  await until('a write', () => user.type('connect demo -- etcdctl put /shop/apples three'));
  await kubectl.apply(example('snapshot.yaml'));
  await kubectl.run(['wait', 'raftsnapshot/demo-first', '--for=condition=Complete', '--timeout=3m']);
  const block = recipe('archive-in-a-pod').replace('default/demo', `${kubectl.namespace}/demo`);
  expect(await user.reader.type(block)).toMatch(/\/shop\/apples +2 +2 +1 +5$/m);
  const inOperator = /^kubectl exec .*/m.exec(block)![0].replace('archives', '-n raftsman-system deployment/raftsman');
  await expect(user.reader.type(inOperator)).rejects.toThrow('Set TMPDIR');
});
