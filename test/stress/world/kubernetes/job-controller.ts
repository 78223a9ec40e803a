/** The Job controller, and the kubelets of Jobs' pods. */

import { type Job, jobs } from '../../../../src/kube/kinds.ts';
import { controllerOf, type Live, ownedBy } from '../../../../src/kube/objects.ts';
import { POINTLESS } from '../../../../src/operator/resources/jobs/job-state.ts';
import { JOB_CONTAINER } from '../../../../src/operator/resources/pods/pods.ts';
import type { Ground } from '../ground.ts';
import { Life, SECOND } from '../time.ts';
import type { ApiServer } from './api-server.ts';
import type { Machine } from './machine.ts';
import { type Command, commandOf, type Exit, flagIn, type PodTemplate, wholePods } from './pod-spec.ts';
import type { StatefulSets } from './stateful-sets.ts';

/** `machine`: the one that the pod is bound to, for its volume. `owner`: the UID of the object that the Job belongs to. */
export type JobProgram = (command: Command, machine: Machine | undefined, owner: string) => Exit;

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

  // The kubelet of a pod that is bound to a machine confirms its end.
  api.on(wholePods, ({ type, object: pod }) => {
    const { name, deletionGracePeriodSeconds } = pod.metadata;
    if (type === 'MODIFIED' && deletionGracePeriodSeconds && controllerOf(pod)?.kind === 'Job')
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
      const code = await runPod(job, tried, tries);
      if (code !== 0 && !POINTLESS.includes(code) && tries < backoffLimit) continue;
      await tried.pass(SECOND);
      tried.hasEnded = true;
      const conditions = [{ type: code === 0 ? 'Complete' : 'Failed', status: 'True' }];
      return api.setStatus(jobs, job, { conditions, completionTime: code === 0 ? time.stamp() : undefined });
    }
  }

  async function runForGood(job: Live<Job>, life: Life): Promise<void> {
    const { metadata, spec } = job.spec['template'] as PodTemplate;
    const name = `${job.metadata.name}-${job.metadata.uid.slice(1, 5)}`;
    await life.pass(SECOND);
    const pod = api.create(wholePods, { metadata: { ...metadata, name, ownerReferences: [ownedBy(job)] }, spec });
    await life.pass(ground.between(500, 20_000));
    const containerStatuses = [{ name: JOB_CONTAINER, state: { running: { startedAt: time.stamp() } } }];
    api.setStatus(wholePods, pod, { phase: 'Running', podIP: follow(life), containerStatuses });
  }

  async function runPod(job: Live<Job>, life: Life, tries: number): Promise<number> {
    const { metadata, spec } = job.spec['template'] as PodTemplate;
    const name = `${job.metadata.name}-${job.metadata.uid.slice(1, 5)}${tries}`;
    const pod = api.create(wholePods, { metadata: { ...metadata, name, ownerReferences: [ownedBy(job)] }, spec });
    const machine = sets.machines.get(spec.nodeName ?? '');
    while (!sets.startsJobs || (machine && machine.state !== 'Up')) await life.pass(10 * SECOND);
    const startedAt = time.stamp();
    const running = [{ name: JOB_CONTAINER, state: { running: { startedAt } } }];
    api.setStatus(wholePods, pod, { phase: 'Running', podIP: '10.9.9.9', containerStatuses: running });
    // A put-back takes long enough for deeds to meet it, before and after its writes.
    const writesPlan = flagIn(spec.containers[0]!, 'acknowledge') !== undefined;
    await life.pass(ground.between(500, writesPlan ? 15_000 : 2500));
    const command = commandOf(api, name, spec.containers[0]!)!;
    const { code: exitCode, message } = program(command, machine, controllerOf(job)?.uid ?? '');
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
