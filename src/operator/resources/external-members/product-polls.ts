/** Asks the servers of Vault, Nomad and Consul how they are, beside the reconciles. */
import type { ExternalCluster } from '../../../api/cluster.ts';
import { isOpenBao, type Product } from '../../../api/external.ts';
import type { Clock } from '../../../base/clock.ts';
import { NotAllowedError } from '../../../base/engine-error.ts';
import type { EndpointTls } from '../../../engines/engine.ts';
import { inSpec, type ProductIdentity } from '../../../engines/products/product.ts';
import { type Answered, Servers, serves } from '../../../engines/products/servers.ts';
import { type Key, keyOf, type Live } from '../../../kube/objects.ts';
import { messageOf } from '../../runtime/event-words.ts';
import { hashOf } from '../../runtime/manifests.ts';
import { Polls } from '../../runtime/polls.ts';
import type { Seen } from './external-members.ts';
import { refuteLeader, type ServerAnswers, seenOfServers } from './product-members.ts';

/**
 * Less often than members of etcd: a poll takes four requests, and Vault writes each one with a token to its audit log.
 */
const CALM_MS = 20_000;
const ANXIOUS_MS = 3_000;
/** A refused login counts towards Vault's lockout. */
const REFUSED_MS = 30_000;
const TIMEOUT_MS = 45_000;
/** For how long a token is taken to keep a right that it had. */
const RIGHTS_MS = 600_000;

export interface ProductAccess {
  readonly tls?: EndpointTls | undefined;
  readonly identities: readonly ProductIdentity[];
}

interface Known {
  readonly of: string;
  readonly servers: Servers;
  maySaveUntil: number;
}

export class ProductPolls {
  readonly #clock: Clock;
  readonly #polls: Polls<Seen>;
  readonly #known = new Map<Key, Known>();

  constructor(clock: Clock, wake: (key: Key) => void) {
    this.#clock = clock;
    this.#polls = new Polls<Seen>({
      clock,
      timeoutMs: TIMEOUT_MS,
      concurrency: 64,
      everyMs: ({ value }) => {
        if (value === undefined || !('obstacle' in value)) return CALM_MS;
        return value.obstacle.reason === 'AuthenticationRequired' ? REFUSED_MS : ANXIOUS_MS;
      },
      wake,
    });
  }

  /** `by`: changes with the certificates. */
  seen(cluster: Live<ExternalCluster>, product: Product, { tls, identities }: ProductAccess, by: string): Seen {
    const key = keyOf(cluster);
    const { endpoints, login } = cluster.spec.external;
    const of = hashOf([by, identities, endpoints, login]);
    if (this.#known.get(key)?.of !== of) {
      this.forget(key);
      const urls = endpoints.map((url) => url.replace(/\/$/, ''));
      const servers = new Servers({
        product,
        urls,
        tls,
        identities,
        places: inSpec,
        keepAlive: true,
        isOpenBao: isOpenBao(cluster.status),
      });
      const known = { of, servers, maySaveUntil: 0 };
      this.#known.set(key, known);
      const jobsLogIn = login?.kubernetesRole !== undefined;
      const ask = async (signal: AbortSignal) =>
        seenOfServers(await this.#ask(known, !jobsLogIn || identities.length > 0, signal), jobsLogIn);
      this.#polls.ask(key, [{ id: product, of, ask }]);
    }
    const { value, error, failures = 0 } = this.#polls.answer(key, product) ?? {};
    if (failures > 0) return { obstacle: { reason: 'NoAnswer', message: `no endpoint answers: ${messageOf(error)}` } };
    return value ?? { obstacle: { reason: 'Asking', message: 'the servers are being asked' } };
  }

  /** `hasTheirRights`: the operator has the token that Jobs have. It cannot log in with their ServiceAccount. */
  async #ask(known: Known, hasTheirRights: boolean, signal: AbortSignal): Promise<ServerAnswers> {
    const { servers } = known;
    const survey = await servers.survey(signal);
    const explain = (answer: Answered) => ({ ...answer, trouble: servers.troubleOf(answer) });
    const heard = { answers: survey.answers.map(explain), named: survey.named && explain(survey.named) };
    const url = heard.answers.find(({ state }) => serves(state))?.url;
    if (url === undefined || !hasTheirRights || refuteLeader(heard) !== undefined) return heard;
    try {
      const autopilot = await servers.autopilot(url, signal).catch((error: unknown) => {
        // Autopilot says nothing for some seconds after an election.
        if (error instanceof NotAllowedError) throw error;
        return undefined;
      });
      const now = this.#clock.monotonic();
      if (now < known.maySaveUntil) return { ...heard, autopilot };
      const lack = await servers.lack(url, 'save', signal);
      if (lack === undefined) known.maySaveUntil = now + RIGHTS_MS;
      return { ...heard, autopilot, lack };
    } catch (error) {
      signal.throwIfAborted();
      return error instanceof NotAllowedError ? { ...heard, refusal: error.message } : heard;
    }
  }

  forget(key: Key): void {
    this.#polls.ask(key, []);
    void this.#known.get(key)?.servers.close();
    this.#known.delete(key);
  }

  close(): void {
    for (const key of this.#known.keys()) this.forget(key);
    this.#polls.close();
  }
}
