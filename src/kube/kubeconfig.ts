/** A connection that means what the kubeconfig means to kubectl. test/tools/plugin/like-kubectl compares the two. */
import { existsSync, readFileSync } from 'node:fs';
import tls from 'node:tls';
import { readMachineAuthorities } from '../base/client-tls.ts';
import { decodeText } from '../base/saved-text.ts';
import { createProxyAgent, findProxy } from './api-proxy.ts';
import type { RequestSettings } from './api-transport.ts';
import { askAuthProvider } from './auth-provider.ts';
import type { Credentials, KubeConnection } from './contract.ts';
import { ConfigurationError } from './errors.ts';
import { type Choice, choose, formatKubectlFlags, type KubeconfigOptions } from './kubeconfig-choice.ts';
import type { User } from './kubeconfig-files.ts';
import { type Login, type LoginRun, runLoginProgram } from './login-program.ts';

/** How long certificates and tokens from files are used before the files are read again. */
const REREAD_MS = 10_000;

export interface KubeconfigConnection extends KubeConnection, RequestSettings {
  readonly context: string | undefined;
  /** With these flags, kubectl reaches the same server as the same user. */
  readonly kubectlFlags: readonly string[];
  /** Ends the login program, if it runs. */
  interruptLogin(): void;
}

export function fromKubeconfig(given: KubeconfigOptions & Pick<RequestSettings, 'timeoutMs'>): KubeconfigConnection {
  const { env = process.env, timeoutMs } = given;
  let choice = choose(given);
  // `kubectl config use-context` in another shell must not lead a running command to another user or Kubernetes.
  const options = { ...given, context: choice.context };
  const server = parseServer(choice);
  const isSecure = server.protocol === 'https:';
  const proxy = findProxy(server, choice.cluster['proxy-url'], env);
  expectConsistent(choice, isSecure);
  let stop = new AbortController();
  let login: Login | undefined;
  let cached: { readonly until: number; readonly credentials: Credentials } | undefined;
  let reading: Promise<Credentials> | undefined;
  let wasRefused = false;
  const hasLoginExpired = () => Date.now() >= (login?.expires ?? Number.POSITIVE_INFINITY);

  const read = async (): Promise<Credentials> => {
    if (wasRefused) {
      // The user may have logged in again meanwhile, with a tool that rewrites the kubeconfig.
      const again = choose(options);
      if (again.cluster.server === choice.cluster.server) choice = again;
      [wasRefused, login] = [false, undefined];
    }
    if (hasLoginExpired()) login = undefined;
    const run = { env, signal: stop.signal, timeoutMs };
    // kubectl sends no credentials without TLS.
    const found = isSecure
      ? await gatherCredentials(choice, async () => (login ??= await logIn(choice, options, run)))
      : { headers: {}, tls: {} };
    const credentials = proxy ? { ...found, agent: await createProxyAgent(server, proxy, found.tls) } : found;
    cached = { until: performance.now() + REREAD_MS, credentials };
    return credentials;
  };

  return {
    server,
    context: choice.context,
    namespace: choice.namespace,
    kubectlFlags: formatKubectlFlags(options),
    impersonation: formatImpersonation(choice.user),
    timeoutMs,
    async credentials() {
      if (cached && performance.now() < cached.until && !hasLoginExpired() && !wasRefused && !reading)
        return cached.credentials;
      // Requests that begin together share one login.
      reading ??= read().finally(() => (reading = undefined));
      return reading;
    },
    forget() {
      [wasRefused, cached] = [true, undefined];
    },
    interruptLogin() {
      stop.abort();
      stop = new AbortController();
    },
  };
}

function parseServer({ source, cluster: { server = '' } }: Choice): URL {
  // Such an address is not repeated.
  if (/^[^/]*(\/\/)?[^/]*@/.test(server))
    throw new ConfigurationError(
      `${source}: a user in the server's address is not supported: use username and password`,
    );
  if (/^https?:\/\//i.test(server) && URL.canParse(server)) return new URL(server);
  throw new ConfigurationError(`${source}: the server is no URL such as https://10.0.0.1:6443: ${server}`);
}

/** kubectl refuses these too. */
function expectConsistent({ source, cluster, user }: Choice, isSecure: boolean): void {
  const fields: Readonly<Record<string, unknown>> = { ...cluster, ...user };
  const exclusive = [
    ['certificate-authority', 'certificate-authority-data'],
    ['client-certificate', 'client-certificate-data'],
    ['client-key', 'client-key-data'],
    ['token', 'username'],
    ['tokenFile', 'username'],
    ['exec', 'auth-provider'],
    ...(isSecure ? ['', '-data'].map((form) => [`certificate-authority${form}`, 'insecure-skip-tls-verify']) : []),
  ];
  const both = exclusive.find((pair) => pair.every((field) => fields[field]));
  if (both) throw new ConfigurationError(`${source} has both ${both.join(' and ')}: remove one`);
  if (
    (user['client-certificate'] || user['client-certificate-data']) &&
    !user['client-key'] &&
    !user['client-key-data']
  )
    throw new ConfigurationError(`${source} has a client-certificate, but no client-key`);
  if (!user.as && Object.keys(formatImpersonation(user)).length > 0)
    throw new ConfigurationError('a group, UID or extra field to act as needs a user too: add --as');
}

function formatImpersonation(user: User): Record<string, string[]> {
  const extra = Object.entries(user['as-user-extra'] ?? {}).map(([key, values]) => {
    // A header's name has few characters.
    const name = key.replace(/[^\w!#$&'*+.^`|~-]/gu, (character) =>
      Buffer.from(character).toString('hex').replace(/../g, '%$&'),
    );
    return [`extra-${name}`, values] as const;
  });
  const all = [['user', user.as], ['uid', user['as-uid']], ['group', user['as-groups']], ...extra] as const;
  return Object.fromEntries(
    all
      .filter(([, values]) => values?.length)
      .map(([name, values = []]) => [
        `impersonate-${name}`,
        [values].flat().map((value) => formatHeader(`the ${name} to act as`, value)),
      ]),
  );
}

/** Kubernetes reads UTF-8, and Node writes one byte for each character. */
function formatHeader(what: string, value: string): string {
  if (/\p{Cc}/u.test(value)) throw new ConfigurationError(`${what} has a line break or another control character`);
  return Buffer.from(value).toString('latin1');
}

function readField({ source }: Choice, field: string, path: string): string {
  try {
    return decodeText(readFileSync(path));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw new ConfigurationError(`${source}: the ${field} ${path} cannot be read (${code})`, error);
  }
}

function readPem(choice: Choice, field: 'certificate-authority' | 'client-certificate' | 'client-key') {
  const fields = { ...choice.cluster, ...choice.user };
  const path = fields[field];
  const data = fields[`${field}-data`];
  const pem = path ? readField(choice, field, path) : data ? decodeText(Buffer.from(data, 'base64')) : undefined;
  if (pem === undefined) return undefined;
  if (pem.includes('-----BEGIN ')) return Buffer.from(pem);
  throw new ConfigurationError(
    `${choice.source}: ${path ? `the ${field} ${path} is not PEM` : `${field}-data is not PEM in base64`}`,
  );
}

function logIn(choice: Choice, options: KubeconfigOptions, run: LoginRun): Promise<Login> {
  const { exec } = choice.user;
  if (exec === undefined) return askAuthProvider(options, run);
  return runLoginProgram(exec, choice.cluster, readPem(choice, 'certificate-authority'), run);
}

async function gatherCredentials(choice: Choice, getLogin: () => Promise<Login>): Promise<Credentials> {
  const { cluster, user } = choice;
  const isInsecure = cluster['insecure-skip-tls-verify'];
  const ca = readPem(choice, 'certificate-authority') ?? (isInsecure ? undefined : readMachineAuthorities());
  const cert = readPem(choice, 'client-certificate');
  const own = { token: readToken(choice), cert, key: cert && readPem(choice, 'client-key') };
  // What the kubeconfig or a flag gives itself comes before a login.
  const needsLogin = !own.token && !user.username && (user['auth-provider'] || (user.exec && !cert));
  const login = needsLogin ? await getLogin() : {};
  const token = own.token || login.token;
  const pair = login.cert ? { cert: login.cert, key: login.key } : { cert, key: own.key };
  try {
    if (pair.cert) tls.createSecureContext(pair);
  } catch (error) {
    const reason = (error as Error).message;
    throw new ConfigurationError(`${choice.source}: the client's certificate and key cannot be used: ${reason}`, error);
  }
  const basic = user.username && `Basic ${Buffer.from(`${user.username}:${user.password ?? ''}`).toString('base64')}`;
  const authorization = token ? `Bearer ${formatHeader('the token', token)}` : basic;
  return {
    headers: authorization ? { authorization } : {},
    tls: {
      ca,
      ...pair,
      ...(cluster['tls-server-name'] && { servername: cluster['tls-server-name'] }),
      ...(isInsecure && { rejectUnauthorized: false }),
    },
  };
}

/** The file comes first, since it may be renewed. The token stands in while the file is missing or empty. */
function readToken(choice: Choice): string | undefined {
  const { token, tokenFile, 'token-file': other } = choice.user;
  const path = tokenFile || (token ? undefined : other);
  if (!path || (token && !existsSync(path))) return token;
  const found = readField(choice, 'tokenFile', path).trim() || token;
  if (!found) throw new ConfigurationError(`${choice.source}: the tokenFile ${path} is empty`);
  return found;
}
