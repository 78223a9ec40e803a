import type { ChangeBatch, ChangeEntry } from '../../../src/archives/changes/change-object.ts';
import { KeyValue } from '../../../src/etcd/gen/kv.ts';

export function toChange(
  revision: number,
  sub: number,
  key: string,
  value?: string | Buffer,
  lease = '0',
): ChangeEntry {
  const isDeletion = value === undefined;
  const [createRevision, version] = isDeletion ? [0, 0] : [revision, 1];
  const fields = { key: Buffer.from(key), value: Buffer.from(value ?? ''), createRevision, version, lease };
  const record = Buffer.from(KeyValue.encode({ ...fields, modRevision: revision }).finish());
  return { revision, sub, isDeletion, record };
}

/** What the files in `testdata` hold. */
export const sampleBatch: ChangeBatch = {
  clusterId: 'c1',
  engine: 'Etcd',
  first: 5,
  last: 7,
  safeUntil: Date.parse('2026-12-22T14:03:30Z'),
  changes: [
    toChange(5, 0, '/a', 'one'),
    toChange(6, 0, '/b', 'two', '-9007199254740995'),
    toChange(6, 1, '/a'),
    toChange(6, 2, '/c', ''),
    toChange(7, 0, '/b'),
  ],
  leases: new Map([[-9007199254740995n, 30]]),
  times: [
    { time: Date.parse('2026-12-22T14:03:21.500Z'), revision: 5 },
    { time: Date.parse('2026-12-22T14:03:26Z'), revision: 7 },
  ],
};

export const sampleKey = { id: 'k', key: Buffer.alloc(32, 7) };
export const sampleKeys = { place: 'a test', held: async () => new Map([[sampleKey.id, sampleKey.key]]) };
