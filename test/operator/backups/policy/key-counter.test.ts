import { setImmediate as settle } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { createLog } from '../../../../src/base/log.ts';
import { KeyCounter } from '../../../../src/operator/backups/policy/key-counter.ts';
import { KeyCounts } from '../../../../src/operator/resources/key-drops/key-counts.ts';
import { manualClock } from '../../../base/manual-clock.ts';
import { clusterOf, policyOf, snapshotOf } from '../../resources/objects.ts';

/** How often a cluster is counted in ten minutes. */
async function countFor({ isBusy = true, tookMs = 0, fails = false, snapshotRevision = 0, policies = [policyOf()] }) {
  const clock = manualClock(1_800_000_000_000);
  const cluster = clusterOf('c', {}, { clusterId: 'a' });
  const snapshot = snapshotOf('s', {}, { clusterId: 'a', revision: snapshotRevision, keys: 7 });
  const views = {
    policies: { cache: { list: () => policies, byIndex: () => policies } },
    clusters: { get: () => cluster },
    external: { get: () => undefined },
    snapshots: { byIndex: () => [snapshot] },
    pods: { get: () => ({}) },
  };
  let [revision, calls, wakes] = [1, 0, 0];
  const countKeys = async () => {
    calls += 1;
    if (tookMs > 0) await new Promise<void>((resolve) => clock.after(tookMs, resolve));
    if (fails) throw new Error('no answer');
    return { clusterId: 'a', revision, keys: 7 };
  };
  const keys = new KeyCounts();
  const deps = { views, clock, keys, engine: () => ({ countKeys }), certificates: { endpoint: () => ({ url: '' }) } };
  const members = () => new Map([['c-0', { clusterId: 'a', memberId: '1', leaderId: '1', revision }]]);
  const stop = new AbortController();
  const source = { acts: () => true, members };
  const running = new KeyCounter(deps as never, source as never, () => wakes++, createLog({ write() {} })).run(
    stop.signal,
  );
  for (let second = 1; second < 600; second++) {
    await settle();
    if (isBusy) revision += 1;
    await clock.advance(1_000);
  }
  stop.abort();
  await running;
  return [calls, keys.of('default/c')?.counts.at(-1)?.keys, wakes];
}

test.each([
  ['is busy', {}, [40, 7, 2]],
  ['rests', { isBusy: false }, [1, 7, 2]],
  ['rests since its last snapshot', { isBusy: false, snapshotRevision: 1 }, [0, 7, 0]],
  ['needs a second for a count', { tookMs: 1_000 }, [4, 7, 2]],
  ['refuses', { fails: true }, [10, undefined, 0]],
  ['has no policy', { policies: [] }, [0, undefined, 0]],
])('the counts and the plans of its policy in ten minutes, if a cluster %s', async (_, how, expected) => {
  expect(await countFor(how)).toEqual(expected);
});
