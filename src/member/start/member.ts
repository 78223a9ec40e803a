/** One running member: puts its parts together, starts to serve, and stops them again. */

import type { Log } from '../../base/log.ts';
import { etcdError } from '../../etcd/errors.ts';
import type { EtcdServer } from '../../etcd/server.ts';
import { NodeError } from '../flags/node-error.ts';
import { type NodeOptions, requestTimeoutOf } from '../flags/node-options.ts';
import { openTokens, type TokenKind } from '../flags/token-options.ts';
import { type MemberCertificates, openCertificates } from '../peers/member-certificates.ts';
import type { MemberIdentity } from '../peers/member-ids.ts';
import { PeerTraffic } from '../peers/peer-traffic.ts';
import { PeerTransport } from '../peers/peer-transport.ts';
import { membersOf } from '../raft/configuration.ts';
import { type MemberId, RaftError } from '../raft/types.ts';
import { FirstElection } from '../run/first-election.ts';
import { type MemberDriver, memberDriverOf } from '../run/member-driver.ts';
import { Driver } from '../run/raft-driver.ts';
import { AutoCompaction } from '../serve/auto-compaction.ts';
import { CertificateTroubles } from '../serve/certificate-troubles.ts';
import { DiskSpace } from '../serve/disk-space.ts';
import { limitOwnStateHeap } from '../serve/heap-limit.ts';
import { NodeMetrics } from '../serve/member-metrics.ts';
import { Membership } from '../serve/membership.ts';
import { type HttpServer, serveHttp } from '../serve/metrics-pages.ts';
import { Quota, suggestedQuotaBytes } from '../serve/quota.ts';
import { serveClients } from '../serve/serve-clients.ts';
import { Services } from '../serve/services.ts';
import { leastIndexToServe, StartGate } from '../serve/start-gate.ts';
import type { AlarmAction } from '../state/alarms.ts';
import { readDiskSize, realDisk } from '../storage/disk.ts';
import { ValueFile } from '../storage/value-file.ts';
import { measureVolume, realMeter } from '../storage/volume-report.ts';
import { markRemoved } from './bootstrap.ts';
import { startOrderOf } from './choose-data.ts';
import { divergedMember, markDiverged } from './diverged-member.ts';
import { answerJoin, lostMember, removedMember } from './join.ts';
import { type OpenedMember, openMember } from './open-member.ts';
import { writeShutNote } from './shut-note.ts';

/**
 * How long calls may still take when the member stops. `shut`: all members stop to get other data, and clients wait for
 * that. `lasting`: a Job for changes is ending too, and reads the last writes.
 */
const callsGraceMs = { usual: 1000, shut: 100, lasting: 3000 } as const;
/** With more committed entries than this to apply, the member is not ready: other members serve clients better. */
const maxApplyLag = 5000;
const handOverEveryMs = 10_000;

export class RunningMember {
  /** Resolves when the member cannot go on after a failure. */
  readonly failed: Promise<unknown>;
  /**
   * Resolves when the others know its name and it has caught up with them for the first time: etcd calls a member
   * started then.
   */
  readonly joined: Promise<unknown>;
  readonly identity: MemberIdentity;
  readonly #options: NodeOptions;
  readonly #log: Log;
  /** Without the entries of the start, which may take hundreds of megabytes. */
  readonly #opened: Omit<OpenedMember, 'restored'>;
  readonly #started: { readonly snapshotIndex: number; readonly entries: number };
  readonly #values: ValueFile;
  readonly #certificates: MemberCertificates;
  readonly #driver: Driver;
  readonly #memberDriver: MemberDriver;
  readonly #firstElection: FirstElection;
  readonly #transport: PeerTransport;
  readonly #membership: Membership;
  readonly #quota: Quota;
  readonly #diskSpace: DiskSpace;
  readonly #services: Services;
  readonly #gate: StartGate;
  readonly #peerTraffic = new PeerTraffic();
  readonly #certificateTroubles = new CertificateTroubles();
  readonly #fail: (error: unknown) => void;
  #etcd: EtcdServer | undefined;
  #http: HttpServer | undefined;
  #promotions: NodeJS.Timeout | undefined;
  #compaction: AutoCompaction | undefined;
  readonly #published = Promise.withResolvers<void>();
  #publishing = false;
  /** From then on the others may know it by this process, even if it has got no answer. */
  #hasSentName = false;
  #publishTimer: NodeJS.Timeout | undefined;
  /** A linearizable read has succeeded since the member started. */
  #caughtUp = false;
  #stopping = false;
  /** When a leader whose disk is full may try again to hand leadership over. */
  #handOverAfter = 0;
  #removed = false;

  static async start(options: NodeOptions, log: Log): Promise<RunningMember> {
    const tokens = openTokens(options.authToken);
    const metrics = new NodeMetrics(options.metrics === 'extensive');
    const failure = Promise.withResolvers<unknown>();
    const certificates = await openCertificates(options, log);
    let member: RunningMember | undefined;
    const dataBytes = options.quotaBackendBytes < 0 ? Number.POSITIVE_INFINITY : options.quotaBackendBytes;
    const values = new ValueFile({ folder: options.dataDir, dataBytes, log, onFailure: failure.resolve });
    const opened = await openMember({
      options,
      values,
      certificates: certificates.peer,
      log,
      onDiskFailure: failure.resolve,
      onDiskWrite: (seconds, bytes) => {
        metrics.onDiskWrite(seconds, bytes);
        if (member) member.#diskSpace.onWritten(bytes);
      },
      onDiskFull: (error) => {
        if (member) member.#onDiskFull(error);
      },
    }).catch(async (error: unknown) => {
      await values.close();
      throw error;
    });
    member = new RunningMember(options, log, { ...opened, values }, certificates, tokens, failure);
    try {
      await member.#serve(metrics);
    } catch (error) {
      await member.stop();
      throw error;
    }
    return member;
  }

  private constructor(
    options: NodeOptions,
    log: Log,
    { restored, values, ...opened }: OpenedMember & { readonly values: ValueFile },
    certificates: MemberCertificates,
    tokens: TokenKind,
    failure: PromiseWithResolvers<unknown>,
  ) {
    this.#options = options;
    this.#certificates = certificates;
    this.identity = opened.identity;
    this.#log = log;
    this.#opened = opened;
    this.#started = { snapshotIndex: restored.snapshot.index, entries: restored.entries.length };
    this.failed = failure.promise;
    this.#fail = failure.resolve;
    const { clusterId, memberId, genesis } = opened.identity;
    const { wal, store, keyValues } = opened;
    this.#values = values;
    try {
      this.#driver = new Driver({
        raft: {
          id: memberId,
          electionTicks: Math.max(2, Math.round(options.electionMs / options.heartbeatMs)),
          heartbeatTicks: 1,
          random: Math.random,
          trailingLogs: options.snapshotCatchupEntries,
          leaseReads: options.leaseReads,
        },
        restored,
        wal,
        store,
        keyValues,
        log,
        tickMs: options.heartbeatMs,
        electionMs: options.electionMs,
        requestTimeoutMs: requestTimeoutOf(options.electionMs),
        snapshotCount: options.snapshotCount,
        snapshotPeriodMs: options.snapshotPeriodMs,
        warningApplyMs: options.warningApplyMs,
        onLeader: (leader) => this.#onLeader(leader),
        onApplied: () => this.#services.onApplied(),
        onConfiguration: () => this.#connect(),
        onFatal: (error) => this.#onFatal(error),
      });
    } catch (error) {
      opened.lock.release();
      if (error instanceof RaftError)
        throw new NodeError('NODE_DATA_UNUSABLE', `${options.dataDir}: ${error.message}`, 1, error);
      throw error;
    }
    this.#memberDriver = memberDriverOf(this.#driver, opened.identity, () => this.#transport.connected());
    const campaign = (): void => this.#driver.campaign();
    this.#firstElection = new FirstElection({ driver: this.#memberDriver, campaign });
    this.#transport = new PeerTransport(
      { clusterId, memberId, peerUrls: options.initialAdvertisePeerUrls, certificates: certificates.peer },
      {
        onMessage: (message) => {
          this.#peerTraffic.heard(message);
          this.#driver.receive(message);
        },
        onUp: (_, welcome) => this.#onPeer(welcome.knowsYou),
        onDown: (peer) => this.#driver.onUnreachable(peer),
        onEnded: (peer) => this.#driver.onEnded(peer),
        onSnapshot: (from, channel) => this.#driver.snapshots.receive(from, channel),
        onLeases: (channel) => this.#services.leases.answer(channel),
        knows: (id) => keyValues.directory.hasStarted(id),
        wasRemoved: (id) => keyValues.directory.wasRemoved(id),
        onRemoved: (by) => this.#onRemoved(by),
        onJoin: (request) => answerJoin(request, opened.identity, keyValues, this.#memberDriver),
      },
      log,
    );
    this.#membership = new Membership({
      driver: this.#memberDriver,
      keyValues,
      log,
      token: genesis.token,
      maxLearners: options.maxLearners,
      timeoutMs: requestTimeoutOf(options.electionMs),
      retryMs: options.heartbeatMs / 2,
    });
    const space = { keyValues, driver: this.#memberDriver, log };
    this.#quota = new Quota({
      ...space,
      bytes: options.quotaBackendBytes,
      heapBytes: limitOwnStateHeap(),
      isStuck: () => wal.isStuck,
    });
    this.#diskSpace = new DiskSpace({ ...space, wal, look: () => readDiskSize(options.dataDir) });
    this.#services = new Services({
      ...space,
      options,
      transport: this.#transport,
      requestTimeoutMs: requestTimeoutOf(options.electionMs),
      membership: this.#membership,
      quota: this.#quota,
      isDiskFull: () => this.#diskSpace.isFull,
      reportCertificates: () => this.#certificateTroubles.report(),
      measureVolume: () => measureVolume(startOrderOf(options).folders, realDisk, realMeter),
      auth: {
        token: tokens,
        bcryptCost: options.bcryptCost,
        tokenTtl: options.authTokenTtl,
        byCertificate: certificates.client?.areRequired ?? false,
      },
    });
    this.#gate = new StartGate({
      driver: this.#memberDriver,
      keyValues,
      membership: this.#membership,
      wal,
      leastIndex: leastIndexToServe(restored),
      heartbeatMs: options.heartbeatMs,
      electionMs: options.electionMs,
      requestTimeoutMs: requestTimeoutOf(options.electionMs),
    });
    this.joined = Promise.all([this.#published.promise, this.#gate.caughtUp.then(() => this.#markCaughtUp())]);
    this.#driver.snapshots.snapshotter.postponeUntil(this.#gate.caughtUp);
  }

  get clientUrls(): readonly string[] {
    return this.#etcd?.urls ?? [];
  }

  /** Ends running calls, then everything else. What was acknowledged is durable already. */
  async stop(): Promise<void> {
    if (this.#stopping) return;
    this.#stopping = true;
    this.#gate.stop();
    this.#firstElection.end();
    clearInterval(this.#promotions);
    this.#compaction?.stop();
    clearTimeout(this.#publishTimer);
    // Handing over costs clients less than an election. If this member was removed, or all members stop to get other
    // data, nothing can come any more that clients could wait for.
    const { isShut } = this.#opened.keyValues.alarms;
    if (this.#removed || isShut) this.#driver.proposals.failAll(etcdError('ETCD_STOPPED'));
    else await this.#membership.handOver();
    this.#services.stop();
    const graceMs = this.#services.watches.hasLasting ? callsGraceMs.lasting : callsGraceMs.usual;
    // No write is confirmed so late that a lasting watch could miss it.
    const lastWrites = setTimeout(() => this.#driver.proposals.failAll(etcdError('ETCD_STOPPED')), callsGraceMs.usual);
    await this.#etcd?.close(isShut ? callsGraceMs.shut : graceMs);
    clearTimeout(lastWrites);
    await this.#http?.close();
    this.#diskSpace.stop();
    this.#opened.wal.stopWaiting();
    await this.#driver.stop();
    this.#driver.proposals.failAll(etcdError('ETCD_STOPPED'));
    this.#driver.reads.failAll(etcdError('ETCD_STOPPED'));
    await this.#transport.close();
    for (const certificates of Object.values(this.#certificates)) certificates?.stop();
    const { wal, paths, keyValues, lock } = this.#opened;
    await wal.close();
    if (keyValues.alarms.isShut)
      await writeShutNote(paths, keyValues, realDisk).catch((error: unknown) =>
        this.#log.warn('could not note the users and leases, so a restore takes longer', { error }),
      );
    await this.#values.close();
    lock.release();
  }

  async #serve(metrics: NodeMetrics): Promise<void> {
    const { keyValues, isNew } = this.#opened;
    const { listenClientUrls, listenPeerUrls, listenMetricsUrls, name } = this.#options;
    const membership = this.#membership;
    const quota = this.#quota;
    const diskSpace = this.#diskSpace;
    const certificates = this.#certificates;
    const clients = { refusedConnections: 0, refusedCertificates: 0 };
    const driver = this.#driver;
    const transport = this.#transport;
    const services = this.#services;
    metrics.observe({
      driver,
      keyValues,
      transport,
      membership,
      quota,
      diskSpace,
      certificates,
      clients,
      services,
      peerTraffic: this.#peerTraffic,
    });
    this.#http = await serveHttp(listenMetricsUrls, this.#health(), metrics, () =>
      this.#driver.snapshots.snapshotter.take(),
    );
    await this.#transport.start(listenPeerUrls);
    this.#driver.start(this.#peerTraffic.through(this.#transport));
    keyValues.watchMembers(() => this.#onMembers());
    this.#onMembers();
    keyValues.watchAlarms((action) => this.#onAlarm(action));
    if (quota.bytes > suggestedQuotaBytes)
      this.#log.warn('the quota is larger than recommended', { quotaBytes: quota.bytes, suggestedQuotaBytes });
    diskSpace.start();
    this.#promotions = setInterval(() => membership.promoteReady(), this.#options.heartbeatMs);
    const { autoCompaction: settings } = this.#options;
    if (settings)
      this.#compaction = new AutoCompaction({ settings, keyValues, driver: this.#memberDriver, log: this.#log });
    this.#etcd = await serveClients({
      routes: this.#services.routes.map((route) => this.#gate.of(route)),
      listenUrls: listenClientUrls,
      certificates: certificates.client,
      counters: clients,
      troubles: this.#certificateTroubles,
      log: this.#log,
      calls: metrics.calls,
      health: this.#health(),
      metrics: metrics.registry,
      options: this.#options,
    });
    this.#log.info('member started', {
      name,
      memberId: this.identity.memberId,
      clusterId: this.identity.clusterId,
      isNew,
      ...this.#started,
      revision: keyValues.revision,
      clients: this.#etcd.urls,
    });
  }

  #markCaughtUp(): void {
    this.#caughtUp = true;
    this.#services.onCaughtUp();
    this.#log.info('ready', { revision: this.#opened.keyValues.revision });
  }

  #onLeader(leader: string | null): void {
    this.#services.onLeader();
    if (leader === null) return;
    this.#firstElection.end();
    void this.#publish();
    this.#gate.look();
  }

  /** Publishes the member's name and client URLs, unless they are known already. */
  async #publish(): Promise<void> {
    const { keyValues } = this.#opened;
    const { memberId } = this.identity;
    const { name, advertiseClientUrls: clientUrls } = this.#options;
    const known = keyValues.directory.members.get(memberId);
    const isNamed = known?.name === name && known.clientUrls.join() === clientUrls.join();
    if (isNamed) this.#published.resolve();
    if (this.#publishing || this.#stopping || isNamed) return;
    this.#publishing = this.#hasSentName = true;
    try {
      await keyValues.publish(this.#memberDriver, { memberId, name, clientUrls });
    } catch (error) {
      this.#log.warn('could not publish the client addresses yet', { error });
      if (!this.#stopping) this.#publishTimer = setTimeout(() => void this.#publish(), 1000);
      return;
    } finally {
      this.#publishing = false;
    }
    this.#published.resolve();
  }

  #onPeer(knowsUs: boolean): void {
    const { isNew, keyValues } = this.#opened;
    // A member that did not answer when this data directory was made may say now that there was an earlier one.
    if (
      knowsUs &&
      isNew &&
      !this.#hasSentName &&
      keyValues.appliedIndex === this.#started.snapshotIndex &&
      this.#driver.leader === null
    ) {
      const { name, dataDir } = this.#options;
      this.#fail(lostMember(`another member says that ${name} has taken part in this cluster`, dataDir));
      return;
    }
    this.#firstElection.begin();
  }

  /**
   * A leader with a full disk can still commit entries through the others. But it applies none itself, so its clients
   * would get no answer: another member takes over. Tried again later, because the others may have full disks too, or
   * be out of reach.
   */
  #onDiskFull(error: Error): void {
    if (this.#stopping) return;
    this.#diskSpace.onFull(error);
    if (!this.#diskSpace.isStuck || performance.now() < this.#handOverAfter) return;
    this.#handOverAfter = performance.now() + handOverEveryMs;
    void this.#membership.handOver();
  }

  #onAlarm(action: AlarmAction): void {
    const { areRaised, isShut } = this.#opened.keyValues.alarms;
    const state = isShut
      ? 'the alarm CORRUPT is active: changes of keys and leases are refused'
      : !areRaised
        ? 'no alarm is active any more: puts are accepted'
        : action.type === 'raise'
          ? 'out of space: puts are refused, deletes are not'
          : 'an alarm has ended, but another is active: puts are still refused';
    this.#log.warn(state, { ...action });
    // The next lineage may begin with what this member's disk says, and not with what others know. A failure ends the
    // member by itself.
    if (isShut) this.#opened.wal.writeCommit().catch(() => {});
  }

  /** The directory or the configuration has changed. The connections to other members depend on both. */
  #onMembers(): void {
    this.#connect();
    if (this.#opened.keyValues.directory.wasRemoved(this.identity.memberId)) this.#onRemoved(this.identity.memberId);
  }

  #connect(): void {
    const { directory } = this.#opened.keyValues;
    const peers = new Map<MemberId, readonly string[]>();
    for (const [id, { peerUrls }] of directory.members) peers.set(id, peerUrls);
    // A member that is being added may be needed to commit its own addition.
    for (const id of membersOf(this.#driver.configuration)) {
      const address = this.#driver.addresses.of(id);
      if (!peers.has(id) && !directory.wasRemoved(id) && address) peers.set(id, address);
    }
    const own = peers.get(this.identity.memberId) ?? [];
    if (own.length > 0) this.#transport.announce(own);
    peers.delete(this.identity.memberId);
    this.#transport.connect(peers);
  }

  #onFatal(error: unknown): void {
    if (!(error instanceof RaftError && error.code === 'RAFT_DIVERGED')) {
      this.#fail(error);
      return;
    }
    void markDiverged(this.#opened.paths)
      .catch((cause: unknown) => this.#log.warn('could not record that this member has diverged', { error: cause }))
      .then(() => this.#fail(divergedMember(this.#options)));
  }

  /** `by`: the member that says so, which is this one when it has applied its own removal. */
  #onRemoved(by: MemberId): void {
    if (this.#removed) return;
    this.#removed = true;
    const { memberId } = this.identity;
    this.#log.warn('removed from the cluster', { by });
    const failed = (): void => this.#fail(removedMember(memberId, this.#options.dataDir));
    markRemoved(this.#opened.paths).then(failed, (error: unknown) => {
      this.#log.warn('could not record that this member was removed', { error });
      failed();
    });
  }

  #health() {
    const { keyValues } = this.#opened;
    return {
      alarms: () => [
        ...new Set([
          ...keyValues.alarms.active.map(({ type }) => type),
          ...(this.#diskSpace.isStuck ? ['NOSPACE'] : []),
        ]),
      ],
      hasLeader: () => this.#driver.leader !== null,
      isLearner: () => this.#membership.isLearner,
      linearize: () => this.#driver.reads.linearize(),
      notReady: (): string | undefined => {
        if (this.#stopping) return 'the member stops';
        if (this.#driver.leader === null) return 'no leader is known';
        if (!this.#caughtUp) return 'the member has not caught up with the cluster yet';
        if (keyValues.alarms.isShut) return 'the alarm CORRUPT is active';
        const lag = this.#driver.commit - keyValues.appliedIndex;
        if (lag > 0 && this.#diskSpace.isStuck) return 'the disk is full, and the member does not follow the others';
        return lag > maxApplyLag ? `${lag} committed entries are not applied yet` : undefined;
      },
      notAlive: () => undefined,
    };
  }
}
