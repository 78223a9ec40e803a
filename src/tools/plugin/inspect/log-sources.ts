/** Finds all that concerns a cluster and has something to say: members, Jobs, the operator and events. */
import { createInterface } from 'node:readline';
import type { AnyCluster } from '../../../api/cluster.ts';
import { pathOf } from '../../../kube/client.ts';
import { type Event, events, type Pod, pods } from '../../../kube/kinds.ts';
import type { KubeObject, Live } from '../../../kube/objects.ts';
import { clusterOf } from '../../../operator/health/rows.ts';
import { CLUSTER, followerLabels } from '../../../operator/resources/labels.ts';
import { operatorOf, patiently, type Session } from '../session.ts';
import { surroundings } from './status.ts';

export interface LogLine {
  /** RFC 3339. */
  readonly time: string;
  readonly source: string;
  readonly text: string;
}

/** One run of one container. */
export interface ContainerLog {
  /** Differs for each. */
  readonly id: string;
  /** For people. */
  readonly source: string;
  readonly pod: Live<Pod>;
  readonly container: string;
  /** The run before the present one. */
  readonly isPrevious: boolean;
  /** Which lines concern the cluster. Absent: all. */
  readonly only?: RegExp;
}

export interface Concerned {
  /** Raftsman's objects, the cluster first. */
  readonly objects: readonly KubeObject[];
  readonly pods: readonly Live<Pod>[];
  /** The pods that archive its changes, and those of other clusters. */
  readonly followers: readonly Live<Pod>[];
  readonly operators: readonly Live<Pod>[];
  readonly logs: readonly ContainerLog[];
  readonly events: readonly LogLine[];
}

export async function concerned(session: Session, cluster: AnyCluster): Promise<Concerned> {
  const { name } = cluster.metadata;
  const operator = operatorOf(cluster);
  const [around, own, followers, operators, listedEvents] = await Promise.all([
    surroundings(session),
    session.visible(pods, { labelSelector: `${CLUSTER}=${name}` }),
    session.visible(pods, { labelSelector: Object.keys(followerLabels(name)).join() }),
    operator
      ? session.visible(pods, {
          namespace: operator.namespace,
          labelSelector: `raftsman.dev/operator=${operator.name}`,
        })
      : [],
    session.visible(events),
  ]);
  const runs = around.runs.filter((run) => clusterOf(run) === name);
  const policies = around.policies.filter(({ spec }) => 'clusterName' in spec && spec.clusterName === name);
  const used = new Set([...runs, ...policies].flatMap(({ spec }) => ('storeName' in spec ? [spec.storeName] : [])));
  const objects = [cluster, ...policies, ...around.stores.filter(({ metadata }) => used.has(metadata.name)), ...runs];
  const names = objects.map(({ metadata }) => metadata.name);
  // Names have no character that means something in a pattern.
  const only = new RegExp(`(?<![\\w-])${session.namespace}/(${names.join('|')})(?![\\w-])`);
  // The pod that archives changes works for other clusters too.
  const notOfOthers = new RegExp(`^(?!.*"cluster":"(?!${name}"))`);
  const followJobs = policies.flatMap(({ status }) => (status && 'changes' in status && status.changes?.job) || []);
  const regarded = new Set([...names, ...followJobs, ...[...own, ...followers].map(({ metadata }) => metadata.name)]);
  const ofMember = new RegExp(`^(data-)?${name}-\\d+$`);
  return {
    objects,
    pods: own,
    followers,
    operators,
    logs: [
      ...own.flatMap((pod) => logsOf(pod)),
      ...followers.flatMap((pod) => logsOf(pod, notOfOthers)),
      ...operators.flatMap((pod) => logsOf(pod, only)),
    ],
    events: listedEvents
      .filter(({ regarding: { name: about = '' } = {} }) => regarded.has(about) || ofMember.test(about))
      .map(eventLine),
  };
}

function logsOf(pod: Live<Pod>, only?: RegExp): ContainerLog[] {
  const { initContainerStatuses: first = [], containerStatuses: main = [] } = pod.status ?? {};
  return [...first, ...main].flatMap(({ name: container, restartCount = 0, state, lastState }) => {
    const source = container === main[0]?.name ? pod.metadata.name : `${pod.metadata.name}/${container}`;
    const run = (number: number, isPrevious: boolean) => [
      { id: `${pod.metadata.uid} ${container} ${number}`, source, pod, container, isPrevious, only },
    ];
    // A container that waits for its restart still has the count of its last run.
    if (state?.waiting) return lastState?.terminated ? run(restartCount, true) : [];
    return [...(lastState?.terminated ? run(restartCount - 1, true) : []), ...run(restartCount, false)];
  });
}

function eventLine({
  metadata,
  eventTime,
  series,
  deprecatedLastTimestamp,
  regarding,
  type,
  reason,
  note,
}: Live<Event>): LogLine {
  const time = series?.lastObservedTime ?? deprecatedLastTimestamp ?? eventTime ?? metadata.creationTimestamp;
  return { time, source: 'event', text: `${type} ${reason} ${regarding?.kind}/${regarding?.name}: ${note}` };
}

/** `query`: the options of Kubernetes for a pod's log. */
export async function* linesOf(
  { transport, signal }: Session,
  { pod, container, isPrevious, source, only }: ContainerLog,
  query: Readonly<Record<string, number | boolean | undefined>>,
): AsyncGenerator<LogLine> {
  const path = pathOf(pods, pod.metadata, 'log', { ...query, container, previous: isPrevious, timestamps: true });
  const input = await transport.stream({ method: 'GET', path, ...patiently, signal });
  try {
    for await (const line of createInterface({ input })) {
      const [time = '', text = ''] = line.split(/ (.*)/s);
      if (!Number.isNaN(Date.parse(time)) && (only?.test(text) ?? true)) yield { time, source, text };
    }
  } finally {
    input.destroy();
  }
}

/** The last lines of a log, `max` of them at most. If it breaks off: those that were read, and why. */
export async function lastLines(
  session: Session,
  log: ContainerLog,
  max: number,
  sinceSeconds?: number,
): Promise<{ readonly lines: readonly LogLine[]; readonly error?: Error }> {
  const lines: LogLine[] = [];
  // The operator's last lines may all be about other clusters.
  const query = { sinceSeconds, tailLines: log.only ? undefined : max };
  try {
    for await (const line of linesOf(session, log, query)) if (lines.push(line) > max) lines.shift();
    return { lines };
  } catch (error) {
    return { lines, error: error as Error };
  }
}

/** Times of Kubernetes have as many decimal places as they need, so their texts do not sort. */
export const byTime = (a: LogLine, b: LogLine): number => Date.parse(a.time) - Date.parse(b.time);
