/** What the operator answers to the page in the browser. */
import type { ClusterDetails, ClusterRow, Group, Named, PolicyRow, RunRow, StoreRow } from '../health/shown.ts';

/** The header for a reader's token. The API server removes `Authorization` from what it passes to a Service. */
export const TOKEN_HEADER = 'x-raftsman-token';

/** The header in which the plugin names the context of its kubeconfig, encoded as in a URL. */
export const CONTEXT_HEADER = 'x-raftsman-context';

export interface PageAnswer<T> {
  /** The operator's time, in milliseconds: the reader's clock may be wrong. */
  readonly now: number;
  readonly reader: string;
  /** The reader's name for this Kubernetes cluster, which has none of its own. */
  readonly context?: string;
  /** Those in which the list has rows, also if only one is asked for. */
  readonly namespaces: readonly string[];
  /** The kinds that the answer lacks in some namespace, since the reader may not list them. */
  readonly forbidden: readonly string[];
  readonly data: T;
}

/** The first rows of a list. */
export interface Listed<T> {
  readonly rows: readonly T[];
  readonly total: number;
}

export interface Clusters extends Listed<ClusterRow> {
  /** Of all clusters, also if only those in one state are listed. */
  readonly counts: Readonly<Record<Group, number>>;
  /** Restores and recoveries that have not ended. */
  readonly runs: readonly RunRow[];
  /** Those that have left disks or backups. */
  readonly deleted: Listed<Named>;
}

export interface Backups {
  readonly policies: Listed<PolicyRow>;
  readonly stores: Listed<StoreRow>;
}

export interface Hit extends Named {
  readonly kind: string;
  /** The cluster that it belongs to, if that has a page. */
  readonly cluster?: string;
  /** What its status says. */
  readonly says: string;
  /** Only for a cluster. */
  readonly health?: Pick<ClusterRow, 'state' | 'summary'>;
}

export interface DeletedCluster extends Named, Pick<ClusterDetails, 'snapshots' | 'snapshotCount'> {
  readonly isDeleted: true;
  /** The next step towards its data. A command is only given if it would run now. */
  readonly cure: { readonly words: string; readonly command?: string };
  /** The restores that are to create it again. */
  readonly runs?: readonly RunRow[];
}

/** The values of a cluster from this time until that of the next sample. A value is absent while it is unknown. */
export interface Sample {
  readonly time: number;
  readonly sizeBytes?: number | undefined;
  readonly keys?: number | undefined;
  readonly lag?: number | undefined;
  readonly leader?: string | undefined;
}

export interface SampleHistory {
  readonly from: number;
  readonly to: number;
  readonly source: 'memory' | 'Prometheus';
  /** Why Prometheus is not the source although the operator has its address, or why numbers are missing. */
  readonly problem?: string;
  readonly samples: readonly Sample[];
}

interface EventRow {
  readonly name: string;
  /** The kind and the name of its object. */
  readonly about: string;
  readonly time: string;
  readonly isWarning: boolean;
  readonly reason: string;
  readonly message: string;
}

export interface Events {
  /** The newest first. Absent: the reader may not list events. */
  readonly rows?: readonly EventRow[];
  /** In place of `rows`: the other objects whose events belong to the cluster, for the plugin to list them. */
  readonly related?: readonly string[];
}

/** The body of every answer with another status than 200. */
export interface ErrorBody {
  readonly message: string;
}
