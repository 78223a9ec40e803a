/**
 * A small gRPC client for one server, for reads that are repeated again and again, such as a member's status. gRPC's
 * library takes 0.4 MB for a connection, and several times the processor time for a call. That matters to an operator
 * with hundreds of members.
 */
import { connect } from 'node:net';
import { connect as connectSecurely, type SecureContext } from 'node:tls';
import type { MethodDefinition } from '@grpc/grpc-js';
import { expectName } from '../../base/client-tls.ts';
import type { EtcdAddress } from '../endpoint.ts';
import { status } from '../status.ts';
import { CallError, type StatusCall } from './call.ts';
import { ClientConnection } from './client-connection.ts';

export interface StatusClientOptions {
  readonly address: EtcdAddress;
  /** For https endpoints. */
  readonly context?: SecureContext | undefined;
  /** The name that the server's certificate must have, if it is not the address's host. */
  readonly serverName?: string | undefined;
  /**
   * Closes the connection when a response is late and the server has been silent for this many milliseconds. The next
   * call then makes a new one, since a broken network path gives no sign. Default: 5000.
   */
  readonly silentMs?: number | undefined;
}

export interface StatusCallOptions {
  readonly deadlineMs: number;
  readonly signal?: AbortSignal | undefined;
  readonly token?: string | undefined;
}

/**
 * The ALPN protocols as bytes. For a list of names, Node would give each connection a slice of a large buffer, which
 * stays in memory as long as the connection.
 */
const protocols = new DataView(Uint8Array.of(2, ...Buffer.from('h2')).buffer);

/** All sockets read into this buffer, one after the other. Node would otherwise allocate 64 KiB for each read. */
const readBuffer = Buffer.alloc(64 * 1024);

export class StatusClient {
  readonly #options: StatusClientOptions;
  /** The last response of each method: an idle server sends the same one thousands of times. */
  readonly #lastResponses = new Map<string, { readonly bytes: string; readonly response: unknown }>();
  #connection: ClientConnection | undefined;
  #isClosed = false;

  /** Connects when first used. */
  constructor(options: StatusClientOptions) {
    this.#options = options;
  }

  /**
   * Returns the same object again while the server's response stays the same. Rejects with the errors of gRPC's
   * library.
   */
  call<Q, R>(method: MethodDefinition<Q, R>, request: Q, { deadlineMs, signal, token }: StatusCallOptions): Promise<R> {
    if (this.#isClosed) return Promise.reject(closed());
    const { silentMs = 5_000 } = this.#options;
    const isClosed = (): boolean => this.#isClosed;
    return new Promise<R>((resolve, reject) => {
      let connection: ClientConnection;
      let isRepeated = false;
      const send = (): void => {
        connection = this.#connected();
        connection.call(call);
      };
      const cancel = (code: status, why: string): void => {
        connection.cancel(call);
        call.end(new CallError(code, why));
      };
      const onAbort = (): void => cancel(status.CANCELLED, 'Cancelled on client');
      const onDeadline = (): void => {
        cancel(status.DEADLINE_EXCEEDED, 'Deadline exceeded');
        if (performance.now() - connection.lastReadAt > silentMs) connection.destroy();
      };
      const timer = setTimeout(onDeadline, deadlineMs);
      signal?.addEventListener('abort', onAbort);
      const call: StatusCall = {
        path: method.path,
        message: method.requestSerialize(request),
        token,
        end: (outcome) => {
          clearTimeout(timer);
          signal?.removeEventListener('abort', onAbort);
          const response = outcome instanceof CallError ? outcome : this.#decode(method, outcome);
          if (!(response instanceof CallError)) resolve(response);
          else reject(isClosed() && response.code === status.UNAVAILABLE ? closed() : response);
        },
        // The server may have closed an idle connection a moment ago. So the call is repeated once.
        retry(error) {
          if (isRepeated || isClosed()) call.end(error);
          else send();
          isRepeated = true;
        },
      };
      send();
    });
  }

  /** Calls that have reached the server still get their response. */
  close(): void {
    this.#isClosed = true;
    this.#connection?.close();
  }

  #decode<Q, R>({ path, responseDeserialize }: MethodDefinition<Q, R>, message: Buffer): R | CallError {
    const bytes = message.toString('latin1');
    const last = this.#lastResponses.get(path);
    if (last && last.bytes === bytes) return last.response as R;
    try {
      const response = responseDeserialize(message);
      this.#lastResponses.set(path, { bytes, response });
      return response;
    } catch (error) {
      return new CallError(status.INTERNAL, `the answer cannot be read: ${(error as Error).message}`);
    }
  }

  #connected(): ClientConnection {
    if (this.#connection?.isOpen) return this.#connection;
    this.#connection?.close();
    const { address, context, serverName } = this.#options;
    const { host, port, path, isSecure } = address;
    const authority = path === undefined ? address.authority : host;
    const name = serverName ?? host;
    const onread = {
      buffer: readBuffer,
      callback(bytes: number): boolean {
        // A copy, since all sockets share the buffer.
        connection.read(Buffer.from(readBuffer.subarray(0, bytes)));
        return true;
      },
    };
    const target = { host, port, path, onread };
    const socket = isSecure
      ? connectSecurely({
          ...target,
          secureContext: context,
          ALPNProtocols: protocols,
          ...expectName(name),
        })
      : connect(target);
    const connection = new ClientConnection(socket, { isSecure, authority });
    this.#connection = connection;
    return connection;
  }
}

const closed = (): CallError => new CallError(status.UNAVAILABLE, 'Channel closed before call started');
