import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import {
  CompactionRequest,
  DeleteRangeRequest,
  LeaseGrantRequest,
  LeaseRevokeRequest,
  PutRequest,
  TxnRequest,
} from '../../../src/etcd/gen/rpc.ts';
import { putOp, withDefaults } from '../../../src/etcd/requests.ts';
import { isProposable } from '../../../src/member/state/entry-check.ts';
import { KeyValues } from '../../../src/member/state/kv.ts';
import { encodeEntry, entryKinds, type KvEntryKind } from '../../../src/member/state/kv-entries.ts';

const bytes = (text: string): Uint8Array => new Uint8Array(Buffer.from(text));
const json = (value: unknown): Uint8Array => bytes(JSON.stringify(value));
const put = PutRequest.encode(withDefaults(PutRequest, { key: bytes('k'), value: bytes('v') })).finish();

const good: Record<KvEntryKind, Uint8Array> = {
  put,
  deleteRange: DeleteRangeRequest.encode(withDefaults(DeleteRangeRequest, { key: bytes('k') })).finish(),
  txn: TxnRequest.encode(withDefaults(TxnRequest, { success: [putOp({ key: bytes('k') })] })).finish(),
  compact: CompactionRequest.encode(withDefaults(CompactionRequest, { revision: 1 })).finish(),
  attributes: json({ memberId: 'a1', name: 'm0', clientUrls: ['http://h:1'] }),
  peerUrls: json({ memberId: 'a1', peerUrls: ['http://h:1'] }),
  alarm: json({ type: 'raise', memberId: 'a1', cause: 'disk' }),
  leaseGrant: LeaseGrantRequest.encode(withDefaults(LeaseGrantRequest, { ID: '7', TTL: 60 })).finish(),
  leaseRevoke: LeaseRevokeRequest.encode(withDefaults(LeaseRevokeRequest, { ID: '7' })).finish(),
  leaseExpire: json({ term: 3, ids: ['7'] }),
  leaseCheckpoint: json({ left: { 7: 30 } }),
  users: json({ type: 'grantPermission', role: 'r', permission: { kind: 'read', key: 'a', end: '' } }),
  usersBehindDoor: json({ type: 'grantPermission', role: 'r', permission: { kind: 'read', key: 'a', end: '' } }),
  signIn: json({ user: 'alice', revision: 3, secret: 's' }),
  door: json({ type: 'shut', memberId: '73687574' }),
};

describe('an entry that another member proposes', () => {
  test.each(Object.keys(good) as KvEntryKind[])('%s as members make it is accepted', (kind) => {
    expect(isProposable(encodeEntry(kind, 1, 2, good[kind]))).toBe(true);
    expect(isProposable(encodeEntry(kind, 1, 2, good[kind], { user: 'alice', revision: 3 }))).toBe(true);
  });

  test('that is malformed, or would be refused to a client, is refused', () => {
    for (const data of [
      bytes(''),
      bytes('nonsense'),
      Uint8Array.of(99, 0, 0, 0, 0, 0, 0, 0, 0),
      encodeEntry('put', 1, 2, put.subarray(0, -1)),
      encodeEntry('put', 1, 2, PutRequest.encode(withDefaults(PutRequest, { value: bytes('v') })).finish()),
      encodeEntry('attributes', 1, 2, bytes('null')),
      encodeEntry('attributes', 1, 2, json({ memberId: 'x y', name: '', clientUrls: [] })),
      encodeEntry('peerUrls', 1, 2, json({ memberId: 'a1', peerUrls: 'http://h:1' })),
      encodeEntry('alarm', 1, 2, json({ type: 'raise', memberId: 'a1', cause: 'mood' })),
      encodeEntry('alarm', 1, 2, json({ type: 'lower', memberId: 'a1' })),
      // Members of version 0.2.0 apply entries of this kind, and do not know this cause.
      encodeEntry('alarm', 1, 2, json({ type: 'raise', memberId: 'a1', cause: 'shut' })),
      encodeEntry('alarm', 1, 2, json({ type: 'shut', memberId: 'a1' })),
      encodeEntry('door', 1, 2, json({ type: 'raise', memberId: 'a1', cause: 'disk' })),
      encodeEntry('leaseGrant', 1, 2, LeaseGrantRequest.encode(withDefaults(LeaseGrantRequest, { TTL: 60 })).finish()),
      encodeEntry('leaseExpire', 1, 2, json({ ids: ['7'] })),
      encodeEntry('leaseCheckpoint', 1, 2, json({ left: { 7: '30' } })),
      encodeEntry('users', 1, 2, json({ type: 'grantPermission', role: 'r', permission: { kind: 'all', key: 'a' } })),
      encodeEntry('users', 1, 2, json({ type: 'addUser' })),
      encodeEntry('signIn', 1, 2, json({ user: 'alice', secret: 's' })),
      encodeEntry('put', 1, 2, put, { user: 'alice', revision: 3 }).subarray(0, 15),
    ])
      expect([Buffer.from(data).toString('latin1'), isProposable(data)]).toEqual([expect.any(String), false]);
  });

  test('every accepted entry can be applied: no bytes stop a member', async () => {
    const keyValues = new KeyValues();
    let index = 0;
    const kind = fc.constantFrom(...(Object.keys(entryKinds) as KvEntryKind[]));
    const change = fc.tuple(fc.nat(60), fc.integer({ min: 1, max: 255 }));
    const data = fc.oneof(
      fc.tuple(kind, fc.uint8Array({ maxLength: 40 })).map(([one, payload]) => encodeEntry(one, 1, 2, payload)),
      fc.tuple(kind, fc.array(change, { maxLength: 3 })).map(([one, changes]) => {
        const entry = Uint8Array.from(encodeEntry(one, 1, 2, good[one], { user: 'alice', revision: 1 }));
        for (const [at, by] of changes) entry[at % entry.length]! ^= by;
        return entry;
      }),
      fc.uint8Array({ maxLength: 40 }),
    );
    let taken = 0;
    await fc.assert(
      fc.property(data, (entry) => {
        if (!isProposable(entry)) return;
        taken++;
        keyValues.apply(++index, 1, entry);
      }),
      { seed: 20261122, numRuns: 5000 },
    );
    expect(taken).toBeGreaterThan(500);
  });
});
