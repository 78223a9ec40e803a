/**
 * Notes where more keys were deleted than created, so that the operator can tell when a mass deletion began. It keeps
 * no names.
 */
import { MIN_DROPPED_KEYS } from '../../api/key-drop.ts';
import type { ChangeEntry } from '../../archives/changes/change-entries.ts';
import type { DeletionRun, SeenDeletions } from '../../archives/contract/follow-report.ts';
import { RecordView } from '../../archives/format/etcd/record-view.ts';
import { MINUTE_MS } from '../../base/time-units.ts';

/** A run has ended if no further key was lost for this long. */
const CALM_MS = 10_000;
/**
 * Other clients create keys while a loop deletes its first ones. So a run includes the deletions of a second or two
 * before.
 */
const MARGIN_MS = 1_000;
const REMEMBERED_MS = 60 * MINUTE_MS;
/** The report of a Job has those of all its clusters. */
const MAX_RUNS = 4;

type Start = Pick<DeletionRun, 'revision' | 'time'>;

export class DeletionRuns {
  readonly #record = new RecordView();
  #ended: DeletionRun[] = [];
  #open: DeletionRun | undefined;
  /** Deletions less creations since the open run began. */
  #lost = 0;
  /** The first deletions of the last two stretches of `MARGIN_MS`, the older one first. */
  #starts: (Start & { readonly receivedTime: number })[] = [];
  #noLeaseAfter: number;

  /** It gets all changes after `revision`. */
  constructor(revision: number) {
    this.#noLeaseAfter = revision;
  }

  /** The changes up to this revision never come. */
  skipTo(revision: number): void {
    this.#noLeaseAfter = revision;
  }

  /** The changes were made between `earliest` and `time`. */
  add(changes: readonly ChangeEntry[], earliest: number, time: number): void {
    if (this.#open && time - this.#open.endTime > CALM_MS) this.#end();
    for (const { isDeletion, revision, record } of changes) {
      if (isDeletion) this.#noteDeletion({ revision, time: earliest }, time);
      else this.#notePut(revision, record);
    }
  }

  report(now: number): SeenDeletions {
    this.#ended = this.#ended.filter(({ endTime }) => now - endTime < REMEMBERED_MS);
    const deletionRuns = selectLargest([...this.#ended, ...(this.#open ? [this.#open] : [])]);
    return { ...(deletionRuns.length > 0 && { deletionRuns }), noLeaseAfter: this.#noLeaseAfter };
  }

  #noteDeletion(start: Start, time: number): void {
    const last = this.#starts.at(-1);
    const ageMs = time - (last?.receivedTime ?? Number.NEGATIVE_INFINITY);
    if (ageMs >= MARGIN_MS)
      this.#starts = [...(last && ageMs < 2 * MARGIN_MS ? [last] : []), { ...start, receivedTime: time }];
    this.#open ??= { revision: this.#starts[0]!.revision, time: this.#starts[0]!.time, endTime: time, keys: 0 };
    if (++this.#lost <= this.#open.keys) return;
    this.#open.keys = this.#lost;
    this.#open.endTime = time;
  }

  #notePut(revision: number, record: Buffer): void {
    this.#record.read(record, 0, record.length);
    if (Number(this.#record.lease) !== 0) this.#noLeaseAfter = revision;
    if (this.#open && this.#record.version === 1 && --this.#lost === 0) this.#end();
  }

  #end(): void {
    if (this.#open!.keys >= MIN_DROPPED_KEYS) this.#ended = selectLargest([...this.#ended, this.#open!]);
    this.#open = undefined;
    this.#lost = 0;
  }
}

const selectLargest = (runs: readonly DeletionRun[]): DeletionRun[] =>
  runs
    .filter(({ keys }) => keys >= MIN_DROPPED_KEYS)
    .sort((a, b) => b.keys - a.keys || b.revision - a.revision)
    .slice(0, MAX_RUNS)
    .sort((a, b) => a.revision - b.revision);
