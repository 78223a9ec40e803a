import { expect, test } from '@jest/globals';
import type { KubeClient } from '../../../../src/kube/contract.ts';
import { findLackOfKey } from '../../../../src/operator/backups/store/encryption-keys.ts';
import { meta, storeOf } from '../../resources/objects.ts';

const good = Buffer.alloc(32, 7).toString('base64');
const encoded = (text: string) => Buffer.from(text).toString('base64');
/** The contents of a Secret. A key whose name begins with "bad" is a password. */
const data = (...ids: readonly string[]) =>
  Object.fromEntries(ids.map((id) => [id, id.startsWith('bad') ? encoded('correct horse') : encoded(good)]));

test.each([
  ['the only one', {}, ['a'], undefined],
  ['the named one', { keyId: 'b' }, ['a', 'b'], undefined],
  ['no Secret', {}, undefined, 'spec.encryption.secretName: Secret "keys" does not exist'],
  ['an empty Secret', {}, [], 'spec.encryption.secretName: Secret "keys" has no key in it'],
  ['none of that id', { keyId: 'c' }, ['a', 'b'], 'Secret "keys" has no key c: add it, or name one of a, b'],
  ['a malformed one', {}, ['bad'], 'spec.encryption: "bad" in Secret "keys" is not a key'],
  ['a malformed one beside a good one', { keyId: 'bad-2' }, ['a', 'bad-2'], '"bad-2" in Secret "keys" is not a key'],
  ['several without a choice', {}, ['a', 'b'], 'spec.encryption.keyId: Secret "keys" has several keys, a, b'],
])(
  'the key for new archives is checked before one is taken: %s',
  async (_, { keyId }: { keyId?: string }, ids, words) => {
    const secret = ids && { metadata: meta('keys'), data: data(...ids) };
    const client = { find: async () => secret } as unknown as KubeClient;
    const store = storeOf('s', null, { volume: { claimName: 'c' }, encryption: { secretName: 'keys', keyId } });
    const found = await findLackOfKey(client, store, async () => false, new AbortController().signal);
    if (words === undefined) expect(found).toBeUndefined();
    else expect(found).toMatchObject({ code: 'STORE_KEY_ABSENT', message: expect.stringContaining(words) });
  },
);

test.each([false, true])('the saved Secrets come before a new key. With an earlier cluster: %s', async (had) => {
  const client = { find: async () => undefined } as unknown as KubeClient;
  const store = storeOf('s', null, { volume: { claimName: 'c' }, encryption: { secretName: 'keys' } });
  const { message } = (await findLackOfKey(client, store, async () => had, new AbortController().signal))!;
  expect(message.match(/save-secrets|openssl/g)).toEqual(had ? ['save-secrets'] : ['save-secrets', 'openssl']);
});
