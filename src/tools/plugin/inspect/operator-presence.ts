/**
 * Whether an operator stands behind the status of a cluster. After a rollback of Kubernetes, every status comes from
 * the backup, and stays as it is until an operator works again.
 */
import type { AnyCluster } from '../../../api/cluster.ts';
import { EVERYWHERE_LEASE, NAMESPACE_LEASE } from '../../../api/operator-leases.ts';
import { timestamp } from '../../../api/timestamp.ts';
import { MINUTE_MS } from '../../../base/time-units.ts';
import { type Lease, leases } from '../../../kube/kinds.ts';
import { keyOf, type ObjectRef } from '../../../kube/objects.ts';
import { isForbidden, type Session } from '../session.ts';

/** An operator renews its Lease every 20 seconds, and a new pod needs a moment to take over. */
const AWAY_MS = 2 * MINUTE_MS;

/** By the API server's clock, which dates each write of a field. `renewTime` is by the clock of the operator's node. */
function renewedAt({ metadata, spec }: Lease): number {
  const renewal = metadata.managedFields?.find(({ fieldsV1 }) => 'f:renewTime' in Object(fieldsV1?.['f:spec']));
  return Date.parse(renewal?.time ?? spec?.renewTime ?? '');
}

export const HIDDEN_LEASE = "You may not read the operator's Lease, so the status may be out of date.";

/** Empty if an operator works for the cluster, and also if its operator holds no Lease. */
interface Presence {
  /** Since when no operator has worked for the cluster. */
  readonly unattendedSince?: string;
  /** The user may not read a Lease, and the other one does not tell either. */
  readonly isLeaseHidden?: boolean;
}

/** The function that it returns reads each Lease once. */
export function askForOperators(session: Session): (cluster: AnyCluster) => Promise<Presence> {
  const { client, signal } = session;
  const requests = new Map<string, Promise<Lease | undefined>>();
  const refused = new Set<string>();
  const readLease = async (ref: ObjectRef) => {
    if (!requests.has(keyOf(ref))) {
      const noteRefusal = (error: unknown) => {
        if (!isForbidden(error)) throw error;
        refused.add(keyOf(ref));
        return undefined;
      };
      requests.set(keyOf(ref), client.find(leases, ref, { signal }).catch(noteRefusal));
    }
    const lease = await requests.get(keyOf(ref));
    const holder = lease?.spec?.holderIdentity;
    if (!lease || !holder || Number.isNaN(renewedAt(lease))) return undefined;
    const ageMs = session.now - renewedAt(lease);
    const hasExpired = ageMs > 1000 * (lease.spec?.leaseDurationSeconds ?? 0);
    return { holder, time: renewedAt(lease), works: ageMs < AWAY_MS, hasExpired };
  };
  return async ({ metadata: { namespace }, status }) => {
    const everywhere = await readLease(EVERYWHERE_LEASE);
    // The usual case costs one request, however many namespaces there are.
    if (everywhere?.works && everywhere.holder === status?.operator) return {};
    const ownRef = { namespace, name: NAMESPACE_LEASE };
    const own = await readLease(ownRef);
    // The operator for all namespaces keeps off one whose own Lease has not expired.
    const held = (own && !own.hasExpired ? [own] : [own, everywhere]).filter((candidate) => candidate !== undefined);
    const isKnown = held.some(({ holder }) => holder === (status?.operator ?? holder));
    if (!isKnown) return { isLeaseHidden: [EVERYWHERE_LEASE, ownRef].some((ref) => refused.has(keyOf(ref))) };
    if (held.some(({ works }) => works)) return {};
    return { unattendedSince: timestamp(new Date(Math.max(...held.map(({ time }) => time)))) };
  };
}
