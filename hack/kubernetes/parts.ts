/** The parts of the local Kubernetes, with their versions. Each version has its own place in the cache. */
export const versions = {
  kubernetes: '1.36.3',
  etcd: '3.6.18',
  coredns: '1.15.0',
  helm: '4.3.1',
  versitygw: '1.8.0',
  fakeGcs: '1.56.1',
  npm: '11.19.1',
  registry: '3.1.3',
  certManager: '1.21.3',
  kubeRouter: '2.1.0',
  velero: '1.18.3',
  veleroAws: '1.14.3',
} as const;

/** The minor versions of Kubernetes that Raftsman supports and that conda-forge has ready built. */
export const readyKubernetes = {
  '1.30': '1.30.3',
  '1.31': '1.31.4',
  '1.32': '1.32.3',
  '1.33': '1.33.4',
  '1.34': '1.34.3',
} as const;

export type KubernetesMinor = keyof typeof readyKubernetes;

export const oldestKubernetes: KubernetesMinor = '1.30';

const usual = readyKubernetes['1.34'];

/** Packages that conda-forge has ready built, and the programs that are used of each. */
export const readyPackages = {
  'kubernetes-server': {
    version: usual,
    programs: ['kube-apiserver', 'kube-controller-manager', 'kube-proxy', 'kube-scheduler'],
  },
  'kubernetes-node': { version: usual, programs: ['kubelet'] },
  'kubernetes-client': { version: usual, programs: ['kubectl'] },
  'kubernetes-helm': { version: '4.2.0', programs: ['helm'] },
  coredns: { version: '1.8.4', programs: ['coredns'] },
  'minio-server': { version: '2025.01.20.14.49.07', programs: ['minio'] },
  etcd: { version: '3.4.16', programs: ['etcd', 'etcdctl'] },
} as const;

export type ReadyProgram = (typeof readyPackages)[keyof typeof readyPackages]['programs'][number];

/**
 * The versions of etcd that tests run members with. The first is the usual one. After it come an older release of the
 * same minor version, and the minor versions before and after it.
 */
export const etcdVersions = [versions.etcd, '3.6.8', '3.5.37', '3.7.5'] as const;

/** The oldest version of external members. Raftsman's own members never run it. */
export const oldestEtcd = '3.4.31';

export const oldestHelm = '3.14.4';

export type EtcdVersion = (typeof etcdVersions)[number] | typeof oldestEtcd;
type OtherEtcd = Exclude<EtcdVersion, typeof versions.etcd>;

/** The programs in a public image of etcd. */
export const etcdPrograms = ['etcd', 'etcdctl', 'etcdutl'] as const;

export type EtcdProgram = (typeof etcdPrograms)[number];

export interface GoPart {
  /** The folder with its go.mod, beside this file. Default: `build`. */
  readonly module?: string;
  /** The package for `go build`, relative to that folder. */
  readonly package: string;
  /** The name that `go build` gives to the binary. */
  readonly output: string;
  readonly version: string;
  /** The names of the program. The first is the file, and the others are links to it. */
  readonly names: readonly [string, ...string[]];
}

/**
 * The unmodified programs of an etcd. Their own go.mod uses the versions in `build` for shared dependencies if
 * possible, so that few packages are compiled twice.
 */
function etcd<V extends Exclude<OtherEtcd, typeof oldestEtcd>>(
  version: V,
  module = `build-etcd-${version}`,
): Record<`${EtcdProgram}-${V}`, GoPart> {
  const parts = etcdPrograms.map((name) => [`${name}-${version}`, etcdProgram(name, version, module)]);
  return Object.fromEntries(parts) as Record<`${EtcdProgram}-${V}`, GoPart>;
}

function etcdProgram(name: EtcdProgram, version: EtcdVersion, module: string): GoPart {
  const output = name === 'etcd' ? 'server' : name;
  return { module, package: `go.etcd.io/etcd/${output}/v3`, output, version, names: [name] };
}

const newest = `build-etcd-${versions.etcd}`;

export const goParts = {
  etcd: etcdProgram('etcd', versions.etcd, newest),
  kubernetes: {
    package: './kubernetes',
    output: 'kubernetes',
    version: versions.kubernetes,
    names: [
      'kubernetes',
      'kube-apiserver',
      'kube-controller-manager',
      'kube-scheduler',
      'kube-proxy',
      'kubelet',
      'kubectl',
    ],
  },
  coredns: { package: './coredns', output: 'coredns', version: versions.coredns, names: ['coredns'] },
  versitygw: {
    package: './s3server',
    output: 's3server',
    version: versions.versitygw,
    names: ['versitygw'],
  },
  'fake-gcs-server': {
    module: 'build-fake-gcs',
    package: 'github.com/fsouza/fake-gcs-server',
    output: 'fake-gcs-server',
    version: versions.fakeGcs,
    names: ['fake-gcs-server'],
  },
  helm: { package: 'helm.sh/helm/v4/cmd/helm', output: 'helm', version: versions.helm, names: ['helm'] },
  etcdctl: etcdProgram('etcdctl', versions.etcd, newest),
  etcdutl: etcdProgram('etcdutl', versions.etcd, newest),
  benchmark: {
    package: 'go.etcd.io/etcd/v3/tools/benchmark',
    output: 'benchmark',
    version: '3.6.8',
    names: ['benchmark'],
  },
  registry: {
    module: 'build-registry',
    package: './',
    output: 'registry',
    version: versions.registry,
    names: ['registry'],
  },
  'cert-manager': {
    module: 'build-cert-manager',
    package: './',
    output: 'cert-manager',
    version: versions.certManager,
    names: ['cert-manager'],
  },
  enforcer: {
    module: 'build-enforcer',
    package: './',
    output: 'enforcer',
    version: versions.kubeRouter,
    names: ['enforcer'],
  },
  velero: {
    module: 'build-velero',
    package: 'github.com/vmware-tanzu/velero/cmd/velero',
    output: 'velero',
    version: versions.velero,
    names: ['velero'],
  },
  'velero-plugin-for-aws': {
    module: 'build-velero',
    package: 'github.com/vmware-tanzu/velero-plugin-for-aws/velero-plugin-for-aws',
    output: 'velero-plugin-for-aws',
    version: versions.veleroAws,
    names: ['velero-plugin-for-aws'],
  },
  // Kubernetes is built with this version.
  ...etcd('3.6.8', 'build'),
  ...etcd('3.5.37'),
  ...etcd('3.7.5'),
  'etcd-3.4.31': {
    module: 'build-etcd-3.4.31',
    package: 'go.etcd.io/etcd',
    output: 'etcd',
    version: oldestEtcd,
    names: ['etcd'],
  },
  // In 3.4, etcdctl also does what etcdutl does since 3.5.
  'etcdctl-3.4.31': {
    module: 'build-etcd-3.4.31',
    package: 'go.etcd.io/etcd/etcdctl',
    output: 'etcdctl',
    version: oldestEtcd,
    names: ['etcdctl', 'etcdutl'],
  },
} as const satisfies Record<string, GoPart>;

export type GoPartName = keyof typeof goParts;

export const isGoPart = (name: string): name is GoPartName => Object.hasOwn(goParts, name);

/**
 * The parts that a start needs, in the order of their use. Others (helm, etcdctl, the load generator, Google's
 * emulator) are built on demand.
 */
export const partsFor = {
  'control-plane': ['etcd', 'kubernetes'],
  node: ['etcd', 'kubernetes', 'coredns', 'versitygw'],
} as const satisfies Record<string, readonly GoPartName[]>;

export type Depth = keyof typeof partsFor;

/** The part with this program of this etcd. */
export function etcdPart(program: EtcdProgram, version: EtcdVersion): GoPartName {
  if (version === versions.etcd) return program;
  if (version === oldestEtcd) return program === 'etcd' ? `etcd-${version}` : `etcdctl-${version}`;
  return `${program}-${version}`;
}

export type ToolName =
  | Exclude<GoPartName, 'kubernetes' | `${EtcdProgram}-${OtherEtcd}`>
  | 'kubectl'
  | 'kube-apiserver'
  | 'kube-controller-manager'
  | 'kubelet'
  | 'kube-proxy'
  | 'kube-scheduler';

/** The part with the tool of this name. For etcd's own programs, that of the usual version, which comes first. */
export function partOf(tool: string): GoPartName | undefined {
  return (Object.keys(goParts) as GoPartName[]).find((name) => {
    const part: GoPart = goParts[name];
    return part.names.includes(tool);
  });
}

export const architectures = ['amd64', 'arm64'] as const;
export type Architecture = (typeof architectures)[number];
export const ownArchitecture: Architecture = process.arch === 'arm64' ? 'arm64' : 'amd64';

/** Programs that conda-forge lacks come from Debian 12, whatever the host's distribution is. */
export const debianSuite = 'bookworm';

/** The oldest C library on which they run. */
export const oldestGlibc = '2.34';

const runtime = ['containerd', 'runc', 'containernetworking-plugins', 'nftables', 'busybox-static'] as const;

export const debianPackages = {
  node: runtime,
  // The whole disk of a small server. It has no Node.js, and no libatomic.
  machine: [
    ...runtime,
    ...['base-files', 'libc6', 'libstdc++6', 'zlib1g', 'bash', 'dash', 'coreutils', 'diffutils', 'findutils'],
    ...['grep', 'gzip', 'hostname', 'iproute2', 'mount', 'procps', 'sed', 'tar', 'util-linux'],
  ],
  balancer: ['haproxy'],
  image: ['buildah'],
  enforcer: ['iptables', 'ipset'],
  prometheus: ['prometheus'],
  postgresql: ['postgresql-15', 'postgresql-client-15'],
  debootstrap: ['debootstrap', 'debian-archive-keyring'],
} as const;

export type DebianSet = keyof typeof debianPackages;
