/**
 * The members that run. Raft is taken as right, since test/stress/sim proves it: a majority that can talk has a leader,
 * and each member that the leader reaches has its whole log.
 */

import type { VolumeReport } from '../../../../src/base/lineage.ts';
import { quorumOf } from '../../../../src/engines/engine.ts';
import type { Ground } from '../ground.ts';
import type { Process } from '../kubernetes/kubelets.ts';
import type { Machine } from '../kubernetes/machine.ts';
import { flagIn } from '../kubernetes/pod-spec.ts';
import { SECOND } from '../time.ts';
import type { Write } from './history.ts';
import type { MemberData } from './member-data.ts';
import {
  type Change,
  changingMember,
  changingUsers,
  compacting,
  endingLease,
  hasStarted,
  takesWrites,
  votersOf,
  writing,
} from './state.ts';

export interface Running {
  readonly name: string;
  readonly ip: string;
  readonly machine: Machine;
  readonly data: MemberData;
  readonly quotaBytes: number;
  readonly measureVolume?: (() => Promise<VolumeReport>) | undefined;
  /** Ends its process. */
  readonly endAsRemoved: () => void;
  /** The member that it follows, or itself. */
  leader?: Running | undefined;
  /** It has been part of a majority since its start. */
  hasServed?: boolean;
}

/** The model knows only its periodic mode, with a number of seconds below an hour. */
export const RETENTION_FLAG = 'auto-compaction-retention';
/** From the start of a process until it talks with the others. */
const CONNECT_MS = 300;
const DEFAULT_QUOTA_BYTES = 2 ** 31;

export class Members {
  /** Called whenever leaders or data may have changed. */
  readonly listeners: (() => void)[] = [];
  readonly #ground: Ground;
  readonly #running = new Map<string, Running>();
  readonly #connecting = new Set<Running>();

  constructor(ground: Ground) {
    this.#ground = ground;
  }

  all(): Running[] {
    return [...this.#running.values()];
  }

  at(ip: string): Running | undefined {
    return this.#running.get(ip);
  }

  leaders(): Running[] {
    return this.all().filter((member) => member.leader === member);
  }

  /** The members that follow this leader, and the leader. */
  groupOf(leader: Running): Running[] {
    return this.all().filter((member) => member.leader === leader);
  }

  /** What `/readyz` says. */
  isReady(ip: string): boolean {
    const { leader, data } = this.at(ip) ?? {};
    return leader !== undefined && data?.self?.isLearner === false && !data.state.isShut;
  }

  /** The member that answers at this address for peers, if a process on this machine can reach it. */
  findPeer(from: Machine, peerUrl: string): Running | undefined {
    return this.all().find(({ name, machine }) => peerUrl.includes(`//${name}.`) && from.reaches(machine));
  }

  /** Runs a member with these data. Resolves when it learns that it was removed. */
  serve(
    process: Pick<Process, 'pod' | 'ip' | 'machine' | 'args'>,
    data: MemberData,
    measureVolume?: Running['measureVolume'],
  ): Promise<void> {
    const { pod: name, ip, machine } = process;
    const quotaBytes = Number(flagIn(process, 'quota-backend-bytes') ?? DEFAULT_QUOTA_BYTES);
    const retention = flagIn(process, RETENTION_FLAG);
    return new Promise((endAsRemoved) => {
      const member = { name, ip, machine, data, quotaBytes, measureVolume, endAsRemoved };
      this.#start(member);
      if (retention !== undefined) this.#compactPeriodically(member, Number.parseInt(retention, 10) * SECOND);
    });
  }

  /** Each etcd notes its revision ten times in a period. Once a period, the leader compacts up to its oldest note. */
  #compactPeriodically(member: Running, periodMs: number): void {
    const { time } = this.#ground;
    let [notes, lastAt] = [[member.data.state.revision], time.monotonic()];
    const turn = (): void => {
      if (this.at(member.ip) !== member) return;
      const isDue = member.leader === member && time.monotonic() - lastAt >= periodMs;
      if (isDue && this.compact(member, notes[0]!)) lastAt = time.monotonic();
      notes = [...notes.slice(-10), member.data.state.revision];
      time.after(periodMs / 10, turn);
    };
    time.after(periodMs / 10, turn);
  }

  #start(member: Running): void {
    this.#running.set(member.ip, member);
    this.#connecting.add(member);
    this.#ground.time.after(CONNECT_MS, () => {
      this.#connecting.delete(member);
      this.agree();
    });
  }

  stop(ip: string): void {
    if (this.#running.delete(ip)) this.agree();
  }

  commit(leader: Running, change: Change): void {
    leader.data.append(change);
    this.agree();
  }

  /** Whether that has deleted revisions. It needs no room, and ends no alarm. */
  compact(leader: Running, revision: number): boolean {
    const { isShut, compacted } = leader.data.state;
    if (isShut || revision <= compacted) return false;
    this.#replicate(leader, compacting(revision));
    return true;
  }

  /** Raises the alarm `NOSPACE` if the member has no room for this many bytes. */
  hasRoom(through: Running, bytes: number): boolean {
    const { data, quotaBytes, leader } = through;
    if (data.fileBytes + bytes <= quotaBytes) return true;
    const { memberId } = data;
    if (!data.state.withoutSpace.includes(memberId))
      this.commit(leader!, (state) => ({ ...state, withoutSpace: [...state.withoutSpace, memberId] }));
    return false;
  }

  /** Whether the client is told that the write is done. The member that took it answers from its own state. */
  write(through: Running, write: Write): boolean {
    const { data, leader } = through;
    if (!leader || !takesWrites(data.state) || !this.hasRoom(through, write.bytes)) return false;
    const { revision, users } = data.state;
    this.#replicate(leader, writing(write, users.revision));
    return data.state.revision > revision;
  }

  /** Whether the lease has ended. The leader decides that by itself, also while no client reaches it. */
  endLease(leader: Running, write: Write): boolean {
    const { revision } = leader.data.state;
    this.#replicate(leader, endingLease(write));
    return leader.data.state.revision > revision;
  }

  /** etcd changes users and roles also while the alarm keeps clients out. */
  addRole({ leader, data }: Running): boolean {
    if (!leader || (data.state.isShut && data.engine !== 'Etcd')) return false;
    this.commit(leader, changingUsers());
    return true;
  }

  moveLeader(from: Running, to: Running): void {
    for (const member of this.groupOf(from)) member.leader = to;
    to.data.append((state) => state, to.data.last.term + 1);
    this.agree();
  }

  /** Finds the leaders, and gives their logs to their followers. Call it after each change of the network. */
  agree(): void {
    const all = this.all().filter((member) => !this.#connecting.has(member));
    const led = new Set(this.leaders());
    for (const member of all) member.leader = undefined;
    const byLog = (one: Running, other: Running) =>
      other.data.last.index - one.data.last.index || Number(led.has(other)) - Number(led.has(one));
    for (const candidate of all.toSorted(byLog)) if (!candidate.leader) this.#elect(candidate, all, led.has(candidate));
    for (const member of all) {
      const knows = (other: Running) => talk(member, other) && other.data.state.removed.includes(member.data.memberId);
      if (all.some(knows)) this.#ground.time.after(100, member.endAsRemoved);
    }
    for (const listener of this.listeners) listener();
  }

  /** For entries that change neither members nor alarms. */
  #replicate(leader: Running, change: Change): void {
    leader.data.append(change);
    for (const member of this.groupOf(leader)) member.data.follow(leader.data);
  }

  #elect(candidate: Running, all: readonly Running[], hasLed: boolean): void {
    const { data } = candidate;
    const group = all.filter(
      (other) =>
        !other.leader &&
        talk(candidate, other) &&
        other.data.last.index <= data.last.index &&
        data.state.members.some(({ id }) => id === other.data.memberId) &&
        !other.data.state.removed.includes(data.memberId),
    );
    const voters = votersOf(data.state);
    const votes = voters.filter(({ id }) => group.some((other) => other.data.memberId === id));
    if (data.self?.isLearner !== false || votes.length < quorumOf(voters.length)) return;
    if (!hasLed) data.append((state) => state, data.last.term + 1);
    for (const { name, data: own } of group) {
      const isNew = data.state.members.some((listed) => listed.id === own.memberId && !hasStarted(listed));
      if (isNew) data.append(changingMember(own.memberId, { name, clientUrls: [`http://${name}:2379`] }));
    }
    for (const member of group) {
      member.leader = candidate;
      member.hasServed = true;
      member.data.follow(data);
    }
  }
}

const talk = (one: Running, other: Running): boolean =>
  one.data.clusterId === other.data.clusterId && one.machine.reaches(other.machine);
