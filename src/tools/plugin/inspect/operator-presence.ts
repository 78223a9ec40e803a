/**
 * Whether an operator stands behind the status of a cluster. After a rollback of Kubernetes, every status comes from the backup, and stays
 * as it is until an operator works again.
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

/**
 * Returns a function that tells since when no operator has worked for a cluster. It answers undefined if one works, and also if the Leases
 * cannot tell: the user may not read them, or the cluster's operator holds none.
 */
export function askForOperators(session: Session): (cluster: AnyCluster) => Promise<string | undefined> {
  const { client, signal } = session;
  const asked = new Map<string, Promise<Lease | undefined>>();
  const readHeld = async (ref: ObjectRef) => {
    if (!asked.has(keyOf(ref))) {
      const hidden = (error: unknown) => (isForbidden(error) ? undefined : Promise.reject(error));
      asked.set(keyOf(ref), client.find(leases, ref, { signal }).catch(hidden));
    }
    const lease = await asked.get(keyOf(ref));
    const holder = lease?.spec?.holderIdentity;
    if (!lease || !holder || Number.isNaN(renewedAt(lease))) return undefined;
    const ageMs = session.now - renewedAt(lease);
    const hasExpired = ageMs > 1000 * (lease.spec?.leaseDurationSeconds ?? 0);
    return { holder, time: renewedAt(lease), works: ageMs < AWAY_MS, hasExpired };
  };
  return async ({ metadata: { namespace }, status }) => {
    const everywhere = await readHeld(EVERYWHERE_LEASE);
    // The usual case costs one request, however many namespaces there are.
    if (everywhere?.works && everywhere.holder === status?.operator) return undefined;
    const own = await readHeld({ namespace, name: NAMESPACE_LEASE });
    // The operator for all namespaces keeps off one whose own Lease has not expired.
    const held = (own && !own.hasExpired ? [own] : [own, everywhere]).filter((one) => one !== undefined);
    const isKnown = held.some(({ holder }) => holder === (status?.operator ?? holder));
    if (!isKnown || held.some(({ works }) => works)) return undefined;
    return timestamp(new Date(Math.max(...held.map(({ time }) => time))));
  };
}
