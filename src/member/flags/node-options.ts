/**
 * A member's options, from flags, variables or a configuration file: etcd's names, defaults and rules, and a few of
 * ours.
 */

import { nearest } from '../../base/did-you-mean.ts';
import { MAX_REQUEST_BYTES } from '../../base/embedded-limits.ts';
import { type KeepAside, keepAsideIn, type Lineage, lineageFrom } from '../../base/lineage.ts';
import { features } from './etcd-flags.ts';
import { parseWords, sourcesOf, type Values } from './flag-sources.ts';
import { type FlagName, flags } from './flag-table.ts';
import { duration, listOf, oneOf, parseOrigins, switchOf, timer, whole } from './flag-values.ts';
import { wrongFlag as wrong } from './node-error.ts';
import { type TlsFiles, tlsFilesOf } from './tls-flags.ts';
import { parseTokenOptions, type TokenOptions } from './token-options.ts';
import { clientListenUrls, isSecure, parseUrls } from './urls.ts';

/** The default of `--quota-backend-bytes`, as in etcd. */
export const defaultQuotaBytes = 2 * 1024 ** 3;

interface InitialMember {
  readonly name: string;
  readonly peerUrls: readonly string[];
}

export interface NodeOptions {
  readonly name: string;
  readonly dataDir: string;
  readonly listenClientUrls: readonly string[];
  readonly advertiseClientUrls: readonly string[];
  readonly listenPeerUrls: readonly string[];
  readonly initialAdvertisePeerUrls: readonly string[];
  readonly listenMetricsUrls: readonly string[];
  readonly clientTls: TlsFiles | undefined;
  readonly peerTls: TlsFiles | undefined;
  /** `checkInitialCluster` checks it, for a member without data only. Other members do not use it. */
  readonly initialCluster: readonly InitialMember[];
  readonly initialClusterState: 'new' | 'existing';
  readonly initialClusterToken: string;
  /** Entries in the log since the last snapshot that make one due; Infinity: only the growth of the log counts. */
  readonly snapshotCount: number;
  /** Log entries kept after a snapshot, for members that are behind. */
  readonly snapshotCatchupEntries: number;
  /** Milliseconds between checks whether a snapshot is due; 0: whenever entries were applied. */
  readonly snapshotPeriodMs: number;
  readonly heartbeatMs: number;
  readonly electionMs: number;
  readonly maxLearners: number;
  /** The most bytes that the state may have, history included; negative: no quota. */
  readonly quotaBackendBytes: number;
  /**
   * Answer reads without asking a quorum, while its last answers are recent enough. This trusts the members' clocks.
   */
  readonly leaseReads: boolean;
  readonly restoreArchive: string | undefined;
  /** The revision that the archive's data are taken back to; 0: its newest one. */
  readonly restoreUntil: number;
  /** Delete the archive once the member has data. */
  readonly restoreArchiveOnce: boolean;
  readonly restoreArchiveVerified: boolean;
  /** Root's password in the archive's data from now on. Empty: root keeps its own. */
  readonly restoreRootPassword: string;
  readonly restoreEndLeases: boolean;
  /** In seconds. 0: no lease ends. */
  readonly restoreEndLeasesUpTo: number;
  /** 0: `restoredRevision` of the archive's. */
  readonly restoreRevision: number;
  /** Which history the cluster's data are of; undefined: its first. */
  readonly lineage: Lineage | undefined;
  /** Which data of earlier lineages are kept. */
  readonly keepAside: KeepAside | undefined;
  readonly logLevel: 'debug' | 'info' | 'warn' | 'error';
  readonly logFormat: 'json' | 'text';
  /** `stderr`, `stdout`, or files. */
  readonly logOutputs: readonly string[];
  /** Make a cluster of this member alone from its data directory: see force-new-cluster.ts. */
  readonly forceNewCluster: boolean;
  /** What the leader compacts automatically. */
  readonly autoCompaction: AutoCompaction | undefined;
  readonly limits: ClientLimits;
  readonly keepalive: Keepalive;
  /** Whether /v3/… is served as JSON. */
  readonly jsonGateway: boolean;
  readonly cors: readonly string[];
  readonly watchProgressMs: number;
  readonly leaseCheckpoints: boolean;
  readonly authToken: TokenOptions;
  /** In seconds. */
  readonly authTokenTtl: number;
  readonly bcryptCost: number;
  readonly metrics: 'basic' | 'extensive';
  /** Entries that take longer to apply are logged with a warning. */
  readonly warningApplyMs: number;
}

export type AutoCompaction =
  /** Keeps the history of the last `periodMs`, or the last `revisions`. */
  { readonly mode: 'periodic'; readonly periodMs: number } | { readonly mode: 'revision'; readonly revisions: number };

interface ClientLimits {
  /** In one transaction. */
  readonly operations: number;
  readonly requestBytes: number;
  /** On one connection. */
  readonly streams: number;
}

/** For connections with clients, in milliseconds. */
interface Keepalive {
  /** The shortest time between a client's pings. */
  readonly minTimeMs: number;
  /** 0: clients are never pinged. */
  readonly intervalMs: number;
  readonly timeoutMs: number;
}

export type ParsedFlags =
  | { readonly help: true }
  | {
      readonly help: false;
      readonly options: NodeOptions;
      /** About flags that have no effect: for the log. */
      readonly remarks: readonly string[];
    };

/** `file`: the values in etcd's configuration file, if there is one. */
export function parseFlags(argv: readonly string[], environment: NodeJS.ProcessEnv, file?: Values): ParsedFlags {
  if (argv.includes('--help') || argv.includes('-h')) return { help: true };
  const { read, remarks } = sourcesOf(parseWords(argv), environment, file);
  return { help: false, options: toOptions(read, file !== undefined), remarks };
}

type Read = (name: FlagName) => string | undefined;

function toOptions(read: Read, isFile: boolean): NodeOptions {
  const text = (name: FlagName): string => read(name) ?? flags[name].default;
  const name = text('name');
  if (!/^[^\s,=]+$/.test(name))
    throw wrong('name', `${JSON.stringify(name)} must be one word without comma or equals sign`);
  // This comes from a variable that is not set. The data would be in whatever folder the member is started.
  if (read('data-dir') === '') throw wrong('data-dir', `no folder given: leave out the flag to use ${name}.etcd`);
  const dataDir = read('data-dir') ?? `${name}.etcd`;
  const peerUrls = parseUrls('initial-advertise-peer-urls', text('initial-advertise-peer-urls'));
  const initialCluster = parseInitialCluster(
    read('initial-cluster') ?? peerUrls.map((url) => `${name}=${url}`).join(','),
  );
  // etcd requires it only on the command line.
  if (!isFile && read('listen-client-urls') !== undefined && read('advertise-client-urls') === undefined) {
    throw wrong('advertise-client-urls', 'required with --listen-client-urls');
  }
  const heartbeatMs = whole('heartbeat-interval', text('heartbeat-interval'), 1, 10_000);
  const electionMs = whole('election-timeout', text('election-timeout'), 1, 50_000);
  if (electionMs < 5 * heartbeatMs) {
    throw wrong('election-timeout', `${electionMs} must be at least 5 times --heartbeat-interval (${heartbeatMs})`);
  }
  const snapshotPeriodMs = snapshotPeriod(text('snapshot-period'));
  const restoreArchive = text('restore-archive');
  const urls = (name: FlagName): string[] => (text(name) === '' ? [] : parseUrls(name, text(name)));
  const listenClientUrls = everyAddressLast([
    ...new Set([
      ...clientListenUrls('listen-client-urls', text('listen-client-urls')),
      ...urls('listen-client-http-urls'),
    ]),
  ]);
  const listenPeerUrls = everyAddressLast(parseUrls('listen-peer-urls', text('listen-peer-urls')));
  const listenMetricsUrls = urls('listen-metrics-urls');
  const secret = listenMetricsUrls.find(isSecure);
  if (secret !== undefined)
    throw wrong(
      'listen-metrics-urls',
      `${secret} must begin with http://: metrics and health checks are served without TLS`,
    );
  const isOn = (name: FlagName): boolean => {
    const value = switchOf(text(name));
    if (value === undefined) throw wrong(name, `${JSON.stringify(text(name))} must be true or false`);
    return value;
  };
  const tls = (use: 'client' | 'peer', listenUrls: readonly string[]): TlsFiles | undefined =>
    tlsFilesOf({ use, read: text, isOn, listenUrls, dataDir });
  oneOf('logger', text('logger'), ['zap']);
  return {
    name,
    dataDir,
    listenClientUrls,
    advertiseClientUrls: parseUrls('advertise-client-urls', text('advertise-client-urls')),
    listenPeerUrls,
    initialAdvertisePeerUrls: peerUrls,
    listenMetricsUrls,
    clientTls: tls('client', listenClientUrls),
    peerTls: tls('peer', listenPeerUrls),
    initialCluster,
    initialClusterState: oneOf('initial-cluster-state', text('initial-cluster-state'), ['new', 'existing']),
    initialClusterToken: text('initial-cluster-token'),
    snapshotCount: snapshotCount(read('snapshot-count'), snapshotPeriodMs),
    snapshotCatchupEntries: whole('snapshot-catchup-entries', text('snapshot-catchup-entries'), 0),
    snapshotPeriodMs,
    heartbeatMs,
    electionMs,
    maxLearners: whole('max-learners', text('max-learners'), 0, 1000),
    quotaBackendBytes: quota('quota-backend-bytes', text('quota-backend-bytes')),
    leaseReads: isOn('lease-reads'),
    restoreArchive: restoreArchive === '' ? undefined : restoreArchive,
    restoreUntil: whole('restore-until', text('restore-until'), 0),
    restoreArchiveVerified: isOn('restore-archive-verified'),
    restoreArchiveOnce: isOn('restore-archive-once'),
    restoreEndLeases: isOn('restore-end-leases'),
    restoreEndLeasesUpTo: whole('restore-end-leases-up-to', text('restore-end-leases-up-to'), 0),
    restoreRevision: whole('restore-revision', text('restore-revision'), 0, 1e15),
    restoreRootPassword: text('restore-root-password'),
    lineage: text('lineage') === '' ? undefined : lineageOf(text('lineage')),
    keepAside: keepAsideIn(text('keep-aside')),
    logLevel: logLevel(text('log-level')),
    logFormat: text('log-format') === 'console' ? 'text' : oneOf('log-format', text('log-format'), ['json', 'text']),
    logOutputs: logOutputs(listOf(text('log-outputs'))),
    forceNewCluster: isOn('force-new-cluster'),
    autoCompaction: autoCompaction(text('auto-compaction-mode'), text('auto-compaction-retention')),
    limits: {
      operations: whole('max-txn-ops', text('max-txn-ops'), 1),
      requestBytes: requestBytes(text('max-request-bytes')),
      streams: whole('max-concurrent-streams', text('max-concurrent-streams'), 1, 2 ** 32 - 1),
    },
    keepalive: {
      minTimeMs: timer('grpc-keepalive-min-time', text('grpc-keepalive-min-time')),
      intervalMs: timer('grpc-keepalive-interval', text('grpc-keepalive-interval')),
      timeoutMs: timer('grpc-keepalive-timeout', text('grpc-keepalive-timeout')),
    },
    jsonGateway: isOn('enable-grpc-gateway'),
    cors: parseOrigins(text('cors')),
    watchProgressMs: timer('watch-progress-notify-interval', text('watch-progress-notify-interval')),
    leaseCheckpoints:
      featuresOn(text('feature-gates')).has('LeaseCheckpoint') || isOn('experimental-enable-lease-checkpoint'),
    authToken: parseTokenOptions(text('auth-token')),
    authTokenTtl: whole('auth-token-ttl', text('auth-token-ttl'), 0),
    bcryptCost: whole('bcrypt-cost', text('bcrypt-cost'), 4, 31),
    metrics: oneOf('metrics', text('metrics'), ['basic', 'extensive']),
    warningApplyMs: timer('warning-apply-duration', text('warning-apply-duration')),
  };
}

/**
 * Puts 0.0.0.0 last. It also takes every IPv6 address that is still free, and one with a URL of its own has to be taken
 * first.
 */
const everyAddressLast = (urls: readonly string[]): string[] => {
  const isEvery = (url: string): boolean => url.includes('//0.0.0.0:');
  return [...urls.filter((url) => !isEvery(url)), ...urls.filter(isEvery)];
};

/** Throws as `parseFlags` does. Only for a member without data, because one with data does not use this flag. */
export function checkInitialCluster({ name, initialCluster, initialAdvertisePeerUrls: peerUrls }: NodeOptions): void {
  const self = initialCluster.find((member) => member.name === name);
  if (!self) throw wrong('initial-cluster', `the name of this member, ${JSON.stringify(name)}, is missing`);
  if (self.peerUrls.join() === [...peerUrls].sort().join()) return;
  throw wrong(
    'initial-cluster',
    `has ${name} at ${self.peerUrls.join(',')}, but --initial-advertise-peer-urls is ${peerUrls.join(',')}`,
  );
}

function lineageOf(text: string): Lineage {
  const lineage = lineageFrom(text);
  if (lineage === undefined) throw wrong('lineage', `${text} is no lineage that this version understands`);
  return lineage;
}

function parseInitialCluster(text: string): InitialMember[] {
  const members = new Map<string, string[]>();
  for (const part of text.split(',')) {
    const at = part.indexOf('=');
    // The name may be empty: etcdctl prints members without one until they have started.
    if (at < 0) throw wrong('initial-cluster', `${JSON.stringify(part)} is not NAME=URL`);
    const name = part.slice(0, at).trim();
    members.set(name, [...(members.get(name) ?? []), ...parseUrls('initial-cluster', part.slice(at + 1))]);
  }
  const seen = new Map<string, string>();
  for (const [name, peerUrls] of members) {
    for (const url of peerUrls) {
      const other = seen.get(url);
      if (other !== undefined) throw wrong('initial-cluster', `both ${other} and ${name} have the URL ${url}`);
      seen.set(url, name);
    }
  }
  return [...members].map(([name, peerUrls]) => ({ name, peerUrls: peerUrls.sort() }));
}

function quota(flag: string, text: string): number {
  const value = /^-?\d+$/.test(text) ? Number(text) : Number.NaN;
  if (!Number.isSafeInteger(value)) throw wrong(flag, `${JSON.stringify(text)} is not a whole number of bytes`);
  return value === 0 ? defaultQuotaBytes : value;
}

function requestBytes(text: string): number {
  const flag = 'max-request-bytes';
  const value = whole(flag, text, 1);
  if (value <= MAX_REQUEST_BYTES) return value;
  throw wrong(
    flag,
    `${text} is more than ${MAX_REQUEST_BYTES}: heartbeats would wait for such a request, and leaders change`,
  );
}

function snapshotPeriod(text: string): number {
  const value = timer('snapshot-period', text);
  // As in hashicorp/raft, which allows no shorter interval between checks for a snapshot (HR-32).
  if (value > 0 && value < 5) throw wrong('snapshot-period', `${text} is less than 5ms`);
  // The time between two checks is up to twice as long.
  if (value > 2 ** 30) throw wrong('snapshot-period', `${text} is more than twelve days`);
  return value;
}

/** With a period, the default is etcd's. */
function snapshotCount(text: string | undefined, periodMs: number): number {
  if (text !== undefined) return whole('snapshot-count', text, 1);
  return periodMs > 0 ? 10_000 : Number.POSITIVE_INFINITY;
}

/** A bare number is hours or revisions, as with etcd. */
function autoCompaction(modeText: string, text: string): AutoCompaction | undefined {
  const mode = oneOf('auto-compaction-mode', modeText, ['periodic', 'revision']);
  const flag = 'auto-compaction-retention';
  if (mode === 'revision') {
    const revisions = whole(flag, text === '' ? '0' : text, 0);
    return revisions === 0 ? undefined : { mode, revisions };
  }
  const periodMs = /^\d*$/.test(text) ? Number(text) * 3_600_000 : duration(flag, text);
  return periodMs === 0 ? undefined : { mode, periodMs };
}

/** At these levels, etcd logs only the errors that end it. Here they count as error. */
const logLevel = (text: string): NodeOptions['logLevel'] =>
  ['dpanic', 'panic', 'fatal'].includes(text) ? 'error' : oneOf('log-level', text, ['debug', 'info', 'warn', 'error']);

function logOutputs(targets: readonly string[]): string[] {
  if (targets.length === 0) throw wrong('log-outputs', 'no target given: use stderr, stdout or a file');
  // systemd puts the standard error of a unit into its journal.
  const known = targets.map((target) => (['default', 'systemd/journal'].includes(target) ? 'stderr' : target));
  return [...new Set(known)];
}

function featuresOn(text: string): ReadonlySet<string> {
  const on = new Set<string>();
  for (const part of listOf(text)) {
    const [name = '', value = ''] = part.split('=').map((word) => word.trim());
    if (!features.includes(name)) {
      const near = nearest(name, features);
      throw wrong(
        'feature-gates',
        `${JSON.stringify(name)} is no feature${near === undefined ? '' : `: did you mean ${near}?`}`,
      );
    }
    const isOn = switchOf(value);
    if (isOn === undefined)
      throw wrong('feature-gates', `${JSON.stringify(part)} is not ${name}=true or ${name}=false`);
    if (isOn) on.add(name);
  }
  return on;
}

/** As in etcd: five seconds, and time for two elections. */
export const requestTimeoutOf = (electionMs: number): number => 5000 + 2 * electionMs;
