/** Metrics of RaftClusters and their members. */

import {
  type Alarm,
  type AnyCluster,
  hibernates,
  type MemberStatus as ListedMember,
  wantedMembers,
} from '../../../api/cluster.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import type { MemberStatus } from '../../../engines/engine.ts';
import type { Live } from '../../../kube/objects.ts';
import { findCrowdedNode } from '../../health/majority.ts';
import { findDifference, isCompared } from '../../resources/members/odd-members.ts';
import { findFullest, findQuota } from '../../resources/space/space.ts';
import { between, type Measure, readCondition, secondsOf } from './measures.ts';

export interface MeasuredCluster {
  readonly cluster: Live<AnyCluster>;
  /** The snapshot that `status.lastSnapshot` names, while its object exists. */
  readonly lastSnapshot: Live<RaftSnapshot> | undefined;
  readonly leaderChanges: number;
  readonly compactsNearQuota: boolean;
  readonly lag: number | undefined;
}

export interface MeasuredMember {
  readonly cluster: Live<AnyCluster>;
  readonly member: ListedMember;
  /** Its last answer, unless it has been silent since. */
  readonly answer: MemberStatus | undefined;
}

export const clusterMeasures: readonly Measure<MeasuredCluster>[] = [
  {
    name: 'raftsman_cluster_available',
    help: '1 while a majority of the members serves, 0 once it does not. Absent before the cluster has first served, while it hibernates, and while its members cannot be asked.',
    of: ({ cluster }) =>
      hibernates(cluster) || !cluster.status?.formed ? undefined : readCondition(cluster, 'Available'),
  },
  {
    name: 'raftsman_cluster_ready',
    help: '1 while all members that spec asks for serve. Absent while the cluster hibernates.',
    of: ({ cluster }) => (hibernates(cluster) ? undefined : readCondition(cluster, 'Ready')),
  },
  {
    name: 'raftsman_cluster_needs_you',
    help: '1 while HEALTH is NeedsYou or Down, as for a cluster without any backup.',
    of: ({ cluster: { status } }) => status?.health && ['NeedsYou', 'Down'].includes(status.health.state),
  },
  {
    name: 'raftsman_cluster_members_wanted',
    help: 'Members that spec asks for.',
    of: ({ cluster }) => wantedMembers(cluster),
  },
  {
    name: 'raftsman_cluster_members_ready',
    help: 'Members that serve.',
    of: ({ cluster }) => cluster.status?.readyReplicas,
  },
  {
    name: 'raftsman_cluster_majority_on_one_node',
    help: '1 while so many members share a node that its loss stops writes. 0 for fewer than three members, and if their nodes are not known.',
    of: ({ cluster }) => findCrowdedNode(cluster) !== undefined,
  },
  {
    name: 'raftsman_cluster_members_agreed_timestamp_seconds',
    help: 'The time of the last snapshot at which all embedded members had the same data.',
    of: ({ cluster }) => secondsOf(cluster.status?.comparison?.agreedTime),
  },
  {
    name: 'raftsman_cluster_hibernated',
    help: '1 while spec.replicas is 0.',
    of: ({ cluster }) => hibernates(cluster),
  },
  {
    name: 'raftsman_cluster_paused',
    help: '1 while spec.paused keeps the operator from changing the cluster.',
    of: ({ cluster }) => cluster.spec.paused ?? false,
  },
  {
    name: 'raftsman_cluster_leader_changes_total',
    help: 'How often another member has come to lead, since this operator pod started.',
    of: ({ leaderChanges }) => leaderChanges,
  },
  {
    name: 'raftsman_cluster_lag_entries',
    help: 'How many committed log entries the slowest member that answers has not applied yet.',
    of: ({ lag }) => lag,
  },
  {
    name: 'raftsman_cluster_full_timestamp_seconds',
    help: 'When the data reach the quota at their present rate. Absent unless they grow steadily, and it is within a week.',
    of: ({ cluster }) => secondsOf(cluster.status?.fullTime),
  },
  {
    name: 'raftsman_cluster_compacts_near_quota',
    help: '1 if the operator deletes old revisions when the cluster nears its quota. Otherwise absent.',
    of: ({ compactsNearQuota }) => compactsNearQuota || undefined,
  },
  {
    name: 'raftsman_cluster_certificates_ready',
    help: '0 while certificates are missing, wrong or not renewed in time.',
    of: ({ cluster }) => readCondition(cluster, 'CertificatesReady'),
  },
  {
    name: 'raftsman_cluster_certificate_expiration_timestamp_seconds',
    help: 'When the first certificate of the cluster ends, unless it is renewed.',
    of: ({ cluster }) => secondsOf(cluster.status?.certificatesExpire),
  },
  {
    name: 'raftsman_cluster_last_snapshot_timestamp_seconds',
    help: 'When the last good snapshot was complete: in a store of its policies, where it has any.',
    of: ({ cluster }) => secondsOf(cluster.status?.lastSnapshot?.time),
  },
  {
    name: 'raftsman_cluster_last_snapshot_size_bytes',
    help: 'The size of its archive.',
    of: ({ lastSnapshot }) => lastSnapshot?.status?.sizeBytes,
  },
  {
    name: 'raftsman_cluster_last_snapshot_duration_seconds',
    help: 'How long it took.',
    of: ({ lastSnapshot }) => between(lastSnapshot?.status?.startTime, lastSnapshot?.status?.completionTime),
  },
];

export const clusterInfo: readonly Measure<AnyCluster>[] = [
  { name: 'raftsman_cluster_info', help: 'Always 1; the labels say what the cluster runs.', of: () => 1 },
];

export const leaderInfo: readonly Measure<AnyCluster>[] = [
  { name: 'raftsman_cluster_leader_info', help: 'Always 1; the label says which member leads.', of: () => 1 },
];

export const memberMeasures: readonly Measure<MeasuredMember>[] = [
  {
    name: 'raftsman_member_data_differ',
    help: '1 if the daily comparison has found that no majority has the data of this embedded member. Absent where members are not compared.',
    of: ({ cluster, member }) =>
      isCompared(cluster) ? (findDifference(cluster)?.oddMembers ?? []).some(({ id }) => id === member.id) : undefined,
  },
  {
    name: 'raftsman_member_ready',
    help: '1 while the member serves. Absent while it cannot be asked.',
    of: ({ member }) => member.ready || (member.state === 'Unseen' ? undefined : false),
  },
  {
    name: 'raftsman_member_database_size_bytes',
    help: 'What the data of the member take, free space in their file included.',
    of: ({ answer }) => answer?.sizeBytes,
  },
  {
    name: 'raftsman_member_database_in_use_bytes',
    help: 'How much of that is in use.',
    of: ({ answer }) => answer?.sizeInUseBytes,
  },
  {
    name: 'raftsman_member_database_quota_bytes',
    help: 'The size from which the member refuses writes. Absent: it has no quota.',
    of: quotaOfMember,
  },
  {
    name: 'raftsman_member_database_quota_used_ratio',
    help: 'How much of the quota is used, from 0 to 1: by the whole file with etcd, by what is in use with the embedded engine. Or of the limit on versions, if that is more.',
    of({ cluster, member, answer }) {
      const space = answer && findFullest(cluster, new Map([[member.name, answer]]));
      return space && space.countedBytes / space.quotaBytes;
    },
  },
];

export const memberInfo: readonly Measure<MeasuredMember>[] = [
  { name: 'raftsman_member_info', help: 'Always 1; the label says which version the member runs.', of: () => 1 },
];

export const alarmMeasures: readonly Measure<Alarm>[] = [
  {
    name: 'raftsman_cluster_alarm',
    help: '1 for each alarm that is raised. With NoSpace the cluster refuses writes.',
    of: () => 1,
  },
];

export const findingMeasures: readonly Measure<string>[] = [
  {
    name: 'raftsman_cluster_finding',
    help: '1 for each finding that holds, also if the screens leave it out as a repeat. The label health says what it makes of HEALTH.',
    of: () => 1,
  },
];

function quotaOfMember({ answer, cluster }: MeasuredMember): number | undefined {
  return answer && findQuota(cluster, answer);
}
