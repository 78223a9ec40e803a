/** The Job controller, and the kubelets of Jobs' pods. */

import { type Job, jobs } from '../../../../src/kube/kinds.ts';
import { controllerOf, type Live, ownedBy } from '../../../../src/kube/objects.ts';
import { POINTLESS } from '../../../../src/operator/resources/jobs/job-state.ts';
import { JOB_CONTAINER } from '../../../../src/operator/resources/pods/pods.ts';
import type { Ground } from '../ground.ts';
import { Life, SECOND } from '../time.ts';
import type { ApiServer } from './api-server.ts';
import type { Machine } from './machine.ts';
import {
  type Command,
  commandOf,
  type Exit,
  JOB_NAME,
  type PodTemplate,
  requestIn,
  type WholePod,
  wholePods,
} from './pod-spec.ts';
import type { StatefulSets } from './stateful-sets.ts';

/**
 * `machine`: the one that the pod is bound to, for its volume. `owner`: the UID of the object that the Job belongs to.
 * Undefined: it still waits, and is called again.
 */
export type JobProgram = (command: Command, machine: Machine | undefined, owner: string) => Exit | undefined;

/** `follow` starts the program of a Job that never ends, and returns the address of its pod. */
export function runJobs(
  ground: Ground,
  api: ApiServer,
  sets: StatefulSets,
  program: JobProgram,
  follow: (life: Life) => string,
): void {
  const { time } = ground;
  const lives = new Map<string, Life>();

  api.on(jobs, ({ type, object: job, before }) => {
    const { name, uid } = job.metadata;
    if (type === 'ADDED') lives.set(uid, new Life(time));
    const life = lives.get(uid)!;
    if (type === 'ADDED')
      void (job.spec['activeDeadlineSeconds'] === undefined ? runForGood(job, life) : run(job, life));
    if (type === 'DELETED') life.hasEnded = true;
    const keptSeconds = expiryOf(job);
    if (keptSeconds !== undefined && keptSeconds !== expiryOf(before))
      life.after(keptSeconds * SECOND, () => api.delete(jobs, name));
  });

  // A pod that a tool has created again without its Job runs all the same.
  api.on(wholePods, ({ type, object: pod }) => {
    const { uid, labels, ownerReferences } = pod.metadata;
    if (!labels?.[JOB_NAME] || ownerReferences) return;
    if (type === 'DELETED' && lives.has(uid)) lives.get(uid)!.hasEnded = true;
    if (type !== 'ADDED') return;
    const life = new Life(time);
    lives.set(uid, life);
    life.after(
      SECOND,
      () => void (pod.spec.containers[0]!.args?.[1] === 'follow' ? runFollower(pod, life) : runPod(pod, life, '')),
    );
  });

  // The kubelet of a pod that is bound to a machine confirms its end.
  api.on(wholePods, ({ type, object: pod }) => {
    const { name, deletionGracePeriodSeconds } = pod.metadata;
    if (type === 'MODIFIED' && deletionGracePeriodSeconds && pod.metadata.labels?.[JOB_NAME])
      time.after(SECOND, () => api.delete(wholePods, name, { gracePeriodSeconds: 0 }));
  });

  async function run(job: Live<Job>, life: Life): Promise<void> {
    const { backoffLimit = 6, activeDeadlineSeconds } = job.spec;
    const tried = new Life(life);
    life.after(Number(activeDeadlineSeconds) * SECOND, () => {
      if (tried.hasEnded) return;
      tried.hasEnded = true;
      api.setStatus(jobs, job, { conditions: [{ type: 'Failed', status: 'True', reason: 'DeadlineExceeded' }] });
    });
    for (let tries = 0; ; tries++) {
      await tried.pass(tries === 0 ? SECOND : 5 * SECOND * 2 ** tries);
      const code = await runPod(createPod(job, `${tries}`), tried, controllerOf(job)?.uid ?? '');
      if (code !== 0 && !POINTLESS.includes(code) && tries < backoffLimit) continue;
      await tried.pass(SECOND);
      tried.hasEnded = true;
      const conditions = [{ type: code === 0 ? 'Complete' : 'Failed', status: 'True' }];
      return api.setStatus(jobs, job, { conditions, completionTime: code === 0 ? time.stamp() : undefined });
    }
  }

  function createPod(job: Live<Job>, suffix = ''): Live<WholePod> {
    const { metadata, spec } = job.spec['template'] as PodTemplate;
    const name = `${job.metadata.name}-${job.metadata.uid.slice(1, 5)}${suffix}`;
    const labels = { ...metadata.labels, [JOB_NAME]: job.metadata.name };
    return api.create(wholePods, { metadata: { ...metadata, name, labels, ownerReferences: [ownedBy(job)] }, spec });
  }

  async function runForGood(job: Live<Job>, life: Life): Promise<void> {
    await life.pass(SECOND);
    await runFollower(createPod(job), life);
  }

  async function runFollower(pod: Live<WholePod>, life: Life): Promise<void> {
    await life.pass(ground.between(500, 20_000));
    const containerStatuses = [{ name: JOB_CONTAINER, state: { running: { startedAt: time.stamp() } } }];
    api.setStatus(wholePods, pod, { phase: 'Running', podIP: follow(life), containerStatuses });
  }

  async function runPod(pod: Live<WholePod>, life: Life, owner: string): Promise<number> {
    const {
      metadata: { name },
      spec,
    } = pod;
    const machine = sets.machines.get(spec.nodeName ?? '');
    while (!sets.startsJobs || (machine && machine.state !== 'Up')) await life.pass(10 * SECOND);
    const startedAt = time.stamp();
    const running = [{ name: JOB_CONTAINER, state: { running: { startedAt } } }];
    api.setStatus(wholePods, pod, { phase: 'Running', podIP: '10.9.9.9', containerStatuses: running });
    // A put-back takes long enough for deeds to meet it, before and after its writes.
    const writesPlan = 'acknowledge' in requestIn(spec.containers[0]!);
    await life.pass(ground.between(500, writesPlan ? 15_000 : 2500));
    const command = commandOf(api, name, spec.containers[0]!)!;
    let exit = program(command, machine, owner);
    for (; !exit; exit = program(command, machine, owner)) await life.pass(5 * SECOND);
    const { code: exitCode, message } = exit;
    if (writesPlan && exitCode === 0) await life.pass(10 * SECOND);
    const terminated = { exitCode, message, startedAt, finishedAt: time.stamp() };
    const containerStatuses = [{ name: JOB_CONTAINER, state: { terminated } }];
    api.setStatus(wholePods, pod, { phase: exitCode === 0 ? 'Succeeded' : 'Failed', containerStatuses });
    return exitCode;
  }
}

function expiryOf(job: Live<Job> | undefined): number | undefined {
  return job?.status?.conditions && (job.spec['ttlSecondsAfterFinished'] as number | undefined);
}
