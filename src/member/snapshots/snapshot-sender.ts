/**
 * Sends a snapshot to one member, on connections of its own: a header, the receiver's answer from which byte on,
 * chunks, an end, and the receiver's confirmation. If a connection breaks, the next one goes on where the receiver got
 * to.
 */

import type { Clock } from '../../base/clock.ts';
import { ChannelEndedError, FrameInbox } from '../peers/frame-inbox.ts';
import { RefusedError } from '../peers/hello.ts';
import { type Channel, controlOf } from '../peers/peer-channel.ts';
import { FrameError, frameHeaderBytes, newFrame, sealFrame } from '../peers/peer-frames.ts';
import {
  chunkType,
  parseSnapshotAnswer,
  type SnapshotAnswer,
  type SnapshotHeader,
  type TransferCounters,
  toSnapshotMeta,
} from '../peers/snapshot-header.ts';
import type { MemberId, SnapshotMessage } from '../raft/types.ts';
import { streamChunkBytes } from '../storage/disk.ts';
import type { OpenSnapshot } from '../storage/storage-types.ts';

const pauseMs = 250;
/** A member whose disk hangs still sends signs of life. Other members wait for the snapshot meanwhile. */
const MAX_STANDSTILL_MS = 60_000;
/** The sender sees no progress while the receiver syncs the file. So it waits as long as a disk of 10 MB/s needs. */
const MIN_SYNCED_BYTES_PER_MS = 10_000;

export interface SendOptions {
  /** What Raft wants sent; the snapshot may be newer. */
  readonly message: SnapshotMessage;
  readonly snapshot: OpenSnapshot;
  readonly openChannel: (to: MemberId) => Promise<Channel>;
  readonly counters: TransferCounters;
  /** How long connections may break without any progress, in milliseconds. */
  readonly giveUpAfterMs: number;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** The furthest offsets of all connections. Bytes that are sent again are progress only once the receiver has them. */
interface Reached {
  sent: number;
  received: number;
}

/** Resolves when the receiver has the snapshot, or has said that it needs none. */
export async function sendSnapshot(options: SendOptions): Promise<void> {
  const { giveUpAfterMs, signal, counters, message, snapshot, clock } = options;
  // The receiver would learn of a term in which this member does not lead. No member sends that.
  if (snapshot.meta.term > message.term) {
    throw new Error(`the snapshot is of term ${snapshot.meta.term}, and this member led term ${message.term}`);
  }
  const reached: Reached = { sent: 0, received: -1 };
  let movedAt = clock.monotonic();
  for (;;) {
    const before = { ...reached };
    try {
      await attempt(options, reached);
      counters.sentSnapshots++;
      return;
    } catch (error) {
      signal.throwIfAborted();
      if (!(error instanceof BrokenError) || error instanceof StandstillError) throw error;
      // The time counts from the end of the connection, because noticing a silent break takes seconds.
      if (reached.sent > before.sent || reached.received > before.received) movedAt = clock.monotonic();
      if (clock.monotonic() - movedAt > giveUpAfterMs) throw error;
    }
    await pause(pauseMs, signal);
  }
}

/** In milliseconds. Rejects with the signal's reason when it is aborted. */
export function pause(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal.aborted) {
      reject(signal.reason as Error);
      return;
    }
    const onAbort = (): void => {
      clearTimeout(timer);
      reject(signal.reason as Error);
    };
    const timer = setTimeout(() => {
      signal.removeEventListener('abort', onAbort);
      resolve();
    }, ms);
    signal.addEventListener('abort', onAbort, { once: true });
  });
}

/** The transfer ended early, and neither side found fault with the snapshot: another attempt may succeed. */
export class BrokenError extends Error {
  override readonly name = 'BrokenError';
  readonly code = 'SNAPSHOT_STREAM_BROKEN';
}

/** The connection holds, so a new one would not help. */
class StandstillError extends BrokenError {}

async function open({ message: { to }, openChannel }: SendOptions): Promise<Channel> {
  try {
    return await openChannel(to);
  } catch (error) {
    if (error instanceof RefusedError) throw error;
    throw new BrokenError((error as Error).message, { cause: error });
  }
}

/** Uses one connection, and ends it if the transfer stands still. */
async function attempt(options: SendOptions, reached: Reached): Promise<void> {
  const channel = await open(options);
  const standstill = Promise.withResolvers<never>();
  let cancel = (): void => {};
  const expectProgress = (withinMs: number): void => {
    cancel();
    cancel = options.clock.after(withinMs, () => {
      const seconds = Math.round(withinMs / 1000);
      standstill.reject(
        new StandstillError(`the transfer stood still for ${seconds} s: check the disks of both members`),
      );
      channel.close();
    });
  };
  // Closing the channel does not end a read that hangs on this member's disk.
  await Promise.race([stream(options, channel, reached, expectProgress).finally(() => cancel()), standstill.promise]);
}

async function stream(
  options: SendOptions,
  channel: Channel,
  reached: Reached,
  expectProgress: (withinMs: number) => void,
): Promise<void> {
  const { message, snapshot, counters, signal } = options;
  const { meta } = snapshot;
  const inbox = new FrameInbox(channel);
  const abort = (): void => channel.close();
  signal.addEventListener('abort', abort);
  const answer = async (): Promise<SnapshotAnswer> => parseSnapshotAnswer(controlOf(await inbox.next()), meta.size);
  try {
    signal.throwIfAborted();
    const header: SnapshotHeader = {
      message: { ...message, meta: toSnapshotMeta(meta) },
      size: meta.size,
      crc: meta.crc,
    };
    channel.sendControl(header);
    expectProgress(MAX_STANDSTILL_MS);
    const first = await answer();
    if (!('from' in first)) return settle(first);
    if (first.from > 0) counters.resumedSnapshots++;
    reached.received = Math.max(reached.received, first.from);
    expectProgress(MAX_STANDSTILL_MS);
    let offset = first.from;
    const frame = newFrame(1 + streamChunkBytes);
    for await (const chunk of snapshot.read(first.from)) {
      frame[frameHeaderBytes] = chunkType;
      frame.set(chunk, frameHeaderBytes + 1);
      const sent = channel.sendSlowly(sealFrame(frame.subarray(0, frameHeaderBytes + 1 + chunk.length)));
      // The receiver may refuse, or be gone, while chunks are still being sent. Its last answer is the reason.
      await sent.catch(() => {});
      if (inbox.waiting || channel.isClosed) break;
      counters.sentBytes += chunk.length;
      offset += chunk.length;
      reached.sent = Math.max(reached.sent, offset);
      expectProgress(MAX_STANDSTILL_MS);
    }
    expectProgress(MAX_STANDSTILL_MS + meta.size / MIN_SYNCED_BYTES_PER_MS);
    channel.sendControl({ end: true });
    settle(await answer());
  } catch (error) {
    if (error instanceof ChannelEndedError) throw new BrokenError(error.message, { cause: error });
    throw error;
  } finally {
    signal.removeEventListener('abort', abort);
    inbox.drain();
  }
}

function settle(answer: SnapshotAnswer): void {
  if ('from' in answer) throw new FrameError('the answer to a snapshot makes no sense');
  if (!answer.stored) throw new Error(answer.reason);
}
