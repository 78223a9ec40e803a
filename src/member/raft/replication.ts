/** A leader's side of replication: what to send to whom, what an answer means, when something is committed. */
import { quorumIndex, voteResult } from './configuration.ts';
import type { Core } from './core.ts';
import type { Progress } from './progress.ts';
import { asIndex, type Entry, type Index, type MemberId, type Message, type SnapshotMeta } from './types.ts';

type AppendResponse = Extract<Message, { type: 'appendResponse' }>;

/**
 * For how many election timeouts the log is kept for a member that is silent after it has got a snapshot. One is too
 * few: on a slow link with one connection, heartbeats wait behind the first append, which holds all that was written
 * meanwhile.
 */
const SILENCES_AFTER_SNAPSHOT = 10;

export function tickLeader(core: Core): void {
  core.heartbeatElapsed++;
  core.electionElapsed++;
  core.leaderTicks++;
  if (core.electionElapsed >= core.settings.electionTicks) {
    core.electionElapsed = 0;
    if (!keepsQuorum(core)) return;
  }
  if (core.heartbeatElapsed >= core.settings.heartbeatTicks) broadcastHeartbeat(core);
}

/** CheckQuorum (§6.2): a leader that a quorum did not answer for T ticks steps down, so that clients look elsewhere. */
function keepsQuorum(core: Core): boolean {
  const active = voteResult(core.configuration, (id) => id === core.id || core.progress.get(id)?.recentlyActive);
  for (const progress of core.progress.values()) {
    progress.silences = progress.recentlyActive || progress.state === 'snapshot' ? 0 : progress.silences + 1;
    if (progress.silences >= SILENCES_AFTER_SNAPSHOT) progress.snapshotIndex = asIndex(0);
    progress.recentlyActive = false;
  }
  if (active === 'won' || !core.settings.checkQuorum) return true;
  core.becomeFollower(core.term, null);
  return false;
}

export function broadcastHeartbeat(core: Core): void {
  core.heartbeatElapsed = 0;
  const { round } = core.reads;
  for (const [to, progress] of core.progress) {
    // Entries that the member has not acknowledged may differ from ours.
    const commit = asIndex(Math.min(progress.match, core.log.commit));
    core.send({ type: 'heartbeat', to, commit, round });
  }
}

/**
 * Sends what one batch has brought: entries to members whose window has room, and the commit index to members that
 * would not learn it otherwise.
 */
export function replicate(core: Core): void {
  for (const [to, progress] of core.progress) {
    switch (progress.state) {
      case 'probe':
        if (!progress.probeSent) probe(core, to, progress);
        break;
      case 'replicate':
        stream(core, to, progress);
        break;
      case 'snapshot':
        break;
    }
  }
}

/**
 * A repeated probe is empty. Heartbeats overtake entries, so an answer to one does not show that the first probe was
 * lost, and a copy for each answer would fill a narrow link.
 */
function probe(core: Core, to: MemberId, progress: Progress): void {
  const { next } = progress;
  progress.probeSent = sendAppend(core, to, progress, progress.probedFrom !== next);
  if (progress.probeSent && next <= core.log.last) progress.probedFrom = next;
}

function stream(core: Core, to: MemberId, progress: Progress): void {
  const { log } = core;
  while (progress.state === 'replicate' && progress.next <= log.last && !progress.window.full) {
    progress.nudge = false;
    if (!sendAppend(core, to, progress, true)) return;
  }
  if (progress.nudge) {
    progress.nudge = false;
    sendAppend(core, to, progress, false);
  }
  if (progress.state !== 'replicate') return;
  const commit = asIndex(Math.min(progress.match, log.commit));
  if (commit > progress.commitSent) {
    progress.commitSent = commit;
    core.send({ type: 'commit', to, commit });
  }
}

/** False if nothing could be sent: the log does not reach back that far, and the member cannot get a snapshot now. */
function sendAppend(core: Core, to: MemberId, progress: Progress, withEntries: boolean): boolean {
  const { log } = core;
  const prevIndex = asIndex(progress.next - 1);
  const prevTerm = log.term(prevIndex);
  if (prevTerm === undefined) return sendSnapshot(core, to, progress);
  const entries: readonly Entry[] = withEntries
    ? log.slice(progress.next, log.last, core.settings.maxMessageBytes)
    : [];
  const { commit } = log;
  core.send({ type: 'append', to, prevIndex, prevTerm, entries, commit });
  const end = asIndex(prevIndex + entries.length);
  if (progress.state === 'replicate') {
    if (entries.length > 0) {
      progress.next = asIndex(end + 1);
      progress.window.add(end, log.sizeBetween(prevIndex, end));
    }
    progress.commitSent = asIndex(Math.max(progress.commitSent, Math.min(commit, end)));
  }
  return true;
}

/**
 * A snapshot after which the log in memory goes on. If the newest one is too old for that, one of what is applied now,
 * as soon as there can be one (HR-20).
 */
function snapshotFor(core: Core): SnapshotMeta | undefined {
  const { snapshot, log, configurations } = core;
  if (snapshot.index + 1 >= log.first) return snapshot;
  return log.applied < configurations.committed.index ? undefined : core.metaAt(log.applied);
}

/**
 * A member that needs entries from before the log's beginning gets a snapshot (GR-30). The driver streams it; nothing
 * else goes to this member until its fate is reported.
 */
function sendSnapshot(core: Core, to: MemberId, progress: Progress): boolean {
  if (!progress.recentlyActive) return false;
  const meta = snapshotFor(core);
  if (meta === undefined) return false;
  progress.becomeSnapshot(meta.index);
  core.emit({ type: 'sendSnapshot', message: { type: 'snapshot', from: core.id, to, term: core.term, meta } });
  return true;
}

export function onAppendResponse(core: Core, message: AppendResponse): void {
  const progress = core.progress.get(message.from);
  if (progress === undefined) return;
  progress.recentlyActive = true;
  const { log } = core;
  if (!message.accepted) {
    const meeting =
      message.hintTerm > 0 ? log.meetingPoint(message.hintIndex, message.hintTerm).index : message.hintIndex;
    progress.rejected(message.index, meeting);
    return;
  }
  // A leader has every committed entry, so this member's disk is from a later time. Its terms may then be another
  // leader's.
  if (Math.max(message.index, message.hintIndex) > log.last) {
    core.emit({ type: 'ignored', from: message.from, reason: 'acknowledged entries that the leader does not have' });
    // Only entries of this term can show that to the member.
    progress.probeAgain();
    return;
  }
  progress.accepted(message.index);
  // While a snapshot is on its way, it can turn out that the log suffices.
  if (progress.state === 'snapshot' && (progress.match >= progress.snapshotIndex || progress.match + 1 >= log.first)) {
    progress.becomeReplicate();
  }
  advanceCommit(core);
}

export function onHeartbeatResponse(core: Core, from: MemberId): void {
  const progress = core.progress.get(from);
  if (progress === undefined) return;
  progress.recentlyActive = true;
  progress.probeSent = false;
  // The member has answered a heartbeat, but not the appends before it: they are lost, or were overtaken. An empty
  // append tells which.
  progress.nudge = progress.match < core.log.last;
}

export function onSnapshotSent(core: Core, to: MemberId, ok: boolean): void {
  const progress = core.progress.get(to);
  if (progress?.state === 'snapshot') progress.snapshotDone(ok);
}

export function onUnreachable(core: Core, member: MemberId): void {
  const progress = core.progress.get(member);
  if (progress?.state === 'replicate') progress.becomeProbe();
}

/**
 * Commits the highest position that a quorum holds, if its entry is of this leader's term; older ones are committed
 * with it (GR-18, thesis §3.6.2, D3). The leader counts itself for what is durable here (§10.2.1, D10).
 */
export function advanceCommit(core: Core): void {
  const held = quorumIndex(core.configuration, (id) =>
    id === core.id ? core.log.stable : (core.progress.get(id)?.match ?? 0),
  );
  if (held > core.log.commit && core.log.term(held) === core.term) core.commitTo(held);
}

/**
 * The last position, at most `through`, that no active member needs from the log any more. Members that lag behind the
 * log's beginning do not count.
 */
export function unneeded(core: Core, through: Index): Index {
  let allowed: number = through;
  for (const { match, recentlyActive } of core.progress.values()) {
    if (recentlyActive && match + 1 >= core.log.first) allowed = Math.min(allowed, match);
  }
  return asIndex(allowed);
}

/**
 * The last position up to `through` that may be deleted: members that get a snapshot need the entries after it (etcd
 * issue 5317).
 */
export function findLastDeletable(core: Core, through: Index): Index {
  let allowed: number = through;
  for (const { snapshotIndex } of core.progress.values()) {
    if (snapshotIndex > 0) allowed = Math.min(allowed, snapshotIndex);
  }
  return asIndex(allowed);
}
