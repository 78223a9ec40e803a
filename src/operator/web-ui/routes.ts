/** The routes of the page: its files, which have no data and need no token, and its lists, which need one. */
import { readFile } from 'node:fs/promises';
import type { FastifyInstance, FastifyPluginAsync, FastifyRequest } from 'fastify';
import type { Log } from '../../base/log.ts';
import { ApiError, TransportError } from '../../kube/errors.ts';
import type { Named } from '../health/shown.ts';
import type { ErrorBody } from '../screens/web-ui-answers.ts';
import { HttpError } from './http-error.ts';
import type { Query, Sources, Visit, Visits } from './visits.ts';

/** The browser's files are built with the program, and lie beside it. */
const built = new URL(import.meta.url.endsWith('.ts') ? '../../../dist/page/' : './page/', import.meta.url);
const files = [
  { path: '/', name: 'index.html', type: 'text/html' },
  { path: '/page.js', name: 'page.js', type: 'text/javascript' },
  { path: '/style.css', name: 'style.css', type: 'text/css' },
];

const headers = {
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
  'cache-control': 'no-store',
};

export function pageRoutes(sources: Sources): FastifyPluginAsync {
  return async (page) => {
    page.addHook('onRequest', async (_request, reply) => void reply.headers(headers));
    for (const { path, name, type } of files)
      page.get(path, async (_request, reply) =>
        reply.type(`${type}; charset=utf-8`).send(await readFile(new URL(name, sources.files ?? built))),
      );
    // A not-found handler would also answer POST and the other methods.
    page.get('/*', (_request, reply) =>
      reply.code(404).send({ message: 'There is no such page.' } satisfies ErrorBody),
    );
    page.register(async (api) => addLists(api, sources), { prefix: '/api' });
  };
}

type ListRequest = { Params: Partial<Named>; Querystring: Query };

function addLists(api: FastifyInstance, sources: Sources): void {
  // Most operators never get a reader, so the code behind the lists is loaded with the first one.
  let visits: Promise<Visits> | undefined;
  api.decorateRequest('visit', null);
  api.addHook<ListRequest>('onRequest', async (request) => {
    visits ??= import('./visits.ts').then(({ Visits }) => new Visits(sources));
    request.setDecorator('visit', await (await visits).admit(request.headers, request.query));
  });
  api.setErrorHandler((error, _request, reply) => {
    const { status, message } = toHttpError(error, sources.log);
    // A new connection may reach another operator pod.
    if (status === 503) reply.header('connection', 'close');
    return reply.code(status).send({ message } satisfies ErrorBody);
  });

  const get = (paths: readonly string[], read: (visit: Visit, request: FastifyRequest<ListRequest>) => unknown) => {
    const handler = async (request: FastifyRequest<ListRequest>) => {
      const visit = request.getDecorator<Visit>('visit');
      return visit.answer(await read(visit, request));
    };
    for (const url of paths) api.route<ListRequest>({ method: ['GET', 'HEAD'], url, handler });
  };
  get(listPaths('clusters'), (visit, { query }) => visit.listClusters(query.state));
  get(listPaths('backups'), (visit) => visit.lists.backups());
  get(listPaths('restores'), (visit) => visit.lists.restores());
  get(listPaths('search'), (visit, { query }) => visit.search(query.for));
  get(clusterPaths('cluster'), (visit, { params }) => visit.readCluster(nameCluster(params)));
  get(clusterPaths('history'), (visit, { params }) => visit.readHistory(nameCluster(params)));
  get(clusterPaths('events'), (visit, { params }) => visit.listEvents(nameCluster(params)));
  get(['/*'], () => Promise.reject(new HttpError(404, 'There is no such list.')));
}

/** The rest of a longer path is ignored. */
const listPaths = (list: string) => [`/${list}`, `/${list}/*`];
/** A path that ends early names a cluster that does not exist. */
const clusterPaths = (view: string) => [`/${view}/:namespace?`, ...listPaths(`${view}/:namespace/:name`)];
const nameCluster = ({ namespace = '', name = '' }: Partial<Named>): Named => ({ namespace, name });

function toHttpError(error: unknown, log: Log): HttpError {
  if (error instanceof HttpError) return error;
  if (error instanceof ApiError && error.status === 401)
    return new HttpError(401, 'Kubernetes does not accept this token. It may have expired.');
  if (error instanceof ApiError || error instanceof TransportError)
    return new HttpError(503, `The operator cannot ask Kubernetes what you may see: ${error.message}`);
  log.error('the web UI cannot be shown', { error });
  return new HttpError(500, 'The operator has failed to answer. Its log says why.');
}
