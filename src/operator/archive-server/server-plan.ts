/** Starts the archive server that an owner needs, tells whether it serves, and removes the owner's other servers. */
import type { Job } from '../../kube/kinds.ts';
import { isOwnedBy, type Live } from '../../kube/objects.ts';
import type { JobManifest } from '../../kube/shapes.ts';
import { currentJob, type JobAction, type JobState, type JobsObserved, remedy } from '../resources/jobs/job-state.ts';
import { describeSilentNode, isOnSilentNode } from '../resources/pods/dead-node.ts';
import { withMarksCure } from '../resources/pods/inheritance.ts';
import { podReady } from '../resources/pods/pods.ts';
import type { ArchiveServer } from './archive-server.ts';
import { makeServerJob } from './server-objects.ts';

export type ServerAction =
  /** Creates those of the server's objects that are missing. */
  | { readonly kind: 'createServer'; readonly server: ArchiveServer; readonly job: JobManifest }
  | { readonly kind: 'deleteServer'; readonly name: string };

export interface ServersObserved extends JobsObserved {
  /** The names of the owner's archive servers. */
  readonly servers?: readonly string[] | undefined;
}

export interface ServerPlan {
  readonly actions: readonly (ServerAction | JobAction)[];
  /** Absent once the server serves. */
  readonly wait?: ServerWait;
}

export interface ServerWait {
  readonly message: string;
  /** Another Job would fail in the same way. */
  readonly isHopeless?: true;
  /** Kubernetes refuses one of the server's objects. */
  readonly isRefused?: true;
  /** Its node, if that does not answer. */
  readonly silentNode?: string | undefined;
  /** Nothing is known to be in its way. */
  readonly isStarting?: true;
}

/** How soon to look again at a server that does not serve yet. No watch reports the end of all its objects. */
export const SERVER_RECHECK_MS = 2_000;

export const deleteServers = ({ servers = [] }: Pick<ServersObserved, 'servers'>, except?: string): ServerAction[] =>
  servers.filter((name) => name !== except).map((name) => ({ kind: 'deleteServer', name }));

export function planServer(observed: ServersObserved, server: ArchiveServer, now: Date): ServerPlan {
  const { name } = server;
  const wanted = makeServerJob(server, observed.settings);
  const create = { kind: 'createServer', server, job: wanted } as const;
  const subject = `Job "${name}", which gives the archive to the members,`;
  const starting = { message: `${subject} is starting`, isStarting: true } as const;
  const [job, state] = currentJob(observed, [name], now);
  if (!job && observed.refused !== undefined)
    return {
      actions: [create],
      wait: { message: `${subject} cannot be created: ${withMarksCure(observed.refused)}`, isRefused: true },
    };
  if (!job) return { actions: [create], wait: starting };
  if (state.kind === 'failed' && state.permanent)
    return { actions: [], wait: { message: `${subject} has failed: ${state.message}`, isHopeless: true } };
  if (state.kind === 'starting' && state.nextTry) return { actions: [...state.nextTry, create], wait: starting };
  const remedies = remedy(job, state, wanted);
  // The next Job gets another certificate and another token.
  if (hasEnded(job, state) || remedies.some(({ kind }) => kind === 'deleteJob'))
    return { actions: [{ kind: 'deleteServer', name }], wait: starting };
  const pods = observed.pods.filter((pod) => isOwnedBy(pod, job));
  if (pods.some(podReady)) return { actions: [create] };
  const silence = describeSilentNode(pods);
  const silentNode = pods.find(isOnSilentNode)?.spec.nodeName;
  if (silence) return { actions: [create], wait: { message: `${subject} does not serve: ${silence}`, silentNode } };
  const obstacle = state.kind === 'starting' ? state.obstacle : undefined;
  return {
    actions: [create, ...remedies],
    wait: obstacle === undefined ? starting : { message: `${subject} does not start: ${obstacle}` },
  };
}

const hasEnded = ({ metadata }: Live<Job>, { kind }: JobState): boolean =>
  metadata.deletionTimestamp !== undefined || (kind !== 'starting' && kind !== 'running');
