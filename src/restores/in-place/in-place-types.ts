/** What a restore into an existing cluster knows beside what every restore knows. */

import type { RevisionSample } from '../../api/compaction.ts';
import type { RaftRestore } from '../../api/restore.ts';
import type { Live } from '../../kube/objects.ts';
import type { ReplacedMembers } from '../replacement/replaced-members.ts';
import type { RestoreObserved } from '../restore-types.ts';
import type { SafetyFacts } from '../source/safety-snapshot.ts';
export interface InPlaceFacts {
  readonly replaced?: ReplacedMembers | undefined;
  /** When the cluster reached which revision, as far as the operator knows. */
  readonly revisions?: readonly RevisionSample[];
  /** How many earlier states the members still keep on their disks. */
  readonly kept?: number | undefined;
  /** The restore that `source.undoOf` names. */
  readonly undone?: Live<RaftRestore> | undefined;
}

export type InPlaceObserved = RestoreObserved & SafetyFacts & InPlaceFacts;
