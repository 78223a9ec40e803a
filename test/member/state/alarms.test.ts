import { describe, expect, test } from '@jest/globals';
import { shutId } from '../../../src/base/lineage.ts';
import type { EtcdError } from '../../../src/etcd/errors.ts';
import {
  CompactionRequest,
  DeleteRangeRequest,
  LeaseGrantRequest,
  LeaseRevokeRequest,
  PutRequest,
  type RequestOp,
  TxnRequest,
} from '../../../src/etcd/gen/rpc.ts';
import { deleteOp, putOp, withDefaults } from '../../../src/etcd/requests.ts';
import { configurationOf } from '../../../src/member/raft/configuration.ts';
import { encodeConfiguration } from '../../../src/member/raft/membership.ts';
import { asMemberId } from '../../../src/member/raft/types.ts';
import { type AlarmAction, Alarms } from '../../../src/member/state/alarms.ts';
import { KeyValues } from '../../../src/member/state/kv.ts';
import { encodeEntry, type KvEntryKind } from '../../../src/member/state/kv-entries.ts';
import { encodeContext } from '../../../src/member/state/member-directory.ts';
import { ValueFile } from '../../../src/member/storage/value-file.ts';
import { newFolder } from '../../setup/folder.ts';

const [a, b] = [asMemberId('a'), asMemberId('b')];
const bytes = (text: string): Uint8Array => Buffer.from(text);
const alarm = (action: AlarmAction): [KvEntryKind, Uint8Array] => ['alarm', bytes(JSON.stringify(action))];
const put = (key: string): [KvEntryKind, Uint8Array] => [
  'put',
  PutRequest.encode(withDefaults(PutRequest, { key: bytes(key), value: bytes('v') })).finish(),
];
const del = (key: string): [KvEntryKind, Uint8Array] => [
  'deleteRange',
  DeleteRangeRequest.encode(withDefaults(DeleteRangeRequest, { key: bytes(key) })).finish(),
];
const txn = (success: RequestOp[]): [KvEntryKind, Uint8Array] => [
  'txn',
  TxnRequest.encode(withDefaults(TxnRequest, { success })).finish(),
];
const putting = [putOp({ key: bytes('t') })];
const deleting = [deleteOp({ key: bytes('k1') })];

const genesis = [a, b].map((id) => ({ id, name: id, peerUrls: [`http://${id}:1`] }));
const raise = (memberId = a, cause: 'quota' | 'disk' = 'quota') => alarm({ type: 'raise', memberId, cause });

describe('alarms', () => {
  test('RS-24 one that was raised for the disk is lifted with it, one for the quota stays until it is disarmed', () => {
    const alarms = new Alarms();
    expect(alarms.perform({ type: 'raise', memberId: a, cause: 'disk' })).toBe(true);
    expect(alarms.perform({ type: 'raise', memberId: a, cause: 'disk' })).toBe(false);
    expect(alarms.perform({ type: 'raise', memberId: a, cause: 'quota' })).toBe(true);
    expect(alarms.perform({ type: 'lift', memberId: a })).toBe(true);
    expect([alarms.active, alarms.has(a, 'disk'), alarms.has(a, 'quota')]).toEqual([
      [{ type: 'NOSPACE', memberId: a }],
      false,
      true,
    ]);
    expect(alarms.perform({ type: 'lift', memberId: a })).toBe(false);
    expect(alarms.perform({ type: 'disarm', memberId: b })).toBe(false);
    expect(alarms.perform({ type: 'disarm', memberId: a })).toBe(true);
    expect(alarms.areRaised).toBe(false);
  });

  test('a client raises and ends either alarm of a member without touching the other', () => {
    const alarms = new Alarms();
    const full = { type: 'NOSPACE', memberId: a } as const;
    const shut = { type: 'CORRUPT', memberId: a } as const;
    const raise = { type: 'raise', memberId: a, cause: 'quota' } as const;
    const seen = (action: AlarmAction) => [
      alarms.perform(action),
      alarms.active,
      alarms.refusal(false),
      alarms.refusal(true),
    ];
    expect(seen(raise)).toEqual([true, [full], undefined, 'ETCD_NO_SPACE']);
    expect(seen({ type: 'shut', memberId: a })).toEqual([true, [full, shut], 'ETCD_CORRUPT', 'ETCD_CORRUPT']);
    expect(seen({ type: 'shut', memberId: a })).toEqual([false, [full, shut], 'ETCD_CORRUPT', 'ETCD_CORRUPT']);
    expect(Alarms.from({ alarms: alarms.attachment }).active).toEqual([full, shut]);
    expect(seen({ type: 'disarm', memberId: a })).toEqual([true, [shut], 'ETCD_CORRUPT', 'ETCD_CORRUPT']);
    expect(alarms.perform(raise)).toBe(true);
    expect(seen({ type: 'open', memberId: a })).toEqual([true, [full], undefined, 'ETCD_NO_SPACE']);
  });

  test('a snapshot with an alarm that this version does not know is refused: the alarm would be lost', () => {
    for (const alarms of [{ a: ['mood'] }, { 'x y': ['disk'] }, { a: 'disk' }])
      expect(() => Alarms.from({ alarms })).toThrow(expect.objectContaining({ code: 'KV_SNAPSHOT_ATTACHMENT' }));
    expect(Alarms.from({ members: {} }).areRaised).toBe(false);
  });
});

describe('entries while an alarm stands', () => {
  const log = [
    put('k1'),
    put('k2'),
    raise(),
    put('k3'),
    txn(putting),
    txn([{ request: { $case: 'requestTxn', value: withDefaults(TxnRequest, { success: putting }) } }]),
    txn(deleting),
    raise(b, 'disk'),
    alarm({ type: 'disarm', memberId: a }),
    put('k4'),
    del('k2'),
    alarm({ type: 'lift', memberId: b }),
    put('k5'),
  ].map(([kind, payload], i) => encodeEntry(kind, 1, i, payload));
  const keysOf = (keyValues: KeyValues): string[] => {
    const range = { kind: 'from', from: '\0' } as const;
    const { records } = keyValues.store.range({
      kind: 'range',
      range,
      limit: 0,
      revision: 0,
      sortOrder: 'none',
      sortTarget: 'key',
      keysOnly: true,
      countOnly: false,
      minModRevision: 0,
      maxModRevision: 0,
      minCreateRevision: 0,
      maxCreateRevision: 0,
    });
    return records.map(({ key }) => key);
  };

  test('RS-24 puts change nothing and deletes do, the same on every member, also on one that loaded a snapshot', async () => {
    const whole = new KeyValues({ genesis });
    for (const [i, data] of log.entries()) whole.apply(i + 1, 1, data);
    expect(keysOf(whole)).toEqual(['k5']);
    for (let cut = 0; cut <= log.length; cut++) {
      const first = new KeyValues({ genesis });
      for (let i = 0; i < cut; i++) first.apply(i + 1, 1, log[i]!);
      const second = new KeyValues({ genesis });
      await second.restore(first.snapshot().slices());
      expect([cut, second.alarms.active]).toEqual([cut, first.alarms.active]);
      for (let i = cut; i < log.length; i++) second.apply(i + 1, 1, log[i]!);
      expect([await second.hash(), second.alarms.active]).toEqual([await whole.hash(), []]);
    }
  });

  test('while clients are kept out, values move to the file as well: a restore has the same memory limit', async () => {
    const folder = newFolder();
    const file = new ValueFile({ folder, dataBytes: 0, onFailure: () => {} });
    const leaving = new Set<Promise<unknown>>();
    const values = {
      keptBytes: file.keptBytes,
      writeNow: file.writeNow.bind(file),
      adopt: file.adopt.bind(file),
      write(value: Uint8Array) {
        const written = file.write(value);
        leaving.add(written);
        return written;
      },
    };
    try {
      const shut = new KeyValues({ genesis, isShut: true });
      const member = new KeyValues({ genesis });
      const put = { key: bytes('k'), value: Buffer.alloc(9 << 20) };
      for (const index of [1, 2, 3])
        member.apply(index, 1, encodeEntry('put', 1, index, PutRequest.encode(withDefaults(PutRequest, put)).finish()));
      const { header } = shut.snapshot();
      shut.take({ ...member.surrender(), header: { ...header, index: 3, term: 1 } });
      shut.leaveValuesTo(values);
      expect([shut.alarms.isShut, leaving.size]).toEqual([true, 1]);
      const open = { type: 'open', memberId: asMemberId(shutId) } as const;
      shut.apply(4, 1, encodeEntry('door', 1, 4, bytes(JSON.stringify(open))));
      expect([shut.alarms.isShut, leaving.size]).toEqual([false, 1]);
      await Promise.all(leaving);
    } finally {
      await file.close();
    }
  });

  test('with CORRUPT, no key, lease or user changes, not even by time, until it has ended', async () => {
    const keyValues = new KeyValues({ genesis });
    const lease = { ID: '8', TTL: 60 };
    const changed: (string | undefined)[] = [];
    keyValues.watchLeases((id) => changed.push(id));
    let index = 0;
    const apply = (...[kind, payload]: [KvEntryKind, Uint8Array]) =>
      keyValues.apply(++index, 1, encodeEntry(kind, 1, index, payload));
    const door = (type: 'shut' | 'open'): [KvEntryKind, Uint8Array] => [
      'door',
      bytes(JSON.stringify({ type, memberId: a })),
    ];
    for (const ID of ['7', '9']) apply('leaseGrant', LeaseGrantRequest.encode({ ...lease, ID }).finish());
    apply(...put('k1'));
    const changes: [KvEntryKind, Uint8Array][] = [
      put('k1'),
      txn(putting),
      txn(deleting),
      del('t'),
      ['compact', CompactionRequest.encode({ revision: 2, physical: false }).finish()],
      ['leaseGrant', LeaseGrantRequest.encode(lease).finish()],
      ['leaseExpire', bytes(JSON.stringify({ term: 1, ids: ['7'] }))],
      ['leaseRevoke', LeaseRevokeRequest.encode({ ID: '9' }).finish()],
      ['users', bytes(JSON.stringify({ type: 'addRole', role: 'r' }))],
    ];
    const state = async () => {
      const { store, users } = keyValues;
      return [await keyValues.hash(), store.leases.size, store.compactRevision, users.state];
    };
    const before = await state();
    apply(...door('shut'));
    for (const change of changes) {
      apply(...change);
      expect([change[0], await state()]).toEqual([change[0], before]);
    }
    // Leases have their time again once their holders can reach the members.
    changed.length = 0;
    apply(...door('open'));
    expect(changed).toEqual([undefined]);
    for (const change of changes) {
      const earlier = await state();
      apply(...change);
      expect([change[0], await state()]).not.toEqual([change[0], earlier]);
    }
  });

  test('with CORRUPT, a change of users that asks to pass is applied', async () => {
    const keyValues = new KeyValues({ genesis });
    let index = 0;
    const driver = { propose: (data: Uint8Array) => keyValues.apply(++index, 1, data) };
    const add = (role: string, passes: boolean) =>
      keyValues.changeUsers(driver, { type: 'addRole', role }, undefined, passes);
    const behindDoor = async (change: () => Promise<unknown>) => {
      await keyValues.alarm(driver, { type: 'shut', memberId: a });
      await change();
      await keyValues.alarm(driver, { type: 'open', memberId: a });
    };
    await add('open', true);
    await behindDoor(() => expect(add('refused', false)).rejects.toMatchObject({ code: 'ETCD_CORRUPT' }));
    await behindDoor(() => add('passed', true));
    expect(keyValues.users.roles).toEqual(['open', 'passed']);
  });

  test('RS-24 a put that was proposed before the alarm and comes after it is refused', async () => {
    const keyValues = new KeyValues({ genesis });
    const entries: Uint8Array[] = [];
    const message = withDefaults(PutRequest, { key: bytes('k'), value: bytes('v') });
    const answer = keyValues.propose({ propose: (data) => entries.push(data) }, 'put', message, put('k')[1]);
    keyValues.apply(1, 1, encodeEntry('alarm', 1, 1, raise()[1]));
    keyValues.apply(2, 1, entries[0]!);
    await expect(answer).rejects.toMatchObject({ code: 'ETCD_NO_SPACE' } satisfies Partial<EtcdError>);
    expect(keyValues.revision).toBe(1);
  });

  test('RS-24 removing a member lifts the alarm of its disk, and it raises none afterwards', () => {
    const keyValues = new KeyValues({ genesis });
    const changes: AlarmAction[] = [];
    keyValues.watchAlarms((action) => changes.push(action));
    keyValues.apply(1, 1, encodeEntry('alarm', 1, 1, raise(b, 'disk')[1]));
    const context = encodeContext({ process: 1, sequence: 2, action: { type: 'remove', id: b } });
    keyValues.apply(2, 1, encodeConfiguration(configurationOf([a]), context), 'configuration');
    expect(keyValues.alarms.areRaised).toBe(false);
    keyValues.apply(3, 1, encodeEntry('alarm', 1, 3, raise(b, 'disk')[1]));
    expect(keyValues.alarms.areRaised).toBe(false);
    expect(changes.map(({ type }) => type)).toEqual(['raise', 'lift']);
  });

  test('a cluster that begins with another one’s state begins without its alarms', () => {
    const keyValues = new KeyValues({ genesis });
    keyValues.apply(1, 1, encodeEntry('alarm', 1, 1, raise()[1]));
    keyValues.forgetMembers();
    expect(keyValues.alarms.areRaised).toBe(false);
  });
});
