import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { KubeObject } from '../../../../src/kube/objects.ts';
import { withoutPasswords, withoutSecrets } from '../../../../src/tools/plugin/inspect/bundle-secrets.ts';

const cleaned = (spec: object) => (withoutSecrets([{ spec } as unknown as KubeObject])[0] as { spec: unknown }).spec;

test.each([
  ['--prometheus=https://me:secret@host/a@b', '--prometheus=https://(removed)@host/a@b'],
  ["at http://me:p@ss'word@host:9090 now", 'at http://(removed)@host:9090 now'],
  ['http://me:a"b@host', 'http://(removed)@host'],
  ['s3://AKIA:ab/cd+ef@bucket/x', 's3://(removed)@bucket/x'],
  [`https://${'t'.repeat(2_000)}@host`, 'https://(removed)@host'],
  ['{"url":"http://me:a\\"@b@host","by":"a@b"}', '{"url":"http://(removed)@host","by":"a@b"}'],
  ['GET /a?sv=1&sig=ab%2F&se=2', 'GET /a?sv=1&sig=(removed)&se=2'],
  ['/a?X-Amz-Credential=AK&X-Amz-Signature=0f', '/a?X-Amz-Credential=(removed)&X-Amz-Signature=(removed)'],
  ['VAULT_TOKEN=hvs.1 --db-password="a b" next', 'VAULT_TOKEN=(removed) --db-password=(removed) next'],
  ['{"secretAccessKey":"a\\"b","n":1}', '{"secretAccessKey":"(removed)","n":1}'],
  ['a: 1\n  password: a b\n', 'a: 1\n  password: (removed)\n'],
  ['"Authorization":"Bearer ey.J-x"', '"Authorization":"Bearer (removed)"'],
  ['-----BEGIN EC PRIVATE KEY-----\nMHc=\n-----END EC', '-----BEGIN EC PRIVATE KEY-----(removed)-----END EC'],
])('a text loses its password: %#', (text, left) => {
  expect(withoutPasswords(text)).toBe(left);
});

test.each([
  '{"url":"http://host:2379","by":"ann@example.com"}',
  'https://etcd:2379/health failed for ann@example.com',
  'docker://registry:5000/etcd@sha256:0a',
  'http://[fd00::1]:2379/a@b',
  'the token has expired, and --token-file=/a/token is missing',
])('a text without one stays: %s', (text) => {
  expect(withoutPasswords(text)).toBe(text);
});

test('the password of an address in an argument goes whole, whatever characters it has', async () => {
  const unit = fc.constantFrom(...'@\'"/\\:?#% ,}\nä1a');
  const property = fc.property(fc.string({ unit }), fc.constantFrom('https://', ''), (password, scheme) => {
    expect(cleaned({ args: [`--prometheus=${scheme}me:${password}@host:9090/p`] })).toEqual({
      args: [`--prometheus=${scheme}(removed)@host:9090/p`],
    });
  });
  await fc.assert(property, { seed: 1 });
});

test('an object loses secret flags, headers and fields, also in a manifest that an annotation repeats', () => {
  const env = (value: string) => JSON.stringify({ env: [{ name: 'A', value }] });
  expect(
    cleaned({
      args: ['--root-password=a b', '--token', 't', '--name', 'n'],
      httpHeaders: [{ name: 'X-Key', value: 'k' }],
      annotations: { 'acme.com/api-key': 'k', 'acme.com/pod': env('v'), 'objectset.rio.cattle.io/applied': 'H4sI' },
    }),
  ).toEqual({
    args: ['--root-password=(removed)', '--token', '(removed)', '--name', 'n'],
    httpHeaders: [{ name: 'X-Key', value: '(removed)' }],
    annotations: { 'acme.com/api-key': '(removed)', 'acme.com/pod': env('(removed)') },
  });
});

test('an object keeps what only says where a secret is', () => {
  const spec = {
    secretName: 'keys',
    sessionTokenKey: 'TOKEN',
    automountServiceAccountToken: false,
    image: 'registry:5000/etcd@sha256:0a',
    args: ['--token-file=/a', '--initial-cluster=a=https://a:2380,b=https://b:2380'],
    env: [{ name: 'PASSWORD', valueFrom: { secretKeyRef: { name: 'keys', key: 'password' } } }],
  };
  expect(cleaned(spec)).toEqual(spec);
});
