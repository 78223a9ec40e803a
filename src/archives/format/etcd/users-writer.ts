/** Converts the users and roles of an embedded engine's state into etcd's form. */
import { BinaryWriter } from '@bufbuild/protobuf/wire';
import type { Buckets } from './tree-writer.ts';

/** As `member/state/users/users.ts` writes them. Keys have a character for each byte. */
interface Users {
  readonly enabled: boolean;
  readonly revision: number;
  readonly users: readonly { readonly name: string; readonly password?: string; readonly roles: readonly string[] }[];
  readonly roles: readonly {
    readonly name: string;
    readonly permissions: readonly { readonly kind: keyof typeof kinds; readonly key: string; readonly end: string }[];
  }[];
}

/** The numbers of `authpb.Permission.Type`. */
const kinds = { read: 0, write: 1, readWrite: 2 } as const;

export function writeUsers(bolt: Buckets, content: unknown): void {
  const { enabled, revision, users, roles } = content as Users;
  const counted = Buffer.alloc(8);
  counted.writeBigUInt64BE(BigInt(revision));
  bolt.bucket('auth').add(Buffer.from('authEnabled'), Buffer.of(enabled ? 1 : 0));
  bolt.bucket('auth').add(Buffer.from('authRevision'), counted);
  add(bolt, 'authUsers', users, ({ name, password = '', roles: granted }) => {
    const user = new BinaryWriter().uint32(10).string(name);
    if (password !== '') user.uint32(18).string(password);
    for (const role of granted) user.uint32(26).string(role);
    // `no_password`, in a message of its own.
    return user.uint32(34).bytes(password === '' ? Uint8Array.of(8, 1) : new Uint8Array(0));
  });
  add(bolt, 'authRoles', roles, ({ name, permissions }) => {
    const role = new BinaryWriter().uint32(10).string(name);
    for (const { kind, key, end } of permissions) {
      const permission = new BinaryWriter();
      if (kinds[kind] !== 0) permission.uint32(8).int32(kinds[kind]);
      for (const [tag, bound] of [[18, key] as const, [26, end] as const])
        if (bound !== '') permission.uint32(tag).bytes(Buffer.from(bound, 'latin1'));
      role.uint32(18).bytes(permission.finish());
    }
    return role;
  });
}

function add<T extends { readonly name: string }>(
  bolt: Buckets,
  bucket: string,
  all: readonly T[],
  encode: (entry: T) => BinaryWriter,
): void {
  const entries = all.map((entry) => ({ key: Buffer.from(entry.name), value: encode(entry).finish() }));
  entries.sort((a, b) => a.key.compare(b.key));
  for (const { key, value } of entries) bolt.bucket(bucket).add(key, value);
}
