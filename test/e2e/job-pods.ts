/** Records the pods of a namespace's Jobs while they run, because the operator deletes finished ones. */
import { spawn } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { tool } from '../../hack/kubernetes/go-build.ts';
import { KUBERNETES_CA_VARIABLE } from '../../src/archives/contract/job-verbs.ts';
import type { Kubectl } from './kubectl.ts';

interface JobPod {
  readonly name: string;
  readonly verb: string;
  readonly needsTime: boolean;
  hasFailed: boolean;
  log: string;
}

const FIELDS = [
  '{.metadata.name}',
  '{.spec.containers[0].args[1]}',
  '{.spec.containers[0].env[*].name}',
  '{.status.phase}',
  '{.status.containerStatuses[0].restartCount}',
  '{.metadata.deletionTimestamp}',
];

export async function recordJobPods({ kubeconfig, namespace }: Kubectl) {
  const pods = new Map<string, JobPod>();
  const args = ['get', 'pods', '--selector=job-name', '--watch', `--output=jsonpath=${FIELDS.join('|')}{"\\n"}`];
  const watch = spawn(await tool('kubectl'), [`--kubeconfig=${kubeconfig}`, `--namespace=${namespace}`, ...args]);
  createInterface(watch.stdout).on('line', (line) => {
    const [name = '', verb = '', variables = '', phase, restarts, deletedAt] = line.split('|');
    const needsTime = variables.includes(KUBERNETES_CA_VARIABLE);
    const pod = pods.get(name) ?? { name, verb, needsTime, hasFailed: false, log: '' };
    // A pod that runs until it is deleted ends with an error, so that its Job is never complete.
    const isDismissed = ['follow', 'serve'].includes(verb) && deletedAt !== '';
    pod.hasFailed ||= Number(restarts) > 0 || (phase === 'Failed' && !isDismissed);
    pods.set(name, pod);
    readLog(pod);
  });

  function readLog(pod: JobPod): void {
    try {
      const files = globSync(join(dirname(kubeconfig!), 'log/pods', `${namespace}_${pod.name}_*/*/*.log`));
      pod.log = files.map((file) => readFileSync(file, 'utf8')).join('') || pod.log;
    } catch {
      // The kubelet has just deleted it.
    }
  }

  return {
    list(): JobPod[] {
      if (watch.exitCode !== null) throw new Error(`the watch of pods has ended: ${watch.stderr.read()}`);
      pods.forEach(readLog);
      return [...pods.values()];
    },
    stop: () => void watch.kill(),
  };
}

/** Whether the pod has worked by the clock of its node. */
export const lacksServerTime = ({ needsTime, log }: JobPod): boolean =>
  log.includes('cannot ask the API server') || (needsTime && !log.includes('the API server has told its time'));
