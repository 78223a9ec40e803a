/** The answer of `raftsman job survey`. All times are in milliseconds since 1970. */

import type { Fork } from '../../api/fork.ts';
import { MINUTE_MS } from '../../base/time-units.ts';

/** The last objects of a history may be dated a little after the restore that has ended it. */
export const OVERLAP_MS = MINUTE_MS;

/** What one store knows of a history: enough to compare it with the histories in other stores. */
export interface HistorySpan {
  readonly id: string;
  readonly from: number;
  readonly until: number;
  /** The highest one. */
  readonly revision: number;
  /** When the RaftCluster was created that had it. */
  readonly createdAt?: number | undefined;
  /** A restore has given that cluster its data. */
  readonly isRestored?: boolean | undefined;
  readonly fork?: Fork | undefined;
  readonly lacksSnapshot?: boolean | undefined;
}

/** What a store has under one cluster's name. `spans`: the newest first. */
export type FoundBackups =
  /** `otherNames`: some other clusters of the namespace that have backups there. */
  | { readonly kind: 'None'; readonly otherNames?: readonly string[] }
  /** The server accepts the credentials, but they may not list. */
  | { readonly kind: 'Denied'; readonly why: string }
  | {
      readonly kind: 'One';
      /** Of the cluster that has written last. */
      readonly clusterId: string;
      readonly writtenAt: number;
      /** The latest time that the backup's own dates have. Earlier than `writtenAt` in a bucket that was copied. */
      readonly datedAt: number;
      readonly spans: readonly HistorySpan[];
    }
  /** Only a person can tell which data are the right ones. */
  | {
      readonly kind: 'Unclear';
      readonly why: string;
      /** The newest that can be restored. */
      readonly histories: readonly string[];
      readonly spans: readonly HistorySpan[];
      /** The time of its newest archive, if that cannot be read and so is in no span. */
      readonly unknownUntil?: number | undefined;
      /** The credentials may not list archived changes. */
      readonly lacksChanges?: boolean | undefined;
    };
