/**
 * The command that `check` prints saves the Secrets in a file that the real kubectl applies again.
 *
 * @needs root conda go
 */
import { execFile } from 'node:child_process';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import { type Secret, secrets } from '../../../src/kube/kinds.ts';
import { ownedBy } from '../../../src/kube/objects.ts';
import { CA_OF, clusterMarks, SET_PASSWORD } from '../../../src/operator/resources/labels.ts';
import { copyOf } from '../../../src/operator/resources/tls/ca-seed.ts';
import { describeRoot, rootSecretRequired } from '../../../src/operator/users/users-messages.ts';
import { openStorePlace } from '../../../src/tools/archive/store-file.ts';
import { kinds, type Plane, plane } from '../../operator/resources/plane.ts';
import { Place, small } from '../../operator/web-ui/world.ts';
import { newFolder } from '../../setup/folder.ts';
import { launchWith } from './launch.ts';
import { kubeconfigWith, serving } from './typing.ts';

let server: Plane;
let cache: string;
beforeAll(async () => {
  server = await plane('plugin-secrets');
  cache = newFolder();
});
afterAll(() => server?.stop());

async function kubectl({ namespace }: Place, line: string, input = ''): Promise<string> {
  const where = [`--kubeconfig=${server.kubeconfig}`, `--cache-dir=${cache}`, '-n', namespace];
  const running = promisify(execFile)(await tool('kubectl'), [...where, ...line.split(' ')], { env: {} });
  running.child.stdin!.on('error', () => {}).end(input);
  return (await running).stdout;
}

const save = ({ namespace }: Place, ...flags: string[]) =>
  launchWith(server.kubeconfig, ['save-secrets', 'demo', '-n', namespace, ...flags]).ended;
const newFile = () => join(newFolder(), 'saved.yaml');

async function secretsIn({ namespace }: Place) {
  const { items } = await server.client.listAll<Secret>(secrets, { namespace });
  const others = items.filter(({ metadata }) => metadata.name !== 'demo-saved-stores');
  return others.map(({ metadata: { name, labels, annotations = {}, ownerReferences }, type, data }) => {
    const ours = Object.entries(annotations).filter(([key]) => key.startsWith('raftsman.dev/'));
    return { name, labels, annotations: Object.fromEntries(ours), ownerReferences, type, data };
  });
}

/** A cluster with users, a heartbeat, an encrypted store and a copy. */
async function production(name: string, managed: object = {}): Promise<Place> {
  const here = await Place.in(server, name);
  const spec = { ...small, tls: { mode: 'Managed', managed }, engine: { embedded: { users: { enabled: true } } } };
  await here.put(kinds.cluster, 'demo', spec, serving('demo'));
  const s3 = (bucket: string) => ({ bucket, endpoint: 'http://127.0.0.1:1', credentialsSecret: { name: bucket } });
  await here.put(kinds.store, 'near', { s3: s3('near'), encryption: { secretName: 'keys' } });
  await here.put(kinds.store, 'far', { s3: s3('far') });
  await here.put(kinds.store, 'of-others', { s3: s3('unneeded') });
  const policy = { clusterName: 'demo', storeName: 'near', schedule: '@daily', copies: [{ storeName: 'far' }] };
  await here.put(kinds.policy, 'daily', { ...policy, heartbeat: { secretName: 'beat' } });
  const cluster = await server.client.get(kinds.cluster, here.ref('demo'));
  const ownerReferences = [ownedBy(cluster)];
  const labels = clusterMarks('demo');
  const metadata = { labels, ownerReferences, annotations: { 'raftsman.dev/ca-generation': '2' } };
  const authority = await here.create(secrets, 'demo-ca', { metadata, stringData: { 'client-ca.crt': 'present' } });
  await server.client.create(secrets, copyOf(cluster, authority as Secret));
  await Promise.all([
    here.create(secrets, 'near', { metadata: { ownerReferences }, stringData: { key: 'near' } }),
    here.create(secrets, 'far', { stringData: { key: 'far' } }),
    here.create(secrets, 'unneeded', { stringData: { key: 'other' } }),
    here.create(secrets, 'beat', {
      metadata: { labels: { 'raftsman.dev/heartbeat': 'true' } },
      stringData: { url: 'u' },
    }),
    here.create(secrets, 'demo-root', {
      metadata: { annotations: { [SET_PASSWORD]: 'true' } },
      type: 'kubernetes.io/basic-auth',
      stringData: { username: 'root', password: 'no' },
    }),
  ]);
  const keys = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'keys' }, stringData: { 2026: 'the key' } };
  await kubectl(here, 'apply -f -', JSON.stringify(keys));
  return here;
}

test('the file applies in another namespace, and over a Secret that was created again', async () => {
  const [here, staging, file] = [await production('saved'), await Place.in(server, 'saved-staging'), newFile()];
  const wanted = (await secretsIn(here))
    .filter(({ name }) => !['unneeded', 'demo-ca'].includes(name))
    .map(({ annotations: { [SET_PASSWORD]: _, ...annotations }, ...one }) => ({
      ...one,
      annotations,
      ownerReferences: undefined,
    }));
  expect(await save(here, '--file', file)).toMatchObject({
    code: 0,
    stdout: `${file} has beat, demo-ca-seed, demo-root, far, keys, near and demo-saved-stores\n`,
  });
  expect(statSync(file).mode & 0o777).toBe(0o600);
  const text = readFileSync(file, 'utf8');
  expect(
    text.match(/uid|resourceVersion|namespace|owner|managedFields|last-applied|creationTimestamp|set-password/g),
  ).toBeNull();

  await kubectl(staging, `apply -f ${file}`);
  expect(await secretsIn(staging)).toEqual(wanted);

  await kubectl(here, 'delete secret keys');
  await kubectl(here, 'create secret generic keys --from-literal=2026=wrong');
  await kubectl(here, `apply -f ${file}`);
  expect(await kubectl(here, 'get secret keys -o jsonpath={.data.2026}')).toBe(btoa('the key'));

  expect(await save(here, '--file', file)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('exists already'),
  });
  expect(readFileSync(file, 'utf8')).toBe(text);
  for (const format of ['yaml', 'json']) {
    const piped = await Place.in(server, `saved-${format}`);
    await kubectl(piped, 'apply --server-side -f -', (await save(here, '-o', format)).stdout);
    expect(await secretsIn(piped)).toEqual(wanted);
  }
});

test.each(['kubernetes.io/basic-auth', 'Opaque'])(
  "root's Secret of type %s applies over the one that status says to create",
  async (type) => {
    const here = await production(`over-${type.slice(-4)}`);
    await kubectl(here, 'delete secret demo-root');
    await kubectl(here, `create secret generic demo-root --type=${type} --from-literal=password=saved`);
    const { stdout: saved } = await save(here, '-o', 'yaml');
    await kubectl(here, 'apply -f -', saved);
    const cluster = await server.client.get(kinds.cluster, here.ref('demo'));
    for (const message of [describeRoot(cluster, 'missing').message, rootSecretRequired(cluster).message]) {
      await kubectl(here, 'delete secret demo-root');
      await kubectl(here, /kubectl (create .*?)( &&|$)/.exec(message.replace(/"\$\(.*?\)"/, 'random'))![1]!);
      await kubectl(here, 'apply -f -', saved);
      expect(await kubectl(here, 'get secret demo-root -o jsonpath={.type},{.data.password}')).toBe(
        `kubernetes.io/basic-auth,${btoa('saved')}`,
      );
    }
  },
);

test("it saves what exists, and fails for a missing Secret and for a user's seed that is out of date", async () => {
  const [here, file] = [await production('stale', { seedSecret: 'saved-ca' }), newFile()];
  await here.create(secrets, 'saved-ca', { stringData: { 'client-ca.crt': 'former' } });
  await kubectl(here, 'delete secret far');
  const { code, stdout, stderr } = await save(here, '--file', file);
  expect([code, stdout]).toEqual([1, `${file} has beat, demo-root, keys, near, saved-ca and demo-saved-stores\n`]);
  expect(stderr).toMatch(/also needs far\..*saved-ca is out of date.*copy all keys of Secret demo-ca/s);

  const check = async () =>
    JSON.parse(
      (await launchWith(server.kubeconfig, ['check', 'demo', '-n', here.namespace, '-o', 'json']).ended).stdout,
    ).lines.ca;
  expect(await check()).toMatchObject({
    result: 'Problem',
    command: `kubectl get secret demo-ca -n ${here.namespace} -o yaml`,
  });
  await server.client.patch(secrets, here.ref('saved-ca'), { stringData: { 'client-ca.crt': 'present' } });
  expect(await check()).toMatchObject({ result: 'Good' });
});

test('a cluster without a seed gets one in the file, which names the cluster so that no clone takes it', async () => {
  const here = await production('seedless');
  await kubectl(here, 'delete secret demo-ca-seed');
  await kubectl(here, 'label secret far team=platform');
  const inheritedMetadata = { labels: { team: 'shop' }, annotations: { 'example.com/copy-to': 'all' } };
  await server.client.patch(kinds.cluster, here.ref('demo'), { spec: { inheritedMetadata } });
  const { items } = JSON.parse((await save(here, '-o', 'json')).stdout) as { items: Secret[] };
  // A rule that demands the label accepts each of them, and the stores in them too.
  const others = items.filter(({ metadata }) => metadata.labels?.['team'] !== 'shop');
  expect(others).toMatchObject([{ metadata: { name: 'far', labels: { team: 'platform' } } }]);
  expect(atob(items.at(-1)!.data!['stores.yaml']!).match(/team: shop/g)).toHaveLength(2);
  expect(JSON.stringify(items)).not.toContain('copy-to');
  expect(items.filter(({ metadata }) => metadata.name.startsWith('demo-ca'))).toMatchObject([
    {
      metadata: { name: 'demo-ca-seed', annotations: { [CA_OF]: `${here.namespace}/demo` } },
      data: { 'client-ca.crt': btoa('present') },
    },
  ]);
});

test("K4: the file holds only Secrets, and also opens each of the cluster's stores", async () => {
  const [here, file] = [await production('as-store'), newFile()];
  const stringData = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' };
  for (const name of ['near', 'far']) await server.client.patch(secrets, here.ref(name), { stringData });
  await save(here, '--file', file);
  expect(new Set(readFileSync(file, 'utf8').match(/^kind: .*/gm))).toEqual(new Set(['kind: Secret']));
  const notes: string[] = [];
  const open = (storeName?: string) =>
    openStorePlace({ manifest: file, storeName, mount: undefined }, {}, (note) => notes.push(note));
  const [near, far] = [await open(), await open('far')];
  expect([near.store.location, far.store.location]).toEqual([
    expect.stringContaining('near'),
    expect.stringContaining('far'),
  ]);
  expect(String((await near.keys!.held())!.get('2026'))).toBe('the key');
  expect(notes).toEqual([`using store near of ${file}. --store-name chooses another one: far`]);
  await expect(open('of-others')).rejects.toThrow('it has: near, far');
  for (const { store } of [near, far]) store.close();
});

test('a user who may not list the stores gets no file', async () => {
  const [here, file] = [await production('narrow'), newFile()];
  const account = await here.account('narrow');
  await here.allow(account, {
    resources: ['raftclusters', 'raftsnapshots', 'raftsnapshotpolicies'],
    verbs: ['get', 'list'],
  });
  await here.allow(account, { resources: ['secrets'], verbs: ['get'], group: '' });
  const args = ['save-secrets', 'demo', '-n', here.namespace, '--file', file];
  const { code, stderr } = await launchWith(await kubeconfigWith(server, account.token), args).ended;
  expect([code, stderr, existsSync(file)]).toEqual([1, expect.stringContaining('raftsnapshotstores'), false]);
});
