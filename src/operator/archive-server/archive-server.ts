/**
 * An archive server is a Job that gives members the objects of one restore over the network. Members run on several
 * nodes, and could not all mount a claim that attaches to one.
 */
import type { RaftCluster } from '../../api/cluster.ts';
import type { PodTemplate } from '../../api/pod.ts';
import type { RaftSnapshotStore, RaftSnapshotStoreSpec } from '../../api/store.ts';
import { accessFiles, SERVER_PORT } from '../../archives/contract/archive-server.ts';
import type { Live } from '../../kube/objects.ts';
import { joined } from '../resources/pods/pod-fields.ts';
import { describeStoreAccess } from '../resources/stores/store-access.ts';
import { hashOf } from '../runtime/manifests.ts';

export interface ArchiveServer {
  /** The name of its Job, Secret, Service and NetworkPolicy. */
  readonly name: string;
  /** The RaftRestore that replaces a cluster's data, or the RaftCluster that starts from the archive. */
  readonly owner: Live;
  /** Its members are the server's clients. */
  readonly cluster: Live<RaftCluster>;
  readonly store: Live<RaftSnapshotStore>;
  readonly archive: ServedArchive;
}

interface ServedArchive {
  readonly key: string;
  /** The folder of the archived changes that lead to `until`. */
  readonly changes?: string | undefined;
  readonly until?: number | undefined;
}

/** The key of the server's Secret that members get as a file. */
export const AUTHORITY_KEY = 'ca.crt';

/** A server works with any claim, so a claim whose access mode is not known yet gets one too. */
export const needsServer = ({ spec, status }: RaftSnapshotStore): boolean =>
  describeStoreAccess(spec).claim !== undefined && status?.accessMode !== 'ReadWriteMany';

/** A server for other objects has another name. */
export function nameServer({ owner, cluster, store, archive }: Omit<ArchiveServer, 'name'>): string {
  const served = [owner.metadata.uid, store.spec.volume, archive.key, archive.changes, archive.until];
  return `${cluster.metadata.name}-archive-${hashOf(served).slice(0, 6)}`;
}

export const hostOfServer = (name: string, namespace = 'default'): string => `${name}.${namespace}.svc`;

/** The store as members see it through a server. It is a bucket to them. */
export function storeBehind(server: string, { metadata, spec }: RaftSnapshotStore): RaftSnapshotStoreSpec {
  const { encryption, earlierArchives, podTemplate } = spec;
  const env: PodTemplate['env'] = [
    // Without keys, the client would look for the identity of a cloud once the Secret is deleted.
    { name: 'AWS_ACCESS_KEY_ID', value: 'member' },
    { name: 'AWS_SECRET_ACCESS_KEY', value: 'unused' },
    { name: 'AWS_SESSION_TOKEN', valueFrom: { secretKeyRef: { name: server, key: accessFiles.token } } },
    { name: 'NO_PROXY', value: '*' },
  ];
  return {
    encryption,
    earlierArchives,
    // The server knows the store's folder, and refuses the archives of other namespaces itself.
    archives: 'AnyNamespace',
    s3: {
      bucket: 'restore',
      endpoint: `https://${hostOfServer(server, metadata.namespace)}:${SERVER_PORT}`,
      region: 'local',
      forcePathStyle: true,
      ca: { secret: { name: server, key: AUTHORITY_KEY } },
    },
    podTemplate: { ...podTemplate, env: joined('name', env, podTemplate?.env) },
  };
}
