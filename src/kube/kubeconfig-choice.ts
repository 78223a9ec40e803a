/** Which cluster and user kubectl would take, from its flags, its kubeconfigs and the pod that it runs in. */
import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, join } from 'node:path';
import type { ConnectOptions } from './contract.ts';
import { ConfigurationError } from './errors.ts';
import { type Cluster, mergeKubeconfigs, type User } from './kubeconfig-files.ts';
import { findPodServer, SERVICE_ACCOUNT } from './pod-account.ts';

/** kubectl's flags that replace parts of the kubeconfig, under their own names. */
export interface Overrides {
  readonly cluster?: string;
  readonly user?: string;
  readonly server?: string;
  readonly 'certificate-authority'?: string;
  readonly 'insecure-skip-tls-verify'?: boolean;
  readonly 'tls-server-name'?: string;
  readonly token?: string;
  readonly 'client-certificate'?: string;
  readonly 'client-key'?: string;
  readonly as?: string;
  readonly 'as-uid'?: string;
  readonly 'as-group'?: readonly string[];
}

export interface KubeconfigOptions extends ConnectOptions {
  readonly overrides?: Overrides;
  /** In a pod, its service account and namespace stand in where the kubeconfig chooses none, as in kubectl. */
  readonly orPod?: boolean;
}

export interface Choice {
  /** Begins a message, such as "the kubeconfig /a:/b". */
  readonly source: string;
  /** Undefined with the pod's service account, or with flags alone. */
  readonly context: string | undefined;
  readonly namespace: string;
  readonly cluster: Cluster;
  readonly user: User;
}

export const homeFile = (env: ConnectOptions['env'], name: string): string =>
  join(env?.['HOME'] || homedir(), '.kube', name);

export function choose(options: KubeconfigOptions): Choice {
  const { env = process.env, kubeconfig, overrides = {} } = options;
  const listed = env['KUBECONFIG'] ? env['KUBECONFIG'].split(delimiter).filter(Boolean) : [homeFile(env, 'config')];
  const files = kubeconfig ? [kubeconfig] : listed;
  const source = `the kubeconfig ${files.join(delimiter)}`;
  const isMissing = !files.some((file) => existsSync(file));
  const missing = () =>
    new ConfigurationError(`${source} cannot be read: it does not exist. Name one in KUBECONFIG or --kubeconfig`);
  if (kubeconfig && isMissing) throw missing();
  const config = mergeKubeconfigs(files);
  const find = <T>(among: ReadonlyMap<string, T>, kind: string, name: string | undefined): T | undefined => {
    if (!name || among.has(name)) return name ? among.get(name) : undefined;
    if (isMissing) throw missing();
    throw new ConfigurationError(`${source} has no ${kind} ${name}: see kubectl config get-${kind}s`);
  };
  const name = options.context || config.currentContext || undefined;
  const context = find(config.contexts, 'context', name);
  const cluster = find(config.clusters, 'cluster', overrides.cluster || context?.cluster);
  const server = overrides.server || cluster?.server;
  // kubectl sends no credentials without TLS, so such a context may name a user that does not exist.
  const needsUser = !server?.startsWith('http:') || overrides.user;
  const userName = overrides.user || context?.user;
  const user = needsUser ? find(config.users, 'user', userName) : config.users.get(userName ?? '');
  const pod = options.orPod ? findPod(env, options.serviceAccount) : undefined;
  const namespace = context?.namespace || pod?.namespace || 'default';
  const chosen = (from: string, base: { readonly cluster?: Cluster; readonly user?: User }): Choice => ({
    source: from,
    context: name,
    namespace,
    cluster: overrideCluster(base.cluster ?? {}, overrides),
    user: overrideUser(base.user ?? {}, overrides),
  });
  if (server) return chosen(isMissing ? 'the command line' : source, { cluster, user });
  // Unlike kubectl, not for a context that is broken: its author meant another Kubernetes.
  if (pod && !context && !cluster && !user) return chosen("this pod's service account", pod);
  if (isMissing) throw missing();
  const what = name ? `has no server for context ${name}` : 'has no current-context';
  throw new ConfigurationError(`${source} ${what}: choose one by kubectl config use-context`);
}

function findPod(env: NonNullable<ConnectOptions['env']>, folder = SERVICE_ACCOUNT) {
  const server = findPodServer(env);
  const tokenFile = join(folder, 'token');
  const namespaceFile = join(folder, 'namespace');
  if (server === undefined || !existsSync(tokenFile)) return undefined;
  return {
    cluster: { server, 'certificate-authority': join(folder, 'ca.crt') },
    user: { tokenFile },
    namespace: env['POD_NAMESPACE'] || (existsSync(namespaceFile) ? readFileSync(namespaceFile, 'utf8').trim() : ''),
  };
}

function overrideCluster(cluster: Cluster, flags: Overrides): Cluster {
  const { server, 'certificate-authority': authority, 'insecure-skip-tls-verify': isInsecure } = flags;
  return {
    ...cluster,
    ...(server && { server }),
    // The name in the kubeconfig is that of the server in the kubeconfig.
    ...((server || flags['tls-server-name']) && { 'tls-server-name': flags['tls-server-name'] }),
    ...((authority || isInsecure) && {
      'certificate-authority': authority,
      'certificate-authority-data': undefined,
      'insecure-skip-tls-verify': isInsecure,
    }),
  };
}

function overrideUser(user: User, flags: Overrides): User {
  const { token, as, 'as-uid': uid, 'as-group': groups, 'client-certificate': certificate, 'client-key': key } = flags;
  return {
    ...user,
    ...(token && { token, tokenFile: undefined }),
    ...(as && { as }),
    ...(uid && { 'as-uid': uid }),
    ...(groups?.length && { 'as-groups': [...groups] }),
    ...(certificate && { 'client-certificate': certificate, 'client-certificate-data': undefined }),
    ...(key && { 'client-key': key, 'client-key-data': undefined }),
  };
}

/** The flags with which kubectl makes the same choice. */
export function formatKubectlFlags({ context, kubeconfig, overrides }: KubeconfigOptions): string[] {
  return Object.entries({ context, kubeconfig, ...overrides }).flatMap(([name, given]) =>
    [given].flat().flatMap((value) => (value ? [`--${name}=${value}`] : [])),
  );
}
