/** The flags that have an effect here. */
import { tlsFlags } from './tls-flags.ts';

/** Shown by `--help`. A value of `true|false` may be left out, as in Go. */
interface Flag {
  readonly value: string;
  readonly default: string;
  readonly help: string;
}

export const flags = {
  name: { value: 'NAME', default: 'default', help: 'name of this member' },
  'data-dir': { value: 'DIR', default: '<name>.etcd', help: 'folder for all data of this member' },
  'listen-client-urls': {
    value: 'URLS',
    default: 'http://localhost:2379',
    help: 'URLs to listen on for clients (gRPC)',
  },
  'listen-client-http-urls': {
    value: 'URLS',
    default: '',
    help: 'more URLs to listen on for clients, for both HTTP and gRPC',
  },
  'advertise-client-urls': {
    value: 'URLS',
    default: 'http://localhost:2379',
    help: 'URLs at which clients reach this member',
  },
  'listen-peer-urls': {
    value: 'URLS',
    default: 'http://localhost:2380',
    help: 'URLs to listen on for the other members',
  },
  'initial-advertise-peer-urls': {
    value: 'URLS',
    default: 'http://localhost:2380',
    help: 'URLs at which the other members reach this one',
  },
  'listen-metrics-urls': {
    value: 'URLS',
    default: '',
    help: 'URLs to listen on for /health, /readyz, /livez, /metrics and /version. POST /snapshot from this machine makes the member save a snapshot',
  },
  'initial-cluster': {
    value: 'NAME=URL,…',
    default: '<name>=<initial-advertise-peer-urls>',
    help: 'all members of the new cluster, this one included',
  },
  'initial-cluster-state': {
    value: 'new|existing',
    default: 'new',
    help: 'new: create a cluster. existing: join a cluster that has formed. This member must have been added to it, and must not have started before',
  },
  'initial-cluster-token': {
    value: 'TOKEN',
    default: 'etcd-cluster',
    help: 'a token that distinguishes this cluster from others with the same members',
  },
  'snapshot-count': {
    value: 'N',
    default: '',
    help: 'log entries after which the next snapshot of this member is due: this many in the log with --snapshot-period (10000 unless given), or more than this many applied without it. Growth of the log always makes a snapshot due',
  },
  'snapshot-catchup-entries': {
    value: 'N',
    default: '5000',
    help: 'log entries to keep after a snapshot, for members that are behind',
  },
  'snapshot-period': {
    value: 'DURATION',
    default: '0s',
    help: 'interval between checks whether a snapshot is due, at random from one to two periods. 0s: after every batch of entries',
  },
  'heartbeat-interval': {
    value: 'MS',
    default: '100',
    help: 'interval between the leader’s heartbeats, in milliseconds',
  },
  'election-timeout': {
    value: 'MS',
    default: '1000',
    help: 'time without a leader before an election, in milliseconds',
  },
  ...tlsFlags,
  'max-learners': { value: 'N', default: '1', help: 'largest number of learners at the same time' },
  'quota-backend-bytes': {
    value: 'BYTES',
    default: '0',
    help: 'largest size of the data with their old revisions, in bytes. Beyond it, new data are refused. 0: 2 GiB; negative: no quota',
  },
  'force-new-cluster': {
    value: 'true|false',
    default: 'false',
    help: 'create a new cluster of this member alone from its data, after the old cluster has lost its majority. This happens only once, even if the flag stays',
  },
  'max-txn-ops': { value: 'N', default: '128', help: 'largest number of operations in a transaction' },
  'max-request-bytes': { value: 'BYTES', default: '1572864', help: 'largest size of a client’s request, in bytes' },
  'max-concurrent-streams': {
    value: 'N',
    default: '4294967295',
    help: 'largest number of streams that a client may open on one connection',
  },
  'grpc-keepalive-min-time': {
    value: 'DURATION',
    default: '5s',
    help: 'shortest interval between a client’s keepalive pings, on ports without TLS',
  },
  'grpc-keepalive-interval': {
    value: 'DURATION',
    default: '2h',
    help: 'time without data from a client before the member pings it. 0s: never',
  },
  'grpc-keepalive-timeout': {
    value: 'DURATION',
    default: '20s',
    help: 'time to wait for the answer to that ping before the connection is closed',
  },
  'enable-grpc-gateway': { value: 'true|false', default: 'true', help: 'also serve the API as JSON, below /v3/' },
  cors: {
    value: 'ORIGINS',
    default: '',
    help: 'the origins of the web pages that may send requests, such as https://ui.example, or *. Empty: none',
  },
  'watch-progress-notify-interval': {
    value: 'DURATION',
    default: '10m',
    help: 'interval between progress notifications to watchers that ask for them',
  },
  'auto-compaction-mode': {
    value: 'periodic|revision',
    default: 'periodic',
    help: 'the unit of --auto-compaction-retention: time (periodic) or revisions (revision)',
  },
  'auto-compaction-retention': {
    value: 'TIME|N',
    default: '0',
    help: 'old revisions to keep when the leader compacts automatically: a duration such as 30m, a number of hours, or a number of revisions. 0: no automatic compaction',
  },
  'auth-token': {
    value: 'TYPE',
    default: 'simple',
    help: 'type of the users’ tokens: simple, or jwt with options (jwt,pub-key=FILE,priv-key=FILE,sign-method=RS256,ttl=10m)',
  },
  'auth-token-ttl': {
    value: 'SECONDS',
    default: '300',
    help: 'lifetime of a simple token after its last use, in seconds',
  },
  'bcrypt-cost': {
    value: 'N',
    default: '10',
    help: 'cost of checking a password, from 4 to 31. A higher cost slows down guessing',
  },
  'experimental-enable-lease-checkpoint': {
    value: 'true|false',
    default: 'false',
    help: 'the same as --feature-gates=LeaseCheckpoint=true, for etcd 3.5’s flags',
  },
  'feature-gates': {
    value: 'NAME=true,…',
    default: '',
    help: 'LeaseCheckpoint: a new leader knows the remaining time of long leases. Other features of etcd are accepted and have no effect',
  },
  metrics: { value: 'basic|extensive', default: 'basic', help: 'extensive: also measure how long streams last' },
  'warning-apply-duration': {
    value: 'DURATION',
    default: '100ms',
    help: 'log a warning when applying committed entries takes longer than this',
  },
  'lease-reads': {
    value: 'true|false',
    default: 'false',
    help: 'answer reads without asking a quorum, while the quorum’s last answers are recent. This is faster, but reads can be stale if the members’ clocks run at different speeds',
  },
  'restore-archive': {
    value: 'FILE',
    default: '',
    help: 'archive with the data for a new cluster, or a file of etcdctl snapshot save. A member whose cluster began with other data does not start',
  },
  'restore-until': {
    value: 'REVISION',
    default: '0',
    help: 'take the data of that archive back to this revision. 0: its newest one',
  },
  'restore-archive-once': {
    value: 'true|false',
    default: 'false',
    help: 'delete that archive once the member has its data, for a file that was fetched only for this',
  },
  'restore-archive-verified': {
    value: 'true|false',
    default: 'false',
    help: 'check only the CRCs of that archive, for one whose SHA-256 was just checked',
  },
  'restore-end-leases': {
    value: 'true|false',
    default: 'false',
    help: 'end all leases of that archive, which deletes their keys. It must be the same for all members',
  },
  'restore-end-leases-up-to': {
    value: 'SECONDS',
    default: '0',
    help: 'end only the leases of at most so many seconds, which are mostly locks. It must be the same for all members',
  },
  'restore-revision': {
    value: 'REVISION',
    default: '0',
    help: 'begin at this revision, which must be above all that clients have seen. It must be the same for all members. 0: a single member takes it from its clock, and several refuse to start and print one',
  },
  'restore-root-password': {
    value: 'PASSWORD',
    default: '',
    help: 'give root this password in the data of that archive. It must be the same for all members. Use the variable: other processes can read flags',
  },
  lineage: {
    value: 'JSON',
    default: '',
    help: 'set by the operator when other data take the place of the cluster’s: which they are, and where this member gets them',
  },
  'keep-aside': {
    value: 'JSON',
    default: '',
    help: 'set by the operator: which of the data that others have replaced are kept. The rest is deleted at a start',
  },
  'log-level': { value: 'LEVEL', default: 'info', help: 'debug, info, warn or error' },
  'log-format': { value: 'json|text', default: 'json', help: 'format of the log' },
  'log-outputs': {
    value: 'TARGETS',
    default: 'stderr',
    help: 'where to write the log: stderr, stdout and files, separated by commas',
  },
  logger: {
    value: 'zap',
    default: 'zap',
    help: 'accepted because etcd has this flag. The log has Raftsman’s own format',
  },
  'config-file': {
    value: 'FILE',
    default: '',
    help: 'a configuration file of etcd. All other flags and all ETCD_ variables are then ignored',
  },
  version: { value: 'true|false', default: 'false', help: 'print the version and exit' },
} as const satisfies Record<string, Flag>;

export type FlagName = keyof typeof flags;

export const isFlag = (name: string): name is FlagName => Object.hasOwn(flags, name);

export const nodeUsage = (): string =>
  [
    'usage: raftsman node [--flag=value …]',
    '',
    'Runs one member of a cluster. Flags have the names and meanings that they have in etcd. Each can also be set as the environment variable',
    'RAFTSMAN_<FLAG_WITH_UNDERSCORES> or ETCD_<FLAG_WITH_UNDERSCORES>. Other flags of etcd are accepted if they have no effect here: the log says why.',
    '',
    ...Object.entries<Flag>(flags).map(
      ([name, flag]) =>
        `  --${name} ${flag.value}\n        ${flag.help}${flag.default === '' ? '' : ` (default ${flag.default})`}`,
    ),
    '',
  ].join('\n');
