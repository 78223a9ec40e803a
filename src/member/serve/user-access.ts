/** Checks permissions by this member's state. While authentication is disabled, every client may do everything. */
import { etcdError } from '../../etcd/errors.ts';
import type { Caller } from '../../etcd/routes.ts';
import type { Key, KeyRange, KvOperation } from '../mvcc/types.ts';
import type { KeyValues } from '../state/kv.ts';
import { type Denial, denialOf } from '../state/users/denial.ts';
import type { UserIdentity } from '../state/users/user-identity.ts';

/**
 * All but `identify` throw an `EtcdError` if the user has no permission. `identify` throws one if the token is not
 * valid.
 */
export interface Access {
  /** Undefined while authentication is disabled, and for a client that names no user. */
  identify(caller: Caller): UserIdentity | undefined;
  expectRead(identity: UserIdentity | undefined, range: KeyRange): void;
  expectWrite(identity: UserIdentity | undefined, range: KeyRange): void;
  /** Any user may do it. */
  expectUser(identity: UserIdentity | undefined): void;
  /** For requests about members, maintenance and users. */
  expectRoot(identity: UserIdentity | undefined): void;
  /** For requests that concern every key of a lease. */
  expectLease(identity: UserIdentity | undefined, keys: Iterable<Key>, right: 'read' | 'write'): void;
  /** For everything that a request does, or may do. */
  expectOperation(identity: UserIdentity | undefined, operation: KvOperation): void;
  /** For the error of an entry: its permissions are checked when it is applied. */
  noteRefusal(error: unknown): void;
}

/** Tells which user a token belongs to, and as of which revision of the users. */
export interface Tokens {
  identityOf(token: string): UserIdentity | undefined;
}

export interface AccessOptions {
  readonly keyValues: Pick<KeyValues, 'users' | 'store'>;
  readonly tokens: Tokens;
  /** Clients need a certificate, so that its common name can be trusted. */
  readonly byCertificate: boolean;
  readonly onDenied?: (denial: Denial) => void;
}

export function createUserAccess({ keyValues, tokens, byCertificate, onDenied }: AccessOptions): Access {
  const noteRefusal = (error: unknown): void => {
    const denial = denialOf(error);
    if (denial !== undefined) onDenied?.(denial);
  };
  const noting = (check: () => void): void => {
    try {
      check();
    } catch (error) {
      noteRefusal(error);
      throw error;
    }
  };
  return {
    noteRefusal,
    identify(caller) {
      const { users } = keyValues;
      if (!users.isEnabled) return undefined;
      const { token } = caller;
      if (token !== undefined) {
        const identity = tokens.identityOf(bare(token));
        if (identity === undefined) throw etcdError('ETCD_AUTH_TOKEN');
        return identity;
      }
      const user = byCertificate ? caller.commonName : undefined;
      return user === undefined ? undefined : { user, revision: users.revision };
    },
    expectRead: (identity, range) => noting(() => keyValues.users.expectRead(identity, range)),
    expectWrite: (identity, range) => noting(() => keyValues.users.expectWrite(identity, range)),
    expectUser: (identity) => keyValues.users.expectUser(identity),
    expectRoot: (identity) => noting(() => keyValues.users.expectRoot(identity)),
    expectLease: (identity, keys, right) => noting(() => keyValues.users.expectLease(identity, keys, right)),
    expectOperation: (identity, operation) =>
      noting(() => keyValues.users.expectOperation(identity, operation, keyValues.store.leases)),
  };
}

/** Removes the word that HTTP puts before a token, and that clients of the JSON gateway send. */
export const bare = (token: string): string => token.replace(/^Bearer /, '');
