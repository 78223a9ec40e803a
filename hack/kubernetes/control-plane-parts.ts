import { join } from 'node:path';
import { until } from '../../test/setup/until.ts';
import type { Addresses } from './addresses.ts';
import type { Api } from './api.ts';
import { API_PORT, pki } from './credentials.ts';
import type { Depth } from './parts.ts';
import { inside } from './places.ts';
import type { Programs } from './programs.ts';
import type { Progress } from './progress.ts';
import { checkAll, type Part, type Sandbox, startPart } from './sandbox.ts';
import { prepareStorageAccess } from './storage-access.ts';

/** The storage of kube-apiserver: a server that speaks etcd's protocol. */
interface Storage {
  /** As seen from the cluster's processes. */
  readonly endpoints: readonly string[];
  /** More flags for kube-apiserver. */
  readonly flags?: readonly string[];
  /** Processes that must keep running. */
  readonly parts: readonly Part[];
}

/** Starts the storage in the cluster. It need not serve yet. */
export type StartStorage = (
  sandbox: Sandbox,
  folder: string,
  programs: Programs,
  addresses: Addresses,
) => Promise<Storage>;

interface Context {
  readonly sandbox: Sandbox;
  readonly folder: string;
  readonly addresses: Addresses;
  readonly programs: Programs;
  readonly api: Api;
  readonly progress: Progress;
}

/**
 * Starts the storage, kube-apiserver and kube-controller-manager. Resolves when the API serves and namespaces can be
 * used.
 */
export async function startControlPlaneParts(
  context: Context,
  depth: Depth,
  startStorage: StartStorage = startEtcd,
): Promise<Part[]> {
  const { sandbox, folder, programs, addresses, api, progress } = context;
  const storage = await startStorage(sandbox, folder, programs, addresses);
  const apiserver = startApiServer(context, storage);
  // The controller manager retries until the API serves. Its flags and certificates are read meanwhile.
  const parts = [...storage.parts, apiserver, stubborn(() => startControllerManager(context, depth))];
  await progress.step(`kube-apiserver ${programs.version} and its storage`, () =>
    until('kube-apiserver to be ready', () => api.answers('/readyz'), {
      withinMs: 90_000,
      everyMs: 30,
      check: () => checkAll([...storage.parts, apiserver]),
      seen: () => `see ${join(folder, 'log')}`,
    }),
  );
  return parts;
}

/** kube-controller-manager gives up if the API server is slow, as on a busy machine. Then it is started again. */
function stubborn(start: () => Part): Part {
  let part = start();
  let tries = 5;
  return {
    name: part.name,
    log: part.log,
    check() {
      try {
        part.check();
      } catch (error) {
        if (--tries === 0) throw error;
        part = start();
      }
    },
  };
}

/** Resolves when a new namespace gets what its pods need. That shows that the controllers are running. */
export const controllersReady = (api: Api, parts: readonly Part[], progress: Progress): Promise<true> =>
  progress.step('kube-controller-manager', () =>
    until(
      'the default service account and the root certificates in namespace default',
      async () =>
        (await api.answers('/api/v1/namespaces/default/serviceaccounts/default')) &&
        (await api.answers('/api/v1/namespaces/default/configmaps/kube-root-ca.crt')),
      { withinMs: 120_000, everyMs: 30, check: () => checkAll(parts) },
    ),
  );

async function startEtcd(sandbox: Sandbox, folder: string, programs: Programs, addresses: Addresses): Promise<Storage> {
  const local = 'http://127.0.0.1:2379';
  const { url, storageFlags } = prepareStorageAccess(folder, addresses, 'Etcd');
  const etcd = startPart(sandbox, folder, 'etcd', [
    programs.inside('etcd'),
    '--name=etcd',
    `--data-dir=${inside.state}/etcd`,
    `--listen-client-urls=${local},${url}`,
    ...storageFlags,
    '--listen-peer-urls=http://127.0.0.1:2380',
    '--initial-advertise-peer-urls=http://127.0.0.1:2380',
    '--initial-cluster=etcd=http://127.0.0.1:2380',
    // A single member starts its election after this timeout. Its data need not survive a crash of the machine.
    '--heartbeat-interval=10',
    '--election-timeout=100',
    '--unsafe-no-fsync',
    '--log-level=warn',
  ]);
  return { endpoints: [local], parts: [etcd] };
}

function startApiServer({ sandbox, folder, addresses, programs }: Context, { endpoints, flags = [] }: Storage): Part {
  const command = [
    programs.inside('kube-apiserver'),
    `--etcd-servers=${endpoints.join(',')}`,
    `--secure-port=${API_PORT}`,
    `--advertise-address=${addresses.node}`,
    `--service-cluster-ip-range=${addresses.services}`,
    `--client-ca-file=${pki.authority}`,
    `--tls-cert-file=${pki.certificate('apiserver')}`,
    `--tls-private-key-file=${pki.key('apiserver')}`,
    `--kubelet-client-certificate=${pki.certificate('kubelet-client')}`,
    `--kubelet-client-key=${pki.key('kubelet-client')}`,
    `--kubelet-certificate-authority=${pki.authority}`,
    '--kubelet-preferred-address-types=InternalIP',
    '--service-account-issuer=https://kubernetes.default.svc.cluster.local',
    `--service-account-key-file=${pki.serviceAccountPublicKey}`,
    `--service-account-signing-key-file=${pki.serviceAccountKey}`,
    '--authorization-mode=Node,RBAC',
    // OpenShift has the second plugin, which requires the right to set finalizers on an object before another one can
    // block its deletion.
    '--enable-admission-plugins=NodeRestriction,OwnerReferencesPermissionEnforcement',
    '--allow-privileged=true',
    '--profiling=false',
    ...flags,
  ];
  // With Go's default, collecting garbage takes a fifth of its processor time.
  return startPart(sandbox, folder, 'kube-apiserver', command, { GOGC: '300', GOMEMLIMIT: '1500MiB' });
}

function startControllerManager({ sandbox, folder, addresses, programs }: Context, depth: Depth): Part {
  const kubeconfig = pki.kubeconfig('controller-manager');
  return startPart(sandbox, folder, 'kube-controller-manager', [
    programs.inside('kube-controller-manager'),
    `--kubeconfig=${kubeconfig}`,
    `--authentication-kubeconfig=${kubeconfig}`,
    `--authorization-kubeconfig=${kubeconfig}`,
    // The controller manager starts together with the API server, and this lookup is the only one that it does not
    // retry.
    '--authentication-skip-lookup=true',
    `--root-ca-file=${pki.authority}`,
    `--service-account-private-key-file=${pki.serviceAccountKey}`,
    `--cluster-cidr=${addresses.pods}`,
    // Without a node, pods have loopback addresses. The API server refuses those as endpoints, and these controllers
    // would try for ever.
    ...(depth === 'node' ? [] : ['--controllers=*,-endpoints-controller,-endpointslice-controller']),
    '--leader-elect=false',
    '--profiling=false',
  ]);
}
