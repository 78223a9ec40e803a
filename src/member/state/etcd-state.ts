/** Reads the state of an etcd from its database file, for a new cluster that begins with an archive of it. */
import { open } from 'node:fs/promises';
import { historyIn } from '../../archives/format/etcd/backend-facts.ts';
import { Bolt, type Bucket, MAX_LEASE_PAGES } from '../../archives/format/etcd/bolt.ts';
import { RecordView } from '../../archives/format/etcd/record-view.ts';
import { type Pages, readRecords } from '../../archives/format/etcd/records.ts';
import { readAt } from '../../archives/format/file.ts';
import { Permission_Type } from '../../etcd/gen/permission.ts';
import { Lease, Role, User } from '../../etcd/gen/stored.ts';
import { Leases } from '../mvcc/leases.ts';
import type { ValueFile } from '../mvcc/slabs.ts';
import { MvccStore } from '../mvcc/store.ts';

export interface EtcdState {
  readonly store: MvccStore;
  /** In the form that our snapshots have. */
  readonly sections: ReadonlyMap<string, Uint8Array>;
}

/** `revision`: the newest one of the state. */
export async function readEtcdState(path: string, revision: number, values?: ValueFile): Promise<EtcdState> {
  const file = await open(path);
  try {
    const read = (position: number, length: number) => readAt(file, position, length);
    const { oldest } = await historyIn(read);
    const bolt = await Bolt.open(read);
    const { size: sizeBytes } = await file.stat();
    const pages = { fd: file.fd, pageSize: bolt.pageSize, sizeBytes, isCopy: false };
    const store = new MvccStore();
    store.leaveValuesTo(values);
    const keys = await bolt.bucket('key');
    if (keys) readKeys(pages, keys, store);
    store.restoreRevisions(revision, oldest === 1 ? -1 : oldest);
    const leases = await leasesIn(await bolt.bucket('lease'));
    if (leases) store.restoreLeases(leases);
    const users = await usersIn(bolt);
    return { store, sections: new Map(users ? [['users', users]] : []) };
  } finally {
    await file.close();
  }
}

function readKeys(pages: Pages, { root }: Bucket, store: MvccStore): void {
  const record = new RecordView();
  const reading = readRecords(pages, root, ({ page, from, length, revision, sub }) => {
    // A restore by etcdutl leaves empty records, which only mark a revision.
    if (length === 0) return;
    record.read(page, from, length);
    const key = page.toString('latin1', record.keyAt, record.keyEnd);
    const value = page.subarray(record.valueAt, record.valueEnd);
    store.restoreChange(key, revision, sub, record.createRevision, record.version, String(record.lease), value);
  });
  for (const _ of reading);
}

async function leasesIn(bucket: Bucket | undefined): Promise<Uint8Array | undefined> {
  const leases = new Leases();
  for (const value of await valuesOf(bucket, MAX_LEASE_PAGES)) {
    const { id, ttl } = Lease.decode(value);
    leases.add(id, ttl);
  }
  return leases.encode();
}

async function valuesOf(bucket: Bucket | undefined, maxPages?: number): Promise<Uint8Array[]> {
  const values: Uint8Array[] = [];
  if (bucket) for await (const [, value] of bucket.entries(maxPages)) values.push(value);
  return values;
}

const kinds = {
  [Permission_Type.READ]: 'read',
  [Permission_Type.WRITE]: 'write',
  [Permission_Type.READWRITE]: 'readWrite',
} as const;

/** As `Users.encode` writes them. */
async function usersIn(bolt: Bolt): Promise<Uint8Array | undefined> {
  const auth = await bolt.bucket('auth');
  const users = await bolt.bucket('authUsers');
  const roles = await bolt.bucket('authRoles');
  const revision = await auth?.get('authRevision');
  if (!auth || revision?.length !== 8) return undefined;
  const state = {
    enabled: (await auth.get('authEnabled'))?.[0] === 1,
    revision: Number(Buffer.from(revision).readBigUInt64BE()),
    users: (await valuesOf(users)).map(userOf),
    roles: (await valuesOf(roles)).map(roleOf),
  };
  return state.revision <= 1 ? undefined : Buffer.from(JSON.stringify(state));
}

function userOf(bytes: Uint8Array) {
  const { name, password, roles } = User.decode(bytes);
  return { name: text(name), password: password.length > 0 ? text(password) : undefined, roles: roles.map(text) };
}

function roleOf(bytes: Uint8Array) {
  const { name, permissions } = Role.decode(bytes);
  return {
    name: text(name),
    permissions: permissions.map(({ permType, key, rangeEnd }) => ({
      kind: kinds[permType],
      key: latin1(key),
      end: latin1(rangeEnd),
    })),
  };
}

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();
const latin1 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1');
