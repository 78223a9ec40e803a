/**
 * The cluster that is started from an archive to prove it. It is like the real one, but has one member, and is deleted
 * with all its data.
 */
import { type AnyCluster, isExternal, type NewClusterSpec } from '../../../api/cluster.ts';
import { isOpenBao, type Product, unmarkVersion } from '../../../api/external.ts';
import type { PodTemplate } from '../../../api/pod.ts';
import type { AsWritten } from '../../../api/schema.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import { profileOf } from '../../../engines/register.ts';
import type { Live } from '../../../kube/objects.ts';
import { quantity } from '../../../kube/quantity.ts';
import type { JobServer } from '../../resources/jobs/job-manifest.ts';
import { mergeInherited } from '../../resources/pods/inheritance.ts';
import { mergePodTemplates } from '../../resources/pods/pod-template-merge.ts';
import type { VerificationObserved } from './verification-types.ts';

const GIBIBYTE = 2 ** 30;
/** The smallest disk, if there is no spec of a cluster that says how large it has to be. */
const MIN_GIBIBYTES = 10;
/** The fetched archive needs room beside the data that are made from it, and etcd's file grows. */
const DISK_FACTOR = 3;
const MAX_QUOTA = 2 ** 40;

/**
 * Pods of a verification run where those of the cluster may. They have none of the labels by which Services and users
 * recognize members. They do not have the cluster's priority either, so that no other pod has to make room for them.
 */
export function podsOfVerification({ cluster, policy }: Pick<VerificationObserved, 'cluster' | 'policy'>): PodTemplate {
  const {
    metadata: _,
    topologySpreadConstraints: __,
    priorityClassName: ___,
    ...pods
  } = cluster?.spec.podTemplate ?? {};
  const { priorityClassName } = policy?.spec.verification ?? {};
  return mergePodTemplates(pods, priorityClassName === undefined ? {} : { priorityClassName });
}

type Seen = Pick<VerificationObserved, 'cluster' | 'policy' | 'snapshot' | 'store'>;

export function throwAwaySpec(observed: Seen): AsWritten<NewClusterSpec> {
  const { cluster, policy } = observed;
  const { storage, resources } = policy?.spec.verification ?? {};
  const own = ownSpec(cluster);
  const size = storage?.size ?? own?.storage.size ?? sizeDiskFor(cluster?.status?.sizeBytes);
  const storageClassName = storage?.storageClassName ?? own?.storage.storageClassName;
  const inheritedMetadata = mergeInherited(cluster?.spec, observed.store?.spec);
  return {
    replicas: 1,
    ...(inheritedMetadata && { inheritedMetadata }),
    engine: own ? engineOf(observed, own) : engineOfArchive(observed, size),
    storage: {
      size,
      ...(storageClassName === undefined ? {} : { storageClassName }),
      retention: { whenScaled: 'Delete', whenDeleted: 'Delete' },
    },
    networkPolicy: { enabled: own?.networkPolicy.enabled ?? true, clients: [] },
    podTemplate: mergePodTemplates(podsOfVerification(observed), resources === undefined ? {} : { resources }),
  };
}

const ownSpec = (cluster: AnyCluster | undefined): NewClusterSpec | undefined =>
  cluster && !isExternal(cluster) ? cluster.spec : undefined;

const sizeDiskFor = (bytes = 0): string => `${Math.max(MIN_GIBIBYTES, Math.ceil((DISK_FACTOR * bytes) / GIBIBYTE))}Gi`;

/**
 * The engine of the cluster, in the version that its members run, whatever the default is now. Users stay as the
 * archive has them.
 */
function engineOf({ cluster, snapshot }: Seen, { engine }: NewClusterSpec): AsWritten<NewClusterSpec['engine']> {
  const { version: ordered, ...rest } = engine;
  const { users: _, ...embedded } = engine.embedded;
  const { users: __, ...etcd } = engine.etcd;
  const runs = engine.type === 'Etcd' && engine.image === undefined ? cluster?.status?.version : undefined;
  const version = ordered ?? runs;
  const reads = version !== undefined && canRead(engine, version, snapshot);
  return { ...rest, ...(reads ? { version } : {}), embedded, etcd };
}

/**
 * Whether this version can read the archive. Members may have gone back to an older version since, or be in the middle
 * of an update. If it cannot, the restore takes the archive's own version.
 */
function canRead({ type, image }: NewClusterSpec['engine'], version: string, { status }: Live<RaftSnapshot>): boolean {
  const { isVersion, cannotRestore } = profileOf(type);
  if (image !== undefined) return true;
  const archived = status?.engine === type ? status.engineVersion : undefined;
  return isVersion(version) && (archived === undefined || cannotRestore(archived, version) === undefined);
}

/** External members tell neither their quota nor how they were started: the disk limits the data. */
function engineOfArchive({ snapshot }: Seen, size: string | number): AsWritten<NewClusterSpec['engine']> {
  const bytes = quantity(size);
  return {
    type: snapshot.status?.engine === 'Etcd' ? 'Etcd' : 'Embedded',
    ...(bytes === undefined ? {} : { quotaBytes: Math.min(MAX_QUOTA, Math.floor(bytes)) }),
  };
}

/**
 * Nomad and Consul have their whole state in memory, and some of it a second time while they restore it or write a
 * snapshot.
 */
const MEMORY_FACTOR = 6;

/** For an archive of Vault, Nomad or Consul: one server of the version that wrote it, which the Job starts. */
export function throwAwayServer({ cluster, policy, snapshot }: Seen, product: Product): JobServer {
  const { image: given, unsealSecretName } =
    (cluster && isExternal(cluster) && cluster.spec.external.verification) || {};
  const { engineVersion = cluster?.status?.version?.split(', ').at(-1), kinds = [] } = snapshot.status ?? {};
  const isBao = product === 'Vault' && isOpenBao(cluster?.status, snapshot.status);
  const image = given ?? (isBao ? 'openbao/openbao' : `hashicorp/${product.toLowerCase()}`);
  const tag = unmarkVersion(engineVersion ?? 'latest').replace('+', '-');
  const hasTag = /[:@][^/]*$/.test(image);
  const bytes = product === 'Vault' ? 0 : MEMORY_FACTOR * kinds.reduce((sum, kind) => sum + kind.bytes, 0);
  const { requests, limits } = policy?.spec.verification?.resources ?? {};
  return {
    image: hasTag ? image : `${image}:${tag}`,
    programs: product === 'Vault' ? ['bao', 'vault'] : [product.toLowerCase()],
    unsealSecretName: product === 'Consul' ? undefined : unsealSecretName,
    resources: {
      requests: { ...requests },
      limits: { memory: requests?.['memory'] ?? `${1 + Math.floor(bytes / GIBIBYTE + 0.5)}Gi`, ...limits },
    },
  };
}
