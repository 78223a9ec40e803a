/** What a member has to offer that was away while its cluster got another lineage. */

import type { RaftCluster } from '../../../api/cluster.ts';
import { isOfRecovery } from '../../resources/replacement/kept-aside.ts';

export interface EarlierData {
  /** The data that a failed restore has put aside. Absent: the member's present ones. */
  readonly origin?: { readonly aside: number; readonly until: number };
  /** For the user, who has to accept them. */
  readonly words: string;
}

/** `lineage`: that of the member's present data. If a failed restore has made them, no client has ever seen them. */
export function findEarlierData({ status }: RaftCluster, member: string, lineage: number): EarlierData {
  const { keptAside = [], pastRestores = [] } = status ?? {};
  const replaced = keptAside.findLast((kept) => kept.lineage <= lineage);
  const isAttempt =
    replaced?.lineage === lineage - 1 &&
    !isOfRecovery(replaced) &&
    !pastRestores.some((restore) => restore.lineage >= lineage);
  if (!isAttempt || replaced.revision === undefined)
    return { words: `${member} has only data of lineage ${lineage}, from before a later restore or recovery` };
  return {
    origin: { aside: replaced.lineage, until: replaced.revision },
    words: `${member} has only the data from before ${replaced.record}, up to revision ${replaced.revision}`,
  };
}
