/** The plan for a snapshot whose archive is to be proven. */
import { findCondition } from '../../../../src/api/conditions.ts';
import type { RaftSnapshotStatus } from '../../../../src/api/snapshot.ts';
import { planVerification } from '../../../../src/operator/backups/verification/verification-plan.ts';
import type { VerificationObserved } from '../../../../src/operator/backups/verification/verification-types.ts';
import {
  archiveResult,
  checksumHex,
  clusterOf,
  condition,
  now,
  settings,
  snapshotOf,
  storeOf,
} from '../../resources/objects.ts';

const { key, revision, keys, hash, sizeBytes, clusterId } = archiveResult;
export const facts = { key, revision, keys, hash, sizeBytes, clusterId, checksum: checksumHex };
export const archived: RaftSnapshotStatus = {
  conditions: [condition('Complete', 'True', 'Succeeded')],
  ...facts,
  engine: 'Embedded',
};

export function planned(status: RaftSnapshotStatus, seen: Partial<VerificationObserved> = {}, metadata: object = {}) {
  const snapshot = snapshotOf('n', {}, status, metadata);
  const nothing = { jobs: [], pods: [], full: false };
  const observed = { snapshot, cluster: clusterOf(), store: storeOf(), ...nothing, settings, ...seen };
  const { actions, requeueAfterMs } = planVerification(observed, now);
  const written = actions.flatMap((action) => (action.kind === 'status' ? [action.status] : [])).at(-1);
  const verified = findCondition(written?.conditions, 'Verified');
  return { kinds: actions.map(({ kind }) => kind), written, verified, requeueAfterMs, actions };
}
