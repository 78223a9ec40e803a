/** An operation on a store in the network, and the message when it fails. */
import { capitalize } from '../../base/capitalize.ts';
import { StoreError, type StoreErrorCode, type StoreErrorOptions } from './store.ts';

export interface StoreOperation {
  readonly verb: 'reach' | 'list' | 'look up' | 'read' | 'write' | 'delete';
  /** Empty if the operation concerns the whole store. */
  readonly key: string;
  readonly signal?: AbortSignal;
  /** The caller wants to know the server's present state, so a server that is away is not waited for. */
  readonly now?: boolean;
  /** The object is to be locked, which needs more rights. */
  readonly locks?: boolean;
}

/** An operation and the store that it is for. */
export interface Attempt<Spec> extends StoreOperation {
  readonly location: string;
  readonly spec: Spec;
}

/** How many characters of a server's own message are shown. */
const longestQuote = 500;

/** `advice` says what to do, `serverMessage` is the server's own message. Either may be empty. */
export function operationError(
  code: StoreErrorCode,
  { verb, key, location }: Attempt<unknown>,
  { advice, serverMessage }: { readonly advice: string; readonly serverMessage: string },
  options?: StoreErrorOptions,
): StoreError {
  const what = key === '' ? `cannot ${verb} ${location}` : `cannot ${verb} "${key}" in ${location}`;
  const quote = serverMessage.length > longestQuote ? `${serverMessage.slice(0, longestQuote)}…` : serverMessage;
  // A name of a field or a server keeps its spelling.
  const sentences = [what, capitalize(advice), quote && `Details: ${quote}`];
  return new StoreError(code, sentences.filter(Boolean).join('. '), { ...options, serverMessage });
}

export function stoppedError(key: string, cause: unknown): StoreError {
  return new StoreError('STORE_ABORTED', `stopped while working on "${key}"`, { cause });
}

interface Unlocked {
  readonly cause?: unknown;
  /** The key of the archive, if it was stored without a lock and could not be deleted. */
  readonly left?: string | undefined;
}

/** The error if an archive was to be locked, and this store has no locks. `cure`: what to turn on. */
export function notLockableError(location: string, cure: string, { cause, left }: Unlocked = {}): StoreError {
  const rest = left === undefined ? '' : `. "${left}" was written without a lock, and could not be deleted: delete it`;
  const reason = cause instanceof Error && cause.message !== '' ? `: ${cause.message}` : '';
  return new StoreError(
    'STORE_NOT_LOCKABLE',
    `${location} does not lock archives, as lockDays asks: ${cure}, or leave out lockDays${rest}${reason}`,
    { cause },
  );
}
