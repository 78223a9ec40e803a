import { StoreError } from './store.ts';

/** Keys to write have the same form in every store. No name begins with a dot. */
const pattern = /^[A-Za-z0-9_-][A-Za-z0-9._=+-]*(\/[A-Za-z0-9_-][A-Za-z0-9._=+-]*)*$/;
const limit = 1024;

/**
 * What the keys of a namespace's changes begin with. No namespace has a dot in its name, so no archive's key begins
 * like this.
 */
export const changesRoot = (namespace: string): string => `${namespace}.changes/`;

/** Whether a key, or its last name, looks like that of an object of changes. `archives/changes` has the exact form. */
export const isKeyOfChanges = (key: string): boolean => /(^|\/)\d{16}-from-[^/]+-[0-9a-f]{8}\.log$/.test(key);

export function checkKey(key: string): string {
  if (key.length <= limit && pattern.test(key)) return key;
  throw new StoreError(
    'STORE_KEY_INVALID',
    `"${key.slice(0, 200)}" is not a key: use up to ${limit} characters, names of A-Z a-z 0-9 . _ = + - that do not begin with a dot, separated by single slashes`,
  );
}

/** Keys to read can have any name, since other programs may have written them. But no key may lead out of the store. */
const unreadable = /\p{Cc}|(^|\/)\.\.?(\/|$)/u;

function checkReadable(key: string): void {
  if (/^s3:\/\//i.test(key))
    throw new StoreError(
      'STORE_KEY_INVALID',
      `"${key.slice(0, 200)}" is a URL: give the key alone, which is what follows the bucket`,
    );
  const bytes = Buffer.byteLength(key);
  if (bytes > 0 && bytes <= limit && !unreadable.test(key)) return;
  throw new StoreError(
    'STORE_KEY_INVALID',
    `${JSON.stringify(key.slice(0, 200))} is not a key: it must have up to ${limit} bytes, no line breaks, and no name that is . or ..`,
  );
}

/** Checks the beginning of a key to read. It may end in the middle of a name. */
export function checkPrefix(prefix: string): string {
  if (Buffer.byteLength(prefix) <= limit && !unreadable.test(prefix)) return prefix;
  throw new StoreError('STORE_KEY_INVALID', `"${prefix.slice(0, 200)}" is not the beginning of a key`);
}

/**
 * The possible meanings of a key to read. The first one that has an object counts. The key can be the store's own,
 * below `prefix`. Or it begins with the prefix, as the bucket or the volume lists it. With a namespace, only its
 * archives and changes are returned.
 */
export function readingsOf(key: string, prefix?: string, namespace?: string): readonly string[] {
  checkReadable(key);
  const readings = [
    key,
    ...(prefix !== undefined && key.startsWith(`${prefix}/`) && key !== `${prefix}/`
      ? [key.slice(prefix.length + 1)]
      : []),
  ];
  if (namespace === undefined) return readings;
  return readings.filter(
    (reading) => reading.startsWith(`${namespace}/`) || reading.startsWith(changesRoot(namespace)),
  );
}

/**
 * Reads the first of `readings` that exists. A refused one may be missing too: S3 refuses a missing object if the
 * credentials may not list. Any other error is thrown, since it does not tell whether there is an object.
 */
export async function readFirst<T>(
  key: string,
  readings: readonly string[],
  read: (reading: string) => Promise<T>,
): Promise<T> {
  let failure = new StoreError(
    'STORE_KEY_INVALID',
    `"${key}" is no archive of this namespace, and the store gives no others: set its spec.archives to AnyNamespace to read it`,
  );
  for (const [at, reading] of readings.entries()) {
    try {
      return await read(reading);
    } catch (error) {
      const code = error instanceof StoreError ? error.code : undefined;
      if (code !== 'STORE_KEY_MISSING' && code !== 'STORE_ACCESS_DENIED') throw error;
      // "Refused" says more than "missing".
      if (at === 0 || code === 'STORE_ACCESS_DENIED') failure = error as StoreError;
    }
  }
  throw failure;
}

/** Whether its name is one that restores find. */
export const isArchiveKey = (key: string): boolean => /-[0-9a-f]{8}\.snap$/.test(key);
