/** RaftSnapshotPolicy: when snapshots are taken and how long they are kept. */

import * as Type from 'typebox';
import { changesSpec, changesStatus, fillChangesDefaults, snapshotsForChanges } from './changes.ts';
import { copies } from './copies.ts';
import { holdBelowPercent, keyDropsStatus } from './key-drop.ts';
import type { Resource } from './meta.ts';
import { retention, retentionStatus } from './retention.ts';
import { scheduleSpec, scheduleStatus } from './scheduled.ts';
import { count, integer, listOf, nameOf, rules, text } from './schema.ts';
import { type LabelSelector, labelSelector } from './selector.ts';
import { deletionPolicy, lockDays } from './snapshot.ts';
import { policyVerification, verificationSpec } from './verification.ts';

const defaultKeepDays = fillChangesDefaults({}).keepDays;

/** On a Secret, with the value `true`: the operator may call the URL in it. */
export const HEARTBEAT_LABEL = 'raftsman.dev/heartbeat';

/** The condition that says whether the heartbeat is sent. */
export const HEARTBEAT = 'Heartbeat';

const heartbeat = Type.Object(
  {
    secretName: nameOf(
      `A Secret in this namespace with the URL under the key url. It needs the label ${HEARTBEAT_LABEL}: "true".`,
    ),
  },
  {
    description:
      'A URL that the operator calls every five minutes while the cluster is healthy and its backups are on time. With clusterSelector: while all selected clusters are. Default: none.',
  },
);

export const policySpec = Type.Object(
  {
    clusterName: Type.Optional(
      nameOf('The RaftCluster to take snapshots of, in this namespace. Set either this or clusterSelector.', {
        maxLength: 63,
      }),
    ),
    clusterSelector: labelSelector(
      'The RaftClusters to take snapshots of, in this namespace, by their labels. {} selects all. The operator creates a RaftSnapshotPolicy for each of them, with the settings of this one. The snapshots of a cluster that is no longer selected stay. Set either this or clusterName.',
    ),
    spreadMinutes: Type.Optional(
      integer(
        'The period after the scheduled time in which snapshots start, in minutes. Each cluster has its own fixed time within it. Default: 0.',
        { minimum: 0, maximum: 1440 },
      ),
    ),
    maxConcurrent: Type.Optional(
      integer('The number of selected clusters whose snapshots may be taken at the same time. Default: all.', {
        minimum: 1,
        maximum: 10_000,
      }),
    ),
    storeName: nameOf('The RaftSnapshotStore for the snapshots, in this namespace.', { maxLength: 63 }),
    ...scheduleSpec('snapshot'),
    retention: retention(
      'Which snapshots of this policy to keep. A snapshot stays if any of last, hourly, daily, weekly, monthly and yearly keeps it. The others are deleted.',
    ),
    holdBelowPercent,
    deletionPolicy: deletionPolicy(
      'spec.deletionPolicy',
      'Delete',
      'What happens to an archive when retention deletes its RaftSnapshot. Delete: it is deleted too. Retain: it stays in the store. If you delete the RaftSnapshot yourself, the archive always stays. Existing snapshots do not change.',
    ),
    verification: Type.Optional(verificationSpec),
    lockDays: lockDays('an archive'),
    copies,
    changes: Type.Optional(changesSpec),
    heartbeat: Type.Optional(heartbeat),
  },
  {
    description: 'When to take snapshots, and which of them to keep.',
    ...rules(
      {
        rule: 'has(self.clusterName) != has(self.clusterSelector)',
        message: 'spec must have exactly one of clusterName and clusterSelector',
        reason: 'FieldValueRequired',
      },
      {
        rule: '!has(self.maxConcurrent) || has(self.clusterSelector)',
        message: 'spec.maxConcurrent needs spec.clusterSelector: for a single cluster, use spec.concurrencyPolicy',
      },
      {
        rule: '!has(self.copies) || self.copies.all(copy, copy.storeName != self.storeName)',
        message: 'spec.copies must name other stores than spec.storeName',
        fieldPath: '.copies',
      },
      {
        rule: `!has(self.changes) || !has(self.retention) || !has(self.retention.maxAgeDays) || self.retention.maxAgeDays > (has(self.changes.keepDays) ? self.changes.keepDays : ${defaultKeepDays})`,
        message: `spec.retention.maxAgeDays must be greater than spec.changes.keepDays (default: ${defaultKeepDays}): changes cannot be restored without the snapshot before them`,
        fieldPath: '.retention.maxAgeDays',
      },
    ),
  },
);

const selectedClusters = Type.Object(
  {
    matching: count('The number of selected RaftClusters.'),
    backedUp: count('The number of them whose last snapshot succeeded.'),
    troubled: listOf(
      Type.Object(
        { name: text('The name of the RaftCluster.', 63), reason: text('The reason, in one word.', 1024) },
        { description: 'A RaftCluster whose last snapshot did not succeed.' },
      ),
      { description: 'RaftClusters whose last snapshot did not succeed, up to 20 of them.', maxItems: 20 },
    ),
  },
  { description: 'A summary of the selected RaftClusters, with spec.clusterSelector.' },
);

export const policyStatus = Type.Object(
  {
    ...scheduleStatus('snapshot', 'RaftSnapshot'),
    lastSnapshotName: Type.Optional(text('The last RaftSnapshot that was started.', 253)),
    firstSnapshotFor: Type.Optional(
      text('The cluster and the store for which the policy has started a first snapshot, or has found one.', 320),
    ),
    restoredClusterId: Type.Optional(
      text(
        'The ID that a restore or a recovery last gave the cluster. The policy takes one extra snapshot for each such ID.',
        64,
      ),
    ),
    verification: Type.Optional(policyVerification),
    retention: Type.Optional(retentionStatus),
    ...keyDropsStatus,
    clusters: Type.Optional(selectedClusters),
    changes: Type.Optional(changesStatus),
    snapshotsForChanges: Type.Optional(snapshotsForChanges),
  },
  { description: 'The last and next runs of the policy.' },
);

type Written = Type.Static<typeof policySpec>;
type Common = Omit<Written, 'clusterName' | 'clusterSelector' | 'maxConcurrent'>;

export type RaftSnapshotPolicyStatus = Type.Static<typeof policyStatus>;
type RaftSnapshotPolicySpec = Common & { readonly clusterName: string };
/** A policy that takes the snapshots of one cluster. */
export type RaftSnapshotPolicy = Resource<'RaftSnapshotPolicy', RaftSnapshotPolicySpec, RaftSnapshotPolicyStatus>;

type FleetPolicySpec = Common & Pick<Written, 'maxConcurrent'> & { readonly clusterSelector: LabelSelector };
/** A policy for all clusters that it selects. It takes no snapshots itself, but makes a policy for each of them. */
export type FleetPolicy = Resource<'RaftSnapshotPolicy', FleetPolicySpec, RaftSnapshotPolicyStatus>;
export type AnySnapshotPolicy = RaftSnapshotPolicy | FleetPolicy;

/** The policy's own store, and those for its copies. */
export const listStoreNames = ({ spec }: AnySnapshotPolicy): string[] =>
  [spec, ...(spec.copies ?? [])].map(({ storeName }) => storeName);

export function isFleet(policy: AnySnapshotPolicy): policy is FleetPolicy {
  return (policy.spec as Written).clusterSelector !== undefined;
}
