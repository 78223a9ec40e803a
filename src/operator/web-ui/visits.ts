/** A visit is one request for a list: who asks, and what that reader may see. */

import type { IncomingHttpHeaders } from 'node:http';
import { unescape as decode } from 'node:querystring';
import { raftCluster } from '../../api/kinds.ts';
import type { Clock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import type { MemberStatus } from '../../engines/engine.ts';
import type { KubeConnection } from '../../kube/contract.ts';
import { type Key, keyOf } from '../../kube/objects.ts';
import { groups, type Named } from '../health/shown.ts';
import { anyCluster, type Views } from '../resources/dependencies.ts';
import type { KeyCounts } from '../resources/key-drops/key-counts.ts';
import type { Archived } from '../resources/stores/archived-changes.ts';
import {
  CONTEXT_HEADER,
  type PageAnswer,
  type Sample,
  type SampleHistory,
  TOKEN_HEADER,
} from '../screens/web-ui-answers.ts';
import { HttpError } from './http-error.ts';
import { Lists } from './lists.ts';
import { samplesFrom } from './prometheus.ts';
import { type Reader, Readers } from './readers.ts';
import { HISTORY_MS } from './recent-samples.ts';

export interface Sources {
  readonly connection: KubeConnection;
  readonly prometheus?: string | undefined;
  readonly files?: URL | undefined;
  readonly manager: { readonly leading: boolean };
  readonly views: Views;
  members(cluster: Key): ReadonlyMap<string, MemberStatus>;
  archived(cluster: Key): readonly Archived[];
  readonly keys: Pick<KeyCounts, 'of'>;
  samples(cluster: Key): readonly Sample[];
  readonly clock: Clock;
  readonly log: Log;
}

export type Query = Partial<Record<'rows' | 'namespace' | 'state' | 'for', string>>;

const USUAL_ROWS = 100;
const MAX_ROWS = 5_000;
const MAX_SEARCHED = 200;
const NO_CLUSTER = 'There is no such RaftCluster, or you may not see it.';

export class Visits {
  readonly #sources: Sources;
  readonly #readers: Readers;

  constructor(sources: Sources) {
    this.#sources = sources;
    this.#readers = new Readers(sources.connection, sources.clock);
  }

  /** Rejects unless Kubernetes accepts the request's token and the operator can answer. */
  async admit(headers: IncomingHttpHeaders, query: Query): Promise<Visit> {
    const reader = this.#readers.of(readToken(headers));
    if (reader === undefined) throw new HttpError(429, 'Too many readers have the web UI open. It tries again.');
    const name = await reader.name;
    // An empty list would say that there are no clusters.
    if (!Object.values(this.#sources.views).every((view) => !('cache' in view) || view.cache.synced))
      throw new HttpError(503, 'The operator is starting.');
    const context = decode(String(headers[CONTEXT_HEADER] ?? '')) || undefined;
    return new Visit(this.#sources, reader, query, { now: this.#sources.clock.now(), reader: name, context });
  }
}

function readToken(headers: IncomingHttpHeaders): string {
  const token = String(headers[TOKEN_HEADER] ?? /^Bearer (.*)/i.exec(headers.authorization ?? '')?.[1] ?? '').trim();
  if (!/^[!-~]+$/.test(token)) throw new HttpError(401, 'This page needs a token of Kubernetes.');
  return token;
}

type About = Pick<PageAnswer<unknown>, 'now' | 'reader' | 'context'>;

export class Visit {
  readonly lists: Lists;
  readonly #sources: Sources;
  readonly #reader: Reader;
  readonly #about: About;

  constructor(sources: Sources, reader: Reader, { rows, namespace = '' }: Query, about: About) {
    const limit = Math.min(MAX_ROWS, Math.max(1, Number(rows) || USUAL_ROWS));
    this.lists = new Lists(sources.views, reader, about.now, limit, namespace);
    this.#sources = sources;
    this.#reader = reader;
    this.#about = about;
  }

  /** The body for `data`. The namespaces are known only after a list was read. */
  answer<T>(data: T): PageAnswer<T> {
    const { namespaces, forbidden } = this.lists;
    return { ...this.#about, namespaces: [...namespaces].sort(), forbidden: [...forbidden], data };
  }

  listClusters(state: string | undefined) {
    return this.lists.clusters(
      groups.find((known) => known === state),
      this.#sources.archived,
    );
  }

  search(text = '') {
    return this.lists.search(text.slice(0, MAX_SEARCHED));
  }

  async readCluster(cluster: Named) {
    const { members, archived, keys } = this.#sources;
    const key = keyOf(cluster);
    const details =
      (await this.lists.cluster(cluster, { answers: members(key), archived: archived(key), counted: keys.of(key) })) ??
      (await this.lists.deletedCluster(cluster));
    if (details === undefined) throw new HttpError(404, NO_CLUSTER);
    return details;
  }

  async listEvents(cluster: Named) {
    await this.#checkVisible(cluster);
    return this.lists.events(cluster);
  }

  async readHistory(cluster: Named): Promise<SampleHistory> {
    await this.#checkVisible(cluster);
    const { prometheus, samples, manager } = this.#sources;
    const to = this.#about.now;
    const from = to - HISTORY_MS;
    const problems: string[] = [];
    if (prometheus !== undefined)
      try {
        const measured = await samplesFrom(prometheus, cluster, from, to);
        return { from, to, source: 'Prometheus', samples: addKeys(measured, samples(keyOf(cluster))) };
      } catch (error) {
        problems.push(`Prometheus is not used: ${(error as Error).message}.`);
      }
    if (!manager.leading) problems.push('This operator pod is on standby, so it does not measure keys or lag.');
    return { from, to, source: 'memory', problem: problems.join(' ') || undefined, samples: samples(keyOf(cluster)) };
  }

  async #checkVisible(cluster: Named): Promise<void> {
    const exists = anyCluster(this.#sources.views, keyOf(cluster)) !== undefined;
    const isVisible = exists
      ? await this.#reader.mayList(raftCluster, cluster.namespace)
      : (await this.lists.deletedCluster(cluster)) !== undefined;
    if (!isVisible) throw new HttpError(404, NO_CLUSTER);
  }
}

/** Only the operator's memory has the number of keys. Its last sample is of now. */
const addKeys = (measured: readonly Sample[], remembered: readonly Sample[]): Sample[] =>
  measured.map((sample, at) => ({
    ...sample,
    keys: remembered.findLast(({ time }) => time <= sample.time || at === measured.length - 1)?.keys,
  }));
