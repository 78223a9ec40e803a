/**
 * Whether the clock can be trusted when it says that an archive is old. A clock that is set ahead, or is wrong after
 * the machine wakes, is usually corrected within minutes. Archives deleted by then would not come back.
 */

import type { Clock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import type { KubeClient } from '../../../kube/contract.ts';

/** The clock is trusted if it was not set for this long. */
const STEADY_MS = 3_600_000;
/** A smaller change makes no archive expire. */
const SET_MS = 60_000;
/** Clocks of one Kubernetes cluster are seldom further apart, and stores refuse requests from clocks that are. */
const APART_MS = 900_000;

export class Steadiness {
  readonly #clock: Clock;
  readonly #client: Pick<KubeClient, 'aheadMs'>;
  #since: number;
  #began: number;
  #isApart = false;

  constructor(clock: Clock, client: Pick<KubeClient, 'aheadMs'>) {
    this.#clock = clock;
    this.#client = client;
    this.#since = clock.monotonic();
    this.#began = clock.now() - clock.monotonic();
  }

  /** Has to be called at every reconcile: only then is a change of the clock noticed. */
  isUncertain(log: Log): boolean {
    const passed = this.#clock.monotonic();
    const began = this.#clock.now() - passed;
    const { aheadMs } = this.#client;
    const isApart = Math.abs(aheadMs) > APART_MS;
    if (isApart && !this.#isApart)
      log.warn(
        'the clocks of this machine and of the API server differ: the operator deletes nothing because of its age',
        { aheadMs },
      );
    this.#isApart = isApart;
    if (isApart || Math.abs(began - this.#began) > SET_MS) this.#since = passed;
    this.#began = began;
    return passed - this.#since < STEADY_MS;
  }
}
