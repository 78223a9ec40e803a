/**
 * Handing leadership over (thesis §3.10): the leader stops accepting proposals, brings the target up to date, and asks
 * it to stand for election at once. If the target does not lead within an election timeout, the leader goes on as
 * before.
 */
import { isVoter } from './configuration.ts';
import type { Core } from './core.ts';
import { stand } from './election.ts';
import type { MemberId, Message, TransferFailure } from './types.ts';

export function transferLeadership(core: Core, to: MemberId): void {
  const failure = refusal(core, to);
  if (failure !== null || to === core.id) {
    core.emit({ type: 'transferEnded', to, failure });
    return;
  }
  // The same transfer is under way already: both callers get its outcome.
  if (core.transfer !== null) return;
  core.transfer = { to, term: core.term, elapsed: 0 };
  urge(core, to);
}

function refusal(core: Core, to: MemberId): TransferFailure | null {
  if (core.role !== 'leader') return 'notLeader';
  if (to !== core.id && !core.configuration.voters.includes(to)) return 'notVoter';
  return core.transfer !== null && core.transfer.to !== to ? 'busy' : null;
}

/**
 * Called when `from` has answered. If it is the target and has the whole log, asks it to take over. Each answer repeats
 * that, in case the message was lost.
 */
export function urge(core: Core, from: MemberId): void {
  if (core.transfer?.to !== from || core.progress.get(from)?.match !== core.log.last) return;
  timeoutNow(core, from);
}

function timeoutNow(core: Core, to: MemberId): void {
  core.reads.forswearLease();
  core.send({ type: 'timeoutNow', to });
}

/** The target stands without a pre-vote, although the leader is alive. */
export function onTimeoutNow(core: Core, { from, term }: Extract<Message, { type: 'timeoutNow' }>): void {
  const current = term === core.term && (core.leader === null || core.leader === from);
  if (current && core.role === 'follower' && core.configurations.mayLead(core.id)) stand(core, true);
}

export function tickTransfer(core: Core): void {
  const { transfer } = core;
  if (transfer === null) return;
  transfer.elapsed++;
  if (transfer.elapsed >= core.settings.electionTicks) end(core, core.role === 'leader' ? 'timedOut' : 'deposed');
}

/** Ends the transfer when the leader of a later term is known, whether that is the target or not. */
export function settleTransfer(core: Core): void {
  const { transfer, leader } = core;
  if (transfer === null || core.term === transfer.term || leader === null) return;
  end(core, leader === transfer.to ? null : 'deposed');
}

function end(core: Core, failure: TransferFailure | null): void {
  const { to } = core.transfer!;
  core.transfer = null;
  core.emit({ type: 'transferEnded', to, failure });
}

/**
 * A leader that is no longer a voter steps down when that is committed (§4.2.2). It asks the voter with the longest log
 * to take over at once, so that the cluster need not wait for an election timeout.
 */
export function stepDownWhenRemoved(core: Core): void {
  const { committed, latest } = core.configurations;
  if (core.role !== 'leader' || committed !== latest || isVoter(latest.configuration, core.id)) return;
  let successor: MemberId | null = null;
  for (const member of latest.configuration.voters) {
    const match = core.progress.get(member)?.match ?? 0;
    if (successor === null || match > core.progress.get(successor)!.match) successor = member;
  }
  if (successor !== null) timeoutNow(core, successor);
  core.becomeFollower(core.term, null);
}
