/** Serves HTTP beside gRPC: the JSON gateway below `/v3/`, and the member's pages. */
import { createServer, type IncomingMessage, type RequestListener, type Server, type ServerResponse } from 'node:http';
import type { Calls } from './call-counts.ts';
import type { JsonGateway } from './json-gateway.ts';
import type { Route } from './routes.ts';

/** As in etcd. For clients that open a connection and send nothing more. */
const headersWithinMs = 300_000;

export function plainText(response: ServerResponse, code: number, text: string): void {
  response.writeHead(code, {
    'content-type': 'text/plain; charset=utf-8',
    'x-content-type-options': 'nosniff',
    'content-length': Buffer.byteLength(text),
  });
  response.end(text);
}

export const notFound = (response: ServerResponse): void => plainText(response, 404, '404 page not found\n');

/**
 * Only browsers name an origin. They send a form to any address without asking first, so a missing header would stop no
 * write.
 */
function admitBrowser({ headers: { origin } }: IncomingMessage, response: ServerResponse, cors: readonly string[]) {
  if (origin === undefined) return true;
  if (!cors.includes('*') && !cors.includes(origin)) {
    plainText(response, 403, 'web pages of this origin have no access. To allow them, list it in --cors\n');
    return false;
  }
  response.setHeader('access-control-allow-methods', 'POST, GET, OPTIONS, PUT, DELETE');
  response.setHeader('access-control-allow-origin', cors.includes('*') ? '*' : origin);
  response.setHeader('access-control-allow-headers', 'accept, content-type, authorization');
  response.setHeader('vary', 'origin');
  return true;
}

export interface HttpOptions {
  readonly routes: readonly Route[];
  readonly calls: Calls;
  readonly maxMessageBytes: number;
  /** Serves every path outside of the JSON gateway. */
  readonly pages: RequestListener | undefined;
  /** Whether the JSON gateway serves `/v3/…`. */
  readonly speaksJson: boolean;
  /** The origins of the web pages that may send requests. `*`: all. */
  readonly cors: readonly string[];
}

export function httpListener(options: HttpOptions): RequestListener {
  const { routes, calls, maxMessageBytes, pages, speaksJson, cors } = options;
  let gateway: Promise<JsonGateway> | undefined;
  /** Loaded with the first JSON request: it takes memory, and most members never need it. */
  const loaded = (): Promise<JsonGateway> => {
    gateway ??= import('./json-gateway.ts').then((module) => new module.JsonGateway(routes, calls, maxMessageBytes));
    return gateway;
  };
  return (request: IncomingMessage, response: ServerResponse) => {
    request.on('error', () => {});
    response.on('error', () => {});
    if (!admitBrowser(request, response, cors)) return;
    if (request.method === 'OPTIONS') {
      response.writeHead(200, { 'content-length': 0 }).end();
      return;
    }
    const path = request.url!.split('?', 1)[0]!.replace(/^\/v3beta\//, '/v3/');
    if (speaksJson && path.startsWith('/v3/')) void loaded().then((json) => json.handle(path, request, response));
    else if (pages) pages(request, response);
    else notFound(response);
  };
}

/** An HTTP server that never listens: it gets connections that server.ts has accepted. */
export function handedOver(listener: RequestListener): Server {
  const server = createServer({ headersTimeout: headersWithinMs, requestTimeout: 0, keepAliveTimeout: 0 }, listener);
  // Without this event Node would neither apply timeouts to the connections nor know which of them are idle.
  server.emit('listening');
  return server;
}
