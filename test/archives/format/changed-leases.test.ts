import { expect, test } from '@jest/globals';
import {
  encodeLeasedKeys,
  findMarked,
  markOf,
  mayEndLeases,
  planLeaseEnds,
  spareLeases,
} from '../../../src/archives/format/changed-leases.ts';
import type { LineageOrigin } from '../../../src/base/lineage.ts';

const id = '7';
const [none, a, b] = [
  '',
  encodeLeasedKeys([{ key: 'a', createRevision: 2 }]),
  encodeLeasedKeys([{ key: 'b', createRevision: 3 }]),
];
const held = (keys: string) => new Map([[id, keys]]);
const marked = (keys: string) => new Map([...held(keys), [markOf(id), none]]);
const ended = new Map<string, string>();
const taken = (keys: string, more: [string, string][] = []) => new Map([['8', keys], ...more]);
const again = encodeLeasedKeys([{ key: 'a', createRevision: 9 }]);
const own: LineageOrigin = { aside: 1, until: 5 };
const whole: LineageOrigin = { archive: { key: 'a.snap' } };
const moment: LineageOrigin = { ...whole, until: 5 };

test.each([
  ['keeps its keys', a, { source: held(a) }, own, 'stays'],
  ['never had a key', none, { source: held(none) }, own, 'stays'],
  ['loses its only key', none, { source: held(a) }, own, 'is dropped'],
  ['gains a key', a, { source: held(none) }, own, 'is marked'],
  ['gets other keys', a, { source: held(b) }, own, 'is marked'],
  ['had ended since the moment', a, { source: ended }, own, 'is marked'],
  ['loses its only key by an undo', none, { source: held(none), givenUp: held(a) }, own, 'is marked'],
  ['comes back by an undo', a, { source: held(a), givenUp: ended }, own, 'stays'],
  ['gets its keys back before clients came in', a, { source: held(a), givenUp: marked(b) }, own, 'stays'],
  ['was marked by the first attempt', a, { source: held(a), givenUp: marked(a) }, own, 'is marked'],
  ['has the same keys in an archive', a, { givenUp: held(a) }, whole, 'stays'],
  ['loses its only key by an archive', none, { givenUp: held(a) }, whole, 'is marked'],
  ['comes back with a whole archive', a, { givenUp: ended }, whole, 'stays'],
  ['had ended since a moment in an archive', a, { givenUp: ended }, moment, 'is marked'],
  ['comes back by an archive with a key that another lease holds', a, { givenUp: taken(again) }, whole, 'is marked'],
  ['comes back by an undo with such a key', a, { source: held(a), givenUp: taken(again) }, own, 'is marked'],
  ['comes back beside a lease with other keys', a, { givenUp: taken(b) }, whole, 'stays'],
  [
    'gets its key back from a failed restore',
    a,
    { source: held(a), givenUp: taken(again, [[markOf('8'), none]]) },
    own,
    'stays',
  ],
  ['cannot be compared', a, {}, moment, 'stays'],
] as const)('a lease that %s', (_, keys, earlier, origin, outcome) => {
  const lineage = { number: 3, origin };
  expect(planLeaseEnds(held(keys), earlier, lineage)).toEqual({
    dropped: outcome === 'is dropped' ? [id] : [],
    marks: outcome === 'is marked' ? [markOf(id)] : [],
  });
  if (outcome !== 'stays') expect(mayEndLeases(earlier, lineage)).toBe(true);
});

test('a lease is not marked twice', () => {
  expect(planLeaseEnds(marked(a), { source: marked(b) }, { number: 2, origin: own })).toEqual({
    dropped: [],
    marks: [],
  });
});

test('the order of keys does not count, and a key that was created again is another one', () => {
  const [x, y] = [
    { key: 'x', createRevision: 2 },
    { key: 'y', createRevision: 3 },
  ];
  expect(encodeLeasedKeys([x, y])).toBe(encodeLeasedKeys([y, x]));
  expect(encodeLeasedKeys([x])).not.toBe(encodeLeasedKeys([{ ...x, createRevision: 4 }]));
});

test('a mark names its lease and not the other way round, in every version', () => {
  expect(findMarked(new Set([id, '-8', '9', markOf(id), markOf('-8'), markOf('10')]))).toEqual([id, '-8']);
  expect(markOf(id)).toBe('6909461535120175523');
});

test.each([
  [{ marksEndedLeases: true }, whole, [markOf(id)]],
  [{}, moment, []],
])('where short leases end, only the rule decides about a longer one that had ended: %j', (rule, origin, marks) =>
  expect(planLeaseEnds(held(a), { givenUp: ended }, { number: 3, origin, endsLeasesUpTo: 600, ...rule }).marks).toEqual(
    marks,
  ),
);

test.each([
  ['lives with the same keys', held(a), [id]],
  ['lives with other keys', held(b), []],
  ['lives with a key that was created again', held(again), []],
  ['lives without its keys', held(none), []],
  ['has ended, while another one has its key', taken(a), []],
  ['may live, in data that cannot be read', undefined, []],
])('a short lease that %s: %j spares %j', (_, living, ids) =>
  expect([...spareLeases(held(a), living).ids]).toEqual(ids),
);

test('members report the same only if they have spared the same leases, and know that', () => {
  const both = taken(b, [[id, a]]);
  const reports = [both, held(a), taken(b), undefined, ended].map((living) => spareLeases(both, living).spared);
  expect([new Set(reports).size, reports.at(-1)]).toEqual([5, undefined]);
  expect(spareLeases(new Map([...both].reverse()), both).spared).toBe(reports[0]);
  expect(spareLeases(ended, undefined).spared).toBeUndefined();
});
