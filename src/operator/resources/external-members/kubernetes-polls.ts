/**
 * Asks an external etcd which Kubernetes it holds. A restore may give it another cluster ID, and then only that tells
 * that it is the same.
 */
import type { ExternalCluster } from '../../../api/cluster.ts';
import type { Clock } from '../../../base/clock.ts';
import type { Access } from '../../../engines/connection-credentials.ts';
import type { Endpoint } from '../../../engines/engine.ts';
import { type Key, keyOf, type Live } from '../../../kube/objects.ts';
import { Polls } from '../../runtime/polls.ts';
import type { FoundKubernetes, Seen } from './external-members.ts';

const CALM_MS = 600_000;
const ANXIOUS_MS = 3_000;
const TIMEOUT_MS = 15_000;

/** `isAwaited`: the members have another cluster ID than the status, so backups wait for the answer. */
type Answer = FoundKubernetes & { readonly isAwaited: boolean };

export class KubernetesPolls {
  readonly #polls: Polls<Answer>;

  constructor(clock: Clock, wake: (key: Key) => void) {
    this.#polls = new Polls<Answer>({
      clock,
      timeoutMs: TIMEOUT_MS,
      concurrency: 8,
      // The user may lack the right to read, and each of its logins adds an entry to the members' log.
      everyMs: ({ value, failures }) =>
        failures > 0 ? Math.min(CALM_MS, ANXIOUS_MS * failures ** 2) : value?.isAwaited ? 10 * ANXIOUS_MS : CALM_MS,
      wake,
    });
  }

  /** Undefined until a member has answered. `by`: changes if a new connection is needed. */
  find(cluster: Live<ExternalCluster>, seen: Seen, access: Access, by: string): FoundKubernetes | undefined {
    const key = keyOf(cluster);
    const url = 'obstacle' in seen ? undefined : seen.members.find(({ state }) => state === 'Serving')?.url;
    if ('obstacle' in seen || url === undefined) {
      // The members may come back with other data, also under the same ID.
      this.forget(key);
      return undefined;
    }
    const isAwaited = seen.clusterId !== (cluster.status?.clusterId ?? seen.clusterId);
    const ask = async (signal: AbortSignal) => ({ ...(await askMember({ url, ...access }, signal)), isAwaited });
    this.#polls.ask(key, [{ id: 'kubernetes', of: `${by} ${seen.clusterId}`, ask }]);
    return this.#polls.answers(key).get('kubernetes')?.value;
  }

  forget(key: Key): void {
    this.#polls.ask(key, []);
  }

  close(): void {
    this.#polls.close();
  }
}

async function askMember(endpoint: Endpoint, signal: AbortSignal): Promise<FoundKubernetes> {
  // Only an operator with an external etcd needs the decoder of Kubernetes' objects.
  const { readKubernetes } = await import('../../../engines/read-kubernetes.ts');
  const found = await readKubernetes(endpoint, signal);
  if (found === undefined) throw new Error(`${endpoint.url} does not tell which Kubernetes it holds`);
  return found;
}
