/** How objects change minute by minute, and exactly which alerts must fire. */
import type { ExternalCluster, RaftClusterStatus } from '../../../../src/api/cluster.ts';
import { raftCompactionPolicy, withDefaults } from '../../../../src/api/kinds.ts';
import type { RaftSnapshotPolicy } from '../../../../src/api/policy.ts';
import { EngineError } from '../../../../src/base/engine-error.ts';
import type { KubeObject, Live } from '../../../../src/kube/objects.ts';
import { externalStatus } from '../../../../src/operator/clusters/external/external-status.ts';
import { recordHealth } from '../../../../src/operator/health/health.ts';
import { type Answers, seenIn } from '../../../../src/operator/resources/external-members/external-members.ts';
import { differing, replaced } from '../../clusters/comparison/verdicts.ts';
import { marked } from '../../resources/backups.ts';
import { clusterOf, condition, formedStatus, meta, policyOf, snapshotOf, storeOf } from '../../resources/objects.ts';

export interface State {
  readonly objects: readonly Live<KubeObject>[];
  /** The pod of the operator. Without it Prometheus has no target. */
  readonly pod?: string | undefined;
  /** The members' answer. */
  readonly answer?: object;
  /** The number of failing reconciles per minute, for each controller. */
  readonly errors?: number;
  /** What the pod that archives changes reports in a minute. Absent: it does not answer. */
  readonly risk?: (minute: number) => Report;
  /** The series that the members serve themselves in a minute. */
  readonly ofMembers?: (minute: number) => Record<string, number>;
}

export interface Report {
  readonly seconds: number;
  readonly everySeconds?: number;
}

export interface Story {
  /** Each state by the minute in which it begins. */
  readonly states: Readonly<Record<number, State>>;
  readonly fires: Readonly<Record<number, readonly string[]>>;
}

/** Prometheus' tests begin in 1970. */
const at = (minute: number) => `${new Date(minute * 60_000).toISOString().slice(0, 19)}Z`;

function cluster(status: Partial<RaftClusterStatus> = {}, down: readonly number[] = [], spec: object = {}) {
  const quorum = down.length < 2;
  return clusterOf('c', spec, {
    ...formedStatus,
    leader: 'c-0',
    certificatesExpire: at(60 * 24 * 60),
    conditions: [
      condition('Available', quorum ? 'True' : 'False', 'R'),
      condition('Ready', down.length === 0 ? 'True' : 'False', 'R'),
      condition('CertificatesReady', 'True', 'Valid'),
    ],
    members: [0, 1, 2].map((ordinal) => ({ name: `c-${ordinal}`, ready: !down.includes(ordinal) })),
    ...status,
  });
}

/** With the health that the operator would record. */
function judged(one: ReturnType<typeof cluster>) {
  return { ...one, status: recordHealth(one, one.status!, { runs: [], policies: [] }, 0).status };
}
const backedUp = { lastSnapshot: { name: 'n', time: at(0) } };

/** While a RaftRestore replaces its data. */
const keptOut = cluster(
  {
    conditions: [
      ...['Available', 'Ready'].map((type) => condition(type, 'False', 'Restoring')),
      condition('CertificatesReady', 'True', 'Valid'),
    ],
  },
  [0, 1, 2],
);

const endpoints = [0, 1, 2].map((n) => `http://theirs-${n}:2379`);

/** An external etcd with three members, of which these answer. */
function theirs(...up: readonly number[]): Live<KubeObject> {
  const members = endpoints.map((url, n) => ({ id: `${n}`, name: `theirs-${n}`, clientUrls: [url], isLearner: false }));
  const leaderId = up.length > 1 ? `${up[0]}` : undefined;
  const said = { clusterId: 'c1', term: 2, index: 9, revision: 5, version: '3.5.37', members, leaderId, alarms: [] };
  const answers = endpoints.map((url, n) => [
    url,
    up.includes(n)
      ? { failures: 0, at: 1, value: { ...said, memberId: `${n}`, errors: [] } }
      : { failures: 9, at: 1, error: new EngineError('ENGINE_UNAVAILABLE', `${url}: no process listens there`) },
  ]);
  const cluster = {
    apiVersion: 'raftsman.dev/v1alpha1',
    kind: 'RaftCluster',
    metadata: meta('theirs'),
    spec: { external: { engine: 'Etcd', endpoints } },
    status: { clusterId: 'c1', formed: true, size: 3 },
  } as unknown as Live<ExternalCluster>;
  const seen = seenIn({ endpoints, before: 'c1' }, new Map(answers as never) as Answers);
  const { status } = externalStatus({ cluster, seen, snapshots: [], policies: [], holderEnded: false }, new Date(0));
  return { ...cluster, status } as Live<KubeObject>;
}

const inForce = [condition('Ready', 'True', 'Scheduled')];
const policy = (lastGood: number, consecutiveFailures = 0, more: Partial<RaftSnapshotPolicy['status']> = {}) =>
  policyOf({}, { conditions: inForce, lastSuccessfulTime: at(lastGood), consecutiveFailures, ...more });

const provenPolicy = policyOf(
  { verification: { mode: 'Checksum' } },
  { conditions: inForce, lastSuccessfulTime: at(100_000), verification: { lastTime: at(5) } },
);

function droppedPolicy(byRestore: boolean) {
  const keyDrops = [{ snapshotName: 'a', time: at(0), keysBefore: 500, keysAfter: 0, revision: 7, byRestore }];
  return policyOf({}, { conditions: inForce, lastSuccessfulTime: at(100_000), keyDrops });
}

function archiveOf(name: string, minute: number, verified: 'True' | 'False') {
  const conditions = [condition('Complete', 'True', 'Succeeded'), condition('Verified', verified, 'R')];
  const labels = { 'raftsman.dev/policy': 'p' };
  return snapshotOf(name, {}, { conditions, completionTime: at(minute), key: `default/c/${name}.snap` }, { labels });
}

function compactionPolicy(consecutiveFailures: number, ready: 'True' | 'False' = 'True') {
  return withDefaults(raftCompactionPolicy, {
    apiVersion: 'raftsman.dev/v1alpha1',
    kind: 'RaftCompactionPolicy',
    metadata: meta('tidy', { creationTimestamp: at(0) }),
    spec: { clusterName: 'c', schedule: '*/10 * * * *', keepRevisions: 1000 },
    status: { conditions: [condition('Ready', ready, 'R')], consecutiveFailures },
  }) as Live<KubeObject>;
}

const archiving = (spec: object, archived = condition('ChangesArchived', 'True', 'Archiving')) =>
  policyOf(
    { changes: {}, ...spec },
    { ...policy(100_000).status, conditions: [...inForce, { ...archived, lastTransitionTime: at(0) }] },
  );

const pod = 'raftsman-a';
const well: State = { pod, objects: [cluster(), storeOf(), policy(100_000), compactionPolicy(0)] };
const but = (...objects: readonly Live<KubeObject>[]): State => ({ pod, objects });
const nearQuotaPolicy = {
  ...compactionPolicy(0),
  spec: { clusterName: 'c', keepSeconds: 60, schedule: '@daily', nearQuota: {} },
};
const suspendedCompaction = { ...nearQuotaPolicy, spec: { ...nearQuotaPolicy.spec, suspend: true } };
const onNodes = (...nodes: string[]) =>
  but(cluster({ members: nodes.map((node, at) => ({ name: `c-${at}`, ready: true, node })) }));
function syncsOf(member: string, quick: number, slow: number, raftcluster = 'c') {
  const [name, labels] = [
    'etcd_disk_wal_fsync_duration_seconds',
    `namespace="default",raftcluster="${raftcluster}",member="${member}"`,
  ];
  const buckets = Object.entries({ 0.008: quick, 0.064: quick, 0.128: quick + slow, '+Inf': quick + slow });
  return Object.fromEntries([
    ...buckets.map(([le, count]) => [`${name}_bucket{${labels},le="${le}"}`, count]),
    [`${name}_count{${labels}}`, quick + slow],
  ]);
}
const away: State = { objects: [] };
const etcdOf = (...up: readonly number[]): State => ({
  ...but(theirs(...up)),
  answer: { sizeBytes: 20, sizeInUseBytes: 10, quotaBytes: 100 },
});

/** The states in turn, a new one every minute. */
function inTurns(states: readonly State[], from: number, until: number): Record<number, State> {
  return Object.fromEntries(
    Array.from({ length: until - from }, (_, index) => [from + index, states[index % states.length]!]),
  );
}

export const stories: Readonly<Record<string, Story>> = {
  'nothing fires while all is well, the operator is updated and members are replaced one by one': {
    states: {
      0: well,
      20: away,
      23: { ...well, pod: 'raftsman-b' },
      30: but(cluster({}, [2])),
      32: well,
      33: but(cluster({}, [1])),
      35: well,
      36: but(cluster({ leader: 'c-1' }, [0])),
      38: well,
    },
    fires: { 10: [], 22: [], 31: [], 37: [], 90: [] },
  },
  'a cluster without any backup is reported after an hour, and so is a setting without effect': {
    states: {
      0: but(judged(cluster())),
      70: but(judged(cluster(backedUp))),
      80: but(judged(cluster(backedUp, [], { engine: { etcd: { users: { enabled: true } } } }))),
    },
    fires: { 59: [], 61: ['RaftClusterNeedsYou'], 79: [], 141: ['RaftClusterNeedsYou'] },
  },
  'a cluster of one member is down for a moment during an update, without an alert': {
    states: { 0: well, 10: but(cluster({}, [0, 1, 2])), 12: well },
    fires: { 11: [], 14: [] },
  },
  'a slow disk is named, but not a quick one, an idle one or that of another etcd': {
    states: {
      0: {
        ...well,
        ofMembers: (minute) => ({
          ...syncsOf('c-0', 1000 * minute, minute),
          ...syncsOf('c-1', 1000 * minute, 50 * minute),
          ...syncsOf('c-2', 0, minute),
          ...syncsOf('other', 0, 1000 * minute, ''),
        }),
      },
    },
    fires: { 10: [], 20: ['RaftMemberSyncsSlow c-1'] },
  },
  'certificates that are refused again and again are reported, but not probes or a single refusal': {
    states: {
      0: {
        ...well,
        ofMembers: (minute) => {
          const labels = '{namespace="default",raftcluster="c",member="c-0"}';
          const refused = Math.min(minute, 1) + Math.max(0, Math.min(minute, 60) - 30);
          return {
            [`raftsman_client_refused_total${labels}`]: 100 * minute,
            [`raftsman_client_certificates_refused_total${labels}`]: refused,
          };
        },
      },
    },
    fires: { 17: [], 30: [], 47: ['RaftClientCertificatesRefused'], 80: [] },
  },
  'a majority on one node is reported until a member has moved': {
    states: { 0: onNodes('a', 'a', 'b'), 130: onNodes('a', 'c', 'b') },
    fires: { 110: [], 125: ['RaftMajorityOnOneNode'], 140: [] },
  },
  'a lost quorum is reported within minutes, missing members after a quarter of an hour': {
    states: { 0: well, 5: but(cluster({}, [1, 2])) },
    fires: {
      6: [],
      9: ['RaftClusterQuorumLost'],
      21: ['RaftClusterQuorumLost', 'RaftMemberDown c-1', 'RaftMemberDown c-2'],
      36: ['RaftClusterNotReady', 'RaftClusterQuorumLost', 'RaftMemberDown c-1', 'RaftMemberDown c-2'],
    },
  },
  'a restore replaces the data of a cluster: an alert fires only if clients are kept out for minutes': {
    states: { 0: well, 5: but(keptOut), 7: well, 30: but(keptOut), 40: well },
    fires: { 6: [], 9: [], 29: [], 34: ['RaftClusterQuorumLost'], 50: [] },
  },
  'members of an external etcd: one is down, then most, then all': {
    states: { 0: etcdOf(0, 1, 2), 5: etcdOf(0, 1), 50: etcdOf(0), 60: etcdOf() },
    fires: {
      4: [],
      21: ['RaftMemberDown theirs-2'],
      54: ['RaftClusterNotReady', 'RaftClusterQuorumLost', 'RaftMemberDown theirs-2'],
      80: ['RaftClusterNotReady', 'RaftClusterQuorumLost'],
    },
  },
  'an alert stays active while the operator restarts under another name': {
    states: {
      0: but(cluster({}, [1, 2])),
      10: away,
      12: { ...but(cluster({}, [1, 2])), pod: 'raftsman-b' },
    },
    fires: { 9: ['RaftClusterQuorumLost'], 11: ['RaftClusterQuorumLost'], 14: ['RaftClusterQuorumLost'] },
  },
  'snapshots that fail: reported after two failures, then that one run is missing, then that three are': {
    states: {
      0: but(policy(0)),
      10: but(policy(0, 1)),
      20: but(policy(0, 2)),
      30: but(policy(0, 3)),
      110: but(policy(109, 0)),
    },
    fires: {
      19: [],
      26: ['RaftSnapshotsFail'],
      87: ['RaftSnapshotOverdue', 'RaftSnapshotsFail'],
      107: ['RaftSnapshotOverdue', 'RaftSnapshotsFail', 'RaftSnapshotsMissing'],
      117: [],
    },
  },
  'good snapshots that cannot be copied': {
    states: { 0: but(policy(0, 0, { conditions: [condition('Copied', 'False', 'CopiesFail')] })) },
    fires: { 29: [], 32: ['RaftCopiesFail'] },
  },
  'a quiet cluster has nothing at risk, until its pod stops answering': {
    states: {
      0: { ...but(archiving({})), risk: () => ({ seconds: 4 }) },
      60: but(archiving({})),
      80: { ...but(archiving({})), risk: () => ({ seconds: 4 }) },
    },
    fires: { 59: [], 64: [], 65: ['RaftChangesAtRisk'], 79: ['RaftChangesAtRisk'], 86: [] },
  },
  'a store that is away for three minutes raises nothing, and one that stays away does': {
    states: {
      0: { ...but(archiving({})), risk: (minute) => ({ seconds: 10 + minute * 60 }) },
      4: { ...but(archiving({})), risk: () => ({ seconds: 60 }) },
      20: { ...but(archiving({})), risk: (minute) => ({ seconds: 61 + (minute - 20) * 60 }) },
    },
    fires: { 6: [], 19: [], 24: [], 25: ['RaftChangesAtRisk'] },
  },
  'changes that are written every ten minutes may be at risk for twenty': {
    states: {
      0: {
        ...but(archiving({ changes: { everySeconds: 600 } })),
        risk: (minute) => ({ seconds: ((minute % 20) + 1) * 60, everySeconds: 600 }),
      },
      60: but(archiving({ changes: { everySeconds: 600 } })),
    },
    fires: { 19: [], 59: [], 64: [], 66: ['RaftChangesAtRisk'] },
  },
  'changes for which no pod ever started are at risk, but not while the policy is suspended': {
    states: {
      0: but(archiving({}, condition('ChangesArchived', 'False', 'JobRefused'))),
      10: but(
        archiving({ suspend: true }, { ...condition('ChangesArchived', 'False', 'Suspended'), status: 'Unknown' }),
      ),
    },
    fires: { 6: [], 8: ['RaftChangesAtRisk'], 20: [] },
  },
  'a suspended policy, and one whose cluster hibernates, have no missing run': {
    states: {
      0: but(policyOf({ suspend: true }, policy(0, 5).status)),
      100: but(
        cluster({}, [0, 1, 2], { replicas: 0 }),
        policy(0, 5, { conditions: [condition('Ready', 'True', 'ClusterHibernated')] }),
      ),
    },
    fires: { 99: [], 200: [] },
  },
  'a store that cannot be used, and a policy that begins no snapshot': {
    states: { 0: but(storeOf('s', false), compactionPolicy(0, 'False')) },
    fires: { 14: [], 16: ['RaftStoreNotReady'], 31: ['RaftPolicyNotReady', 'RaftStoreNotReady'] },
  },
  'a proof that finds an archive damaged, and no good proof for hours after': {
    states: {
      0: but(provenPolicy, archiveOf('a', 5, 'True')),
      10: but(provenPolicy, archiveOf('a', 5, 'True'), archiveOf('b', 10, 'False')),
    },
    fires: {
      9: [],
      12: ['RaftArchiveDamaged'],
      360: ['RaftArchiveDamaged'],
      390: ['RaftArchiveDamaged', 'RaftProofOverdue'],
    },
  },
  'an archive that its store has lost, until its record is deleted': {
    states: {
      0: but(archiveOf('a', 0, 'True')),
      10: but(marked(archiveOf('a', 0, 'True'), 'Missing'), marked(archiveOf('b', 5, 'True'), 'Cold')),
      30: but(marked(archiveOf('b', 5, 'True'), 'Cold')),
    },
    fires: { 9: [], 16: ['RaftArchiveMissing'], 29: ['RaftArchiveMissing'], 40: [] },
  },
  'keys that a restore removes, and then keys that vanish, until that is accepted': {
    states: { 0: but(droppedPolicy(true)), 10: but(droppedPolicy(false)), 20: well },
    fires: { 9: [], 12: ['RaftKeysDropped'], 32: [] },
  },
  'a member whose data differ, until it is replaced': {
    states: { 0: well, 10: but(cluster(differing(['c-1']))), 20: but(cluster(replaced(differing(['c-1']), 'c-1'))) },
    fires: { 9: [], 13: ['RaftMemberDataDiffer c-1'], 32: [] },
  },
  'compactions that fail': {
    states: { 0: but(compactionPolicy(1)), 10: but(compactionPolicy(2)) },
    fires: { 9: [], 16: ['RaftCompactionsFail'] },
  },
  'data near their quota, then the alarm': {
    states: {
      0: { ...well, answer: { sizeInUseBytes: 85, quotaBytes: 100 } },
      20: but(cluster({ alarms: [{ type: 'NoSpace', member: 'c-1', message: '' }] })),
    },
    fires: { 14: [], 16: ['RaftDatabaseNearQuota'], 27: ['RaftClusterAlarm c-1'] },
  },
  'data that grow towards their quota, and the default compaction': {
    states: { 0: but(cluster({ fullTime: at(180) })) },
    fires: { 23: [] },
  },
  'data that grow towards their quota, if nothing compacts them there': {
    states: { 0: but(cluster({ fullTime: at(6 * 60 + 10) }), suspendedCompaction), 30: but(cluster()) },
    fires: { 19: [], 23: ['RaftDatabaseFillingUp'], 48: [] },
  },
  'data that grow towards their quota, with a policy that compacts them there': {
    states: { 0: but(cluster({ fullTime: at(180) }), nearQuotaPolicy) },
    fires: { 23: [] },
  },
  'certificates that are not renewed': {
    states: {
      0: but(
        cluster({
          certificatesExpire: at(25 * 60),
          conditions: [condition('CertificatesReady', 'False', 'ExpiresSoon')],
        }),
      ),
    },
    fires: {
      29: [],
      31: ['RaftCertificatesNotReady'],
      66: ['RaftCertificateExpires', 'RaftCertificatesNotReady'],
    },
  },
  'a policy with a field of a newer version': {
    states: { 0: but(policyOf({ decades: 1 }, policy(100_000).status)) },
    fires: { 59: [], 62: ['RaftSpecNotKnown'] },
  },
  'leaders that change often': {
    states: {
      0: well,
      ...inTurns([but(cluster({ leader: 'c-1' })), but(cluster({ leader: 'c-0' }))], 5, 15),
    },
    fires: { 5: [], 20: ['RaftLeaderChangesOften'] },
  },
  'no operator': {
    states: { 0: well, 5: away },
    fires: { 14: [], 16: ['RaftsmanOperatorDown'] },
  },
  'several operators without a leader': {
    states: { 0: { pod: 'standby', objects: [] } },
    fires: { 9: [], 11: ['RaftsmanOperatorDown'] },
  },
  'a watched namespace that is gone': {
    states: { 0: well, 5: { ...well, ofMembers: () => ({ 'raftsman_namespace_unreadable{where="shop"}': 1 }) } },
    fires: { 14: [], 16: ['RaftsmanNamespaceUnreadable'] },
  },
  'an operator that cannot do its work': {
    states: { 0: well, 10: { ...well, errors: 9 } },
    fires: { 10: [], 80: ['RaftsmanOperatorFails'] },
  },
};
