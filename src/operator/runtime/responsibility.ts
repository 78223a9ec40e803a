/**
 * Decides which of several installations acts for a namespace. Each records where it acts, in Leases that the others
 * can see:
 *
 * - an installation for certain namespaces holds a Lease in each of them;
 * - an installation for all namespaces holds a Lease in `default`, and keeps off every namespace that one of the former
 *   has.
 *
 * The pods of one installation agree on a leader by a Lease of their own. Only the pod that leads takes part here.
 */

import { EVERYWHERE_LEASE, NAMESPACE_LEASE } from '../../api/operator-leases.ts';
import { type Clock, pause } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import type { KubeClient } from '../../kube/contract.ts';
import { ApiError, isAlreadyExists, namespaceEnds } from '../../kube/errors.ts';
import { leases } from '../../kube/kinds.ts';
import { createClaims } from './claims.ts';
import { createTenure, type Tenure } from './tenure.ts';

export interface LeaseTimings {
  /** An installation that has not renewed its Lease for this long is gone. */
  readonly leaseDurationMs: number;
  readonly renewDeadlineMs: number;
  readonly retryPeriodMs: number;
  /** How long a look at a namespace allows writing there. An installation that stands by looks this often. */
  readonly lookMs: number;
  /**
   * How long an installation that claims a namespace waits before it acts: longer than `lookMs`, so that all others
   * have looked.
   */
  readonly settleMs: number;
}

/**
 * Long enough for a pod to move to another node and pull its image there. Otherwise it would lose its namespaces to
 * another operator.
 */
export const PATIENCE: LeaseTimings = {
  leaseDurationMs: 300_000,
  renewDeadlineMs: 240_000,
  retryPeriodMs: 20_000,
  lookMs: 5_000,
  settleMs: 10_000,
};

/**
 * After this many refusals (403) in a row the Role is missing. One that was just granted is not known to every API
 * server at once.
 */
const REFUSALS = 10;

export interface ResponsibilityOptions {
  /** Writes only while this process leads its installation. */
  readonly client: KubeClient;
  readonly log: Log;
  readonly clock: Clock;
  /** This installation, `namespace/name`: the same for all its pods. */
  readonly operator: string;
  /** The namespaces that it was told to watch; all if absent. */
  readonly namespaces?: readonly string[];
  readonly labels: Readonly<Record<string, string>>;
  readonly patience?: LeaseTimings;
  /** Whether a watched namespace exists, and has the operator's Role. */
  readonly isReadable?: (namespace: string) => boolean;
  /** Called when another installation, or this one, has begun to act in this namespace; in all if absent. */
  readonly changed: (namespace?: string) => void;
}

export interface Responsibility {
  /** Whether this installation acts for a namespace, as far as is known now. */
  acts(namespace: string): boolean;
  /** The operator that acts for it instead, if that is known. */
  other(namespace: string): string | undefined;
  /** Asked before each write. Rejects with ManagedElsewhereError unless this installation may write there. */
  guard(namespace: string | undefined): Promise<void>;
  /** Where another installation acts; `''` stands for all namespaces. */
  elsewhere(): readonly (readonly [namespace: string, operator: string])[];
  run(signal: AbortSignal): Promise<void>;
}

class ManagedElsewhereError extends Error {
  readonly code: string = 'MANAGED_ELSEWHERE';
  constructor(namespace: string, other: string | undefined) {
    super(`not sent: ${other ?? 'perhaps another operator'} acts for namespace ${namespace}, not this one`);
    this.name = 'ManagedElsewhereError';
  }
}

export function createResponsibility(options: ResponsibilityOptions): Responsibility {
  const {
    client,
    log,
    clock,
    operator,
    namespaces,
    labels,
    patience = PATIENCE,
    isReadable = () => true,
    changed,
  } = options;
  const { leaseDurationMs, renewDeadlineMs, retryPeriodMs, lookMs, settleMs } = patience;
  const periods = { leaseDurationMs, renewDeadlineMs, retryPeriodMs, lookPeriodMs: lookMs };
  const terms = { client, log, clock, operator, labels, ...periods };
  /** By namespace; `''` for all. */
  const tenures = new Map<string, Tenure>(
    namespaces?.map((namespace) => {
      const lease = { namespace, name: NAMESPACE_LEASE };
      return [namespace, createTenure({ ...terms, lease, settleMs, changed: () => changed(namespace) })];
    }) ?? [['', createTenure({ ...terms, lease: EVERYWHERE_LEASE, settleMs: 0, changed: () => changed() })]],
  );
  const claims =
    namespaces === undefined
      ? createClaims({ client, log, clock, operator, name: NAMESPACE_LEASE, leaseDurationMs, lookMs, changed })
      : undefined;
  /**
   * By the keys of `tenures`. Absent: nothing is done yet. alone: the operator may not see the Lease, so it acts as if
   * there were no other.
   */
  const views = new Map<string, 'open' | 'alone'>();

  const placeOf = (namespace: string) => (namespaces === undefined ? '' : namespace);
  const other = (namespace: string) => claims?.holder(namespace) ?? tenures.get(placeOf(namespace))?.holder;
  const acts = (namespace: string): boolean => {
    const view = views.get(placeOf(namespace));
    if (view !== 'open') return view === 'alone';
    return claims?.holder(namespace) === undefined && tenures.get(placeOf(namespace))?.held === true;
  };

  /** Creates the Lease if it is missing, without a holder. */
  const tryRights = async (place: string): Promise<void> => {
    if (claims) await client.list(leases, { fieldSelector: `metadata.name=${NAMESPACE_LEASE}`, limit: 1 });
    const metadata = place === '' ? EVERYWHERE_LEASE : { namespace: place, name: NAMESPACE_LEASE };
    if ((await client.find(leases, metadata)) !== undefined) return;
    const lease = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: { ...metadata, labels } };
    await client.create(leases, lease).catch((error: unknown) => {
      if (!isAlreadyExists(error)) throw error;
    });
  };

  /** Whether the operator may read and create its Lease. Waits for a namespace that is gone, or is being deleted. */
  const permitted = async (place: string, signal: AbortSignal): Promise<boolean> => {
    for (let refusals = 0; !signal.aborted; await pause(clock, 1000, signal)) {
      if (!isReadable(place)) continue;
      try {
        await tryRights(place);
        return true;
      } catch (error) {
        if (namespaceEnds(error)) continue;
        const refused = error instanceof ApiError && error.status === 403;
        if (refused && ++refusals === REFUSALS) {
          log.warn(
            'acts as if it were the only operator, since it may not see or create the Leases of operators: grant what the chart’s roles grant',
            { error },
          );
          return false;
        }
        if (!refused) log.warn('the Leases of other operators cannot be read; trying again', { error });
      }
    }
    return false;
  };

  const hold = async (place: string, tenure: Tenure, signal: AbortSignal): Promise<void> => {
    const isOpen = await permitted(place, signal);
    if (signal.aborted) return;
    const running = isOpen ? [tenure.run(signal)] : [];
    if (isOpen && claims) {
      running.push(claims.run(signal));
      const ended = new Promise<void>((done) => signal.addEventListener('abort', () => done(), { once: true }));
      await Promise.race([claims.synced, ended]);
    }
    views.set(place, isOpen ? 'open' : 'alone');
    changed(place || undefined);
    await Promise.all(running);
  };

  return {
    acts,
    other,
    async guard(namespace) {
      if (namespace === undefined || views.get(placeOf(namespace)) === 'alone') return;
      if (acts(namespace)) await claims?.look(namespace);
      if (!acts(namespace)) throw new ManagedElsewhereError(namespace, other(namespace));
    },
    elsewhere: () => [
      ...[...tenures].flatMap(([namespace, { holder }]) =>
        holder === undefined ? [] : [[namespace, holder] as const],
      ),
      ...(claims?.list() ?? []),
    ],
    async run(signal) {
      await Promise.all([...tenures].map(([place, tenure]) => hold(place, tenure, signal)));
    },
  };
}
