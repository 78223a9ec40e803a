/** Finds the proxy for a store, in the form that an agent of node:http takes. */
import type { ProxyEnv } from 'node:http';
import { BlockList, isIPv4, isIPv6 } from 'node:net';
import type { S3Spec } from '../../api/store.ts';

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * The proxy of the spec, or else of the environment. The latter is never used for this machine's own addresses.
 * Undefined if there is none.
 * `server`: the URL of the store's server.
 */
export function proxyFrom(
  proxy: S3Spec['proxy'],
  environment: Environment,
  server: string | undefined,
): ProxyEnv | undefined {
  const host = URL.parse(server ?? '')?.hostname.replace(/^\[|\]$/g, '') ?? '';
  if (proxy !== undefined)
    return { HTTP_PROXY: proxy.url, HTTPS_PROXY: proxy.url, NO_PROXY: parseExceptions(proxy.noProxy ?? [], host) };
  // Upper case wins, as for the API server, and as in Go's programs.
  const of = (name: string) => environment[name] || environment[name.toLowerCase()];
  const none = [...(of('NO_PROXY') ?? '').split(','), 'localhost', '127.0.0.0/8', '::1'];
  const HTTP_PROXY = of('HTTP_PROXY');
  const HTTPS_PROXY = of('HTTPS_PROXY');
  if (!HTTP_PROXY && !HTTPS_PROXY) return undefined;
  return { HTTP_PROXY, HTTPS_PROXY, NO_PROXY: parseExceptions(none, host) };
}

/**
 * Reads exceptions as Go's programs do, which users know from Kubernetes: a domain includes its hosts, and networks are
 * allowed.
 */
function parseExceptions(entries: readonly string[], host: string): string {
  return entries
    .map((entry) => entry.trim())
    .filter((entry) => entry !== '')
    .flatMap((entry) => {
      const [, address = '', bits = ''] = /^([^/]+)\/(\d+)$/.exec(entry) ?? [];
      if (isIPv4(address)) return [rangeOf(address, Number(bits))];
      // Node knows no ranges of IPv6 addresses.
      if (isIPv6(address)) return isWithin(host, address, Number(bits)) ? [host] : [];
      return /^[^.*:[][^:[]*$/.test(entry) ? [entry, `.${entry}`] : [entry];
    })
    .join(',');
}

function rangeOf(address: string, bits: number): string {
  const size = 2 ** (32 - Math.min(bits, 32));
  const number = address.split('.').reduce((sum, part) => sum * 256 + Number(part), 0);
  const first = Math.floor(number / size) * size;
  const dotted = (value: number) => [24, 16, 8, 0].map((shift) => Math.floor(value / 2 ** shift) % 256).join('.');
  return `${dotted(first)}-${dotted(first + size - 1)}`;
}

function isWithin(host: string, address: string, bits: number): boolean {
  const network = new BlockList();
  network.addSubnet(address, Math.min(bits, 128), 'ipv6');
  return isIPv6(host) && network.check(host, 'ipv6');
}

/** The proxy's name for messages, without the credentials that its URL may have. */
export function proxyName(url: string): string {
  return URL.parse(url)?.host ?? 'the proxy';
}
