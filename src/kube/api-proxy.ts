/** The proxy on the way to the API server, by the rules of Go's programs, which kubectl follows. */
import type { Agent } from 'node:http';
import type { RequestOptions } from 'node:https';
import { BlockList, isIP } from 'node:net';
import type { Duplex } from 'node:stream';
import { TLSSocket } from 'node:tls';
import type { Credentials } from './contract.ts';
import { ConfigurationError } from './errors.ts';

/** A proxy that stays silent must not keep the process alive. */
const PROXY_TIMEOUT_MS = 30_000;

/** `configured`: the cluster's proxy-url, which no variable overrides. */
export function findProxy(
  server: URL,
  configured: string | undefined,
  env: Readonly<Record<string, string | undefined>>,
): URL | undefined {
  if (configured) return parseProxy('proxy-url in the kubeconfig', configured);
  const name = server.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY';
  const address = env[name] || env[name.toLowerCase()];
  const exceptions = `localhost,127.0.0.0/8,::1,${env['NO_PROXY'] || env['no_proxy'] || ''}`.toLowerCase().split(',');
  if (!address || exceptions.some((entry) => covers(entry.trim(), server))) return undefined;
  return parseProxy(name, address.includes('://') ? address : `http://${address}`);
}

function parseProxy(field: string, address: string): URL {
  if (URL.canParse(address) && /^(https?|socks(4a?|5h?)?):/i.test(address)) return new URL(address);
  // The address is not repeated, since it may have a password.
  throw new ConfigurationError(`${field} is no URL that begins with http://, https:// or socks5://`);
}

/** An entry of NO_PROXY is `*`, a range of addresses, or an address or domain with an optional port. */
function covers(entry: string, server: URL): boolean {
  if (entry === '*') return true;
  const host = server.hostname.replace(/^\[|\]$/g, '');
  const port = server.port || (server.protocol === 'https:' ? '443' : '80');
  const [, bracketed, plain, wantedPort = port] = /^(?:\[(.*)\]|([^:]*)):(\d+)$/.exec(entry) ?? [];
  const [name = '', bits] = (bracketed ?? plain ?? entry).split('/');
  if (name === '' || wantedPort !== port) return false;
  if (isIP(name) === 0) {
    const domain = name.replace(/^\*\./, '.');
    return isIP(host) === 0 && (host === domain || host.endsWith(domain.startsWith('.') ? domain : `.${domain}`));
  }
  const [family, max] = isIP(name) === 4 ? (['ipv4', 32] as const) : (['ipv6', 128] as const);
  if (isIP(host) !== isIP(name) || (bits !== undefined && !(/^\d+$/.test(bits) && Number(bits) <= max))) return false;
  const range = new BlockList();
  range.addSubnet(name, Number(bits ?? max), family);
  return range.check(host, family);
}

/**
 * client-node has the agents for HTTP and SOCKS proxies. They do not keep connections alive, so they need no closing.
 */
export async function createProxyAgent(server: URL, proxy: URL, tls: Credentials['tls']): Promise<Agent> {
  // The file rather than the package: its index loads a class for every kind of Kubernetes as well.
  const { KubeConfig } = await import('@kubernetes/client-node/dist/config.js');
  const config = new KubeConfig();
  // kubectl lets a SOCKS proxy look up the server's name, which often only that side knows.
  const proxyUrl = proxy.href.replace(/^socks5:/, 'socks5h:');
  config.loadFromClusterAndUser({ name: 'c', server: server.href, skipTLSVerify: false, proxyUrl }, { name: 'u' });
  // The agent for SOCKS has its own limit for connecting. With this one, it would also cut a quiet watch.
  const options: RequestOptions = { ...tls, ...(proxy.protocol.startsWith('http') && { timeout: PROXY_TIMEOUT_MS }) };
  await config.applyToHTTPSOptions(options);
  const agent = options.agent as Agent & { options: object };
  Object.assign(agent.options, { allowPartialTrustChain: true });
  handOverAfterHandshake(agent);
  return agent;
}

/**
 * These agents give a request its socket in the middle of the TLS handshake. If the server has answered by then,
 * Node.js takes the unread bytes for a stray response, and fails the request. Its own agents for proxies wait for the
 * handshake.
 */
function handOverAfterHandshake(agent: Agent): void {
  const connect = agent.createConnection.bind(agent);
  agent.createConnection = (options, done) => {
    const handOver = (error: Error | null, socket: Duplex): void => {
      if (!(socket instanceof TLSSocket)) {
        done?.(error, socket);
        return;
      }
      const fail = (cause: Error) => done?.(cause, socket);
      const giveUp = () => socket.destroy(new Error(`no TLS handshake within ${PROXY_TIMEOUT_MS} ms`));
      // A request that has given up cannot close this socket, so the socket must not keep the process alive.
      socket.unref().once('error', fail).setTimeout(PROXY_TIMEOUT_MS, giveUp);
      socket.once('secureConnect', () => done?.(null, socket.ref().off('error', fail).setTimeout(0, giveUp)));
    };
    const socket = connect(options, handOver);
    if (socket) handOver(null, socket);
    return undefined;
  };
}
