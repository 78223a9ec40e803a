/** A follower's side: appends, heartbeats and snapshots of the current leader. The terms were compared before. */
import type { Core } from './core.ts';
import { asIndex, asTerm, type Index, type Message, type SnapshotMessage } from './types.ts';

type Append = Extract<Message, { type: 'append' }>;
type Heartbeat = Extract<Message, { type: 'heartbeat' }>;

export function onAppend(core: Core, message: Append): void {
  const { log } = core;
  const { prevIndex, prevTerm, entries } = message;
  const contradiction = findContradiction(core, message);
  if (contradiction !== undefined) {
    core.diverge(message.from, contradiction);
    return;
  }
  // Committed entries were compared above, as far as the log still has them. They stay, however old the message is
  // (GR-17).
  const committed = Math.max(0, log.commit - prevIndex);
  if (committed === 0 && !log.matches(prevIndex, prevTerm)) {
    const hint = log.meetingPoint(prevIndex, prevTerm);
    core.send({
      type: 'appendResponse',
      to: message.from,
      accepted: false,
      index: prevIndex,
      hintIndex: hint.index,
      hintTerm: hint.term,
    });
    return;
  }
  const missing = log.firstMissing(committed === 0 ? entries : entries.slice(committed));
  if (missing !== undefined) {
    if (missing.index <= log.last) core.truncate(missing.index);
    for (let k = missing.index - prevIndex - 1; k < entries.length; k++) core.push(entries[k]!);
  }
  // Not the commit index, even if that is higher: after volumes have returned from different times, the leader may have
  // other entries there.
  const matching = asIndex(prevIndex + entries.length);
  core.commitTo(asIndex(Math.min(message.commit, matching)));
  acknowledge(core, matching);
}

/**
 * The leader of this term has every committed entry (thesis §3.6), unless disks have lost what they had acknowledged.
 */
function findContradiction({ log }: Core, { prevIndex, prevTerm, entries }: Append): Index | undefined {
  if (log.contradicts(prevIndex, prevTerm)) return prevIndex;
  return prevIndex < log.commit ? entries.find(({ index, term }) => log.contradicts(index, term))?.index : undefined;
}

function acknowledge(core: Core, through: typeof core.log.last): void {
  if (core.acknowledge === null || core.acknowledge < through) core.acknowledge = through;
}

/** One acknowledgement per batch, and only once it is durable. */
export function flushAcknowledgement(core: Core): void {
  const { acknowledge: index, leader } = core;
  core.acknowledge = null;
  if (index === null || leader === null || leader === core.id) return;
  core.sendAfterPersist({
    type: 'appendResponse',
    to: leader,
    accepted: true,
    index,
    hintIndex: core.log.commit,
    hintTerm: asTerm(0),
  });
}

/** The answer need not wait for the disk: it promises nothing about the log. */
export function onHeartbeat(core: Core, message: Heartbeat): void {
  core.commitTo(message.commit);
  if (core.settings.leaseReads) core.voteBlockedTicks = core.settings.electionTicks;
  core.send({ type: 'heartbeatResponse', to: message.from, round: message.round });
}

/** A member that has the snapshot's last entry has everything in it, and keeps what follows (GR-28). */
function hasSnapshot(core: Core, message: SnapshotMessage): boolean {
  const { index, term } = message.meta;
  if (index > core.log.commit && !core.log.matches(index, term)) return false;
  core.commitTo(index);
  acknowledgeSnapshot(core, message);
  return true;
}

/**
 * A snapshot shows only what its sender has. If another member leads by now, that one's own messages have to find the
 * match.
 */
function acknowledgeSnapshot(core: Core, { term, meta }: SnapshotMessage): void {
  if (term === core.term) acknowledge(core, meta.index);
}

export function onSnapshotOffered(core: Core, message: SnapshotMessage): void {
  const { index, term } = message.meta;
  if (core.log.contradicts(index, term)) {
    core.diverge(message.from, index);
  } else if (hasSnapshot(core, message)) {
    core.emit({ type: 'refuseSnapshot', message, reason: 'the log holds everything in it' });
  } else {
    core.emit({ type: 'receiveSnapshot', message });
  }
}

/**
 * A snapshot of committed state replaces a log that does not contain its last entry (thesis §5). Safe whatever happened
 * to the sender's term meanwhile, since a log that lacks a committed entry holds nothing committed after it.
 */
export function onSnapshotReceived(core: Core, message: SnapshotMessage): void {
  if (hasSnapshot(core, message)) {
    core.emit({ type: 'refuseSnapshot', message, reason: 'the log holds everything in it' });
    return;
  }
  const { meta } = message;
  core.persists.truncated(asIndex(1));
  core.log.reset(meta);
  core.snapshot = meta;
  core.configurations.reset(meta);
  core.emit({ type: 'installSnapshot', id: core.persists.issue(core.term, meta.index), meta });
  acknowledgeSnapshot(core, message);
}
