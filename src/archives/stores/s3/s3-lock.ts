/** Locks on archives in a bucket of S3. */
import type { S3Client } from '@aws-sdk/client-s3';
import { timestamp } from '../../../api/timestamp.ts';
import type { Sdk } from './s3-client.ts';

interface Connection {
  readonly sdk: Sdk;
  readonly client: S3Client;
}

interface LockedObject {
  readonly Bucket: string;
  readonly Key: string;
}

interface Options {
  readonly abortSignal: AbortSignal | undefined;
}

/**
 * Headers of an upload that protect the object from deletion and replacement until then. Under the other mode,
 * GOVERNANCE, clients with the right to bypass the lock could still do both.
 */
export function lockFor(until: Date | undefined) {
  return until === undefined ? {} : ({ ObjectLockMode: 'COMPLIANCE', ObjectLockRetainUntilDate: until } as const);
}

/** How servers refuse a lock in a bucket that has none. Each has its own message, and some have no message. */
const withoutLock =
  /missing object ?lock ?config|object ?lock ?configuration ?(does not exist|not ?found)|object lock is not enabled/i;

/**
 * Whether an upload was refused because its bucket locks nothing. If the refusal does not tell, the bucket's settings
 * are read.
 */
export async function isWithoutLock(
  { sdk, client }: Connection,
  { Bucket }: Pick<LockedObject, 'Bucket'>,
  refusal: unknown,
  options: Options,
): Promise<boolean> {
  const { name = '', message = '' } = refusal as { readonly name?: string; readonly message?: string };
  if (saysNoLock(refusal)) return true;
  if (!isUnknownTo(refusal)) return false;
  try {
    const { ObjectLockConfiguration } = await client.send(
      new sdk.GetObjectLockConfigurationCommand({ Bucket }),
      options,
    );
    return ObjectLockConfiguration?.ObjectLockEnabled !== 'Enabled';
  } catch (error) {
    if (isUnknownTo(error)) return true;
    // The credentials may not read the settings. If the refusal gives no reason, the lock is the most likely one.
    return statusOf(error) === 403 && (name === 'NotImplemented' || /^(Unknown.*)?$/.test(message));
  }
}

/** Whether the server does not know the request, or has no such setting. */
function isUnknownTo(error: unknown): boolean {
  return [400, 404, 405, 501].includes(statusOf(error));
}

function statusOf(error: unknown): number {
  return (error as { $metadata?: { httpStatusCode?: number } }).$metadata?.httpStatusCode ?? 0;
}

/** Whether the server says that the archive is not locked. Some servers accept the request for a lock and ignore it. */
export async function isLeftOpen(connection: Connection, object: LockedObject, options: Options): Promise<boolean> {
  return (await lacksRetention(connection, object, options)) || (await isBucketOpen(connection, object, options));
}

/** SeaweedFS stores the date of a lock also in a bucket without Object Lock, where it protects nothing. */
async function isBucketOpen({ sdk, client }: Connection, { Bucket }: LockedObject, options: Options): Promise<boolean> {
  try {
    const settings = await client.send(new sdk.GetObjectLockConfigurationCommand({ Bucket }), options);
    return settings.ObjectLockConfiguration?.ObjectLockEnabled !== 'Enabled';
  } catch (error) {
    // The credentials may not read the settings. The object's own answer counts then.
    return saysNoLock(error);
  }
}

function saysNoLock(error: unknown): boolean {
  const { name = '', message = '' } = error as { readonly name?: string; readonly message?: string };
  return name === 'ObjectLockConfigurationNotFoundError' || withoutLock.test(message);
}

async function lacksRetention({ sdk, client }: Connection, object: LockedObject, options: Options): Promise<boolean> {
  try {
    const { Retention } = await client.send(new sdk.GetObjectRetentionCommand(object), options);
    return Retention?.RetainUntilDate === undefined;
  } catch (error) {
    // The credentials may lack the right to ask, and a server that is away says nothing: both count as locked.
    return isUnknownTo(error);
  }
}

/**
 * Until when the bucket locks an archive, in words that follow "protects the archive". Empty if the credentials may not
 * know it.
 */
export async function endOfLock({ sdk, client }: Connection, object: LockedObject, options: Options): Promise<string> {
  const head = await client.send(new sdk.HeadObjectCommand(object), options).catch(() => undefined);
  if (head?.ObjectLockLegalHoldStatus === 'ON') return ', a legal hold';
  if (head?.ObjectLockRetainUntilDate) return until(head.ObjectLockRetainUntilDate);
  if (!head?.LastModified) return '';
  // Some servers store no date with the object, and use the default of the bucket.
  const settings = await client
    .send(new sdk.GetObjectLockConfigurationCommand({ Bucket: object.Bucket }), options)
    .catch(() => undefined);
  const { Days: days = 0, Years: years = 0 } = settings?.ObjectLockConfiguration?.Rule?.DefaultRetention ?? {};
  if (days + years === 0) return '';
  const end = new Date(head.LastModified);
  end.setUTCFullYear(end.getUTCFullYear() + years, end.getUTCMonth(), end.getUTCDate() + days);
  return until(end);
}

function until(end: Date): string {
  return Number.isNaN(end.getTime()) ? '' : ` until ${timestamp(end)}`;
}
