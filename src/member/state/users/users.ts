/** Users, their roles, and what these permit: part of the replicated state, with etcd's rules. */
import { etcdError } from '../../../etcd/errors.ts';
import type { SnapshotMetadata } from '../../../etcd/maintenance-stream.ts';
import type { Lease } from '../../mvcc/leases.ts';
import { type Key, type KeyRange, type KvOperation, type LeaseId, noLease } from '../../mvcc/types.ts';
import { denied } from './denial.ts';
import { KeyRanges } from './key-ranges.ts';
import { isPermission, type Permission, type SignIn, type UsersChange } from './user-changes.ts';
import type { UserIdentity } from './user-identity.ts';

/** The name of the user and of the role that may do everything. */
export const root = 'root';

/** Names that fit into the head of a snapshot's stream: short, in ASCII, and not too many. */
const isPlain = /^[\x20-\x7e]{1,64}$/;
const MAX_NAMED = 16;

interface User {
  /** Its bcrypt hash; undefined: the user is identified by certificates only. */
  readonly password: string | undefined;
  /** In the order of their names. */
  readonly roles: readonly string[];
}

interface Rights {
  readonly read: KeyRanges;
  readonly write: KeyRanges;
}

interface LeasesView {
  get(id: LeaseId): Lease | undefined;
}

export type UsersView = Omit<Users, 'change' | 'resetRootPassword'>;

export class Users {
  #isEnabled = false;
  #revision = 1;
  readonly #users = new Map<string, User>();
  /** Permissions in the order of their keys. */
  readonly #roles = new Map<string, readonly Permission[]>();
  /** Worked out when they are first needed after a change. */
  readonly #rights = new Map<string, Rights>();

  /** Authentication is enabled: every client must be a user. */
  get isEnabled(): boolean {
    return this.#isEnabled;
  }

  /** Counts changes. */
  get revision(): number {
    return this.#revision;
  }

  get users(): string[] {
    return [...this.#users.keys()].sort(byBytes);
  }

  get roles(): string[] {
    return [...this.#roles.keys()].sort(byBytes);
  }

  has(name: string): boolean {
    return this.#users.has(name);
  }

  userOf(name: string): User {
    const user = this.#users.get(name);
    if (user === undefined) throw etcdError('ETCD_USER_NOT_FOUND');
    return user;
  }

  permissionsOf(role: string): readonly Permission[] {
    const permissions = this.#roles.get(role);
    if (permissions === undefined) throw etcdError('ETCD_ROLE_NOT_FOUND');
    return permissions;
  }

  hasRole(user: string, role: string): boolean {
    return this.#users.get(user)?.roles.includes(role) ?? false;
  }

  /** Throws an `EtcdError` for what etcd refuses, and then changes nothing. */
  change(change: UsersChange): void {
    if (!this.#perform(change)) return;
    this.#revision++;
    this.#rights.clear();
  }

  /**
   * For restored data, before a member runs on them. Unlike a client's change, it also gives root its first password.
   */
  resetRootPassword(hash: string): void {
    if (this.has(root)) this.#users.set(root, { ...this.userOf(root), password: hash });
  }

  /** Returns whether the change makes a new revision. */
  #perform(change: UsersChange): boolean {
    switch (change.type) {
      case 'enable':
        this.#enable();
        return false;
      case 'disable': {
        const wasEnabled = this.#isEnabled;
        this.#isEnabled = false;
        return wasEnabled;
      }
      case 'addUser':
        if (change.name === '') throw etcdError('ETCD_USER_EMPTY');
        if (this.#users.has(change.name)) throw etcdError('ETCD_USER_EXISTS');
        this.#users.set(change.name, { password: change.password, roles: [] });
        return true;
      case 'changePassword': {
        const { password, roles } = this.userOf(change.name);
        this.#users.set(change.name, { password: password === undefined ? undefined : change.password, roles });
        return true;
      }
      case 'deleteUser':
        this.#expectDispensable(change.name);
        this.userOf(change.name);
        return this.#users.delete(change.name);
      case 'grantRole': {
        const { password, roles } = this.userOf(change.user);
        if (change.role !== root) this.permissionsOf(change.role);
        if (roles.includes(change.role)) return false;
        this.#users.set(change.user, { password, roles: [...roles, change.role].sort(byBytes) });
        return true;
      }
      case 'revokeRole':
        if (change.user === root) this.#expectDispensable(change.role);
        this.userOf(change.user);
        if (!this.hasRole(change.user, change.role)) throw etcdError('ETCD_ROLE_NOT_GRANTED');
        this.#take(change.user, change.role);
        return true;
      case 'addRole':
        if (change.role === '') throw etcdError('ETCD_ROLE_EMPTY');
        if (this.#roles.has(change.role)) throw etcdError('ETCD_ROLE_EXISTS');
        this.#roles.set(change.role, []);
        return true;
      case 'deleteRole':
        this.#expectDispensable(change.role);
        this.permissionsOf(change.role);
        this.#roles.delete(change.role);
        for (const user of this.#users.keys()) this.#take(user, change.role);
        return true;
      case 'grantPermission':
        this.#grant(change.role, change.permission);
        return true;
      case 'revokePermission': {
        const permissions = this.permissionsOf(change.role);
        const rest = permissions.filter((permission) => !isFor(permission, change));
        if (rest.length === permissions.length) throw etcdError('ETCD_PERMISSION_NOT_GRANTED');
        this.#roles.set(change.role, rest);
        return true;
      }
    }
  }

  #enable(): void {
    if (this.#isEnabled) return;
    if (!this.#users.has(root)) throw etcdError('ETCD_NO_ROOT_USER');
    if (!this.hasRole(root, root)) throw etcdError('ETCD_NO_ROOT_ROLE');
    this.#isEnabled = true;
  }

  /** While authentication is enabled, `root` must stay, so that a user can disable it again. */
  #expectDispensable(name: string): void {
    if (this.#isEnabled && name === root) throw etcdError('ETCD_AUTH_MANAGEMENT');
  }

  #take(name: string, role: string): void {
    const { password, roles } = this.userOf(name);
    if (roles.includes(role)) this.#users.set(name, { password, roles: roles.filter((other) => other !== role) });
  }

  /**
   * Replaces the permission for the same range. etcd looks only at the first one for the key, and may leave the old one
   * in force.
   */
  #grant(role: string, permission: Permission): void {
    const { key, end } = permission;
    if (key === '' || (end !== '' && end !== '\0' && key >= end)) throw etcdError('ETCD_AUTH_MANAGEMENT');
    const permissions = this.permissionsOf(role);
    const known = permissions.findIndex((other) => isFor(other, permission));
    if (known >= 0) this.#roles.set(role, permissions.with(known, permission));
    else
      this.#roles.set(
        role,
        [...permissions, permission].sort((a, b) => (a.key === b.key ? 0 : a.key < b.key ? -1 : 1)),
      );
  }

  /**
   * This and the following methods throw an `EtcdError` if the user has no permission. While authentication is
   * disabled, every client may do everything.
   */
  expectUser(identity: UserIdentity | undefined): void {
    if (this.#isEnabled && identity === undefined) throw etcdError('ETCD_USER_EMPTY');
  }

  /**
   * For requests about members, maintenance and users. As in etcd, only the name counts, not the revision: so root can
   * send several of them in a row.
   */
  expectRoot(identity: UserIdentity | undefined): void {
    if (!this.#isEnabled) return;
    if (identity === undefined || identity.user === '') throw etcdError('ETCD_USER_EMPTY');
    if (!this.userOf(identity.user).roles.includes(root)) throw denied({ user: identity.user, needs: 'root' });
  }

  expectRead(identity: UserIdentity | undefined, range: KeyRange): void {
    this.#expect(identity, 'read', range);
  }

  expectWrite(identity: UserIdentity | undefined, range: KeyRange): void {
    this.#expect(identity, 'write', range);
  }

  /** For requests that concern every key of a lease. */
  expectLease(identity: UserIdentity | undefined, keys: Iterable<Key>, right: 'read' | 'write'): void {
    this.expectUser(identity);
    if (!this.#isEnabled || this.hasRole(identity!.user, root)) return;
    for (const key of keys) this.#expect(identity, right, { kind: 'one', key });
  }

  /** Checks everything that a request does or may do: for a transaction, both branches. */
  expectOperation(identity: UserIdentity | undefined, operation: KvOperation, leases: LeasesView): void {
    if (!this.#isEnabled) return;
    switch (operation.kind) {
      case 'range':
        this.expectRead(identity, operation.range);
        break;
      case 'put': {
        const { key, lease, previous } = operation;
        this.expectWrite(identity, { kind: 'one', key });
        // A user who may not revoke a lease may not attach keys to it either.
        this.expectLease(identity, keysOn(leases, lease), 'write');
        if (previous) this.expectRead(identity, { kind: 'one', key });
        break;
      }
      case 'delete':
        this.expectWrite(identity, operation.range);
        if (operation.previous) this.expectRead(identity, operation.range);
        break;
      case 'txn':
        for (const { range } of operation.compare) this.expectRead(identity, range);
        for (const other of [...operation.success, ...operation.failure]) this.expectOperation(identity, other, leases);
        break;
    }
  }

  /** Refuses a password that was checked at an older revision: it may have been changed since. */
  expectSignIn({ revision }: Pick<SignIn, 'revision'>): void {
    if (!this.#isEnabled) throw etcdError('ETCD_AUTH_NOT_ENABLED');
    if (revision !== this.#revision) throw etcdError('ETCD_AUTH_OLD_REVISION');
  }

  #expect(identity: UserIdentity | undefined, right: 'read' | 'write', range: KeyRange): void {
    if (!this.#isEnabled) return;
    if (identity === undefined) throw etcdError('ETCD_USER_EMPTY');
    if (identity.revision !== this.#revision) throw etcdError('ETCD_AUTH_OLD_REVISION');
    if (this.hasRole(identity.user, root)) return;
    if (!this.#rightsOf(identity.user)[right].covers(range)) throw denied({ user: identity.user, needs: right, range });
  }

  #rightsOf(name: string): Rights {
    const known = this.#rights.get(name);
    if (known !== undefined) return known;
    const roles = this.#users.get(name)?.roles ?? [];
    const permissions = roles.flatMap((role) => this.#roles.get(role) ?? []);
    const rangesFor = (right: Permission['kind']): KeyRanges =>
      new KeyRanges(permissions.filter(({ kind }) => kind === right || kind === 'readWrite').map(rangeOf));
    const rights = { read: rangesFor('read'), write: rangesFor('write') };
    // Not for names that only certificates have, because there may be any number of them.
    if (this.#users.has(name)) this.#rights.set(name, rights);
    return rights;
  }

  /** What a snapshot's stream says about the users before the snapshot's bytes; undefined if there are none. */
  get summary(): SnapshotMetadata['users'] {
    if (this.#users.size === 0) return undefined;
    const names = this.users.filter((name) => this.hasRole(name, root) && isPlain.test(name));
    return { enabled: this.#isEnabled, root: names.slice(0, MAX_NAMED) };
  }

  /** For a snapshot; undefined if there has never been a user. */
  encode(): Uint8Array | undefined {
    const { state } = this;
    return state && new TextEncoder().encode(JSON.stringify(state));
  }

  /** What `encode` writes. */
  get state() {
    if (this.#revision === 1) return undefined;
    const users = Array.from(this.#users, ([name, { password, roles }]) => ({ name, password, roles }));
    const roles = Array.from(this.#roles, ([name, permissions]) => ({ name, permissions }));
    return { enabled: this.#isEnabled, revision: this.#revision, users, roles };
  }

  /** Throws a TypeError or SyntaxError for anything that `encode` does not write. */
  static decode(bytes: Uint8Array | undefined): Users {
    const decoded = new Users();
    if (bytes === undefined) return decoded;
    const state: unknown = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes));
    const { enabled, revision, users, roles } = fieldsOf(state);
    if (
      typeof enabled !== 'boolean' ||
      !Number.isSafeInteger(revision) ||
      !Array.isArray(users) ||
      !Array.isArray(roles)
    )
      throw new TypeError('no users');
    decoded.#isEnabled = enabled;
    decoded.#revision = revision as number;
    for (const user of users.map(fieldsOf)) {
      const { name, password } = user;
      if (
        typeof name !== 'string' ||
        !(password === undefined || typeof password === 'string') ||
        !isNames(user['roles'])
      )
        throw new TypeError('no user');
      decoded.#users.set(name, { password, roles: user['roles'] });
    }
    for (const { name, permissions } of roles.map(fieldsOf)) {
      if (typeof name !== 'string' || !Array.isArray(permissions) || !permissions.every(isPermission))
        throw new TypeError('no role');
      decoded.#roles.set(name, permissions);
    }
    return decoded;
  }
}

const fieldsOf = (value: unknown): Readonly<Record<string, unknown>> => (value ?? {}) as Record<string, unknown>;
const isNames = (value: unknown): value is string[] =>
  Array.isArray(value) && value.every((name) => typeof name === 'string');

const byBytes = (a: string, b: string): number => Buffer.compare(Buffer.from(a), Buffer.from(b));

const isFor = (permission: Permission, { key, end }: Pick<Permission, 'key' | 'end'>): boolean =>
  permission.key === key && permission.end === end;

const keysOn = (leases: LeasesView, lease: LeaseId): Iterable<Key> =>
  lease === noLease ? [] : (leases.get(lease)?.keys ?? []);

function rangeOf({ key, end }: Permission): KeyRange {
  if (end === '') return { kind: 'one', key };
  return end === '\0' ? { kind: 'from', from: key } : { kind: 'span', from: key, to: end };
}
