/** Runs the operator as a process of its own, as in a pod, so that a benchmark can measure it from outside. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { KubeClient } from '../../src/kube/contract.ts';
import type { ResourceType } from '../../src/kube/objects.ts';
import type { Plane } from '../../test/operator/resources/plane.ts';
import { freePort } from '../../test/setup/ports.ts';
import { kill, start } from './owned.ts';

/**
 * What an operator in a pod uses to reach the API server. With a kubeconfig, it would load a library that it does not
 * need in a pod.
 */
export interface Account {
  readonly folder: string;
  readonly server: URL;
}

const typeOf = (group: string, version: string, kind: string, plural: string, namespaced: boolean): ResourceType => ({
  group,
  version,
  kind,
  plural,
  namespaced,
});

export async function serviceAccount(
  { client, connection }: Plane,
  namespace: string,
  folder: string,
): Promise<Account> {
  const name = 'operator';
  const make = (client: KubeClient, type: ResourceType, object: object) =>
    client.create(type, {
      apiVersion: `${type.group && `${type.group}/`}${type.version}`,
      kind: type.kind,
      ...object,
    } as never);
  await make(client, typeOf('', 'v1', 'ServiceAccount', 'serviceaccounts', true), { metadata: { name, namespace } });
  await make(client, typeOf('rbac.authorization.k8s.io', 'v1', 'ClusterRoleBinding', 'clusterrolebindings', false), {
    metadata: { name: namespace },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: [{ kind: 'ServiceAccount', name, namespace }],
  });
  const tokens = typeOf('', 'v1', 'TokenRequest', `serviceaccounts/${name}/token`, true);
  const asked = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', metadata: { namespace } };
  const { status } = (await client.create(tokens, asked as never)) as unknown as { status: { token: string } };
  const { tls } = await connection.credentials();
  return accountIn(folder, connection.server, { token: status.token, namespace, 'ca.crt': String(tls.ca) });
}

/** Writes the files of a pod's ServiceAccount. */
export function accountIn(
  folder: string,
  server: URL,
  files: { readonly token: string; readonly namespace: string; readonly 'ca.crt': string },
): Account {
  for (const [file, content] of Object.entries(files)) writeFileSync(join(folder, file), content);
  return { folder, server };
}

/** Code that makes a process read these files at their usual path in a pod. */
const asInPod = (folder: string): string =>
  `data:text/javascript,${encodeURIComponent(`
    import fs from 'node:fs';
    import { syncBuiltinESMExports } from 'node:module';
    const read = fs.readFileSync;
    const [inPod, here] = ['/var/run/secrets/kubernetes.io/serviceaccount', ${JSON.stringify(folder)}];
    fs.readFileSync = (path, ...more) => read(typeof path === 'string' ? path.replace(inPod, here) : path, ...more);
    syncBuiltinESMExports();`)}`;

export interface OperatorProcess {
  readonly pid: number;
  /** The URL for health and metrics. */
  readonly url: string;
  /** Undefined while the process runs. */
  readonly exitCode: number | undefined;
  /** Ends the operator as Kubernetes does. It releases its Leases. */
  stop(): Promise<void>;
  kill(): Promise<void>;
}

export interface OperatorStart {
  readonly flags: readonly string[];
  /** A file with the addresses of the pods' names. */
  readonly hosts?: string;
  /** Modules that are loaded before the operator, as for Node's `--import`. */
  readonly imports?: readonly string[];
  readonly environment?: NodeJS.ProcessEnv;
}

/** `namespace`: the namespace of its pod. */
export async function startOperator(
  account: Account,
  namespace: string,
  { flags, hosts, imports = [], environment = {} }: OperatorStart,
): Promise<OperatorProcess> {
  const bundle = process.env['RAFTSMAN_TEST_BUNDLE']!;
  const address = `127.0.0.1:${await freePort()}`;
  const operator = start(
    process.execPath,
    [
      '--disable-warning=ExperimentalWarning',
      '--max-old-space-size=256',
      '--max-semi-space-size=2',
      `--import=${join(bundle, 'stand-in-names.mjs')}`,
      `--import=${asInPod(account.folder)}`,
      ...imports.map((one) => `--import=${one}`),
      join(bundle, 'main.mjs'),
      'operator',
      `--http-address=${address}`,
      ...flags,
    ],
    {
      stdio: ['ignore', 'ignore', 'inherit'],
      env: {
        ...process.env,
        NODE_COMPILE_CACHE: join(bundle, 'compiled'),
        // As in the image and the chart.
        MALLOC_ARENA_MAX: '2',
        MALLOC_MMAP_THRESHOLD_: '16384',
        MALLOC_TOP_PAD_: '0',
        KUBECONFIG: undefined,
        KUBERNETES_SERVICE_HOST: account.server.hostname,
        KUBERNETES_SERVICE_PORT: account.server.port,
        POD_NAMESPACE: namespace,
        RAFTSMAN_IMAGE: 'raftsman:test',
        RAFTSMAN_IMAGE_PULL_POLICY: 'Never',
        RAFTSMAN_STAND_IN_HOSTS: hosts,
        ...environment,
      },
    },
  );
  return {
    pid: operator.pid!,
    url: `http://${address}`,
    get exitCode() {
      return operator.exitCode ?? undefined;
    },
    async stop() {
      if (operator.exitCode !== null) return;
      const ended = new Promise((resolve) => operator.once('exit', resolve));
      operator.kill('SIGTERM');
      await ended;
    },
    kill: () => kill(operator),
  };
}
