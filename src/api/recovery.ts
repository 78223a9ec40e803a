/** RaftRecovery: brings a cluster back that has lost the majority of its members. Runs once; its record stays. */
import * as Type from 'typebox';
import { maxClusterName } from './cluster.ts';
import { conditions } from './conditions.ts';
import type { Resource } from './meta.ts';
import { lineage } from './restore.ts';
import { choice, count, immutable, integer, listOf, memberName, nameOf, rules, text, time } from './schema.ts';

export const recoverySpec = Type.Object(
  {
    clusterName: nameOf('The RaftCluster to recover, in this namespace. It has lost the majority of its members.', {
      maxLength: maxClusterName,
      ...rules(immutable('spec.clusterName', 'create another RaftRecovery instead')),
    }),
    acknowledge: Type.Optional(
      text(
        'The value of status.acknowledge. It says that you accept the loss that the status shows, and the recovery begins. Default: nothing is changed.',
        63,
      ),
    ),
  },
  { description: 'Which cluster to recover.' },
);

const survivor = Type.Object(
  {
    member: memberName('The name of the member.'),
    index: Type.Optional(count('The index of the last log entry that the member is known to have.')),
    revision: Type.Optional(count('The revision of its data, when it last answered.')),
    hasAllUntil: Type.Optional(
      time('The member has all writes that were acknowledged before this time. Absent: unknown.'),
    ),
  },
  { description: 'A member that still has its data.' },
);

const other = Type.Object(
  {
    member: memberName('The name of the member.'),
    lastSeen: Type.Optional(time('When the member last answered.')),
    stopped: choice(
      ['Proven', 'Unproven'],
      'Whether Kubernetes has confirmed that the member ended. Unproven: it may still run, and serve clients that reach it.',
    ),
    node: Type.Optional(text('The node of its pod.', 253)),
    message: Type.Optional(text('What is known of the member.', 1024)),
  },
  { description: 'A member that does not answer.' },
);

const returned = Type.Object(
  {
    member: memberName('The name of the member.'),
    lineage: integer('The number of the lineage of these data.', { minimum: 1, maximum: 1_000_000 }),
    revision: count('The last revision of these data.'),
    lacking: Type.Optional(count('How many of its revisions the recovered cluster lacks at most.')),
  },
  { description: 'A member that came back with its old data. They stay on its volume, and are not used.' },
);

const archivedChanges = Type.Object(
  {
    storeName: nameOf('The RaftSnapshotStore with the changes.'),
    revision: count('The newest revision in the store.'),
    safeUntil: Type.Optional(time('All writes until this time are in the store.')),
  },
  {
    description:
      'The archived changes of the cluster, if they may have writes that the survivors lack. A RaftRestore of that revision brings them back.',
  },
);

const replacement = Type.Object(
  {
    step: choice(
      ['Choosing', 'Applying', 'Renewing', 'Opening'],
      'The current step. Choosing: the members say where their logs end. Applying: the chosen member starts alone, and applies its whole log. Renewing: its data get new IDs and a higher revision. Opening: clients are let in again.',
    ),
    since: time('The time when this step began.'),
    failure: Type.Optional(text('Why the recovery cannot succeed. It then only brings the members to rest.', 4096)),
    attempts: Type.Optional(count('How often a chosen member did not start in time.')),
    lineage: Type.Optional(lineage),
    before: Type.Object(
      {
        lineage: integer('The number of the lineage.', { minimum: 1, maximum: 1_000_000 }),
        revision: count('The last revision of these data, as far as it is known.'),
        hash: Type.Optional(text('The hash of the data at that revision. The new data must have it, too.', 128)),
      },
      { description: 'The data that the cluster had before.' },
    ),
  },
  { description: 'The progress of a recovery that has begun.' },
);

export const recoveryStatus = Type.Object(
  {
    observedGeneration: Type.Optional(count('The metadata.generation that this status describes.')),
    conditions,
    startTime: Type.Optional(time('The time when the recovery began to change the cluster.')),
    completionTime: Type.Optional(time('The time when the recovery ended, whether it succeeded or not.')),
    state: Type.Optional(
      choice(
        [
          'Looking',
          'NeedsAcknowledgement',
          'Choosing',
          'Applying',
          'Renewing',
          'Opening',
          'Growing',
          'Complete',
          'NotNeeded',
          'Rejected',
          'Failed',
        ],
        'The current step, or the result. Looking: nothing can be done yet, and the condition Complete says why. NeedsAcknowledgement: copy status.acknowledge to spec.acknowledge. Growing: the cluster takes writes, and the other members join it again. NotNeeded: the cluster has a majority.',
      ),
    ),
    best: Type.Optional(text('The member whose data the cluster goes on with.', 253)),
    endedKeys: Type.Optional(count('The number of keys that were deleted, because the recovery ended their leases.')),
    mayLose: Type.Optional(text('How much may be lost at most: the writes of the last seconds before the loss.', 63)),
    acknowledge: Type.Optional(
      text('The value for spec.acknowledge. It changes whenever the facts do that it stands for.', 63),
    ),
    lostAt: Type.Optional(time('Until when writes may have been acknowledged. Absent: unknown.')),
    survivors: Type.Optional(
      listOf(survivor, { description: 'The members that still have their data.', maxItems: 32, keys: ['member'] }),
    ),
    others: Type.Optional(
      listOf(other, { description: 'The members that do not answer.', maxItems: 32, keys: ['member'] }),
    ),
    archivedChanges: Type.Optional(archivedChanges),
    returned: Type.Optional(
      listOf(returned, {
        description: 'The members that came back with their old data.',
        maxItems: 32,
        keys: ['member'],
      }),
    ),
    replacement: Type.Optional(replacement),
  },
  { description: 'What each member has, what may be lost, and the progress of the recovery.' },
);

type RaftRecoverySpec = Type.Static<typeof recoverySpec>;
export type RaftRecoveryStatus = Type.Static<typeof recoveryStatus>;
export type RecoveryState = NonNullable<RaftRecoveryStatus['state']>;
export type RecoveryStep = NonNullable<RaftRecoveryStatus['replacement']>;
export type ChangesInStore = Type.Static<typeof archivedChanges>;
export type Survivor = Type.Static<typeof survivor>;
export type OtherMember = Type.Static<typeof other>;
export type ReturnedMember = Type.Static<typeof returned>;
export type RaftRecovery = Resource<'RaftRecovery', RaftRecoverySpec, RaftRecoveryStatus>;
