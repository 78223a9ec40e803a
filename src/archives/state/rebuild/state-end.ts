import type { ChangeEntry } from '../../changes/change-entries.ts';
import type { RecordView } from '../../format/etcd/record-view.ts';

export interface GrantedLease {
  /** Decimal. */
  readonly id: string;
  readonly ttl: number;
}

/** The end of a state in a file, where further changes are written. */
export interface StateEnd {
  /** The state's revision before the first change. */
  readonly revision: number;
  /** The seconds that were granted to each of the state's leases, by its decimal ID. */
  readonly leases: ReadonlyMap<string, number>;
  /** `fields`: of the change's record. Both are valid until the call returns. */
  add(change: ChangeEntry, fields: RecordView): void;
  /** Writes what was added, so that memory stays small. */
  flush(): Promise<void>;
  /** Makes the file a whole state again. `leases` replace the state's own. */
  close(revision: number, leases: readonly GrantedLease[]): Promise<void>;
}
