/**
 * A cluster of each engine comes back in three ways. Applications in another namespace have read their Secrets once,
 * and work again by themselves each time.
 */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { RaftCluster } from '../../src/api/cluster.ts';
import { apiVersion } from '../../src/api/meta.ts';
import { connect } from '../../src/kube/api-connection.ts';
import { createClient } from '../../src/kube/client.ts';
import { type S3Server, startS3 } from '../archives/stores/s3/versitygw.ts';
import { bringBack, saveObjects } from '../operator/resources/bring-back.ts';
import { patienceMs, until } from '../setup/until.ts';
import { untilArchived, watchArchiving } from './archiving.ts';
import { readData, writeData } from './data.ts';
import type { Kubectl } from './kubectl.ts';
import {
  archiveKeys,
  kubeconfig,
  newNamespace,
  productionEngine,
  productionOnOneNode,
  ready,
  removeNamespace,
} from './namespace.ts';
import { withOperator } from './operator.ts';
import { recipe } from './pages.ts';
import { newPluginUser } from './plugin-user.ts';
import { pinnedEngine } from './released.ts';
import { image } from './setup.ts';
import { type Application, startApplication } from './stubborn-application.ts';
import { onCluster, type Target } from './target.ts';
import { localNode } from './theirs/local.ts';

const LONG_MS = 1_800_000;

let bucket: S3Server;
let shop: Kubectl;
const sites: Site[] = [];

/** The cluster `demo` of one engine, and its two applications. */
class Site {
  applications: Application[] = [];
  password = '';
  snapshots = 0;
  readonly type: string;
  readonly there: Kubectl;

  constructor(type: string, there: Kubectl) {
    this.type = type;
    this.there = there;
  }

  applyFile = () => this.there.apply(this.formatFile());

  formatFile(): string {
    const engine = { ...pinnedEngine(this.type), [this.type.toLowerCase()]: { users: { enabled: true } } };
    const allowed = [{ namespace: shop.namespace, prefix: '/shop/', permission: 'ReadWrite' }];
    return productionOnOneNode({
      'mycompany-backups': bucket.bucket,
      '# endpoint: https://s3.example.com': `endpoint: ${bucket.endpoint}`,
      '# forcePathStyle': 'forcePathStyle',
      [productionEngine]: `engine: ${JSON.stringify(engine)}\n  allowedClients: ${JSON.stringify(allowed)}`,
      '  verification: {mode: Restore}\n': '',
    });
  }

  asRoot<T>(work: (target: Target) => Promise<T>): Promise<T> {
    const user = { name: 'root', password: this.password };
    return onCluster(this.there, 'demo', (target) => work({ ...target, user }));
  }

  read = () => until('the data', () => this.asRoot(readData), { everyMs: 1_000 });
  untilWrites = () => Promise.all(this.applications.map((one) => one.untilWrite()));
  status = async () => ((await this.there.get('raftcluster', 'demo')) as unknown as RaftCluster).status!;

  async untilStored(): Promise<Awaited<ReturnType<typeof readData>>> {
    await untilArchived(this.there, 'demo');
    const data = await this.read();
    const pod = await watchArchiving(this.there, 'demo');
    await pod.untilStored(data.revision).finally(pod.close);
    return data;
  }

  async takeSnapshot(): Promise<void> {
    const metadata = { name: `by-hand-${++this.snapshots}` };
    const spec = { clusterName: 'demo', storeName: 'backups' };
    await this.there.apply(JSON.stringify({ apiVersion, kind: 'RaftSnapshot', metadata, spec }));
    await this.there.untilCondition('raftsnapshot', metadata.name, { type: 'Complete', status: 'True' }, patienceMs);
  }

  /** After `event`, the applications write again, all that was archived before it is there, and backups continue. */
  async expectSame(event: () => Promise<unknown>): Promise<void> {
    const before = await this.untilStored();
    await event();
    await ready(this.there, 'demo', 600_000);
    await this.untilWrites();
    const { items } = await this.untilStored();
    expect(items.filter(({ modRevision }) => modRevision <= before.revision)).toEqual(before.items);
    await this.takeSnapshot();
    const seen = async () => JSON.stringify(await this.status());
    await until('Healthy', async () => (await this.status()).health?.state === 'Healthy', { everyMs: 2_000, seen });
  }

  /** The same, for an event that must lose no acknowledged write. */
  async expectWhole(event: () => Promise<unknown>): Promise<void> {
    const first = await this.untilWrites();
    await this.expectSame(event);
    const last = await this.untilWrites();
    const keys = new Set((await this.read()).items.map(({ key }) => key));
    const written = this.applications.flatMap((one, at) =>
      Array.from({ length: last[at]! - first[at]! }, (_, more) => one.keyOf(first[at]! + more)),
    );
    expect(written.filter((key) => !keys.has(key))).toEqual([]);
  }

  /** Members of etcd do not run our image. */
  async untilMembersRun(wanted: string): Promise<void> {
    const isDone = async () => {
      const { image, conditions } = await this.status();
      return (this.type === 'Etcd' || image === wanted) && conditions?.some(({ reason }) => reason === 'UpToDate');
    };
    const seen = async () => JSON.stringify(await this.status());
    await until(`members of ${wanted}`, isDone, { everyMs: 2_000, withinMs: 600_000, seen });
  }
}

const atBoth = (work: (site: Site) => Promise<unknown>) => Promise.all(sites.map(work));

beforeAll(async () => {
  bucket = await startS3({ address: localNode(kubeconfig()).addresses.host });
  await withOperator();
  shop = await newNamespace('e2e-same-shop');
  for (const type of ['Embedded', 'Etcd'])
    sites.push(new Site(type, await newNamespace(`e2e-same-${type.toLowerCase()}`)));
}, LONG_MS);

afterAll(async () => {
  await Promise.all([shop, ...sites.map(({ there }) => there)].map(removeNamespace));
  await bucket.close();
});

test(
  'clusters keep a copy of their CA',
  async () => {
    await atBoth(async (site) => {
      const { there, type } = site;
      const { accessKeyId, secretAccessKey } = bucket.credentials;
      const keys = [`AWS_ACCESS_KEY_ID=${accessKeyId}`, `AWS_SECRET_ACCESS_KEY=${secretAccessKey}`];
      await there.run([
        'create',
        'secret',
        'generic',
        'archive-credentials',
        ...keys.map((one) => `--from-literal=${one}`),
      ]);
      await there.apply(archiveKeys);
      await site.applyFile();
      await there.untilCondition('raftcluster', 'demo', { type: 'UsersReady', status: 'True' }, 600_000);
      site.password = atob((await there.get('secret', 'demo-root'))!.data!['password']!);
      await until('the first data', () => site.asRoot((target) => writeData(target, '/first', 100)).then(() => true));
      for (const authentication of ['Certificate', 'Password']) {
        const name = `${type}-${authentication}`.toLowerCase();
        const access = [{ prefix: `/shop/${name}/`, permission: 'ReadWrite' }];
        const spec = { cluster: { name: 'demo', namespace: there.namespace }, access, authentication };
        await shop.apply(JSON.stringify({ apiVersion, kind: 'RaftClient', metadata: { name }, spec }));
        site.applications.push(await startApplication(shop, name, access[0]!.prefix));
      }
      await site.untilWrites();
      await site.takeSnapshot();
    });
    await atBoth(async (site) => {
      await site.untilMembersRun(image);
      const seed = await until('the copy', () => site.there.get('secret', 'demo-ca-seed'));
      expect(seed.data).toEqual((await site.there.get('secret', 'demo-ca'))!.data);
    });
  },
  LONG_MS,
);

test(
  'the RaftCluster and its disks are deleted, and the file is applied again',
  () =>
    atBoth((site) =>
      site.expectSame(async () => {
        await site.there.run(['delete', 'raftcluster/demo', ...[0, 1, 2].map((at) => `pvc/data-demo-${at}`)]);
        await site.applyFile();
      }),
    ),
  LONG_MS,
);

test(
  'the namespace is lost, and the saved Secrets and the file are applied',
  () =>
    atBoth((site) =>
      site.expectSame(async () => {
        const { there } = site;
        const { type, reader } = await newPluginUser(there);
        await type('save-secrets demo --file demo-secrets.yaml');
        writeFileSync(join(reader.folder, 'production.yaml'), site.formatFile());
        await removeNamespace(there);
        await newNamespace(there.namespace);
        // A user may remember the Secrets only when the cluster asks for them.
        if (site.type === 'Etcd')
          await site.applyFile().then(() => until('a CA', () => there.get('secret', 'demo-ca')));
        // The namespace exists already, with its rules for pods. The last line watches until the reader ends it.
        const lines = recipe('apply-files-again').trim().split('\n').slice(1, -1);
        await reader.typeTwice(lines.join('\n').replaceAll('NAMESPACE', there.namespace));
      }),
    ),
  LONG_MS,
);

test(
  'all objects of the namespace come back with new uids, without owners and status, on the same volumes',
  () =>
    atBoth((site) =>
      site.expectWhole(async () => {
        const { there } = site;
        const client = createClient(await connect({ kubeconfig: kubeconfig() }));
        const volumes = (await there.list('pvc')).map(({ spec }) => `pv/${spec!['volumeName']}`);
        const change = (spec: object) =>
          there.run(['patch', ...volumes, '--type=merge', '-p', JSON.stringify({ spec })]);
        await change({ persistentVolumeReclaimPolicy: 'Retain' });
        const saved = await saveObjects(client, there.namespace);
        await removeNamespace(there);
        await change({ claimRef: { uid: null, resourceVersion: null } });
        await newNamespace(there.namespace);
        await until('the account of pods', () => there.get('serviceaccount', 'default'));
        await bringBack(client, saved).finally(() => client.close());
        await ready(there, 'demo', 600_000);
        await change({ persistentVolumeReclaimPolicy: 'Delete' });
        expect((await site.status()).autoRestore).toBeUndefined();
      }),
    ),
  LONG_MS,
);

test(
  'root gets a new password, and keeps it when older saved Secrets are applied',
  () =>
    atBoth(async (site) => {
      const { type, reader } = await newPluginUser(site.there);
      const setPassword = async (password: string) => {
        await reader.type(recipe('set-roots-password').replace('NEW-PASSWORD', password));
        site.password = password;
        await site.read();
      };
      await type('save-secrets demo --file demo-secrets.yaml');
      // The operator never sets a password that it remembers. This one stands for a password from before that memory.
      await reader.type(
        `sed -i 's,${btoa(site.password)},${btoa('forgotten')},' demo-secrets.yaml && grep ${btoa('forgotten')} demo-secrets.yaml`,
      );
      await setPassword('second');
      await reader.type(recipe('keep-roots-password') + recipe('apply-saved-secrets'));
      await until('the advice', async () => (await type('status demo')).includes('set-password=true'), {
        everyMs: 2_000,
      });
      await site.read();
      await site.expectWhole(() => setPassword('third'));
    }),
  LONG_MS,
);

test(
  'a new CA keeps the data, and refuses the old certificate',
  () =>
    atBoth(async (site) => {
      const { reader } = await newPluginUser(site.there);
      const old = await site.asRoot(async ({ tls }) => tls!);
      const { items, revision } = await site.read();
      await reader.typeTwice(recipe('replace-ca'));
      const isRefused = ({ tls, ...target }: Target) =>
        readData({ ...target, tls: { ...old, ca: tls!.ca } }).then(
          () => false,
          () => readData({ ...target, tls }).then(() => true),
        );
      await until('the refusal', () => site.asRoot(isRefused), { everyMs: 5_000, withinMs: 900_000 });
      await ready(site.there, 'demo');
      expect((await site.read()).items.filter(({ modRevision }) => modRevision <= revision)).toEqual(items);
    }),
  LONG_MS,
);

test('one cluster after the other is removed, and its backups stay', async () => {
  for (const [at, { there }] of sites.entries()) {
    const { reader } = await newPluginUser(there);
    await there.run(['delete', 'raftclient', 'api']);
    await reader.type(recipe('remove-cluster') + recipe('remove-disks-and-secrets'));
    await until('nothing to be left', async () => (await reader.type(recipe('check-removal'))) === '');
    const left = await there.run(['get', 'raftsman,pods,secrets', '--selector=!job-name', '--output=name']);
    expect(left).toContain('/by-hand-1\n');
    expect(
      left.split('\n').filter((name) => !/^(raft(snapshot|snapshotstore|restore|compaction)\.|$)/.test(name)),
    ).toEqual(['secret/archive-credentials', 'secret/archive-keys']);
    for (const other of sites.slice(at + 1)) await other.read();
  }
});
