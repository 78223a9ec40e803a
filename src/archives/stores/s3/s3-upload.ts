/**
 * Uploads to a bucket of S3. What fits into one part is sent in one request. Everything else is sent in parts, which
 * the server joins at the end. Parts of an unfinished upload cost money and are not listed with the archives. So
 * writing or deleting an archive also ends unfinished uploads under its key.
 */
import type { PutObjectCommandInput, S3Client } from '@aws-sdk/client-s3';
import { StoreError } from '../store.ts';
import { sendInParts } from '../upload-parts.ts';
import { listable, type Sdk } from './s3-client.ts';
import type { S3Failure } from './s3-errors.ts';

export interface S3Connection {
  readonly sdk: Sdk;
  readonly client: S3Client;
}

/** Sends a request, with several tries. Throws a StoreError. `now`: a server that is away is not waited for. */
export type Ask = <T>(
  ask: (connection: S3Connection, options: { readonly abortSignal: AbortSignal | undefined }) => Promise<T>,
  how?: { readonly signal?: AbortSignal | undefined; readonly now?: boolean },
) => Promise<T>;

export interface S3Object {
  readonly Bucket: string;
  readonly Key: string;
}

/** The requests that create an object. A server may know a condition for only one of them. */
export type Creation = 'put' | 'complete';

interface Settings {
  /** Differs for each upload. */
  readonly id: string;
  /** There must be no object under the key. */
  readonly isNew?: boolean | undefined;
  /**
   * The requests whose condition this server has refused. The store keeps them, so that later objects are sent only
   * once.
   */
  readonly unconditional: Set<Creation>;
  /** Headers of the object, for each request that begins one. */
  readonly headers: Omit<PutObjectCommandInput, 'Bucket' | 'Key' | 'Body' | 'Metadata'>;
  readonly partSize: number;
  readonly underWay: number;
  readonly signal?: AbortSignal | undefined;
  /** The server's name for messages. */
  readonly server: string;
}

/**
 * Marks an object with the id of its upload. It identifies the object if the answer to the last request was lost, or
 * does not tell.
 */
export const mark = 'raftsman-upload';

/** The object under the key, if the upload with this id wrote it. */
export async function findUploaded(ask: Ask, object: S3Object, id: string, signal: AbortSignal | undefined) {
  const found = await ask(({ sdk, client }, options) => client.send(new sdk.HeadObjectCommand(object), options), {
    signal,
  }).catch(() => undefined);
  return found?.Metadata?.[mark] === id ? found : undefined;
}

export async function uploadParts(
  ask: Ask,
  object: S3Object,
  source: AsyncIterable<Uint8Array>,
  settings: Settings,
): Promise<{ readonly sizeBytes: number; readonly etag: string | undefined }> {
  const { id, partSize, underWay, signal, server } = settings;
  const headers = { ...settings.headers, Metadata: { [mark]: id } };
  const etags: string[] = [];
  let begun: Promise<string> | undefined;
  const begin = (stop: AbortSignal) =>
    ask(
      ({ sdk, client }, options) =>
        client.send(new sdk.CreateMultipartUploadCommand({ ...object, ...headers }), options),
      { signal: stop },
    ).then(({ UploadId }) => expectField(UploadId, 'id of the upload', server));
  try {
    const sizeBytes = await sendInParts(source, { size: partSize, underWay, signal }, async (part, stop) => {
      const Body = Buffer.concat(part.chunks.splice(0));
      const isAll = part.last && part.start === 0;
      if (!isAll) begun ??= begin(stop);
      const UploadId = await begun;
      const PartNumber = part.start / partSize + 1;
      const { ETag } = await ask<{ readonly ETag?: string | undefined }>(
        ({ sdk, client }, options) =>
          UploadId === undefined
            ? createIfAbsent('put', settings, (condition) =>
                client.send(new sdk.PutObjectCommand({ ...object, ...headers, ...condition, Body }), options),
              )
            : client.send(new sdk.UploadPartCommand({ ...object, UploadId, PartNumber, Body }), options),
        { signal: stop },
      ).catch((error: unknown) => {
        throw UploadId === undefined ? error : explainPartFailure(error, server);
      });
      etags[PartNumber - 1] = expectField(ETag, 'ETag', server);
    });
    if (begun === undefined) return { sizeBytes, etag: etags[0] };
    return { sizeBytes, etag: await complete(ask, object, { UploadId: await begun, etags }, settings) };
  } catch (error) {
    await begun?.then((UploadId) => end(ask, object, UploadId)).catch(() => {});
    throw error;
  } finally {
    if (begun !== undefined) await endUploads(ask, object);
  }
}

/**
 * The server accepts an upload and refuses its parts. The likely reason is a policy that demands encryption: requests
 * for parts have no header for that.
 */
function explainPartFailure(error: unknown, server: string): unknown {
  if (!(error instanceof StoreError) || !error.lacksRight) return error;
  return new StoreError(
    error.code,
    `${server} takes an upload and refuses its parts: if the policy of the bucket demands encryption, let it do so by a condition that ends with IfExists, since parts have no such header: ${error.message}`,
    { cause: error },
  );
}

/** Begins an upload and ends it again, so that nothing is left. */
export async function beginAndEnd(ask: Ask, object: S3Object): Promise<void> {
  const { UploadId = '' } = await ask(({ sdk, client }, options) =>
    client.send(new sdk.CreateMultipartUploadCommand(object), options),
  );
  await end(ask, { Bucket: object.Bucket, Key: object.Key }, UploadId).catch(() => {});
}

/**
 * Sends the request that creates an object, on the condition that there is none. If the server does not know this
 * condition, sends it without.
 */
async function createIfAbsent<T>(
  creation: Creation,
  { isNew, unconditional }: Settings,
  send: (condition: { readonly IfNoneMatch?: string }) => Promise<T>,
): Promise<T> {
  if (isNew !== true || unconditional.has(creation)) return send({});
  try {
    return await send({ IfNoneMatch: '*' });
  } catch (error) {
    const { name = '', $metadata } = error as S3Failure;
    if ($metadata?.httpStatusCode !== 501 && !unknowing.has(name)) throw error;
    const created = await send({});
    // Only this success shows that the condition was the reason.
    unconditional.add(creation);
    return created;
  }
}

/** How servers refuse a header that they do not know. */
const unknowing: ReadonlySet<string> = new Set(['NotImplemented', 'InvalidArgument', 'InvalidRequest']);

async function complete(
  ask: Ask,
  object: S3Object,
  { UploadId, etags }: { readonly UploadId: string; readonly etags: readonly string[] },
  settings: Settings,
): Promise<string | undefined> {
  const { id, signal } = settings;
  const MultipartUpload = { Parts: etags.map((ETag, at) => ({ ETag, PartNumber: at + 1 })) };
  try {
    const { ETag } = await ask(
      ({ sdk, client }, options) =>
        createIfAbsent('complete', settings, (condition) =>
          client.send(
            new sdk.CompleteMultipartUploadCommand({ ...object, ...condition, UploadId, MultipartUpload }),
            options,
          ),
        ),
      { signal },
    );
    return ETag;
  } catch (error) {
    // The answer to the first try may have been lost. A second try then finds no such upload any more, though the
    // object exists.
    const found = await findUploaded(ask, object, id, signal);
    if (found) return found.ETag;
    throw error;
  }
}

/**
 * Ends unfinished uploads of earlier tries, whose id was lost with an answer or a process. No other program writes
 * under the key of an archive. Without the right to list uploads, they stay until a rule of the bucket removes them.
 */
export async function endUploads(ask: Ask, object: S3Object): Promise<void> {
  const request = { Bucket: object.Bucket, Prefix: listable(object.Bucket, object.Key) };
  const { Uploads = [] } = await ask(
    ({ sdk, client }, options) => client.send(new sdk.ListMultipartUploadsCommand(request), options),
    { now: true },
  ).catch(() => ({ Uploads: [] }));
  for (const { Key, UploadId } of Uploads)
    if (Key === object.Key && UploadId !== undefined) await end(ask, object, UploadId).catch(() => {});
}

async function end(ask: Ask, object: S3Object, UploadId: string): Promise<void> {
  await ask(
    ({ sdk, client }, options) => client.send(new sdk.AbortMultipartUploadCommand({ ...object, UploadId }), options),
    { now: true },
  );
}

/** Every S3 server returns these values. An answer with status 200 but without them comes from something else. */
export function expectField(value: string | undefined, name: string, server: string): string {
  if (value !== undefined && value !== '') return value;
  throw new StoreError(
    'STORE_ANSWER_INVALID',
    `${server} is no S3 server, or a proxy answers in its place: it says "done" without any ${name}; check spec.s3.endpoint`,
  );
}
