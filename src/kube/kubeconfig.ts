import { existsSync } from 'node:fs';
import type { Agent } from 'node:http';
import type { RequestOptions } from 'node:https';
import { delimiter } from 'node:path';
// The file rather than the package: its index loads a class for every kind of Kubernetes as well.
import { KubeConfig } from '@kubernetes/client-node/dist/config.js';
import type { Connection, ConnectOptions, Credentials } from './contract.ts';
import { ConfigurationError } from './errors.ts';

/** How long certificates and tokens read from files or plugins are used before client-node is asked again. */
const REREAD_MS = 10_000;

/** A connection like that of kubectl. client-node does configuration, exec plugins, OIDC, token files and TLS. */
export function fromKubeconfig(options: ConnectOptions = {}): Connection & { readonly context: string } {
  let config = load(options);
  const cluster = config.getCurrentCluster();
  if (cluster === null) {
    const context = config.getCurrentContext();
    const what = context ? `has no context ${context} with a cluster` : 'has no current-context';
    throw new ConfigurationError(`${nameOf(options)} ${what}: choose one by kubectl config use-context`);
  }
  let server: URL;
  try {
    server = new URL(cluster.server);
  } catch (error) {
    throw new ConfigurationError(
      `${nameOf(options)}: the server of cluster ${cluster.name} is no URL such as https://10.0.0.1:6443: ${cluster.server}`,
      error,
    );
  }
  let cached: { readonly until: number; readonly credentials: Credentials } | undefined;
  return {
    server,
    context: config.getCurrentContext(),
    namespace: config.getContextObject(config.getCurrentContext())?.namespace ?? 'default',
    async credentials() {
      if (cached !== undefined && performance.now() < cached.until) return cached.credentials;
      const credentials = await ask(config);
      cached = { until: performance.now() + REREAD_MS, credentials };
      return credentials;
    },
    forget() {
      // What client-node remembers (a plugin's token, an agent with an old certificate) goes with its KubeConfig.
      config = load(options);
      cached = undefined;
    },
  };
}

function filesOf({ env, kubeconfig }: ConnectOptions): readonly string[] | undefined {
  return kubeconfig === undefined ? env?.['KUBECONFIG']?.split(delimiter).filter((file) => file !== '') : [kubeconfig];
}

function nameOf(options: ConnectOptions): string {
  return `the kubeconfig ${filesOf(options)?.join(delimiter) || '(default)'}`;
}

function load(options: ConnectOptions): KubeConfig {
  let config = new KubeConfig();
  const files = filesOf(options);
  try {
    if (files?.length) config = merged(files);
    else config.loadFromDefault();
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    const cure = reason.startsWith('null byte') ? 'it is in UTF-16: save it as UTF-8' : reason;
    throw new ConfigurationError(`${nameOf(options)} cannot be read: ${cure}`, error);
  }
  if (options.context !== undefined) {
    if (config.getContextObject(options.context) === null) {
      throw new ConfigurationError(
        `${nameOf(options)} has no context ${options.context}: see kubectl config get-contexts`,
      );
    }
    config.setCurrentContext(options.context);
  }
  return config;
}

/** Merges several files as kubectl does: missing ones are skipped, and for each name the first file that has it counts. */
function merged(files: readonly string[]): KubeConfig {
  const there = files.filter((file) => existsSync(file));
  const [first, ...others] = (there.length > 0 ? there : files).map((file) => {
    const config = new KubeConfig();
    config.loadFromFile(file);
    return config;
  });
  const config = first!;
  const unknown =
    (known: readonly { readonly name: string }[]) =>
    ({ name }: { readonly name: string }) =>
      !known.some((one) => one.name === name);
  for (const other of others) {
    config.clusters = [...config.clusters, ...other.clusters.filter(unknown(config.clusters))];
    config.users = [...config.users, ...other.users.filter(unknown(config.users))];
    config.contexts = [...config.contexts, ...other.contexts.filter(unknown(config.contexts))];
    if (!config.currentContext) config.setCurrentContext(other.currentContext);
  }
  return config;
}

async function ask(config: KubeConfig): Promise<Credentials> {
  const filled: RequestOptions & { ca?: string | Buffer; cert?: string | Buffer; key?: string | Buffer } = {
    headers: {},
  };
  try {
    await config.applyToHTTPSOptions(filled);
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw new ConfigurationError(`the user of the kubeconfig cannot be authenticated: ${reason}`, error);
  }
  const headers: Record<string, string> = {};
  for (const [name, value] of Object.entries(filled.headers ?? {})) {
    if (value !== undefined) headers[name.toLowerCase()] = String(value);
  }
  if (filled.auth) headers['authorization'] = `Basic ${Buffer.from(filled.auth).toString('base64')}`;
  return {
    headers,
    tls: {
      ca: filled.ca,
      cert: filled.cert,
      key: filled.key,
      servername: filled.servername,
      rejectUnauthorized: filled.rejectUnauthorized,
    },
    // client-node's own agents do not keep connections alive, so they are used only behind a proxy.
    agent: config.getCurrentCluster()?.proxyUrl ? (filled.agent as Agent) : undefined,
  };
}
