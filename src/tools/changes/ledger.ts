/** What a follower has received of one history, and until when that is known to be all. */

import type { ChangeBatch, ChangeEntry } from '../../archives/changes/change-object.ts';
import type { RevisionTime } from '../../base/revision-times.ts';
import { DeletionRuns } from './deletion-runs.ts';
import { addPortion } from './growth.ts';
import { type HistoryNotes, MAX_LATE_MS, withUndated } from './history-notes.ts';
import { pickWitnesses, type Witness } from './witnesses.ts';

/**
 * One moment by two clocks, in milliseconds. `time` goes into objects and reports. `at` never jumps, so it measures how
 * long things take.
 */
export interface Instant {
  readonly time: number;
  readonly at: number;
}

/** A linearizable read that began at this instant has said this revision. */
export interface Reading extends Instant {
  readonly revision: number;
}

/** Where the archived changes of a history end. */
export interface Tail {
  readonly clusterId: string;
  readonly folder: string;
  readonly revision: number;
  /** 0 if none is known. */
  readonly safeUntil: number;
  readonly witnesses: readonly Witness[];
  readonly notes?: HistoryNotes;
}

export interface Cut extends Omit<ChangeBatch, 'engine' | 'leases'> {
  readonly folder: string;
  /** The reading behind `safeUntil`, unless that is the tail's. */
  readonly safe: Reading | undefined;
}

/** What a change takes in memory beside its record. */
const changeBytes = 200;

export class Ledger {
  readonly clusterId: string;
  readonly folder: string;
  /** The last revision that was received, or skipped. */
  revision: number;
  /** As of the last cut. */
  witnesses: readonly Witness[];
  notes: HistoryNotes;
  /** The newest reading whose revision was received. */
  safe: Reading | undefined;
  /** The memory of the changes since the last cut. */
  bytes = 0;
  readonly deletionRuns: DeletionRuns;
  readonly #earlierSafeUntil: number;
  #changes: ChangeEntry[] = [];
  #times: RevisionTime[] = [];
  /** Readings whose revisions have not come yet. */
  #ahead: Reading[] = [];
  /** The safe time of the last cut. Undefined until the store has been told of this ledger, and of its last skip. */
  #reportedAt: number | undefined;

  constructor({ clusterId, folder, revision, safeUntil, witnesses, notes = {} }: Tail) {
    this.notes = notes;
    this.clusterId = clusterId;
    this.folder = folder;
    this.revision = revision;
    this.deletionRuns = new DeletionRuns(revision);
    this.witnesses = witnesses;
    this.#earlierSafeUntil = safeUntil;
  }

  /** `changes` are whole revisions, and follow `revision`. */
  add(changes: readonly ChangeEntry[], time: number): void {
    const from = this.safe?.time ?? this.#earlierSafeUntil;
    const isLate = from > 0 && time - from > MAX_LATE_MS;
    if (isLate) this.notes = withUndated(this.notes, { from, until: time });
    this.deletionRuns.add(changes, Math.floor(isLate ? from : time), Math.floor(time));
    const wasQuiet = this.safe?.revision === this.revision;
    if (wasQuiet) this.#noteTime(from);
    let bytes = 0;
    for (const change of changes) {
      this.#changes.push(change);
      bytes += change.record.length;
    }
    this.bytes += bytes + changeBytes * changes.length;
    this.notes = { ...this.notes, growth: addPortion(this.notes.growth ?? [], { first: changes[0]!.revision, bytes }) };
    this.revision = changes.at(-1)!.revision;
    // A sample of the same millisecond would replace the one that ends the quiet time.
    this.#noteTime(wasQuiet ? Math.max(time, from + 1) : time);
    this.#catchUp();
  }

  noteReading(reading: Reading): void {
    if (this.#ahead.at(-1)?.revision === reading.revision) this.#ahead.pop();
    this.#ahead.push(reading);
    this.#catchUp();
  }

  /** Gives up the changes up to this revision. Call `cut` first. */
  skipTo(revision: number): void {
    this.revision = revision;
    this.deletionRuns.skipTo(revision);
    this.#reportedAt = undefined;
    // Their revisions will never come.
    this.#ahead = this.#ahead.filter((reading) => reading.revision >= revision);
    this.#catchUp();
  }

  /** For a watch that has ended: the next one may find another history. */
  forgetReadings(): void {
    this.#ahead = [];
  }

  /**
   * Takes out the changes since the last cut. Without any, it gives a marker if that moves the store's safe time on by
   * more than `markerMs`.
   */
  cut(markerMs: number): Cut | undefined {
    const { clusterId, folder, revision: last, safe, notes } = this;
    const changes = this.#changes;
    const times = this.#times;
    const isMarkerDue =
      safe?.revision === last && (this.#reportedAt === undefined || safe.at - this.#reportedAt > markerMs);
    if (changes.length === 0 && !isMarkerDue) return undefined;
    [this.#changes, this.#times, this.bytes] = [[], [], 0];
    this.#reportedAt = safe?.at;
    this.witnesses = pickWitnesses(changes, this.witnesses);
    const safeUntil = safe?.time ?? this.#earlierSafeUntil;
    return { clusterId, folder, first: changes[0]?.revision ?? last + 1, last, safeUntil, safe, changes, times, notes };
  }

  #catchUp(): void {
    while (this.#ahead[0] !== undefined && this.#ahead[0].revision <= this.revision) this.safe = this.#ahead.shift();
  }

  /** Times never go back within an object, even if the clock does. */
  #noteTime(time: number): void {
    const last = this.#times.at(-1);
    if (last !== undefined && time <= last.time) this.#times.pop();
    this.#times.push({ time: Math.max(time, last?.time ?? 0), revision: this.revision });
  }
}
