import { afterEach, describe, expect, test } from '@jest/globals';
import type { EtcdClient } from '../../../src/etcd/client.ts';
import { type EtcdError, etcdError } from '../../../src/etcd/errors.ts';
import {
  type AlarmRequest,
  AlarmRequest_AlarmAction,
  AlarmType,
  PutRequest,
  type RequestOp,
  TxnRequest,
} from '../../../src/etcd/gen/rpc.ts';
import { methods } from '../../../src/etcd/methods.ts';
import { deleteOp, putOp, rangeOp, withDefaults } from '../../../src/etcd/requests.ts';
import { asMemberId, type MemberId } from '../../../src/member/raft/types.ts';
import { Quota } from '../../../src/member/serve/quota.ts';
import { KeyValues } from '../../../src/member/state/kv.ts';
import { encodeEntry } from '../../../src/member/state/kv-entries.ts';
import { putCost, txnCost } from '../../../src/member/state/kv-messages.ts';
import { patientClient } from '../../etcd/client.ts';
import { type Single, startSingle } from '../../etcd/single.ts';
import { memoryLog } from '../memory-log.ts';

const bytes = (text: string): Uint8Array => new Uint8Array(Buffer.from(text));
const putOf = (size: number): PutRequest => withDefaults(PutRequest, { key: bytes('k'), value: new Uint8Array(size) });
const inTxn = (size: number): RequestOp => putOp(putOf(size));

describe('the cost of a request', () => {
  test('RS-24 as in etcd: 256 bytes, key and value a put, and the costlier branch of a transaction', () => {
    expect(putCost(putOf(100))).toBe(357);
    expect(txnCost(withDefaults(TxnRequest, { success: [inTxn(1), inTxn(2)], failure: [inTxn(100)] }))).toBe(517);
    expect(txnCost(withDefaults(TxnRequest, { success: [inTxn(1)], failure: [inTxn(1000)] }))).toBe(1257);
  });

  test('RS-24 reads and deletes cost nothing; a nested transaction costs what it contains, unlike in etcd', () => {
    const free = [rangeOp({ key: bytes('k') }), deleteOp({ key: bytes('k') })];
    expect(txnCost(withDefaults(TxnRequest, { success: free, failure: free }))).toBe(0);
    const inner = withDefaults(TxnRequest, { failure: [inTxn(10)] });
    const outer: RequestOp = { request: { $case: 'requestTxn', value: inner } };
    expect(txnCost(withDefaults(TxnRequest, { success: [outer] }))).toBe(267);
  });
});

/** A member with its log. The test applies the entries. */
function member(bytesOfQuota: number, heapBytes = Number.POSITIVE_INFINITY) {
  const keyValues = new KeyValues();
  const memberId = asMemberId('a');
  const { log, messages } = memoryLog();
  const state = {
    linearized: 0,
    lose: undefined as EtcdError | undefined,
    /** Entries that arrive with the next linearizable read. */
    behind: [] as Uint8Array[],
    proposed: 0,
    stuck: false,
  };
  const apply = (data: Uint8Array): void => keyValues.apply(keyValues.appliedIndex + 1, 1, data);
  const driver = {
    memberId,
    propose: (data: Uint8Array, lost: (error: EtcdError) => void) => {
      state.proposed++;
      if (state.lose) lost(state.lose);
      else setImmediate(() => apply(data));
    },
    linearize: async () => {
      state.linearized++;
      for (const data of state.behind.splice(0)) apply(data);
    },
  };
  const alarm = (type: 'raise' | 'disarm', id: MemberId = memberId): Uint8Array =>
    encodeEntry('alarm', 1, 1, bytes(JSON.stringify({ type, memberId: id, cause: 'quota' })));
  return {
    quota: new Quota({ bytes: bytesOfQuota, heapBytes, keyValues, driver, isStuck: () => state.stuck, log }),
    keyValues,
    state,
    apply,
    alarm,
    messages,
  };
}

describe('the quota', () => {
  test('RS-24 a request that fits is admitted at once; one that does not is refused, after the alarm was raised', async () => {
    const { quota, keyValues, state } = member(1000);
    expect(quota.admit(999)).toBeUndefined();
    expect(state).toMatchObject({ linearized: 0, proposed: 0 });
    await expect(quota.admit(1000)).rejects.toMatchObject({ code: 'ETCD_NO_SPACE' });
    expect(keyValues.alarms.active).toEqual([{ type: 'NOSPACE', memberId: 'a' }]);
    expect(keyValues.alarms.has(asMemberId('a'), 'quota')).toBe(true);
    await expect(quota.admit(1)).rejects.toMatchObject({ code: 'ETCD_NO_SPACE' });
    expect(quota.admit(0)).toBeUndefined();
    expect(state.proposed).toBe(1);
  });

  test('a full heap refuses writes even without a quota, by the same alarm', async () => {
    const { quota, keyValues, apply } = member(-1, 2_000);
    const put = () => apply(encodeEntry('put', 1, 1, PutRequest.encode(putOf(1)).finish()));
    while (quota.admits(1)) put();
    expect([keyValues.store.versions, Math.floor(quota.heapShare)]).toEqual([15, 1]);
    await expect(quota.admit(1)).rejects.toMatchObject({ code: 'ETCD_NO_SPACE' });
    expect(keyValues.alarms).toMatchObject({ attachment: { a: ['quota'] } });
    expect(quota.admit(0)).toBeUndefined();
  });

  test('RS-24 many refusals at once raise one alarm', async () => {
    const { quota, state } = member(1000);
    await Promise.allSettled([2000, 3000, 4000].map((cost) => quota.admit(cost)));
    expect(state.proposed).toBe(1);
  });

  test('RS-24 without a quota no request is too large, but an alarm of another member counts', async () => {
    const { quota, apply, alarm } = member(-1);
    expect(quota.admit(Number.MAX_SAFE_INTEGER)).toBeUndefined();
    apply(alarm('raise', asMemberId('b')));
    await expect(quota.admit(1)).rejects.toMatchObject({ code: 'ETCD_NO_SPACE' });
  });

  test('RS-24 a member that has not heard yet that the alarm was disarmed asks before it refuses', async () => {
    const { quota, apply, alarm, state } = member(1000);
    apply(alarm('raise'));
    state.behind.push(alarm('disarm'));
    await expect(quota.admit(1)).resolves.toBeUndefined();
    expect(state).toMatchObject({ linearized: 1, proposed: 0 });
  });

  test('RS-24 while the log waits for room, puts are refused without a question to the leader, and deletes are not', async () => {
    const { quota, state } = member(1000);
    state.stuck = true;
    await expect(quota.admit(1)).rejects.toMatchObject({ code: 'ETCD_NO_SPACE' });
    expect([quota.admit(0), quota.isStuck, state.linearized, state.proposed]).toEqual([undefined, true, 0, 0]);
    state.stuck = false;
    expect(quota.admit(1)).toBeUndefined();
  });

  test('RS-24 a request is refused as well when the alarm cannot be raised, which is logged', async () => {
    const { quota, state, keyValues, messages } = member(1000);
    state.lose = etcdError('ETCD_NO_LEADER');
    await expect(quota.admit(2000)).rejects.toMatchObject({ code: 'ETCD_NO_SPACE' });
    expect(keyValues.alarms.areRaised).toBe(false);
    expect(messages()).toEqual(['could not raise the alarm of the quota']);
  });
});

describe('over etcd’s protocol', () => {
  let single: Single;
  let client: EtcdClient;
  afterEach(async () => {
    client.close();
    await single.close();
  });
  const start = async (): Promise<void> => {
    single = await startSingle({ quotaBytes: 10_000 });
    client = patientClient({ endpoints: [single.url] });
  };
  const large = { key: bytes('large'), value: new Uint8Array(10_000) };

  test('RS-24 puts are refused in etcd’s words, reads and deletes go on, and the status gives the reason', async () => {
    await start();
    await client.put({ key: bytes('k'), value: bytes('v') });
    expect(await client.status()).toMatchObject({ dbSizeQuota: 10_000, errors: [] });
    const refused = { code: 'ETCD_NO_SPACE', status: 8, message: 'etcdserver: mvcc: database space exceeded' };
    await expect(client.put(large)).rejects.toMatchObject(refused);
    await expect(client.put({ key: bytes('tiny') })).rejects.toMatchObject(refused);
    await expect(client.txn({ success: [inTxn(1)] })).rejects.toMatchObject(refused);
    expect((await client.range({ key: bytes('k') })).kvs).toHaveLength(1);
    expect((await client.deleteRange({ key: bytes('k') })).deleted).toBe(1);
    const { errors } = await client.status();
    expect(errors).toEqual(['memberID:10276657743932975437 alarm:NOSPACE ']);
    expect((await client.alarms()).alarms).toEqual([{ memberID: '10276657743932975437', alarm: 1 }]);
  });

  test('RS-24 a client may raise the alarm of any member, and disarm it; the answer lists the changed alarms', async () => {
    await start();
    const ask = async (action: AlarmRequest['action'], alarm: AlarmRequest['alarm'], memberID = '171') =>
      (await client.call(methods.alarm, { action, memberID, alarm })).alarms;
    const { GET, ACTIVATE, DEACTIVATE } = AlarmRequest_AlarmAction;
    const { NONE, NOSPACE, CORRUPT } = AlarmType;
    const alarm = { memberID: '171', alarm: NOSPACE };
    expect(await ask(ACTIVATE, NONE)).toEqual([]);
    expect(await ask(ACTIVATE, NOSPACE)).toEqual([alarm]);
    expect(await ask(ACTIVATE, NOSPACE)).toEqual([alarm]);
    await expect(client.put({ key: bytes('k') })).rejects.toMatchObject({ code: 'ETCD_NO_SPACE' });
    expect([await ask(GET, NONE), await ask(GET, NOSPACE), await ask(GET, CORRUPT)]).toEqual([[alarm], [alarm], []]);
    expect(await ask(DEACTIVATE, CORRUPT)).toEqual([]);
    expect(await ask(DEACTIVATE, NOSPACE, '172')).toEqual([]);
    expect(await ask(DEACTIVATE, NOSPACE)).toEqual([alarm]);
    await client.put({ key: bytes('k') });
  });
});
