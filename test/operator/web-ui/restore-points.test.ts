import { expect, test } from '@jest/globals';
import type { ChangesRow } from '../../../src/operator/health/shown.ts';
import { clusterDetails } from '../../../src/operator/screens/cluster-details.ts';
import { listRestorableSpans } from '../../../src/operator/screens/restorable-spans.ts';
import { RestorePoints } from '../../../src/operator/web-ui/browser/restore-points.ts';
import { clusterOf, condition, formedStatus, policyOf, snapshotOf } from '../resources/objects.ts';

const at = (seconds: number) => new Date(seconds * 1000).toISOString();
const span = (from: number, until: number) => ({ from: at(from), until: at(until) });
const gap = (from: number, until: number) => ({ afterRevision: from, nextRevision: until, ...span(from, until) });
const changes = { policy: 'p', store: 's', limitSeconds: 60, anyMomentSince: at(10), safeUntil: at(90), gaps: [] };

test.each<[string, Partial<ChangesRow>, object[]]>([
  ['no snapshot to build on', { anyMomentSince: undefined }, []],
  ['gaps', { gaps: [gap(50, 60), gap(5, 20)] }, [span(20, 50), span(60, 90)]],
  ['gaps that are not listed', { gaps: [gap(50, 60)], gapCount: 2 }, [span(60, 90)]],
  ['a gap that waits for a snapshot', { gaps: [gap(50, 60)], needsSnapshot: true }, [span(10, 50)]],
  ['the same while the policy is suspended', { gaps: [gap(50, 90)], archivedRevision: 89 }, [span(10, 50)]],
  ['a gap without times', { gaps: [{ afterRevision: 1, nextRevision: 5 }] }, []],
  ['changes without times', { undated: [span(30, 40)] }, [span(10, 30), span(40, 90)]],
])('the restorable times with %s', (_, more, spans) => {
  expect(listRestorableSpans({ ...changes, ...more })).toEqual(spans);
});

const complete = condition('Complete', 'True', 'Succeeded');
const taken = (name: string, seconds: number, more = {}) =>
  snapshotOf(name, {}, { completionTime: at(seconds), conditions: [complete], ...more });
const runs = [
  taken('good', 10),
  taken('twin', 10),
  taken('outvoted', 30, { outvoted: true }),
  taken('bad', 35, { conditions: [complete, condition('Verified', 'False', 'ArchiveBad')] }),
  taken('missing', 40, { conditions: [complete, condition('Stored', 'False', 'ArchiveMissing')] }),
];
const { snapshots } = clusterDetails(clusterOf('c', {}, formedStatus), { runs, policies: [], stores: [] }, 0);
const points = new RestorePoints({ snapshots, restorableSpans: [span(10, 13), span(60, 61)] });

test('a pointer anywhere chooses only what can be restored', () => {
  const chosen = new Set<unknown>();
  for (let ms = 0; ms < 100_000; ms += 70) {
    const point = points.findNearest(ms, ({ time }) => Math.abs(time - ms) / 300)!;
    chosen.add(point.snapshot ?? point.time / 1000);
  }
  expect([...chosen]).toEqual([10, 'good', 11, 12, 13, 60, 61]);
  expect(points.find({ time: 30_000, snapshot: 'outvoted' })).toBeUndefined();
});

test('a snapshot has its own time, whatever an address says', () => {
  expect(points.find({ time: Number.NaN, snapshot: 'good' })).toEqual({ time: 10_000, snapshot: 'good' });
  expect(points.find({ time: Number.NaN })).toBeUndefined();
});

test.each([
  [2000, ['good', 'twin', 12, 13, 60, 61, 61]],
  [-Infinity, [60, 13, 'twin', 'good', 10, 10]],
])('steps of %d ms stop at each snapshot, and jump over the gap', (step, expected) => {
  let point = points.marks.at(step > 0 ? 0 : -1)!;
  for (const next of expected) {
    point = points.step(point, step);
    expect(point.snapshot ?? point.time / 1000).toBe(next);
  }
});

test('a moment of an external etcd is restored into a new cluster', () => {
  const cluster = clusterOf('c', { external: { endpoints: ['https://etcd.invalid:2379'] } }, formedStatus);
  const { momentCommands } = clusterDetails(cluster, { runs, policies: [policyOf({ changes: {} })], stores: [] }, 0);
  expect(momentCommands?.restoreCommand).toBe('kubectl raftsman restore c -n default TIME --into restored --size 10Gi');
});
