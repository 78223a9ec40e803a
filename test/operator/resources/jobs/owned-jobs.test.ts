/**
 * What the controllers of snapshots, restores and proofs learn of the Jobs of an object, and what they remember of
 * refused ones.
 */
import { expect, test } from '@jest/globals';
import type { RaftSnapshot } from '../../../../src/api/snapshot.ts';
import { progressPort } from '../../../../src/engines/member-containers.ts';
import { ApiError } from '../../../../src/kube/errors.ts';
import { keyOf, type Live } from '../../../../src/kube/objects.ts';
import type { Dependencies } from '../../../../src/operator/resources/dependencies.ts';
import { runningPods } from '../../../../src/operator/resources/jobs/job-state.ts';
import { OwnedJobs } from '../../../../src/operator/resources/jobs/owned-jobs.ts';
import { manualClock } from '../../../base/manual-clock.ts';
import { contextOf, fakeDependencies, type Given } from '../fake-dependencies.ts';
import { completeJob, jobOf, jobPod, now, ownerOf, snapshotOf, view } from '../objects.ts';

const snapshot = snapshotOf();
const owner = ownerOf('RaftSnapshot', 'n');

function ownedJobs(given: Given, more: Partial<Dependencies> = {}) {
  const deps = { ...fakeDependencies(given), ...more };
  const own = new OwnedJobs<RaftSnapshot>(deps, {
    controller: 'snapshot',
    index: 'snapshot',
    names: [(name) => `${name}-save`],
    isDone: ({ status }) => status?.completionTime !== undefined,
  });
  return { own, context: contextOf(deps) };
}

test('a Job of an earlier object of the same name does not count', () => {
  const jobs = [jobOf('n-save', owner), jobOf('n-find', ownerOf('RaftSnapshot', 'n', 'earlier'))];
  const { own } = ownedJobs({ views: { jobs: view(...jobs) } });
  expect(own.of(snapshot).jobs).toEqual([jobs[0]]);
  own.close();
});

test('its running Jobs are asked for their progress at the addresses of their pods, and the slowest one counts', async () => {
  const clock = manualClock(now.getTime());
  const asked: string[] = [];
  const fetchProgress = async (url: string) => {
    asked.push(url);
    return JSON.stringify({ phase: 'Saving', bytes: 1, percent: url.includes('::') ? 20 : 40 });
  };
  const { own } = ownedJobs({ clock }, { fetchProgress });
  const job = jobOf('n-save', owner);
  const running = ['10.0.0.9', 'fd00::9'].map((podIP) => jobPod(job, { phase: 'Running', podIP }, `n-save-${podIP}`));
  const others = [
    jobPod(job, { phase: 'Pending', podIP: '10.0.0.7' }, 'n-save-y'),
    jobPod(jobOf('m-save', ownerOf('RaftSnapshot', 'm')), { phase: 'Running', podIP: '10.0.0.8' }),
  ];
  const look = () => own.progress(keyOf(snapshot), runningPods({ jobs: [job], pods: [...running, ...others] }, now));
  expect(look()).toBeUndefined();
  await clock.advance(0);
  expect(asked).toEqual([`http://10.0.0.9:${progressPort}/progress`, `http://[fd00::9]:${progressPort}/progress`]);
  expect(look()).toMatchObject({ percent: 20 });
  own.close();
});

test('the events of a Job without a pod are read only as long as a Job is needed', async () => {
  const read: string[] = [];
  const listAll = async (_: unknown, { fieldSelector }: { fieldSelector: string }) => {
    read.push(fieldSelector);
    return { items: [] };
  };
  const look = async (of: Live<RaftSnapshot>, job: Live, pods: readonly Live[] = []) => {
    const clock = manualClock(now.getTime());
    const { own } = ownedJobs({ clock, client: { listAll }, views: { jobs: view(job), pods: view(...pods) } });
    own.of(of);
    await clock.advance(5_000);
    own.close();
    return read.splice(0).length > 0;
  };
  const job = jobOf('n-save', owner);
  expect(await look(snapshot, job)).toBe(true);
  expect(await look(snapshot, job, [jobPod(job, { phase: 'Running' })])).toBe(false);
  expect(await look(snapshot, jobOf('n-save', owner, completeJob))).toBe(false);
  expect(await look(snapshotOf('n', {}, { completionTime: '2026-11-22T02:13:50Z' }), job)).toBe(false);
});

test('a refusal of a Job is remembered until it is created, and it is tried less and less often', async () => {
  const answers = [new ApiError('POST jobs', 403), new ApiError('POST jobs', 403)];
  const create = async (_: unknown, object: object) => {
    const error = answers.shift();
    if (error) throw error;
    return object;
  };
  const { own, context } = ownedJobs({ client: { create } });
  const job = jobOf('n-save', owner);
  const carryOut = (actions: Parameters<typeof own.carryOut>[1]['actions']) =>
    own.carryOut(snapshot, { actions }, context, async () => snapshot);
  const createJob = { kind: 'createJob', job } as const;
  expect(own.of(snapshot).refused).toBeUndefined();
  expect(await carryOut([createJob])).toEqual({ requeueAfterMs: 1 });
  expect(own.of(snapshot).refused).toContain('POST jobs');
  expect((await carryOut([createJob])).requeueAfterMs).toBeGreaterThan(1_000);
  // Meanwhile there is another obstacle, such as the store.
  await carryOut([]);
  expect(own.of(snapshot).refused).toContain('POST jobs');
  await carryOut([createJob]);
  expect(own.of(snapshot).refused).toBeUndefined();
  own.close();
});
