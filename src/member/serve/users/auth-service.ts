/** etcd's Auth service. */

import { version } from '../../../base/version.ts';
import { EtcdError, etcdError } from '../../../etcd/errors.ts';
import type { Permission_Type, Permission as PermissionMessage } from '../../../etcd/gen/permission.ts';
import { type ResponseHeader, StatusResponse } from '../../../etcd/gen/rpc.ts';
import { authMethods, memberMethods } from '../../../etcd/methods.ts';
import { withDefaults } from '../../../etcd/requests.ts';
import { type Caller, type Route, unary } from '../../../etcd/routes.ts';
import { status } from '../../../etcd/status.ts';
import { whileShutMetadata } from '../../../etcd/while-shut.ts';
import type { MemberDriver } from '../../run/member-driver.ts';
import type { KeyValues } from '../../state/kv.ts';
import { decodeKey } from '../../state/kv-messages.ts';
import { type Permission, permissionKinds, type UsersChange } from '../../state/users/user-changes.ts';
import { root, type UsersView } from '../../state/users/users.ts';
import { headersOf } from '../answer-headers.ts';
import type { Access } from '../user-access.ts';
import type { Passwords } from './passwords.ts';

export interface AuthServiceParts {
  readonly keyValues: KeyValues;
  readonly driver: MemberDriver;
  readonly access: Access;
  readonly passwords: Passwords;
  /**
   * Issues a token to a user who gave the right password, as of this revision of the users; rejects with
   * `ETCD_AUTH_OLD_REVISION`.
   */
  readonly issue: (user: string, revision: number) => Promise<string>;
}

/** bcrypt would cut longer ones. */
const longestPassword = 72;

export function authRoutes({ keyValues, driver, access, passwords, issue }: AuthServiceParts): readonly Route[] {
  const headers = headersOf(driver);
  const answer = (): { header: ResponseHeader } => ({ header: headers(keyValues.revision) });

  /** The newest users, not those that this member has applied so far. */
  const current = async (): Promise<UsersView> => {
    await driver.linearize();
    return keyValues.users;
  };

  /** `make` may take long, so it runs for root only. */
  const change = async (caller: Caller, make: () => UsersChange | Promise<UsersChange>) => {
    const users = await current();
    const identity = access.identify(caller);
    users.expectRoot(identity);
    await keyValues.changeUsers(driver, await make(), identity, caller.metadata?.(whileShutMetadata) === 'true');
    return answer();
  };

  const hashed = async (password: string): Promise<string> => {
    if (Buffer.byteLength(password) > longestPassword)
      throw new EtcdError('ETCD_OTHER', status.UNKNOWN, 'bcrypt: password length exceeds 72 bytes');
    return passwords.hash(password);
  };

  const signIn = async (name: string, password: string): Promise<string> => {
    const users = await current();
    if (!users.isEnabled) throw etcdError('ETCD_AUTH_NOT_ENABLED');
    const { revision } = users;
    if (!users.has(name)) throw etcdError('ETCD_AUTH_FAILED');
    const known = users.userOf(name).password;
    if (known === undefined) throw noPassword();
    if (!(await passwords.matches(password, known))) throw etcdError('ETCD_AUTH_FAILED');
    try {
      return await issue(name, revision);
    } catch (error) {
      // The users have changed meanwhile, perhaps this one's password.
      if (error instanceof EtcdError && error.code === 'ETCD_AUTH_OLD_REVISION') return signIn(name, password);
      throw error;
    }
  };

  return [
    unary(memberMethods.release, async () => withDefaults(StatusResponse, { version })),

    unary(authMethods.authEnable, (_, caller) => change(caller, () => ({ type: 'enable' }))),
    unary(authMethods.authDisable, (_, caller) => change(caller, () => ({ type: 'disable' }))),
    unary(authMethods.authStatus, async (_, caller) => {
      const users = await current();
      users.expectRoot(access.identify(caller));
      return { ...answer(), enabled: users.isEnabled, authRevision: String(users.revision) };
    }),
    unary(authMethods.authenticate, async ({ name, password }) => {
      const token = await signIn(name, password);
      return { ...answer(), token };
    }),

    unary(authMethods.userAdd, ({ name, password, hashedPassword, options }, caller) =>
      change(caller, async () => {
        if (options?.noPassword) return { type: 'addUser', name };
        const isHashed = password === '' && hashedPassword !== '';
        return { type: 'addUser', name, password: isHashed ? hashIn(hashedPassword) : await hashed(password) };
      }),
    ),
    unary(authMethods.userGet, async ({ name }, caller) => {
      const users = await current();
      const identity = access.identify(caller);
      // Every user may see its own roles.
      if (name !== (identity?.user ?? '')) users.expectRoot(identity);
      return { ...answer(), roles: [...users.userOf(name).roles] };
    }),
    unary(authMethods.userList, async (_, caller) => {
      const users = await current();
      users.expectRoot(access.identify(caller));
      return { ...answer(), users: users.users };
    }),
    unary(authMethods.userDelete, ({ name }, caller) => change(caller, () => ({ type: 'deleteUser', name }))),
    unary(authMethods.userChangePassword, ({ name, password, hashedPassword }, caller) =>
      change(caller, async () => {
        const given = password === '' ? hashIn(hashedPassword) : await hashed(password);
        return { type: 'changePassword', name, password: given };
      }),
    ),
    unary(authMethods.userGrantRole, ({ user, role }, caller) =>
      change(caller, () => ({ type: 'grantRole', user, role })),
    ),
    unary(authMethods.userRevokeRole, ({ name, role }, caller) =>
      change(caller, () => ({ type: 'revokeRole', user: name, role })),
    ),

    unary(authMethods.roleAdd, ({ name }, caller) => change(caller, () => ({ type: 'addRole', role: name }))),
    unary(authMethods.roleGet, async ({ role }, caller) => {
      const users = await current();
      const identity = access.identify(caller);
      if (!users.hasRole(identity?.user ?? '', role)) users.expectRoot(identity);
      const permissions = users.permissionsOf(role);
      return { ...answer(), perm: (role === root ? [everything] : permissions).map(messageOf) };
    }),
    unary(authMethods.roleList, async (_, caller) => {
      const users = await current();
      users.expectRoot(access.identify(caller));
      return { ...answer(), roles: users.roles };
    }),
    unary(authMethods.roleDelete, ({ role }, caller) => change(caller, () => ({ type: 'deleteRole', role }))),
    unary(authMethods.roleGrantPermission, ({ name, perm }, caller) =>
      change(caller, () => ({ type: 'grantPermission', role: name, permission: permissionIn(perm) })),
    ),
    unary(authMethods.roleRevokePermission, ({ role, key, rangeEnd }, caller) =>
      change(caller, () => ({ type: 'revokePermission', role, key: decodeKey(key), end: decodeKey(rangeEnd) })),
    ),
  ];
}

/** etcd passes its inner error on, without a code of its own. */
const noPassword = (): EtcdError =>
  new EtcdError(
    'ETCD_AUTH_FAILED',
    status.UNKNOWN,
    'auth: authentication failed, password was given for no password user',
  );

/** A bcrypt hash as clients send it: in base64. */
function hashIn(text: string): string {
  const bytes = Buffer.from(text, 'base64');
  if (bytes.toString('base64') !== text) throw noPassword();
  return bytes.toString('latin1');
}

/** The permissions of the role root, whatever was granted to it. */
const everything: Permission = { kind: 'readWrite', key: '', end: '\0' };

function permissionIn(message: PermissionMessage | undefined): Permission {
  if (message === undefined) throw etcdError('ETCD_PERMISSION_NOT_GIVEN');
  const kind = permissionKinds[message.permType];
  if (kind === undefined) throw etcdError('ETCD_AUTH_MANAGEMENT');
  return { kind, key: decodeKey(message.key), end: decodeKey(message.rangeEnd) };
}

const messageOf = ({ kind, key, end }: Permission): PermissionMessage => ({
  permType: permissionKinds.indexOf(kind) as Permission_Type,
  key: Buffer.from(key, 'latin1'),
  rangeEnd: Buffer.from(end, 'latin1'),
});
