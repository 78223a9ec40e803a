import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { Event, KeyValue, Event_EventType as Type } from '../../../../src/etcd/gen/kv.ts';
import { WatchResponse } from '../../../../src/etcd/gen/rpc.ts';
import { withDefaults } from '../../../../src/etcd/requests.ts';
import type { Change } from '../../../../src/member/mvcc/history.ts';
import { MvccStore } from '../../../../src/member/mvcc/store.ts';
import type { KeyRecord } from '../../../../src/member/mvcc/types.ts';
import { encodeEvents, fragmentsOf } from '../../../../src/member/serve/watch/watch-events.ts';
import { anyDelete, anyKey, put } from '../../mvcc/operations.ts';

const keyValue = ({ key, createRevision, modRevision, version, value, lease }: KeyRecord) => ({
  ...{ createRevision, modRevision, version, lease },
  key: Buffer.from(key, 'latin1'),
  value: Buffer.from(value),
});

/** The events as the generated code decodes them. */
function eventsOf(changes: readonly Change[]): Event[] {
  return changes.map((change) => {
    const { key, modRevision } = keyValue(change);
    const { previous: before } = change;
    return withDefaults(Event, {
      type: change.version === 0 ? Type.DELETE : Type.PUT,
      kv: change.version === 0 ? withDefaults(KeyValue, { key, modRevision }) : keyValue(change),
      ...(before !== undefined && before.version !== 0 && { prevKv: keyValue(before) }),
    });
  });
}

/** A store after some puts and deletions, and all its changes. */
const anyChanges = fc
  .array(
    fc.oneof(fc.tuple(anyKey, fc.string({ maxLength: 300 }), fc.constantFrom('0', '7587862094952331781')), anyDelete),
    { minLength: 1, maxLength: 20 },
  )
  .map((operations) => {
    const store = new MvccStore();
    store.grantLease('7587862094952331781', 10);
    for (const operation of operations) {
      if ('kind' in operation) store.deleteRange(operation);
      else store.put(put(operation[0], operation[1], { lease: operation[2] }));
    }
    return store.history.since(0, 1_000, 1_000_000).changes;
  });

const everything = { puts: true, deletes: true, previous: true };

describe('events', () => {
  test('are encoded as the generated code does it', async () => {
    await fc.assert(
      fc.property(anyChanges, (changes) => {
        const { count, bytes } = encodeEvents(changes, everything, -1);
        expect(count).toBe(changes.length);
        const response = withDefaults(WatchResponse, { events: eventsOf(changes) });
        expect(Buffer.from(bytes)).toEqual(Buffer.from(WatchResponse.encode(response).finish()));
      }),
      { seed: 31 },
    );
  });

  test('are split where a part would grow too large, without a loss', async () => {
    await fc.assert(
      fc.property(anyChanges, fc.integer({ min: 1, max: 1_000 }), (changes, limit) => {
        const events = encodeEvents(changes, everything, -1);
        const parts = fragmentsOf(events, limit);
        for (const { count, bytes } of parts) {
          expect(WatchResponse.decode(bytes).events).toHaveLength(count);
          if (count > 1) expect(bytes.length).toBeLessThan(limit);
        }
        expect(Buffer.concat(parts.map(({ bytes }) => bytes))).toEqual(Buffer.from(events.bytes));
      }),
      { seed: 32 },
    );
  });
});
