/**
 * Applications in three namespaces ask for rights in a cluster of each engine, and use only what their Secrets have.
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { apiVersion } from '../../src/api/meta.ts';
import { CA_SINCE } from '../../src/operator/resources/labels.ts';
import { SPREAD_MS } from '../../src/operator/tls/authority.ts';
import { certificatesOf } from '../../src/operator/tls/inspect-secret.ts';
import { patientClient } from '../etcd/client.ts';
import { patienceMs, until } from '../setup/until.ts';
import type { Kubectl } from './kubectl.ts';
import { example, newNamespace, removeNamespace } from './namespace.ts';
import { pinnedEngine } from './released.ts';

const engines = ['Embedded', 'Etcd'];
let data: Kubectl;
let shop: Kubectl;
let bank: Kubectl;
let other: Kubectl;
const apply = (where: Kubectl, kind: string, name: string, spec: object) =>
  where.apply(JSON.stringify({ apiVersion, kind, metadata: { name }, spec }));
const isTrue = (where: Kubectl, kind: string, name: string, type: string) =>
  where.untilCondition(kind, name, { type, status: 'True' }, patienceMs);
const rightOf = ({ namespace }: Kubectl) => ({ prefix: `/${namespace}/`, permission: 'ReadWrite' });
/** Each cluster and its RaftClients are named after the engine. */
const inBoth = (work: (name: string, type: string) => Promise<unknown>) =>
  Promise.all(engines.map((type) => work(type.toLowerCase(), type)));

beforeAll(async () => {
  data = await newNamespace('e2e-data');
  shop = await newNamespace('e2e-shop');
  bank = await newNamespace('e2e-bank');
  other = await newNamespace('e2e-other');
  await data.apply(example('store-s3.yaml'));
});
afterAll(() => Promise.all([data, shop, bank, other].map(removeNamespace)));

async function readSecret(where: Kubectl, name: string): Promise<Record<string, string>> {
  const secret = await where.get('secret', name);
  return Object.fromEntries(Object.entries(secret!.data!).map(([key, value]) => [key, atob(value)]));
}

/** At every member: the application writes and reads its own key, and may not read the other's. */
async function expectOwnKeys(name: string): Promise<void> {
  const pods = await data.list('pods', '-l', `raftsman.dev/cluster=${name},app.kubernetes.io/component=member`);
  expect(pods).toHaveLength(3);
  for (const [own, foreign] of [
    [shop, bank],
    [bank, shop],
  ] as const) {
    const {
      endpoints,
      username,
      password,
      'ca.crt': ca,
      'tls.crt': cert,
      'tls.key': key,
    } = await readSecret(own, name);
    const tls = { ca: ca!, cert, key, serverName: new URL(endpoints!).hostname };
    for (const { status } of pods) {
      const user = password ? { name: username!, password } : undefined;
      const client = patientClient({ endpoints: [`https://${status!['podIP']}:2379`], tls, user, deadlineMs: 20_000 });
      const mine = Buffer.from(rightOf(own).prefix);
      try {
        await client.put({ key: mine, value: mine });
        expect((await client.range({ key: mine })).count).toBe(1);
        await expect(client.range({ key: Buffer.from(rightOf(foreign).prefix) })).rejects.toThrow('permission denied');
      } finally {
        client.close();
      }
    }
  }
}

test('each allowed application gets its own prefix, with a password and without, and a third gets nothing', () =>
  inBoth(async (name, type) => {
    await apply(data, 'RaftCluster', name, {
      storage: { size: '1Gi' },
      engine: { ...pinnedEngine(type), [name]: { users: { enabled: true } } },
      allowedClients: [shop, bank].map((one) => ({ namespace: one.namespace, ...rightOf(one) })),
    });
    await isTrue(data, 'raftcluster', name, 'UsersReady');
    await apply(data, 'RaftSnapshot', name, { clusterName: name, storeName: 'backups' });
    await isTrue(data, 'raftsnapshot', name, 'Complete');
    const cluster = { name, namespace: data.namespace };
    for (const [where, authentication] of [
      [shop, 'Certificate'],
      [bank, 'Password'],
    ] as const) {
      await apply(where, 'RaftClient', name, { cluster, access: [rightOf(where)], authentication });
      const start = Date.now();
      await isTrue(where, 'raftclient', name, 'Ready');
      process.stderr.write(`${type}, ${authentication}: ready after ${Date.now() - start} ms\n`);
    }
    await apply(other, 'RaftClient', name, { cluster, access: [rightOf(shop)] });
    await isTrue(other, 'raftclient', name, 'Stalled');
    expect(await other.list('secrets')).toEqual([]);
    await expectOwnKeys(name);
  }));

test('they work after a restore to a time before they existed, and after its undo', () =>
  inBoth(async (name) => {
    for (const [restore, source] of [
      [name, { snapshotName: name }],
      [`${name}-undo`, { undoOf: name }],
    ] as const) {
      await apply(data, 'RaftRestore', restore, { source, target: { cluster: { name } } });
      await isTrue(data, 'raftrestore', restore, 'Complete');
      await expectOwnKeys(name);
    }
  }));

test('they work at each step to a new CA', () =>
  inBoth(async (name) => {
    const trusted = async () =>
      certificatesOf((await readSecret(shop, name))['ca.crt']!).map((one) => one.fingerprint256);
    const [old] = await trusted();
    const spec = { tls: { managed: { caGeneration: 2, caOverlapDays: 0 } } };
    await data.run(['patch', 'raftcluster', name, '--type=merge', '-p', JSON.stringify({ spec })]);
    for (const step of ['old,new', 'new,old', 'new']) {
      await until(
        `the CAs ${step}`,
        async () => `${(await trusted()).map((one) => (one === old ? 'old' : 'new'))}` === step,
        { everyMs: 2_000 },
      );
      // Members of etcd restart one at a time.
      await until('the applications', () => expectOwnKeys(name).then(() => true), { everyMs: 2_000 });
      const since = new Date(Date.now() - SPREAD_MS).toISOString();
      await data.run(['annotate', 'secret', `${name}-ca`, `${CA_SINCE}=${since}`, '--overwrite']);
    }
  }));
