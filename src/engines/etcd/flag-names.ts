/** Which flags `etcd --help` lists, by minor version. */
import { nearest } from '../../base/did-you-mean.ts';
import type { Version } from '../versions.ts';
import { isBefore, minorOf, newestOf } from './releases.ts';

const words = (text: string): readonly string[] => text.trim().split(/\s+/);

/**
 * Flags of all minor versions from 3.5 to 3.7. Those that the operator sets itself are missing: they are refused
 * earlier.
 */
const always = new Set(
  words(`
    auth-token auth-token-ttl auto-compaction-mode auto-compaction-retention backend-batch-interval backend-batch-limit
    backend-bbolt-freelist-type bcrypt-cost cipher-suites client-cert-allowed-hostname client-crl-file cors enable-grpc-gateway
    enable-log-rotation enable-pprof grpc-keepalive-interval grpc-keepalive-min-time grpc-keepalive-timeout host-whitelist
    initial-election-tick-advance listen-client-http-urls log-level log-rotation-config-json max-concurrent-streams
    max-request-bytes max-snapshots max-txn-ops max-wals metrics peer-cert-allowed-cn peer-cert-allowed-hostname peer-crl-file
    pre-vote raft-read-timeout raft-write-timeout self-signed-cert-validity socket-reuse-address socket-reuse-port
    tls-max-version tls-min-version v2-deprecation`),
);

/** Flags that all of them accept and ignore. */
const ignored = new Set(
  words(`
    cluster-active-size cluster-remove-delay cluster-sync-interval config force max-result-buffer max-retry-attempts
    peer-heartbeat-interval peer-election-timeout retry-interval snapshot v vv`),
);

/** These names began with `experimental-` in 3.5; 3.6 takes both. */
const renamed = new Set(
  words(`
    bootstrap-defrag-threshold-megabytes compact-hash-check-time compaction-batch-limit compaction-sleep-interval
    corrupt-check-time distributed-tracing-address distributed-tracing-instance-id distributed-tracing-sampling-rate
    distributed-tracing-service-name downgrade-check-time enable-distributed-tracing memory-mlock warning-apply-duration
    warning-unary-request-duration watch-progress-notify-interval`),
);

/** One of them, which 3.5 does not have under any name. */
const newIn36 = 'warning-unary-request-duration';

/** Flags of 3.5 that are feature gates since 3.6, which takes both. */
const featureOf: ReadonlyMap<string, string> = new Map([
  ['experimental-compact-hash-check-enabled', 'CompactHashCheck'],
  ['experimental-initial-corrupt-check', 'InitialCorruptCheck'],
  ['experimental-enable-lease-checkpoint', 'LeaseCheckpoint'],
  ['experimental-enable-lease-checkpoint-persist', 'LeaseCheckpointPersist'],
  ['experimental-stop-grpc-service-on-defrag', 'StopGRPCServiceOnDefrag'],
  ['experimental-txn-mode-write-with-shared-buffer', 'TxnModeWriteWithSharedBuffer'],
]);

const firstWithGates = '3.6.0-alpha.0';

/** Features that never had a flag of their own, and the minor version that brought them. */
const newFeatures: ReadonlyMap<string, string> = new Map([
  ['AllAlpha', firstWithGates],
  ['AllBeta', firstWithGates],
  ['SetMemberLocalAddr', firstWithGates],
  ['FastLeaseKeepAlive', '3.7.0-alpha.0'],
  ['PriorityRequest', '3.7.0-alpha.0'],
]);

const experimental = 'experimental-';
const gates = 'feature-gates';
const v2 = new Set(['enable-v2', 'experimental-enable-v2v3']);

export type EtcdFlags = Readonly<Record<string, string>>;

export interface TranslatedFlags {
  /** The flags under the names of this version. */
  readonly flags: EtcdFlags;
  /** One sentence for each flag that this version does not have under any name. */
  readonly problems: readonly string[];
}

/** Renames flags for this version, so that a spec stays valid through updates and downgrades. */
export function flagsFor(flags: EtcdFlags, version: Version): TranslatedFlags {
  const fitted: Record<string, string> = {};
  const problems: string[] = [];
  const features: string[] = [];
  for (const [name, value] of Object.entries(flags)) {
    const target = name === gates ? gatesIn(value, version) : nameIn(name, value, version, flags[gates]);
    if (target.problem !== undefined) problems.push(`${name} ${target.problem}`);
    if (target.feature !== undefined) features.push(target.feature);
    // A flag that the spec has under this version's own name wins.
    for (const [known, its] of Object.entries(target.flags ?? {}))
      if (known === name || flags[known] === undefined) fitted[known] = its;
  }
  if (features.length > 0)
    fitted[gates] = [...features, ...(fitted[gates] === undefined ? [] : [fitted[gates]])].join(',');
  return { flags: fitted, problems };
}

interface Target {
  readonly flags?: EtcdFlags;
  readonly feature?: string;
  readonly problem?: string;
}

/** `given`: the spec's own value of `feature-gates`. */
function nameIn(name: string, value: string, version: Version, given = ''): Target {
  const same = { flags: { [name]: value } };
  const isOld = isBefore(version, firstWithGates);
  if (v2.has(name))
    return isOld
      ? same
      : {
          ...same,
          problem: 'ended with etcd 3.5: leave it out (etcdutl check v2store says whether its data are needed)',
        };
  if (isOld && name.endsWith(newIn36)) return { ...same, problem: 'came with etcd 3.6: leave it out' };
  if (renamed.has(name)) return isOld ? { flags: { [experimental + name]: value } } : same;
  const plain = name.startsWith(experimental) ? name.slice(experimental.length) : '';
  const feature = featureOf.get(name);
  if (feature !== undefined || renamed.has(plain)) {
    // 3.6 takes the old flags, but not together with a feature gate whose name contains that of the flag's feature.
    const isSaidTwice = feature !== undefined && !isOld && given.includes(feature);
    if (isBefore(version, '3.7.0-alpha.0') && !isSaidTwice) return same;
    return feature === undefined ? { flags: { [plain]: value } } : { feature: `${feature}=${value}` };
  }
  return same;
}

/**
 * One sentence for each flag and feature that etcd's own build of this version does not know. Its members would not
 * start.
 */
export function unknownIn(flags: EtcdFlags, version: Version): string[] {
  const newest = newestOf(version);
  // A later release may have flags that this table cannot know of.
  if (newest === undefined || version.compare(newest) > 0) return [];
  const isKnown = (name: string) =>
    [always, ignored, renamed, v2].some((set) => set.has(name)) ||
    name === gates ||
    featureOf.has(name) ||
    (name.startsWith(experimental) && renamed.has(name.slice(experimental.length)));
  const features = isBefore(version, firstWithGates)
    ? []
    : featuresIn(flags[gates] ?? '').map(({ feature }) => feature);
  return [
    ...Object.keys(flags)
      .filter((name) => !isKnown(name))
      .map((name) => {
        const near = nearest(name, [...always, ...renamed, gates]);
        const instead = near === undefined ? 'etcd --help lists them' : `did you mean ${near}?`;
        return `${name} is no flag of etcd ${minorOf(version)}: ${instead}`;
      }),
    ...features
      .filter((feature) => !isFeature(feature, version))
      .map((feature) => `${gates} ${unknownFeature(feature, version)}`),
  ];
}

/** `version`: 3.6 or later. */
function isFeature(name: string, version: Version): boolean {
  const first = newFeatures.get(name);
  return [...featureOf.values()].includes(name) || (first !== undefined && !isBefore(version, first));
}

const unknownFeature = (name: string, version: Version) =>
  `has ${name}, which etcd ${minorOf(version)} does not know: leave it out`;

interface Feature {
  readonly feature: string;
  readonly state?: string;
}

/** Reads the features as etcd does. */
function featuresIn(value: string): Feature[] {
  return value
    .split(',')
    .filter((each) => each !== '')
    .map((each) => {
      const [feature = '', state] = each.split(/=(.*)/s).map((part) => part.trim());
      return { feature, state };
    });
}

/** Before 3.6, each feature had a flag of its own. */
function gatesIn(value: string, version: Version): Target {
  const features = featuresIn(value);
  const wrong = features.find(({ state = '' }) => !/^(1|t|T|TRUE|true|True|0|f|F|FALSE|false|False)$/.test(state));
  if (wrong !== undefined)
    return { problem: `has "${wrong.feature}" without true or false: write it as ${wrong.feature || 'NAME'}=true` };
  if (!isBefore(version, firstWithGates)) return { flags: { [gates]: value } };
  const flags: Record<string, string> = {};
  for (const { feature, state = '' } of features) {
    const flag = [...featureOf.keys()].find((name) => featureOf.get(name) === feature);
    if (flag === undefined) return { problem: unknownFeature(feature, version) };
    flags[flag] = state;
  }
  return { flags };
}
