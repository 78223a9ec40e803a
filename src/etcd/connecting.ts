/**
 * Stops gRPC's attempts to connect, and waits for connections.
 *
 * When a channel is closed, gRPC lets an attempt to connect run on: two minutes for a host that does not answer, and
 * forever when a server stays silent in the TLS handshake. The process cannot exit meanwhile, and the library has no
 * way to stop an attempt. But it passes the addresses from its resolver to `net.connect` unchanged, and `net.connect`
 * accepts a signal that destroys the socket. So this file registers a resolver that wraps gRPC's own and adds the
 * signal.
 */
import { type ChannelOptions, type Client, connectivityState, experimental } from '@grpc/grpc-js';

const scheme = 'raftsman';
const option = 'raftsman.given_up';

/** The path of a Unix socket. Any other target is `host:port`. */
const isFile = (target: string): boolean => target.startsWith('/');

class Resolver implements experimental.Resolver {
  readonly #addresses: experimental.Resolver;

  constructor({ path }: experimental.GrpcUri, listener: experimental.ResolverListener, options: ChannelOptions) {
    const signal = options[option] as AbortSignal;
    this.#addresses = experimental.createResolver(
      { scheme: isFile(path) ? 'unix' : 'dns', path },
      (found, ...more) => {
        if (!found.ok) return listener(found, ...more);
        const value = found.value.map(({ addresses }) => ({
          addresses: addresses.map((address) => ('port' in address ? until(signal, address) : address)),
        }));
        return listener({ ok: true, value }, ...more);
      },
      options,
    );
  }

  updateResolution(): void {
    this.#addresses.updateResolution();
  }

  destroy(): void {
    this.#addresses.destroy();
  }

  static getDefaultAuthority({ path }: experimental.GrpcUri): string {
    return isFile(path) ? 'localhost' : path;
  }
}

/**
 * An address with the signal in it. gRPC may start an attempt just after its channel was closed. Node would ignore a
 * signal that is already aborted, and nothing could end that connection. So the port is missing then, and Node refuses
 * to connect.
 */
function until(signal: AbortSignal, { host, port }: Extract<experimental.SubchannelAddress, { port: number }>) {
  return {
    host,
    // TCP keepalive: the kernel notices a dead machine while no call is open. Servers limit gRPC's pings, not this.
    keepAlive: true,
    keepAliveInitialDelay: 7_000,
    get port(): number {
      return signal.aborted ? (undefined as never) : port;
    },
    get signal(): AbortSignal | undefined {
      return signal.aborted ? undefined : signal;
    },
  };
}

experimental.registerResolver(scheme, Resolver);

/** Target and options for a channel to `authority`. `givenUp` closes its connections, established ones too. */
export function abandonable(authority: string, givenUp: AbortSignal): { target: string; options: ChannelOptions } {
  return { target: `${scheme}:${authority}`, options: { [option]: givenUp } };
}

export function isConnected(client: Client): boolean {
  return client.getChannel().getConnectivityState(false) === connectivityState.READY;
}

/**
 * Connects. True: a call would not have to wait. False: still connecting after `withinMs`, cancelled by `signal`, or
 * closed.
 */
export async function connects(client: Client, withinMs: number, signal: AbortSignal | undefined): Promise<boolean> {
  const channel = client.getChannel();
  const deadline = Date.now() + withinMs;
  for (let waiting = true; waiting;) {
    // This call starts connecting, and returns the state from before.
    channel.getConnectivityState(true);
    const state = channel.getConnectivityState(false);
    // After a failed attempt, calls fail at once with the reason, while gRPC keeps trying.
    if (state === connectivityState.READY || state === connectivityState.TRANSIENT_FAILURE) return true;
    if (state === connectivityState.SHUTDOWN) return false;
    waiting = await new Promise<boolean>((resolve) => {
      const stop = (): void => resolve(false);
      signal?.addEventListener('abort', stop, { once: true });
      channel.watchConnectivityState(state, deadline, (late) => {
        signal?.removeEventListener('abort', stop);
        resolve(late === undefined);
      });
    });
  }
  return false;
}
