import { type Clock, pause } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import type { KubeClient } from '../../kube/contract.ts';
import { leases } from '../../kube/kinds.ts';
import type { ObjectRef } from '../../kube/objects.ts';

export interface PredecessorOptions {
  readonly client: KubeClient;
  readonly log: Log;
  readonly clock: Clock;
  readonly lease: ObjectRef;
  /** The label on every Lease of a version that takes part in the agreement. */
  readonly label: string;
}

const DURATION_MS = 15_000;
const PERIOD_MS = 2_000;

/**
 * Waits until no operator of the first version acts in this namespace. Those share one Lease whatever their releases are called, and know
 * of no other operator. So beside one of them, or while an upgrade replaces it, the newer operator has to wait.
 */
export async function predecessorEnded(options: PredecessorOptions, signal: AbortSignal): Promise<void> {
  const { client, log, clock, lease, label } = options;
  let seen: { readonly version: string; readonly at: number } | undefined;
  for (; !signal.aborted; await pause(clock, PERIOD_MS, signal)) {
    try {
      const there = await client.find(leases, lease);
      if (!there?.spec?.holderIdentity || there.metadata.labels?.[label] !== undefined) return;
      if (seen === undefined)
        log.info('waits for an operator of an earlier version', { acts: there.spec.holderIdentity });
      const version = there.metadata.resourceVersion;
      if (seen?.version !== version) seen = { version, at: clock.monotonic() };
      const durationMs = Math.max(DURATION_MS, (there.spec.leaseDurationSeconds ?? 0) * 1000);
      if (clock.monotonic() >= seen.at + durationMs) return;
    } catch (error) {
      log.warn('the Lease of an earlier version cannot be read; trying again', { error });
    }
  }
}
