/** Tests entries whose proposer knew an older or newer list of users. */
import { describe, expect, test } from '@jest/globals';
import type { EtcdError } from '../../../../src/etcd/errors.ts';
import { LeaseGrantRequest, LeaseRevokeRequest, PutRequest } from '../../../../src/etcd/gen/rpc.ts';
import { withDefaults } from '../../../../src/etcd/requests.ts';
import { KeyValues } from '../../../../src/member/state/kv.ts';
import type { UsersChange } from '../../../../src/member/state/users/user-changes.ts';
import type { UserIdentity } from '../../../../src/member/state/users/user-identity.ts';

const setUp: readonly UsersChange[] = [
  { type: 'addUser', name: 'root', password: 'h' },
  { type: 'grantRole', user: 'root', role: 'root' },
  { type: 'addUser', name: 'alice', password: 'h' },
  { type: 'addRole', role: 'writer' },
  { type: 'grantPermission', role: 'writer', permission: { kind: 'write', key: 'a', end: 'b' } },
  { type: 'grantRole', user: 'alice', role: 'writer' },
  { type: 'enable' },
];

/** Applies each proposal at once. */
class Member {
  readonly keyValues = new KeyValues();
  readonly #driver = {
    propose: (data: Uint8Array) => this.keyValues.apply(this.keyValues.appliedIndex + 1, 1, data),
  };

  async change(...changes: readonly UsersChange[]): Promise<void> {
    const by = { user: 'root', revision: this.keyValues.users.revision };
    for (const change of changes) await this.keyValues.changeUsers(this.#driver, change, by);
  }

  async put(key: string, identity?: UserIdentity, lease = '0'): Promise<string> {
    const request = withDefaults(PutRequest, { key: Buffer.from(key), lease });
    return this.#code(
      this.keyValues.propose(this.#driver, 'put', request, PutRequest.encode(request).finish(), identity),
    );
  }

  async grant(ID: string, identity?: UserIdentity): Promise<string> {
    const request = withDefaults(LeaseGrantRequest, { ID, TTL: 60 });
    const bytes = LeaseGrantRequest.encode(request).finish();
    return this.#code(this.keyValues.propose(this.#driver, 'leaseGrant', request, bytes, identity));
  }

  async revoke(ID: string, identity?: UserIdentity): Promise<string> {
    const request = withDefaults(LeaseRevokeRequest, { ID });
    const bytes = LeaseRevokeRequest.encode(request).finish();
    return this.#code(this.keyValues.propose(this.#driver, 'leaseRevoke', request, bytes, identity));
  }

  #code(proposed: Promise<unknown>): Promise<string> {
    return proposed.then(
      () => 'done',
      (error: EtcdError) => error.code,
    );
  }
}

describe('RS-30 an entry', () => {
  test('of a member that has not heard yet that users are on is refused', async () => {
    const member = new Member();
    await member.change(...setUp);
    expect(await member.put('a')).toBe('ETCD_USER_EMPTY');
    expect(await member.grant('7')).toBe('ETCD_USER_EMPTY');
    expect(member.keyValues.revision).toBe(1);
  });

  test('as of an older revision of the users is refused, whatever was permitted then', async () => {
    const member = new Member();
    await member.change(...setUp);
    const alice = { user: 'alice', revision: member.keyValues.users.revision };
    expect(await member.put('a', alice)).toBe('done');
    await member.change({ type: 'revokeRole', user: 'alice', role: 'writer' });
    expect(await member.put('a', alice)).toBe('ETCD_AUTH_OLD_REVISION');
    expect(await member.put('a', { ...alice, revision: alice.revision + 1 })).toBe('ETCD_PERMISSION_DENIED');
  });

  test('attaches no key to a lease with keys that its user may not write, nor revokes that lease', async () => {
    const member = new Member();
    await member.change(...setUp);
    const { revision } = member.keyValues.users;
    const [alice, root] = [
      { user: 'alice', revision },
      { user: 'root', revision },
    ];
    expect(await member.grant('7', alice)).toBe('done');
    expect(await member.put('a', alice, '7')).toBe('done');
    expect(await member.put('z', root, '7')).toBe('done');
    expect(await member.put('a2', alice, '7')).toBe('ETCD_PERMISSION_DENIED');
    expect(await member.revoke('7', alice)).toBe('ETCD_PERMISSION_DENIED');
    expect(await member.revoke('7', root)).toBe('done');
  });

  test('of the log makes the same users on every member, also on one that loaded a snapshot', async () => {
    const member = new Member();
    await member.change(...setUp);
    const other = new Member();
    await other.keyValues.restore(member.keyValues.snapshot().slices());
    expect(other.keyValues.users.encode()).toEqual(member.keyValues.users.encode());
    const alice = { user: 'alice', revision: other.keyValues.users.revision };
    expect(await other.put('a', alice)).toBe('done');
    expect(await other.put('z', alice)).toBe('ETCD_PERMISSION_DENIED');
  });
});
