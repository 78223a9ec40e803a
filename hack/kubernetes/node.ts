import { writeFileSync } from 'node:fs';
import { isIPv6 } from 'node:net';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { until } from '../../test/setup/until.ts';
import { type Addresses, withPort } from './addresses.ts';
import type { Api } from './api.ts';
import { cgroupOf, isVersion2, makeCgroups } from './cgroups.ts';
import { NODE_NAME, pki } from './credentials.ts';
import { debianEnvironment, unpackDebian } from './debian.ts';
import { importArchive, PAUSE_IMAGE, pauseArchive } from './images.ts';
import { cachedInside, inside, isOverlay } from './places.ts';
import type { Programs } from './programs.ts';
import type { Progress } from './progress.ts';
import { objectStore, objectStoreReady, prepareObjectStore, s3Archive, s3Server } from './s3.ts';
import { checkAll, type Part, type Sandbox, startPart } from './sandbox.ts';
import { startProvisioner, storageClass } from './storage.ts';

export interface NodeContext {
  readonly name: string;
  readonly sandbox: Sandbox;
  /** The cluster's folder, as seen from the host. */
  readonly folder: string;
  readonly addresses: Addresses;
  readonly programs: Programs;
  readonly api: Api;
  readonly progress: Progress;
}

export interface StartedNode {
  /** Starts the programs that need the API server. Call it when the API serves. */
  join(): Promise<void>;
  /** Resolves when pods run, names can be resolved, volumes are created and the S3 server answers. */
  ready(): Promise<void>;
}

const CONTAINERD_SOCKET = '/run/containerd/containerd.sock';

const configFile = (name: string): string => `${inside.state}/config/${name}`;

/**
 * A kubelet may only read the Secrets and disks of its own pods. Under load, it knows of a pod before the API server
 * has noted that. Then it is refused, and tries again after ten seconds. Here, the standard role gives it these rights
 * at any time.
 */
const nodeReads = {
  apiVersion: 'rbac.authorization.k8s.io/v1',
  kind: 'ClusterRoleBinding',
  metadata: { name: 'raftsman:nodes' },
  roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'system:node' },
  subjects: [{ apiGroup: 'rbac.authorization.k8s.io', kind: 'Group', name: 'system:nodes' }],
};

/** Prepares what a node needs beside the Go parts. This can run while they are compiled. */
export async function prepareNode(progress: Progress): Promise<void> {
  await unpackDebian('node', progress);
}

/** What differs from one node to the next. */
export interface Machine {
  /** The name of its Node. */
  readonly name: string;
  /** The name for `cgroupOf`. */
  readonly cgroup: string;
  readonly sandbox: Sandbox;
  /** Its folder, as seen from the host. */
  readonly folder: string;
  readonly address: string;
  /** The range of its pods' addresses. */
  readonly pods: string;
  readonly dns: string;
  /** The taints that its Node has from the beginning. */
  readonly taints?: readonly { readonly key: string; readonly effect: string }[];
}

export function environmentOf(debian: string): Record<string, string> {
  const { PATH, LD_LIBRARY_PATH } = debianEnvironment(debian);
  return { PATH: `${PATH}:${process.env['PATH'] ?? ''}`, LD_LIBRARY_PATH };
}

/** Configures a node, and starts its containerd. `debian`: the unpacked packages, as seen from the node. */
export function startRuntime(machine: Omit<Machine, 'dns'>, debian: string): Part {
  makeCgroups(machine.cgroup);
  writeConfigs(machine, debian);
  const argv = [`${debian}/usr/bin/containerd`, `--config=${configFile('containerd.toml')}`];
  return startPart(machine.sandbox, machine.folder, 'containerd', argv, environmentOf(debian));
}

/** Starts the kubelet and kube-proxy of a node. */
export function startAgents(machine: Machine, programs: Programs, debian: string): Part[] {
  const { name, sandbox, folder, address } = machine;
  const minor = Number(programs.version.split('.')[1]);
  const write = (file: string, value: unknown) =>
    writeFileSync(join(folder, 'config', file), stringify(value, { version: '1.1' }));
  write('kubelet.yaml', kubeletConfig(machine, minor));
  write('kube-proxy.yaml', proxyConfig(machine, minor));
  const kubelet = [
    programs.inside('kubelet'),
    `--config=${configFile('kubelet.yaml')}`,
    `--kubeconfig=${pki.kubeconfig('node')}`,
    `--hostname-override=${name}`,
    `--node-ip=${address}`,
  ];
  const proxy = [programs.inside('kube-proxy'), `--config=${configFile('kube-proxy.yaml')}`];
  return [
    startPart(sandbox, folder, 'kubelet', kubelet, environmentOf(debian)),
    startPart(sandbox, folder, 'kube-proxy', proxy, environmentOf(debian)),
  ];
}

export async function startNodeParts(context: NodeContext): Promise<StartedNode> {
  const { name, sandbox, folder, addresses, programs, api, progress } = context;
  const server = s3Server(programs);
  const root = await unpackDebian('node', progress);
  const debian = cachedInside(root);
  const { node: address, pods, dns } = addresses;
  const machine: Machine = { name: NODE_NAME, cgroup: name, sandbox, folder, address, pods, dns };

  writeFileSync(join(folder, 'config', 'Corefile'), corefile(addresses));
  const parts: Part[] = [startRuntime(machine, debian)];
  const check = () => checkAll(parts);
  const images = (async () => {
    const archives = await Promise.all([pauseArchive(root), s3Archive(server)]);
    for (const archive of archives) await importArchive(sandbox, debian, archive, check);
  })();
  images.catch(() => {});

  const startOthers = async () => {
    parts.push(
      ...startAgents(machine, programs, debian),
      startPart(sandbox, folder, 'kube-scheduler', [
        programs.inside('kube-scheduler'),
        `--kubeconfig=${pki.kubeconfig('scheduler')}`,
        `--authentication-kubeconfig=${pki.kubeconfig('scheduler')}`,
        `--authorization-kubeconfig=${pki.kubeconfig('scheduler')}`,
        '--leader-elect=false',
        // The scheduler can miss that a claim was bound (kubernetes/kubernetes#73216). By default the pod then waits
        // five minutes.
        '--pod-max-in-unschedulable-pods-duration=10s',
      ]),
      startPart(sandbox, folder, 'coredns', [programs.inside('coredns'), `-conf=${configFile('Corefile')}`]),
      await startProvisioner(sandbox, folder, addresses),
    );
  };

  return {
    async join() {
      await images;
      await startOthers();
      prepareObjectStore(folder);
      for (const manifest of [storageClass, nodeReads, ...objectStore(addresses, server)]) await api.apply(manifest);
    },
    async ready() {
      await progress.step('node (containerd, kubelet)', () =>
        until('the node to be ready', () => nodeIsReady(api, machine), { withinMs: 120_000, everyMs: 50, check }),
      );
      await progress.step('DNS', () =>
        until('CoreDNS to be ready', () => answers(`http://${withPort(addresses.dns, 8181)}/ready`), {
          withinMs: 60_000,
          check,
        }),
      );
      await progress.step('S3 server', () => objectStoreReady(api, addresses, server, check));
    },
  };
}

/** Whether the Node is ready, and Kubernetes has removed the taints that it sets by itself. */
export async function nodeIsReady(api: Api, { name }: Pick<Machine, 'name'>): Promise<boolean> {
  const answer = await api.request('GET', `/api/v1/nodes/${name}`);
  if (answer.status !== 200) return false;
  const node = JSON.parse(answer.body) as {
    spec?: { taints?: { key: string }[] };
    status?: { conditions?: { type: string; status: string }[] };
  };
  const ready = node.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') ?? false;
  return (
    ready &&
    !node.spec?.taints?.some(({ key }) => /^node\.kubernetes\.io\/(not-ready|unreachable|.*-pressure)$/.test(key))
  );
}

export async function answers(url: string): Promise<boolean> {
  try {
    return (await fetch(url, { signal: AbortSignal.timeout(2000) })).ok;
  } catch {
    return false;
  }
}

function writeConfigs(machine: Omit<Machine, 'dns'>, debian: string): void {
  const { folder } = machine;
  const write = (file: string, text: string) => writeFileSync(join(folder, 'config', file), text);
  const snapshotter = isOverlay(folder) ? 'native' : 'overlayfs';
  write('containerd.toml', containerdConfig(snapshotter, debian));
  write('10-pods.conflist', JSON.stringify(podNetwork(machine)));
  write('resolv.conf', '');
}

const containerdConfig = (snapshotter: string, debian: string): string => `version = 2
root = "/var/lib/containerd"
state = "/run/containerd"
# Without CAP_SYS_RESOURCE no process may lower its own score.
oom_score = 0
disabled_plugins = ["io.containerd.snapshotter.v1.aufs", "io.containerd.snapshotter.v1.btrfs", "io.containerd.snapshotter.v1.devmapper", "io.containerd.snapshotter.v1.zfs", "io.containerd.internal.v1.opt", "io.containerd.tracing.processor.v1.otlp", "io.containerd.internal.v1.tracing"]

[grpc]
  address = "${CONTAINERD_SOCKET}"

[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "${PAUSE_IMAGE}"
  restrict_oom_score_adj = true
  # It would load a profile into the host's kernel, with the host's own parser.
  disable_apparmor = true
  [plugins."io.containerd.grpc.v1.cri".containerd]
    snapshotter = "${snapshotter}"
    [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
      runtime_type = "io.containerd.runc.v2"
      [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc.options]
        SystemdCgroup = false
        BinaryName = "${debian}/usr/sbin/runc"
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "${debian}/usr/lib/cni"
    conf_dir = "${inside.state}/config"
`;

/**
 * Every pod has its own link to the node, and its packets are routed. So neither a bridge nor the module br_netfilter
 * is needed.
 */
const podNetwork = ({ address, pods }: Pick<Machine, 'address' | 'pods'>) => ({
  cniVersion: '0.4.0',
  name: 'pods',
  plugins: [
    {
      type: 'ptp',
      ipMasq: false,
      ipam: {
        type: 'host-local',
        dataDir: '/run/cni',
        ranges: [[{ subnet: pods }]],
        routes: [{ dst: isIPv6(address) ? '::/0' : '0.0.0.0/0' }],
      },
    },
  ],
});

/** Without a cache, a member that has just started can be found at once. Answers come from memory anyway. */
const corefile = (addresses: Addresses): string => `.:53 {
  bind ${addresses.dns}
  errors
  ready ${withPort(addresses.dns, 8181)}
  kubernetes cluster.local in-addr.arpa {
    kubeconfig ${pki.kubeconfig('dns')}
    pods insecure
    ttl 1
  }
}
`;

/** What a kubelet needs to run beside other programs and other kubelets on one kernel. */
export const guestKubelet = (cgroup: string, minor: number) => ({
  apiVersion: 'kubelet.config.k8s.io/v1beta1',
  kind: 'KubeletConfiguration',
  cgroupDriver: 'cgroupfs',
  cgroupRoot: `/${cgroupOf(cgroup)}`,
  ...(isVersion2() || minor < 31 ? {} : { failCgroupV1: false }),
  enforceNodeAllocatable: [],
  failSwapOn: false,
  makeIPTablesUtilChains: false,
  oomScoreAdj: 0,
  // Pods are only evicted if the disk is really full, since other programs of the machine use it too.
  evictionHard: {
    'memory.available': '50Mi',
    'nodefs.available': '1%',
    'nodefs.inodesFree': '1%',
    'imagefs.available': '1%',
    'imagefs.inodesFree': '1%',
  },
  imageGCHighThresholdPercent: 100,
  imageGCLowThresholdPercent: 99,
});

const kubeletConfig = ({ cgroup, dns, taints }: Machine, minor: number) => ({
  ...guestKubelet(cgroup, minor),
  containerRuntimeEndpoint: `unix://${CONTAINERD_SOCKET}`,
  ...(taints && { registerWithTaints: taints }),
  address: '0.0.0.0',
  tlsCertFile: pki.certificate('kubelet'),
  tlsPrivateKeyFile: pki.key('kubelet'),
  authentication: { anonymous: { enabled: false }, webhook: { enabled: false }, x509: { clientCAFile: pki.authority } },
  authorization: { mode: 'AlwaysAllow' },
  clusterDNS: [dns],
  clusterDomain: 'cluster.local',
  resolvConf: configFile('resolv.conf'),
  // If a container ends repeatedly, it is always restarted after ten seconds, not after 20, 40 and 80.
  ...(minor >= 32 && {
    featureGates: { KubeletCrashLoopBackOffMax: true },
    crashLoopBackOff: { maxContainerRestartPeriod: '10s' },
  }),
  // Pods get the new content of a Secret within this time. The default is a minute.
  syncFrequency: '5s',
  serializeImagePulls: false,
  registryPullQPS: 0,
  eventRecordQPS: 0,
  kubeAPIQPS: 200,
  kubeAPIBurst: 400,
  maxPods: 200,
});

/** What a kube-proxy needs for the same. */
export const guestProxy = {
  apiVersion: 'kubeproxy.config.k8s.io/v1alpha1',
  kind: 'KubeProxyConfiguration',
  mode: 'nftables',
  // Zero keeps the machine's own settings for connection tracking.
  conntrack: { maxPerCore: 0, min: 0, tcpEstablishedTimeout: '0s', tcpCloseWaitTimeout: '0s' },
} as const;

const proxyConfig = ({ name, pods }: Machine, minor: number) => ({
  ...guestProxy,
  ...(minor < 31 && { featureGates: { NFTablesProxyMode: true } }),
  hostnameOverride: name,
  clusterCIDR: pods,
  clientConnection: { kubeconfig: pki.kubeconfig('proxy'), qps: 200, burst: 400 },
  nftables: { minSyncPeriod: '0s' },
});
