/** The Jobs that plan and write a restore of keys or objects. */

import { engineOf, isExternal } from '../../../api/cluster.ts';
import { isTrue } from '../../../api/conditions.ts';
import type { EngineType } from '../../../api/engine.ts';
import type { PutBack } from '../../../api/put-back.ts';
import { baseKeyOf, otherNamespaceOf, type RaftRestore } from '../../../api/restore.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import type { RequestOf } from '../../../archives/contract/job-requests.ts';
import { type Live, ownedBy } from '../../../kube/objects.ts';
import type { JobManifest } from '../../../kube/shapes.ts';
import { clientUrls } from '../../resources/clients/client-urls.ts';
import { jobManifest, packTimes } from '../../resources/jobs/job-manifest.ts';
import { RESTORE } from '../../resources/labels.ts';
import { jobNames } from '../../resources/names.ts';
import { isReadable } from '../../resources/stores/store-readiness.ts';
import type { Archive } from '../restore-types.ts';
import { asideToRead } from '../source/named-archive.ts';
import { describeHints, prefixOf, toMoment } from '../source/source-jobs.ts';
import { isWriting } from './put-back-status.ts';
import type { PutBackContext } from './put-back-types.ts';

/** Each copy of an archive that is tried has a Job of its own, too. */
export const nameJob = ({ metadata, status }: RaftRestore, { round = 0 }: PutBack): string =>
  jobNames.putBack(metadata.name, 1 + round + (status?.passedOver?.length ?? 0));

export interface StoredSource {
  readonly archive: Archive;
  readonly store: Live<RaftSnapshotStore>;
}

/** `source`: undefined for the history of the members. */
export function putBackJob(context: PutBackContext, putBack: PutBack, source: StoredSource | undefined): JobManifest {
  const { restore, cluster, settings } = context;
  const { plan, base, undoBase, readsAside, period } = putBack;
  const endpoints = isExternal(cluster) ? cluster.spec.external.endpoints : clientUrls(cluster);
  const before = undoBase === undefined ? undefined : findSafetyArchive(context);
  const store = before?.store ?? source?.store;
  return jobManifest({
    name: nameJob(restore, putBack),
    namespace: restore.metadata.namespace ?? 'default',
    owner: ownedBy(restore),
    cluster: cluster.metadata.name,
    component: 'restore',
    labels: { [RESTORE]: restore.metadata.name },
    request: {
      verb: 'put-back',
      endpoints,
      engine: engineOf(cluster) as EngineType,
      selection: toSelection(restore, putBack),
      ...describeSource(context, source?.archive, period?.readUntil),
      readUntil: period?.readUntil,
      undo: undoBase === undefined ? undefined : { base: undoBase, safetyKey: before?.archive.key },
      acknowledge: isWriting(putBack) ? { plan: plan!, base: base! } : undefined,
    },
    store: store?.spec,
    storeName: store?.metadata.name,
    source: source?.store.metadata.name === store?.metadata.name ? undefined : source?.store.spec,
    worksFor: cluster.spec,
    speaksWith: cluster,
    aside: readsAside || restore.status?.moment?.lineage !== undefined ? asideToRead(context) : undefined,
    settings,
  });
}

function toSelection({ spec: { target } }: RaftRestore, { period }: PutBack): RequestOf<'put-back'>['selection'] {
  if (target.keys) {
    const { prefix, names, mode } = target.keys;
    return { keys: { prefix, names, mode } };
  }
  const { clusterName: _, ...objects } = target.objects!;
  return { objects: { ...objects, ...(period && { deletedUntilRevision: period.until }) } };
}

/** Once a Job has found the archive and the revision, all later ones read exactly these. */
function describeSource(
  context: PutBackContext,
  archive: Archive | undefined,
  readUntil: number | undefined,
): Partial<RequestOf<'put-back'>> {
  const { restore, cluster, revisions } = context;
  const { moment } = restore.spec.source;
  const found = restore.status?.moment;
  const key = baseKeyOf(archive);
  const changes = archive?.changes && { folder: archive.changes.folder, until: readUntil ?? found!.revision };
  const where =
    key !== undefined
      ? { archive: { key, checksum: archive?.checksum, changes } }
      : archive && moment && { prefix: prefixOf(restore, moment), hints: describeHints(context) };
  if (found) return { ...where, moment: { kind: 'revision', revision: found.revision } };
  if (!moment || restore.status?.putBack?.olderSnapshot) return { ...where };
  const isOwnPast = moment.clusterName === cluster.metadata.name && otherNamespaceOf(restore) === undefined;
  return { ...where, moment: toMoment(moment), times: isOwnPast ? packTimes(revisions) : undefined };
}

/** Without it, an undo still works while the members have the history. */
function findSafetyArchive({ undoneSafety }: PutBackContext): StoredSource | undefined {
  const { safety, safetyStore: store } = undoneSafety ?? {};
  const isUsable = isTrue(safety?.status?.conditions, 'Complete') && !safety?.metadata.deletionTimestamp;
  return isUsable && store && isReadable(store) ? { archive: { key: safety!.status!.key! }, store } : undefined;
}
