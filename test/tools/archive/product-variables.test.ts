/** What needs no server. The long test beside this one runs the variables with the products' own commands. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { parseArchiveCommand } from '../../../src/tools/archive/archive-flags.ts';
import { parseAddress, saveOfProduct } from '../../../src/tools/archive/product-save.ts';
import { findHelper, findToken } from '../../../src/tools/archive/product-token.ts';
import { Variables } from '../../../src/tools/archive/product-variables.ts';
import { newFolder } from '../../setup/folder.ts';

type Env = Record<string, string>;
const seeded = { seed: 45, numRuns: 300 };

test.each<[string, boolean, Env, string | undefined]>([
  ['bao prefers its own', true, { BAO_TOKEN: 'b', VAULT_TOKEN: 'v' }, 'b'],
  ['bao takes that of Vault', true, { BAO_ADDR: 'x', VAULT_TOKEN: 'v' }, 'v'],
  ['for bao, an empty one hides that of Vault', true, { BAO_TOKEN: '', VAULT_TOKEN: 'v' }, undefined],
  ['Vault prefers its own', false, { VAULT_ADDR: 'x', BAO_TOKEN: 'b', VAULT_TOKEN: 'v' }, 'v'],
  ['only OpenBao has an address', false, { BAO_ADDR: 'x', BAO_TOKEN: 'b', VAULT_TOKEN: 'v' }, 'b'],
  ['both commands have one address', false, { VAULT_ADDR: 'x', BAO_TOKEN: 'b' }, 'b'],
  ['each has its own address', false, { VAULT_ADDR: 'x', BAO_ADDR: 'y', BAO_TOKEN: 'b' }, undefined],
])('the token: %s', async (_, isOpenBao, env, token) => {
  expect((await findToken(new Variables('Vault', isOpenBao, env), undefined)).token).toBe(token);
});

test('only bao reads a token from TOKEN_PATH, and a client certificate from variables', async () => {
  const path = join(newFolder(), 'token');
  writeFileSync(path, 'kept');
  const env = { BAO_TOKEN_PATH: path, BAO_CLIENT_CERT_BYTES: '-----BEGIN C', BAO_CLIENT_KEY_BYTES: '-----BEGIN K' };
  const read = async (variables: Variables) => [
    (await findToken(variables, undefined)).token,
    (await variables.readCertificates())['tls.key']?.toString(),
  ];
  expect(await read(new Variables('Vault', true, env))).toEqual(['kept', '-----BEGIN K']);
  expect(await read(new Variables('Vault', false, env))).toEqual([undefined, undefined]);
});

test.each<[Env, string]>([
  [{}, 'no address of OpenBao: set BAO_ADDR or --endpoints'],
  [{ BAO_ADDR: 'ftp://ann:secret@bao.test' }, 'BAO_ADDR is "ftp://bao.test", which is not an address'],
  [{ BAO_ADDR: 'https://bao.test', VAULT_SRV_LOOKUP: 'true' }, 'VAULT_SRV_LOOKUP is not supported'],
  [{ BAO_ADDR: 'https://bao.test', BAO_PROXY_ADDR: 'socks5://proxy.test' }, 'BAO_PROXY_ADDR is not supported'],
  [{ BAO_ADDR: 'https://bao.test', https_proxy: 'socks5://proxy.test' }, 'https_proxy is not supported'],
  [{ BAO_ADDR: 'https://bao.test', BAO_HEADERS: '{"X-Vault-Token":"t"}' }, 'BAO_HEADERS must be JSON'],
  [{ BAO_ADDR: 'https://bao.test', BAO_HEADERS: '["a"]' }, 'BAO_HEADERS must be JSON'],
  [{ BAO_ADDR: 'https://bao.test', BAO_CACERT_BYTES: '/etc/ca.pem' }, 'BAO_CACERT_BYTES gives no certificate'],
])('%j is refused by name, before any request', async (env, words) => {
  const command = parseArchiveCommand(['save', '--engine=OpenBao', 'file']);
  if (command.verb !== 'save') throw new Error(command.verb);
  // The signal would end any request before it begins.
  await expect(saveOfProduct('Vault', command, env, { signal: AbortSignal.abort() }, async () => {})).rejects.toThrow(
    words,
  );
});

test.each([
  ['--engine=vault', 'Vault and OpenBao send no snapshot without an active server'],
  ['--endpoints=http://etcd.test:2379', '--stale is only for --engine Nomad and --engine Consul'],
])('--stale is refused with %s', (flag, words) => {
  expect(() => parseArchiveCommand(['save', '--stale', flag, 'file'])).toThrow(words);
});

const parse = (value: string) => parseAddress({ name: 'VAULT_ADDR', value }, new Variables('Vault', false, {}));

test('an address keeps host and path, and its password goes elsewhere', async () => {
  const path = fc
    .array(fc.stringMatching(/^[a-z]{1,5}$/), { maxLength: 3 })
    .map((all) => all.map((one) => `/${one}`).join(''));
  const host = fc.constantFrom('vault.test', 'vault.test:8200', '[::1]:8200');
  await fc.assert(
    fc.property(host, path, fc.string({ minLength: 1 }), fc.constantFrom('', '/'), (host, path, password, end) => {
      const typed = `https://ann:${encodeURIComponent(password)}@${host}${path}${end}`;
      expect(parse(typed)).toEqual({ urls: [`https://${host}${path}`], user: `ann:${password}` });
    }),
    seeded,
  );
  expect(parse('a.test:1, https://ann:x,y@b.test')).toEqual({
    urls: ['http://a.test:1', 'https://b.test'],
    user: 'ann:x,y',
  });
});

test('any text gives addresses, or a message that names the variable', async () => {
  await fc.assert(
    fc.property(fc.constantFrom('', 'https://', 'unix://'), fc.string(), (start, rest) => {
      let urls: readonly string[];
      try {
        ({ urls } = parse(start + rest));
      } catch (error) {
        return expect((error as Error).message).toMatch(/^VAULT_ADDR is /);
      }
      for (const url of urls) expect(new URL(url).protocol).toMatch(/^https?:$/);
    }),
    seeded,
  );
});

test('the token helper is found in HCL and JSON, and not in a comment', async () => {
  const comment = fc.constantFrom(
    '',
    '# token_helper = "/a"\n',
    '// token_helper = "/b"\n',
    '/* \ntoken_helper = "/c" */',
  );
  await fc.assert(
    fc.property(fc.string({ minLength: 1 }), comment, comment, (path, before, after) => {
      expect(findHelper(`${before}token_helper = ${JSON.stringify(path)}\n${after}`)).toBe(path);
      expect(findHelper(JSON.stringify({ token_helper: path }))).toBe(path);
      expect(findHelper(before + after)).toBeUndefined();
    }),
    seeded,
  );
});
