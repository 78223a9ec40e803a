/**
 * Users and roles of members that speak etcd's protocol. Each function may be interrupted at any point, and called
 * again.
 */
import type { MethodDefinition } from '@grpc/grpc-js';
import { EngineError } from '../base/engine-error.ts';
import type { EtcdCallOptions, EtcdClient } from '../etcd/client.ts';
import { EtcdError, type EtcdErrorCode } from '../etcd/errors.ts';
import { type Permission, Permission_Type } from '../etcd/gen/permission.ts';
import { authMethods, memberMethods } from '../etcd/methods.ts';
import { whileShutMetadata } from '../etcd/while-shut.ts';
import type { CallOptions, DeclaredUser, Endpoint, EngineUsers, FirstUsers, KnownUser, NewUser } from './engine.ts';
import { commonNameOf } from './missing-rights.ts';

/** As `EtcdProtocol.call`. */
export type CallMembers = <T>(
  endpoints: readonly Endpoint[],
  options: CallOptions,
  action: (client: EtcdClient, limits: EtcdCallOptions) => Promise<T>,
) => Promise<T>;

/** The name of the user and of the role without which etcd turns no users on. */
const root = 'root';
const passing = { [whileShutMetadata]: 'true' };

export class EtcdUsers implements EngineUsers {
  readonly #call: CallMembers;

  constructor(call: CallMembers) {
    this.#call = (endpoints, options, action) =>
      call(endpoints, options, (client, limits) => action(client, { ...limits, metadata: passing }));
  }

  greet(endpoints: readonly Endpoint[], options: CallOptions = {}): Promise<void> {
    // The cheapest request for which etcd checks rights: it counts one key that does not exist, in the member's own
    // state.
    const request = { key: Buffer.from('raftsman/greeting'), countOnly: true, serializable: true };
    return this.#call(endpoints, options, async (client, limits) => {
      await client.range(request, limits);
    });
  }

  areOn(endpoints: readonly Endpoint[], options: CallOptions = {}): Promise<boolean> {
    return this.#call(endpoints, options, async (client, limits) => {
      const { enabled } = await client.call(authMethods.authStatus, {}, limits);
      return enabled;
    });
  }

  rolesOf(endpoint: Endpoint, options: CallOptions = {}): Promise<KnownUser | undefined> {
    const { tls, user } = endpoint;
    const name = user?.name ?? ((tls?.cert && commonNameOf(tls.cert)) || '');
    return this.#call([endpoint], options, async (client, limits) => {
      if (await isNode(client, limits)) throw mistaken(endpoint);
      try {
        // etcd says whether users are on before it looks at a password.
        const { token } = await client.call(authMethods.authenticate, { name, password: user?.password ?? '' }, limits);
        const { roles } = await client.call(authMethods.userGet, { name }, { ...limits, token });
        return { name, roles };
      } catch (error) {
        if (isOf(error, 'ETCD_AUTH_NOT_ENABLED')) return undefined;
        if (user !== undefined || !isOf(error, 'ETCD_AUTH_FAILED')) throw error;
      }
      const { roles } = await client.call(authMethods.userGet, { name }, limits);
      return { name, roles };
    });
  }

  has(endpoints: readonly Endpoint[], name: string, options: CallOptions = {}): Promise<boolean> {
    return this.#call(endpoints, options, (client, limits) =>
      client.call(authMethods.userGet, { name }, limits).then(
        () => true,
        (error: unknown) => {
          if (isOf(error, 'ETCD_USER_NOT_FOUND')) return false;
          throw error;
        },
      ),
    );
  }

  names(endpoints: readonly Endpoint[], options: CallOptions = {}): Promise<readonly string[]> {
    return this.#call(endpoints, options, async (client, limits) => {
      const { users } = await client.call(authMethods.userList, {}, limits);
      return users;
    });
  }

  isRootPassword(endpoints: readonly Endpoint[], password: string, options: CallOptions = {}): Promise<boolean> {
    return this.#call(endpoints, options, (client, limits) =>
      client.call(authMethods.authenticate, { name: root, password }, limits).then(
        () => true,
        (error: unknown) => {
          if (isOf(error, 'ETCD_AUTH_FAILED')) return false;
          throw error;
        },
      ),
    );
  }

  setRootPassword(endpoints: readonly Endpoint[], password: string, options: CallOptions = {}): Promise<void> {
    return this.#call(endpoints, options, async (client, limits) => {
      await client.call(authMethods.userChangePassword, { name: root, password, hashedPassword: '' }, limits);
    });
  }

  turnOn(endpoints: readonly Endpoint[], { name, rootPassword }: FirstUsers, options: CallOptions = {}): Promise<void> {
    return this.#call(endpoints, options, async (client, limits) => {
      await once(client, authMethods.roleAdd, { name: root }, 'ETCD_ROLE_EXISTS', limits);
      // To change its password would not be enough: that has no effect on a user that was created without one.
      if (name === undefined) await once(client, authMethods.userDelete, { name: root }, 'ETCD_USER_NOT_FOUND', limits);
      const first = { name: root, password: rootPassword, options: { noPassword: false }, hashedPassword: '' };
      await once(client, authMethods.userAdd, first, 'ETCD_USER_EXISTS', limits);
      await client.call(authMethods.userGrantRole, { user: root, role: root }, limits);
      // Before users are turned on: afterwards only root could add our user.
      if (name !== undefined) await addCertified(client, name, limits);
      await client.call(authMethods.authEnable, {}, limits);
    });
  }

  turnOff(endpoints: readonly Endpoint[], options: CallOptions = {}): Promise<void> {
    return this.#call(endpoints, options, async (client, limits) => {
      await client.call(authMethods.authDisable, {}, limits);
    });
  }

  letIn(endpoints: readonly Endpoint[], { name, rootPassword }: NewUser, options: CallOptions = {}): Promise<void> {
    return this.#call(endpoints, options, async (client, limits) => {
      if (rootPassword === undefined) return addCertified(client, name, limits);
      const asRoot = { name: root, password: rootPassword };
      const { token } = await client.call(authMethods.authenticate, asRoot, limits);
      await addCertified(client, name, { ...limits, token });
    });
  }

  declare(
    endpoints: readonly Endpoint[],
    { name, password, access }: DeclaredUser,
    options: CallOptions = {},
  ): Promise<void> {
    return this.#call(endpoints, options, async (client, limits) => {
      // To add a user costs a member the hash of its password, even if the user exists.
      const { roles } = await client.call(authMethods.userGet, { name }, limits).catch(async (error: unknown) => {
        if (!isOf(error, 'ETCD_USER_NOT_FOUND')) throw error;
        const user = {
          name,
          password: password ?? '',
          options: { noPassword: password === undefined },
          hashedPassword: '',
        };
        await once(client, authMethods.userAdd, user, 'ETCD_USER_EXISTS', limits);
        return { roles: [] as string[] };
      });
      for (const role of roles.filter((other) => other !== name))
        await once(client, authMethods.userRevokeRole, { name, role }, 'ETCD_ROLE_NOT_GRANTED', limits);
      if (!roles.includes(name)) await once(client, authMethods.roleAdd, { name }, 'ETCD_ROLE_EXISTS', limits);
      const { perm: held } = await client.call(authMethods.roleGet, { role: name }, limits);
      // Rights to write come first: a range may lose that right while a part of it keeps it.
      const wanted = access
        .toSorted((a, b) => Number(a.permission === 'Read') - Number(b.permission === 'Read'))
        .map(toPermission);
      // New rights first, so that a client never lacks one that it keeps. A grant replaces that of the same range.
      for (const perm of wanted)
        if (!held.some((permission) => isSameRange(permission, perm) && permission.permType === perm.permType))
          await client.call(authMethods.roleGrantPermission, { name, perm }, limits);
      for (const { key, rangeEnd } of held.filter(
        (permission) => !wanted.some((perm) => isSameRange(permission, perm)),
      ))
        await once(
          client,
          authMethods.roleRevokePermission,
          { role: name, key, rangeEnd },
          'ETCD_PERMISSION_NOT_GRANTED',
          limits,
        );
      if (!roles.includes(name)) await client.call(authMethods.userGrantRole, { user: name, role: name }, limits);
    });
  }

  accessOf(endpoints: readonly Endpoint[], name: string, options: CallOptions = {}): Promise<DeclaredUser['access']> {
    return this.#call(endpoints, options, async (client, limits) =>
      (await readRole(client, name, limits)).flatMap((held) => {
        const permission = held.permType === Permission_Type.READ ? 'Read' : 'ReadWrite';
        const right = { prefix: Buffer.from(held.key).toString(), permission } as const;
        const declared = toPermission(right);
        // Root may have added rights of other forms by hand.
        return isSameRange(held, declared) && held.permType === declared.permType ? [right] : [];
      }),
    );
  }

  remove(endpoints: readonly Endpoint[], name: string, options: CallOptions = {}): Promise<void> {
    return this.#call(endpoints, options, async (client, limits) => {
      // The user goes last: after an interruption, the list of users shows what is left to do.
      await once(client, authMethods.roleDelete, { role: name }, 'ETCD_ROLE_NOT_FOUND', limits);
      await once(client, authMethods.userDelete, { name }, 'ETCD_USER_NOT_FOUND', limits);
    });
  }

  notes(endpoints: readonly Endpoint[], role: string, options: CallOptions = {}): Promise<readonly string[]> {
    return this.#call(endpoints, options, (client, limits) => readNotes(client, role, limits));
  }

  setNotes(
    endpoints: readonly Endpoint[],
    role: string,
    notes: readonly string[],
    options: CallOptions = {},
  ): Promise<void> {
    const keyOf = (note: string) => ({ key: Buffer.from(note), rangeEnd: Buffer.alloc(0) });
    return this.#call(endpoints, options, async (client, limits) => {
      const held = await readNotes(client, role, limits);
      if (held.length === 0) await once(client, authMethods.roleAdd, { name: role }, 'ETCD_ROLE_EXISTS', limits);
      for (const note of notes.filter((wanted) => !held.includes(wanted))) {
        const perm = { ...keyOf(note), permType: Permission_Type.READ };
        await client.call(authMethods.roleGrantPermission, { name: role, perm }, limits);
      }
      for (const note of held.filter((existing) => !notes.includes(existing)))
        await once(
          client,
          authMethods.roleRevokePermission,
          { role, ...keyOf(note) },
          'ETCD_PERMISSION_NOT_GRANTED',
          limits,
        );
    });
  }
}

/** Each note is the key of a right to read. */
const readNotes = async (client: EtcdClient, role: string, limits: EtcdCallOptions): Promise<string[]> =>
  (await readRole(client, role, limits)).map(({ key }) => Buffer.from(key).toString());

async function readRole(client: EtcdClient, role: string, limits: EtcdCallOptions): Promise<readonly Permission[]> {
  try {
    return (await client.call(authMethods.roleGet, { role }, limits)).perm;
  } catch (error) {
    if (isOf(error, 'ETCD_ROLE_NOT_FOUND')) return [];
    throw error;
  }
}

function toPermission({ prefix, permission }: DeclaredUser['access'][number]): Permission {
  const key = Buffer.from(prefix);
  // UTF-8 has no byte 0xff, so the last byte can always grow.
  const rangeEnd = key.map((byte, at) => (at === key.length - 1 ? byte + 1 : byte));
  return { key, rangeEnd, permType: permission === 'Read' ? Permission_Type.READ : Permission_Type.READWRITE };
}

const isSameRange = (a: Permission, b: Permission): boolean =>
  Buffer.compare(a.key, b.key) === 0 && Buffer.compare(a.rangeEnd, b.rangeEnd) === 0;

/** Makes a call that no etcd knows. */
async function isNode(client: EtcdClient, limits: EtcdCallOptions): Promise<boolean> {
  try {
    await client.call(memberMethods.release, {}, limits);
    return true;
  } catch (error) {
    if (isOf(error, 'ETCD_UNIMPLEMENTED')) return false;
    throw error;
  }
}

const mistaken = ({ url }: Endpoint): EngineError =>
  new EngineError('ENGINE_MISTAKEN', `${url} is a node of Raftsman, not an etcd: set spec.external.engine to Embedded`);

async function addCertified(client: EtcdClient, name: string, limits: EtcdCallOptions): Promise<void> {
  const user = { name, password: '', options: { noPassword: true }, hashedPassword: '' };
  await once(client, authMethods.userAdd, user, 'ETCD_USER_EXISTS', limits);
  await client.call(authMethods.userGrantRole, { user: name, role: root }, limits);
}

/** Makes a change that may have been made already. `there`: how members say so. */
async function once<Q, R>(
  client: EtcdClient,
  method: MethodDefinition<Q, R>,
  request: Q,
  there: EtcdErrorCode,
  limits: EtcdCallOptions,
): Promise<void> {
  try {
    await client.call(method, request, limits);
  } catch (error) {
    if (!isOf(error, there)) throw error;
  }
}

const isOf = (error: unknown, code: EtcdErrorCode): boolean => error instanceof EtcdError && error.code === code;
