/**
 * Changes of the membership, and transfers of leadership, for etcd's Cluster service and MoveLeader. Changes are
 * checked as in etcd (its strict-reconfig-check is always on). Works on every member; only what needs the leader's own
 * knowledge is left to the leader.
 */

import type { Log } from '../../base/log.ts';
import { EtcdError, etcdError } from '../../etcd/errors.ts';
import type { Member } from '../../etcd/gen/rpc.ts';
import { decimalId } from '../../etcd/ids.ts';
import type { SnapshotMember } from '../../etcd/maintenance-stream.ts';
import { memberUrls } from '../flags/urls.ts';
import { memberIdOf } from '../peers/member-ids.ts';
import { isVoter, membersOf, quorumSize } from '../raft/configuration.ts';
import { compareIds } from '../raft/membership.ts';
import type { ConfigurationChange, Index, MemberId } from '../raft/types.ts';
import type { MemberDriver } from '../run/member-driver.ts';
import type { KeyValues } from '../state/kv.ts';
import type { MembershipAction } from '../state/member-directory.ts';

export interface MembershipOptions {
  readonly driver: MemberDriver;
  readonly keyValues: KeyValues;
  readonly log: Log;
  /** From the cluster's genesis: ids of new members are derived from it. */
  readonly token: string;
  readonly maxLearners: number;
  /** How long a change may wait for the one before it, and how often it tries, in milliseconds. */
  readonly timeoutMs: number;
  readonly retryMs: number;
}

interface Change {
  readonly change: ConfigurationChange;
  readonly action: MembershipAction;
}

/** A learner that was added as a voter becomes one when it is at most this many entries behind the leader. */
const promotableLag = 100;

export class Membership {
  readonly #options: MembershipOptions;
  #promoting = false;

  constructor(options: MembershipOptions) {
    this.#options = options;
  }

  /** The member serves no more than etcd's learners do: it is no voter, or does not know yet that it is one. */
  get isLearner(): boolean {
    const { driver } = this.#options;
    return !isVoter(driver.configuration(), driver.memberId);
  }

  /** In the order of ids. Those that have not started have no name. */
  list(): Member[] {
    const { driver, keyValues } = this.#options;
    const { learners } = driver.status().committedConfiguration;
    return [...keyValues.directory.members]
      .sort(([a], [b]) => compareIds(a, b))
      .map(([id, { name, peerUrls, clientUrls }]) => ({
        ID: decimalId(id),
        name,
        peerURLs: [...peerUrls],
        clientURLs: [...clientUrls],
        isLearner: learners.includes(id),
      }));
  }

  /** For the head of a snapshot stream. */
  get configuration(): { readonly members: readonly SnapshotMember[]; readonly index: number } {
    const { driver, keyValues } = this.#options;
    const { committedConfiguration, committedConfigurationIndex: index } = driver.status();
    const members = membersOf(committedConfiguration)
      .sort(compareIds)
      .map((id): SnapshotMember => {
        const address = keyValues.directory.members.get(id)?.peerUrls[0] ?? '';
        return { id, address, suffrage: isVoter(committedConfiguration, id) ? 'voter' : 'nonvoter' };
      });
    return { members, index };
  }

  /**
   * A member that is to vote is a learner first, and votes once it has caught up (thesis §4.2.1). Until then it weakens
   * no quorum, so it may be started after it was added.
   */
  async add(addresses: readonly string[], isLearner: boolean): Promise<MemberId> {
    const peerUrls = valid(addresses);
    return this.#change((basedOn) => {
      const { directory } = this.#options.keyValues;
      if (directory.sharesUrls(peerUrls)) throw etcdError('ETCD_PEER_URL_EXISTS');
      const { learners } = this.#options.driver.configuration();
      const staying = learners.filter((id) => directory.members.get(id)?.toVote !== true);
      if (isLearner && staying.length >= this.#options.maxLearners) throw etcdError('ETCD_TOO_MANY_LEARNERS');
      if (!isLearner) this.#expectStarted(this.#votingMembers, 1);
      this.#expectQuorumWithAnother();
      const id = memberIdOf(peerUrls, this.#options.token, basedOn);
      return {
        change: { type: 'single', member: id, suffrage: 'learner' },
        action: { type: 'add', id, peerUrls, toVote: !isLearner },
      };
    });
  }

  async remove(id: MemberId): Promise<void> {
    await this.#change(() => {
      this.#expectMember(id);
      if (this.#voters.includes(id)) this.#expectQuorumWithout(id);
      return { change: { type: 'single', member: id, suffrage: 'none' }, action: { type: 'remove', id } };
    });
  }

  async promote(id: MemberId): Promise<void> {
    await this.#change(() => {
      this.#expectMember(id);
      if (this.#voters.includes(id)) throw etcdError('ETCD_MEMBER_NOT_LEARNER');
      const others = this.#voters;
      if (this.#started(others) + 1 < quorumSize(others.length + 1)) throw etcdError('ETCD_NOT_ENOUGH_STARTED');
      return { change: { type: 'single', member: id, suffrage: 'voter' }, action: { type: 'promote', id } };
    });
  }

  async update(memberId: MemberId, addresses: readonly string[]): Promise<void> {
    const { keyValues, driver } = this.#options;
    await keyValues.move(driver, { memberId, peerUrls: valid(addresses) });
  }

  async moveLeader(to: MemberId): Promise<void> {
    const { driver } = this.#options;
    if (driver.leaderId() !== driver.memberId) throw etcdError('ETCD_NOT_LEADER');
    if (!this.#voters.includes(to)) throw etcdError('ETCD_BAD_LEADER_TRANSFEREE');
    const failure = await driver.transferLeadership(to);
    switch (failure) {
      case null:
        return;
      case 'notLeader':
        throw etcdError('ETCD_NOT_LEADER');
      case 'notVoter':
        throw etcdError('ETCD_BAD_LEADER_TRANSFEREE');
      case 'busy':
        throw etcdError('ETCD_TRANSFER_BUSY');
      case 'timedOut':
      case 'deposed':
        throw etcdError('ETCD_TRANSFER_TIMEOUT');
    }
  }

  /**
   * Before this member stops: hands leadership to the voter that is furthest along. Resolves within an election
   * timeout, whether that worked or not.
   */
  async handOver(): Promise<void> {
    const { driver } = this.#options;
    if (driver.leaderId() !== driver.memberId) return;
    const [successor] = driver
      .status()
      .progress.filter(({ member }) => this.#voters.includes(member) && this.#isConnected(member))
      .sort((a, b) => b.match - a.match);
    if (successor) await driver.transferLeadership(successor.member);
  }

  /** On a leader, from time to time: promotes a member that was added to vote and has caught up. */
  promoteReady(): void {
    const { driver, keyValues, log } = this.#options;
    const { learners } = driver.configuration();
    if (this.#promoting || learners.length === 0 || driver.leaderId() !== driver.memberId) return;
    const { progress } = driver.status();
    const leading = driver.commitIndex();
    const ready = progress.find(
      ({ member, state, match, recentlyActive }) =>
        learners.includes(member) &&
        keyValues.directory.members.get(member)?.toVote === true &&
        keyValues.directory.hasStarted(member) &&
        state === 'replicate' &&
        recentlyActive &&
        leading - match <= promotableLag,
    );
    if (!ready) return;
    this.#promoting = true;
    this.promote(ready.member)
      .then(
        () => log.info('promoted a member that has caught up', { member: ready.member }),
        (error: unknown) => log.debug('could not promote a member yet', { member: ready.member, error }),
      )
      .finally(() => {
        this.#promoting = false;
      });
  }

  get #voters(): readonly MemberId[] {
    return this.#options.driver.configuration().voters;
  }

  /** Voters, and learners that only wait to become voters. */
  get #votingMembers(): readonly MemberId[] {
    const { driver, keyValues } = this.#options;
    const { learners } = driver.configuration();
    return [...this.#voters, ...learners.filter((id) => keyValues.directory.members.get(id)?.toVote)];
  }

  #started(members: readonly MemberId[]): number {
    return members.filter((id) => this.#options.keyValues.directory.hasStarted(id)).length;
  }

  #isConnected(id: MemberId): boolean {
    const { driver } = this.#options;
    return id === driver.memberId || driver.connected().includes(id);
  }

  #expectMember(id: MemberId): void {
    if (!this.#options.keyValues.directory.members.has(id)) throw etcdError('ETCD_MEMBER_NOT_FOUND');
  }

  /** As in etcd: a quorum of the future members must have started. A single member may always be joined by a second. */
  #expectStarted(members: readonly MemberId[], added: number): void {
    const started = this.#started(members);
    if (started === 1 && members.length === 1) return;
    if (started < quorumSize(members.length + added)) throw etcdError('ETCD_NOT_ENOUGH_STARTED');
  }

  /**
   * As in etcd: the new member counts as down, and the others must still be a quorum. A single member may always be
   * joined.
   */
  #expectQuorumWithAnother(): void {
    const voters = this.#voters;
    if (voters.length === 1) return;
    if (voters.filter((id) => this.#isConnected(id)).length < quorumSize(voters.length + 1))
      throw etcdError('ETCD_UNHEALTHY');
  }

  #expectQuorumWithout(id: MemberId): void {
    const rest = this.#voters.filter((voter) => voter !== id);
    if (this.#started(rest) < quorumSize(rest.length)) throw etcdError('ETCD_NOT_ENOUGH_STARTED');
    // A member that is down is no part of the present quorum, so the cluster loses nothing with it.
    if (!this.#isConnected(id)) return;
    if (rest.filter((voter) => this.#isConnected(voter)).length < quorumSize(rest.length))
      throw etcdError('ETCD_UNHEALTHY');
  }

  /** Checks, proposes, and checks again if another change came first. */
  async #change(prepare: (basedOn: Index) => Change): Promise<MemberId> {
    const { driver, keyValues, log, timeoutMs, retryMs } = this.#options;
    const deadline = performance.now() + timeoutMs;
    for (;;) {
      await driver.linearize();
      // The leader accepts the change for this configuration or not at all, so what was checked still holds then. The
      // list of members is that of the applied entries, and the log may be ahead of it.
      const basedOn = driver.status().configurationIndex;
      try {
        if (basedOn > keyValues.appliedIndex) throw etcdError('ETCD_CHANGE_PENDING');
        const { change, action } = prepare(basedOn);
        await keyValues.change(driver, { change, basedOn }, action);
        log.info('membership changed', { ...action });
        return action.id;
      } catch (error) {
        const early =
          error instanceof EtcdError &&
          (error.code === 'ETCD_CHANGE_PENDING' || error.code === 'ETCD_CHANGE_OVERTAKEN');
        if (!early || performance.now() >= deadline) throw error;
        await new Promise((resolve) => setTimeout(resolve, retryMs));
      }
    }
  }
}

function valid(addresses: readonly string[]): string[] {
  try {
    return memberUrls(addresses);
  } catch (error) {
    throw etcdError('ETCD_BAD_MEMBER_URLS', { cause: error });
  }
}
