/** The Jobs that read the source of a restore: an archive, or the history that members have. */

import type { AnyCluster, RaftCluster } from '../../../api/cluster.ts';
import type { RevisionSample } from '../../../api/compaction.ts';
import type { Moment, RaftRestore } from '../../../api/restore.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import { restoresFlag } from '../../../base/given-up.ts';
import { checksumFlag, keyFlag, literal, timesFlag } from '../../../engines/member-containers.ts';
import type { Live, Manifest, OwnerReference } from '../../../kube/objects.ts';
import { clientUrls } from '../../resources/client-urls.ts';
import { type JobInput, jobManifest } from '../../resources/job-manifest.ts';
import { LINEAGE, RESTORE } from '../../resources/labels.ts';
import type { PodSettings } from '../../resources/restricted.ts';
import type { RestoreTarget } from '../restore-types.ts';

export interface VerifyInput {
  readonly name: string;
  readonly restore: RaftRestore;
  readonly receiver: RestoreTarget;
  readonly newestOf?: Live<AnyCluster> | undefined;
  readonly owner: OwnerReference;
  readonly store: RaftSnapshotStore;
  /** Absent if the Job looks for the archive. */
  readonly key?: string | undefined;
  /** SHA-256 in hex, where the source says what the archive must be. */
  readonly checksum?: string;
  readonly settings: PodSettings;
}

export function verifyJob(input: VerifyInput): Manifest {
  const { name, restore, receiver, owner, store, checksum, settings } = input;
  const { verb, args } = taskOf(input);
  const engine = receiver.takesPart ? [] : [`--engine=${receiver.product ?? receiver.spec.engine.type}`];
  return jobManifest({
    name,
    namespace: restore.metadata.namespace ?? 'default',
    owner,
    cluster: receiver.name,
    component: 'restore',
    labels: { [RESTORE]: restore.metadata.name },
    verb,
    args: [...args, ...engine, ...checksumFlag(checksum)],
    store: store.spec,
    storeName: store.metadata.name,
    worksFor: receiver.spec,
    settings,
  });
}

export interface MembersInput extends Omit<VerifyInput, 'receiver' | 'store' | 'key' | 'checksum'> {
  readonly cluster: Live<RaftCluster>;
  readonly moment: Moment;
  readonly aside?: JobInput['aside'];
  /** When revisions were reached, as far as the operator knows. */
  readonly revisions?: readonly RevisionSample[];
}

/** The Job that finds a moment in the past of a running cluster: its result is a `MomentResult`. */
export function membersJob({
  name,
  restore,
  owner,
  cluster,
  moment,
  revisions,
  aside,
  settings,
}: MembersInput): Manifest {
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
    aside,
    settings,
  });
}

function taskOf({ restore, key, newestOf }: VerifyInput): Pick<JobInput, 'verb' | 'args'> {
  const { newest, moment } = restore.spec.source;
  // Even if the archive is known by now, only `moment` reads the data of the moment.
  if (moment)
    return {
      verb: 'moment',
      args: [prefixFlag(restore, moment.clusterName), momentFlag(moment), ...restoresFlag(newestOf)],
    };
  if (key !== undefined || !newest) return { verb: 'verify', args: [keyFlag(key ?? '')] };
  const { clusterName, notAfter, verified } = newest;
  const only = [...(notAfter === undefined ? [] : [`--not-after=${notAfter}`]), ...(verified ? ['--proven'] : [])];
  return { verb: 'find', args: ['--newest', prefixFlag(restore, clusterName), ...only, ...restoresFlag(newestOf)] };
}

/** For the Job that looks among the archives of a cluster. */
export const prefixFlag = ({ metadata }: RaftRestore, clusterName: string): string =>
  `--prefix=${metadata.namespace ?? 'default'}/${clusterName}/`;

/** For the Job that finds a moment. */
export function momentFlag({ revision, time, before }: Moment): string {
  if (revision !== undefined) return `--revision=${revision}`;
  if (time !== undefined) return `--time=${time}`;
  return before === undefined ? '--last' : literal(`--before-deletion-of=${before.deletionOf}`);
}
