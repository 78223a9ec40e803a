/**
 * Velero has copied a RaftSnapshot into another namespace. Its archive is the original's, so no Job may write a note
 * beside it.
 */
import { describe, expect, test } from '@jest/globals';
import { chooseArchive } from '../../../src/operator/backups/policy/choose-archive.ts';
import { planSnapshot } from '../../../src/operator/backups/snapshot/snapshot-plan.ts';
import { OUTCOME, outcomeOf, pastOf } from '../../../src/operator/resources/conditions/outcome.ts';
import { BROUGHT_BACK, VERIFY } from '../../../src/operator/resources/labels.ts';
import { jobNames } from '../../../src/operator/resources/names.ts';
import { clusterOf, condition, now, policyOf, settings, snapshotOf, storeOf } from '../resources/objects.ts';
import { archived, planned } from './verification/planned.ts';

describe.each([
  ['another namespace', 'production', false],
  ['its own namespace', 'default', true],
])('a snapshot that has come back with an archive of %s', (_, namespace, isWorkedOn) => {
  const status = { ...archived, completionTime: '2026-11-22T01:00:00Z', key: `${namespace}/c/n-0a1b2c3d.snap` };
  const labels = { [BROUGHT_BACK]: 'nightly' };

  test(`is verified by its policy: ${isWorkedOn}`, () => {
    const policy = policyOf({ verification: { mode: 'Restore' } });
    const { first = [] } = chooseArchive({ policy, runs: [snapshotOf('n', {}, status, { labels })] }, now);
    expect(first.length > 0).toBe(isWorkedOn);
  });

  test(`is verified for its annotation: ${isWorkedOn}`, () => {
    const { written } = planned(status, {}, { labels, annotations: { [VERIFY]: 'Restore' } });
    expect(written?.verification?.running !== undefined).toBe(isWorkedOn);
  });

  test(`has its damage noted in the store: ${isWorkedOn}`, () => {
    const damaged = { ...status, conditions: [...status.conditions!, condition('Verified', 'False', 'Damaged')] };
    const annotations = { [OUTCOME]: outcomeOf(snapshotOf('n'), damaged) };
    const returned = pastOf(snapshotOf('n', {}, undefined, { annotations }))!.write;
    const snapshot = snapshotOf('n', {}, returned, { labels, annotations });
    const observed = { snapshot, cluster: clusterOf(), store: storeOf(), jobs: [], pods: [], settings };
    const jobs = planSnapshot(observed, now).actions.flatMap((one) =>
      one.kind === 'createJob' ? [one.job.metadata.name] : [],
    );
    expect(jobs).toEqual(isWorkedOn ? [jobNames.note('n')] : []);
  });
});
