import type { RecordView } from '../../format/etcd/record-view.ts';

/** One change, as a watch tells it. */
export interface AppendedChange {
  readonly revision: number;
  /** Its place among the changes of that revision, from 0. */
  readonly sub: number;
  readonly isDeletion: boolean;
  /** An `mvccpb.KeyValue`. */
  readonly record: Buffer;
}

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
  add(change: AppendedChange, fields: RecordView): void;
  /** Writes what was added, so that memory stays small. */
  flush(): Promise<void>;
  /** Makes the file a whole state again. `leases` replace the state's own. */
  close(revision: number, leases: readonly GrantedLease[]): Promise<void>;
}
