/** Answers the requests of the page: its files, which have no data and need no token, and its lists, which need one. */
import { readFile } from 'node:fs/promises';
import { unescape as decode } from 'node:querystring';
import type { FastifyRequest } from 'fastify';
import { raftCluster } from '../../api/kinds.ts';
import type { Log } from '../../base/log.ts';
import type { MemberStatus } from '../../engines/engine.ts';
import type { Connection } from '../../kube/contract.ts';
import { ApiError, TransportError } from '../../kube/errors.ts';
import { type Key, keyOf } from '../../kube/objects.ts';
import { type Named, states } from '../overview/shown.ts';
import { anyCluster, type Views } from '../resources/dependencies.ts';
import type { Clock } from '../runtime/clock.ts';
import type { Answering } from '../runtime/http.ts';
import { type Answer, CONTEXT_HEADER, type History, type Refusal, type Sample, TOKEN_HEADER } from './answers.ts';
import { Lists } from './lists.ts';
import { samplesFrom } from './prometheus.ts';
import { type Reader, Readers } from './readers.ts';
import { HISTORY_MS } from './recent-samples.ts';

interface Sources {
  readonly connection: Connection;
  readonly prometheus?: string | undefined;
  readonly files?: URL | undefined;
  readonly manager: { readonly leading: boolean };
  readonly views: Views;
  members(cluster: Key): ReadonlyMap<string, MemberStatus>;
  samples(cluster: Key): readonly Sample[];
  readonly clock: Clock;
  readonly log: Log;
}

/** The browser's files are built with the program, and lie beside it. */
const built = new URL(import.meta.url.endsWith('.ts') ? '../../../dist/page/' : './page/', import.meta.url);
const files = new Map([
  ['/', { name: 'index.html', type: 'text/html' }],
  ['/page.js', { name: 'page.js', type: 'text/javascript' }],
  ['/style.css', { name: 'style.css', type: 'text/css' }],
]);

const headers = {
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
  'cache-control': 'no-store',
};

const [USUAL_ROWS, MOST_ROWS] = [100, 5_000];
const MOST_SEARCHED = 200;

class Refused extends Error {
  readonly status: number;
  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

export function pageRoutes(sources: Sources): Answering {
  const readers = new Readers(sources.connection, sources.clock);
  return async (request, reply) => {
    const { pathname, searchParams } = new URL(`http://operator${request.url}`);
    reply.headers(headers);
    const file = files.get(pathname);
    if (file)
      return reply.type(`${file.type}; charset=utf-8`).send(await readFile(new URL(file.name, sources.files ?? built)));
    try {
      if (!pathname.startsWith('/api/')) throw new Refused(404, 'There is no such page.');
      const reader = readers.of(tokenOf(request));
      if (reader === undefined) throw new Refused(429, 'Too many readers have the page open. It tries again.');
      const name = await reader.name;
      const now = sources.clock.now();
      const limit = Math.min(MOST_ROWS, Math.max(1, Number(searchParams.get('rows')) || USUAL_ROWS));
      const lists = new Lists(sources.views, reader, now, limit, searchParams.get('namespace') ?? '');
      const data = await dataAt(pathname.split('/').slice(2), searchParams, { reader, lists, now }, sources);
      const about = { context: readContext(request), namespaces: [...lists.namespaces].sort() };
      return reply.send({ now, reader: name, ...about, data } satisfies Answer<unknown>);
    } catch (error) {
      const { status, message } = refusalOf(error, sources.log);
      // A new connection may reach another operator pod.
      if (status === 503) reply.header('connection', 'close');
      return reply.code(status).send({ message } satisfies Refusal);
    }
  };
}

function tokenOf({ headers: given }: FastifyRequest): string {
  const token = String(given[TOKEN_HEADER] ?? /^Bearer (.*)/i.exec(given.authorization ?? '')?.[1] ?? '').trim();
  if (!/^[!-~]+$/.test(token)) throw new Refused(401, 'This page needs a token of Kubernetes.');
  return token;
}

const readContext = ({ headers: given }: FastifyRequest) => decode(String(given[CONTEXT_HEADER] ?? '')) || undefined;

function refusalOf(error: unknown, log: Log): Refused {
  if (error instanceof Refused) return error;
  if (error instanceof ApiError && error.status === 401)
    return new Refused(401, 'Kubernetes does not accept this token. It may have expired.');
  if (error instanceof ApiError || error instanceof TransportError)
    return new Refused(503, `The operator cannot ask Kubernetes what you may see: ${error.message}`);
  log.error('the page cannot be shown', { error });
  return new Refused(500, 'The operator has failed to answer. Its log says why.');
}

async function dataAt(
  path: readonly string[],
  query: URLSearchParams,
  { reader, lists, now }: { reader: Reader; lists: Lists; now: number },
  sources: Sources,
) {
  const { views } = sources;
  // An empty list would say that there are no clusters.
  if (!Object.values(views).every((view) => !('cache' in view) || view.cache.synced))
    throw new Refused(503, 'The operator is starting.');
  const [list, namespace = '', name = ''] = path;
  const named = { namespace, name };
  const absent = new Refused(404, 'There is no such RaftCluster, or you may not see it.');
  switch (list) {
    case 'clusters':
      return lists.clusters(states.find((state) => state === query.get('state')));
    case 'backups':
      return lists.backups();
    case 'restores':
      return lists.restores();
    case 'search':
      return lists.search((query.get('for') ?? '').slice(0, MOST_SEARCHED));
    case 'cluster':
      return (await lists.cluster(named, sources.members(keyOf(named)))) ?? Promise.reject(absent);
    case 'history':
    case 'events':
      if (!anyCluster(views, keyOf(named)) || !(await reader.mayList(raftCluster, namespace))) throw absent;
      return list === 'events' ? lists.events(named) : historyOf(named, now, sources);
    default:
      throw new Refused(404, 'There is no such list.');
  }
}

async function historyOf(cluster: Named, to: number, { prometheus, samples, manager }: Sources): Promise<History> {
  const from = to - HISTORY_MS;
  const problems: string[] = [];
  if (prometheus !== undefined)
    try {
      return { from, to, source: 'Prometheus', samples: await samplesFrom(prometheus, cluster, from, to) };
    } catch (error) {
      problems.push(`Prometheus is not used: ${(error as Error).message}.`);
    }
  if (!manager.leading) problems.push('This operator pod is on standby, so it does not measure the lag.');
  return { from, to, source: 'memory', problem: problems.join(' ') || undefined, samples: samples(keyOf(cluster)) };
}
