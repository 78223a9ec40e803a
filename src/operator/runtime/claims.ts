import type { Clock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import type { KubeClient } from '../../kube/contract.ts';
import { type Lease, leases } from '../../kube/kinds.ts';
import type { Live } from '../../kube/objects.ts';
import { createReflector } from '../../kube/reflector.ts';

export interface ClaimsOptions {
  readonly client: KubeClient;
  readonly log: Log;
  readonly clock: Clock;
  /** The Lease's name, the same in every namespace. */
  readonly name: string;
  readonly operator: string;
  /** A Lease that does not change for this long has no holder any more. */
  readonly leaseDurationMs: number;
  /** How long the API server's own answer about a namespace counts. */
  readonly lookMs: number;
  readonly changed: (namespace: string) => void;
}

/** The namespaces that other installations have claimed for themselves. */
export interface Claims {
  holder(namespace: string): string | undefined;
  list(): readonly (readonly [namespace: string, operator: string])[];
  /** Asks the API server itself, unless it was asked a moment ago: the watch may be late. */
  look(namespace: string): Promise<void>;
  /** Resolves once all of them are known. */
  readonly synced: Promise<void>;
  run(signal: AbortSignal): Promise<void>;
}

interface Claim {
  readonly operator: string;
  readonly lease: Live<Lease>;
  readonly cancel: () => void;
}

export function createClaims(options: ClaimsOptions): Claims {
  const { client, log, clock, name, operator, leaseDurationMs, lookMs, changed } = options;
  const claims = new Map<string, Claim>();
  const looked = new Map<string, number>();

  const free = (namespace: string): void => {
    log.info('manages a namespace again: the operator that had it for itself is gone', { namespace });
    claims.get(namespace)?.cancel();
    claims.delete(namespace);
    changed(namespace);
  };

  const see = (lease: Live<Lease>): void => {
    const { namespace = '', resourceVersion } = lease.metadata;
    const known = claims.get(namespace);
    if (known?.lease.metadata.resourceVersion === resourceVersion) return;
    const { holderIdentity: holder, leaseDurationSeconds = 0 } = lease.spec ?? {};
    if (!holder || holder === operator) {
      if (known !== undefined) free(namespace);
      return;
    }
    known?.cancel();
    const cancel = clock.after(Math.max(leaseDurationMs, leaseDurationSeconds * 1000), () => void takeBack(namespace));
    claims.set(namespace, { operator: holder, lease, cancel });
    looked.delete(namespace);
    if (known?.operator === holder) return;
    log.info('leaves a namespace alone: another operator has it for itself', { namespace, acts: holder });
    changed(namespace);
  };

  /**
   * Deletes the Lease of a holder that seems to be gone. The holder may be about to renew it: the first of the two
   * writes counts.
   */
  const takeBack = async (namespace: string): Promise<void> => {
    const claim = claims.get(namespace);
    if (claim === undefined) return;
    const { uid, resourceVersion } = claim.lease.metadata;
    try {
      await client.delete(leases, { namespace, name }, { preconditions: { uid, resourceVersion } });
      if (claims.get(namespace) === claim) free(namespace);
    } catch (error) {
      log.warn('a namespace stays with an operator that seems to be gone; trying again', { namespace, error });
      if (claims.get(namespace) !== claim) return;
      claims.set(namespace, { ...claim, cancel: clock.after(lookMs, () => void takeBack(namespace)) });
    }
  };

  const reflector = createReflector<Lease>({
    client,
    type: leases,
    selection: { fieldSelector: `metadata.name=${name}` },
    log,
    clock,
    sink: {
      replace: (all) => {
        for (const lease of all) see(lease);
      },
      upsert: see,
      // A deleted Lease counts until it would have expired: its holder may not have noticed yet.
      remove: () => {},
    },
  });

  return {
    holder: (namespace) => claims.get(namespace)?.operator,
    list: () => [...claims].map(([namespace, claim]) => [namespace, claim.operator] as const),
    async look(namespace) {
      const now = clock.monotonic();
      if (now < (looked.get(namespace) ?? Number.NEGATIVE_INFINITY) + lookMs) return;
      const lease = await client.find(leases, { namespace, name });
      if (lease !== undefined) see(lease);
      if (!claims.has(namespace)) looked.set(namespace, now);
    },
    synced: reflector.synced,
    run: (signal) => reflector.run(signal),
  };
}
