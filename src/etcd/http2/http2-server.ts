/**
 * Serves the HTTP/2 connections that server.ts has accepted: gRPC calls, and all other requests as HTTP/1 serves them.
 */
import type { RequestListener } from 'node:http';
import type { Socket } from 'node:net';
import { type Keepalive, KeepaliveMonitor, pingLimitFor } from '../keepalive.ts';
import { BufferedRequests } from './buffered-requests.ts';
import { type ConnectionLimits, Http2Connection } from './connection.ts';
import { Deadlines } from './deadlines.ts';
import type { GrpcOptions } from './grpc-call.ts';
import { grpcHandler, isGrpc } from './grpc-handler.ts';
import { prefixBytes } from './grpc-messages.ts';
import { http1Handler } from './http1-compat.ts';

export interface Http2Options extends Omit<GrpcOptions, 'deadlines' | 'held'> {
  readonly pages: RequestListener;
  readonly limits: ConnectionLimits;
  readonly keepalive: Keepalive;
}

export class Http2Server {
  readonly #options: Http2Options;
  readonly #connections = new Set<Http2Connection>();
  readonly #deadlines = new Deadlines();
  readonly #buffered: BufferedRequests;
  readonly #keepalive: KeepaliveMonitor | undefined;
  readonly #handleCall: ReturnType<typeof grpcHandler>;

  constructor(options: Http2Options) {
    this.#options = options;
    const { intervalMs, timeoutMs } = options.keepalive;
    this.#keepalive = intervalMs > 0 && timeoutMs > 0 ? new KeepaliveMonitor(timeoutMs, intervalMs) : undefined;
    this.#buffered = new BufferedRequests(options.unread.maxBytes);
    this.#handleCall = grpcHandler({ ...options, deadlines: this.#deadlines, held: this.#buffered });
  }

  serve(socket: Socket): void {
    const { limits, keepalive } = this.#options;
    const pings = pingLimitFor(socket, keepalive);
    const handleOther = http1Handler(this.#options.pages, this.#buffered);
    const connection = new Http2Connection({
      socket,
      limits,
      maxBodyBytes: prefixBytes + this.#options.maxMessageBytes,
      onPing: ({ isIdle }) => pings.accept(isIdle),
      onRequest: (stream, headers, from) =>
        isGrpc(headers) ? this.#handleCall(stream, headers, from) : handleOther(stream, headers),
    });
    this.#connections.add(connection);
    socket.once('close', () => this.#connections.delete(connection));
    this.#keepalive?.add(connection);
  }

  /** Each connection is closed when its last request has been answered. */
  close(): void {
    this.#keepalive?.stop();
    for (const connection of this.#connections) connection.close();
  }
}
