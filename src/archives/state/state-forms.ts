/**
 * Finds out from an archive's state what its metadata do not tell: the past, and facts that the earliest archives lack.
 */
import type { FileHandle } from 'node:fs/promises';
import type { EngineType } from '../../api/cluster.ts';
import type { ReadAt } from '../format/etcd/bolt.ts';
import type { EtcdStateFacts } from '../format/etcd-state-facts.ts';
import { digestState, openEmbeddedHistory } from './embedded/embedded-history.ts';
import { openEtcdHistory } from './etcd/etcd-history.ts';
import { readStateFacts } from './etcd/users-and-alarms.ts';
import type { StateHistory } from './state-history.ts';

export interface StateForm {
  /** `file`: a whole state. */
  openHistory(file: FileHandle): Promise<StateHistory>;
  /** What a state in a file holds beside the keys. Absent where states hold nothing that the archive does not tell. */
  readonly readFacts?: (read: ReadAt) => Promise<EtcdStateFacts>;
  /** For archives of earlier releases whose hash differs from that of today's members. Absent where there are none. */
  readonly earlierHash?: EarlierHash;
}

interface EarlierHash {
  /** Whether a hash in an archive is one of those. */
  is(hash: string): boolean;
  /** Computes the hash that today's members give for the state in a file. `folder`: for temporary files. */
  renew(file: FileHandle, options: { readonly folder: string; readonly signal?: AbortSignal }): Promise<string>;
}

export const stateForms: Readonly<Record<EngineType, StateForm>> = {
  // The hash in the earliest archives is the CRC-32C over a member's history, which a restore does not keep.
  Embedded: {
    openHistory: openEmbeddedHistory,
    earlierHash: { is: (hash) => hash.length === 8, renew: async (...state) => (await digestState(...state)).hash },
  },
  Etcd: { openHistory: openEtcdHistory, readFacts: readStateFacts },
};
