/** Adds the quota to the status of one member. Before 3.6, etcd tells it only among its metrics, which are large. */

import type { Clock } from '../../../base/clock.ts';
import type { MemberStatus } from '../../../engines/engine.ts';

/** A quota changes only with a restart, but a quick restart may fall between two polls. */
const MAX_AGE_MS = 600_000;
/** A member that has not told its quota may only have been busy. */
const MAX_UNKNOWN_MS = 60_000;

/** A member at rest is asked for its quota once. */
export class QuotaReader {
  readonly #clock: Pick<Clock, 'monotonic'>;
  #read: { at: number; term: number; revision: number; bytes: number | undefined } | undefined;

  constructor(clock: Pick<Clock, 'monotonic'>) {
    this.#clock = clock;
  }

  async addQuota(request: Promise<MemberStatus>, readQuota: () => Promise<number | undefined>): Promise<MemberStatus> {
    const status = await request.catch((error: unknown) => {
      // The member may be restarting with another quota.
      this.#read = undefined;
      throw error;
    });
    if (status.quotaBytes !== undefined) return status;
    const { term, revision } = status;
    const at = this.#clock.monotonic();
    const old = this.#read;
    const isCurrent =
      old?.term === term && (old.revision === revision || at - old.at < (old.bytes ? MAX_AGE_MS : MAX_UNKNOWN_MS));
    this.#read = isCurrent ? old : { at, term, revision, bytes: (await readQuota()) ?? old?.bytes };
    return { ...status, quotaBytes: this.#read.bytes };
  }
}
