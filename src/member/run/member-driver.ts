/** What the services need from a member: its driver, and the members to which it is connected. */

import type { MemberIdentity } from '../peers/member-ids.ts';
import { type Configuration, type MemberId, RaftError, type RaftStatus, type TransferFailure } from '../raft/types.ts';
import type { Proposer } from '../state/proposer.ts';
import type { Driver } from './raft-driver.ts';

/** Ids are lowercase hex. */
export interface MemberDriver extends Proposer {
  readonly clusterId: string;
  readonly memberId: MemberId;
  term(): number;
  commitIndex(): number;
  /** undefined: none known. */
  leaderId(): string | undefined;
  /** The newest configuration in the log. */
  configuration(): Configuration;
  status(): Pick<
    RaftStatus,
    'configurationIndex' | 'committedConfiguration' | 'committedConfigurationIndex' | 'lastIndex' | 'progress'
  >;
  /**
   * Resolves when the state is at least as new as every write acknowledged before the call (ReadIndex, then applied).
   */
  linearize(): Promise<void>;
  transferLeadership(to: MemberId): Promise<TransferFailure | null>;
  /**
   * Writes the state to disk as a snapshot, so that the log before it can be deleted. Also resolves if there is nothing
   * new to write.
   */
  takeSnapshot(): Promise<void>;
  /** Members with which messages are exchanged in both directions. */
  connected(): readonly MemberId[];
}

export function memberDriverOf(
  driver: Driver,
  { clusterId, memberId }: MemberIdentity,
  connected: () => readonly MemberId[],
): MemberDriver {
  return {
    clusterId,
    memberId,
    term: () => driver.term,
    commitIndex: () => driver.commit,
    leaderId: () => driver.leader ?? undefined,
    configuration: () => driver.configuration,
    status: () => driver.status(),
    propose: (data, lost, awaited) => driver.proposals.propose(data, lost, awaited),
    change: (change, lost, awaited) => driver.proposals.propose(change, lost, awaited),
    linearize: () => driver.reads.linearize(),
    transferLeadership: (to) => driver.transfers.handOver(to),
    takeSnapshot: () =>
      driver.snapshots.snapshotter.take().then(
        () => {},
        (error: unknown) => {
          // There is nothing new to keep, or the state is about to be replaced. For a caller that wants disk space,
          // that is no failure.
          if (!(error instanceof RaftError && error.code === 'RAFT_SNAPSHOT_REFUSED')) throw error;
        },
      ),
    connected,
  };
}
