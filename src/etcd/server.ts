/** The server for clients: gRPC and HTTP on one port. */
import type { RequestListener } from 'node:http';
import { createServer, type Socket, type Server as SocketServer } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { Calls } from './call-counts.ts';
import { parseEndpoint } from './endpoint.ts';
import { EtcdError } from './errors.ts';
import { handedOver, httpListener } from './http.ts';
import { Http2Server } from './http2/http2-server.ts';
import { defaultKeepalive, type Keepalive } from './keepalive.ts';
import { listenOn } from './listening.ts';
import type { Route } from './routes.ts';
import { status } from './status.ts';
import { Unread } from './unread.ts';
import { defaultLimits, maxMessageBytesOf, type RequestLimits } from './validate.ts';

export interface EtcdServerOptions {
  readonly routes: readonly Route[];
  /** Client URLs to listen on, `http://host:port` or `https://host:port`; port 0 takes a free one. */
  readonly listen: readonly string[];
  /** For https: makes a server that passes connections on after the TLS handshake. */
  readonly secureServer?: (onConnection: (socket: Socket) => void) => SocketServer;
  /** Serves HTTP requests outside of `/v3/…`. */
  readonly pages?: RequestListener;
  /** Counts what is called. */
  readonly calls?: Calls;
  readonly limits?: RequestLimits;
  /** Streams at once on one connection. */
  readonly maxStreams?: number;
  /**
   * Connections at once. Each takes a file descriptor, and the member needs some for its disk and the other members.
   */
  readonly maxConnections?: number;
  /** Limits the answers that a connection leaves unread. */
  readonly unread?: Unread;
  readonly keepalive?: Keepalive;
  /** Whether the JSON gateway serves `/v3/…`. Default: true. */
  readonly speaksJson?: boolean;
  /** See `HttpOptions`. Default: none. */
  readonly cors?: readonly string[];
}

export interface EtcdServer {
  /** The URLs listened on, in the order asked for, with their real ports. */
  readonly urls: readonly string[];
  /** Lets running calls end for at most `graceMs`, then cuts them off. */
  close(graceMs?: number): Promise<void>;
}

/** No limit to a client's streams: etcd's default. */
const anyStreams = 0x7fffffff;

/** TCP keepalive as in etcd: the kernel notices when the machine of a silent client has gone. */
const tcpOptions = { keepAlive: true, keepAliveInitialDelay: 30_000 } as const;

const noTls = (url: string): EtcdError =>
  new EtcdError(
    'ETCD_INVALID_ENDPOINT',
    status.INVALID_ARGUMENT,
    `"${url}" asks for TLS, and there are no certificates`,
  );

type Protocol = 'http/1' | 'http/2';

/** No HTTP/1 request begins like HTTP/2's preface (RFC 9113 §3.4). */
const prefaceStart = Buffer.from('PRI');

/**
 * Tells HTTP/2 from HTTP/1 by the first bytes of a connection, which stay in the socket. Never calls `onProtocol` for a
 * connection that ends before it has sent enough.
 */
function detectProtocol(socket: Socket, onProtocol: (protocol: Protocol) => void): void {
  // TLS has already negotiated HTTP/2. Then the server need not wait for the client's first bytes.
  if ((socket as Partial<TLSSocket>).alpnProtocol === 'h2') {
    onProtocol('http/2');
    return;
  }
  let start: Buffer = Buffer.alloc(0);
  const onReadable = (): void => {
    const bytes = socket.read() as Buffer | null;
    if (bytes === null) return;
    start = start.length === 0 ? bytes : Buffer.concat([start, bytes]);
    const known = Math.min(start.length, prefaceStart.length);
    const isHttp2 = start.subarray(0, known).equals(prefaceStart.subarray(0, known));
    if (isHttp2 && known < prefaceStart.length) return;
    socket.off('readable', onReadable);
    socket.unshift(start);
    onProtocol(isHttp2 ? 'http/2' : 'http/1');
  };
  socket.on('readable', onReadable);
}

/** All open connections, of either protocol. */
class Connections {
  readonly #open = new Set<Socket>();
  /** Connections whose client has not sent enough to tell the protocol. */
  readonly #silent = new Set<Socket>();
  readonly #max: number;
  #isClosing = false;

  constructor(max: number) {
    this.#max = max;
  }

  /** False: the server is closing or has too many connections, and has closed this one. */
  add(socket: Socket): boolean {
    // An error without a listener would end the process. The 'close' event, which follows, is enough for the code that
    // serves the socket.
    socket.on('error', () => {});
    if (this.#isClosing || this.#open.size >= this.#max) {
      socket.destroy();
      return false;
    }
    this.#open.add(socket);
    socket.once('close', () => {
      this.#open.delete(socket);
      this.#silent.delete(socket);
    });
    return true;
  }

  detectProtocol(socket: Socket, onProtocol: (protocol: Protocol) => void): void {
    this.#silent.add(socket);
    detectProtocol(socket, (protocol) => {
      this.#silent.delete(socket);
      onProtocol(protocol);
    });
  }

  /** Accepts no more connections, and closes those on which no request has begun. */
  close(): void {
    this.#isClosing = true;
    for (const socket of this.#silent) socket.destroy();
  }

  destroyAll(): void {
    for (const socket of this.#open) socket.destroy();
  }

  async closed(): Promise<void> {
    const closed = (socket: Socket): Promise<unknown> => new Promise((resolve) => socket.once('close', resolve));
    while (this.#open.size > 0) await Promise.all([...this.#open].map(closed));
  }
}

/**
 * Listens on every URL and serves until closed. Unknown methods get UNIMPLEMENTED and the method's name. Fails with
 * `ETCD_INVALID_ENDPOINT`, or with the system's error when it cannot listen.
 */
export async function serveEtcd(options: EtcdServerOptions): Promise<EtcdServer> {
  const addresses = options.listen.map(parseEndpoint);
  const { routes, pages, calls = new Calls(), limits = defaultLimits, keepalive = defaultKeepalive } = options;
  const { maxStreams = anyStreams, speaksJson = true, cors = [] } = options;
  const maxMessageBytes = maxMessageBytesOf(limits);
  const listener = httpListener({ routes, calls, maxMessageBytes, pages, speaksJson, cors });
  const http = handedOver(listener);
  const http2 = new Http2Server({
    routes,
    calls,
    unread: options.unread ?? new Unread(),
    maxMessageBytes,
    pages: listener,
    limits: { maxConcurrentStreams: maxStreams },
    keepalive,
  });
  const connections = new Connections(options.maxConnections ?? Number.POSITIVE_INFINITY);
  const onConnection = (socket: Socket): void => {
    if (!connections.add(socket)) return;
    connections.detectProtocol(socket, (protocol) => {
      if (protocol === 'http/2') http2.serve(socket);
      else http.emit('connection', socket);
    });
  };
  const urls: string[] = [];
  const listening: SocketServer[] = [];
  try {
    for (const [n, address] of addresses.entries()) {
      const { secureServer } = options;
      if (address.isSecure && !secureServer) throw noTls(options.listen[n]!);
      const make = (): SocketServer =>
        address.isSecure ? secureServer!(onConnection) : createServer(tcpOptions, onConnection);
      const [servers, port] = await listenOn(make, address);
      listening.push(...servers);
      if (address.path !== undefined) urls.push(`unix://${address.path}`);
      else urls.push(`${address.isSecure ? 'https' : 'http'}://${address.authority.replace(/:\d+$/, '')}:${port}`);
    }
  } catch (error) {
    for (const server of listening) server.close();
    http.close();
    http2.close();
    throw error;
  }
  return {
    urls,
    close: async (graceMs = 0) => {
      for (const server of listening) server.close();
      connections.close();
      http.close();
      http2.close();
      const force = setTimeout(() => connections.destroyAll(), graceMs);
      await connections.closed();
      clearTimeout(force);
    },
  };
}
