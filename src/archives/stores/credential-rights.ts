/** Finds out what a store's credentials may do, before it is needed and without leaving anything in the store. */
import { StoreError } from './store.ts';

/**
 * Requests for objects that do not exist. Credentials without the right are refused. With the right, the server says that the object is
 * missing.
 */
export interface Probes {
  /** Lists one object at most. */
  list(prefix: string): Promise<unknown>;
  write(key: string): Promise<unknown>;
  read(key: string): Promise<unknown>;
  /** What the provider calls these rights. */
  readonly rights: {
    readonly list: string;
    readonly write: string;
    readonly read: string;
    /** What else can prevent writing if the credentials have the right. */
    readonly unlessWrites?: string;
  };
}

/**
 * Throws unless the credentials may list the store or write to it. Resolves to messages about what will not work. If listing works, only
 * `thorough` looks for more. `within`: what the caller's keys begin with, since rights can be limited to that.
 */
export async function checkRights(
  probes: Probes,
  { within = '', thorough = false }: { readonly within?: string; readonly thorough?: boolean },
): Promise<readonly string[]> {
  const { list, write, read, unlessWrites = '' } = probes.rights;
  const key = `${within}raftsman-looks-for-its-rights`;
  let refusal = await refusalOf(probes.list(''));
  if (refusal !== undefined && within !== '') refusal = await refusalOf(probes.list(within));
  if (refusal !== undefined) {
    if (await isAllowed(probes.write(key)))
      return [
        `its credentials may not list it (${list}): a RaftSnapshot that is created again does not find its archive, and a missing archive looks like a forbidden one`,
      ];
    throw refusal;
  }
  if (!thorough) return [];
  const writes = await isAllowed(probes.write(key));
  const reads = await isAllowed(probes.read(key));
  return [
    ...(writes
      ? []
      : [`its credentials may not write to it (${write}): restores work, snapshots will fail${unlessWrites}`]),
    ...(reads
      ? []
      : [
          `its credentials may not read from it (${read}): snapshots work, and nothing can be verified or restored with them`,
        ]),
  ];
}

/** The refusal, if the credentials are valid but may not list. Other errors are thrown. */
async function refusalOf(asked: Promise<unknown>): Promise<StoreError | undefined> {
  try {
    await asked;
    return undefined;
  } catch (error) {
    if (error instanceof StoreError && error.lacksRight) return error;
    throw error;
  }
}

/**
 * Whether the credentials have the right. The server has answered before and knows them, so any error but a missing right means yes: some
 * servers have errors of their own for a missing object, and slow ones exceed the caller's time.
 */
async function isAllowed(asked: Promise<unknown>): Promise<boolean> {
  try {
    await asked;
    return true;
  } catch (error) {
    const { code, cause, lacksRight } = error as StoreError;
    if (code === 'STORE_ABORTED' && (cause as Error | undefined)?.name !== 'TimeoutError') throw error;
    return !lacksRight;
  }
}
