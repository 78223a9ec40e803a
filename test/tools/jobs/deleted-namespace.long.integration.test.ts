/**
 * A real Kubernetes deletes a namespace and a CRD. It deletes their own keys last, so the moment before the deletion is
 * long before that.
 *
 * @needs root conda go
 */

import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { type Cluster, startCluster } from '../../../hack/kubernetes/cluster.ts';
import type { StartStorage } from '../../../hack/kubernetes/control-plane-parts.ts';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import { raftsmanInside } from '../../../hack/kubernetes/own-programs.ts';
import { cachedInside, inside } from '../../../hack/kubernetes/places.ts';
import { startPart } from '../../../hack/kubernetes/sandbox.ts';
import type { EngineType } from '../../../src/api/engine.ts';
import type { MomentResult } from '../../../src/archives/contract/job-result.ts';
import type { EtcdClient } from '../../../src/etcd/client.ts';
import { patientClient } from '../../etcd/client.ts';
import { newFolder } from '../../setup/folder.ts';
import { archive } from '../archive/run.ts';
import { beforeDeletion } from './job-arguments.ts';
import { jobsOf, type StoreJob } from './store-jobs.ts';

const encryption = {
  apiVersion: 'apiserver.config.k8s.io/v1',
  kind: 'EncryptionConfiguration',
  resources: [
    {
      resources: ['secrets'],
      providers: [{ aescbc: { keys: [{ name: 'one', secret: Buffer.alloc(32, 1).toString('base64') }] } }],
    },
  ],
};

/** One member, which the test reaches at the address of the node. */
const storageOf =
  (engine: EngineType): StartStorage =>
  async (sandbox, folder) => {
    const program =
      engine === 'Etcd'
        ? [cachedInside(await tool('etcd')), '--unsafe-no-fsync']
        : [...(await raftsmanInside(folder)), 'node'];
    const [client, peer] = ['http://127.0.0.1:2379', 'http://127.0.0.1:2380'];
    const member = startPart(sandbox, folder, 'member', [
      ...program,
      '--name=m0',
      `--data-dir=${inside.state}/etcd/m0`,
      '--listen-client-urls=http://0.0.0.0:2379',
      `--advertise-client-urls=${client}`,
      `--listen-peer-urls=${peer}`,
      `--initial-advertise-peer-urls=${peer}`,
      `--initial-cluster=m0=${peer}`,
    ]);
    writeFileSync(join(folder, 'encryption.json'), JSON.stringify(encryption));
    const flags = [`--encryption-provider-config=${inside.state}/encryption.json`];
    return { endpoints: [client], flags, parts: [member] };
  };

const widgets = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'widgets.shop.test' },
  spec: {
    group: 'shop.test',
    scope: 'Namespaced',
    names: { plural: 'widgets', kind: 'Widget' },
    versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }],
  },
};

describe.each(['Embedded', 'Etcd'] as const)('a Kubernetes in a member of %s', (engine) => {
  let cluster: Cluster;
  let client: EtcdClient;
  let job: StoreJob;
  let folder: string;
  let store: string;
  let url: string;

  beforeAll(async () => {
    const name = `deleted-${engine.toLowerCase()}-${process.pid}`;
    const storage = storageOf(engine);
    cluster = await startCluster(name, { depth: 'control-plane', ephemeral: true, release: 'ready', storage });
    url = `http://${cluster.addresses.node}:2379`;
    client = patientClient({ endpoints: [url] });
    [folder, store] = [newFolder(), newFolder()];
    job = jobsOf({ volume: { claimName: 'claim' } }, { RAFTSMAN_STORE_MOUNT: store }, folder);
    await create(widgets);
    await kubectl('wait', '--for=condition=Established', 'crd/widgets.shop.test', '--timeout=5m');
  }, 15 * 60_000);
  afterAll(async () => {
    client?.close();
    await cluster?.stop();
  });

  async function kubectl(...args: string[]): Promise<void> {
    const own = [`--kubeconfig=${cluster.kubeconfig}`, `--cache-dir=${join(folder, 'cache')}`];
    await promisify(execFile)(await cluster.programs.path('kubectl'), [...own, ...args]);
  }

  async function create(...items: readonly object[]): Promise<void> {
    const file = join(folder, 'objects.json');
    writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
    await kubectl('create', '--validate=false', '-f', file);
  }

  /** With all that its controllers add. */
  async function fillNamespace(namespace: string): Promise<void> {
    const some = (apiVersion: string, kind: string) =>
      ['a', 'b', 'c', 'd'].map((name) => ({ apiVersion, kind, metadata: { name, namespace } }));
    await kubectl('create', 'namespace', namespace);
    await create(...some('v1', 'ConfigMap'), ...some('v1', 'Secret'), ...some('shop.test/v1', 'Widget'));
    for (const made of ['serviceaccount/default', 'configmap/kube-root-ca.crt'])
      await kubectl('wait', '--for=create', made, `--namespace=${namespace}`, '--timeout=5m');
  }

  /** The stored bytes of the objects whose key has this part. */
  async function objectsAt(part: RegExp, revision = 0): Promise<Record<string, string>> {
    const { kvs } = await client.range({
      key: Buffer.from('/registry/'),
      rangeEnd: Buffer.from('/registry0'),
      revision,
    });
    const all = kvs.map(({ key, value }) => [Buffer.from(key).toString(), Buffer.from(value).toString('base64')]);
    return Object.fromEntries(all.filter(([key]) => part.test(key!)));
  }

  async function momentBefore(key: string, source: object = { endpoints: [url] }): Promise<MomentResult> {
    const { outcome } = await job({ verb: 'moment', ...source, engine, moment: beforeDeletion(key) });
    expect(outcome).toHaveProperty('revision');
    return outcome as MomentResult;
  }

  test('before the deletion of a namespace, it has all its objects: in members, in archives, and as archive log advises', async () => {
    const [key, inShop] = ['/registry/namespaces/shop', /\/shop(\/|$)/];
    await fillNamespace('shop');
    const before = await objectsAt(inShop);
    expect(Object.keys(before)).toHaveLength(15);
    await kubectl('delete', 'namespace', 'shop', '--timeout=2m');
    expect(await objectsAt(inShop)).toEqual({});

    const { revision } = await momentBefore(key);
    expect(await objectsAt(inShop, revision)).toEqual(before);
    expect((await objectsAt(inShop, revision + 1))[key]).not.toBe(before[key]);

    const saved = 'ns/demo/a-0badcafe.snap';
    const { outcome } = await job({ verb: 'save', endpoints: [url], engine, key: saved });
    expect(outcome).toHaveProperty('checksum');
    expect(await momentBefore(key, { prefix: 'ns/demo/' })).toMatchObject({ key: saved, revision });
    const { out } = await archive('log', join(store, saved), `--prefix=${key}`, '--what=delete');
    expect(out.split('\n').at(-2)).toContain(`--at ${revision} --into`);
  });

  test('archive get and diff show what the API server wrote, and hide Secrets in lists', async () => {
    const look = (verb: string, ...words: string[]) => archive(verb, `--endpoints=${url}`, '--in=seen', ...words);
    const decrypting = `--encryption-config=${join(folder, 'encryption.json')}`;
    writeFileSync(join(folder, 'encryption.json'), JSON.stringify(encryption));
    await fillNamespace('seen');
    await kubectl('create', 'deployment', 'web', '--image=none.test/web', '--replicas=0', '--namespace=seen');
    await kubectl('create', 'secret', 'generic', 'login', '--from-literal=password=sesame', '--namespace=seen');
    const secret = Buffer.from('sesame').toString('base64');
    await kubectl('delete', 'namespace', 'seen', '--timeout=2m');

    const at = '--at=before-deletion';
    const { out: list } = await look('get', at);
    expect(list).toMatch(/^seen +Widget +a /m);
    expect(list).toMatch(/^seen +Secret +login .* encrypted: aescbc, key one$/m);
    expect((await look('get', 'deploy', 'web', at, '-oyaml')).out).toContain('image: none.test/web');
    expect((await look('get', 'secret/login', at, '-oyaml', decrypting)).out).toContain(`password: ${secret}`);
    expect((await look('get', 'deploy/wbe')).err).toContain('name only the kind');
    for (const words of [
      ['get', at],
      ['diff', '--since=before-deletion'],
    ] as const) {
      const { out } = await look(words[0], words[1], '-oyaml', decrypting);
      expect([out.includes('password: (hidden)'), out.includes(secret)]).toEqual([true, false]);
    }
    expect((await look('diff', '--since=before-deletion')).out).toMatch(/^deleted +seen +Deployment +web /m);

    const clean = join(folder, 'clean.yaml');
    writeFileSync(clean, (await look('get', 'deployment/web', at, '--clean')).out);
    await kubectl('create', 'namespace', 'seen');
    await kubectl('apply', '-f', clean);
    expect((await look('get', 'deployments')).out).toMatch(/^seen +Deployment +web /m);
  });

  test('so it has if a finalizer keeps it Terminating', async () => {
    const inStuck = /\/stuck(\/|$)/;
    await fillNamespace('stuck');
    const metadata = { name: 'held', namespace: 'stuck', finalizers: ['shop.test/held'] };
    await create({ apiVersion: 'shop.test/v1', kind: 'Widget', metadata });
    const before = await objectsAt(inStuck);
    await kubectl('delete', 'namespace', 'stuck', '--wait=false');
    await kubectl('wait', '--for=condition=NamespaceFinalizersRemaining', 'namespace/stuck', '--timeout=5m');
    try {
      const { revision } = await momentBefore('/registry/namespaces/stuck');
      expect(await objectsAt(inStuck, revision)).toEqual(before);
    } finally {
      await kubectl('patch', 'widget/held', '--namespace=stuck', '--type=merge', '-p={"metadata":{"finalizers":null}}');
    }
    // A custom resource is stored as JSON.
    const held = '/registry/shop.test/widgets/stuck/held';
    expect((await objectsAt(inStuck, (await momentBefore(held)).revision))[held]).toBe(before[held]);
  });

  test('of an encrypted object, the result says that it cannot tell', async () => {
    await kubectl('create', 'secret', 'generic', 'hidden');
    await kubectl('label', 'secret', 'hidden', 'changed=yes');
    await kubectl('delete', 'secret', 'hidden');
    const { revision, notes } = await momentBefore('/registry/secrets/default/hidden');
    expect(Object.keys(await objectsAt(/\/hidden$/, revision))).toHaveLength(1);
    expect(notes).toContainEqual(expect.stringContaining('is encrypted'));
  });

  test('before the deletion of a CRD, its objects exist', async () => {
    const ofWidgets = /\/widgets(\/kept\/|\.shop\.test$)/;
    await fillNamespace('kept');
    const before = await objectsAt(ofWidgets);
    expect(Object.keys(before)).toHaveLength(5);
    await kubectl('delete', 'crd', 'widgets.shop.test', '--timeout=2m');
    const { revision } = await momentBefore(
      '/registry/apiextensions.k8s.io/customresourcedefinitions/widgets.shop.test',
    );
    expect(await objectsAt(ofWidgets, revision)).toEqual(before);
  });
});
