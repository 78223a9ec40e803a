import { describe, expect, test } from '@jest/globals';
import type { PodTemplate } from '../../../../src/api/pod.ts';
import type { Pod } from '../../../../src/kube/kinds.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { jobManifest } from '../../../../src/operator/resources/jobs/job-manifest.ts';
import { readJob } from '../../../../src/operator/resources/jobs/job-state.ts';
import { obstacleOf } from '../../../../src/operator/resources/pods/pods.ts';
import {
  archiveResult,
  checksumHex,
  completeJob,
  endedPod,
  failedJob,
  jobOf,
  jobPod,
  memberPod,
  now,
  ownerOf,
  settings,
  storeOf,
} from '../objects.ts';
import { requests } from './requests.ts';

const owner = ownerOf('RaftSnapshot', 'n');
const input = (verb: 'save' | 'verify') => ({
  name: 'n-save',
  namespace: 'default',
  owner,
  cluster: 'c',
  component: 'snapshot' as const,
  labels: {},
  request: requests[verb],
  store: storeOf('v', true, { volume: { claimName: 'archives' } }).spec,
  settings,
});

describe('the manifest of a Job', () => {
  test('for earlier lineages, it reads the volume of a member on that node, as the members’ user and with their memory', () => {
    const aside = { lineages: [3, 1], claim: 'data-c-1', nodeName: 'two' };
    const podOf = (podTemplate: PodTemplate) => {
      const job = jobManifest({
        ...input('save'),
        request: requests.moment,
        store: undefined,
        worksFor: { podTemplate },
        aside,
      });
      return (job['spec'] as { template: { spec: { containers: readonly { resources: { limits: object } }[] } } })
        .template.spec;
    };
    const securityContext = { runAsUser: 1234, fsGroup: 99 };
    expect(podOf({ securityContext, resources: { limits: { memory: '4Gi' } } })).toMatchObject({
      nodeName: 'two',
      securityContext,
      containers: [
        {
          args: ['job', 'moment', expect.stringContaining('"aside":{"lineages":[3,1],"volume":"/member"}')],
          volumeMounts: [{ name: 'job-tmp' }, { name: 'job-aside', mountPath: '/member', readOnly: true }],
          resources: { limits: { memory: '4Gi' }, requests: { memory: '128Mi' } },
        },
      ],
      volumes: [{ name: 'job-tmp' }, { name: 'job-aside', persistentVolumeClaim: { claimName: 'data-c-1' } }],
    });
    expect(podOf({}).containers[0]!.resources.limits).toEqual({});
    expect(podOf({ resources: { limits: { memory: '64Mi' } } }).containers[0]!.resources.limits).toEqual({
      memory: '512Mi',
    });
  });

  test('a permanent error ends the Job; a drained node does not', () => {
    expect(jobManifest(input('save'))).toMatchObject({
      spec: {
        backoffLimit: 2,
        podFailurePolicy: {
          rules: [{ action: 'FailJob', onExitCodes: { values: [2, 3] } }, { action: 'Ignore' }],
        },
        template: { spec: { restartPolicy: 'Never', automountServiceAccountToken: false } },
      },
    });
  });

  test('is not deleted before its result is recorded', () => {
    expect(JSON.stringify(jobManifest(input('save')))).not.toContain('ttlSecondsAfterFinished');
  });

  test('save may write to a volume, and verify only reads it', () => {
    const mounts = (verb: 'save' | 'verify') => JSON.stringify(jobManifest(input(verb)));
    expect(mounts('save')).not.toContain('"readOnly":true');
    expect(mounts('verify')).toContain('"readOnly":true');
  });

  test('credentials come from the Secret into the environment and are nowhere else', () => {
    const store = storeOf('s', true, {
      s3: { bucket: 'bucket', credentialsSecret: { name: 'cred', accessKeyIdKey: 'id', sessionTokenKey: 'token' } },
    }).spec;
    const text = JSON.stringify(jobManifest({ ...input('save'), store }));
    expect(text).toContain('{"name":"AWS_ACCESS_KEY_ID","valueFrom":{"secretKeyRef":{"name":"cred","key":"id"}}}');
    expect(text).toContain('{"name":"AWS_SESSION_TOKEN","valueFrom":{"secretKeyRef":{"name":"cred","key":"token"}}}');
    expect(text).not.toContain('credentialsSecret');
  });
});

describe('the state of a Job from its status and pods', () => {
  const job = (status = {}) => jobOf('n-save', owner, status);

  test('starting, with the obstacle', () => {
    expect(readJob(job(), [], now)).toEqual({ kind: 'starting' });
    const waiting = { reason: 'CreateContainerConfigError', message: 'secret "cred" not found' };
    const pod = jobPod(job(), { phase: 'Pending', containerStatuses: [{ name: 'job', state: { waiting } }] });
    expect(readJob(job(), [pod], now)).toEqual({
      kind: 'starting',
      obstacle: 'pod "n-save-x" cannot start: CreateContainerConfigError: secret "cred" not found',
    });
  });

  test('a pod that fits on no node', () => {
    const conditions = [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message: '0/1 nodes fit.' }];
    const pod = jobPod(job(), { phase: 'Pending', conditions });
    expect(obstacleOf(pod)).toBe('pod "n-save-x" cannot be scheduled: 0/1 nodes fit');
  });

  test('a member whose archive cannot be downloaded gives the reason', () => {
    const message = JSON.stringify({ error: { code: 'STORE_KEY_MISSING', message: 'no such key', permanent: true } });
    const pod = memberPod('c', 0, { ready: false });
    const broken = {
      ...pod,
      status: {
        phase: 'Pending',
        initContainerStatuses: [
          {
            name: 'fetch',
            state: { waiting: { reason: 'CrashLoopBackOff', message: 'back-off' } },
            lastState: { terminated: { exitCode: 3, message } },
          },
        ],
      },
    } as Live<Pod>;
    expect(obstacleOf(broken)).toBe('pod "c-0" cannot start: CrashLoopBackOff: no such key');
  });

  test('running', () => {
    expect(readJob(job(), [jobPod(job(), { phase: 'Running' })], now)).toEqual({ kind: 'running' });
  });

  test('succeeded with the result that its pod left', () => {
    const done = job(completeJob);
    expect(readJob(done, [endedPod(done, JSON.stringify(archiveResult))], now)).toEqual({
      kind: 'succeeded',
      verb: 'verify',
      result: { ...archiveResult, checksum: checksumHex },
    });
  });

  test('succeeded as soon as its pod has, before Kubernetes calls the Job complete', () => {
    const ended = endedPod(job(), JSON.stringify(archiveResult));
    expect(readJob(job(), [ended], now)).toMatchObject({ kind: 'succeeded' });
    // A result from a killed pod does not count, and the Job tries again.
    expect(readJob(job(), [endedPod(job(), JSON.stringify(archiveResult), 137)], now)).toMatchObject({
      kind: 'starting',
    });
  });

  test('complete without its pod: the watch may be late, and then the result is lost', () => {
    expect(readJob(job({ ...completeJob, completionTime: '2026-11-22T02:13:59Z' }), [], now)).toEqual({
      kind: 'ending',
    });
    expect(readJob(job(completeJob), [], new Date(now.getTime() + 5_000))).toEqual({ kind: 'lost' });
  });

  test('failed with the message of the last pod', () => {
    const dead = job(failedJob());
    const says = (message: string) => JSON.stringify({ error: { code: 'STORE_FULL', message, permanent: false } });
    const pods = [endedPod(dead, says('first'), 1, 'a'), endedPod(dead, says('second'), 1, 'b')];
    expect(readJob(dead, pods, now)).toEqual({
      kind: 'failed',
      code: 'STORE_FULL',
      message: 'second',
      permanent: false,
    });
  });

  test('failed without a message: Kubernetes’ reason, and how the process ended', () => {
    const dead = job(failedJob('DeadlineExceeded', 'Job was active longer than specified deadline'));
    const pod = jobPod(dead, {
      phase: 'Failed',
      containerStatuses: [{ name: 'job', state: { terminated: { exitCode: 137, reason: 'OOMKilled' } } }],
    });
    expect(readJob(dead, [pod], now)).toEqual({
      kind: 'failed',
      code: 'DeadlineExceeded',
      message: 'Job was active longer than specified deadline; pod "n-save-x" ended with status 137 (OOMKilled)',
      permanent: false,
    });
  });

  test('long messages are cut, so that a condition has room for the rest', () => {
    const message = JSON.stringify({ error: { code: 'STORE_FULL', message: 'x'.repeat(4_000), permanent: true } });
    const dead = job(failedJob());
    const state = readJob(dead, [endedPod(dead, message, 3)], now);
    expect(state).toMatchObject({ kind: 'failed', permanent: true });
    expect(state.kind === 'failed' && state.message.length).toBeLessThan(2_100);
    const waiting = { reason: 'CreateContainerError', message: 'x'.repeat(30_000) };
    const pod = jobPod(job(), { phase: 'Pending', containerStatuses: [{ name: 'job', state: { waiting } }] });
    const starting = readJob(job(), [pod], now);
    expect(starting.kind === 'starting' && starting.obstacle?.length).toBeLessThan(2_100);
  });

  test('pods of an earlier Job of the same name do not count', () => {
    const done = job(completeJob);
    const pod = endedPod(jobOf('other', owner), JSON.stringify(archiveResult));
    expect(readJob(done, [pod], new Date(now.getTime() + 60_000))).toEqual({ kind: 'lost' });
  });
});
