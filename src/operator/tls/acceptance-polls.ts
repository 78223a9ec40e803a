/**
 * Asks members to prove that they have what the last step in a replacement of CAs gave them: they accept a certificate
 * of the new CA, or serve with one. This detects files that the kubelet has not updated yet, or that a process has not
 * read.
 */
import type { RaftCluster } from '../../api/cluster.ts';
import { EngineError } from '../../base/engine-error.ts';
import type { Key, Live } from '../../kube/objects.ts';
import type { Dependencies } from '../resources/dependencies.ts';
import { isMember } from '../resources/labels.ts';
import { type Credentials, endpointOf } from '../resources/tls/tls-state.ts';
import { hashOf } from '../runtime/manifests.ts';
import { Polls } from '../runtime/polls.ts';

const TIMEOUT_MS = 2_500;
const RETRY_MS = 5_000;

export interface AcceptancePolls {
  /**
   * The members that have not accepted these credentials yet. Asks them from now on; without credentials it asks none.
   */
  unproven(key: Key, cluster: Live<RaftCluster>, credentials: Credentials | undefined): readonly string[];
  forget(key: Key): void;
  close(): void;
}

export function acceptancePolls(deps: Dependencies, controller: string): AcceptancePolls {
  const polls = new Polls<true>({
    clock: deps.clock,
    timeoutMs: TIMEOUT_MS,
    concurrency: 16,
    // One good answer is enough: a member does not lose what it has.
    everyMs: ({ failures }) => (failures > 0 ? RETRY_MS : undefined),
    wake: (key) => deps.manager.enqueue(controller, key),
  });
  return {
    unproven(key, cluster, credentials) {
      if (!credentials) {
        polls.ask(key, []);
        return [];
      }
      const engine = deps.engine(cluster.spec.engine.type);
      const members = deps.views.pods.byIndex('cluster', key).filter(isMember);
      const what = hashOf(credentials);
      polls.ask(
        key,
        members.flatMap((pod) => {
          const endpoint = endpointOf(cluster, pod, credentials);
          if (!endpoint || pod.metadata.deletionTimestamp !== undefined) return [];
          return {
            id: pod.metadata.name,
            of: `${pod.metadata.uid} ${endpoint.url} ${what}`,
            ask: async (signal: AbortSignal): Promise<true> => {
              try {
                await engine.status(endpoint, { signal, timeoutMs: TIMEOUT_MS });
              } catch (error) {
                // A member that answers that the operator has no rights has accepted its certificate, and shown its
                // own.
                const answered = error instanceof EngineError && error.code === 'ENGINE_FORBIDDEN';
                if (!answered || error.reason === 'tls') throw error;
              }
              return true;
            },
          };
        }),
      );
      const answers = polls.answers(key);
      return members.map(({ metadata }) => metadata.name).filter((name) => answers.get(name)?.value !== true);
    },
    forget: (key) => polls.ask(key, []),
    close: () => polls.close(),
  };
}
