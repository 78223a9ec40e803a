/** A proxy in front of servers, which chooses one for each request, and may change their archives. */
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders, type IncomingMessage, request } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import type { Pair } from '../../../hack/kubernetes/certificates.ts';

export interface Passed {
  readonly path: string;
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

export interface FrontOptions {
  /** The URL of the server for the next request. */
  next(): string;
  change?(answer: Passed): Passed | Promise<Passed>;
  /** An answer of its own, for a request that no server gets. */
  instead?(incoming: IncomingMessage): Promise<Pick<Passed, 'status'>> | undefined;
  /** The path below which it serves. */
  readonly prefix?: string;
  readonly tls?: Pair;
  /** The CA of the certificate that clients must have. */
  readonly clientCa?: string;
  /** A Unix socket, on which it listens instead of a port. */
  readonly socket?: string;
}

export const changeJson = (answer: Passed, change: (said: Record<string, unknown>) => object): Passed => ({
  ...answer,
  body: Buffer.from(JSON.stringify(change(JSON.parse(answer.body.toString())))),
});

export async function startFront(options: FrontOptions) {
  const { next, change = (answer) => answer, instead, prefix = '', tls, clientCa: ca, socket } = options;
  const clients = ca === undefined ? {} : { ca, requestCert: true };
  const server = tls ? createTlsServer({ cert: tls.certificate, key: tls.key, ...clients }) : createServer();
  /** The tokens that came with each path. */
  const seen: { readonly path: string; readonly headers: IncomingHttpHeaders }[] = [];
  server.on('request', async (incoming, outgoing) => {
    const { method, url: path = '', headers } = incoming;
    seen.push({ path, headers });
    const own = path.startsWith(`${prefix}/`) ? await instead?.(incoming) : { status: 404 };
    if (own) return void outgoing.writeHead(own.status).end();
    const passed = request(
      `${next()}${path.slice(prefix.length)}`,
      { method, headers, agent: false },
      async (answer) => {
        // Like a proxy that streams, it does not know the length.
        const { 'content-length': _, 'transfer-encoding': __, ...kept } = answer.headers;
        const changed = await change({ path, status: answer.statusCode!, headers: kept, body: await buffer(answer) });
        outgoing.writeHead(changed.status, changed.headers).end(changed.body);
      },
    );
    incoming.pipe(passed.on('error', () => outgoing.writeHead(502).end('<html>Bad Gateway</html>')));
  });
  await once(socket ? server.listen(socket) : server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: socket
      ? `unix://${socket}`
      : `${tls ? 'https' : 'http'}://127.0.0.1:${(server.address() as AddressInfo).port}`,
    seen,
    [Symbol.dispose]() {
      server.close();
      server.closeAllConnections();
    },
  };
}
