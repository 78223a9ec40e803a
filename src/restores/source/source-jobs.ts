/** What a RaftRestore creates: the Job that verifies, and then the cluster. */
import type { ExternalCluster, RaftCluster } from '../../api/cluster.ts';
import type { RevisionSample } from '../../api/compaction.ts';
import type { Product } from '../../api/external.ts';
import { apiVersion } from '../../api/meta.ts';
import type { Moment, RaftRestore, RaftRestoreStatus } from '../../api/restore.ts';
import type { RaftSnapshotStore } from '../../api/store.ts';
import { clientUrls } from '../../controllers/client-urls.ts';
import { type JobInput, jobManifest } from '../../controllers/job-manifest.ts';
import { LINEAGE, PROOF, RESTORE, RESTORE_REVISION, RESTORE_UID } from '../../controllers/labels.ts';
import type { PodSettings } from '../../controllers/restricted.ts';
import { checksumFlag, keyFlag, literal, timesFlag } from '../../engines/member-containers.ts';
import { type Live, type Manifest, type OwnerReference, ownedBy } from '../../kube/objects.ts';
import { newClusterOf, type receiverOf } from '../restore-types.ts';
import { archivedVersion, restoredSpec } from './archive-fits.ts';

export interface VerifyInput {
  readonly name: string;
  readonly restore: RaftRestore;
  /** The cluster that gets the data. */
  readonly receiver: ReturnType<typeof receiverOf>;
  /** If that is a cluster of Vault, Nomad or Consul. */
  readonly product?: Product | undefined;
  readonly owner: OwnerReference;
  readonly store: RaftSnapshotStore;
  /** Absent if the Job looks for the archive. */
  readonly key?: string | undefined;
  /** SHA-256 in hex, where the source says what the archive must be. */
  readonly checksum?: string;
  readonly settings: PodSettings;
}

export function verifyJob(input: VerifyInput): Manifest {
  const { name, restore, receiver, product, owner, store, key, checksum, settings } = input;
  const { verb, args } = taskOf(restore, key);
  return jobManifest({
    name,
    namespace: restore.metadata.namespace ?? 'default',
    owner,
    cluster: receiver.name,
    component: 'restore',
    labels: { [RESTORE]: restore.metadata.name },
    verb,
    args: [...args, `--engine=${product ?? receiver.spec.engine.type}`, ...checksumFlag(checksum)],
    store: store.spec,
    storeName: store.metadata.name,
    worksFor: receiver.spec,
    settings,
  });
}

export interface MembersInput extends Omit<VerifyInput, 'receiver' | 'store' | 'key' | 'checksum'> {
  readonly cluster: Live<RaftCluster>;
  readonly moment: Moment;
  /** When revisions were reached, as far as the operator knows. */
  readonly revisions?: readonly RevisionSample[];
}

/** The Job that finds a moment in the past of a running cluster: its result is a `MomentResult`. */
export function membersJob({ name, restore, owner, cluster, moment, revisions, settings }: MembersInput): Manifest {
  return jobManifest({
    name,
    namespace: restore.metadata.namespace ?? 'default',
    owner,
    cluster: cluster.metadata.name,
    component: 'restore',
    labels: {
      [RESTORE]: restore.metadata.name,
      ...(cluster.status?.lineage === undefined ? {} : { [LINEAGE]: String(cluster.status.lineage) }),
    },
    verb: 'moment',
    args: [
      `--endpoints=${clientUrls(cluster).join(',')}`,
      `--engine=${cluster.spec.engine.type}`,
      momentFlag(moment),
      ...timesFlag(revisions),
    ],
    worksFor: cluster.spec,
    speaksWith: cluster,
    settings,
  });
}

export interface ServersInput
  extends Pick<VerifyInput, 'name' | 'store' | 'settings'>,
    Pick<JobInput, 'verb' | 'args'> {
  readonly restore: Live<RaftRestore>;
  readonly cluster: Live<ExternalCluster>;
  /** The store with the snapshot of before, if it is another one. */
  readonly other?: RaftSnapshotStore | undefined;
}

/** The Job that sends the verified archive to the servers of Vault, Nomad or Consul, or compares it with their data. */
export function serversJob({ name, restore, cluster, verb, args, store, other, settings }: ServersInput): Manifest {
  const { key = '', checksum } = restore.status?.archive ?? {};
  const { engine, endpoints } = cluster.spec.external;
  return jobManifest({
    name,
    namespace: restore.metadata.namespace ?? 'default',
    owner: ownedBy(restore),
    cluster: cluster.metadata.name,
    component: 'restore',
    labels: { [RESTORE]: restore.metadata.name },
    verb,
    args: [
      keyFlag(key),
      ...checksumFlag(checksum),
      `--engine=${engine}`,
      `--endpoints=${endpoints.join(',')}`,
      ...args,
    ],
    store: (other ?? store).spec,
    storeName: (other ?? store).metadata.name,
    source: other && store.spec,
    worksFor: cluster.spec,
    speaksWith: cluster,
    settings,
  });
}

function taskOf({ metadata, spec }: RaftRestore, key: string | undefined): Pick<JobInput, 'verb' | 'args'> {
  const { newest, moment } = spec.source;
  const prefixOf = (clusterName: string) => `--prefix=${metadata.namespace ?? 'default'}/${clusterName}/`;
  // Even if the archive is known by now, only `moment` reads the data of the moment.
  if (moment) return { verb: 'moment', args: [prefixOf(moment.clusterName), momentFlag(moment)] };
  if (key !== undefined || !newest) return { verb: 'verify', args: [keyFlag(key ?? '')] };
  const { clusterName, notAfter, verified } = newest;
  const only = [...(notAfter === undefined ? [] : [`--not-after=${notAfter}`]), ...(verified ? ['--proven'] : [])];
  return { verb: 'find', args: ['--newest', prefixOf(clusterName), ...only] };
}

/** For the Job that finds a moment. */
export function momentFlag({ revision, time, before }: Moment): string {
  if (revision !== undefined) return `--revision=${revision}`;
  if (time !== undefined) return `--time=${time}`;
  return before === undefined ? '--last' : literal(`--before-deletion-of=${before.deletionOf}`);
}

/**
 * The cluster for a verified archive. It has no owner, so that it outlives its RaftRestore, unless it exists only for a
 * proof. The checksum makes sure that members fetch the very archive that was verified.
 */
export function restoredCluster(
  restore: Live<RaftRestore>,
  archive: NonNullable<RaftRestoreStatus['archive']>,
): Manifest {
  const { name, spec } = newClusterOf(restore);
  const { storeName, key, checksum, revision } = archive;
  const { moment } = restore.spec.source;
  const until = moment === undefined || moment.last ? undefined : revision;
  const proof = restore.metadata.labels?.[PROOF];
  return {
    apiVersion,
    kind: 'RaftCluster',
    metadata: {
      name,
      namespace: restore.metadata.namespace ?? 'default',
      ...(proof === undefined ? {} : { labels: { [PROOF]: proof }, ownerReferences: [ownedBy(restore)] }),
      annotations: {
        [RESTORE]: restore.metadata.name,
        [RESTORE_UID]: restore.metadata.uid,
        ...(revision === undefined ? {} : { [RESTORE_REVISION]: String(revision) }),
      },
    },
    spec: {
      ...restoredSpec(spec, archivedVersion(spec, archive)),
      bootstrap: { restore: { storeName, key, checksum, ...(until === undefined ? {} : { until }) } },
    },
  };
}
