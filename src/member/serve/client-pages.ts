/** The pages that etcd has on its client port, in its shapes: /health, /livez, /readyz, /version and /metrics. */
import type { RequestListener, ServerResponse } from 'node:http';
import type { Registry } from '@prometheus-io/client';
import { notFound, plainText } from '../../etcd/http.ts';
import type { HealthSource } from './health.ts';
import { etcdApiVersion } from './maintenance-service.ts';

export interface PageSources {
  readonly health: HealthSource;
  /** Undefined: there is no /metrics. */
  readonly metrics: Registry | undefined;
}

type Page = (query: URLSearchParams, response: ServerResponse) => void | Promise<void>;

async function ill(health: HealthSource, query: URLSearchParams): Promise<string> {
  const excluded = query.getAll('exclude');
  const alarm = health.alarms().find((name) => !excluded.includes(name));
  if (alarm !== undefined) return `ALARM ${alarm}`;
  if (query.get('serializable') === 'true') return '';
  if (!health.hasLeader()) return 'RAFT NO LEADER';
  return health.linearize().then(
    () => '',
    (error: Error) => `RANGE ERROR:${error.message}`,
  );
}

type Check = (health: HealthSource) => Promise<void>;

/** The state is in memory: it can be read while the member answers at all. */
const serializableRead: Check = async () => {};
const checks: Readonly<Record<string, Readonly<Record<string, Check>>>> = {
  '/livez': { serializable_read: serializableRead },
  '/readyz': {
    data_corruption: async (health) => {
      if (health.alarms().includes('CORRUPT')) throw new Error('alarm activated: CORRUPT');
    },
    serializable_read: serializableRead,
    linearizable_read: (health) => health.linearize(),
    non_learner: async (health) => {
      if (health.isLearner?.()) throw new Error('not supported for learner');
    },
  },
};

async function runChecks(
  health: HealthSource,
  chosen: readonly (readonly [string, Check])[],
  query: URLSearchParams,
  response: ServerResponse,
): Promise<void> {
  let isWell = true;
  const lines = await Promise.all(
    chosen.map(async ([name, check]) => {
      try {
        await check(health);
        return `[+]${name} ok\n`;
      } catch (error) {
        isWell = false;
        return `[-]${name} failed: ${(error as Error).message}\n`;
      }
    }),
  );
  if (!isWell) plainText(response, 503, `${lines.join('')}\n`);
  else plainText(response, 200, query.has('verbose') ? `${lines.join('')}ok\n` : 'ok\n');
}

export function clientPages({ health, metrics }: PageSources): RequestListener {
  const pages = new Map<string, Page>();
  pages.set('/health', async (query, response) => {
    const reason = await ill(health, query);
    const text = JSON.stringify({ health: reason === '' ? 'true' : 'false', reason });
    if (reason === '') response.writeHead(200, { 'content-type': 'text/plain; charset=utf-8' }).end(text);
    else plainText(response, 503, `${text}\n`);
  });
  for (const [path, all] of Object.entries(checks)) {
    const named = Object.entries(all);
    pages.set(path, (query, response) => {
      const excluded = query.getAll('exclude');
      const chosen = named.filter(([name]) => !excluded.includes(name));
      return runChecks(health, chosen, query, response);
    });
    for (const check of named)
      pages.set(`${path}/${check[0]}`, (query, response) => runChecks(health, [check], query, response));
  }
  pages.set('/version', (_, response) => {
    const versions = { etcdserver: etcdApiVersion, etcdcluster: etcdApiVersion, storage: etcdApiVersion };
    response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(versions));
  });
  if (metrics)
    pages.set('/metrics', async (_, response) => {
      const text = await metrics.metrics();
      response.writeHead(200, { 'content-type': metrics.contentType }).end(text);
    });
  return (request, response) => {
    // Split by hand, because not every path that a client can send makes a URL.
    const [path, search] = request.url!.split('?', 2);
    const page = pages.get(path!);
    if (!page) return notFound(response);
    // etcd's library for metrics answers every method.
    if (request.method !== 'GET' && path !== '/metrics') {
      response.setHeader('allow', 'GET');
      return plainText(response, 405, 'Method Not Allowed\n');
    }
    Promise.resolve(page(new URLSearchParams(search), response)).catch((error: Error) =>
      plainText(response, 500, `${error.message}\n`),
    );
  };
}
