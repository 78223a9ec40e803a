import { createHmac, generateKeyPairSync, type KeyObject } from 'node:crypto';
import { describe, expect, test } from '@jest/globals';
import { Jwt, type JwtMethod, type JwtOptions } from '../../../src/member/flags/jwt.ts';
import { openTokens, parseTokenOptions } from '../../../src/member/flags/token-options.ts';

const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 });
const ec = (namedCurve: string) => generateKeyPairSync('ec', { namedCurve });
const [p256, p384, p521] = [ec('P-256'), ec('P-384'), ec('P-521')];
const ed = generateKeyPairSync('ed25519');

const privatePem = (key: KeyObject): Uint8Array => Buffer.from(key.export({ type: 'pkcs8', format: 'pem' }));
const publicPem = (key: KeyObject): Uint8Array => Buffer.from(key.export({ type: 'spki', format: 'pem' }));

let now = 1_800_000_000_000;
const jwtOf = (method: JwtMethod, keys: Partial<JwtOptions>): Jwt =>
  new Jwt({ method, privateKey: undefined, publicKey: undefined, ttlSeconds: 60, now: () => now, ...keys });

const alice = { user: 'alice', revision: 7 };

describe('a signed token', () => {
  test.each([
    ['RS256', rsa],
    ['RS512', rsa],
    ['PS384', rsa],
    ['ES256', p256],
    ['ES384', p384],
    ['ES512', p521],
    ['EdDSA', ed],
  ] as const)('%s: proves the user’s name to anyone with the public key, until it expires', (method, pair) => {
    const member = jwtOf(method, { privateKey: privatePem(pair.privateKey), publicKey: publicPem(pair.publicKey) });
    const other = jwtOf(method, { publicKey: publicPem(pair.publicKey) });
    const token = member.issue(alice)!;
    expect(member.identityOf(token)).toEqual(alice);
    expect(other.identityOf(token)).toEqual(alice);
    expect(other.issue(alice)).toBeUndefined();
    const [head, claims, signature] = token.split('.') as [string, string, string];
    const forged = Buffer.from(JSON.stringify({ username: 'root', revision: 7 })).toString('base64url');
    for (const wrong of [
      `${head}.${forged}.${signature}`,
      `${head}.${claims}.`,
      `${head}.${claims}`,
      `${token}.x`,
      '',
      '.',
    ])
      expect([wrong, other.identityOf(wrong)]).toEqual([wrong, undefined]);
    now += 60_000;
    expect(other.identityOf(token)).toBeUndefined();
  });

  test('HS256: is signed with a secret that all members have', () => {
    const member = jwtOf('HS256', { privateKey: Buffer.from('one') });
    const token = member.issue(alice)!;
    expect(member.identityOf(token)).toEqual(alice);
    expect(jwtOf('HS256', { privateKey: Buffer.from('two') }).identityOf(token)).toBeUndefined();
  });

  test('with another algorithm than the members’ is refused, even when it is signed with the public key', () => {
    const key = publicPem(rsa.publicKey);
    const [none, hmac] = ['none', 'HS256'].map((alg) => Buffer.from(JSON.stringify({ alg })).toString('base64url'));
    const claims = Buffer.from(JSON.stringify({ username: 'root', revision: 7 })).toString('base64url');
    const signature = createHmac('sha256', key).update(`${hmac}.${claims}`).digest('base64url');
    const member = jwtOf('RS256', { publicKey: key });
    expect(member.identityOf(`${hmac}.${claims}.${signature}`)).toBeUndefined();
    expect(member.identityOf(`${none}.${claims}.`)).toBeUndefined();
  });

  test('keys that do not fit the algorithm are reported', () => {
    const privateKey = privatePem(rsa.privateKey);
    expect(() => jwtOf('RS256', {})).toThrow(/needs a key/);
    expect(() => jwtOf('HS256', {})).toThrow(/needs a secret/);
    expect(() => jwtOf('ES256', { privateKey })).toThrow(/takes no rsa key/);
    expect(() => jwtOf('ES256', { privateKey: privatePem(p384.privateKey) })).toThrow(/prime256v1/);
    const { publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
    expect(() => jwtOf('RS256', { privateKey, publicKey: publicPem(publicKey) })).toThrow(/does not belong/);
  });
});

describe('--auth-token', () => {
  test('is read as etcd reads it', () => {
    expect(parseTokenOptions('simple')).toEqual({ kind: 'simple' });
    expect(parseTokenOptions('')).toEqual({ kind: 'none' });
    const both = 'jwt,pub-key=/p,priv-key=/k,sign-method=RS256,ttl=1h30m';
    expect(parseTokenOptions(both)).toEqual({
      kind: 'jwt',
      method: 'RS256',
      publicKey: '/p',
      privateKey: '/k',
      ttl: 5400,
    });
    expect(parseTokenOptions('jwt,sign-method=ES256,priv-key=/k')).toMatchObject({ publicKey: undefined, ttl: 300 });
    expect(parseTokenOptions('jwt,sign-method=ES256,priv-key=/k,ttl=.5m')).toMatchObject({ ttl: 30 });
  });

  test.each([
    'jwt',
    'jwt,sign-method=none',
    'jwt,sign-method',
    'jwt,ttl=5x,sign-method=RS256',
    'jwt,a=1,a=2',
    'opaque',
  ])('%s is refused', (text) => {
    expect(() => parseTokenOptions(text)).toThrow(expect.objectContaining({ code: 'NODE_FLAG_INVALID' }));
  });

  test('keys that cannot be read or used are reported', () => {
    const options = parseTokenOptions('jwt,sign-method=RS256,priv-key=/nowhere/key.pem');
    expect(() => openTokens(options)).toThrow(/--auth-token: ENOENT.*\/nowhere\/key\.pem/);
    expect(() => openTokens(parseTokenOptions('jwt,sign-method=RS256'))).toThrow(/--auth-token: RS256 needs a key/);
  });
});
