/** Finds the certificates, the user and the tokens with which to connect to members, in several Secrets or folders. */

import { bareText } from '../base/bare-text.ts';
import { decodeText } from '../base/saved-text.ts';
import type { Endpoint } from './engine.ts';
import type { ProductIdentity } from './products/product.ts';

const certificates = ['ca.crt', 'tls.crt', 'tls.key'] as const;
export const credentialKeys = [...certificates, 'username', 'password'] as const;
/** The same for Vault, Nomad and Consul. */
export const productKeys = [...certificates, 'token', 'role_id', 'secret_id'] as const;
export type CredentialKey = (typeof credentialKeys | typeof productKeys)[number];

/** The values that one Secret or folder has. */
export type Given = Readonly<Partial<Record<CredentialKey, Uint8Array>>>;
/** What endpoints have beside their address. */
export type Access = Pick<Endpoint, 'tls' | 'user'>;

/** The text without the line ending that editors and shells add. */
const textOf = (bytes: Uint8Array = new Uint8Array()) => decodeText(bytes).replace(/[\r\n]+$/, '');

export const has = (given: Given, key: CredentialKey): boolean => textOf(given[key]) !== '';

/**
 * The first that has all of `keys`. So a certificate and its key, or a user and its password, never come from different
 * Secrets.
 */
export const firstWith = <One extends Given>(all: readonly One[], ...keys: readonly CredentialKey[]): One | undefined =>
  all.find((given) => keys.every((key) => has(given, key)));

export function accessIn(all: readonly Given[], serverName: string | undefined): Access {
  const pair = firstWith(all, 'tls.crt', 'tls.key');
  const user = firstWith(all, 'username', 'password');
  const parts = {
    serverName,
    ca: firstWith(all, 'ca.crt')?.['ca.crt'],
    cert: pair?.['tls.crt'],
    key: pair?.['tls.key'],
  };
  const tls = Object.fromEntries(Object.entries(parts).filter(([, value]) => value !== undefined));
  return {
    tls: Object.keys(tls).length === 0 ? undefined : tls,
    user: user && { name: textOf(user.username), password: textOf(user.password) },
  };
}

/** The tokens and AppRoles, in their order. `path`: where Vault has mounted AppRoles. */
export function identitiesIn(all: readonly Given[], path = 'approle'): ProductIdentity[] {
  // A stored Secret may have UTF-16 without a byte order mark. No token has a zero byte.
  const bare = (bytes: Uint8Array | undefined) => bareText(textOf(bytes).replaceAll('\0', ''));
  return all.flatMap((given) => [
    ...(has(given, 'token') ? [{ token: bare(given.token) }] : []),
    ...(firstWith([given], 'role_id', 'secret_id')
      ? [{ path, roleId: bare(given.role_id), secretId: bare(given.secret_id) }]
      : []),
  ]);
}
