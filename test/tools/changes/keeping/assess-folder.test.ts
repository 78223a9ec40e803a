/** What the names of objects and the snapshots tell about gaps, the earliest moment, and the need for a snapshot. */
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { Link } from '../../../../src/archives/changes/change-chain.ts';
import { coverRevisions } from '../../../../src/archives/changes/change-chain.ts';
import { MINUTE_MS } from '../../../../src/base/time-units.ts';
import { assessFolder, condenseLinks } from '../../../../src/tools/changes/keeping/assess-folder.ts';
import type { Base } from '../../../../src/tools/changes/keeping/list-bases.ts';
import { baseOf, folder, prefix, start } from './names.ts';

/** In these tables, revision N is reached in minute N. */
const at = (minutes: number) => start + minutes * MINUTE_MS;
const link = (first: number, last: number, minute = last): Link => ({ first, last, safeUntil: at(minute) });
const base = (revision: number, oldest = revision) => baseOf(revision, at(revision), { oldest });

function assess(links: readonly Link[], bases: readonly Base[], keptSince = 0) {
  const { anyMomentSince, gaps, needsSnapshotAfter } = assessFolder(
    folder,
    new Map([[folder, links]]),
    bases,
    keptSince,
  );
  const since = anyMomentSince && (anyMomentSince - start) / MINUTE_MS;
  return [since, gaps.map((gap) => `${gap.afterRevision}|${gap.nextRevision}`).join(' '), needsSnapshotAfter];
}

const broken = [link(11, 20), link(31, 40)];

test.each([
  ['no snapshot yet', [link(11, 10)], [], [undefined, '', 10]],
  ['a snapshot from before the changes', [link(11, 20)], [base(5)], [undefined, '', 10]],
  ['a snapshot of another cluster', [link(11, 20)], [{ ...base(15), clusterId: 'c2' }], [undefined, '', 10]],
  ['changes before the first snapshot are no gap', [link(11, 20)], [base(15), base(18)], [15, '', undefined]],
  ['a snapshot that the follower has not caught up with', [link(11, 20)], [base(25)], [25, '', undefined]],
  ['a gap without a snapshot behind it', broken, [base(10)], [10, '20|31', 30]],
  ['a gap lasts until the history of the next snapshot', broken, [base(10), base(38, 35)], [10, '20|35', undefined]],
  ['also if that snapshot is ahead', broken, [base(10), base(50, 45)], [10, '20|45', undefined]],
  ["a snapshot's history narrows a gap", broken, [base(10), base(38, 25)], [10, '20|25', undefined]],
  ["a snapshot's history closes a gap", broken, [base(10), base(38, 21)], [10, '', undefined]],
  ['a snapshot within a gap', broken, [base(10), base(26, 24), base(30)], [10, '20|24 26|30', undefined]],
  [
    'a run without a base is part of the gap',
    [...broken, link(51, 60)],
    [base(10), base(50)],
    [10, '20|50', undefined],
  ],
  ['a gap before a marker', [link(11, 20), link(31, 30)], [base(10)], [10, '20|30', 30]],
  ['a snapshot that the changes refute', [link(11, 20, 99)], [base(25)], [undefined, '', 10]],
])('%s', (_, links, bases, expected) => expect(assess(links, bases)).toEqual(expected));

test('a gap has the times of the moments beside it', () => {
  const { gaps } = assessFolder(folder, new Map([[folder, broken]]), [base(10), base(35)], 0);
  expect(gaps).toEqual([{ afterRevision: 20, nextRevision: 35, from: at(20), until: at(35) }]);
});

test('a gap from before keepDays is past, and so are the moments before it', () => {
  expect(assess(broken, [base(10), base(35)], at(36))).toEqual([35, '', undefined]);
});

test('after a restore under the same ID, snapshots of the earlier history are no base', () => {
  const second = `${prefix}c1-2/`;
  const folders = new Map([
    [folder, [link(2, 50)]],
    [second, [link(21, 30, 56)]],
  ]);
  const need = (...bases: Base[]) => assessFolder(second, folders, bases, 0).needsSnapshotAfter;
  expect([need(base(25)), need(base(52)), need(baseOf(25, at(55)))]).toEqual([20, 20, undefined]);
  expect(assessFolder(folder, folders, [baseOf(25, at(55))], 0).anyMomentSince).toBeUndefined();
});

test('from the first base on, a revision is in a gap exactly if nothing restores it', async () => {
  const objects = fc.array(fc.record({ size: fc.nat(4), isLost: fc.nat(4) }), { minLength: 1, maxLength: 25 });
  const snapshots = fc.array(fc.record({ place: fc.nat(), back: fc.nat(12) }), { maxLength: 5 });
  const property = fc.property(objects, snapshots, (written, taken) => {
    let last = 1;
    const links = [link(2, 1)];
    for (const { size, isLost } of written) {
      if (isLost > 0) links.push(link(last + 1, last + size));
      last += size;
    }
    links.push(link(last + 1, last));
    const bases = taken.map(({ place, back }) => base(1 + (place % last), Math.max(1, 1 + (place % last) - back)));
    bases.push(base(1));
    const canRestore = (revision: number) =>
      bases.some((one) => one.oldest <= revision && coverRevisions(links, one.revision, revision));
    const found = assessFolder(folder, new Map([[folder, links]]), bases, 0);
    const { gaps, needsSnapshotAfter = Number.POSITIVE_INFINITY } = found;
    for (let revision = 1; revision < Math.min(last + 1, needsSnapshotAfter); revision++)
      expect(gaps.some((gap) => gap.afterRevision < revision && revision < gap.nextRevision)).toBe(
        !canRestore(revision),
      );
    expect(found.needsSnapshotAfter === undefined).toBe(canRestore(last));
    expect(assessFolder(folder, new Map([[folder, condenseLinks(links)]]), bases, 0)).toEqual(found);
  });
  await fc.assert(property, { seed: 48, numRuns: 300 });
});
