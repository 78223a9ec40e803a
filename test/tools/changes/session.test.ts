/** What real members do only by their bugs, or seldom: they leave out a revision, or fall silent. */
import { expect, test } from '@jest/globals';
import type { ChangeFeed, WatchedChange } from '../../../src/engines/change-feed.ts';
import { KeyValue } from '../../../src/etcd/gen/kv.ts';
import { withDefaults } from '../../../src/etcd/requests.ts';
import { Ledger } from '../../../src/tools/changes/ledger.ts';
import type { Outbox, Parcel } from '../../../src/tools/changes/outbox.ts';
import { FollowSession, type Limits, StalledError } from '../../../src/tools/changes/session.ts';

const changeAt = (revision: number): WatchedChange => {
  const record = KeyValue.encode(withDefaults(KeyValue, { key: Buffer.from('k'), modRevision: revision })).finish();
  return { revision, sub: 0, isDeletion: false, record: Buffer.from(record), lease: 0 };
};

/** The watch sends these revisions, and then nothing. The cluster is at revision `present`. */
function follow(sent: readonly number[], present: number, maxBehind = 100) {
  async function* changes() {
    for (const revision of sent) yield [changeAt(revision)];
    await new Promise(() => {});
  }
  const parcels: Parcel[] = [];
  const gaps: number[][] = [];
  const outbox = { emptied: async () => {}, add: async (parcel: Promise<Parcel>) => void parcels.push(await parcel) };
  const read = async () => ({ time: Date.now(), at: performance.now(), revision: present });
  const session = new FollowSession({
    engine: 'Etcd',
    everyMs: 10,
    feed: { maxBehind } as ChangeFeed,
    watch: { changes: changes(), close: () => {} },
    ledger: new Ledger({ clusterId: 'a', folder: 'f/', revision: 1, safeUntil: 0, witnesses: [] }),
    outbox: outbox as Outbox,
    shared: { limits: { markerMs: 1e9, objectBytes: 1e9, allBytes: 1e9 } as Limits, openBytes: 0 },
    stallMs: 50,
    untilRevision: Number.POSITIVE_INFINITY,
    stop: new AbortController().signal,
    read,
    onSafe: () => {},
    onGap: (...gap) => gaps.push(gap),
  });
  return { parcels, gaps, ended: read().then((first) => session.run(first)) };
}

test('a revision that is left out is a gap, and a watch that falls silent is given up with nothing safe', async () => {
  const { parcels, gaps, ended } = follow([2, 3, 5, 6], 7);
  await expect(ended).rejects.toBeInstanceOf(StalledError);
  expect(gaps).toEqual([[3, 5]]);
  expect(parcels).toMatchObject([
    { first: 2, last: 3, safeUntil: 0 },
    { first: 5, last: 6, safeUntil: 0 },
  ]);
});

test('a watch that falls far behind is ended', async () => {
  const { parcels, ended } = follow([2], 200);
  await ended;
  expect(parcels).toMatchObject([{ first: 2, last: 2 }]);
});
