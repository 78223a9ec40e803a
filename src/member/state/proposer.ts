/** The part of the member's driver that the state needs: it proposes entries. */
import type { EtcdError } from '../../etcd/errors.ts';
import type { ConfigurationChange, Index } from '../raft/types.ts';

/** A change of the configuration. */
export interface ProposedChange {
  readonly change: ConfigurationChange;
  readonly context: string;
  readonly basedOn: Index;
}

export interface Proposer {
  /**
   * Proposes an entry with these bytes. It has succeeded when the entry reaches `KeyValues.apply`, so nothing is
   * reported here. If the entry does not arrive in time, the driver calls `lost`, once: the entry will certainly not be
   * applied, or the driver gives up. The driver may propose it again while `awaited` returns true: an entry that was
   * applied must not be applied twice. May throw an `EtcdError` at once (too many requests).
   */
  propose(data: Uint8Array, lost: (error: EtcdError) => void, awaited: () => boolean): void;
  /** The same for a change of the configuration. */
  change(change: ProposedChange, lost: (error: EtcdError) => void, awaited: () => boolean): void;
}
