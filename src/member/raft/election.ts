/** Elections: timeouts, pre-votes, votes, and when a member refuses its vote (thesis §3.4, §4.2.3, §9.6; GR-09..15). */
import { voteResult, votersOf } from './configuration.ts';
import type { Core } from './core.ts';
import { compareIds } from './membership.ts';
import { asTerm, type Configuration, type MemberId, type Message } from './types.ts';

type Vote = Extract<Message, { type: 'vote' }>;
type VoteResponse = Extract<Message, { type: 'voteResponse' }>;

export function tickElection(core: Core): void {
  core.electionElapsed++;
  if (core.electionElapsed >= core.electionTimeout && mayStand(core)) campaign(core);
}

/**
 * The leader that this member follows is unreachable, so its process has most likely ended. After the minimum election
 * timeout, the other members no longer refuse to replace it (§4.2.3), and waiting longer gains nothing.
 *
 * Random timeouts keep candidates apart when no member knows of a leader's end. Members that know of it stand for
 * election in a fixed order instead, one tick apart. The first one waits one tick more than the minimum, so that the
 * minimum has passed on all others as well.
 */
export function onUnreachable(core: Core, member: MemberId): void {
  if (core.role !== 'follower' || member !== core.leader) return;
  const order = standingOrder(core.configuration, member, core.id);
  if (order >= 0) core.electionTimeout = core.settings.electionTicks + 1 + order;
}

/**
 * The process of the leader that this member follows has ended. The minimum election timeout protects a living leader
 * (§4.2.3), so it does not apply. This member only waits until a lease that it has confirmed is over. Members stand for
 * election in the same order as above.
 */
export function onEnded(core: Core, member: MemberId): void {
  core.becomeFollower(core.term, null);
  core.ended = member;
  const order = standingOrder(core.configuration, member, core.id);
  if (order >= 0) core.electionTimeout = core.electionElapsed + Math.max(core.voteBlockedTicks, 1) + order;
}

/** Stands at once if this member is the first in that order. */
export function standFirst(core: Core): void {
  const { ended, configuration, id } = core;
  if (ended !== null && standingOrder(configuration, ended, id) === 0 && mayStand(core)) campaign(core);
}

/**
 * Called when `asked` wants a vote, and this member refuses because its own log is longer. So `asked` may not win. This
 * member then stands for election at once if it is the next in order, or if it has asked for votes already: `asked` may
 * have refused those because it did not know yet that the leader has ended.
 */
function standNext(core: Core, asked: MemberId): void {
  const { ended, configuration, role, id } = core;
  if (ended === null || !mayStand(core)) return;
  const isNext = standingOrder(configuration, ended, id) <= standingOrder(configuration, ended, asked) + 1;
  if (role === 'preCandidate' || (role === 'follower' && isNext)) campaign(core);
}

/**
 * Whether the candidate should win, rather than this member, when both stand because the same leader has ended. The
 * longer log decides, then the order. `message` is a request that may be granted.
 */
function isBetter({ ended, log, configuration, id }: Core, { from, lastIndex, lastTerm }: Vote): boolean {
  if (ended === null) return false;
  if (lastIndex !== log.last || lastTerm !== log.lastTerm) return true;
  return standingOrder(configuration, ended, from) < standingOrder(configuration, ended, id);
}

/**
 * Gives up this member's candidacy for that of a member to which it has just granted a pre-vote. If both went on, they
 * would split the votes, and all members would have to wait for a timeout.
 */
function withdraw(core: Core): void {
  core.ended = null;
  core.becomeFollower(core.term, null);
  core.resetElectionTimer();
}

/**
 * The place of `whose` in the order in which members stand for election after `member` has stopped leading. 0 is the
 * first, and -1 a member that may not lead.
 */
function standingOrder(configuration: Configuration, member: MemberId, whose: MemberId): number {
  return votersOf(configuration)
    .filter((id) => id !== member)
    .sort(compareIds)
    .indexOf(whose);
}

/** Whether this member may stand for election on its own: it may lead, and has not promised to refuse votes. */
export const mayStand = (core: Core): boolean => core.voteBlockedTicks === 0 && core.configurations.mayLead(core.id);

export function campaign(core: Core): void {
  if (core.settings.preVote) {
    core.becomePreCandidate();
    requestVotes(core, true);
    countVotes(core);
  } else {
    stand(core);
  }
}

/** `transfer`: the leader has asked for this (§3.10), so members do not refuse because a leader is alive. */
export function stand(core: Core, transfer = false): void {
  core.becomeCandidate();
  requestVotes(core, false, transfer);
}

function requestVotes(core: Core, preVote: boolean, transfer = false): void {
  const term = preVote ? asTerm(core.term + 1) : core.term;
  const { last: lastIndex, lastTerm } = core.log;
  for (const to of votersOf(core.configuration)) {
    if (to === core.id) continue;
    const request = { type: 'vote', to, term, preVote, transfer, lastIndex, lastTerm } as const;
    // A real candidate's log must be durable before it asks for votes. Otherwise a crash could remove entries from it,
    // and members would elect a leader that lacks them.
    if (preVote) core.send(request);
    else core.sendAfterPersist(request);
  }
}

/** The own vote is durable, and with it the candidacy's term. */
export function ownVoteDurable(core: Core): void {
  if (core.votes.has(core.id)) return;
  core.votes.set(core.id, true);
  countVotes(core);
}

function countVotes(core: Core): void {
  switch (voteResult(core.configuration, (id) => core.votes.get(id))) {
    case 'pending':
      return;
    case 'lost':
      core.becomeFollower(core.term, null);
      return;
    case 'won':
      if (core.role === 'preCandidate') stand(core);
      else core.becomeLeader();
  }
}

/**
 * A member that has heard of a leader within the minimum election timeout refuses to help replace it, and does not even
 * adopt the candidate's term (§4.2.3). A leader counts its quorum in the same rhythm. A member that has confirmed a
 * lease refuses, even if it no longer knows that leader.
 */
export function isInTouchWithLeader(core: Core): boolean {
  if (core.voteBlockedTicks > 0) return true;
  return core.settings.checkQuorum && core.leader !== null && core.electionElapsed < core.settings.electionTicks;
}

/**
 * The terms were compared before, so a real vote's term is not above ours any more. Learners vote as well (RS-15,
 * README.md).
 */
export function answerVote(core: Core, message: Vote): void {
  const { from: to, preVote } = message;
  const free = core.voteBlockedTicks === 0 || message.transfer;
  const open = core.vote === message.from || (free && core.vote === null && core.leader === null);
  const eligible = message.term >= core.term && (open || (preVote && message.term > core.term));
  if (!eligible || !core.log.isUpToDate(message.lastIndex, message.lastTerm)) {
    core.send({ type: 'voteResponse', to, preVote, granted: false });
    if (eligible && preVote) standNext(core, to);
    return;
  }
  if (preVote) {
    core.send({ type: 'voteResponse', to, term: message.term, preVote, granted: true });
    if (isBetter(core, message)) withdraw(core);
    return;
  }
  core.vote = message.from;
  core.resetElectionTimer();
  core.sendAfterPersist({ type: 'voteResponse', to, preVote, granted: true });
}

export function countAnswer(core: Core, message: VoteResponse): void {
  const asked = message.preVote ? 'preCandidate' : 'candidate';
  if (core.role !== asked) return;
  // A granted pre-vote carries the term that was asked for; everything else the voter's own.
  const expected = message.preVote && message.granted ? core.term + 1 : core.term;
  if (message.term !== expected) return;
  recordVote(core, message.from, message.granted);
}

/**
 * The first answer counts, except that a granted pre-vote replaces a refusal: that may be the late answer to an earlier
 * attempt in the same term.
 */
function recordVote(core: Core, from: MemberId, granted: boolean): void {
  const mayChange = granted && core.role === 'preCandidate';
  if (core.votes.has(from) && !mayChange) return;
  core.votes.set(from, granted);
  countVotes(core);
}
