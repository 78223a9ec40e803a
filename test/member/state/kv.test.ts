import { describe, expect, test } from '@jest/globals';
import { etcdError } from '../../../src/etcd/errors.ts';
import { CompactionRequest, DeleteRangeRequest, PutRequest, TxnRequest } from '../../../src/etcd/gen/rpc.ts';
import { putOp, withDefaults } from '../../../src/etcd/requests.ts';
import { asMemberId } from '../../../src/member/raft/types.ts';
import { KeyValues } from '../../../src/member/state/kv.ts';
import { encodeEntry, type KvEntryKind } from '../../../src/member/state/kv-entries.ts';

const bytes = (text: string): Uint8Array => Buffer.from(text);
const putBytes = (key: string, value: string): Uint8Array =>
  PutRequest.encode(withDefaults(PutRequest, { key: bytes(key), value: bytes(value) })).finish();

/** A driver that records proposals, which the test then applies. */
function recorder(): { entries: Uint8Array[]; losing: ((code: Parameters<typeof etcdError>[0]) => void)[] } & {
  propose(data: Uint8Array, lost: (error: ReturnType<typeof etcdError>) => void): void;
} {
  const entries: Uint8Array[] = [];
  const losing: ((code: Parameters<typeof etcdError>[0]) => void)[] = [];
  return {
    entries,
    losing,
    propose(data, lost) {
      entries.push(data);
      losing.push((code) => lost(etcdError(code)));
    },
  };
}

const genesis = [{ id: asMemberId('ab'), name: 'm0', peerUrls: ['http://p:1'] }];
const request = withDefaults(PutRequest, { key: bytes('k'), value: bytes('v') });
const encoded = putBytes('k', 'v');

describe('entries', () => {
  test('make the same state on every member, whether it proposed them or not, also on one that loaded a snapshot', async () => {
    const log: [KvEntryKind, Uint8Array][] = [
      ['put', putBytes('a', '1')],
      ['put', putBytes('b', '2')],
      ['attributes', bytes(JSON.stringify({ memberId: 'ab', name: 'm0', clientUrls: ['http://h:1'] }))],
      ['put', PutRequest.encode(withDefaults(PutRequest, { key: bytes('c'), lease: '9' })).finish()],
      ['deleteRange', DeleteRangeRequest.encode(withDefaults(DeleteRangeRequest, { key: bytes('a') })).finish()],
      ['txn', TxnRequest.encode(withDefaults(TxnRequest, { success: [putOp({ key: bytes('t') })] })).finish()],
      ['compact', CompactionRequest.encode({ revision: 3, physical: false }).finish()],
      ['compact', CompactionRequest.encode({ revision: 3, physical: false }).finish()],
      ['put', putBytes('b', '3')],
    ];
    const entries = log.map(([kind, payload], i) => encodeEntry(kind, 1, i, payload));
    const whole = new KeyValues({ genesis });
    for (const [i, data] of entries.entries()) whole.apply(i + 1, 4, data);
    for (let cut = 0; cut <= entries.length; cut++) {
      const first = new KeyValues({ genesis });
      for (let i = 0; i < cut; i++) first.apply(i + 1, 4, entries[i]!);
      const second = new KeyValues({ genesis });
      await second.restore(first.snapshot().slices());
      expect(second.appliedIndex).toBe(cut);
      for (let i = cut; i < entries.length; i++) second.apply(i + 1, 4, entries[i]!);
      expect([...second.directory.members]).toEqual([
        ['ab', { name: 'm0', peerUrls: ['http://p:1'], clientUrls: ['http://h:1'], toVote: true }],
      ]);
      expect(await second.hash()).toEqual(await whole.hash());
      expect([second.revision, second.keys, second.appliedTerm]).toEqual([whole.revision, 2, 4]);
    }
  });

  test('without data, those of Raft itself, only raise the applied index', () => {
    const keyValues = new KeyValues();
    keyValues.apply(1, 1, new Uint8Array(0), 'noop');
    expect([keyValues.appliedIndex, keyValues.revision]).toEqual([1, 1]);
  });

  test('out of order, unknown or from a newer version stop the member', () => {
    const keyValues = new KeyValues();
    const entry = encodeEntry('put', 1, 1, encoded);
    expect(() => keyValues.apply(2, 1, entry)).toThrow(expect.objectContaining({ code: 'KV_OUT_OF_ORDER' }));
    keyValues.apply(1, 1, entry);
    expect(() => keyValues.apply(1, 1, entry)).toThrow(expect.objectContaining({ code: 'KV_OUT_OF_ORDER' }));
    const unknown = Uint8Array.from(entry);
    unknown[0] = 200;
    expect(() => keyValues.apply(2, 1, unknown)).toThrow(expect.objectContaining({ code: 'KV_UNKNOWN_ENTRY' }));
    expect(() => keyValues.apply(2, 1, entry.subarray(0, 4))).toThrow(
      expect.objectContaining({ code: 'KV_UNKNOWN_ENTRY' }),
    );
    expect(keyValues.appliedIndex).toBe(1);
  });

  test('return the client’s bytes unchanged', () => {
    const driver = recorder();
    const keyValues = new KeyValues();
    keyValues.propose(driver, 'put', request, encoded).catch(() => {});
    expect(Buffer.from(driver.entries[0]!.subarray(9))).toEqual(Buffer.from(encoded));
  });
});

describe('proposals', () => {
  test('are answered when applied, each with its own result', async () => {
    const driver = recorder();
    const keyValues = new KeyValues();
    const answers = [1, 2, 3].map(() => keyValues.propose(driver, 'put', request, encoded));
    for (const [i, data] of driver.entries.entries()) keyValues.apply(i + 1, 1, data);
    expect((await Promise.all(answers)).map(({ revision }) => revision)).toEqual([2, 3, 4]);
    expect(keyValues.waiting).toBe(0);
  });

  test('of another process with the same number are not confused with our own', () => {
    const [ours, theirs] = [recorder(), recorder()];
    const [mine, other] = [new KeyValues(), new KeyValues()];
    mine.propose(ours, 'put', request, encoded).catch(() => {});
    other.propose(theirs, 'put', request, encoded).catch(() => {});
    mine.apply(1, 1, theirs.entries[0]!);
    expect(mine.waiting).toBe(1);
  });

  test('that the driver loses or refuses at once are rejected, once', async () => {
    const driver = recorder();
    const keyValues = new KeyValues();
    const lost = keyValues.propose(driver, 'put', request, encoded);
    driver.losing[0]!('ETCD_LEADER_CHANGED');
    driver.losing[0]!('ETCD_STOPPED');
    await expect(lost).rejects.toMatchObject({ code: 'ETCD_LEADER_CHANGED' });
    const refusing = {
      propose: () => {
        throw etcdError('ETCD_NO_LEADER');
      },
    };
    await expect(keyValues.propose(refusing, 'put', request, encoded)).rejects.toMatchObject({
      code: 'ETCD_NO_LEADER',
    });
    const late = keyValues.propose(driver, 'put', request, encoded);
    driver.losing[1]!('ETCD_TIMEOUT');
    await expect(late).rejects.toMatchObject({ code: 'ETCD_TIMEOUT' });
    // The entry is applied after its client has got an error, and the state has it.
    keyValues.apply(1, 1, driver.entries[1]!);
    expect([keyValues.revision, keyValues.waiting]).toEqual([2, 0]);
  });
});

describe('restore', () => {
  test('keeps the old state when the snapshot is incomplete, or not of this program', async () => {
    const driver = recorder();
    const keyValues = new KeyValues();
    keyValues.propose(driver, 'put', request, encoded).catch(() => {});
    keyValues.apply(1, 1, driver.entries[0]!);
    const [slice] = [...keyValues.snapshot().slices()];
    await expect(new KeyValues().restore([slice!])).resolves.toBeUndefined();
    await expect(keyValues.restore([slice!.subarray(0, 100)])).rejects.toMatchObject({
      code: 'MVCC_SNAPSHOT_TRUNCATED',
    });
    expect([keyValues.revision, keyValues.appliedIndex]).toEqual([2, 1]);
  });

  test('RA-15 replaces the state: keys that only the old state had are gone', async () => {
    const [driver, other] = [recorder(), recorder()];
    const [mine, theirs] = [new KeyValues(), new KeyValues()];
    for (const [keyValues, to, puts] of [
      [mine, driver, 3],
      [theirs, other, 1],
    ] as const) {
      for (let i = 0; i < puts; i++) keyValues.propose(to, 'put', request, encoded).catch(() => {});
      to.entries.forEach((entry, at) => {
        keyValues.apply(at + 1, 1, entry);
      });
    }
    expect([mine.revision, mine.appliedIndex]).toEqual([4, 3]);
    await mine.restore(theirs.snapshot().slices());
    expect([mine.revision, mine.appliedIndex]).toEqual([2, 1]);
    expect([...mine.snapshot().slices()]).toEqual([...theirs.snapshot().slices()]);
  });

  test('for a new cluster contains no members of the old one', async () => {
    const driver = recorder();
    const keyValues = new KeyValues({ genesis });
    const published = keyValues.publish(driver, { memberId: asMemberId('ab'), name: 'm0', clientUrls: [] });
    keyValues.apply(1, 1, driver.entries[0]!);
    await published;
    expect(keyValues.directory.hasStarted(asMemberId('ab'))).toBe(true);
    keyValues.forgetMembers();
    const again = new KeyValues();
    await again.restore(keyValues.snapshot().slices());
    expect(again.directory.hasStarted(asMemberId('ab'))).toBe(false);
  });
});
