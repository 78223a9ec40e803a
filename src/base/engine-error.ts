/** How a call to members fails, or the reading of a state that they have sent. */

export type EngineErrorCode =
  /** No connection, no quorum, or no answer in time: `reason` says which. A retry may help. */
  | 'ENGINE_UNAVAILABLE'
  /** The member refused the call. A retry does not help. */
  | 'ENGINE_REFUSED'
  /**
   * The member answers, and refuses us: its users are on and ours is missing or lacks rights, or it does not accept our
   * certificate (`reason` is `tls` then). That says nothing about its health. A retry helps only after a person has
   * given us access.
   */
  | 'ENGINE_FORBIDDEN'
  /** The cluster refuses a change of members that could cost the quorum. Nothing was changed. */
  | 'ENGINE_UNSAFE'
  /**
   * The cluster is busy, such as with another change of members or move of the leader. Nothing was changed, and a retry
   * helps.
   */
  | 'ENGINE_BUSY'
  | 'ENGINE_MEMBER_EXISTS'
  | 'ENGINE_MEMBER_NOT_FOUND'
  /** A learner that has not caught up yet. A retry helps. */
  | 'ENGINE_LEARNER_BEHIND'
  | 'ENGINE_NOT_LEARNER'
  | 'ENGINE_NOT_LEADER'
  /** The snapshot's bytes do not match their checksum or announced size, or are no snapshot. */
  | 'ENGINE_SNAPSHOT_CORRUPT'
  /** The history at that revision is compacted away, or not there yet. */
  | 'ENGINE_REVISION_UNAVAILABLE'
  /** A request to `LiveKeys`, or its answer, is too large. */
  | 'ENGINE_TOO_LARGE'
  /** `LiveKeys` cannot write: the cluster is full, shut or corrupt. */
  | 'ENGINE_NOT_WRITABLE'
  /** The member is of another engine. */
  | 'ENGINE_MISTAKEN'
  /** Not an engine that this version knows. */
  | 'ENGINE_UNKNOWN'
  /** Not an endpoint URL. */
  | 'ENGINE_ENDPOINT_INVALID';

/** Why `ENGINE_UNAVAILABLE`. */
export type Unavailable =
  /** No process listens at the address: it has ended, or has not started yet. */
  | 'refused'
  /** The address cannot be reached, or does not exist: the machine or the network path to it is gone. */
  | 'unreachable'
  /** A process has the port and does not answer: it is slow, or hangs if this goes on. */
  | 'timeout'
  /** The member answers, and knows no leader or reaches no quorum. */
  | 'noLeader'
  /** The connection broke in the middle, or the member is about to stop. */
  | 'interrupted'
  /** The TLS handshake failed: certificates do not fit. */
  | 'tls'
  /** The caller's own signal. */
  | 'cancelled';

export class EngineError extends Error {
  override readonly name = 'EngineError';
  readonly code: EngineErrorCode;
  /** Of `ENGINE_UNAVAILABLE`; `tls` of `ENGINE_FORBIDDEN`. */
  readonly reason: Unavailable | undefined;
  constructor(code: EngineErrorCode, message: string, options?: { cause?: unknown; reason?: Unavailable }) {
    super(message, options);
    this.code = code;
    this.reason = options?.reason;
  }
}

/** A retry fails too, until a person grants a right or provides another Secret. */
export class NotAllowedError extends EngineError {
  constructor(refusal: EngineError, words: string) {
    super(refusal.code, words, { cause: refusal, reason: refusal.reason });
  }
}
