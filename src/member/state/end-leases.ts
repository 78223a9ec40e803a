/** Drops or marks the leases in a member's new data that a restore must end (archives/format/changed-leases.ts). */
import {
  type Earlier,
  encodeLeasedKeys,
  type KeysByLease,
  markSeconds,
  mayEndLeases,
  planLeaseEnds,
} from '../../archives/format/changed-leases.ts';
import type { Lineage } from '../../base/lineage.ts';
import type { MvccStore } from '../mvcc/store.ts';

/** Changes the leases of the state with which a lineage begins, and no key. */
export type EndLeases = (restored: MvccStore) => void;

/** Undefined: no lease has to end. */
export function prepareLeaseEnds(earlier: Earlier, lineage: Lineage): EndLeases | undefined {
  if (!mayEndLeases(earlier, lineage)) return undefined;
  return (restored) => {
    const { dropped, marks } = planLeaseEnds(readKeysByLease(restored), earlier, lineage);
    for (const id of dropped) restored.revokeLease(id);
    for (const id of marks) restored.grantLease(id, markSeconds);
  };
}

export const readKeysByLease = (store: Pick<MvccStore, 'leases' | 'leasedKeys'>, limit = Infinity): KeysByLease =>
  new Map(
    [...store.leases.values()]
      .filter(({ ttl }) => ttl <= limit)
      .map(({ id }) => [id, encodeLeasedKeys(store.leasedKeys(id))]),
  );
