/**
 * The state of one member at one revision in three values. Equal on all members of a cluster, and equal before a
 * snapshot and after its restore, but for the revision.
 */
export interface Fingerprint {
  readonly revision: number;
  readonly keys: number;
  /**
   * Opaque; compared for equality only. The key-value engines give a SHA-256 over all keys with their values, in
   * hexadecimal.
   */
  readonly hash: string;
}
