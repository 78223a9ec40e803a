import type { status } from '../status.ts';

/** A unary call of `StatusClient`. */
export interface StatusCall {
  readonly path: string;
  readonly message: Buffer;
  /** The token of a user who has signed in. */
  readonly token: string | undefined;
  /** Called once. */
  readonly end: (outcome: Buffer | CallError) => void;
  /**
   * Called instead of `end` when the connection broke, or the server has not processed the call. Another connection may
   * succeed.
   */
  readonly retry: (error: CallError) => void;
}

/** Has the codes and messages of gRPC's library, so that `call-errors.ts` can read both. */
export class CallError extends Error {
  readonly code: status;
  readonly details: string;
  constructor(code: status, details: string) {
    super(details);
    this.code = code;
    this.details = details;
  }
}
