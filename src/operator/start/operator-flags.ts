/** The command line of `raftsman operator`. */

import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { faultIn } from '../../api/check-schema.ts';
import { engineTypes } from '../../api/engine.ts';
import { isNamespaceName, isObjectName } from '../../api/names.ts';
import { type PodTemplate, podTemplate } from '../../api/pod.ts';
import { nearest } from '../../base/did-you-mean.ts';
import { flagFault } from '../../base/flag-errors.ts';
import { profileOf } from '../../engines/register.ts';
import type { StoreSecrets } from '../backups/store/store-credentials.ts';
import type { PodSettings } from '../resources/pods/restricted.ts';

/** The Lease of the operator's pods, unless a flag names another. */
export const DEFAULT_LEASE = 'raftsman-operator';

/**
 * A release that does not start takes one member from each of this many clusters before a person notices, and all of
 * them go on serving. A good release has reached a hundred clusters within half an hour.
 */
export const CLUSTERS_AT_ONCE = 3;

/** Engines whose members do not run the operator's own image. */
const withImages = engineTypes.flatMap((type) => {
  const { repository } = profileOf(type);
  return repository === undefined ? [] : [{ type, repository, variable: `RAFTSMAN_${type.toUpperCase()}_REPOSITORY` }];
});

const repositoryUsage = withImages.map(
  ({ type, repository, variable }) =>
    `  ${variable}  the image repository of ${type}, without a tag (default ${repository})`,
);

export const operatorUsage = `usage: raftsman operator [flags]        run the Kubernetes operator

  --watch-namespace NS,NS   the namespaces to watch (default: all)
  --leader-elect BOOL       elect a leader, so that only one of several operator pods acts (default true)
  --name NAME               the name of this installation, unique in its namespace (default raftsman)
  --lease NAME              the Lease for the leader election of this installation (default raftsman-operator)
  --store-secrets WHICH     the Secrets that a RaftSnapshotStore may use with keys of its own choice: any, or labelled: only those
                            with the label raftsman.dev/store-credentials=true (default any)
  --cluster-domain NAME     the DNS domain of the Kubernetes cluster, for certificates (default: that of this pod, else
                            cluster.local)
  --user-ids WHOSE          the user IDs of all pods: fixed, which is 65532, or assigned by the platform, such as OpenShift
                            (default fixed)
  --http-address HOST:PORT  the address to serve /healthz, /readyz, /metrics and the web UI on; "" turns them off (default :8080)
  --page on|off             serve the web UI that shows clusters and backups to readers with a token of Kubernetes (default on)
  --prometheus URL          the Prometheus from which the web UI takes the numbers of the last hours (default: those in this
                            operator's memory)
  --log-format text|json    the format of the log (default json)
  --log-level LEVEL         debug, info, warn or error (default info)
  --workers N               the number of objects of each kind to reconcile at the same time (default 4)
  --clusters-at-once N      the number of clusters whose members may be replaced at the same time after an update of the
                            operator; 0: none is replaced automatically (default ${CLUSTERS_AT_ONCE})

environment:
  KUBECONFIG                the Kubernetes cluster to connect to (default in a pod: the pod's own, with its ServiceAccount)
  RAFTSMAN_IMAGE            the image of this program, which members and Jobs run too. Required
  RAFTSMAN_IMAGE_PULL_POLICY  Always, IfNotPresent or Never (default IfNotPresent)
${repositoryUsage.join('\n')}
  RAFTSMAN_PODS             default settings for all pods, as the JSON of a podTemplate
  POD_NAME, POD_NAMESPACE   the name and namespace of this pod, for the leader election
`;

const flags = {
  'watch-namespace': { type: 'string' },
  'leader-elect': { type: 'string' },
  name: { type: 'string' },
  lease: { type: 'string' },
  'store-secrets': { type: 'string' },
  'cluster-domain': { type: 'string' },
  'user-ids': { type: 'string' },
  'http-address': { type: 'string' },
  page: { type: 'string' },
  prometheus: { type: 'string' },
  'log-format': { type: 'string' },
  'log-level': { type: 'string' },
  workers: { type: 'string' },
  'clusters-at-once': { type: 'string' },
  help: { type: 'boolean', short: 'h' },
} as const;

export interface OperatorFlags {
  /** One, or several separated by commas. */
  readonly namespace?: string;
  readonly elect: boolean;
  readonly name?: string;
  readonly lease?: string;
  readonly storeSecrets?: StoreSecrets;
  readonly httpAddress?: string;
  /** Absent: no page is served. */
  readonly page?: { readonly prometheus?: string };
  readonly logFormat: 'text' | 'json';
  readonly logLevel: 'debug' | 'info' | 'warn' | 'error';
  readonly workers: number;
  readonly clustersAtOnce: number;
  readonly settings: PodSettings;
}

/** A flag or variable that cannot be used. The message is the one line that a person sees. */
export class OperatorUsageError extends Error {
  readonly code = 'OPERATOR_USAGE';
  constructor(message: string) {
    super(message);
    this.name = 'OperatorUsageError';
  }
}

export type Environment = Readonly<Record<string, string | undefined>>;

/** `help` when that was asked for. Throws OperatorUsageError. */
export function parseOperatorFlags(argv: readonly string[], env: Environment): OperatorFlags | 'help' {
  const values = parseStrictly(argv);
  if (values.help) return 'help';
  const namespace = parseNamespaces(values['watch-namespace']);
  for (const flag of ['name', 'lease'] as const)
    if (values[flag] !== undefined && !isObjectName(values[flag]))
      throw new OperatorUsageError(
        `--${flag}: ${JSON.stringify(values[flag])} is not a valid name: use lower-case letters, digits, "-" and "."`,
      );
  const clusterDomain = parseDomain(values['cluster-domain']);
  const httpAddress = values['http-address'] ?? ':8080';
  const port = /^(?:[^\s:]*|\[[0-9a-fA-F:]+\]):(\d{1,5})$/.exec(httpAddress)?.[1];
  if (httpAddress !== '' && !(Number(port) < 2 ** 16))
    throw new OperatorUsageError(`--http-address: ${JSON.stringify(httpAddress)} is not HOST:PORT, such as :8080`);
  const prometheus = values.prometheus?.trim() || undefined;
  // The value is not repeated, since it may contain a password.
  if (prometheus !== undefined && !/^https?:$/.test(URL.parse(prometheus)?.protocol ?? ''))
    throw new OperatorUsageError('--prometheus is not a URL such as http://prometheus-operated.monitoring:9090');
  const hasPage = oneOf('--page', values.page ?? 'on', ['on', 'off']) === 'on' && httpAddress !== '';
  const workers = wholeNumber('--workers', values.workers ?? '4', 1, 64);
  const clustersAtOnce = wholeNumber(
    '--clusters-at-once',
    values['clusters-at-once'] ?? `${CLUSTERS_AT_ONCE}`,
    0,
    1000,
  );
  const image = imageFrom(env);
  return {
    namespace,
    name: values.name,
    lease: values.lease,
    storeSecrets:
      oneOf('--store-secrets', values['store-secrets'] ?? 'any', ['any', 'labelled']) === 'labelled'
        ? 'Labelled'
        : undefined,
    elect: oneOf('--leader-elect', values['leader-elect'] ?? 'true', ['true', 'false']) === 'true',
    httpAddress: httpAddress || undefined,
    page: hasPage ? { prometheus } : undefined,
    logFormat: oneOf('--log-format', values['log-format'] ?? 'json', ['json', 'text']),
    logLevel: oneOf('--log-level', values['log-level'] ?? 'info', ['debug', 'info', 'warn', 'error']),
    workers,
    clustersAtOnce,
    settings: {
      image,
      imagePullPolicy: oneOf('RAFTSMAN_IMAGE_PULL_POLICY', env['RAFTSMAN_IMAGE_PULL_POLICY'] || 'IfNotPresent', [
        'IfNotPresent',
        'Always',
        'Never',
      ]),
      repositories: repositoriesFrom(env),
      operatorNamespace: env['POD_NAMESPACE'] || undefined,
      ...(namespace !== undefined && { hasRoles: true }),
      ...(clusterDomain === undefined ? {} : { clusterDomain }),
      pods: podsFrom(env['RAFTSMAN_PODS']),
      userIds:
        oneOf('--user-ids', values['user-ids'] ?? 'fixed', ['fixed', 'assigned']) === 'assigned'
          ? 'Assigned'
          : undefined,
    },
  };
}

/** The names without repeats, separated by commas. Undefined: all namespaces. */
function parseNamespaces(text: string | undefined): string | undefined {
  const names = [...new Set((text || undefined)?.split(',').map((name) => name.trim()))];
  for (const name of names)
    if (!isNamespaceName(name))
      throw new OperatorUsageError(`--watch-namespace: ${JSON.stringify(name)} is not the name of a namespace`);
  return names.length === 0 ? undefined : names.join(',');
}

function parseDomain(text: string | undefined): string | undefined {
  const clusterDomain = text?.toLowerCase().replace(/^\.|\.$/g, '') || undefined;
  if (clusterDomain !== undefined && !isObjectName(clusterDomain))
    throw new OperatorUsageError(
      `--cluster-domain: ${JSON.stringify(clusterDomain)} is not a domain, such as cluster.local`,
    );
  return clusterDomain;
}

function imageFrom(env: Environment): string {
  const image = env['RAFTSMAN_IMAGE']?.trim();
  if (!image || /\s/.test(image))
    throw new OperatorUsageError(
      `RAFTSMAN_IMAGE is ${image ? `${JSON.stringify(image)}, which is not the name of an image` : 'not set'}: name the image for members and Jobs, such as raftsman:dev`,
    );
  return image;
}

function wholeNumber(name: string, text: string, min: number, max: number): number {
  const number = Number(text.trim() || Number.NaN);
  if (!Number.isInteger(number) || number < min || number > max)
    throw new OperatorUsageError(`${name}: ${JSON.stringify(text)} is not a whole number from ${min} to ${max}`);
  return number;
}

function repositoriesFrom(env: Environment): PodSettings['repositories'] {
  const given = withImages.flatMap(({ type, variable, repository: usual }) => {
    const repository = env[variable];
    if (!repository) return [];
    if (!/^[a-z0-9][^\s@]*[a-z0-9]$/.test(repository) || /:[^/]*$|:\/\//.test(repository))
      throw new OperatorUsageError(
        `${variable}: ${JSON.stringify(repository)} is not a repository without a tag, such as ${usual}`,
      );
    return [[type, repository] as const];
  });
  return given.length === 0 ? undefined : Object.fromEntries(given);
}

function podsFrom(json: string | undefined): PodSettings['pods'] {
  if (!json) return undefined;
  let value: unknown;
  try {
    value = JSON.parse(json);
  } catch (error) {
    throw new OperatorUsageError(`RAFTSMAN_PODS is not JSON: ${(error as Error).message}`);
  }
  // The chart's value has this name, too.
  const fault = faultIn(podTemplate('How pods are.'), value, 'pods', true);
  if (fault !== undefined) throw new OperatorUsageError(`RAFTSMAN_PODS: ${fault}`);
  return value as PodTemplate;
}

function parseStrictly(argv: readonly string[]) {
  // `--leader-elect` alone means true, as in other operators.
  const isAlone = (word: string, at: number) =>
    word === '--leader-elect' && !['true', 'false'].includes(argv[at + 1] ?? '');
  const args = argv.map((word, at) => (isAlone(word, at) ? '--leader-elect=true' : word));
  try {
    return parseArgs({ args, options: flags, strict: true, allowPositionals: false }).values;
  } catch (error) {
    throw new OperatorUsageError(flagFault(error, (name) => nearest(name, Object.keys(flags))));
  }
}

function oneOf<const Words extends readonly string[]>(name: string, value: string, words: Words): Words[number] {
  if (!words.includes(value))
    throw new OperatorUsageError(`${name}: ${JSON.stringify(value)} is not one of ${words.join(', ')}`);
  return value;
}

/**
 * The domain of Kubernetes' DNS. It is cluster.local nearly everywhere, and the API server does not tell it. The
 * kubelet gives pods a search path with it: `<namespace>.svc.<domain> svc.<domain> <domain>`.
 */
export function domainFrom(resolvConf: string): string | undefined {
  const lines = resolvConf.split('\n').filter((line) => /^\s*search\s/.test(line));
  const searched = lines.at(-1)?.trim().split(/\s+/).slice(1) ?? [];
  // The last one counts, because a namespace may be called svc.
  const services = searched.findLast((name) => name.startsWith('svc.'));
  return services?.slice('svc.'.length).replace(/\.$/, '') || undefined;
}

/** Undefined outside of Kubernetes, and in a pod that uses the DNS of its node. */
export function ownDomain(file = '/etc/resolv.conf'): string | undefined {
  try {
    return domainFrom(readFileSync(file, 'utf8'));
  } catch {
    return undefined;
  }
}
