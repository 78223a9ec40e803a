/** The proxy on the way to the API server. */
import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { TLSSocket } from 'node:tls';
import { findProxyVariable, isExcepted } from '../base/proxy.ts';
import type { Credentials } from './contract.ts';
import { ConfigurationError } from './errors.ts';

const HANDSHAKE_MS = 30_000;

/** `configured`: the cluster's proxy-url, which no variable overrides. */
export function findProxy(
  server: URL,
  configured: string | undefined,
  env: Readonly<Record<string, string | undefined>>,
): URL | undefined {
  if (configured) return parseProxy('proxy-url in the kubeconfig', configured);
  const variable = findProxyVariable(server, env);
  return variable && !isExcepted(server, env) ? parseProxy(variable.name, variable.value) : undefined;
}

function parseProxy(field: string, address: string): URL {
  if (URL.canParse(address) && /^(https?|socks(4a?|5h?)?):/i.test(address)) return new URL(address);
  // The address is not repeated, since it may have a password.
  throw new ConfigurationError(`${field} is no URL that begins with http://, https:// or socks5://`);
}

/** These agents do not keep connections alive, so they need no closing. */
export async function createProxyAgent(server: URL, proxy: URL, tls: Credentials['tls']): Promise<http.Agent> {
  const options: https.AgentOptions = { ...tls, allowPartialTrustChain: true };
  if (proxy.protocol.startsWith('http'))
    return server.protocol === 'https:'
      ? new TunnelAgent({ ...options, proxyEnv: { HTTPS_PROXY: proxy.href } })
      : new http.Agent({ proxyEnv: { HTTP_PROXY: proxy.href } });
  const { SocksProxyAgent } = await import('socks-proxy-agent');
  class SocksAgent extends SocksProxyAgent {
    // The library gives a request its socket in the middle of the TLS handshake. If the server has answered by then,
    // Node.js takes the unread bytes for a stray response, and fails the request.
    override async connect(...given: Parameters<InstanceType<typeof SocksProxyAgent>['connect']>) {
      const socket = await super.connect(...given);
      if (socket instanceof TLSSocket) await guardHandshake(socket, once(socket, 'secureConnect'));
      return socket;
    }
  }
  // kubectl lets a SOCKS proxy look up the server's name, which often only that side knows. The agent has its own limit
  // for connecting. With ours, it would also cut a quiet watch.
  return new SocksAgent(proxy.href.replace(/^socks5:/, 'socks5h:'), options);
}

/** Node's agent leaves its connection open if the proxy refuses, and waits for the TLS handshake without a limit. */
class TunnelAgent extends https.Agent {
  override createConnection(options: https.RequestOptions, done: (error: Error | null, tunnel: Duplex) => void) {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const socket = super.createConnection(options, (error, tunnel) => {
      if (error) reject(error);
      else resolve();
      done(error, tunnel);
    }) as Socket;
    guardHandshake(socket, promise).catch(() => socket.destroy());
    return socket;
  }
}

/** A request that has given up cannot close this socket yet, so the socket must not keep the process alive. */
async function guardHandshake(socket: Socket, handshake: Promise<unknown>): Promise<void> {
  const giveUp = () => socket.destroy(new Error(`no TLS handshake within ${HANDSHAKE_MS} ms`));
  using _limit = setTimeout(giveUp, HANDSHAKE_MS).unref();
  socket.unref();
  await handshake;
  socket.ref();
}
