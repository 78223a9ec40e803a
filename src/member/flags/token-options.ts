/** `--auth-token`: which tokens members give to users who sign in. */
import { readFileSync } from 'node:fs';
import { duration } from './flag-values.ts';
import { Jwt, type JwtMethod, jwtMethods } from './jwt.ts';
import { wrongFlag } from './node-error.ts';

export type TokenOptions =
  | { readonly kind: 'simple' }
  /** No user can sign in with a password. */
  | { readonly kind: 'none' }
  | {
      readonly kind: 'jwt';
      readonly method: JwtMethod;
      /** Files. */
      readonly publicKey: string | undefined;
      readonly privateKey: string | undefined;
      /** Seconds. */
      readonly ttl: number;
    };

export type TokenKind = { readonly kind: 'simple' | 'none' } | { readonly kind: 'jwt'; readonly jwt: Jwt };

const wrong = (message: string): Error => wrongFlag('auth-token', message);

/** Throws `NODE_FLAG_INVALID` for a value with which etcd does not start. */
export function parseTokenOptions(text: string): TokenOptions {
  const [kind, ...rest] = text.split(',');
  const settings = new Map<string, string>();
  for (const setting of rest) {
    const [name, value, ...more] = setting.split('=');
    if (name === undefined || value === undefined || more.length > 0 || settings.has(name))
      throw wrong(`"${setting}" is not one NAME=VALUE, given once`);
    settings.set(name, value);
  }
  if (kind === 'simple') return { kind };
  if (kind === '') return { kind: 'none' };
  if (kind !== 'jwt') throw wrong(`"${kind}" is neither simple nor jwt`);
  const method = settings.get('sign-method');
  if (!isMethod(method)) throw wrong(`sign-method must be one of ${jwtMethods.join(', ')}`);
  return {
    kind,
    method,
    publicKey: settings.get('pub-key') || undefined,
    privateKey: settings.get('priv-key') || undefined,
    ttl: duration('auth-token', settings.get('ttl') || '5m') / 1000,
  };
}

/** Reads the keys. Throws `NODE_FLAG_INVALID` if they cannot be used. */
export function openTokens(options: TokenOptions): TokenKind {
  if (options.kind !== 'jwt') return options;
  const { kind, method, publicKey, privateKey, ttl: ttlSeconds } = options;
  const read = (file: string | undefined) => (file === undefined ? undefined : readFileSync(file));
  try {
    const keys = { publicKey: read(publicKey), privateKey: read(privateKey) };
    return { kind, jwt: new Jwt({ ...keys, method, ttlSeconds, now: Date.now }) };
  } catch (error) {
    throw wrong((error as Error).message);
  }
}

const isMethod = (name: string | undefined): name is JwtMethod => (jwtMethods as readonly unknown[]).includes(name);
