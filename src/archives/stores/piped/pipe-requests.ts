/** What both ends of a piped store agree on. They speak HTTP/2, which lets several objects share one pipe. */
import { Duplex, type Readable, type Writable } from 'node:stream';
import type { StoreErrorCode } from '../store.ts';

/** It is sent as JSON, in the path. A list is answered with a line of JSON for each object. */
export type PipeRequest =
  | { readonly verb: 'head'; readonly key: string }
  | { readonly verb: 'get'; readonly key: string; readonly range?: { readonly start: number; readonly end?: number } }
  | { readonly verb: 'list'; readonly key: string; readonly after?: string | undefined; readonly isShallow?: boolean };

/** The body of an answer whose status is not 200. */
export interface PipeFailure {
  readonly code: StoreErrorCode;
  readonly message: string;
  readonly lacksRight: boolean;
}

export const SIZE_HEADER = 'size-bytes';
/** A pipe breaks like any connection, so an answer counts as whole only with this trailer. */
export const END_TRAILER = 'whole';

/** Node's types know only web streams here. */
export const joinStreams = (readable: Readable, writable: Writable): Duplex =>
  Duplex.from({ readable, writable } as never);
