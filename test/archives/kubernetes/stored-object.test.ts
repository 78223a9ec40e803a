import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { parse } from 'yaml';
import { cleanObject } from '../../../src/archives/kubernetes/clean-object.ts';
import { parseEncryptionConfig } from '../../../src/archives/kubernetes/encryption-config.ts';
import { formatYaml } from '../../../src/archives/kubernetes/object-yaml.ts';
import { type DecodedObject, decodeObject } from '../../../src/archives/kubernetes/stored-object.ts';
import { withoutOwners } from '../../../src/archives/kubernetes/without-owners.ts';
import { cborObject, encryptedObject, field, ownerField, protobufOfKind } from './kubernetes-values.ts';

const newField = field(99, Buffer.from('new'));
const widget = (metadata: object, spec: unknown = 1) => ({ apiVersion: 'a.b/v1', kind: 'W', metadata, spec });
const json = (object: object) => Buffer.from(`${JSON.stringify(object)}\n`);

test.each([
  ['other', Buffer.from('{"price":1}')],
  ['damaged', protobufOfKind('Pod', []).subarray(0, -1)],
  ['damaged', json(widget({ labels: 1 }))],
  ['damaged', Buffer.from(`{"apiVersion":"v1","kind":"W","metadata":{},"a":${'['.repeat(9000)}${']'.repeat(9000)}}`)],
  ['encrypted', encryptedObject],
])('a value that is no readable object is %s', (kind, value) => expect(decodeObject(value).kind).toBe(kind));

test('protobuf that is nested too deeply is damaged', () => {
  const crd = (levels: number) => {
    const schema = Array.from({ length: levels }).reduce<Buffer>((inner) => field(28, inner), Buffer.alloc(0));
    const head = field(
      1,
      field(1, Buffer.from('apiextensions.k8s.io/v1')),
      field(2, Buffer.from('CustomResourceDefinition')),
    );
    return Buffer.concat([
      Buffer.from('k8s\0'),
      head,
      field(2, field(1), field(2, field(7, field(4, field(1, schema))))),
    ]);
  };
  expect([50, 5000].map((levels) => decodeObject(crd(levels)).kind)).toEqual(['object', 'damaged']);
});

test.each([
  ['ConfigMap', 'unknown fields (#99)'],
  ['Future', 'only the metadata'],
])('a %s of a newer Kubernetes shows its metadata, and does not become a manifest', (kind, why) => {
  const stored = decodeObject(protobufOfKind(kind, [], newField), { modRevision: 7 }) as DecodedObject;
  expect(stored.object.metadata).toEqual({ name: 'app', resourceVersion: '7' });
  expect(() => cleanObject(stored)).toThrow(why);
});

test('cutting the owners out changes no other byte', () => {
  const owned = widget({ name: 'a', ownerReferences: [{ uid: 'b' }] });
  const values = [protobufOfKind('Secret', [ownerField, newField], newField), json(owned), cborObject(owned)];
  const plain = [
    protobufOfKind('Secret', [newField], newField),
    json(widget({ name: 'a' })),
    cborObject(widget({ name: 'a' })),
  ];
  expect([...values, encryptedObject].map(withoutOwners)).toEqual([...plain, encryptedObject]);
});

test('a value with a changed byte never makes the decoder throw', async () => {
  const values = fc.constantFrom(protobufOfKind('Pod', [ownerField]), cborObject(widget({ ownerReferences: [] })));
  const property = fc.property(values, fc.nat(), fc.nat(255), (value, at, byte) => {
    const changed = Buffer.from(value).fill(byte, at % value.length, (at % value.length) + 1);
    expect(decodeObject(withoutOwners(changed)).kind).toBe(decodeObject(changed).kind);
  });
  await fc.assert(property, { seed: 1, numRuns: 1000 });
});

test('any text is read back from its YAML', async () => {
  const text = fc.string({ unit: fc.constantFrom(...'on0x1_e.:-#"\'<~ \t\n\r\x85\u2028é') });
  const property = fc.property(fc.dictionary(text, text), (data) => {
    expect(parse(formatYaml(data), { version: '1.1' })).toEqual(data);
  });
  await fc.assert(property, { seed: 1, numRuns: 300 });
});

const secret = Buffer.alloc(32, 1);
const file = `kind: EncryptionConfiguration\nresources:\n- providers:\n  - identity: {}\n  - aescbc: {keys: [{name: 01, secret: ${secret.toString('base64')}}]}\n`;

test.each([
  ['YAML', Buffer.from(`---\n${file}`)],
  ['UTF-16', Buffer.from(`\ufeff${file.replaceAll('\n', '\r\n')}`, 'utf16le')],
  ['a Secret in JSON', json({ kind: 'Secret', data: { file: Buffer.from(file).toString('base64') } })],
])('an EncryptionConfiguration is read from %s', (_, bytes) => {
  expect(parseEncryptionConfig(bytes, 'f').keys).toEqual([{ provider: 'aescbc', name: '01', secret }]);
});

test.each([
  ['kind: Pod', 'f has no EncryptionConfiguration'],
  [file.replace(/secret: [^}]*/, 'secret: AAAA'), 'f has 3 bytes at resources[0].providers[1].aescbc.keys[0].secret'],
  [file.replace('}]}', '}'), /^f is not YAML: line \d .* bracket .*\. Use the file/],
])('a wrong EncryptionConfiguration is refused with the place: %#', (text, message) => {
  expect(() => parseEncryptionConfig(Buffer.from(text), 'f')).toThrow(message);
});
