/**
 * Receives snapshots (ES-16..22). A stream is written beside the member's own snapshots, and loaded while it comes. It
 * is checked whole by size, checksum and content. After that it is stored durably, or not at all. If a connection
 * breaks, what has come is kept for a while, and the next stream of the same snapshot goes on there.
 */

import { countMessage } from '../../base/bulk-traffic.ts';
import { type Clock, systemClock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import type { Restored, Restorer } from '../mvcc/restore.ts';
import { ChannelEndedError, FrameInbox } from '../peers/frame-inbox.ts';
import { OnceLog } from '../peers/once-log.ts';
import { type Channel, controlOf } from '../peers/peer-channel.ts';
import { FrameError } from '../peers/peer-frames.ts';
import {
  chunkType,
  parseSnapshotHeader,
  type SnapshotAnswer,
  type SnapshotHeader,
  type TransferCounters,
} from '../peers/snapshot-header.ts';
import type { MemberId, SnapshotMessage } from '../raft/types.ts';
import type { SnapshotSink, StoredSnapshotMeta } from '../storage/storage-types.ts';

/** How long the beginning of a broken stream is kept, in milliseconds. */
export const keepSpoolMs = 60_000;

export type OfferVerdict = { readonly wanted: true } | { readonly wanted: false; readonly reason: string };

export interface ReceiverOptions {
  readonly self: MemberId;
  readonly store: {
    create(snapshot: SpooledSnapshot): Promise<SnapshotSink>;
    remove(id: string): Promise<void>;
  };
  readonly log: Log;
  readonly counters: TransferCounters;
  /** Asks Raft whether it wants the snapshot. */
  readonly offer: (message: SnapshotMessage) => Promise<OfferVerdict>;
  /** Begins to load the state that is being written to this file. */
  readonly load: (file: { readonly path: string; readonly size: number }) => Spool['state'];
  /** Tells Raft that the snapshot is stored. Resolves when Raft has decided whether to use it. */
  readonly stored: (message: SnapshotMessage, state: Restored) => Promise<OfferVerdict>;
  readonly clock?: Clock;
}

type SpooledSnapshot = Pick<StoredSnapshotMeta, 'version' | 'index' | 'term' | 'configuration' | 'configurationIndex'>;

interface Spool {
  /** Stands for one snapshot: equal names mean equal bytes. */
  readonly name: string;
  readonly sink: SnapshotSink;
  readonly state: Pick<Restorer, 'write' | 'finish' | 'abandon'>;
}

async function discard({ sink, state }: Spool): Promise<void> {
  await state.abandon();
  await sink.cancel();
}

const nameOf = ({ message, size, crc }: SnapshotHeader): string =>
  [message.meta.term, message.meta.index, size, crc].join('-');

const stops = (): Error => new Error('the member stops');

export class SnapshotReceiver {
  readonly #options: ReceiverOptions;
  /** The one stream that is being received. */
  #active: { readonly channel: Channel; readonly done: Promise<void> } | undefined;
  #kept: Spool | undefined;
  #forget = (): void => {};
  #stopped = false;
  readonly #complaints: OnceLog;

  constructor(options: ReceiverOptions) {
    this.#options = options;
    this.#complaints = new OnceLog(options.log);
  }

  /** Never rejects: errors are logged, and the sender is told. */
  async receive(from: MemberId, channel: Channel): Promise<void> {
    const { log, self } = this.#options;
    const inbox = new FrameInbox(channel);
    let answer: SnapshotAnswer;
    try {
      const header = parseSnapshotHeader(controlOf(await inbox.next()), from, self);
      answer = await this.#take(from, header, inbox, channel);
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      if (error instanceof FrameError) {
        this.#options.counters.badStreams++;
        this.#complaints.warn('a snapshot holds what no member sends', { from, reason });
      } else {
        log.warn('could not receive a snapshot', { from, error });
      }
      answer = { stored: false, reason };
    }
    channel.sendControl(answer);
    inbox.drain();
  }

  /** Ends the stream under way, and deletes incomplete snapshots. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#active?.channel.close();
    await this.#active?.done;
    await this.#drop();
  }

  async #take(from: MemberId, header: SnapshotHeader, inbox: FrameInbox, channel: Channel): Promise<SnapshotAnswer> {
    const { offer } = this.#options;
    let verdict = await offer(header.message);
    const before = this.#active;
    if (verdict.wanted && before) {
      // The earlier connection may have broken unnoticed, or its sender may not be the leader any more. What came on it
      // is kept.
      before.channel.close();
      await before.done;
      verdict = await offer(header.message);
    }
    if (this.#stopped) throw stops();
    // For the sender, refused is as good as stored: Raft does not need the snapshot here.
    if (!verdict.wanted) return { stored: true, reason: verdict.reason };
    if (this.#active) throw new Error('another snapshot is being received');
    const done = Promise.withResolvers<void>();
    const mine = { channel, done: done.promise };
    this.#active = mine;
    try {
      return await this.#spool(from, header, inbox, channel);
    } finally {
      this.#active = undefined;
      done.resolve();
    }
  }

  async #spool(from: MemberId, header: SnapshotHeader, inbox: FrameInbox, channel: Channel): Promise<SnapshotAnswer> {
    const { log, store, stored, counters } = this.#options;
    const { message, size } = header;
    const spool = (await this.#resume(header)) ?? (await this.#begin(header));
    const { sink } = spool;
    let state: Restored;
    let meta: StoredSnapshotMeta;
    try {
      log.info('receiving a snapshot', { from, index: message.meta.index, bytes: size, after: sink.size });
      if (sink.size > 0) counters.resumedSnapshots++;
      channel.sendControl({ from: sink.size } satisfies SnapshotAnswer);
      state = await this.#fill(spool, header, inbox, channel);
      meta = await sink.close();
    } catch (error) {
      // Every frame has a checksum of its own, so what came before the connection broke is right.
      if (error instanceof ChannelEndedError && sink.size > 0) await this.#keep(spool);
      else await discard(spool);
      throw error;
    }
    const outcome = await stored(message, state);
    if (!outcome.wanted) {
      await spool.state.abandon();
      await store.remove(meta.id);
    }
    // If the member stops, `outcome` is not Raft's decision.
    if (this.#stopped) throw stops();
    counters.receivedSnapshots++;
    log.info('received a snapshot', { from, index: meta.index, bytes: meta.size });
    return { stored: true };
  }

  async #begin(header: SnapshotHeader): Promise<Spool> {
    const { store, load } = this.#options;
    const sink = await store.create(about(header.message));
    try {
      return { name: nameOf(header), sink, state: load({ path: sink.path, size: header.size }) };
    } catch (error) {
      await sink.cancel();
      throw error;
    }
  }

  async #fill({ sink, state }: Spool, { size, crc }: SnapshotHeader, inbox: FrameInbox, channel: Channel) {
    for (let payload = await inbox.next(); payload[0] === chunkType; payload = await inbox.next()) {
      const chunk = payload.subarray(1);
      if (sink.size + chunk.length > size) throw new FrameError(`more than the announced ${size} bytes`);
      countMessage(chunk.length);
      state.write(chunk);
      await sink.write(chunk);
      channel.reuse(payload);
      this.#options.counters.receivedBytes += chunk.length;
    }
    if (sink.size !== size) throw new FrameError(`${sink.size} of ${size} bytes`);
    if (sink.checksum() !== crc) throw new FrameError('CRC mismatch');
    return state.finish();
  }

  /** The incomplete snapshot with which this stream goes on. One of another snapshot is deleted. */
  async #resume(header: SnapshotHeader): Promise<Spool | undefined> {
    const kept = this.#kept;
    if (kept?.name !== nameOf(header)) {
      await this.#drop();
      return undefined;
    }
    this.#forget();
    this.#kept = undefined;
    return kept;
  }

  async #keep(spool: Spool): Promise<void> {
    if (this.#stopped) {
      await discard(spool);
      return;
    }
    this.#kept = spool;
    this.#forget = (this.#options.clock ?? systemClock).after(keepSpoolMs, () => void this.#drop());
  }

  async #drop(): Promise<void> {
    this.#forget();
    const kept = this.#kept;
    this.#kept = undefined;
    if (kept) await discard(kept);
  }
}

const about = ({ meta }: SnapshotMessage): SpooledSnapshot => ({ version: 1, ...meta });
