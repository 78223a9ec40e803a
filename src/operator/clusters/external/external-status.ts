/** The status of an external cluster: a RaftCluster whose members the operator does not run. */

import { type ExternalCluster, engineTypeOf, type RaftClusterStatus, usualReplicas } from '../../../api/cluster.ts';
import {
  type Condition,
  findCondition,
  type Observation,
  setCondition,
  setUnfinished,
  upTo,
} from '../../../api/conditions.ts';
import type { RaftSnapshotPolicy } from '../../../api/policy.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import { timestamp } from '../../../api/timestamp.ts';
import { decodeText } from '../../../base/saved-text.ts';
import { knowsLeader } from '../../../engines/engine.ts';
import { profileOf } from '../../../engines/register.ts';
import type { EventInput } from '../../../kube/contract.ts';
import type { Live } from '../../../kube/objects.ts';
import { backedUp, lastSnapshot, nextSnapshot } from '../../resources/backups/cluster-backups.ts';
import type { ExternalMember, Seen } from '../../resources/external-members/external-members.ts';
import { foreignLock } from '../../resources/replacement/lock.ts';
import { findQuota } from '../../resources/space/space.ts';
import { warning } from '../../runtime/event-words.ts';
import { certificatesOf, endsSoon } from '../../tls/inspect-secret.ts';
import { alarmsOf, type Cures, leadership, roleOf, SEE_READY, type StatusReport } from '../managed/shared-status.ts';

export interface ExternalObserved {
  readonly cluster: Live<ExternalCluster>;
  readonly seen: Seen;
  /** The certificate with which the operator connects to the members. */
  readonly certificate?: string | Uint8Array | undefined;
  readonly snapshots: readonly Live<RaftSnapshot>[];
  readonly policies: readonly Live<RaftSnapshotPolicy>[];
  /** An older RaftCluster with the same members. */
  readonly twin?: string;
  /** The operator that writes this status. */
  readonly operator?: string;
  /** The holder of `status.operation` has ended. */
  readonly holderEnded: boolean;
}

const theirs: Cures = {
  NoSpace:
    'members refuse writes until there is space. Delete keys, compact and defragment (a RaftCompaction does both), or raise its quota (--quota-backend-bytes). Then disarm the alarm (etcdctl alarm disarm)',
  Corrupt:
    'its data differ from those of the others, and all members refuse to serve. Replace the member, then disarm the alarm (etcdctl alarm disarm)',
  unknown:
    'members hold different data, and all refuse to serve. Compare them (etcdctl endpoint hashkv --cluster), replace the one that differs, then disarm the alarm (etcdctl alarm disarm)',
};

export function externalStatus(observed: ExternalObserved, now: Date): StatusReport {
  const { cluster, holderEnded, operator } = observed;
  const { metadata, status: old } = cluster;
  const seen = 'obstacle' in observed.seen ? undefined : observed.seen;
  const obstacle = 'obstacle' in observed.seen ? observed.seen.obstacle : undefined;
  const members = seen?.members ?? [];
  const { leader, term, revision, index, sizeBytes, version } = { ...leadership(members), ...seen?.led };
  const quotas = members.flatMap(({ status }) => (status && findQuota(cluster, status)) ?? []);
  const clusterId = seen?.clusterId ?? old?.clusterId;
  const ready = members.filter(serves).length;
  const backups = backedUp(observed, clusterId, now);
  const certificate = certificateSaid(observed.certificate, now);
  const gone = new Set([...(backups ? [] : ['BackedUp']), ...(certificate ? [] : ['CertificatesReady'])]);
  const before = old?.conditions?.filter(({ type }) => !gone.has(type));
  const { observations, degraded } = observe(observed, ready, leader);
  const allObservations = [
    ...observations,
    ...(certificate ? [certificate.condition] : []),
    ...(backups ? [backups] : []),
  ];
  const conditions = allObservations.reduce<readonly Condition[] | undefined>(
    (all, observation) => setCondition(all, { ...observation, observedGeneration: metadata.generation }, now),
    before,
  );
  // The operator waits for what may pass by itself.
  const mayPass = ['Asking', 'NoAnswer', 'QuorumLost'].includes(obstacle?.reason ?? '');
  const left = obstacle && { type: mayPass ? ('Reconciling' as const) : ('Stalled' as const), ...obstacle };
  const status: { [K in keyof RaftClusterStatus]: RaftClusterStatus[K] | undefined } = {
    observedGeneration: metadata.generation,
    conditions: setUnfinished(conditions, left, metadata.generation, now) as RaftClusterStatus['conditions'],
    // While no member answers, the last known values stay.
    ...(seen
      ? {
          replicas: members.length,
          readyReplicas: ready,
          membersReady: `${ready}/${members.length}`,
          size: members.length,
          leader,
          alarms: alarmsOf(members, theirs),
          members: members.map(({ name, id, role, state, message, status: answer }) => ({
            name,
            id: id || undefined,
            role: answer ? roleOf(answer) : role,
            ready: serves({ state }),
            state,
            message: message && upTo(1024, message),
          })),
        }
      : { replicas: old?.replicas, readyReplicas: 0, membersReady: `0/${old?.size ?? '?'}`, size: old?.size }),
    clusterId,
    kubernetesId: seen?.kubernetesId ?? old?.kubernetesId,
    term: term ?? old?.term,
    revision: revision ?? old?.revision,
    index: index ?? old?.index,
    sizeBytes: sizeBytes ?? old?.sizeBytes,
    quotaBytes: quotas.length === 0 ? undefined : Math.min(...quotas),
    version: version || old?.version,
    formed: seen !== undefined || old?.formed || undefined,
    operation: foreignLock(cluster, holderEnded),
    operator,
    certificatesExpire: certificate?.expires,
    lastSnapshot: lastSnapshot(observed, clusterId),
    nextSnapshotTime: nextSnapshot(observed),
  };
  const known = Object.entries(status).filter(([, value]) => value !== undefined);
  return { status: Object.fromEntries(known) as RaftClusterStatus, degraded };
}

/** It was asked, and has answered. */
const serves = ({ state }: Pick<ExternalMember, 'state'>) => state === 'Serving';
const NO_EFFECT = 'has no effect: the operator does not run these members, and neither adds nor removes any';

/**
 * For users who have scaled it: kubectl reports "scaled". The usual number has no meaning, because every cluster has it
 * by default.
 */
function scaled({ spec, status }: ExternalCluster): string | undefined {
  const { replicas } = spec;
  return replicas === usualReplicas || replicas === status?.size
    ? undefined
    : `spec.replicas is ${replicas}, which ${NO_EFFECT}`;
}

/** Reported once for each number. `cluster`: with the status before. */
export function scaleEvent(cluster: ExternalCluster): EventInput | undefined {
  const message = scaled(cluster);
  const isKnown = findCondition(cluster.status?.conditions, 'Progressing')?.message === message;
  return message === undefined || isKnown ? undefined : warning('NotScaled', 'Scale', message);
}

/**
 * The status records the twin only by this sentence, and the next operator reads it. It is a format: do not change it.
 */
const formatTwinRemark = (twin: string) =>
  `RaftCluster "${twin}" has the same members, and only that one compacts them`;

/** Whether its status already says that `twin` has the same members. */
export function isTwinRecorded(twin: string, { status }: ExternalCluster): boolean {
  return findCondition(status?.conditions, 'Ready')?.message.includes(formatTwinRemark(twin)) ?? false;
}

function observe(
  observed: ExternalObserved,
  ready: number,
  leader: string | undefined,
): { readonly observations: readonly Observation[]; readonly degraded: string } {
  const { seen, twin } = observed;
  const idle: Observation = {
    type: 'Progressing',
    status: 'False',
    reason: 'External',
    message:
      scaled(observed.cluster) ?? 'the operator does not run these members: it never creates, changes or removes them',
  };
  if ('obstacle' in seen) {
    const { obstacle } = seen;
    // The members have answered before, and none does now: as far as the operator can tell, they serve no client.
    const isOut =
      ['NoAnswer', 'Sealed', 'QuorumLost'].includes(obstacle.reason) && observed.cluster.status?.formed === true;
    const observations: Observation[] = [
      { type: 'Available', status: isOut ? 'False' : 'Unknown', ...obstacle, message: SEE_READY },
      { type: 'Ready', status: 'False', ...obstacle },
      idle,
      { type: 'Degraded', status: 'Unknown', ...obstacle, message: SEE_READY },
    ];
    return { observations, degraded: obstacle.message };
  }
  const { members, refusal, lack } = seen;
  const away = members.filter((member) => !serves(member));
  const unseen = away.filter(({ state }) => state === 'Unseen');
  const asked = unseen.length === 0 ? '' : `, of ${members.length - unseen.length} that could be asked`;
  const serve = `${ready} of ${members.length} members serve${asked}`;
  const why = away.map(({ name, message }) => `; ${name}: ${message}`).join('');
  const leads = seen.led !== undefined || members.some(({ status }) => knowsLeader(status));
  const missing = away.filter(({ state }) => state !== 'Unseen' && state !== 'Learning');
  const missed = missing.some(({ isMissed }) => isMissed) ? 'ForeignMember' : 'MembersNotReady';
  const engine = engineTypeOf(observed.cluster);
  const releases = new Set(members.flatMap(({ status }) => status?.version ?? []));
  // The members may not tell whether they have users. The text says for whom a fault matters.
  const faults = [...releases].flatMap((release) => (engine && profileOf(engine).faultIn(release, true)) ?? []);
  const remarks = [
    ...(refusal === undefined ? [] : [`; they do not tell which other members there are: ${refusal}`]),
    ...(lack === undefined ? [] : [`; ${lack}`]),
    ...(twin === undefined ? [] : [`; ${formatTwinRemark(twin)}`]),
    ...faults.map((fault) => `; ${fault}`),
  ].join('');
  const alarms = alarmsOf(members, theirs) ?? [];
  const alarm = alarms[0] && {
    reason: alarms[0].type,
    message: alarms.map(({ type, message }) => `${type}: ${message}`).join('; '),
  };
  // A majority that knows no leader does not serve, however many members answer.
  const lost = leads ? '' : ', but none knows a leader';
  const led = `${serve}${leader === undefined ? '' : `, ${leader} leads`}`;
  const degraded = (message: string) =>
    degradedBy(alarm, missing.length > 0 ? missed : undefined, unseen.length, message);
  const observations: Observation[] = [
    leads
      ? { type: 'Available', status: 'True', reason: 'QuorumServes', message: led }
      : {
          type: 'Available',
          status: 'False',
          reason: 'QuorumLost',
          message: `${serve}${lost}`,
        },
    leads && missing.length === 0
      ? {
          type: 'Ready',
          status: 'True',
          // The leader reaches a majority, although the operator cannot ask all members.
          reason: unseen.length === 0 ? 'MembersReady' : 'QuorumServes',
          message: `${serve}${why}${remarks}`,
        }
      : { type: 'Ready', status: 'False', reason: missed, message: `${serve}${lost}${why}${remarks}` },
    idle,
    degraded(why === '' ? serve : `${serve}; ${SEE_READY}`),
  ];
  return { observations, degraded: degraded(`${serve}${lost}${why}`).message };
}

function degradedBy(
  alarm: Pick<Observation, 'reason' | 'message'> | undefined,
  missed: string | undefined,
  unseen: number,
  message: string,
): Observation {
  const type = 'Degraded';
  if (alarm) return { type, status: 'True', ...alarm };
  if (missed !== undefined) return { type, status: 'True', reason: missed, message };
  return unseen > 0
    ? { type, status: 'Unknown', reason: 'MembersUnseen', message }
    : { type, status: 'False', reason: 'MembersReady', message };
}

export interface CertificateReport {
  readonly expires: string;
  readonly condition: Observation;
}

/**
 * Until when the operator's certificate is valid. The user who put it into a Secret has to renew it. Undefined if there
 * is no certificate that can be read: what is wrong with it shows when members are asked.
 */
export function certificateSaid(pem: string | Uint8Array | undefined, now: Date): CertificateReport | undefined {
  const leaf = leafOf(pem);
  if (!leaf) return undefined;
  const until = leaf.validToDate.getTime();
  const expires = timestamp(leaf.validToDate);
  const where = 'tls.crt in the Secrets of spec.external.secretNames';
  const report = (status: 'True' | 'False', reason: string, message: string): CertificateReport => ({
    expires,
    condition: { type: 'CertificatesReady', status, reason, message },
  });
  if (until <= now.getTime())
    return report('False', 'CertificateExpired', `${where} has expired at ${expires}: renew it`);
  if (endsSoon({ leaf, until }, Number.POSITIVE_INFINITY, now))
    return report('False', 'ExpiresSoon', `${where} ends at ${expires} and has not been renewed: put a new one there`);
  return report('True', 'Valid', `${where} ends at ${expires}`);
}

function leafOf(pem: string | Uint8Array | undefined) {
  try {
    return certificatesOf(decodeText(Buffer.from(pem ?? [])))[0];
  } catch {
    return undefined;
  }
}
