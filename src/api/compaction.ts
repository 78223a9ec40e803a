/**
 * RaftCompaction: one run that deletes old revisions and frees their space. RaftCompactionPolicy: the schedule of such
 * runs.
 */
import * as Type from 'typebox';
import { conditions } from './conditions.ts';
import type { Resource } from './meta.ts';
import { scheduleSpec, scheduleStatus } from './scheduled.ts';
import {
  choice,
  count,
  flag,
  integer,
  listOf,
  memberName,
  nameOf,
  type Rule,
  rules,
  text,
  time,
  withUnit,
} from './schema.ts';

/** What is done to a cluster. A run and the policy that makes runs share these fields. */
const work = {
  keepRevisions: Type.Optional(
    integer(
      'The number of revisions to keep. Older revisions are deleted. Cannot be combined with keepSeconds. Default: no revision is deleted.',
      {
        minimum: 0,
        maximum: Number.MAX_SAFE_INTEGER,
      },
    ),
  ),
  keepSeconds: Type.Optional(
    integer(
      'The age up to which revisions are kept, in seconds. Older revisions are deleted. If the operator does not know yet which revisions are older, it deletes none. Cannot be combined with keepRevisions. Default: no revision is deleted.',
      { minimum: 1, maximum: 31_536_000 },
    ),
  ),
  defragment: Type.Optional(
    Type.Object(
      {
        freeRatioPercent: integer('Skip members with less free space in their data file than this, in percent.', {
          minimum: 0,
          maximum: 100,
          default: 30,
        }),
        minReclaimBytes: integer(
          'Skip members that would free less than this, in bytes. Default: 67108864, which is 64 MiB.',
          {
            minimum: 0,
            maximum: Number.MAX_SAFE_INTEGER,
            default: 67_108_864,
          },
        ),
      },
      {
        description:
          'Which members to defragment, so that free space in their data files returns to the file system. Members are defragmented one at a time, the leader last. Default: none.',
      },
    ),
  ),
  disarm: flag(
    'Whether to end the alarm NoSpace, because of which writes are refused, once every member is below 90 % of its quota. For etcd without old revisions, 98 % are enough.',
    true,
  ),
};

const workRules: readonly Rule[] = [
  {
    rule: '!(has(self.keepRevisions) && has(self.keepSeconds))',
    message: 'spec must have at most one of keepRevisions and keepSeconds',
  },
  {
    rule: 'has(self.keepRevisions) || has(self.keepSeconds) || has(self.defragment)',
    message: 'spec must have keepRevisions, keepSeconds or defragment: without any of them there is nothing to do',
  },
];

const DEFAULT_PERCENT = 80;

const nearQuota = Type.Object(
  {
    percent: Type.Optional(
      integer(`The share of a member's quota at which a compaction starts, in percent. Default: ${DEFAULT_PERCENT}.`, {
        minimum: 10,
        maximum: 95,
      }),
    ),
    keepRevisions: Type.Optional(
      integer('The number of revisions that such a compaction keeps. Default: what the policy keeps.', {
        minimum: 0,
        maximum: Number.MAX_SAFE_INTEGER,
      }),
    ),
    keepSeconds: Type.Optional(
      integer(
        'The age up to which such a compaction keeps revisions, in seconds. Default: what the policy keeps, or else five minutes.',
        {
          minimum: 1,
          maximum: 31_536_000,
        },
      ),
    ),
  },
  {
    description:
      'The compaction that starts at once when a member nears its quota, or the alarm NoSpace is raised. It also defragments members of etcd. Default: {}. An external cluster gets it only if this field is set. If a cluster has several policies, one acts: first one with this field, then one that deletes old revisions, then the oldest.',
    ...rules({
      rule: '!(has(self.keepRevisions) && has(self.keepSeconds))',
      message: 'spec.nearQuota must have at most one of keepRevisions and keepSeconds',
    }),
  },
);

/** What one policy says about the compaction near the quota. */
export function fillNearQuota(spec: Partial<RaftCompactionPolicySpec>) {
  const { percent = DEFAULT_PERCENT, ...own } = spec.nearQuota ?? {};
  const { keepRevisions, keepSeconds } = deletesHistory(own) ? own : spec;
  return { percent, keepRevisions, keepSeconds };
}

export const deletesHistory = (keep: Pick<RaftCompactionSpec, 'keepRevisions' | 'keepSeconds'>): boolean =>
  keep.keepRevisions !== undefined || keep.keepSeconds !== undefined;

export const compactionSpec = Type.Object(
  {
    clusterName: nameOf('The RaftCluster to compact, in this namespace.', { maxLength: 63 }),
    ...work,
    urgentBecause: Type.Optional(
      text(
        'Why the compaction is urgent. The operator sets this near the quota. An urgent compaction does not wait for a member that is down. It waits for a backup only up to 95 % of the quota. Default: it is not urgent.',
        1024,
      ),
    ),
  },
  {
    description: 'What to compact, and which old revisions to keep. Immutable.',
    ...rules(...workRules, {
      rule: 'self == oldSelf',
      message: 'spec is immutable: create another RaftCompaction instead',
      reason: 'FieldValueForbidden',
    }),
  },
);

const member = Type.Object(
  {
    name: memberName('The name of the member.'),
    result: Type.Optional(
      choice(
        ['Defragmented', 'Skipped'],
        'The result. Skipped: the member was not defragmented, and message says why.',
      ),
    ),
    sizeBytesBefore: count('The size of its data before the run, free space included, in bytes.'),
    inUseBytesBefore: count('The part of that size that was in use, in bytes.'),
    sizeBytesAfter: Type.Optional(count('The size of its data after the run, free space included, in bytes.')),
    inUseBytesAfter: Type.Optional(count('The part of that size that is in use, in bytes.')),
    durationMilliseconds: Type.Optional(count('The duration of the defragmentation, in milliseconds.')),
    message: Type.Optional(text('Why the member was defragmented or not.', 1024)),
  },
  { description: 'The result for one member.' },
);

export const compactionStatus = Type.Object(
  {
    observedGeneration: Type.Optional(count('The metadata.generation that this status describes.')),
    conditions,
    startTime: Type.Optional(time('The time when the run began.')),
    completionTime: Type.Optional(time('The time when the run ended, whether it succeeded or not.')),
    clusterId: Type.Optional(text('The ID of the Raft cluster, in hex.', 64)),
    revision: Type.Optional(count('The newest revision when the run began.')),
    compactedRevision: Type.Optional(
      count('The oldest revision that can still be read. Empty: no revision was deleted.'),
    ),
    compactedAt: Type.Optional(time('The time when old revisions were deleted, or when none were found to delete.')),
    history: Type.Optional(text('Which revisions were deleted, and why no more.', 1024)),
    reclaimedBytes: Type.Optional(count('The space that was freed in all members together, in bytes.')),
    reclaimed: withUnit('reclaimedBytes'),
    disarmed: Type.Optional(
      flag('Whether the alarm NoSpace was ended. False: it had to stay, so members still refuse writes.'),
    ),
    members: Type.Optional(
      listOf(member, { description: 'The result for each member.', maxItems: 32, keys: ['name'] }),
    ),
  },
  { description: 'The progress and result of the run.' },
);

const sample = Type.Object(
  { time: time('The time of the observation.'), revision: count('The newest revision at that time.') },
  { description: 'The newest revision at a certain time.' },
);

export const compactionPolicySpec = Type.Object(
  {
    clusterName: nameOf('The RaftCluster to compact, in this namespace.', { maxLength: 63 }),
    ...scheduleSpec('compaction'),
    successfulHistoryLimit: integer('The number of successful RaftCompactions to keep. Older ones are deleted.', {
      minimum: 1,
      maximum: 100,
      default: 3,
    }),
    ...work,
    nearQuota: Type.Optional(nearQuota),
  },
  {
    description: 'When to compact, which old revisions to keep, and which members to defragment.',
    ...rules(...workRules),
  },
);

const triedNearQuota = Type.Object(
  {
    runs: count('The number of compactions since the cluster came near its quota.'),
    lastRunTime: time('The time when the last one was created.'),
    situation: text('A hash of the settings, members and alarm at that time.', 64),
    removable: text('A hash of what a compaction could remove at that time.', 64),
  },
  { description: 'The compactions that were tried near the quota. Absent while the cluster has room.' },
);

/** `status.nearQuota` of a RaftCluster. */
export const defaultCompactionStatus = Type.Object(
  {
    tried: Type.Optional(triedNearQuota),
    trouble: Type.Optional(
      Type.Object(
        { reason: text('The reason, in CamelCase.', 64), message: text('What is wrong, and what to do.', 1024) },
        { description: 'Why compaction does not make room.' },
      ),
    ),
  },
  { description: 'What the operator does near the quota of a cluster without a RaftCompactionPolicy.' },
);

export const compactionPolicyStatus = Type.Object(
  {
    ...scheduleStatus('compaction', 'RaftCompaction'),
    lastCompactionName: Type.Optional(text('The last RaftCompaction that was started.', 253)),
    nearQuota: Type.Optional(triedNearQuota),
    clusterId: Type.Optional(text('The ID of the Raft cluster that revisions belongs to, in hex.', 64)),
    revisions: Type.Optional(
      listOf(sample, {
        description:
          'The newest revision at certain times. The operator needs this to know which revisions are older than keepSeconds.',
        maxItems: 16,
      }),
    ),
  },
  { description: 'The last and next runs of the policy.' },
);

export type RaftCompactionSpec = Type.Static<typeof compactionSpec>;
export type RaftCompactionStatus = Type.Static<typeof compactionStatus>;
export type CompactedMember = Type.Static<typeof member>;
export type TriedNearQuota = Type.Static<typeof triedNearQuota>;
export type RevisionSample = Type.Static<typeof sample>;
export type RaftCompaction = Resource<'RaftCompaction', RaftCompactionSpec, RaftCompactionStatus>;
type RaftCompactionPolicySpec = Type.Static<typeof compactionPolicySpec>;
type RaftCompactionPolicyStatus = Type.Static<typeof compactionPolicyStatus>;
export type RaftCompactionPolicy = Resource<
  'RaftCompactionPolicy',
  RaftCompactionPolicySpec,
  RaftCompactionPolicyStatus
>;
