/** Which proxy leads to a server, by the rules of Go's programs, which users know from kubectl and Kubernetes. */
import type { ProxyEnv } from 'node:http';
import { BlockList, isIP } from 'node:net';

type Environment = Readonly<Record<string, string | undefined>>;

/** Upper case wins. */
const findName = (env: Environment, name: string) => [name, name.toLowerCase()].find((spelling) => env[spelling]);
const read = (env: Environment, name: string) => env[findName(env, name) ?? name];
const hostOf = (server: URL): string => server.hostname.replace(/^\[|\]$/g, '');

/** A proxy of the environment is never used for this machine's own addresses. */
const listExceptions = (env: Environment) => `${read(env, 'NO_PROXY') ?? ''},localhost,127.0.0.0/8,::1`.split(',');

export const isExcepted = (server: URL, env: Environment): boolean =>
  listExceptions(env).some((entry) => covers(entry.trim().toLowerCase(), server));

/** Only the variable for the server's scheme counts. A proxy without a scheme speaks HTTP. */
export function findProxyVariable(server: URL, env: Environment): { name: string; value: string } | undefined {
  const name = findName(env, server.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY');
  if (name === undefined) return undefined;
  return { name, value: env[name]!.includes('://') ? env[name]! : `http://${env[name]}` };
}

/** An entry of NO_PROXY is `*`, a range of addresses, or an address or domain with an optional port. */
function covers(entry: string, server: URL): boolean {
  if (entry === '*') return true;
  const host = hostOf(server);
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
 * The proxy of a store's spec, or else of the environment, for an agent of node:http. That decides for each request,
 * since redirects and logins lead to other hosts than `server`. Undefined if there is no proxy.
 */
export function proxyFrom(
  proxy: { readonly url: string; readonly noProxy?: readonly string[] | undefined } | undefined,
  env: Environment,
  server: string | undefined,
): ProxyEnv | undefined {
  const [HTTP_PROXY, HTTPS_PROXY] = ['HTTP_PROXY', 'HTTPS_PROXY'].map((name) => proxy?.url ?? read(env, name));
  if (!HTTP_PROXY && !HTTPS_PROXY) return undefined;
  const entries = proxy ? (proxy.noProxy ?? []) : listExceptions(env);
  const url = URL.parse(server ?? '');
  return { HTTP_PROXY, HTTPS_PROXY, NO_PROXY: entries.flatMap((entry) => spellForNode(entry.trim(), url)).join(',') };
}

/** In Node's NO_PROXY a domain does not include its hosts, and a range is `first-last`, for IPv4 only. */
function spellForNode(entry: string, server: URL | null): string[] {
  const [, address = '', bits = ''] = /^([^/]+)\/(\d+)$/.exec(entry) ?? [];
  if (isIP(address) === 4) return [rangeOf(address, Number(bits))];
  if (isIP(address) === 6) return server && covers(entry, server) ? [hostOf(server)] : [];
  if (entry === '') return [];
  return /^[^.*:[][^:[]*$/.test(entry) ? [entry, `.${entry}`] : [entry];
}

function rangeOf(address: string, bits: number): string {
  const size = 2 ** (32 - Math.min(bits, 32));
  const number = address.split('.').reduce((sum, part) => sum * 256 + Number(part), 0);
  const first = Math.floor(number / size) * size;
  const dotted = (value: number) => [24, 16, 8, 0].map((shift) => Math.floor(value / 2 ** shift) % 256).join('.');
  return `${dotted(first)}-${dotted(first + size - 1)}`;
}
