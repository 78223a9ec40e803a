/** Tests the database file of an etcd that a member makes while it sends it. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { Bolt } from '../../../src/archives/format/etcd/bolt.ts';
import { readBackendFacts } from '../../../src/archives/state/etcd/backend-file.ts';
import { readStateFacts } from '../../../src/archives/state/etcd/users-and-alarms.ts';
import { crc32c } from '../../../src/base/crc/crc32c.ts';
import { MvccStore } from '../../../src/member/mvcc/store.ts';
import { readEtcdState } from '../../../src/member/state/etcd-state.ts';
import { etcdFileOf } from '../../../src/member/state/state-as-etcd.ts';
import { newFolder } from '../../setup/folder.ts';
import { everyKey } from '../data.ts';
import { anyDelete, anyPut, anyTxn, bytes, hashOf, put } from '../mvcc/operations.ts';

const folder = newFolder();

const members = [
  {
    id: '8e9e05c52164694d',
    name: 'm0',
    peerUrls: ['http://m0:2380'],
    clientUrls: ['http://m0:2379'],
    isLearner: false,
  },
  { id: 'a1', name: '', peerUrls: ['http://m1:2380'], clientUrls: [], isLearner: true },
];

async function begun(store: MvccStore) {
  const leases = Array.from(store.leases.values(), ({ id, ttl }) => ({ id, ttl }));
  const beside = { members, leases, users: undefined, alarms: ['8e9e05c52164694d'], storageVersion: '3.6.0' };
  return etcdFileOf(store.snapshot({ index: 7, term: 2, attachment: {} }), beside);
}

/** `meanwhile`: called after each slice. */
async function fileOf(store: MvccStore, meanwhile: () => void = () => {}): Promise<Buffer> {
  const { sizeBytes, slices, version } = await begun(store);
  expect(version).toBe('3.6.0');
  const parts: Uint8Array[] = [];
  for await (const slice of slices) {
    parts.push(Uint8Array.from(slice));
    meanwhile();
  }
  const whole = Buffer.concat(parts);
  expect(whole.length).toBe(sizeBytes);
  return whole;
}

test('every state is complete in it, whatever is written, compacted and swept meanwhile', async () => {
  const operations = fc.array(fc.oneof(anyPut, anyDelete, anyTxn), { maxLength: 60 });
  await fc.assert(
    fc.property(operations, operations, fc.integer({ min: 0, max: 30 }), async (before, after, compactAt) => {
      const store = new MvccStore();
      store.grantLease('7', 60);
      const perform = (operation: (typeof before)[number]) => {
        try {
          if (operation.kind === 'put') store.put(operation);
          else if (operation.kind === 'delete') store.deleteRange(operation);
          else store.txn(operation);
        } catch {
          // An operation that the state refuses changes nothing.
        }
      };
      before.forEach(perform);
      const isCompacted = compactAt > 0 && compactAt <= store.revision;
      if (isCompacted) store.compact(compactAt);
      const [held, hash, { revision }] = [everyKey({ store }), hashOf(store).hash, store];
      const whole = await fileOf(store, () => {
        after.forEach(perform);
        if (store.revision > revision + 1) store.compact(store.revision);
        while (store.sweep());
        for (const _ of store.repack());
      });
      const path = join(folder, 'state.db');
      writeFileSync(path, whole);
      const again = await readEtcdState(path, revision);
      expect(everyKey(again)).toEqual(held);
      const read = async (position: number, length: number) => whole.subarray(position, position + length);
      expect(await readBackendFacts(read)).toMatchObject({
        ...{ index: 7, term: 2, revision: revision === 1 ? 0 : revision },
        servers: [
          { id: '8e9e05c52164694d', address: 'http://m0:2380', suffrage: 'voter' },
          { id: 'a1', address: 'http://m1:2380', suffrage: 'nonvoter' },
        ],
      });
      expect(await readStateFacts(read)).toMatchObject({
        alarms: [{ type: 'NoSpace', memberId: '8e9e05c52164694d' }],
        storageVersion: '3.6.0',
      });
      if (isCompacted) return;
      let crc = crc32c(0, bytes('key'));
      const keys = await (await Bolt.open(read)).bucket('key');
      for await (const [key, value] of keys!.entries()) crc = crc32c(crc32c(crc, key), value);
      expect(crc).toBe(hash);
    }),
    { seed: 20261222, numRuns: 60 },
  );
});

test('only the part that is being sent is in memory', async () => {
  const store = new MvccStore();
  for (let at = 0; at < 20_000; at++) store.put(put(`key ${at}`, 'x'.repeat(2_000 + (at % 50))));
  store.put(put('large', 'y'.repeat(3_000_000)));
  const { sizeBytes, slices } = await begun(store);
  expect(sizeBytes).toBeGreaterThan(40e6);
  const start = process.memoryUsage().arrayBuffers;
  let [sent, most] = [0, 0];
  for await (const slice of slices) {
    sent += slice.length;
    expect(slice.length).toBeLessThanOrEqual(256 * 1024);
    most = Math.max(most, process.memoryUsage().arrayBuffers - start);
  }
  expect(sent).toBe(sizeBytes);
  // Three times the largest value, and nothing that stays.
  expect(most).toBeLessThan(20e6);
});
