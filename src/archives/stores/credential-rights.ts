/** Finds out what a store's credentials may do, before it is needed and without leaving anything in the store. */
import { type CheckOptions, type StoredObject, StoreError } from './store.ts';

/**
 * Requests for objects that do not exist. Credentials without the right are refused. With the right, the server says
 * that the object is missing.
 */
export interface Probes {
  /** Lists one object at most. */
  list(prefix: string): Promise<unknown>;
  write(key: string): Promise<unknown>;
  read(key: string): Promise<unknown>;
  /** Only for a server that may refuse a missing object in spite of the right to read. */
  readonly listObjects?: ((prefix: string) => AsyncIterable<StoredObject>) | undefined;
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
 * Throws unless the credentials may list the store or write to it. Resolves to messages about what will not work. If
 * listing works, only `thorough` looks for more. `within`: what the caller's keys begin with, since rights can be
 * limited to that.
 */
export async function checkRights(
  probes: Probes,
  { within = '', thorough = false, readOnly = false }: CheckOptions,
): Promise<readonly string[]> {
  const { list, write, unlessWrites = '' } = probes.rights;
  const key = `${within}raftsman-looks-for-its-rights`;
  let refusal = await refusalOf(probes.list(''));
  if (refusal !== undefined && within !== '') refusal = await refusalOf(probes.list(within));
  if (refusal !== undefined) {
    if (!readOnly && (await isAllowed(probes.write(key))))
      return [
        `its credentials may not list it (${list}): a RaftSnapshot that is created again does not find its archive, and a missing archive looks like a forbidden one`,
      ];
    throw refusal;
  }
  if (!thorough) return [];
  const writes = readOnly || (await isAllowed(probes.write(key)));
  const reads = await isAllowed(probes.read(key));
  return [
    ...(writes
      ? []
      : [`its credentials may not write to it (${write}): restores work, snapshots will fail${unlessWrites}`]),
    ...(reads ? [] : await explainRefusedRead(probes, within)),
  ];
}

const OR_ONLY_MISSING = 'or its server refuses only objects that do not exist';

/** Whether this note of `checkRights` is wrong once an object has been read. */
export const isNoteAboutReading = (note: string): boolean => note.endsWith(OR_ONLY_MISSING);

/** Some servers refuse a missing object in spite of the right to read. Only an existing one shows the difference. */
async function explainRefusedRead({ listObjects, read, rights }: Probes, within: string): Promise<readonly string[]> {
  const lack = `its credentials may not read from it (${rights.read})`;
  if (listObjects) {
    const existing = await firstKeyOf(listObjects(within)).catch(() => undefined);
    if (existing === undefined) return [`either ${lack}, which restores need, ${OR_ONLY_MISSING}`];
    if (await isAllowed(read(existing))) return [];
  }
  return [`${lack}: snapshots work, and nothing can be verified or restored with them`];
}

async function firstKeyOf(objects: AsyncIterable<StoredObject>): Promise<string | undefined> {
  for await (const { key } of objects) return key;
  return undefined;
}

/** The refusal, if the credentials are valid but may not list. Other errors are thrown. */
async function refusalOf(request: Promise<unknown>): Promise<StoreError | undefined> {
  try {
    await request;
    return undefined;
  } catch (error) {
    if (error instanceof StoreError && error.lacksRight) return error;
    throw error;
  }
}

/**
 * Whether the credentials have the right. The server has answered before and knows them, so any error but a missing
 * right means yes: some servers have errors of their own for a missing object, and slow ones exceed the caller's time.
 */
async function isAllowed(request: Promise<unknown>): Promise<boolean> {
  try {
    await request;
    return true;
  } catch (error) {
    const { code, cause, lacksRight } = error as StoreError;
    if (code === 'STORE_ABORTED' && (cause as Error | undefined)?.name !== 'TimeoutError') throw error;
    return !lacksRight;
  }
}
