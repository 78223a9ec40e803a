import {
  type ClientRequest,
  createServer,
  type IncomingMessage,
  request as plainRequest,
  type ServerResponse,
} from 'node:http';
import { request as secureRequest } from 'node:https';
import type { AddressInfo } from 'node:net';
import type { KubeConnection } from '../../src/kube/contract.ts';
import { plainConnection } from './recording-server.ts';

/** The ways in which a request can fail. */
export type Fault =
  /** The connection is closed before the request reaches the server. */
  | { readonly kind: 'drop' }
  /** The server carries out the request, but its answer is lost. */
  | { readonly kind: 'lose-answer' }
  | { readonly kind: 'delay'; readonly milliseconds: number }
  | { readonly kind: 'status'; readonly code: number; readonly reason: string; readonly retryAfterSeconds?: number }
  /** A watch, or any other answer, ends in the middle of an event, after this many whole ones. */
  | { readonly kind: 'cut'; readonly afterEvents: number }
  /** After this many events, a watch sends nothing more, but stays open. */
  | { readonly kind: 'stall'; readonly afterEvents: number }
  /** After this many events, a watch ends with the ERROR event for an expired version. */
  | { readonly kind: 'gone-event'; readonly afterEvents: number }
  /** A watch sends its last events again, as a proxy with a buffer may do. */
  | { readonly kind: 'replay'; readonly afterEvents: number };

export interface Asked {
  readonly method: string;
  readonly path: string;
  readonly query: URLSearchParams;
  readonly kind: 'list' | 'watch' | 'other';
}

export interface FaultProxy {
  /** A connection to the API server through this proxy. */
  readonly connection: KubeConnection;
  /** All requests since the last `forget`. */
  readonly asked: readonly Asked[];
  /** The number of requests that got a fault. */
  readonly faults: number;
  forget(): void;
  /** From now on, `fault` chooses the fault of each request. */
  inject(fault: (asked: Asked) => Fault | undefined): void;
  /** Closes all connections, as a load balancer does when it restarts. */
  cutAll(): void;
  close(): Promise<void>;
}

/** A reverse proxy in front of a real API server, which injects faults. */
export async function faultProxy(upstream: KubeConnection): Promise<FaultProxy> {
  let decide: (asked: Asked) => Fault | undefined = () => undefined;
  const asked: Asked[] = [];
  let faults = 0;
  const under = new Set<ClientRequest>();
  const server = createServer((request, response) => void handle(request, response));

  const handle = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const url = new URL(request.url ?? '/', 'http://proxy');
    const query = url.searchParams;
    const collection = /^\/(api\/v1|apis\/[^/]+\/[^/]+)(\/namespaces\/[^/]+)?\/[^/]+$/.test(url.pathname);
    const kind = request.method !== 'GET' || !collection ? 'other' : query.has('watch') ? 'watch' : 'list';
    const one: Asked = { method: request.method ?? 'GET', path: url.pathname, query, kind };
    asked.push(one);
    const fault = decide(one);
    if (fault !== undefined) faults++;
    if (fault?.kind === 'drop') return void request.socket.destroy();
    if (fault?.kind === 'status') return refuse(response, fault);
    if (fault?.kind === 'delay') await new Promise((resolve) => setTimeout(resolve, fault.milliseconds));
    const { headers, tls } = await upstream.credentials();
    // The connection was closed meanwhile, so no client waits for an answer.
    if (response.destroyed || request.socket.destroyed) return;
    const send = upstream.server.protocol === 'https:' ? secureRequest : plainRequest;
    const onward = send(new URL(`${upstream.server.origin}${request.url}`), {
      method: request.method ?? 'GET',
      headers: { ...request.headers, ...headers, host: upstream.server.host },
      ...tls,
    });
    under.add(onward);
    onward.on('close', () => under.delete(onward));
    onward.on('error', () => response.destroy());
    response.on('close', () => onward.destroy());
    onward.on('response', (answer) => {
      if (fault?.kind === 'lose-answer') {
        answer.resume().on('end', () => request.socket.destroy());
        return;
      }
      response.writeHead(answer.statusCode ?? 502, answer.headers);
      if (kind === 'watch' && fault !== undefined) pipeFaulty(answer, response, fault);
      else answer.on('error', () => response.destroy()).pipe(response);
    });
    request.pipe(onward);
  };

  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    connection: plainConnection(url),
    asked,
    get faults() {
      return faults;
    },
    forget: () => void asked.splice(0),
    inject(fault) {
      decide = fault;
    },
    cutAll: () => server.closeAllConnections(),
    async close() {
      server.closeAllConnections();
      for (const one of under) one.destroy();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

function refuse(
  response: ServerResponse,
  { code, reason, retryAfterSeconds }: Extract<Fault, { kind: 'status' }>,
): void {
  const headers = retryAfterSeconds === undefined ? {} : { 'retry-after': `${retryAfterSeconds}` };
  const body = { kind: 'Status', apiVersion: 'v1', status: 'Failure', code, reason, message: 'injected' };
  response.writeHead(code, { 'content-type': 'application/json', ...headers }).end(JSON.stringify(body));
}

function pipeFaulty(answer: IncomingMessage, response: ServerResponse, fault: Fault): void {
  let events = 0;
  let line = '';
  let over = false;
  const whole: string[] = [];
  answer.setEncoding('utf8');
  response.flushHeaders();
  answer.on('data', (text: string) => {
    if (over) return;
    const lines = (line + text).split('\n');
    line = lines.pop() ?? '';
    for (const one of lines) {
      if (over) return;
      const due = 'afterEvents' in fault && events >= fault.afterEvents;
      events++;
      if (!due) {
        whole.push(`${one}\n`);
        response.write(`${one}\n`);
        continue;
      }
      switch (fault.kind) {
        case 'cut':
          over = true;
          response.write(one.slice(0, one.length / 2), () => response.destroy());
          return;
        case 'stall':
          over = true;
          return;
        case 'gone-event': {
          over = true;
          const object = { kind: 'Status', status: 'Failure', code: 410, reason: 'Expired', message: 'injected' };
          response.end(`${JSON.stringify({ type: 'ERROR', object })}\n`);
          return;
        }
        case 'replay':
          for (const old of whole.splice(0)) response.write(old);
          whole.push(`${one}\n`);
          response.write(`${one}\n`);
          break;
        default:
          response.write(`${one}\n`);
      }
    }
  });
  answer.on('end', () => {
    if (!over) response.end(line);
  });
  answer.on('error', () => response.destroy());
}
