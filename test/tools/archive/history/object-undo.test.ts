/** What lists of objects show and advise, with values that the tests write into a member. */
import { deflateRawSync, gzipSync } from 'node:zlib';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';
import { EtcdClient } from '../../../../src/etcd/client.ts';
import { patientClient } from '../../../etcd/client.ts';
import { type Single, startSingle } from '../../../etcd/single.ts';
import { archive } from '../run.ts';

let member: Single;
let client: EtcdClient;

const putBytes = async (path: string, value: Buffer) =>
  (await client.put({ key: Buffer.from(`/registry/${path}`), value })).header!.revision;
function encode(path: string, kind: string, { metadata, ...more }: Record<string, unknown> = {}) {
  const name = path.split('/').at(-1);
  return Buffer.from(
    JSON.stringify({ apiVersion: 'v1', kind, metadata: { name, uid: 'u', ...(metadata as object) }, ...more }),
  );
}
const put = (path: string, kind: string, fields?: Record<string, unknown>) =>
  putBytes(path, encode(path, kind, fields));
const remove = (path: string) => client.deleteRange({ key: Buffer.from(`/registry/${path}`) });
const type = (line: string) => archive(...line.split(' '), '--endpoints', member.url);

beforeAll(async () => {
  member = await startSingle();
  client = patientClient({ endpoints: [member.url] });
  await put('namespaces/kube-system', 'Namespace');
});
afterAll(async () => {
  client.close();
  await member.close();
});

test('no list shows what a tool has copied into an annotation of a Secret', async () => {
  const copies = ['old', 'new'].map((word) => gzipSync(word).toString('base64'));
  const revisions = [];
  for (const copy of copies)
    revisions.push(
      await put('secrets/hidden/db', 'Secret', { metadata: { annotations: { applied: copy } }, data: { a: copy } }),
    );
  for (const line of [
    'log secrets --diff',
    `diff secrets --since ${revisions[0]} -oyaml`,
    'get secrets -oyaml',
    'get -ojson',
  ]) {
    const { out } = await type(line);
    expect(out).toMatch(line.startsWith('get') ? /applied"?: "?\(hidden\)/ : /applied: \(hidden, changed\)/);
    for (const copy of copies) expect(out).not.toContain(copy);
  }
});

test('only a list of one object, with its lines, has an undo', async () => {
  await put('configmaps/mixed/a', 'ConfigMap', { data: { a: '1' } });
  const mistake = await put('configmaps/mixed/a', 'ConfigMap', { data: { a: '2' } });
  await put('configmaps/mixed/b', 'ConfigMap');
  await remove('configmaps/mixed/b');
  const commandsOf = async (line: string) =>
    (await type(line)).out.match(/ (kubectl \w+|archive [\w-]+|raftsman node)/g);
  expect((await type('log cm/a -n mixed')).out).toMatch(/add --diff\.\n$/);
  for (const line of ['log cm/a -n mixed', 'log -n mixed', 'log -n mixed --diff'])
    expect(await commandsOf(line)).toBeNull();
  expect((await type('log cm/a -n mixed --diff')).out).toMatch(
    new RegExp(`add --until.*revision ${mistake}:\n  kubectl patch`),
  );
  expect(await commandsOf('log -n mixed --what delete')).toEqual([' archive get', ' archive put-back']);
});

test("a replace is followed by kubectl's record, if the object has one", async () => {
  const file = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'applied' }, data: { a: 'MQ==' } };
  const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify(file) };
  for (const a of ['MQ==', 'Mg==']) {
    await put('secrets/kept/applied', 'Secret', { metadata: { annotations }, data: { a } });
    await put('secrets/kept/made', 'Secret', { data: { a } });
  }
  expect((await type('log secret/made -n kept --diff')).out).toMatch(/kubectl replace -f -\n$/);
  const { out } = await type('log secret/applied -n kept --diff');
  const [, get = ''] = /replace -f - && raftsman archive (.*) \| kubectl apply set-last-applied/.exec(out)!;
  expect(JSON.parse((await archive(...get.split(' '), '-ojson')).out)).toEqual(file);
  expect((await type('get secrets -n kept --last-applied')).out).not.toContain('MQ==');
});

test("a change without an author is Helm's while an encrypted release is new, and not afterwards", async () => {
  const annotations = { 'meta.helm.sh/release-name': 'cart', 'meta.helm.sh/release-namespace': 'sealed' };
  const change = (data: object) => put('configmaps/sealed/a', 'ConfigMap', { metadata: { annotations }, data });
  const record = (revision: number) =>
    putBytes(`secrets/sealed/sh.helm.release.v1.cart.v${revision}`, Buffer.from('k8s:enc:kms:v2:one:x'));
  await record(9);
  await change({ a: '1', b: '1', c: '1' });
  await record(10);
  await change({ a: '1', b: '1' });
  await record(10);
  expect((await type('log cm/a -n sealed --diff')).out).toMatch(/ helm history cart -n sealed\n$/);
  await change({ a: '1' });
  expect((await type('log cm/a -n sealed --diff')).out).toMatch(/ kubectl patch .*\n$/);
});

test('a new stored version is no change, and a patch leaves it alone unless a webhook converts', async () => {
  const widget = (version: string, size: number) =>
    put('shop.test/widgets/shop/w', 'Widget', { apiVersion: `shop.test/${version}`, spec: { size } });
  await widget('v1beta1', 1);
  await widget('v1', 2);
  await widget('v2', 2);
  const { out, err } = await type('log widget/w --diff');
  expect([out.trimEnd().split('\n').at(-1), err]).toEqual([
    expect.stringMatching(/^ {2}kubectl patch widgets.v1.shop.test\/w (?!.*apiVersion)/),
    expect.stringContaining('1 write has changed only'),
  ]);
  await put('apiextensions.k8s.io/customresourcedefinitions/widgets.shop.test', 'CustomResourceDefinition', {
    spec: { conversion: { strategy: 'Webhook' } },
  });
  expect((await type('log widget/w --diff')).out).toMatch(/webhook.*--for-replace \| kubectl replace/s);
});

test.each(['\r\n', '\n '])('a diff splits a file at each %j, and a small one gets a patch', async (end) => {
  const path = `configmaps/files/f${end.charCodeAt(0)}`;
  const file = (word: string) =>
    ` ${Array.from({ length: 200 }, (_, at) => `line ${at === 90 ? word : 'as ever'}`).join(end)}`;
  for (const word of ['right', 'wrong']) await put(path, 'ConfigMap', { data: { file: file(word) } });
  const { out } = await type(`log cm/${path.split('/')[2]} --diff`);
  expect(out.split('changed\n')[1]!.match(/^[-+].{0,30}$/gm)).toHaveLength(2);
  expect(out).toMatch(/kubectl patch .*resourceVersion/);
});

test("a namespace's list counts what controllers write, and gives a new object one line", async () => {
  await put('configmaps/busy/a', 'ConfigMap', { data: { a: '1' } });
  for (const kind of ['pods', 'events', 'replicasets', 'services/endpoints']) await put(`${kind}/busy/a`, 'Other');
  const { out, err } = await type('log --in busy --diff');
  expect([out, err]).toEqual([
    expect.stringMatching(/^revision \d+ {2}ConfigMap\/a in busy {2}created\n/),
    expect.stringContaining('4 changes of Events'),
  ]);
  expect(out).not.toContain('data:');
  expect((await type('log pods --in busy')).out).toContain('/registry/pods/busy/a');
  expect(JSON.parse((await type('log --in busy -ojson')).out).changes).toHaveLength(5);
});

test.each([0, 1])('an object in a frame of compression with algorithm %i is read', async (algorithm) => {
  const path = `configmaps/packed/a${algorithm}`;
  const plain = encode(path, 'ConfigMap', { data: { a: 'x'.repeat(2000) } });
  const body = algorithm ? [Buffer.of((plain.length % 128) + 128, plain.length >> 7), deflateRawSync(plain)] : [plain];
  await putBytes(path, Buffer.concat([Buffer.from('\0k8s'), Buffer.of(algorithm, 0, 0, 0, 0), ...body]));
  expect(JSON.parse((await type(`get cm/a${algorithm} -n packed -ojson`)).out).data.a).toHaveLength(2000);
});

test('one object that exists comes without a snapshot, and is the same', async () => {
  const revision = await put('configmaps/live/a', 'ConfigMap', { data: { a: '1' } });
  const withSnapshot = await type(`get cm/a -n live -oyaml --at ${revision}`);
  const snapshots = jest.spyOn(EtcdClient.prototype, 'snapshot');
  expect(await type('get cm/a -n live -oyaml')).toEqual(withSnapshot);
  expect(snapshots).not.toHaveBeenCalled();
  await remove('configmaps/live/a');
  expect((await type('get cm/a -n live')).err).toContain('Use --at before-deletion');
  expect(snapshots).toHaveBeenCalled();
  snapshots.mockRestore();
});

test('--help after a verb shows only that verb', async () => {
  const { out } = await archive('get', '--help');
  expect(
    ['archive get', '--clean', '--store ', 'archive log ', '--compression'].map((words) => out.includes(words)),
  ).toEqual([true, true, true, false, false]);
});

const owned = { ownerReferences: [{ kind: 'Certificate', name: 'web', uid: 'o' }] };

test.each([
  ['configmaps/again/plain', 'ConfigMap', { data: { a: '2' } }, /--clean \| kubectl replace -f -\n$/],
  ['configmaps/again/same', 'ConfigMap', { metadata: owned, data: { a: '1' } }, /It has the same content\.\n$/],
  ['secrets/again/owned', 'Secret', { metadata: owned, data: { a: 'Mg==' } }, /correct what has created it\.\n$/],
  ['pods/again/web-0', 'Pod', { spec: { a: 1 } }, /correct what has created it\.\n$/],
  ['namespaces/anew', 'Namespace', {}, /list them with --what delete\.\n$/],
])('%s is deleted and created again, and gets a replace only if that does no harm', async (path, kind, fields, end) => {
  await put(path, kind, { data: { a: '1' } });
  await remove(path);
  await put(path, kind, fields);
  expect((await type(`log ${kind}/${path.split('/').at(-1)}`)).out).toMatch(end);
});

test("a patch tests kubectl's record, since an apply may have followed the end of the history", async () => {
  const name = 'kubectl.kubernetes.io/last-applied-configuration';
  for (const a of '12')
    await put('configmaps/guard/guarded', 'ConfigMap', { metadata: { annotations: { [name]: a } }, data: { a } });
  expect((await type('log cm/guarded --diff')).out).toMatch(/"op":"test","path":"[^"]+configuration","value":"2"/);
});
