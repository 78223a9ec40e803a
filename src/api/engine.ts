/** `spec.engine` of a RaftCluster: the kinds of Raft system, and their settings. */
import * as Type from 'typebox';
import { choice, flag, immutable, integer, mapOf, rules, spelled, text } from './schema.ts';

const timing = <More extends Type.TProperties>(type: string, field: string, more: More) =>
  Type.Object(
    {
      ...more,
      heartbeatMilliseconds: integer('The interval between heartbeats of the leader, in milliseconds.', {
        minimum: 10,
        maximum: 10_000,
        default: 100,
      }),
      electionMilliseconds: integer(
        'The time without a heartbeat after which a member starts an election, in milliseconds. At least 5 times heartbeatMilliseconds.',
        { minimum: 50, maximum: 50_000, default: 1000 },
      ),
    },
    {
      description: `Settings for the engine ${type}. They have no effect on other engines.`,
      default: {},
      ...rules({
        rule: 'self.electionMilliseconds >= 5 * self.heartbeatMilliseconds',
        message: `spec.engine.${field}.electionMilliseconds must be at least 5 times spec.engine.${field}.heartbeatMilliseconds`,
        fieldPath: '.electionMilliseconds',
      }),
    },
  );

const users = Type.Optional(
  Type.Object(
    {
      enabled: flag(
        'Whether clients must authenticate as users. true: the operator turns authentication on and keeps it on. It creates the user root, with a password in the Secret NAME-root, and a user for itself. false: the operator turns authentication off. Users and roles stay.',
      ),
    },
    { description: 'Authentication of clients by users and roles. Default: the operator changes nothing.' },
  ),
);

const compareMembers = Type.Optional(
  flag("Whether the operator compares each member's data with a snapshot, at most once a day. Default: true."),
);

/**
 * The engines, each with its description for users. To add one, begin here: the type checker then asks for its settings
 * below, and for its entry in `engines/register.ts`.
 */
const engines = {
  Embedded: "Raftsman's own engine, which speaks etcd's v3 protocol",
  Etcd: 'upstream etcd',
} as const;

export type EngineType = keyof typeof engines;

export const engineTypes = Object.keys(engines) as readonly EngineType[];

/** Settings that only one engine has, under its name. */
const engineSettings = {
  embedded: timing('Embedded', 'embedded', { users, compareMembers }),
  etcd: timing('Etcd', 'etcd', { users }),
} satisfies Record<Uncapitalize<EngineType>, Type.TSchema>;

export const engine = Type.Object(
  {
    type: choice(
      [...engineTypes],
      ['The engine that the members run.', ...Object.entries(engines).map(([type, what]) => `${type}: ${what}.`)].join(
        ' ',
      ),
      {
        default: 'Embedded',
        ...rules(immutable('spec.engine.type', 'restore a snapshot into a new cluster to change the engine')),
      },
    ),
    version: Type.Optional(
      text(
        "The version of etcd, such as 3.6.8. Default: the newest version that the operator knows. It has no effect on the engine Embedded, whose members run the operator's release.",
        64,
      ),
    ),
    image: Type.Optional(
      Type.String({
        description:
          "The container image of the members. Default: for Embedded, the operator's own image; for Etcd, the image of the version.",
        minLength: 1,
        maxLength: 512,
        ...spelled('^[^\\s]+$', 'must be the name of an image, without spaces'),
      }),
    ),
    flags: Type.Optional(
      mapOf(text('The value of the flag, as a string.', 4096), {
        description:
          'Extra command-line flags for the members, by name without dashes, with the value as a string, such as max-request-bytes: "3145728". Etcd accepts the flags of its version, except those that the operator sets itself. Embedded accepts cipher-suites, lease-reads, log-format, log-level, max-request-bytes, max-txn-ops, peer-cert-allowed-cn, peer-cert-allowed-hostname, tls-max-version and tls-min-version.',
        maxProperties: 64,
      }),
    ),
    quotaBytes: Type.Optional(
      integer(
        'The largest size of the data with their old revisions, in bytes. Beyond it, writes are refused. Default: 2 GiB. Embedded counts the space in use. Etcd counts the size of its file, which only a defragmentation reduces. A change restarts the members once all serve. A lower quota that the data do not fit holds back all updates.',
        {
          minimum: 16_777_216,
          maximum: 1_099_511_627_776,
        },
      ),
    ),
    ...engineSettings,
  },
  {
    description: 'The engine that the members run, and its settings.',
    default: {},
    ...rules({
      // Earlier releases have stored such clusters, which must still take other changes.
      rule: "oldSelf.hasValue() || (self.type == 'Etcd' ? has(self.etcd.users) || !self.embedded.?users.?enabled.orValue(false) : has(self.embedded.users) || !self.etcd.?users.?enabled.orValue(false))",
      optionalOldSelf: true,
      message:
        'spec.engine has users only for the engine that it does not run, so clients would need no login: use spec.engine.etcd.users with type Etcd, and spec.engine.embedded.users with type Embedded',
    }),
  },
);
