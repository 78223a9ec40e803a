import { type Clock, pause } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import type { KubeClient } from '../../kube/contract.ts';
import { createElection, type ElectionOptions } from '../../kube/leader-election.ts';
import type { ObjectRef } from '../../kube/objects.ts';

export interface TenureOptions
  extends Required<Pick<ElectionOptions, 'leaseDurationMs' | 'renewDeadlineMs' | 'retryPeriodMs' | 'lookPeriodMs'>> {
  readonly client: KubeClient;
  readonly log: Log;
  readonly clock: Clock;
  readonly lease: Required<ObjectRef>;
  /** The installation, `namespace/name`: the same for all its pods. */
  readonly operator: string;
  readonly labels: Readonly<Record<string, string>>;
  /** How long to hold the Lease before acting: other installations may have looked before this one had it. */
  readonly settleMs: number;
  /** Called when another installation, or this one, has begun to act. */
  readonly changed: () => void;
}

/** A Lease that an installation holds over restarts and updates of its pods, until it is given back or expires. */
export interface Tenure {
  /** Whether the installation may act now. Looks at the clock each time. */
  readonly held: boolean;
  /** The installation that holds it instead, if that is known. */
  readonly holder: string | undefined;
  run(signal: AbortSignal): Promise<void>;
}

export function createTenure(options: TenureOptions): Tenure {
  const { client, clock, lease, operator, labels, settleMs, changed } = options;
  const { leaseDurationMs, renewDeadlineMs, retryPeriodMs, lookPeriodMs } = options;
  const log = options.log.with({ lease: `${lease.namespace}/${lease.name}` });
  let holder: string | undefined;
  let leading = (): boolean => false;
  let hasWaited = false;

  const waiting = (other: string, until: Date): void => {
    if (other === holder) return;
    holder = other;
    log.info('standing by: another operator acts', { acts: other, unlessRenewedUntil: until });
    changed();
  };

  const lead = async (term: AbortSignal): Promise<void> => {
    // Also if this installation had the Lease before: an earlier process may have written it only a moment ago.
    if (settleMs > 0) await pause(clock, settleMs, term);
    if (term.aborted) return;
    holder = undefined;
    hasWaited = true;
    log.info('acts', { acts: operator });
    changed();
    await new Promise<void>((resolve) => term.addEventListener('abort', () => resolve(), { once: true }));
  };

  return {
    get held() {
      return hasWaited && leading();
    },
    get holder() {
      return holder;
    },
    async run(signal) {
      while (!signal.aborted) {
        const election = createElection({
          ...lease,
          client,
          log,
          clock,
          identity: operator,
          labels,
          keep: true,
          waiting,
          leaseDurationMs,
          renewDeadlineMs,
          retryPeriodMs,
          lookPeriodMs,
        });
        leading = () => election.leading;
        try {
          await election.run(signal, lead);
        } catch {
          // The election has logged it. Nothing is done until this installation has the Lease again.
        }
        hasWaited = false;
      }
    },
  };
}
