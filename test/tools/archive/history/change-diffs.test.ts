/** `log --diff`, and the times of a Kubernetes' Lease, with values that the tests write into a member. */
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { EtcdClient } from '../../../../src/etcd/client.ts';
import { findAuthor } from '../../../../src/tools/archive/history/change-author.ts';
import { outlineChanges } from '../../../../src/tools/archive/history/line-diff.ts';
import { formatUndoPatch } from '../../../../src/tools/archive/history/undo-patch.ts';
import { patientClient } from '../../../etcd/client.ts';
import { saveAs } from '../../../etcd/saved.ts';
import { type Single, startSingle } from '../../../etcd/single.ts';
import { newFolder } from '../../../setup/folder.ts';
import { archive } from '../run.ts';

const later = { isLast: false, isConverted: false };
let member: Single;
let client: EtcdClient;
const file = join(newFolder(), 'etcd.db');
const second = (number: number) => `2026-01-05T10:00:${String(number).padStart(2, '0')}Z`;

const put = (key: string, value: string | object) =>
  client.put({ key: Buffer.from(key), value: Buffer.from(typeof value === 'string' ? value : JSON.stringify(value)) });
const renew = (holderIdentity: string, at: number) =>
  put('/registry/leases/kube-system/kube-controller-manager', {
    ...{ apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: {} },
    spec: { holderIdentity, renewTime: second(at) },
  });
const widget = (name: string, size: number, status = 0) =>
  put(`/registry/shop.test/widgets/shop/${name}`, {
    apiVersion: 'shop.test/v1',
    kind: 'Widget',
    metadata: { name, uid: 'u' },
    spec: { size },
    status,
  });
const gadget = (name: string, at: number) =>
  put(`/registry/shop.test/gadgets/shop/${name}`, object({ x: 1 }, owning('maker', at, 'x')));

beforeAll(async () => {
  member = await startSingle();
  client = patientClient({ endpoints: [member.url] });
  await put('/registry/namespaces/kube-system', '{}'); // 2
  await renew('old_1', 0); // 3
  await widget('a', 1); // 4
  await renew('cp-2_1', 50); // 5
  await renew('cp-2_1', 10); // 6: its clock was set back
  await widget('a', 2); // 7
  await renew('cp-2_1', 12); // 8
  // The renewal of second 14 stalls, and this write passes it in second 25.
  await widget('a', 3); // 9
  await renew('cp-2_1', 14); // 10
  await renew('cp-2_1', 30); // 11
  await widget('a', 3, 1); // 12
  await put('/plain', 'one\ntwo\n'); // 13
  await put('/plain', 'one\n\x1b[2J\n'); // 14
  await widget('b', 1); // 15
  await client.deleteRange({ key: Buffer.from('/registry/shop.test/widgets/shop/b') }); // 16
  await widget('a', 3, 2); // 17
  await gadget('new', 31); // 18
  // A put-back writes an object with its old managedFields.
  await gadget('put-back', 1); // 19
  await saveAs('etcdctl', member.url, file);
});
afterAll(async () => {
  client.close();
  await member.close();
});

const list = async (...words: string[]) => JSON.parse((await archive('log', file, ...words, '-ojson')).out).changes;
const listRevisions = async (...words: string[]) =>
  (await list(...words)).map(({ revision }: { revision: number }) => revision);

test.each([
  ['widget/a --in shop', [4, 7, 9, 12, 17]],
  ['widget/a --in shop --diff', [4, 7, 9]],
  ['widget/a --with-status', [4, 7, 9, 12, 17]],
  ['widgets --what delete --diff', [16]],
  ['/plain', [13, 14]],
  [`widget/a --since ${second(14)}`, [9, 12, 17]],
  [`widget/a --until ${second(13)}`, [4, 7, 9]],
])('log %s lists %j', async (line, revisions) => {
  expect(await listRevisions(...line.split(' '))).toEqual(revisions);
});

test('a change is after the last renewal below it, as far as one clock has run forward', async () => {
  const times = (await list('widget/a', '--diff')).map(({ madeAfter, madeBy }: Record<string, string>) => [
    madeAfter,
    madeBy,
  ]);
  expect(times).toEqual([
    [undefined, second(12)],
    [second(10), second(14)],
    [second(12), second(30)],
  ]);
  expect((await archive('log', file)).err).toContain('times are by the clock of cp-2');
});

test.each([
  [13, 1],
  [20, 2],
  [30, 3],
])('--at second %d has no write that passed a stalled renewal', async (at, size) => {
  expect((await archive('get', file, 'widget/a', '--at', second(at), '-oyaml')).out).toContain(`size: ${size}`);
});

test('--at tells the time by which the Lease shows its revision', async () => {
  expect((await archive('get', file, 'widget/a', '--at', second(20))).err).toContain(
    `revision 8, which was reached by ${second(14)}`,
  );
});

test('an object that was put back is not put down to the program that had created it', async () => {
  const changes = await list('gadgets', '--diff');
  expect(changes.map(({ author }: { author?: string }) => author)).toEqual(['maker', undefined]);
});

test('a list that ends with a creation announces no commands that do not follow', async () => {
  const { out } = await archive('log', '--endpoints', member.url, 'gadget/new', '--diff');
  expect(out).toMatch(/created by maker\n.*\+ {2}x: 1\n$/s);
});

test('the list of one object ends with the patch for its last listed change', async () => {
  const { out, err } = await archive('log', file, 'widget/a', '--in=shop', '--since=8', '--diff');
  const patch =
    '[{"op":"test","path":"/metadata/uid","value":"u"},{"op":"test","path":"/spec/size","value":3},{"op":"replace","path":"/spec/size","value":2}]';
  expect(out).toBe(`after ${second(12)}  revision 9  changed
 spec:
-  size: 2
+  size: 3
To undo the change of revision 9:
  kubectl patch widgets.v1.shop.test/a -n shop --type json -p '${patch}'
`);
  expect(err).toContain('2 writes have changed only the status');
});

test('plain keys and deletions keep their commands', async () => {
  const { out } = await archive('log', file, '/plain', '--since=14', '--diff');
  expect(out).toMatch(
    /changed\n@@ -1,2 \+1,2 @@\n one\n-two\n\+\\x1b\[2J\n.*put-back .* \/plain --at 13 .* --mode Overwrite/s,
  );
  // A write of the status follows the deletion.
  expect((await archive('log', file, 'widgets', '--since=16', '--diff')).out).toMatch(
    /widgets\.shop\.test\/b in shop {2}deleted\n.*-spec:.*put-back .*\/b --in shop --at 15/is,
  );
});

test('a mistyped name is not taken for an object without changes', async () => {
  expect(await archive('log', file, 'widget/c', '--in=shop')).toMatchObject({
    status: 1,
    err: expect.stringContaining('has no widget/c'),
  });
});

test('an outline names the item of a list', () => {
  const lines = (image: string) => [
    'a: 1',
    'spec:',
    '  containers:',
    '  - args: []',
    '    name: other',
    '  - env: []',
    `    image: ${image}`,
    '    name: web',
    '  z: 1',
  ];
  expect(outlineChanges(lines('old'), lines('new'))).toEqual([
    ' spec:',
    '   containers:',
    '   - env: []',
    '-    image: old',
    '+    image: new',
    '     name: web',
  ]);
});

const owning = (manager: string, time: number, ...fields: string[]) => ({
  ...{ manager, operation: 'Update', time: second(time) },
  fieldsV1: { 'f:spec': Object.fromEntries(fields.map((field) => [`f:${field}`, {}])) },
});
const object = (spec: object, ...managedFields: object[]) => ({
  apiVersion: 'v1',
  kind: 'K',
  metadata: { managedFields },
  spec,
});

test.each([
  ['has a later time', [owning('a', 2, 'x'), owning('b', 1, 'y')], 'a'],
  ['gains the changed field in the same second', [owning('a', 1), owning('b', 1, 'x', 'y')], 'b'],
  ['is new, and has only an unchanged field', [owning('a', 1, 'x'), owning('c', 5, 'y')], undefined],
  ['has not changed', [owning('a', 1, 'x'), owning('b', 1, 'y')], undefined],
  ['is not the only one', [owning('a', 2), owning('b', 1, 'x', 'y')], undefined],
])('the author if an entry %s', (_, entries, author) => {
  const before = object({ x: 1, y: 1 }, owning('a', 1, 'x'), owning('b', 1, 'y'));
  expect(findAuthor(before, object({ x: 2, y: 1 }, ...entries))).toBe(author);
});

test.each([
  ['a long value', { data: { a: 'x'.repeat(5000) } }, [], 'too long'],
  ['an unknown field', { data: { a: 'x' } }, ['.spec#47'], 'cannot read'],
])('there is no patch for %s', (_, more, unknownFields, obstacle) => {
  const decoded = (fields: object) =>
    ({
      object: { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' }, ...fields },
      unknownFields,
      isKindKnown: true,
    }) as never;
  expect(
    formatUndoPatch({ resource: 'configmaps', name: 'a' }, { before: decoded({}), after: decoded(more) }, later),
  ).toEqual({ obstacle: expect.stringContaining(obstacle) });
});

test('a large integer is exact in a patch', () => {
  const decoded = (size: number | bigint) => ({
    object: { apiVersion: 'shop.test/v1', kind: 'Widget', metadata: { name: 'a' }, spec: { size } },
    unknownFields: [],
    isKindKnown: true,
  });
  const undo = (size: number | bigint) =>
    formatUndoPatch(
      { resource: 'shop.test/widgets', name: 'a' },
      {
        before: decoded(size),
        after: decoded(1),
      } as never,
      later,
    );
  expect(undo(9007199254740993n)).toMatchObject({ command: expect.stringContaining(':9007199254740993}') });
});
