/**
 * Compacts the history automatically, as etcd does. The leader compacts, and keeps a certain time or a number of
 * revisions. Every member keeps track of the time, so that a new leader can go on where the one before was.
 */

import type { Log } from '../../base/log.ts';
import { HOUR_MS } from '../../base/time-units.ts';
import { EtcdError } from '../../etcd/errors.ts';
import { CompactionRequest } from '../../etcd/gen/rpc.ts';
import type { AutoCompaction as Settings } from '../flags/node-options.ts';
import type { MemberDriver } from '../run/member-driver.ts';
import type { KeyValues } from '../state/kv.ts';

/** Time between checks when revisions are counted. */
const revisionEveryMs = 300_000;

/** Tells up to which revision to compact now, by etcd's rules. */
export interface Retention {
  /** Milliseconds between calls of `due`. */
  readonly everyMs: number;
  /** Undefined: not now. */
  due(now: number, revision: number, leads: boolean): number | undefined;
  done(now: number, revision: number): void;
}

export const retentionOf = (settings: Settings, now: number, revision: number): Retention =>
  settings.mode === 'periodic' ? new Periodic(settings.periodMs, now, revision) : new ByRevision(settings.revisions);

/**
 * Checks ten times in a period, or in an hour if that is shorter. Remembers the revisions that it saw in one period.
 */
class Periodic implements Retention {
  readonly everyMs: number;
  readonly #periodMs: number;
  readonly #seen: number[];
  #waitMs: number;
  #last: number;
  #compacted = 0;

  constructor(periodMs: number, now: number, revision: number) {
    this.#periodMs = periodMs;
    this.everyMs = Math.min(periodMs, HOUR_MS) / 10;
    this.#seen = [revision];
    this.#waitMs = periodMs;
    this.#last = now;
  }

  due(now: number, revision: number, leads: boolean): number | undefined {
    const oldest = this.#seen[0]!;
    this.#seen.push(revision);
    if (this.#seen.length > Math.floor(this.#periodMs / this.everyMs) + 1) this.#seen.shift();
    const isDue = leads && now - this.#last >= this.#waitMs && oldest !== this.#compacted;
    if (!isDue) return undefined;
    // The first compaction waits for a whole period, later ones for an hour at most.
    this.#waitMs = Math.min(this.#periodMs, HOUR_MS);
    return oldest;
  }

  done(now: number, revision: number): void {
    this.#last = now;
    this.#compacted = revision;
  }
}

class ByRevision implements Retention {
  readonly everyMs = revisionEveryMs;
  readonly #kept: number;
  #compacted = 0;

  constructor(kept: number) {
    this.#kept = kept;
  }

  due(_: number, revision: number, leads: boolean): number | undefined {
    const oldest = revision - this.#kept;
    return leads && oldest > 0 && oldest !== this.#compacted ? oldest : undefined;
  }

  done(_: number, revision: number): void {
    this.#compacted = revision;
  }
}

export interface AutoCompactionParts {
  readonly settings: Settings;
  readonly keyValues: KeyValues;
  readonly driver: MemberDriver;
  readonly log: Log;
}

export class AutoCompaction {
  readonly #parts: AutoCompactionParts;
  readonly #retention: Retention;
  readonly #timer: NodeJS.Timeout;
  #isBusy = false;

  constructor(parts: AutoCompactionParts) {
    this.#parts = parts;
    this.#retention = retentionOf(parts.settings, performance.now(), parts.keyValues.revision);
    this.#timer = setInterval(() => this.#look(), this.#retention.everyMs);
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  #look(): void {
    const { keyValues, driver } = this.#parts;
    const leads = driver.leaderId() === driver.memberId && !this.#isBusy;
    const revision = this.#retention.due(performance.now(), keyValues.revision, leads);
    if (revision === undefined) return;
    this.#isBusy = true;
    void this.#compact(revision).finally(() => {
      this.#isBusy = false;
    });
  }

  async #compact(revision: number): Promise<void> {
    const { keyValues, driver, log, settings } = this.#parts;
    const request: CompactionRequest = { revision, physical: false };
    try {
      await keyValues.propose(driver, 'compact', request, CompactionRequest.encode(request).finish());
      log.info('compacted old revisions automatically', { revision, ...settings });
    } catch (error) {
      if (!(error instanceof EtcdError && error.code === 'ETCD_COMPACTED')) {
        log.warn('could not compact old revisions automatically yet', { revision, error });
        return;
      }
      // The history is compacted further already.
    }
    this.#retention.done(performance.now(), revision);
  }
}
