/** The Jobs that speak with the servers of Vault, Nomad or Consul. */

import type { ExternalCluster } from '../../../api/cluster.ts';
import type { Product } from '../../../api/external.ts';
import type { RaftRestore } from '../../../api/restore.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import type { JobRequest } from '../../../archives/contract/job-requests.ts';
import type { Live } from '../../../kube/objects.ts';
import { ownedBy } from '../../../kube/objects.ts';
import type { JobManifest } from '../../../kube/shapes.ts';
import { jobManifest } from '../../resources/jobs/job-manifest.ts';
import { RESTORE } from '../../resources/labels.ts';
import type { VerifyInput } from '../source/source-jobs.ts';

export type ServersTask = Pick<JobRequest<'compare'>, 'verb' | 'before'> | Pick<JobRequest<'send'>, 'verb' | 'force'>;

export interface ServersInput extends Pick<VerifyInput, 'name' | 'store' | 'settings'> {
  readonly task: ServersTask;
  readonly restore: Live<RaftRestore>;
  readonly cluster: Live<ExternalCluster>;
  /** The store with the snapshot of before, if it is another one. */
  readonly other?: RaftSnapshotStore | undefined;
}

/** The Job that sends the verified archive to the servers of Vault, Nomad or Consul, or compares it with their data. */
export function serversJob({ name, restore, cluster, task, store, other, settings }: ServersInput): JobManifest {
  const { key = '', checksum } = restore.status?.archive ?? {};
  const { engine, endpoints } = cluster.spec.external;
  return jobManifest({
    name,
    namespace: restore.metadata.namespace ?? 'default',
    owner: ownedBy(restore),
    cluster: cluster.metadata.name,
    component: 'restore',
    labels: { [RESTORE]: restore.metadata.name },
    request: { ...task, key, checksum, engine: engine as Product, endpoints },
    store: (other ?? store).spec,
    storeName: (other ?? store).metadata.name,
    source: other && store.spec,
    worksFor: cluster.spec,
    speaksWith: cluster,
    settings,
  });
}
