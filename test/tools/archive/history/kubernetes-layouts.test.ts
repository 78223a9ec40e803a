/**
 * A Kubernetes whose objects are not plain values below one prefix. The keys are written by hand, into a real member.
 */
import { createCipheriv } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import type { EtcdClient } from '../../../../src/etcd/client.ts';
import { field } from '../../../archives/kubernetes/kubernetes-values.ts';
import { patientClient } from '../../../etcd/client.ts';
import { type Single, startSingle } from '../../../etcd/single.ts';
import { newFolder } from '../../../setup/folder.ts';
import { toRows } from '../look.ts';
import { archive } from '../run.ts';

let member: Single;
let client: EtcdClient;

beforeEach(async () => {
  member = await startSingle();
  client = patientClient({ endpoints: [member.url] });
});
afterEach(async () => {
  client.close();
  await member.close();
});

type Values = Record<string, string | Buffer>;

async function put(values: Values): Promise<void> {
  for (const [key, value] of Object.entries(values))
    await client.put({ key: Buffer.from(key), value: Buffer.from(value) });
}
async function remove(...keys: string[]): Promise<void> {
  for (const key of keys) await client.deleteRange({ key: Buffer.from(key) });
}
async function readAll(): Promise<string[]> {
  const { kvs } = await client.range({ key: Buffer.from('/'), rangeEnd: Buffer.from('0') });
  return kvs.map(({ key, value }) => `${Buffer.from(key)} ${Buffer.from(value).toString('hex')}`);
}
const run = (line: string) => archive(...line.split(' '), `--endpoints=${member.url}`);
const putBack = (line: string) => run(`put-back ${line} --into=${member.url}`);
const listKinds = async (line: string) => toRows((await run(`get ${line}`)).out).map(([, kind]) => kind);

const toJson = (kind: string, name: string, metadata = {}, spec = {}) =>
  JSON.stringify({ apiVersion: 'v1', kind, metadata: { name, uid: kind + name, ...metadata }, spec });
const inShop = (kind: string) => toJson(kind, 'web', { namespace: 'shop' });
const marked = toJson('Namespace', 'shop', { deletionTimestamp: '2026-01-05T10:00:00Z' });
const namespacesOf = (prefix: string): Values => ({
  [`${prefix}/namespaces/kube-system`]: toJson('Namespace', 'kube-system'),
  [`${prefix}/namespaces/shop`]: toJson('Namespace', 'shop'),
});

describe('OpenShift', () => {
  function toProtobuf(group: string, kind: string): Buffer {
    const text = (number: number, value: string) => field(number, Buffer.from(value));
    const type = field(1, text(1, `${group}.openshift.io/v1`), text(2, kind));
    const metadata = field(1, text(1, 'web'), text(3, 'shop'), text(5, kind));
    return Buffer.concat([Buffer.from('k8s\0'), type, field(2, metadata, field(2, text(1, 'spec')))]);
  }
  const route = '/openshift.io/routes/shop/web';
  const objects = {
    '/kubernetes.io/configmaps/shop/web': inShop('ConfigMap'),
    [route]: toProtobuf('route', 'Route'),
    '/openshift.io/imagestreams/shop/web': toProtobuf('image', 'ImageStream'),
    '/openshift.io/novelties/shop/web': toProtobuf('later', 'Novelty'),
  };
  beforeEach(() => put({ ...namespacesOf('/kubernetes.io'), ...objects }));
  async function deleteShop(...more: string[]): Promise<void> {
    await put({ '/kubernetes.io/namespaces/shop': marked });
    await remove(...Object.keys(objects), ...more, '/kubernetes.io/namespaces/shop');
  }

  test.each(['namespace/shop --at=before-deletion', '--at=7 --until=13'])(
    '%s brings back both prefixes',
    async (line) => {
      const before = await readAll();
      await deleteShop();
      expect(await putBack(`${line} --yes`)).toMatchObject({ status: 0 });
      expect(await readAll()).toEqual(before);
    },
  );

  test('get, diff and log find its objects, by the names that oc takes', async () => {
    await put({ '/openshift.io/oauth/clients/console': toJson('OAuthClient', 'console') });
    expect(await listKinds('is,route --etcd-prefix=/openshift.io')).toEqual(['ImageStream', 'Route']);
    expect(await listKinds('oauthclient/console')).toEqual(['OAuthClient']);
    await remove(route);
    expect(await listKinds('route/web --at=before-deletion')).toEqual(['Route']);
    expect((await run('diff --in=shop --since=7')).out).toMatch(/deleted +shop +Route +web/);
    expect((await run('log --what=delete')).out).toContain('routes.route.openshift.io/web --in shop');
  });

  test("messages and commands tell its Routes from Knative's", async () => {
    await put({ '/kubernetes.io/serving.knative.dev/routes/shop/web': inShop('Route') });
    await remove(route);
    const name = 'routes.route.openshift.io/web';
    expect((await putBack('route/web --at=before-deletion')).err).toContain(name);
    expect((await putBack(`${name} --at=before-deletion --yes`)).out).toContain(`kubectl delete ${name}`);
  });

  test.each([
    ['one', /comes back.*Route/i],
    ['two', /No live object of its kind is encrypted/],
  ])('an encrypted Route is compared with a live one that has the key %s', async (keyName, preview) => {
    await put({ [route]: 'k8s:enc:aescbc:v1:one:x', '/openshift.io/routes/a/b': `k8s:enc:aescbc:v1:${keyName}:x` });
    await remove(route);
    expect((await putBack('route/web --at=before-deletion')).out).toMatch(preview);
  });

  test('a period does not undo a logout', async () => {
    const [before, token] = [await readAll(), '/openshift.io/oauth/accesstokens/sha256~a'];
    await put({ [token]: toJson('OAuthAccessToken', 'sha256~a') });
    await remove(token, route);
    await putBack('--at=8 --until=10 --yes');
    expect(await readAll()).toEqual(before);
  });

  test.each(['--prefix=/openshift.io/', '--prefix=/open', route])('%s is refused while it runs', async (keys) => {
    await remove(route);
    expect(await putBack(`${keys} --at=7`)).toMatchObject({ status: 0 });
    await put({ '/kubernetes.io/leases/kube-system/a': toJson('Lease', 'a', {}, { renewTime: new Date() }) });
    expect((await putBack(`${keys} --at=7 --yes`)).err).toContain('which wrote in the last minute');
  });

  test.each(['--at=before-deletion', '--at=7 --until=99'])(
    '%s names what other API servers have lost',
    async (when) => {
      const lost = {
        '/catalog/bindings/shop/web': inShop('Binding'),
        '/kubernetes.io/fish.test/fish.test/flunders/shop/web': inShop('Flunder'),
        '/catalog/passwords/shop/web': 'k8s:enc:aescbc:v1:one:x',
        '/tenant/secrets/shop/web': inShop('Secret'),
        '/app/carts/shop/web': 'no object',
      };
      await put({ ...namespacesOf('/tenant'), ...lost, '/catalog/survivors/shop/web': inShop('Survivor') });
      await deleteShop(...Object.keys(lost));
      const { out } = await putBack(`namespace/shop --etcd-prefix=/kubernetes.io ${when}`);
      for (const word of ['Another API server', 'Binding', 'Flunder', 'passwords']) expect(out).toContain(word);
      expect(out).not.toMatch(/Secret|carts|Survivor/);
    },
  );
});

describe('an etcd that has only some kinds', () => {
  const key = '/registry/cronjobs/shop/web';
  const line = 'cronjob/web --in=shop --at=before-deletion';
  beforeEach(() => put({ [key]: inShop('CronJob') }).then(() => remove(key)));

  test('get believes a typed prefix, also beside another Kubernetes', async () => {
    expect((await run(`get ${line}`)).err).toContain('set --etcd-prefix');
    expect((await run(`get ${line} --etcd-prefix=/registry --clean`)).out).toContain('kind: CronJob');
    await put(namespacesOf('/tenants/a'));
    expect(await listKinds(`${line} --etcd-prefix=/registry`)).toEqual(['CronJob']);
    for (const wrong of ['/regisrty', '/tenants'])
      expect((await run(`get ${line} --etcd-prefix=${wrong}`)).err).toContain('one of: /tenants/a/');
  });

  test('put-back refuses, and names the way that works', async () => {
    expect((await putBack(`${line} --etcd-prefix=/registry --yes`)).err).toContain(
      'get --clean --etcd-prefix /registry/',
    );
    expect(await readAll()).toEqual([]);
  });
});

describe('a Kubernetes that encrypts every kind', () => {
  const secret = Buffer.alloc(32, 1);
  const widget = { '/registry/shop.test/widgets/shop/web': inShop('Widget') };
  let [config, nonces] = ['', 0];
  async function putSealed(values: Values): Promise<void> {
    for (const [key, value] of Object.entries(values)) {
      const nonce = Buffer.alloc(12, nonces++);
      const cipher = createCipheriv('aes-256-gcm', secret, nonce).setAAD(Buffer.from(key));
      const sealed = [nonce, cipher.update(Buffer.from(value)), cipher.final(), cipher.getAuthTag()];
      await put({ [key]: Buffer.concat([Buffer.from('k8s:enc:aesgcm:v1:one:'), ...sealed]) });
    }
  }

  beforeEach(async () => {
    const file = join(newFolder(), 'encryption.json');
    const providers = [{ aesgcm: { keys: [{ name: 'one', secret: secret.toString('base64') }] } }];
    const head = { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'EncryptionConfiguration' };
    await writeFile(file, JSON.stringify({ ...head, resources: [{ resources: ['*.*'], providers }] }));
    config = `--encryption-config=${file}`;
    const spec = { group: 'shop.test', names: { kind: 'Widget', plural: 'widgets', shortNames: ['wd'] } };
    const crd = toJson('CustomResourceDefinition', 'widgets.shop.test', {}, spec);
    await putSealed({ '/registry/apiextensions.k8s.io/customresourcedefinitions/widgets.shop.test': crd });
    await putSealed({ ...namespacesOf('/registry'), ...widget }); // 5
    await putSealed({ ...widget, '/registry/namespaces/shop': marked }); // 7
    await remove(...Object.keys(widget), '/registry/namespaces/shop');
  });

  test('get finds where a deletion began', async () => {
    const { out, err } = await run(`get --clean ${config} --in=shop --at=before-deletion`);
    expect(out).toContain('kind: Widget');
    expect(err).not.toContain('encrypted');
    expect((await run(`get ${config} namespace/shop`)).err).toContain('deleted at revision 7');
  });

  test('get knows the short names of CRDs', async () => {
    expect(await listKinds(`${config} wd/web --at=before-deletion`)).toEqual(['Widget']);
  });

  test('diff skips a value that was only encrypted again', async () => {
    const { out } = await run(`diff ${config} --in=shop --since=5 --until=7`);
    expect(toRows(out).map(([, , kind]) => kind)).toEqual(['Namespace']);
  });
});
