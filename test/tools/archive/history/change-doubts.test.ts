/** What `log` must not show or claim, with values that the tests write into a member. */
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import type { EtcdClient } from '../../../../src/etcd/client.ts';
import { patientClient } from '../../../etcd/client.ts';
import { type Single, startSingle } from '../../../etcd/single.ts';
import { archive } from '../run.ts';

let member: Single;
let client: EtcdClient;

const put = (key: string, value: string | object) =>
  client.put({
    key: Buffer.from(`/registry/${key}`),
    value: Buffer.from(typeof value === 'string' ? value : JSON.stringify(value)),
  });
const putWidget = (fields: object) =>
  put('shop.test/widgets/shop/a', {
    ...{ apiVersion: 'shop.test/v1', kind: 'Widget', metadata: { name: 'a', uid: 'u' } },
    ...fields,
  });
const run = (verb: string, line: string) => archive(verb, '--endpoints', member.url, ...line.split(' '));
const log = (line: string) => run('log', line);

beforeEach(async () => {
  member = await startSingle();
  client = patientClient({ endpoints: [member.url] });
  await put('namespaces/kube-system', '{}');
});
afterEach(async () => {
  client.close();
  await member.close();
});

test("an annotation stays hidden while its copy of a Secret's value is out of date", async () => {
  for (const [value, copy] of [
    ['plums', 'plums'],
    ['pears', 'plums'],
    ['pears', 'pears'],
  ] as const)
    await put('secrets/shop/login', {
      ...{ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'login', annotations: { copy } } },
      data: { word: btoa(value) },
    });
  const said = [await log('secret/login --diff'), await run('diff', 'secret/login --since 3 --until 4 -oyaml')];
  for (const { out } of said) {
    expect(out).toContain('word: (hidden, changed)');
    expect(out).not.toMatch(/plums|pears/);
  }
});

test.each(['--in shpo', 'widgte --in shop', 'a --in shop'])(
  'log %s does not pass for objects without changes',
  async (line) => {
    await putWidget({});
    expect((await log(line)).err).toContain('no such objects');
    expect((await log('widgets --in shop --what delete')).err).toBe('');
  },
);

test('a time that cannot narrow the list is not ignored silently', async () => {
  await putWidget({});
  expect((await log('widget/a --since 1s')).err).toContain('no times');
  expect((await log('widget/a --since 2')).err).toBe('');
});

test('a diff without times says why it has none', async () => {
  await putWidget({});
  expect((await log('widget/a --diff')).err).toMatch(/no times.*Lease.*minikube/);
});

test('there is no patch that tests a list with null, which the API server cannot compare', async () => {
  for (const first of [1, 2]) await putWidget({ spec: { list: [first, null] } });
  expect((await log('widget/a --diff')).out).toMatch(
    /takes back revision 4 and all later changes:\n.* --at 3 --for-replace \| kubectl/,
  );
});

test('a write of the status is not undone by replacing the object', async () => {
  for (const status of [1, 2]) await putWidget({ status });
  const { out } = await log('widget/a --with-status');
  expect(out).toContain('leave out --with-status');
  expect(out).not.toContain('kubectl');
});

test('the undo of an encrypted object needs the keys', async () => {
  for (const one of 'ab') await put('secrets/shop/login', `k8s:enc:aescbc:v1:one:${one.repeat(32)}`);
  const { out } = await log('secret/login --diff');
  expect(out).toMatch(/add --encryption-config with the API server's file\.\n$/);
  expect(out).not.toContain('kubectl');
});
