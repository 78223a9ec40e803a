/** `raftsman archive save` for Vault, Nomad and Consul. It reaches their servers as their own commands do. */

import { type ProxyEnv, validateHeaderName, validateHeaderValue } from 'node:http';
import { unescape as decode } from 'node:querystring';
import type { Product } from '../../api/external.ts';
import type { ArchiveWriting } from '../../archives/format/types.ts';
import { bareText } from '../../base/bare-text.ts';
import { readMachineAuthorities } from '../../base/client-tls.ts';
import { findProxyVariable, proxyFrom } from '../../base/proxy.ts';
import { accessIn } from '../../engines/connection-credentials.ts';
import { givenIn } from '../../engines/endpoints.ts';
import { SOCKET_URL } from '../../engines/products/connections.ts';
import { archiveOfServers, type SentOptions } from '../../engines/products/sent-archive.ts';
import { Servers, type ServersNamed } from '../../engines/products/servers.ts';
import { leadsNowhere } from '../../engines/unreachable.ts';
import type { SaveCommand } from './archive-flags.ts';
import { findToken } from './product-token.ts';
import { refuse, type Variable, Variables } from './product-variables.ts';
import type { Terminal } from './terminal.ts';

export async function saveOfProduct<T>(
  product: Product,
  { endpoints, tlsFolder, isOpenBao, isStale }: SaveCommand,
  env: Terminal['env'],
  options: SentOptions,
  keep: (archive: ArchiveWriting) => Promise<T>,
): Promise<T> {
  const variables = new Variables(product, isOpenBao, env);
  const address = endpoints ? { name: '--endpoints', value: endpoints } : findAddress(variables);
  const { urls, socketPath, user } = parseAddress(address, variables);
  const files = [...(await givenIn(tlsFolder === undefined ? [] : [tlsFolder])), await variables.readCertificates()];
  const { tls } = accessIn(files, variables.find('TLS_SERVER_NAME')?.value);
  const { token, place } = await findToken(variables, options.signal);
  const { headers, ...own } = readOwn[product](variables, urls);
  const login = (product === 'Vault' ? undefined : variables.find('HTTP_AUTH')?.value) ?? user;
  const servers = new Servers({
    product,
    isOpenBao: variables.isOpenBao,
    isStale,
    urls,
    socketPath,
    tls: { ca: tls?.ca ?? readMachineAuthorities(), ...tls },
    proxyEnv: own.proxyEnv ?? findProxy(env, urls[0]!),
    headers: { ...(login !== undefined && { authorization: formatBasic(login) }), ...headers },
    ...own,
    identities: token?.trim() ? [{ token: bareText(token) }] : [],
    places: {
      engine: '--engine',
      endpoints: address.name,
      token: place,
      ca: `a file that ${variables.name('CACERT')} names`,
      certificate: `the files that ${variables.name('CLIENT_CERT')} and ${variables.name('CLIENT_KEY')} name`,
      serverName: variables.name('TLS_SERVER_NAME'),
      namespace: variables.find('NAMESPACE')?.name,
    },
  });
  return archiveOfServers(servers, options, keep).finally(() => servers.close());
}

/**
 * The products' commands try this machine without an address. For a backup, the user should say which cluster is meant.
 */
function findAddress(variables: Variables): Variable {
  const { product, isOpenBao } = variables;
  const key = product === 'Consul' ? 'HTTP_ADDR' : 'ADDR';
  const found = variables.find(...(product === 'Vault' ? ['AGENT_ADDR'] : []), key);
  if (found) return found;
  throw refuse(`no address of ${isOpenBao ? 'OpenBao' : product}: set ${variables.name(key)} or --endpoints`);
}

/** `user`: the name and password in the address, which messages must not show. */
export function parseAddress(
  { name, value }: Variable,
  variables: Variables,
): { readonly urls: readonly string[]; readonly socketPath?: string; readonly user?: string | undefined } {
  const socketPath = /^unix:\/\/(.+)$/.exec(value.trim())?.[1];
  if (socketPath !== undefined) return { urls: [SOCKET_URL], socketPath };
  const isSecure = variables.product === 'Consul' && variables.readFlag('HTTP_SSL');
  const parts = value.split(/,(?![^/]*@)/).flatMap((part) => part.trim() || []);
  const all = parts.map((part) => {
    const whole = part.includes('://') ? part : `http://${part}`;
    return URL.parse(isSecure ? whole.replace(/^http:/i, 'https:') : whole);
  });
  const urls = all.filter((url): url is URL => url !== null && /^https?:$/.test(url.protocol));
  if (urls.length === 0 || urls.length < all.length)
    throw refuse(`${name} is "${value.replace(/[^/]*@/g, '')}", which is not an address: use https://host:port`);
  const withUser = urls.find(({ username }) => username !== '');
  return {
    // The command of Nomad leaves the path out.
    urls: urls.map(
      ({ origin, pathname }) => origin + (variables.product === 'Nomad' ? '' : pathname.replace(/\/+$/, '')),
    ),
    user: withUser && decode(`${withUser.username}:${withUser.password}`),
  };
}

function findProxy(env: Terminal['env'], url: string): ProxyEnv | undefined {
  const variable = leadsNowhere(url) ? undefined : findProxyVariable(new URL(url), env);
  if (variable === undefined) return undefined;
  const { NO_PROXY, no_proxy } = env;
  return proxyFrom(undefined, { [variable.name]: checkProxy(variable), NO_PROXY, no_proxy }, url);
}

function checkProxy({ name, value }: Variable): string {
  if (/^https?:$/.test(URL.parse(value)?.protocol ?? '')) return value;
  throw refuse(`${name} is not supported with this kind of proxy: unset it, or use one with http:// or https://`);
}

const formatBasic = (login: string) =>
  `Basic ${Buffer.from(login.includes(':') ? login : `${login}:`).toString('base64')}`;

/** The variables that only one command has. */
const readOwn: Readonly<Record<Product, (variables: Variables, urls: readonly string[]) => Partial<ServersNamed>>> = {
  Vault: readVault,
  Nomad: (variables) => ({ skipsVerify: variables.readFlag('SKIP_VERIFY'), region: variables.find('REGION')?.value }),
  Consul: (variables) => ({ skipsVerify: variables.readFlag('HTTP_SSL_VERIFY') === false }),
};

/** `vault` applies none of CLIENT_TIMEOUT, MAX_RETRIES, RATE_LIMIT and WRAP_TTL to a snapshot, so they are not read. */
function readVault(variables: Variables, urls: readonly string[]): Partial<ServersNamed> {
  // The lookup is only for an address without a port.
  if (variables.readFlag('SRV_LOOKUP') && urls.some((url) => new URL(url).port === ''))
    throw refuse(`${variables.name('SRV_LOOKUP')} is not supported: unset it, and put host and port into the address`);
  const proxy = variables.find('PROXY_ADDR', 'HTTP_PROXY');
  const namespace = variables.find('NAMESPACE');
  const mfa = variables.find('MFA');
  return {
    skipsVerify: variables.readFlag('SKIP_VERIFY'),
    ...(proxy && { proxyEnv: { HTTP_PROXY: checkProxy(proxy), HTTPS_PROXY: proxy.value } }),
    redirectsDisabledBy: variables.readFlag('DISABLE_REDIRECTS') ? variables.name('DISABLE_REDIRECTS') : undefined,
    headers: parseHeaders(variables.find('HEADERS')),
    transferHeaders: {
      ...(namespace && { 'x-vault-namespace': namespace.value }),
      ...(mfa && { 'x-vault-mfa': mfa.value }),
    },
  };
}

function parseHeaders(variable: Variable | undefined): Record<string, string> {
  if (variable === undefined) return {};
  try {
    if (!variable.value.trimStart().startsWith('{')) throw new TypeError('no object');
    const entries = Object.entries(JSON.parse(variable.value) as Record<string, string>);
    for (const [name, value] of entries) {
      validateHeaderName(name);
      validateHeaderValue(name, value);
      if (typeof value !== 'string' || /^x-vault-/i.test(name)) throw new TypeError(name);
    }
    return Object.fromEntries(entries.map(([name, value]) => [name.toLowerCase(), value]));
  } catch {
    throw refuse(`${variable.name} must be JSON such as {"X-Team":"shop"}, with no header that begins with X-Vault-`);
  }
}
