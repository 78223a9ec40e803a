/**
 * Flags of etcd 3.5 to 3.7 that a member here does not need. They are known so that manifests and scripts written for
 * etcd can start it. Most are accepted, and the log says why they have no effect. A few would change what is promised:
 * those are refused.
 */
import { switchOf } from './flag-values.ts';

const words = (text: string): readonly string[] => text.trim().split(/\s+/);

/** These had the prefix `experimental-`; etcd 3.6 accepts both names. */
const wereExperimental = new Set(
  words(`
    bootstrap-defrag-threshold-megabytes compact-hash-check-time compaction-batch-limit compaction-sleep-interval
    corrupt-check-time distributed-tracing-address distributed-tracing-instance-id distributed-tracing-sampling-rate
    distributed-tracing-service-name downgrade-check-time enable-distributed-tracing memory-mlock peer-skip-client-san-verification
    snapshot-catchup-entries warning-apply-duration warning-unary-request-duration watch-progress-notify-interval`),
);

/** The current name of a flag. */
export function currentName(name: string): string {
  // Its name in etcd's configuration file.
  if (name === 'experimental-snapshot-catch-up-entries') return 'snapshot-catchup-entries';
  const rest = name.replace(/^experimental-/, '');
  return wereExperimental.has(rest) ? rest : name;
}

export interface Foreign {
  readonly answer: 'taken' | 'refused';
  /** For a refused flag, also what to do. */
  readonly why: string;
  /** Values that ask only for what is so anyway. The log does not mention them. */
  readonly silent?: readonly string[];
}

const groups: readonly (readonly [string, Foreign])[] = [
  ['max-snapshots max-wals', taken('the newest two snapshots are kept, and the log behind them')],
  [
    'backend-batch-interval backend-batch-limit backend-bbolt-freelist-type bootstrap-defrag-threshold-megabytes',
    taken('the data are not in a bbolt file'),
  ],
  ['compaction-batch-limit compaction-sleep-interval', taken('compaction always gives way to clients')],
  ['memory-mlock', taken('keys are always in memory. Turn off swap to keep them there', 'false')],
  ['initial-election-tick-advance', taken('the first election starts as soon as the members are connected', 'true')],
  ['raft-read-timeout raft-write-timeout', taken('lost connections are always detected')],
  ['socket-reuse-port socket-reuse-address', taken('a port can always be used again at once', 'false')],
  ['strict-reconfig-check', taken('changes that could cost the cluster its majority are always refused', 'true')],
  ['pre-vote', taken('members always ask before an election whether they could win it', 'true')],
  ['client-cert-file client-key-file', taken('the JSON gateway needs no certificate of its own', '')],
  ['enable-pprof', taken('there are no Go profiles', 'false')],
  [
    'corrupt-check-time compact-hash-check-time experimental-initial-corrupt-check experimental-compact-hash-check-enabled',
    taken(
      'a member checks its own files when it starts; to compare members, use etcdctl endpoint hashkv --cluster',
      'false',
      '0',
      '0s',
    ),
  ],
  [
    'experimental-enable-lease-checkpoint-persist experimental-txn-mode-write-with-shared-buffer experimental-stop-grpc-service-on-defrag',
    taken('there is nothing to choose', 'false', 'true'),
  ],
  [
    `enable-distributed-tracing distributed-tracing-address distributed-tracing-service-name distributed-tracing-instance-id
     distributed-tracing-sampling-rate`,
    taken('no traces are sent', 'false'),
  ],
  ['warning-unary-request-duration', taken('how long calls take is in the metrics')],
  ['downgrade-check-time', taken('there are no periodic checks for a downgrade')],
  ['peer-skip-client-san-verification', taken('addresses of members that connect are not compared', 'true', 'false')],
  ['log-rotation-config-json', taken('the log is not rotated')],
  ['v2-deprecation', taken('there are no data of the v2 API')],
  [
    `discovery-dial-timeout discovery-request-timeout discovery-keepalive-time discovery-keepalive-timeout
     discovery-insecure-transport discovery-insecure-skip-tls-verify discovery-cert discovery-key discovery-cacert discovery-user
     discovery-password discovery-fallback discovery-srv-name`,
    taken('members are found through --initial-cluster', '', 'exit'),
  ],
  [
    'proxy-dial-timeout proxy-failure-wait proxy-read-timeout proxy-refresh-interval proxy-write-timeout',
    taken('there is no proxy'),
  ],
  [
    `cluster-active-size cluster-remove-delay cluster-sync-interval config force max-result-buffer max-retry-attempts
     peer-heartbeat-interval peer-election-timeout retry-interval snapshot v vv test.coverprofile test.outputdir`,
    taken('etcd ignores it too'),
  ],
  [
    'wal-dir',
    refused('the log is part of the data directory: put --data-dir on the fast disk, and leave out this flag', ''),
  ],
  ['unsafe-no-fsync', refused('confirmed writes could be lost: leave it out', 'false')],
  [
    'discovery discovery-token discovery-endpoints discovery-proxy discovery-srv',
    refused('there is no discovery: name the members in --initial-cluster', ''),
  ],
  ['proxy', refused('members cannot work as a proxy: leave it out', 'off')],
  ['enable-v2', refused('the v2 API is not supported: leave it out, and use clients for the v3 API', 'false')],
  ['experimental-enable-v2v3', refused('the v2 API is not supported: leave it out', '')],
  [
    'enable-log-rotation',
    refused('the log file would grow for ever: write to stderr, and let the system rotate it', 'false'),
  ],
  [
    'client-crl-file peer-crl-file',
    refused('revoked certificates would be accepted: use a new CA, or list the allowed names', ''),
  ],
  [
    'peer-client-cert-file peer-client-key-file',
    refused(
      'a member has one certificate as server and as client: put one with serverAuth and clientAuth into --peer-cert-file',
      '',
    ),
  ],
  [
    'host-whitelist',
    refused('requests for any host would be accepted: require certificates from clients (--client-cert-auth)', '', '*'),
  ],
];

export const foreignFlags: ReadonlyMap<string, Foreign> = new Map(
  groups.flatMap(([names, answer]) => words(names).map((name) => [name, answer] as const)),
);

/** False if the value asks only for what is so anyway. */
export const asks = ({ silent = [] }: Foreign, value: string): boolean =>
  !silent.some((usual) => usual === value || (switchOf(usual) !== undefined && switchOf(usual) === switchOf(value)));

function taken(why: string, ...silent: string[]): Foreign {
  return { answer: 'taken', why, silent };
}

function refused(why: string, ...silent: string[]): Foreign {
  return { answer: 'refused', why, silent };
}

/** Features of etcd's `--feature-gates`. Those without a flag of their own here have no effect. */
export const features: readonly string[] = words(`
  AllAlpha AllBeta CompactHashCheck InitialCorruptCheck LeaseCheckpoint LeaseCheckpointPersist SetMemberLocalAddr
  StopGRPCServiceOnDefrag TxnModeWriteWithSharedBuffer FastLeaseKeepAlive PriorityRequest`);
