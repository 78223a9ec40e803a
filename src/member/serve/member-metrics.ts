/** The metrics at /metrics. They have etcd's names where etcd has one, and `raftsman_…` otherwise. */
import { Counter, Gauge, Histogram, Registry } from '@prometheus-io/client';
import { registerDefaultMetrics } from '../../base/default-metrics.ts';
import { version } from '../../base/version.ts';
import type { Calls } from '../../etcd/call-counts.ts';
import type { MemberCertificates } from '../peers/member-certificates.ts';
import type { PeerTraffic } from '../peers/peer-traffic.ts';
import type { PeerTransport } from '../peers/peer-transport.ts';
import type { Driver } from '../run/raft-driver.ts';
import type { KeyValues } from '../state/kv.ts';
import { callMetrics } from './call-metrics.ts';
import type { DiskSpace } from './disk-space.ts';
import { etcdApiVersion } from './maintenance-service.ts';
import type { Membership } from './membership.ts';
import type { Quota } from './quota.ts';
import { countersOf, gaugesOf } from './read-metrics.ts';
import type { ClientCounters } from './serve-clients.ts';
import type { Services } from './services.ts';

export interface Observed {
  readonly driver: Driver;
  readonly keyValues: KeyValues;
  readonly transport: PeerTransport;
  readonly membership: Membership;
  readonly quota: Quota;
  readonly diskSpace: DiskSpace;
  readonly certificates: MemberCertificates;
  readonly clients: ClientCounters;
  readonly services: Services;
  readonly peerTraffic: PeerTraffic;
}

export class NodeMetrics {
  readonly registry = new Registry();
  /** Is told of clients' calls, and counts them. */
  readonly calls: Calls;
  readonly #walSync: Histogram;
  readonly #walBytes: Counter;

  /** `extensive`: also measure how long clients' streams last. */
  constructor(extensive = false) {
    registerDefaultMetrics(this.registry);
    this.calls = callMetrics(this.registry, extensive);
    const registers = [this.registry];
    this.#walSync = new Histogram({
      name: 'etcd_disk_wal_fsync_duration_seconds',
      help: 'Time to write one batch to the log and make it durable.',
      buckets: Array.from({ length: 14 }, (_, i) => 0.001 * 2 ** i),
      registers,
    });
    this.#walBytes = new Counter({
      name: 'etcd_disk_wal_write_bytes_total',
      help: 'Bytes written to the log.',
      registers,
    });
    new Gauge({
      name: 'raftsman_info',
      help: 'Always 1; the version is in the label.',
      labelNames: ['version'],
      registers,
    }).set({ version }, 1);
    new Gauge({
      name: 'etcd_server_version',
      help: 'Always 1; the version of etcd whose protocol is spoken is in the label.',
      labelNames: ['server_version'],
      registers,
    }).set({ server_version: etcdApiVersion }, 1);
  }

  onDiskWrite(seconds: number, bytes: number): void {
    this.#walSync.observe(seconds);
    this.#walBytes.inc(bytes);
  }

  /** Values are read at each request for /metrics. */
  observe(observed: Observed): void {
    const { driver, keyValues, transport, membership, quota, diskSpace, certificates, clients, services } = observed;
    const registers = [this.registry];
    const counter = countersOf(this.registry);
    const gauge = gaugesOf(this.registry);
    const { counters, snapshots } = driver;
    const applying = new Histogram({
      name: 'etcd_disk_backend_commit_duration_seconds',
      help: 'Time to bring a run of committed entries into the state, which is in memory here.',
      buckets: Array.from({ length: 14 }, (_, i) => 0.001 * 2 ** i),
      registers,
    });
    serviceMetrics(this.registry, services, keyValues);
    peerMetrics(this.registry, observed.peerTraffic, transport);
    driver.timeApplying((seconds) => applying.observe(seconds));
    const isLeader = (): boolean => driver.leader !== null && driver.leader === driver.status().id;
    gauge('etcd_server_has_leader', '1 when a leader is known.', () => (driver.leader === null ? 0 : 1));
    gauge('etcd_server_is_leader', '1 when this member leads.', () => (isLeader() ? 1 : 0));
    gauge('etcd_server_is_learner', '1 when this member does not vote.', () => (membership.isLearner ? 1 : 0));
    gauge('raftsman_members', 'Members of the cluster, learners included.', () => keyValues.directory.members.size);
    gauge('raftsman_learners', 'Members that do not vote.', () => driver.configuration.learners.length);
    counter('raftsman_leader_transfers_total', 'Leaderships handed over.', () => driver.transfers.counters.done);
    counter(
      'raftsman_leader_transfers_failed_total',
      'Leaderships that were not taken over.',
      () => driver.transfers.counters.failed,
    );
    counter('etcd_server_leader_changes_seen_total', 'Leaders seen.', () => counters.leaderChanges);
    gauge('etcd_server_proposals_committed_total', 'Commit index.', () => driver.commit);
    gauge('etcd_server_proposals_applied_total', 'Applied index.', () => keyValues.appliedIndex);
    gauge('etcd_server_proposals_pending', 'Proposals under way here.', () => driver.proposals.count);
    counter('etcd_server_proposals_failed_total', 'Proposals given up here.', () => driver.proposals.failed);
    const held = 'Bytes held for the state, history included, with what lies unused since others were compacted.';
    gauge('etcd_mvcc_db_total_size_in_bytes', held, () => keyValues.heldBytes);
    gauge('etcd_mvcc_db_total_size_in_use_in_bytes', 'As above, without what lies unused.', () => keyValues.sizeBytes);
    gauge('etcd_server_quota_backend_bytes', 'Quota of the state; negative: none.', () => quota.bytes);
    new Gauge({
      name: 'etcd_debugging_server_alarms',
      help: '1 for each alarm that stands.',
      labelNames: ['server_id', 'alarm_type'],
      registers,
      collect() {
        this.reset();
        for (const { type, memberId } of keyValues.alarms.active)
          this.set({ server_id: memberId, alarm_type: type }, 1);
      },
    });
    gauge('raftsman_versions_heap_used_ratio', 'At 1, versions fill their part of the heap.', () => quota.heapShare);
    gauge('raftsman_disk_free_bytes', 'Room on the data directory’s disk.', () => diskSpace.freeBytes ?? Number.NaN);
    gauge('raftsman_disk_full', '1 while the log waits for room on the disk.', () => (diskSpace.isStuck ? 1 : 0));
    gauge('raftsman_disk_floor_bytes', 'Less room than this raises the alarm.', () => diskSpace.floorBytes);
    gauge('etcd_debugging_mvcc_keys_total', 'Keys that exist.', () => keyValues.keys);
    gauge('etcd_debugging_mvcc_current_revision', 'Revision of the state.', () => keyValues.revision);
    gauge('raftsman_raft_term', 'Current term.', () => driver.term);
    gauge('raftsman_raft_last_index', 'Last entry in the log.', () => driver.status().lastIndex);
    gauge('raftsman_raft_first_index', 'First entry in the log in memory.', () => driver.status().firstIndex);
    gauge('raftsman_raft_log_bytes', 'Entry data held in memory.', () => driver.status().logBytes);
    gauge('raftsman_snapshot_index', 'Last entry in the newest snapshot.', () => driver.status().snapshotIndex);
    counter('raftsman_snapshots_taken_total', 'Own snapshots.', () => snapshots.snapshotter.counters.taken);
    counter(
      'raftsman_snapshots_failed_total',
      'Own snapshots that failed.',
      () => snapshots.snapshotter.counters.failed,
    );
    const steps = new Histogram({
      name: 'raftsman_snapshot_duration_seconds',
      help: 'Own snapshots: the whole (take), and of it making the files, writing the state, and letting the log go (compact).',
      labelNames: ['step'],
      buckets: Array.from({ length: 14 }, (_, i) => 0.005 * 2 ** i),
      registers,
    });
    snapshots.snapshotter.onStep = (step, seconds) => steps.observe({ step }, seconds);
    gauge(
      'raftsman_snapshot_last_seconds',
      'Duration of the last own snapshot.',
      () => snapshots.snapshotter.counters.lastSeconds,
    );
    counter('raftsman_snapshots_sent_total', 'Snapshots sent to members.', () => snapshots.counters.sentSnapshots);
    counter('raftsman_snapshots_received_total', 'Snapshots received.', () => snapshots.counters.receivedSnapshots);
    counter(
      'raftsman_snapshot_streams_resumed_total',
      'Streams of snapshots, sent or received, that went on where one before broke off.',
      () => snapshots.counters.resumedSnapshots,
    );
    counter(
      'raftsman_snapshots_unavailable_total',
      'Times that a follower had to wait for a snapshot: being prepared, or another follower was being sent to.',
      () => snapshots.counters.unavailableSnapshots,
    );
    counter('raftsman_snapshot_sent_bytes_total', 'Bytes of snapshots sent.', () => snapshots.counters.sentBytes);
    counter(
      'raftsman_snapshot_received_bytes_total',
      'Bytes of snapshots received.',
      () => snapshots.counters.receivedBytes,
    );
    counter(
      'raftsman_snapshot_sends_failed_total',
      'Snapshots that did not arrive.',
      () => snapshots.counters.failedSnapshotSends,
    );
    gauge('raftsman_peers_connected', 'Members connected both ways.', () => transport.connected().length);
    counter(
      'raftsman_peer_bad_frames_total',
      'Connections closed over bytes no member sends.',
      () => transport.counters.badFrames,
    );
    counter(
      'raftsman_peer_bad_snapshots_total',
      'Snapshot streams that held what no member sends.',
      () => snapshots.counters.badStreams,
    );
    counter(
      'raftsman_peer_dropped_messages_total',
      'Messages to members out of reach.',
      () => transport.counters.droppedMessages,
    );
    counter('raftsman_peer_refused_total', 'Connections of strangers.', () => transport.counters.refusedConnections);
    counter(
      'raftsman_peer_id_conflicts_total',
      'Connections of a second process with the ID of a member.',
      () => transport.counters.idConflicts,
    );
    counter('raftsman_client_refused_total', 'Clients without what TLS asks.', () => clients.refusedConnections);
    counter(
      'raftsman_client_certificates_refused_total',
      'Connections of clients whose certificate was refused.',
      () => clients.refusedCertificates,
    );
    new Gauge({
      name: 'raftsman_certificate_expiration_timestamp_seconds',
      help: 'When the certificates in force end, in seconds since 1970: the first of the chain shown (leaf), the last of the trusted ones (authority).',
      labelNames: ['use', 'certificate'],
      registers,
      collect() {
        this.reset();
        for (const { use, certificate, at } of [certificates.client, certificates.peer].flatMap(
          (reloading) => reloading?.expiries ?? [],
        ))
          this.set({ use, certificate }, at);
      },
    });
    counter('raftsman_peer_ignored_messages_total', 'Messages that made no sense.', () => counters.ignoredMessages);
  }
}

/** Metrics of watches, leases and users. */
function serviceMetrics(registry: Registry, { leases, watches }: Services, keyValues: KeyValues): void {
  const counter = countersOf(registry);
  const gauge = gaugesOf(registry);
  const { counters } = leases;
  counter('etcd_debugging_lease_granted_total', 'Leases granted.', () => counters.granted);
  counter('etcd_debugging_lease_revoked_total', 'Leases revoked.', () => counters.revoked);
  counter('etcd_debugging_lease_renewed_total', 'Leases kept alive while this member led.', () => counters.renewed);
  counter(
    'etcd_debugging_server_lease_expired_total',
    'Leases that ended while this member led.',
    () => counters.expired,
  );
  counter('etcd_debugging_mvcc_events_total', 'Events sent to watchers.', () => watches.eventsSent);
  gauge('etcd_debugging_mvcc_watch_stream_total', 'Streams with watches.', () => watches.streams);
  gauge('etcd_debugging_mvcc_watcher_total', 'Watches.', () => watches.watchers);
  gauge('etcd_debugging_mvcc_slow_watcher_total', 'Watches that are behind.', () => watches.slowWatchers);
  gauge('etcd_debugging_mvcc_pending_events_total', 'Events on their way to watchers.', () => watches.pendingEvents);
  gauge('etcd_debugging_auth_revision', 'Revision of the users.', () => keyValues.users.revision);
}

/** Metrics of the messages between members. */
function peerMetrics(
  registry: Registry,
  traffic: PeerTraffic,
  { sentBytes, receivedBytes }: Pick<PeerTransport, 'sentBytes' | 'receivedBytes'>,
): void {
  const registers = [registry];
  const bytes = (name: string, help: string, label: 'To' | 'From', counts: ReadonlyMap<string, number>): void => {
    new Counter({
      name,
      help,
      labelNames: [label],
      registers,
      collect() {
        this.reset();
        for (const [peer, count] of counts) this.inc({ [label]: peer }, count);
      },
    });
  };
  bytes('etcd_network_peer_sent_bytes_total', 'Bytes of messages to members.', 'To', sentBytes);
  bytes('etcd_network_peer_received_bytes_total', 'Bytes of messages from members.', 'From', receivedBytes);
  new Counter({
    name: 'etcd_network_peer_sent_failures_total',
    help: 'Messages to members out of reach.',
    labelNames: ['To'],
    registers,
    collect() {
      this.reset();
      for (const [peer, { lost }] of traffic.peers) this.inc({ To: peer }, lost);
    },
  });
  const trips = new Histogram({
    name: 'etcd_network_peer_round_trip_time_seconds',
    help: 'From a heartbeat of this member, while it leads, to its answer.',
    labelNames: ['To'],
    buckets: Array.from({ length: 16 }, (_, i) => 0.0001 * 2 ** i),
    registers,
  });
  traffic.onRoundTrip = (peer, seconds) => trips.observe({ To: peer }, seconds);
}
