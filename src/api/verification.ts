/**
 * Verification of archives: `spec.verification` of a policy, and the results in the status of policies and snapshots.
 */
import * as Type from 'typebox';
import { type Condition, findCondition } from './conditions.ts';
import { resources } from './pod.ts';
import { cronFields } from './scheduled.ts';
import { choice, count, flag, integer, listOf, nameOf, quantity, rules, text, time } from './schema.ts';

const modes = ['Checksum', 'Restore'] as const;
const MODE =
  'Checksum: a Job reads the whole archive from the store and checks it. Restore: a restore test. A cluster with one member, or one server of Vault, Nomad or Consul, is started from the archive, its data are compared, and it is deleted again.';

const expected = Type.Object(
  {
    key: Type.Optional(text('A key that must exist.', 1024)),
    prefix: Type.Optional(text('A prefix of keys that must exist. Empty: all keys.', 1024)),
    atLeast: Type.Optional(
      integer('The smallest number of keys with this prefix. Default: 1.', { minimum: 1, maximum: 1_000_000_000 }),
    ),
  },
  {
    description: 'Keys that must exist: a single key, or a number of keys with a prefix.',
    ...rules({
      rule: 'has(self.key) != has(self.prefix)',
      message: 'spec.verification.expect must each have either key or prefix',
    }),
  },
);

const { schedule } = cronFields('When the newest successful snapshot is verified', 'spec.verification', 'spec');

export const verificationSpec = Type.Object(
  {
    mode: choice(modes, `How archives are verified. ${MODE}`, { default: 'Checksum' }),
    every: Type.Optional(
      integer(
        'Verify every Nth successful snapshot, such as 7 for every seventh. Cannot be combined with schedule. Default: 1, unless schedule is set.',
        {
          minimum: 1,
          maximum: 10_000,
        },
      ),
    ),
    schedule: Type.Optional(schedule),
    priorityClassName: Type.Optional(
      nameOf(
        'The PriorityClass of the pods for verification. Default: the default PriorityClass of the Kubernetes cluster, and not that of the members.',
      ),
    ),
    resources: Type.Optional(resources),
    storage: Type.Optional(
      Type.Object(
        {
          size: Type.Optional(
            quantity(
              "The size of the volume. Default: that of the cluster's members. For an external etcd: three times the data, and at least 10Gi.",
            ),
          ),
          storageClassName: Type.Optional(
            nameOf("The StorageClass of the volume. Default: that of the cluster's members."),
          ),
        },
        {
          description:
            'The volume of the cluster that a restore test starts. It is deleted with that cluster. If its StorageClass would retain it, the test uses the disk of its node instead. It does so too if the operator cannot read the class, unless you name that here.',
        },
      ),
    ),
    timeoutMinutes: integer(
      'The timeout for a restore test, in minutes. After it, everything is cleaned up, and the verification is tried again later.',
      {
        minimum: 1,
        maximum: 1440,
        default: 60,
      },
    ),
    expect: Type.Optional(
      listOf(expected, {
        description:
          'Keys that the restored data must have in a restore test (mode Restore). They are only counted: no key or value leaves the cluster.',
        maxItems: 32,
      }),
    ),
  },
  {
    description:
      'How and when to verify archives of this policy. They are verified one at a time. With spec.changes, so are the changes that lead to them. Default: never.',
    ...rules(
      {
        rule: '!has(self.every) || !has(self.schedule)',
        message: 'spec.verification must have at most one of every and schedule',
      },
      {
        rule: "!has(self.expect) || self.mode == 'Restore'",
        message: 'spec.verification.expect needs spec.verification.mode Restore: only a running cluster can count keys',
      },
    ),
  },
);

const mode = choice(modes, `How the archive is verified. ${MODE}`);

/** The type of a snapshot's condition: whether the snapshot before it and the archived changes give its data. */
export const CHANGES_VERIFIED = 'ChangesVerified';

/** The condition of a snapshot that says that its archive, or else the changes before it, have failed verification. */
export function findFailedVerification(conditions: readonly Condition[] | undefined): Condition | undefined {
  return ['Verified', CHANGES_VERIFIED]
    .map((type) => findCondition(conditions, type))
    .find((condition) => condition?.status === 'False');
}

export const MAX_CAUSE = 2048;

const failure = Type.Object(
  {
    message: text('The cause.', MAX_CAUSE),
    since: time('The time of the first failure.'),
    time: time('The time of the last failure.'),
    needsYou: Type.Optional(flag('Whether it was more than an interruption. HEALTH then reports it.')),
  },
  { description: 'Why the last attempt had no result. It says nothing about the archive.' },
);

/** `status.verification` of a RaftSnapshot. */
export const snapshotVerification = Type.Object(
  {
    mode: Type.Optional(choice(modes, 'How the archive was last verified successfully.')),
    time: Type.Optional(time('The time when the archive was last verified successfully.')),
    restoreSeconds: Type.Optional(count('How long that verification took, if it was a restore test.')),
    running: Type.Optional(
      Type.Object(
        {
          mode,
          since: time('The time when this verification became due.'),
          tried: Type.Optional(time('The time when the last attempt began.')),
          next: Type.Optional(time('The time of the next attempt.')),
          changes: Type.Optional(
            choice(['Running', 'Done'], 'How far the verification of archived changes is. It comes first.'),
          ),
          failure: Type.Optional(failure),
        },
        { description: 'The verification that has no result yet.' },
      ),
    ),
    request: Type.Optional(text('The last value of the annotation raftsman.dev/verify that was acted on.', 253)),
  },
  { description: 'How the archive was verified since it was written.' },
);

/** `status.verification` of a RaftSnapshotPolicy. */
export const policyVerification = Type.Object(
  {
    lastTime: Type.Optional(time('The time when an archive was last verified successfully.')),
    lastScheduleTime: Type.Optional(time('The last scheduled time of spec.verification.schedule that was acted on.')),
    nextScheduleTime: Type.Optional(time('The next time of spec.verification.schedule.')),
  },
  { description: 'The last verifications of the policy.' },
);

export type Verification = Type.Static<typeof verificationSpec>;
export type VerificationMode = Verification['mode'];
export type SnapshotVerification = Type.Static<typeof snapshotVerification>;
export type PolicyVerification = Type.Static<typeof policyVerification>;
