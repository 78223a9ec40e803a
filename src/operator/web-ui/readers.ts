/**
 * Who reads the page, and what they may see. The API server is asked with the reader's own token, so the operator needs
 * no right for this, and cannot show more than kubectl would.
 */
import { createHash } from 'node:crypto';
import pMap, { pMapSkip } from 'p-map';
import type { Clock } from '../../base/clock.ts';
import { createClient } from '../../kube/client.ts';
import type { KubeClient, KubeConnection } from '../../kube/contract.ts';
import { type Event, events } from '../../kube/kinds.ts';
import { apiVersionOf, type Live, type ResourceType } from '../../kube/objects.ts';
import { accesses, identities, type Review } from '../../kube/reviews.ts';

/** A right that is taken away, or a token that expires, counts for this long. */
const REMEMBERED_MS = 60_000;
const MAX_READERS = 100;
const CHECKS_AT_ONCE = 8;

export class Reader {
  readonly #client: KubeClient;
  readonly #answers = new Map<string, Promise<boolean>>();
  /** Rejects with status 401 if the API server does not accept the token. */
  readonly name: Promise<string>;

  constructor({ server, namespace, credentials }: KubeConnection, token: string) {
    this.#client = createClient({
      server,
      namespace,
      // Nothing else of the operator's own credentials: with its certificate, the API server would answer for the
      // operator.
      async credentials() {
        const { ca, servername, rejectUnauthorized } = (await credentials()).tls;
        return { headers: { authorization: `Bearer ${token}` }, tls: { ca, servername, rejectUnauthorized } };
      },
      forget() {},
    });
    this.name = this.#ask(identities).then((status) => status?.userInfo?.username ?? '');
  }

  /** Whether the reader may list a kind in a namespace. Empty: in all of them. */
  async mayList(type: ResourceType, namespace: string): Promise<boolean> {
    return (await this.#allowed(type, '')) || this.#allowed(type, namespace);
  }

  /** Those of the namespaces in which the reader may list a kind. */
  async among(type: ResourceType, namespaces: ReadonlySet<string>): Promise<ReadonlySet<string>> {
    if (await this.#allowed(type, '')) return namespaces;
    const check = async (namespace: string) => ((await this.#allowed(type, namespace)) ? namespace : pMapSkip);
    return new Set(await pMap(namespaces, check, { concurrency: CHECKS_AT_ONCE }));
  }

  /** Undefined if the reader may not. The operator keeps no cache of events. */
  async listEvents(namespace: string, fieldSelector: string): Promise<readonly Live<Event>[] | undefined> {
    if (!(await this.mayList(events, namespace))) return undefined;
    return (await this.#client.listAll(events, { namespace, fieldSelector, timeoutMs: 10_000 })).items;
  }

  close(): void {
    this.#client.close();
  }

  #allowed({ group, plural: resource }: ResourceType, namespace: string): Promise<boolean> {
    const key = `${resource} ${namespace}`;
    let answer = this.#answers.get(key);
    if (answer === undefined) {
      const spec: Review['spec'] = { resourceAttributes: { verb: 'list', group, resource, namespace } };
      answer = this.#ask(accesses, spec).then((status) => status?.allowed === true);
      answer.catch(() => this.#answers.delete(key));
      this.#answers.set(key, answer);
    }
    return answer;
  }

  async #ask(type: ResourceType<Review>, spec?: Review['spec']): Promise<Review['status']> {
    const request = { apiVersion: apiVersionOf(type), kind: type.kind, metadata: { name: '' }, spec };
    return (await this.#client.create(type, request, { timeoutMs: 10_000 })).status;
  }
}

export class Readers {
  readonly #connection: KubeConnection;
  readonly #clock: Clock;
  /** By the hash of their token. */
  readonly #known = new Map<string, Reader>();

  constructor(connection: KubeConnection, clock: Clock) {
    this.#connection = connection;
    this.#clock = clock;
  }

  /** Undefined while there are too many. */
  of(token: string): Reader | undefined {
    const hash = createHash('sha256').update(token).digest('base64');
    const known = this.#known.get(hash);
    if (known !== undefined || this.#known.size >= MAX_READERS) return known;
    const reader = new Reader(this.#connection, token);
    this.#known.set(hash, reader);
    const forget = () => this.#known.get(hash) === reader && this.#known.delete(hash);
    const cancel = this.#clock.after(REMEMBERED_MS, () => {
      forget();
      // A request that has just begun may still ask.
      this.#clock.after(REMEMBERED_MS, () => reader.close());
    });
    // Wrong tokens must not take the places of readers.
    reader.name.catch(() => {
      forget();
      cancel();
      reader.close();
    });
    return reader;
  }
}
