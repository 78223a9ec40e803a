import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { WholeRevisions } from '../../src/engines/whole-revisions.ts';
import { Event_EventType, KeyValue } from '../../src/etcd/gen/kv.ts';
import { WatchResponse } from '../../src/etcd/gen/rpc.ts';
import { withDefaults } from '../../src/etcd/requests.ts';
import { decodeWatchResponse } from '../../src/etcd/watch-call.ts';

const eventAt = (modRevision: number, sub = 0) => ({
  type: (modRevision + sub) % 3 === 0 ? Event_EventType.DELETE : Event_EventType.PUT,
  kv: withDefaults(KeyValue, { key: Buffer.from(`k${sub}`), modRevision }),
  prevKv: undefined,
});

function receive(revisions: WholeRevisions, events: ReturnType<typeof eventAt>[], fragment: boolean) {
  const header = { clusterId: '7', memberId: '8', revision: 999, raftTerm: 2 };
  const answer = decodeWatchResponse(
    WatchResponse.encode(withDefaults(WatchResponse, { header, events, fragment })).finish(),
  );
  expect(answer).toMatchObject({ header, fragment });
  return revisions.add(answer.events, answer.fragment);
}

test.each([
  ['changes', 1, 150_001],
  ['bytes', 2 ** 20, 26],
])('a revision with too many %s is noticed before it is whole', (_, keyBytes, perFragment) => {
  const kv = withDefaults(KeyValue, { key: Buffer.alloc(keyBytes), modRevision: 2 });
  const fragment = Array(perFragment).fill({ isDeletion: true, record: Buffer.from(KeyValue.encode(kv).finish()) });
  const revisions = new WholeRevisions(1);
  const states = Array.from({ length: 5 }, () => [revisions.add(fragment, true).length, revisions.isOverfull]);
  expect(states).toEqual([...Array(4).fill([0, false]), [0, true]]);
});

test('however answers are split, each list has whole revisions that follow one another', async () => {
  const sizes = fc.array(fc.nat(4), { maxLength: 20 });
  await fc.assert(
    fc.property(
      sizes,
      fc.nat(5),
      fc.iterator(fc.integer({ min: 1, max: 7 }), { minLength: Infinity }),
      (counts, after, lengths) => {
        const events = counts.flatMap((count, at) => Array.from({ length: count }, (_, sub) => eventAt(at + 1, sub)));
        const revisions = new WholeRevisions(after);
        const lists = [];
        for (const rest = [...events]; rest.length > 0;)
          lists.push(...receive(revisions, rest.splice(0, lengths.next().value), rest.length > 0));
        for (const list of lists) {
          const [first, last] = [list[0]!.revision, list.at(-1)!.revision];
          expect(counts.slice(first - 1, last)).not.toContain(0);
          expect(list.length).toBe(counts.slice(first - 1, last).reduce((a, b) => a + b));
        }
        expect(
          lists.flat().map(({ isDeletion, record, sub }) => [isDeletion, record.toString('hex'), `k${sub}`]),
        ).toEqual(
          events
            .filter(({ kv }) => kv.modRevision > after)
            .map(({ type, kv }) => [
              type === Event_EventType.DELETE,
              Buffer.from(KeyValue.encode(kv).finish()).toString('hex'),
              Buffer.from(kv.key).toString(),
            ]),
        );
      },
    ),
    { seed: 1, numRuns: 200 },
  );
});

test('a revision that comes again is refused', () => {
  const revisions = new WholeRevisions(1);
  receive(revisions, [eventAt(2), eventAt(3)], false);
  expect(() => receive(revisions, [eventAt(3, 1)], false)).toThrow('revision 3 after revision 3');
});
