/** The gRPC channels from one client to one endpoint. */

import type { SecureContext } from 'node:tls';
import { type ChannelOptions, Client } from '@grpc/grpc-js';
import { abandonable, isConnected } from './connecting.ts';
import type { EtcdAddress } from './endpoint.ts';
import { securityOf } from './security.ts';

/**
 * Keepalive while a call is open: after `quietMs` of silence the client sends a ping, and after `signMs` without an
 * answer it closes the connection. A machine that dies says nothing, and a stream has no deadline. etcd disconnects
 * clients that ping more often than every 5 seconds.
 */
const quietMs = 7_000;
const signMs = 8_000;

/**
 * gRPC has some settings per channel, so each kind of call has its own channel. `words` are short answers about
 * members. `data` are keys, values and parts of snapshots. `work` sends nothing for minutes.
 *
 * - `bytes`: the largest message that the client accepts. The server is not trusted: without a limit, one answer could
 *   take all memory.
 * - `window`: how many bytes may be in flight before the client has read them. Node's 64 KiB halve the speed of a
 *   snapshot.
 * - `quietMs`: etcd's `--grpc-keepalive-min-time` may be longer than usual, and a client that pings too often loses its
 *   open calls. So `work` pings after 5 minutes only, which gRPC's servers allow by default. The kernel notices a
 *   machine that has died.
 */
const kinds = {
  words: { bytes: 4 * 1024 * 1024, window: 64 * 1024, quietMs },
  data: { bytes: 64 * 1024 * 1024, window: 1024 * 1024, quietMs },
  work: { bytes: 4 * 1024 * 1024, window: 64 * 1024, quietMs: 300_000 },
} as const;
export type Kind = keyof typeof kinds;

const commonOptions: ChannelOptions = {
  'grpc.keepalive_timeout_ms': signMs,
  'grpc.max_send_message_length': -1,
  'grpc.initial_reconnect_backoff_ms': 100,
  'grpc.max_reconnect_backoff_ms': 1_000,
  'grpc.enable_http_proxy': 0,
  // Do not look up a service config in DNS: it could make gRPC repeat calls.
  'grpc.service_config_disable_resolution': 1,
  // Clients of the same endpoint must not share a broken connection's backoff.
  'grpc.use_local_subchannel_pool': 1,
};

export class Channels {
  readonly endpoint: string;
  readonly #address: EtcdAddress;
  readonly #context: () => SecureContext | undefined;
  readonly #serverName: string | undefined;
  readonly #quietMs: number | undefined;
  readonly #open = new Map<Kind, { readonly client: Client; readonly giveUp: AbortController }>();

  /**
   * `context` is called for each new channel, and gives one for https endpoints. `quietMs` replaces that of each kind.
   */
  constructor(
    endpoint: string,
    address: EtcdAddress,
    context: () => SecureContext | undefined,
    { serverName, quietMs }: { readonly serverName?: string | undefined; readonly quietMs?: number | undefined },
  ) {
    this.#quietMs = quietMs;
    this.endpoint = endpoint;
    this.#address = address;
    this.#context = context;
    this.#serverName = serverName;
  }

  /** The channel is made when first used. */
  of(kind: Kind): Client {
    const open = this.#open.get(kind);
    if (open) return open.client;
    const giveUp = new AbortController();
    const { target, options } = abandonable(this.#address.authority, giveUp.signal);
    const { bytes, window, quietMs: keepaliveMs } = kinds[kind];
    const security = securityOf(this.#address, this.#context(), this.#serverName);
    const client = new Client(target, security.credentials, {
      ...commonOptions,
      'grpc.max_receive_message_length': bytes,
      'grpc-node.flow_control_window': window,
      'grpc.keepalive_time_ms': this.#quietMs ?? keepaliveMs,
      ...security.options,
      ...options,
    });
    this.#open.set(kind, { client, giveUp });
    return client;
  }

  /** Calls that have reached the server may still get their answer. Attempts to connect end. */
  close(): void {
    for (const { client, giveUp } of this.#open.values()) {
      const connected = isConnected(client);
      client.close();
      if (!connected) giveUp.abort();
    }
  }
}
