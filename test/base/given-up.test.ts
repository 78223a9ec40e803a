import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { formatRestores, givenUpBy, parseRestores, restoresOf } from '../../src/base/given-up.ts';
import { raisedAbove } from '../../src/base/lineage.ts';

const creationTimestamp = '2026-11-22T00:00:00Z';
const createdAt = '2026-11-23T00:00:00Z';

/** Each restore as its name, the revision that it brought back, and the last one that it replaced. */
const clusterAfter = (...all: readonly (readonly [string, number, number])[]) => ({
  metadata: { creationTimestamp },
  status: { pastRestores: all.map(([name, revision, last]) => ({ name, revision, from: { revision: last } })) },
});

test('a state is given up exactly if it has a write that the present data lack, after any restores, undos and recoveries', async () => {
  const deed = fc.record({ kind: fc.constantFrom('write', 'write', 'restore', 'recover'), choice: fc.nat() });
  await fc.assert(
    fc.property(fc.array(deed, { maxLength: 30, size: 'max' }), (deeds) => {
      // A restore counts as a write too, since going back before it takes it out.
      const states = [{ revision: 1, writes: [] as readonly number[] }];
      const restores: [string, number, number][] = [];
      for (const [at, { kind, choice }] of deeds.entries()) {
        const present = states.at(-1)!;
        const from = kind === 'restore' ? states[choice % states.length]! : present;
        if (kind === 'restore') restores.push([`r${at}`, from.revision, present.revision]);
        const revision = kind === 'write' ? present.revision + 1 : raisedAbove(from.revision, present.revision);
        states.push({ revision, writes: [...from.writes, at] });
      }
      const known = restoresOf(clusterAfter(...restores));
      const kept = states.at(-1)!.writes;
      expect(states.map(({ revision }) => givenUpBy(known, { revision, createdAt }) !== undefined)).toEqual(
        states.map(({ writes }) => writes.some((write) => !kept.includes(write))),
      );
    }),
    { seed: 7, numRuns: 500 },
  );
});

test('an undo gives up what was written since the restore, and makes the state of before good again', () => {
  const restores = restoresOf(clusterAfter(['oops', 70, 90], ['undo', 90, 1_000_000_075]));
  const noted = (revision: number, by?: string) => givenUpBy(restores, { revision, createdAt, givenUpBy: by });
  expect([noted(80, 'oops'), noted(1_000_000_072), noted(2_000_000_090)]).toEqual([undefined, 'undo', undefined]);
});

test('an empty cluster that gets the archive of a lost one gives up all its own states, and none of the lost one', () => {
  const restores = restoresOf(clusterAfter(['back', 5_000, 3]));
  expect(givenUpBy(restores, { revision: 2, createdAt })).toBe('back');
  expect(givenUpBy(restores, { revision: 2, createdAt: '2026-11-21T00:00:00Z' })).toBeUndefined();
});

test('a note stays if the cluster is gone, is a later one, or has forgotten the restore', () => {
  const archive = { revision: 80, createdAt, givenUpBy: 'oops' };
  expect(givenUpBy(undefined, archive)).toBe('oops');
  expect(givenUpBy(restoresOf(clusterAfter(['later', 200, 300])), archive)).toBe('oops');
  const older = { ...archive, createdAt: '2026-11-21T00:00:00Z' };
  expect(givenUpBy(restoresOf(clusterAfter(['oops', 200, 300])), older)).toBe('oops');
});

test('what a cluster remembers is read back from an origin, and nothing from a damaged one', async () => {
  const restore = fc.tuple(fc.stringMatching(/^[a-z0-9.-]{1,52}$/), fc.maxSafeNat(), fc.maxSafeNat());
  await fc.assert(
    fc.property(fc.array(restore, { minLength: 1 }), fc.constantFrom(',', ':', ',x', 'x'), (all, damage) => {
      const cluster = clusterAfter(...all);
      const value = formatRestores(restoresOf(cluster)!);
      expect(parseRestores(value)).toEqual(restoresOf(cluster));
      expect([parseRestores(`${value}${damage}`), parseRestores(`${damage}${value}`)]).toEqual([undefined, undefined]);
    }),
    { seed: 7 },
  );
  expect([restoresOf(undefined), restoresOf(clusterAfter())]).toEqual([undefined, undefined]);
});
