/** Changes of users, as the log holds them. */
import type { Key } from '../../mvcc/types.ts';

export const permissionKinds = ['read', 'write', 'readWrite'] as const;

export interface Permission {
  readonly kind: (typeof permissionKinds)[number];
  readonly key: Key;
  /** As `range_end` of a request: empty for one key, one zero byte for all keys from `key` on. */
  readonly end: Key;
}

export type UsersChange =
  | { readonly type: 'enable' | 'disable' }
  /** `password`: its bcrypt hash. A user without one is identified by certificates only. */
  | { readonly type: 'addUser'; readonly name: string; readonly password?: string }
  | { readonly type: 'changePassword'; readonly name: string; readonly password: string }
  | { readonly type: 'deleteUser'; readonly name: string }
  | { readonly type: 'grantRole' | 'revokeRole'; readonly user: string; readonly role: string }
  | { readonly type: 'addRole' | 'deleteRole'; readonly role: string }
  | { readonly type: 'grantPermission'; readonly role: string; readonly permission: Permission }
  | { readonly type: 'revokePermission'; readonly role: string; readonly key: Key; readonly end: Key };

/** A client gave the right password, as of this revision of the users. */
export interface SignIn {
  readonly user: string;
  readonly revision: number;
  /** Drawn at random. Secret and index of the entry are the token. */
  readonly secret: string;
  /** When the entry was proposed, in milliseconds since 1970. A stored entry may lack it. */
  readonly at?: number;
  /**
   * If present, the entry makes no token. It says that these tokens were used, and were valid at this revision of the
   * users.
   */
  readonly used?: { readonly revision: number; readonly tokens: readonly TokenUse[] };
}

export type TokenUse = readonly [digest: string, user: string];
/** `usedAt`: in milliseconds since 1970. */
export type KeptToken = readonly [digest: string, user: string, usedAt: number];

/** A use is stored as a sign-in at a revision that never exists. */
export const useEntry = (used: NonNullable<SignIn['used']>, at: number): SignIn => ({
  user: '',
  revision: -1,
  secret: '',
  at,
  used,
});

type Fields = Readonly<Record<string, unknown>>;

const isText = (value: unknown): value is string => typeof value === 'string';

export function isPermission(value: unknown): value is Permission {
  const { kind, key, end } = (value ?? {}) as Fields;
  return (permissionKinds as readonly unknown[]).includes(kind) && isText(key) && isText(end);
}

export function isUsersChange(value: unknown): value is UsersChange {
  const { type, name, user, role, password, permission, key, end } = (value ?? {}) as Fields;
  switch (type) {
    case 'enable':
    case 'disable':
      return true;
    case 'addUser':
      return isText(name) && (password === undefined || isText(password));
    case 'changePassword':
      return isText(name) && isText(password);
    case 'deleteUser':
      return isText(name);
    case 'grantRole':
    case 'revokeRole':
      return isText(user) && isText(role);
    case 'addRole':
    case 'deleteRole':
      return isText(role);
    case 'grantPermission':
      return isText(role) && isPermission(permission);
    case 'revokePermission':
      return isText(role) && isText(key) && isText(end);
    default:
      return false;
  }
}

export function isSignIn(value: unknown): value is SignIn {
  const { user, revision, secret, at = 0, used } = (value ?? {}) as Fields;
  const isPlain = isText(user) && Number.isSafeInteger(revision) && isText(secret) && Number.isSafeInteger(at);
  return isPlain && (used === undefined || isUsed(used));
}

function isUsed(value: unknown): boolean {
  const { revision, tokens } = (value ?? {}) as Fields;
  return Number.isSafeInteger(revision) && Array.isArray(tokens) && tokens.every(isTokenUse);
}

const isTokenUse = (value: unknown): value is unknown[] => Array.isArray(value) && isText(value[0]) && isText(value[1]);

export const isKeptToken = (value: unknown): value is KeptToken => isTokenUse(value) && Number.isSafeInteger(value[2]);
