/**
 * Watches the messages between this member and each other one: how long a heartbeat's answer takes, and what was not
 * sent.
 */
import type { MemberId } from '../raft/types.ts';
import type { WireMessage } from './message-codec.ts';
import type { PeerSender } from './peer-transport.ts';

export interface PeerCounts {
  /** Messages that were not sent: there was no connection, or it was stuck. */
  lost: number;
  /** When the heartbeat was sent whose answer is awaited. */
  askedAt: number | undefined;
}

/** After this time the answer counts as lost, and the next heartbeat is timed instead. */
const forgottenAfterMs = 10_000;

export class PeerTraffic {
  readonly peers = new Map<MemberId, PeerCounts>();
  onRoundTrip: ((peer: MemberId, seconds: number) => void) | undefined;

  /** Sends as `outgoing` does, and counts. */
  through(outgoing: PeerSender): PeerSender {
    return {
      send: (message) => {
        const isSent = outgoing.send(message);
        if (!isSent) this.#lost(message.to);
        else if (message.type === 'heartbeat') this.#asked(message.to);
        return isSent;
      },
      flush: () => outgoing.flush(),
      openSnapshotChannel: (to) => outgoing.openSnapshotChannel(to),
    };
  }

  heard({ type, from }: WireMessage): void {
    if (type !== 'heartbeatResponse') return;
    const counts = this.#of(from);
    if (counts.askedAt !== undefined) this.onRoundTrip?.(from, (performance.now() - counts.askedAt) / 1000);
    counts.askedAt = undefined;
  }

  #asked(peer: MemberId): void {
    const counts = this.#of(peer);
    const now = performance.now();
    if (counts.askedAt === undefined || now - counts.askedAt > forgottenAfterMs) counts.askedAt = now;
  }

  #lost(peer: MemberId): void {
    const counts = this.#of(peer);
    counts.lost++;
    counts.askedAt = undefined;
  }

  #of(peer: MemberId): PeerCounts {
    let counts = this.peers.get(peer);
    if (!counts) {
      counts = { lost: 0, askedAt: undefined };
      this.peers.set(peer, counts);
    }
    return counts;
  }
}
