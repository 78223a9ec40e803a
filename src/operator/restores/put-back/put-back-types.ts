/** What a restore of keys or objects knows once its cluster exists. */

import type { AnyCluster } from '../../../api/cluster.ts';
import type { RaftCompactionPolicy } from '../../../api/compaction.ts';
import type { Live } from '../../../kube/objects.ts';
import type { InPlaceObserved } from '../in-place/in-place-types.ts';
import type { SafetyFacts } from '../source/safety-snapshot.ts';

export interface PutBackFacts {
  /** The snapshot that the restore in `source.undoOf` took before it wrote. */
  readonly undoneSafety?: SafetyFacts | undefined;
  readonly compactionPolicies?: readonly Live<RaftCompactionPolicy>[];
}

export type PutBackObserved = InPlaceObserved & PutBackFacts;

export type Putting = PutBackObserved & { readonly cluster: Live<AnyCluster> };
