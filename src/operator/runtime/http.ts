import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Registry } from '@prometheus-io/client';
import { type FastifyPluginAsync, fastify } from 'fastify';

export interface HttpOptions {
  /** `host:port`; `:8080` listens on every address, port 0 takes a free one. */
  readonly address: string;
  readonly metrics: Registry;
  /** What the process still waits for; ready when empty. */
  readonly waitingFor: () => readonly string[];
  /** Lines that follow the `ok` of a process that is ready. */
  readonly remarks?: () => readonly string[];
  /** Further routes. Their hooks do not apply to health and metrics. */
  readonly routes?: FastifyPluginAsync | undefined;
}

export interface HttpServer {
  /** Where it listens: `http://127.0.0.1:41234`. */
  readonly url: string;
  close(): Promise<void>;
}

const noSchemas = () => {
  throw new Error('no route here has a schema');
};
/** Without this, fastify loads a compiler of schemas, which takes 2 MB. */
const withoutSchemas = { compilersFactory: { buildValidator: noSchemas, buildSerializer: noSchemas } };

const routerOptions = {
  // The usual 100 are fewer than a name in Kubernetes may have. Node limits the whole head of a request to this.
  maxParamLength: 16_384,
  // Each value is a string, never a list: of a repeated parameter the first counts.
  querystringParser: (query: string) => Object.fromEntries([...new URLSearchParams(query)].reverse()),
};

/** Health and metrics: `/healthz` (the process answers), `/readyz` (its caches are filled), `/metrics`. */
export async function serveHttp(options: HttpOptions): Promise<HttpServer> {
  const at = /^(?:\[([^\]]*)\]|([^:[\]]*)):(\d{1,5})$/.exec(options.address);
  const port = Number(at?.[3]);
  if (at === null || port > 65_535) {
    throw new RangeError(`HTTP address ${JSON.stringify(options.address)} is not host:port, such as :8080`);
  }
  const server = fastify({
    logger: false,
    bodyLimit: 1024,
    requestTimeout: 10_000,
    schemaController: withoutSchemas,
    routerOptions,
  });
  server.get('/healthz', (_request, reply) => reply.type('text/plain').send('ok\n'));
  server.get('/readyz', (_request, reply) => {
    const waiting = options.waitingFor();
    if (waiting.length === 0)
      return reply.type('text/plain').send(['ok', ...(options.remarks?.() ?? []), ''].join('\n'));
    return reply
      .code(503)
      .type('text/plain')
      .send(`waiting for ${waiting.join(', ')}\n`);
  });
  server.get('/metrics', async (_request, reply) => {
    const page = await pageOf(options.metrics);
    return reply.type(options.metrics.contentType).send(page);
  });
  if (options.routes) server.register(options.routes);
  const host = at[1] || at[2] || '::';
  try {
    await server.listen({ port, host });
  } catch (error) {
    // A machine without IPv6 has no `::`.
    if ((error as { code?: string }).code !== 'EAFNOSUPPORT' || host !== '::') throw error;
    await server.listen({ port, host: '0.0.0.0' });
  }
  const address = server.server.address();
  const bound = typeof address === 'object' && address !== null ? address.port : port;
  const shown = host === '::' || host === '0.0.0.0' ? '127.0.0.1' : host.includes(':') ? `[${host}]` : host;
  return { url: `http://${shown}:${bound}`, close: () => server.close() };
}

/**
 * The page as the registry would write it, but with one metric in each turn of the event loop: there may be thousands
 * of values. It does not queue behind work on many objects (`othersTurn`), because Prometheus waits for ten seconds
 * only.
 */
async function pageOf(registry: Registry): Promise<string> {
  const metrics: string[] = [];
  for (const { name } of registry.getMetricsAsArray()) {
    metrics.push(await registry.getSingleMetricAsString(name));
    await nextTurn();
  }
  return `${metrics.join('\n\n')}\n`;
}
