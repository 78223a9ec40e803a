/** The Jobs and the RaftRestore that verify an archive. */
import { isProduct } from '../../../api/external.ts';
import { apiVersion } from '../../../api/meta.ts';
import type { RaftRestore } from '../../../api/restore.ts';
import type { AsWritten } from '../../../api/schema.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import type { JobRequest, RequestOf } from '../../../archives/contract/job-requests.ts';
import { toStoredFacts } from '../../../archives/stores/archive-facts.ts';
import { controllerOf, type Live, ownedBy } from '../../../kube/objects.ts';
import type { JobManifest, ManifestOf } from '../../../kube/shapes.ts';
import { type JobServer, jobManifest, PROGRAM } from '../../resources/jobs/job-manifest.ts';
import { MANAGED_BY, NOT_BACKED_UP, VERIFIED_SNAPSHOT } from '../../resources/labels.ts';
import { verificationName } from '../../resources/names.ts';
import { podsOfVerification, throwAwayServer, throwAwaySpec } from './throw-away-cluster.ts';
import { wantedKeys } from './verification-outcome.ts';
import type { VerificationAction, VerificationObserved } from './verification-types.ts';

function job(
  observed: VerificationObserved,
  store: Live<RaftSnapshotStore>,
  request: JobRequest,
  server?: JobServer,
): JobManifest {
  const { snapshot, settings } = observed;
  const { metadata, spec } = snapshot;
  return jobManifest({
    name: verificationName(metadata.name),
    namespace: metadata.namespace ?? 'default',
    owner: ownedBy(snapshot),
    cluster: spec.clusterName,
    component: 'proof',
    labels: { [VERIFIED_SNAPSHOT]: metadata.name },
    request,
    store: store.spec,
    storeName: store.metadata.name,
    worksFor: {
      podTemplate: podsOfVerification(observed),
      inheritedMetadata: observed.cluster?.spec.inheritedMetadata,
    },
    server,
    settings,
  });
}

/** Reads the whole archive, and records beside it that it was proven. With mode Restore, a server takes it first. */
export function readingJob(observed: VerificationObserved, store: Live<RaftSnapshotStore>): JobManifest {
  const { key = '', checksum, engine, verification } = observed.snapshot.status ?? {};
  if (verification?.running?.mode === 'Restore' && isProduct(engine)) {
    const count = wantedKeys(observed.policy?.spec.verification?.expect ?? []);
    const request = { verb: 'try', key, checksum, engine, program: PROGRAM, count } as const;
    return job(observed, store, request, throwAwayServer(observed, engine));
  }
  // Without a checksum only the plan can tell whether it is the same archive.
  return job(observed, store, { ...askToVerify(observed), note: checksum && 'Checksum' });
}

function askToVerify({ snapshot }: VerificationObserved): JobRequest<'verify'> {
  const { key = '', checksum, engine = 'Embedded' } = snapshot.status ?? {};
  return { verb: 'verify', key, checksum, engine: engine as RequestOf<'verify'>['engine'] };
}

/** Builds the archive's state from the snapshot before it and the archived changes. */
export function rebuildingJob(observed: VerificationObserved, store: Live<RaftSnapshotStore>): JobManifest {
  return job(observed, store, { ...askToVerify(observed), rebuild: true });
}

/** Records beside the archive that a cluster was started from it. */
export function notingJob(observed: VerificationObserved, store: Live<RaftSnapshotStore>, time: string): JobManifest {
  const { key = '', sizeBytes = 0, givenUpBy: _, heldFor: _held, ...known } = observed.snapshot.status ?? {};
  const facts = toStoredFacts({ ...known, sizeBytes, verification: { mode: 'Restore', time } });
  return job(observed, store, { verb: 'note', key, facts });
}

/** Names the archive by its key, so that this archive is restored, and not a copy of it. */
export function buildTestRestore(observed: VerificationObserved): ManifestOf<AsWritten<RaftRestore['spec']>> {
  const { snapshot } = observed;
  const { metadata, spec, status } = snapshot;
  const name = verificationName(metadata.name);
  const { key, checksum } = status ?? {};
  return {
    apiVersion,
    kind: 'RaftRestore',
    metadata: {
      name,
      namespace: metadata.namespace ?? 'default',
      labels: { [MANAGED_BY]: 'raftsman', [VERIFIED_SNAPSHOT]: metadata.name, ...NOT_BACKED_UP },
      ownerReferences: [ownedBy(snapshot)],
    },
    spec: {
      source: { archive: { storeName: spec.storeName, key, ...(checksum === undefined ? {} : { checksum }) } },
      target: { newCluster: { name, spec: throwAwaySpec(observed) } },
    },
  };
}

/** The restore that was created for this verification. A user's restore may have the same name. */
export function ownRestore({ snapshot, restore }: VerificationObserved): VerificationObserved['restore'] {
  return restore && controllerOf(restore)?.uid === snapshot.metadata.uid ? restore : undefined;
}

export function withoutJobs({ jobs }: VerificationObserved): VerificationAction[] {
  return jobs
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    .map(({ metadata: { name, uid } }) => ({ kind: 'deleteJob', name, uid }));
}

/** Deletes the restore. Kubernetes deletes its cluster with it. */
export function withoutRestore(observed: VerificationObserved): VerificationAction[] {
  const restore = ownRestore(observed);
  if (!restore || restore.metadata.deletionTimestamp !== undefined) return [];
  return [{ kind: 'deleteRestore', name: restore.metadata.name, uid: restore.metadata.uid }];
}
