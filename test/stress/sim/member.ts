/**
 * One member of a simulated cluster. It consists of the product's own parts, connected as in member/start/member.ts, on
 * a simulated machine.
 */

import type { Log, Pairs } from '../../../src/base/log.ts';
import { etcdError } from '../../../src/etcd/errors.ts';
import type { NodeOptions } from '../../../src/member/flags/node-options.ts';
import type { MemberIdentity } from '../../../src/member/peers/member-ids.ts';
import type { PeerSender } from '../../../src/member/peers/peer-transport.ts';
import type { Entry, MemberId, RaftCommand } from '../../../src/member/raft/types.ts';
import type { MemberDriver } from '../../../src/member/run/member-driver.ts';
import type { Driver } from '../../../src/member/run/raft-driver.ts';
import type { Membership } from '../../../src/member/serve/membership.ts';
import type { StartGate } from '../../../src/member/serve/start-gate.ts';
import type { OpenedData } from '../../../src/member/start/bootstrap.ts';
import type { KeyValues } from '../../../src/member/state/kv.ts';
import type { DataPaths } from '../../../src/member/storage/data-dir.ts';
import { MemoryDisk } from '../../member/storage/memory-disk.ts';
import { Life } from './clock.ts';
import { CoreLog } from './core-log.ts';
import { DurableLog } from './durable.ts';
import { askEarly } from './early-calls.ts';
import { Violation } from './violation.ts';
import type { World } from './world.ts';

const root = '/data';
/** As in member/start/member.ts, which also derives it from the election timeout. */
const requestTimeoutOf = (electionMs: number): number => 500 + 2 * electionMs;
const publishAgainMs = 300;
const fullPauseMs = 200;
/** Wall clocks can be wrong by an hour, and by a different time after a restart. */
const skewMs = 3_600_000;
const handOverEveryMs = 1000;
const promoteEveryMs = 200;

/** The log before anything was read from the disk. */
const emptyLog = {
  snapshot: { index: 0, term: 0, configurationIndex: 0 },
  entries: [],
} as unknown as OpenedData['restored'];

/** The parts of a running process. */
export interface Running {
  readonly wal: OpenedData['wal'];
  readonly driver: Driver;
  readonly keyValues: KeyValues;
  readonly membership: Membership;
  readonly gate: StartGate;
  readonly memberDriver: MemberDriver;
  readonly identity: MemberIdentity;
}

export class Member {
  readonly name: string;
  readonly url: string;
  readonly options: NodeOptions;
  /** Undefined until a new member has been told its ID. */
  id: MemberId | undefined;
  disk: MemoryDisk;
  readonly durable: DurableLog;
  log = new CoreLog(emptyLog);
  life: Life | undefined;
  running: Running | undefined;
  /** The member was removed, and its machine is no longer used. */
  isGone = false;
  isStopping = false;
  /** A bit on its disk was flipped. */
  isDamaged = false;
  /** The last entry that it got within a snapshot. */
  installedIndex = 0;
  diskSlowMs = 0;
  readonly #world: World;
  readonly #place: number;
  readonly #paths: DataPaths;
  #isPublishing = false;
  #handOverAfter = 0;

  constructor(world: World, place: number, options: NodeOptions, id: MemberId | undefined) {
    this.#world = world;
    this.#place = place;
    this.name = options.name;
    this.url = options.initialAdvertisePeerUrls[0]!;
    this.options = options;
    this.id = id;
    this.#paths = world.product.dataDir.dataPaths(root);
    this.disk = new MemoryDisk({ journal: false, pause: ({ type }, when) => this.#diskPause(type, when) });
    this.durable = new DurableLog({
      onVote: (term, vote) => world.guard(() => world.invariants.voted(this.id, term, vote)),
      onMark: (mark) => world.guard(() => world.invariants.marked(this.name, mark)),
    });
  }

  get driver(): Driver {
    return this.running!.driver;
  }

  /** Starts a process. */
  start(): void {
    if (this.life || this.isGone) return;
    const { clock, chance, climate } = this.#world;
    const skew = (2 * chance.next() - 1) * skewMs;
    const life = new Life(this.#place, 1 + (2 * chance.next() - 1) * climate.drift, skew);
    this.life = life;
    clock.after(0, life, () => {
      this.#boot(life).catch((error: unknown) => this.#world.stopped(this, error));
    });
  }

  /** Ends the process. None of its pending events happens any more. */
  end(): Life | undefined {
    const { life } = this;
    if (life) life.ended = true;
    this.life = undefined;
    this.running = undefined;
    this.isStopping = false;
    this.#isPublishing = false;
    return life;
  }

  /** Stops in order, as member/start/member.ts does. */
  async stop(): Promise<void> {
    this.isStopping = true;
    const { wal, driver, membership, gate } = this.running!;
    gate.stop();
    await membership.handOver();
    wal.stopWaiting();
    await driver.stop();
    driver.proposals.failAll(etcdError('ETCD_STOPPED'));
    driver.reads.failAll(etcdError('ETCD_STOPPED'));
    await wal.close();
  }

  async #boot(life: Life): Promise<void> {
    const world = this.#world;
    const { product, climate } = world;
    const disk = this.durable.watch(this.disk);
    await disk.makeFolder(root);
    await disk.syncFolder('/');
    const log = this.#log();
    const open = {
      options: { ...this.options, snapshotCatchupEntries: climate.trailingLogs },
      log,
      onDiskFailure: (error: Error) => world.stopped(this, error),
      onDiskWrite: () => {},
      onDiskFull: () => this.#onDiskFull(),
      ground: {
        disk,
        segmentBytes: climate.segmentBytes,
        allocationBytes: climate.allocationBytes,
        keptBytes: climate.keptBytes,
        pauseWhenFull: () => world.clock.pass(fullPauseMs),
      },
      values: new product.valueFile.ValueFile({
        ...{ disk, folder: root, dataBytes: 0, keptBytes: climate.keptBytes },
        isSlow: () => this.diskSlowMs + climate.readMs > 0,
        look: () => ({ free: 2 ** 40, total: 2 ** 40 }),
        onFailure: (error) => world.readFailed(this, error),
      }),
      process: world.nextProcess++,
    };
    const paths = this.#paths;
    await product.dataDir.settleRoot(paths, disk);
    if (!(await product.dataDir.holdsMember(paths, disk))) {
      await product.bootstrap.makeDataDir(paths, await this.#identity(), open);
    }
    await product.diverged.refuseIfDiverged(paths, open.options, disk);
    const opened = await product.bootstrap.readDataDir(paths, open);
    if (life.ended) return;
    this.id = opened.identity.memberId;
    this.log = new CoreLog(opened.restored);
    this.#run(opened, log, disk);
  }

  async #identity(): Promise<MemberIdentity> {
    if (this.options.initialClusterState === 'new') return this.#world.product.identity.identityOf(this.options);
    const identity = await this.#world.join(this);
    this.id = identity.memberId;
    return identity;
  }

  #run(opened: OpenedData, log: Log, disk: ReturnType<DurableLog['watch']>): void {
    const world = this.#world;
    const { product, climate } = world;
    const { wal, store, keyValues, restored, identity } = opened;
    const requestTimeoutMs = requestTimeoutOf(world.electionMs);
    const { electionTicks, leaseReads, trailingLogs, maxKeptEntries, maxMessageBytes, maxInflightMessages } = climate;
    const limits = { electionTicks, leaseReads, trailingLogs, maxKeptEntries, maxMessageBytes, maxInflightMessages };
    const watches = world.watching.begin(product, this.name, keyValues, () => driver.commit);
    const driver = new product.driver.Driver({
      raft: { id: identity.memberId, heartbeatTicks: 1, random: () => world.chance.next(), ...limits },
      restored,
      wal,
      store,
      keyValues,
      log,
      tickMs: climate.tickMs,
      electionMs: world.electionMs,
      requestTimeoutMs,
      snapshotCount: climate.snapshotCount,
      snapshotPeriodMs: climate.snapshotPeriodMs,
      onLeader: (leader) => {
        if (leader === null) return;
        this.#publish();
        gate.look();
      },
      onApplied: () => watches.onApplied(),
      onConfiguration: () => {},
      onFatal: (error) => {
        if ((error as NodeJS.ErrnoException).code !== 'RAFT_DIVERGED') return world.stopped(this, error);
        const end = () => world.stopped(this, product.diverged.divergedMember(this.options));
        product.diverged.markDiverged(this.#paths, disk).then(end, end);
      },
      observe: (command) => this.#observe(command),
    });
    const memberDriver = product.memberDriver.memberDriverOf(driver, identity, () => world.connected(this));
    const membership = new product.membership.Membership({
      driver: memberDriver,
      keyValues,
      log,
      token: identity.genesis.token,
      maxLearners: 2,
      timeoutMs: requestTimeoutMs,
      retryMs: climate.tickMs / 2,
    });
    const gate = new product.startGate.StartGate({
      driver: memberDriver,
      keyValues,
      membership,
      wal,
      leastIndex: product.startGate.leastIndexToServe(restored),
      heartbeatMs: climate.tickMs,
      electionMs: world.electionMs,
      requestTimeoutMs,
    });
    driver.snapshots.snapshotter.postponeUntil(gate.caughtUp);
    this.running = { gate, wal, driver, keyValues, membership, memberDriver, identity };
    askEarly(world, this.name, this.running, restored.hardState.commit);
    driver.start(this.#outgoing());
    new product.firstElection.FirstElection({ driver: memberDriver, campaign: () => driver.campaign() }).begin();
    let isRemoved = false;
    const onMembers = (): void => {
      if (isRemoved || !keyValues.directory.wasRemoved(identity.memberId)) return;
      isRemoved = true;
      const gone = (): void => world.retire(this);
      product.bootstrap.markRemoved(this.#paths, disk).then(gone, gone);
    };
    keyValues.watchMembers(onMembers);
    onMembers();
    setInterval(() => membership.promoteReady(), promoteEveryMs);
    world.started(this);
  }

  #observe(command: RaftCommand): void {
    const world = this.#world;
    // Entries may be read from the member's disk. The checks keep copies, and damage ends the member.
    const copy = ({ index, term, kind, data }: Entry): Entry => ({ index, term, kind, data });
    const seen = command.type === 'apply' ? { ...command, entries: command.entries.map(copy) } : command;
    world.guard(() => world.invariants.observe(this, seen));
    switch (command.type) {
      case 'roleChanged':
        world.clock.mark(command.term);
        if (command.role === 'leader') world.note(() => `${this.name} leads term ${command.term}`);
        break;
      case 'configurationChanged':
        world.note(
          () => `${this.name} counts ${world.describe(command.configuration)} (at ${command.configurationIndex})`,
        );
        break;
      case 'installSnapshot':
        this.installedIndex = command.meta.index;
        world.note(() => `${this.name} installs a snapshot at ${command.meta.index}`);
        break;
      case 'apply':
        world.clock.mark(command.entries.at(-1)!.index);
        world.noteApplied(this, command.entries);
        break;
    }
  }

  #outgoing(): PeerSender {
    const world = this.#world;
    const { network, product } = world;
    const from = this.id!;
    let waiting: {
      readonly to: MemberId;
      readonly type: Parameters<PeerSender['send']>[0]['type'];
      readonly frame: Buffer;
    }[] = [];
    return {
      send: (message) => {
        world.guard(() => world.invariants.sent(this, message));
        if (!world.takes(this, message.to)) return false;
        waiting.push({ to: message.to, type: message.type, frame: product.codec.encodeMessage(message) });
        return true;
      },
      flush: () => {
        const sent = waiting;
        waiting = [];
        for (const { to, type, frame } of sent) network.send(from, to, type, frame);
      },
      openSnapshotChannel: (to) => world.openChannel(this, to),
    };
  }

  /** As in member/start/member.ts. */
  #onDiskFull(): void {
    const { running } = this;
    const { now } = this.#world.clock;
    this.#world.count('disk was full');
    if (!running?.wal.isStuck || now < this.#handOverAfter) return;
    this.#handOverAfter = now + handOverEveryMs;
    void running.membership.handOver();
  }

  /** Publishes the member's name, which tells the others that it has started. */
  #publish(): void {
    const { running, name, id: memberId } = this;
    if (!running || !memberId || this.#isPublishing || running.keyValues.directory.members.get(memberId)?.name === name)
      return;
    this.#isPublishing = true;
    running.keyValues
      .publish(running.memberDriver, { memberId, name, clientUrls: [] })
      .catch(() => {
        if (this.running === running) setTimeout(() => this.#publish(), publishAgainMs);
      })
      .finally(() => {
        this.#isPublishing = false;
      });
  }

  #diskPause(type: string, when: 'before' | 'after'): Promise<void> {
    const { clock, chance, climate } = this.#world;
    if (this.diskSlowMs > 0 && when === 'before') return clock.pass(this.diskSlowMs * (0.5 + chance.next()));
    if (type === 'readLater') return clock.pass(climate.readMs / 2);
    if (type === 'list' || type === 'read' || type === 'open') return Promise.resolve();
    // A sync always takes time after its write, so that a crash can come between them.
    const isSync = type === 'sync' || type === 'syncFolder';
    if (!(isSync && when === 'before') && chance.below(4) > 0) return Promise.resolve();
    return clock.pass(climate.diskMs * (0.2 + 1.6 * chance.next()) * (isSync ? 1 : 0.1));
  }

  #log(): Log {
    const note =
      (level: string) =>
      (message: string, pairs: Pairs = {}): void =>
        this.#world.note(() => `${this.name} ${level}: ${message}${told(pairs)}`);
    const log: Log = { debug: () => {}, info: () => {}, warn: note('warns'), error: note('says'), with: () => log };
    return log;
  }

  /** If a member stops because of a defect, the run must fail. This makes the error for it. */
  violation(error: unknown): Violation {
    const why = error instanceof Error ? `${error.message}${codeOf(error)}` : String(error);
    return new Violation(`${this.name} stops: ${why}`);
  }
}

const codeOf = (error: Error): string => ('code' in error ? ` (${String(error.code)})` : `\n${error.stack}`);

function told(pairs: Pairs): string {
  const parts = Object.entries(pairs).map(([name, value]) =>
    value instanceof Error ? `${name}: ${value.message}` : `${name} ${JSON.stringify(value)}`,
  );
  return parts.length > 0 ? ` (${parts.join(', ')})` : '';
}
