import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { openStorePlace, parseSavedKeys } from '../../../src/tools/archive/store-file.ts';
import { closeStandIns, serveUploads } from '../../archives/stores/s3/s3-stand-in.ts';
import { newFolder } from '../../setup/folder.ts';
import { freePort } from '../../setup/ports.ts';

let folder: string;
beforeAll(async () => {
  folder = newFolder();
});

afterAll(closeStandIns);

test('a store that names no Secret uses none, not even one without a name', async () => {
  const manifest = join(folder, 'store.yaml');
  const objects = [
    { kind: 'RaftSnapshotStore', metadata: { name: 's' }, spec: { s3: { bucket: 'snapshots' } } },
    { kind: 'Secret', metadata: { generateName: 'token-' }, stringData: { token: 'x' } },
  ];
  await writeFile(manifest, objects.map((object) => JSON.stringify(object)).join('\n---\n'));
  const { store } = await openStorePlace({ manifest, mount: undefined }, {});
  expect(store.location).toBe('s3://snapshots');
  store.close();
});

const typed = `# our archives
apiVersion: raftsman.dev/v1alpha1
kind: RaftSnapshotStore
metadata:
  name: archives
spec:
  s3:
    bucket: snapshots
`;
const json = JSON.stringify({
  kind: 'RaftSnapshotStore',
  metadata: { name: 'a' },
  spec: { s3: { bucket: 'snapshots' } },
});
const withSecret = (data: string) =>
  `${typed}    credentialsSecret: {name: s3}\n---\nkind: Secret\nmetadata: {name: s3}\n${data}\n`;
const marked = (text: string) => Buffer.from(`\ufeff${text}`, 'utf16le');

test.each([
  [typed.replaceAll(/^ +/gm, (spaces) => '\u00a0'.repeat(spaces.length)), 'line 5 has a no-break space'],
  [typed.replace('bucket: ', 'bucket:\u00a0'), 'line 8 has a no-break space'],
  [`\`\`\`yaml\n${typed}\`\`\`\n`, 'line 1 is a code fence'],
  [`${typed}\`\`\`\n`.replaceAll('\n', '\r\n'), 'line 9 is a code fence'],
  ['kind: Secret\n---\nkind: Secret\n', "Add the store's manifest"],
])('a file that was pasted or saved as %j gets a message that names the cause', async (contents, words) => {
  const manifest = join(folder, 'pasted.yaml');
  await writeFile(manifest, contents);
  await expect(openStorePlace({ manifest, mount: undefined }, {})).rejects.toThrow(words);
});

test.each<[string, string | Buffer]>([
  ['with a no-break space in a comment', `# our\u00a0archives\n${typed}`],
  ['with both faults of pasting in a block of text', `${typed}---\nnote: |\n  \`\`\`\n  \u00a0a\n`],
  ['with the line ends of Windows', typed.replaceAll('\n', '\r\n')],
  ['with a byte order mark', `\ufeff${typed}`],
  ['in UTF-16', marked(typed)],
  ['in UTF-16, big-endian', marked(typed).swap16()],
  ['in UTF-16, with the line ends of Windows', marked(typed.replaceAll('\n', '\r\n'))],
  ['with bare carriage returns', typed.replaceAll('\n', '\r')],
  [
    'with a field twice, of which kubectl applies the last',
    `${typed.replace('snapshots', 'old')}    bucket: snapshots\n`,
  ],
  ['with yes, and a field without a value', `${typed}    forcePathStyle: yes\n    prefix:\n`],
  ['with a merge', `base: &base {bucket: snapshots}\n${typed.replace('bucket: snapshots', '<<: *base')}`],
  ['as JSON', json],
  ['as JSON of several lines', JSON.stringify(JSON.parse(json), null, 2)],
  ['between others', `kind: Namespace\n---\n---\n${typed}---\nkind: Secret\n...\n`],
  ['in a List', `{"kind": "List", "items": [{"kind": "Secret"}, ${json}]}`],
  ['without an end of the last line', typed.trimEnd()],
])('a store is found in a file %s', async (_, contents) => {
  const manifest = join(folder, 'typed.yaml');
  await writeFile(manifest, contents);
  const { store } = await openStorePlace({ manifest, mount: undefined }, {});
  expect(store.location).toBe('s3://snapshots');
  store.close();
});

test.each<[string, string | Buffer, string]>([
  ['empty', '', 'holds no object'],
  ['white space', '\n  \n', 'holds no object'],
  ['a comment', '# to do\n', 'holds no object'],
  ['in UTF-16 and empty', marked(''), 'holds no object'],
  ['another kind', 'kind: RaftCluster\n', 'has no RaftSnapshotStore, but RaftCluster'],
  ['another case', typed.replace('RaftSnap', 'raftsnap'), 'has no RaftSnapshotStore, but raftsnapshotStore'],
  ['a list of nothing', '{"kind": "List"}', 'holds no object'],
  ['plain text', 'bucket snapshots', 'holds no object'],
  ['an alias of nothing', typed.replace('snapshots', '*bucket'), 'line 8 has an alias without an anchor'],
  ['a template', typed.replace('snapshots', '{{ .Values.bucket }}'), 'line 8 has brackets where a name belongs'],
  ['a list for a name', typed.replace('snapshots', '[a]'), 'spec.s3.bucket must be string'],
  ['a Secret by its name alone', `${typed}    credentialsSecret: s3\n`, 'spec.s3.credentialsSecret must be an object'],
  [
    'a Secret with a list',
    withSecret('stringData: {AWS_ACCESS_KEY_ID: [12]}'),
    'AWS_ACCESS_KEY_ID is not text: put it into',
  ],
  [
    'a Secret with text in data',
    withSecret('data: {AWS_ACCESS_KEY_ID: my-id}'),
    'is not Base64: put text as it is into',
  ],
  ['a Secret without the key', withSecret('data: {id: aWQ=}'), 'the Secret "s3" has no AWS_ACCESS_KEY_ID'],
  ['a tab', typed.replace('    bucket', '\tbucket'), 'line 8'],
  ['no spec', typed.split('spec:')[0]!, 'spec must be an object'],
  ['a typing error', typed.replace('bucket', 'buckets'), 'spec.s3.buckets is not a field: use bucket'],
  ['two places', `${typed}  volume: {claimName: a}\n`, 'spec must have exactly one of'],
])('a file without a valid store, such as %s, is refused with its name', async (_, contents, words) => {
  const manifest = join(folder, 'typed.yaml');
  await writeFile(manifest, contents);
  const refused = openStorePlace({ manifest, mount: undefined }, {});
  await expect(refused).rejects.toMatchObject({ code: expect.stringMatching(/^STORE_(SPEC_INVALID|ACCESS_DENIED)$/) });
  await expect(refused).rejects.toThrow(manifest);
  await expect(refused).rejects.toThrow(words);
});

test.each([
  ['alone', (objects: string[]) => objects.join('\n---\n')],
  ['in a List', (objects: string[]) => `{kind: List, items: [${objects.join(', ')}]}`],
])('names, dates and keys that look like numbers stay as written, in objects %s', async (_, save) => {
  const { endpoint, seen } = await serveUploads();
  const manifest = join(folder, 'numbers.yaml');
  const s3 = `{bucket: 1e3, prefix: 2027-01-09, endpoint: "${endpoint}", forcePathStyle: on, credentialsSecret: {name: no}}`;
  const objects = [
    `{kind: RaftSnapshotStore, spec: {s3: ${s3}}}`,
    '{kind: Secret, metadata: {name: no}, stringData: {AWS_ACCESS_KEY_ID: 0123, AWS_SECRET_ACCESS_KEY: 1.0}}',
  ];
  await writeFile(manifest, save(objects));
  const { store } = await openStorePlace({ manifest, mount: undefined }, {});
  await store.check().finally(() => store.close());
  expect(store.location).toMatch('s3://1e3/2027-01-09');
  expect(JSON.stringify(seen[0])).toContain('Credential=0123/');
});

test('a Secret that the file lacks is reported before credentials are looked for elsewhere', async () => {
  const manifest = join(folder, 'typed.yaml');
  await writeFile(manifest, `${typed}    credentialsSecret: {name: s3}\n`);
  const notes: string[] = [];
  (await openStorePlace({ manifest, mount: undefined }, {}, (text) => notes.push(text))).store.close();
  expect(notes).toEqual([expect.stringContaining(`${manifest} names Secret "s3", but does not include it`)]);
});

test('a manifest of keys without a Secret is refused with what it has', () => {
  expect(() => parseSavedKeys('f', Buffer.from('kind: secret'))).toThrow('f has no Secret, but secret');
});

test('a folder in place of the file is refused with its name', async () => {
  await expect(openStorePlace({ manifest: folder, mount: undefined }, {})).rejects.toThrow(`${folder} is a folder`);
});

test('a private CA is read from the same file, and a damaged one is reported before any request', async () => {
  const manifest = join(folder, 'ca.yaml');
  const endpoint = `https://127.0.0.1:${await freePort()}`;
  const s3 = { bucket: 'b', endpoint, forcePathStyle: true, ca: { configMap: { name: 'company' } } };
  const objects = [
    { kind: 'RaftSnapshotStore', metadata: { name: 's', namespace: 'a' }, spec: { s3 } },
    { kind: 'ConfigMap', metadata: { name: 'company', namespace: 'b' }, data: { 'ca.crt': 'of another namespace' } },
    { kind: 'ConfigMap', metadata: { name: 'company', namespace: 'a' }, data: { 'ca.crt': 'no certificate' } },
  ];
  const environment = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'key' };
  const check = async (count: number) => {
    await writeFile(
      manifest,
      objects
        .slice(0, count)
        .map((object) => JSON.stringify(object))
        .join('\n---\n'),
    );
    const { store } = await openStorePlace({ manifest, mount: undefined }, environment);
    await store.check().finally(() => store.close());
  };
  await expect(check(3)).rejects.toThrow('spec.s3.ca: ConfigMap company, key ca.crt, holds no certificate');
  // The file may leave the ConfigMap out, since this machine may trust the CA anyway.
  await expect(check(2)).rejects.toThrow(`No server listens at ${endpoint}`);
});
