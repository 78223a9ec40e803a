/** The state of a Job whose status does not tell: from its container `job`, its pod's deadline, and its template. */

import { describe, expect, test } from '@jest/globals';
import type { Job, Pod } from '../../../../src/kube/kinds.ts';
import type { Live, Manifest } from '../../../../src/kube/objects.ts';
import { jobManifest } from '../../../../src/operator/resources/jobs/job-manifest.ts';
import { expiries, isAtWork, lookAgainMs, readJob, remedy } from '../../../../src/operator/resources/jobs/job-state.ts';
import type { RefusedPods } from '../../../../src/operator/resources/scheduling/refused-pods.ts';
import { archiveResult, completeJob, failedJob, jobOf, jobPod, now, ownerOf, settings, storeOf } from '../objects.ts';
import { requests } from './requests.ts';

const owner = ownerOf('RaftSnapshot', 'n');
const ago = (seconds: number) => new Date(now.getTime() - seconds * 1000).toISOString();
const failure = (code = 'STORE_FULL') => JSON.stringify({ error: { code, message: 'no room', permanent: false } });

/** The Job that the operator would create today for a store with this template. */
const made = (podTemplate: object = {}, image = 'raftsman:test'): Manifest =>
  jobManifest({
    name: 'n-save',
    namespace: 'default',
    owner,
    cluster: 'c',
    component: 'snapshot',
    labels: {},
    request: requests.save,
    store: storeOf('backups', true, { s3: { bucket: 'b' }, podTemplate }).spec,
    storeName: 'backups',
    settings: { ...settings, image },
  });
const live = (manifest: Manifest, status: Job['status'] = {}): Live<Job> => {
  const job = jobOf('n-save', owner, status, manifest['spec'] as object);
  return { ...job, metadata: { ...job.metadata, annotations: manifest.metadata.annotations! } };
};

/** A pod on a node that has not been heard of since. It should have ended so many seconds ago. */
const leftBehind = (job: Live<Job>, seconds: number): Live<Pod> => {
  const pod = jobPod(job, { phase: 'Running' });
  return { ...pod, metadata: { ...pod.metadata, deletionTimestamp: ago(seconds) }, spec: { nodeName: 'worker-2' } };
};
/** A pod whose container `job` ended so many seconds ago, while a proxy beside it still runs. */
const beside = (job: Live<Job>, exitCode: number, message: string, seconds = 60, more: object = {}): Live<Pod> => {
  const terminated = { exitCode, message, finishedAt: ago(seconds) };
  const containerStatuses = [
    { name: 'linkerd-proxy', state: { running: {} } },
    { name: 'job', state: { terminated } },
  ];
  const pod = jobPod(job, { phase: 'Running', containerStatuses });
  return { ...pod, metadata: { ...pod.metadata, ...more } };
};

test.each([
  [[1], 'the last try failed, and another one follows: no room'],
  [[1, 1, 1], 'the last try failed: no room'],
  [[2], 'the last try failed: no room'],
])('after the exit statuses %j, a Job that is not yet called failed says: %s', (exitCodes, obstacle) => {
  const job = live(made());
  const pods = exitCodes.map((exitCode) => {
    const state = { terminated: { exitCode, message: failure() } };
    return jobPod(job, { phase: 'Failed', containerStatuses: [{ name: 'job', state }] });
  });
  expect(readJob(job, pods, now)).toMatchObject({ kind: 'starting', obstacle });
});

describe('a Job whose node is gone', () => {
  const job = live(made());

  test('counts as running until a minute after its pod should have ended, and is checked again then', () => {
    const pods = [leftBehind(job, 20)];
    expect(readJob(job, pods, now)).toMatchObject({ kind: 'running' });
    expect(isAtWork(pods[0]!, now)).toBe(true);
    expect([lookAgainMs(undefined, pods, now), lookAgainMs(5_000, pods, now)]).toEqual([40_000, 5_000]);
  });

  test('is replaced then, under the same name, or deleted while no Job is needed', () => {
    const pods = [leftBehind(job, 60)];
    const state = readJob(job, pods, now);
    expect(state).toMatchObject({ kind: 'starting', isCutOff: true, obstacle: expect.stringContaining('worker-2') });
    expect(isAtWork(pods[0]!, now)).toBe(false);
    expect(remedy(job, state, made())).toEqual([
      { kind: 'deleteJob', name: 'n-save', uid: job.metadata.uid },
      { kind: 'createJob', job: made() },
    ]);
    expect(remedy(job, state, undefined)).toEqual([{ kind: 'deleteJob', name: 'n-save', uid: job.metadata.uid }]);
    expect(lookAgainMs(undefined, pods, now)).toBeUndefined();
  });

  test('has failed once Kubernetes has given it up, even while Kubernetes waits for the pod', () => {
    const target = { type: 'FailureTarget', status: 'True', reason: 'DeadlineExceeded', message: 'It took too long' };
    const given = live(made(), { conditions: [target] });
    expect(readJob(given, [leftBehind(given, 20)], now)).toMatchObject({ kind: 'running' });
    expect(readJob(given, [leftBehind(given, 90)], now)).toEqual({
      kind: 'failed',
      code: 'DeadlineExceeded',
      message: expect.stringMatching(
        /^It took too long; pod "n-save-x" should have ended by .* node worker-2 has not confirmed it/,
      ),
      permanent: false,
    });
  });

  test('is waited for as long on Kubernetes 1.30, which calls a Job failed before its pods have ended', () => {
    const failed = live(made(), { conditions: [{ type: 'Failed', status: 'True', reason: 'DeadlineExceeded' }] });
    expect(readJob(failed, [leftBehind(failed, 20)], now)).toMatchObject({ kind: 'running' });
    for (const pods of [[], [leftBehind(failed, 90)]])
      expect(readJob(failed, pods, now)).toMatchObject({ kind: 'failed', code: 'DeadlineExceeded' });
  });

  test('has succeeded if another of its pods has done the work', () => {
    const done = { ...beside(job, 0, JSON.stringify(archiveResult)) };
    expect(readJob(job, [leftBehind(job, 900), done], now)).toMatchObject({ kind: 'succeeded' });
  });
});

describe('a Job whose pod also has a running sidecar', () => {
  const running = (failed: number) => live(made(), { failed });

  test('is judged by its own container, and the operator ends the pod so that Kubernetes tries again', () => {
    const job = running(0);
    const state = readJob(job, [beside(job, 1, failure())], now);
    expect(state).toMatchObject({ kind: 'starting', failedBefore: true, obstacle: expect.stringContaining('no room') });
    expect(remedy(job, state, made())).toEqual([{ kind: 'endPod', name: 'n-save-x', uid: 'uid-of-n-save-x' }]);
    const ending = readJob(job, [beside(job, 1, failure(), 60, { deletionTimestamp: ago(1) })], now);
    expect(remedy(job, ending, made())).toEqual([]);
  });

  test.each<[string, number, number, string]>([
    ['the last try', 2, 1, failure()],
    ['another try is pointless', 0, 3, failure()],
  ])('has failed with the message of its process: %s', (_, failed, exitCode, message) => {
    const job = running(failed);
    const pods = [beside(job, exitCode, message)];
    expect(readJob(job, pods, now)).toMatchObject({ kind: 'failed', code: 'STORE_FULL', message: 'no room' });
  });

  test('has failed also when its process left no message', () => {
    const job = running(2);
    const message = 'pod "n-save-x" ended with status 137: Killed';
    expect(readJob(job, [beside(job, 137, 'Killed')], now)).toMatchObject({ kind: 'failed', message });
  });

  test('names the container that failed before it', () => {
    const terminated = { exitCode: 255, message: 'iptables: permission denied' };
    const first = { phase: 'Failed' as const, initContainerStatuses: [{ name: 'istio-init', state: { terminated } }] };
    const said = 'container istio-init of pod "n-save-x" ended with status 255: iptables: permission denied';
    for (const status of [{}, failedJob()]) {
      const job = live(made(), status);
      expect(JSON.stringify(readJob(job, [jobPod(job, first)], now))).toContain(JSON.stringify(said).slice(1, -1));
    }
  });

  test('is left alone for a moment, since pods without such a sidecar end by themselves', () => {
    const job = running(0);
    const pods = [beside(job, 1, failure(), 4)];
    expect(readJob(job, pods, now)).toMatchObject({ kind: 'running' });
    expect(lookAgainMs(undefined, pods, now)).toBe(6_000);
    // The node's clock is an hour ahead.
    expect(readJob(job, [beside(job, 1, failure(), -3600)], now)).toMatchObject({ failedBefore: true });
  });

  test('is deleted some time after its result is recorded', () => {
    const since = { startTime: ago(100) };
    const limits = (status: Job['status']) => expiries([live(made(), status)], now);
    expect(limits(since)).toMatchObject([{ seconds: 300, activeSeconds: 400 }]);
    expect(limits({ ...since, ...completeJob })).toEqual([{ kind: 'expireJob', name: 'n-save', seconds: 300 }]);
    expect(limits({ ...since, ...failedJob() })).toEqual([{ kind: 'expireJob', name: 'n-save', seconds: 720 }]);
  });
});

describe('a Job whose template is out of date', () => {
  const labelled = { metadata: { labels: { team: 'a' } } };
  const refused = { 'uid-of-n-save': 'Kubernetes does not create its pod: the label team is missing' };
  const unscheduled = { type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message: 'no node fits' };
  const unpulled = { name: 'job', state: { waiting: { reason: 'ErrImagePull', message: 'not found' } } };
  const job = live(made());

  test.each<[string, readonly Live<Pod>[], RefusedPods]>([
    ['its pods are refused', [], refused],
    ['its pod fits on no node', [jobPod(job, { phase: 'Pending', conditions: [unscheduled] })], {}],
    ['its image cannot be pulled', [jobPod(job, { phase: 'Pending', containerStatuses: [unpulled] })], {}],
    [
      'its last try failed',
      [
        jobPod(job, {
          phase: 'Failed',
          containerStatuses: [{ name: 'job', state: { terminated: { exitCode: 1, message: failure() } } }],
        }),
      ],
      {},
    ],
  ])('is replaced at once when %s, and left alone without a change', (_, pods, refusals) => {
    const state = readJob(job, pods, now, refusals);
    expect(state).toMatchObject({ kind: 'starting', obstacle: expect.any(String) });
    expect(remedy(job, state, made())).toEqual([]);
    for (const fixed of [made(labelled), made({}, 'registry/raftsman:test')])
      expect(remedy(job, state, fixed)).toMatchObject([{ kind: 'deleteJob' }, { kind: 'createJob', job: fixed }]);
  });

  test('names the field to change', () => {
    const cure =
      'change spec.podTemplate of RaftSnapshotStore "backups": the operator then creates another Job at once';
    expect(readJob(job, [], now, refused)).toMatchObject({ obstacle: expect.stringContaining(cure) });
  });

  test('goes on if it is running or being deleted', () => {
    const atWork = readJob(job, [jobPod(job, { phase: 'Running' })], now);
    expect(remedy(job, atWork, made(labelled))).toEqual([]);
    const going = { ...job, metadata: { ...job.metadata, deletionTimestamp: ago(1) } };
    expect(remedy(going, readJob(going, [], now, refused), made(labelled))).toEqual([]);
  });

  test('may be of an earlier version, which did not record its template', () => {
    const earlier = jobOf('n-save', owner);
    expect(remedy(earlier, readJob(earlier, [], now, refused), made())).toHaveLength(2);
  });
});
