import type { Readable } from 'node:stream';
import { type AsWritten, fillDefaults } from '../../../api/schema.ts';
import { places, type S3Spec } from '../../../api/store.ts';
import { checkPrefix, isKeyOfChanges } from '../archive-key.ts';
import type { Probes } from '../credential-rights.ts';
import { type Headers, type ObjectHead, RemoteStore, stoppedOr, type UploadOptions } from '../remote-store.ts';
import { startIn } from '../resume-reading.ts';
import { type ListOptions, type S3Credentials, type StoredObject, StoreError } from '../store.ts';
import { type Attempt, notLockableError, type StoreOperation, stoppedError } from '../store-operation.ts';
import { readArchive } from '../store-transfer.ts';
import { isDirectory, listable, openClient, type S3ClientOptions } from './s3-client.ts';
import { isArchived, mayBeArchived } from './s3-cold.ts';
import { isLocked, mayHideRefusal, serverOf, translateS3 } from './s3-errors.ts';
import { patience, type SilenceLimits } from './s3-exchange.ts';
import { endOfLock, isLeftOpen, isWithoutLock, lockFor } from './s3-lock.ts';
import {
  type Ask,
  beginAndEnd,
  type Creation,
  endUploads,
  expectField,
  findUploaded,
  mark,
  type S3Connection,
  type S3Object,
  uploadParts,
} from './s3-upload.ts';

/** Bytes of one part, and how many are sent at once: together the memory that an upload takes. */
const partSize = 8 * 1024 * 1024;
const partsUnderWay = 2;
/** S3's own limit of parts, with some room for a size estimate that was too low. */
const partLimit = 9000;

export interface S3Options {
  /** Without them, the SDK looks for credentials itself: in the environment, a web identity, the instance. */
  readonly credentials?: S3Credentials;
  /** Only archives of this namespace are read. */
  readonly namespace?: string;
  readonly authorities?: S3ClientOptions['authorities'];
  readonly patience?: SilenceLimits;
}

/**
 * A store in a bucket of S3 or of a server that speaks its protocol. The client is made at the first call. Each part's
 * SHA-256 is in its signature, so that the server refuses a part that was changed on its way.
 */
export class S3Store extends RemoteStore {
  keepsVersions = false;
  protected readonly rights: Probes['rights'];
  protected readonly lockCure = 'turn on Object Lock for the bucket, which needs versions, or create one with it';
  /** Ceph does so if the right to list depends on the prefix, and B2 if the key may not list buckets. */
  protected override readonly hidesMissing = true;
  readonly #unconditional = new Set<Creation>();
  readonly #spec: S3Spec;
  readonly #options: S3Options;
  readonly #patience: SilenceLimits;
  #opened: Promise<S3Connection> | undefined;

  constructor(spec: AsWritten<S3Spec>, options: S3Options = {}) {
    const whole = fillDefaults(places.s3, spec) as S3Spec;
    super({
      location: `s3://${whole.bucket}`,
      prefix: whole.prefix,
      field: 'spec.s3.endpoint',
      namespace: options.namespace,
      awayMs: options.patience?.awayMs,
      isNewPod: options.patience?.isNewPod,
    });
    this.#spec = whole;
    this.#options = options;
    this.rights = {
      list: 's3:ListBucket',
      write: 's3:PutObject',
      read: 's3:GetObject',
      unlessWrites:
        whole.encryption === undefined
          ? '. If they have that right, set spec.s3.encryption: the policy of the bucket may demand it'
          : undefined,
    };
    this.#patience = options.patience ?? patience;
  }

  protected get server(): string | undefined {
    const { endpoint, proxy, region } = this.#spec;
    const { AWS_ENDPOINT_URL, AWS_ENDPOINT_URL_S3: named = AWS_ENDPOINT_URL } = process.env;
    return proxy
      ? undefined
      : (endpoint ?? named ?? `https://s3.${region}.amazonaws.com${region.startsWith('cn-') ? '.cn' : ''}`);
  }

  protected async upload(
    key: string,
    source: AsyncIterable<Uint8Array>,
    { type, id, signal, lockUntil, isNew, sizeHint = 0 }: UploadOptions,
  ): Promise<StoredObject> {
    const object = this.#object({ key });
    const ask: Ask = (action, how) => this.#ask({ verb: 'write', key, locks: lockUntil !== undefined, ...how }, action);
    try {
      const sent = await uploadParts(ask, object, source, {
        id,
        isNew,
        unconditional: this.#unconditional,
        headers: {
          ContentType: type,
          ...this.#encryption,
          ...lockFor(lockUntil),
        },
        partSize: Math.max(partSize, Math.ceil(sizeHint / partLimit)),
        underWay: partsUnderWay,
        signal,
        server: serverOf(this.#spec),
      });
      if (lockUntil) await this.confirmLock(key, { signal });
      return { key, ...sent };
    } catch (error) {
      const refusal = error instanceof StoreError && error.code !== 'STORE_NOT_LOCKABLE' ? error.cause : undefined;
      const requestOptions = { abortSignal: signal };
      if (!lockUntil || !refusal || !(await isWithoutLock(await this.#open(), object, refusal, requestOptions)))
        throw stoppedOr({ key, signal }, error);
      // Some servers refuse the lock only after they have stored the archive.
      if (await findUploaded(ask, object, id, signal)) throw await this.withoutLock(key, signal, refusal);
      throw notLockableError(this.location, this.lockCure, { cause: refusal });
    }
  }

  async *list(prefix: string, { signal, after, isShallow }: ListOptions = {}): AsyncGenerator<StoredObject> {
    checkPrefix(prefix);
    let token: string | undefined;
    while (true) {
      const Prefix = listable(this.#spec.bucket, `${this.root}${prefix}`);
      const requestOptions = {
        Bucket: this.#spec.bucket,
        Prefix,
        ContinuationToken: token,
        Delimiter: isShallow ? '/' : undefined,
        // A directory bucket has no order, and refuses it.
        StartAfter:
          after === undefined || token !== undefined || isDirectory(this.#spec.bucket)
            ? undefined
            : `${this.root}${after}`,
      };
      const page = await this.#ask({ verb: 'list', key: prefix, signal }, ({ sdk, client }, options) =>
        client.send(new sdk.ListObjectsV2Command(requestOptions), options),
      );
      for (const { Key, Size, ETag, LastModified, StorageClass } of page.Contents ?? []) {
        if (Key === undefined || Key.endsWith('/') || !Key.startsWith(`${this.root}${prefix}`)) continue;
        const isCold = mayBeArchived(StorageClass, LastModified);
        yield {
          key: Key.slice(this.root.length),
          sizeBytes: Size ?? 0,
          etag: ETag,
          modifiedAt: LastModified,
          ...(isCold && { isCold }),
        };
      }
      for (const { Prefix: folder } of page.CommonPrefixes ?? [])
        if (isShallow && folder?.startsWith(`${this.root}${prefix}`))
          yield { key: folder.slice(this.root.length), sizeBytes: 0 };
      if (page.IsTruncated !== true) return;
      if (!page.NextContinuationToken || page.NextContinuationToken === token)
        throw new StoreError(
          'STORE_FAILED',
          `${this.location} gave an incomplete list of "${prefix}", without a token for its next page. Update that server, or use another one`,
        );
      token = page.NextContinuationToken;
    }
  }

  close(): void {
    const opened = this.#opened;
    this.#opened = undefined;
    opened?.then(({ client }) => client.destroy()).catch(() => {});
  }

  protected async read(operation: StoreOperation, headers: Headers) {
    const found = await this.#ask(operation, ({ sdk, client }, options) =>
      client.send(new sdk.GetObjectCommand({ ...this.#object(operation), Range: headers['range'] }), options),
    );
    const { Body, ContentLength: sizeBytes, ETag: etag, ContentRange } = found;
    const chunks = this.#chunks(operation, Body as unknown as Readable, sizeBytes);
    return { sizeBytes, etag, start: startIn(ContentRange), chunks };
  }

  async *#chunks(
    operation: StoreOperation,
    stream: Readable,
    sizeBytes: number | undefined,
  ): AsyncGenerator<Uint8Array> {
    const { key, signal } = operation;
    const abort = () => stream.destroy(stoppedError(key, signal?.reason));
    signal?.addEventListener('abort', abort, { once: true });
    try {
      yield* readArchive(stream, { sizeBytes, idleMs: this.#patience.idleMs, what: `"${key}" in ${this.location}` });
    } catch (error) {
      throw translateS3(error, this.#attemptAt(operation));
    } finally {
      signal?.removeEventListener('abort', abort);
    }
  }

  protected async readHead(operation: StoreOperation): Promise<ObjectHead> {
    try {
      const head = await this.#ask(operation, ({ sdk, client }, options) =>
        client.send(new sdk.HeadObjectCommand(this.#object(operation)), options),
      );
      const { ContentLength: sizeBytes = 0, ETag, Metadata } = head;
      const etag = expectField(ETag, 'ETag', serverOf(this.#spec));
      const isCold = isArchived(head) && !(await this.#canRead(operation));
      return { sizeBytes, etag, upload: Metadata?.[mark], ...(isCold && { isCold }) };
    } catch (error) {
      // An answer to HEAD has no body that says what is missing.
      throw await this.objectOrBucket(operation, error);
    }
  }

  /** Other servers than AWS may use the name of a cold class for objects that they serve at once. */
  async #canRead(operation: StoreOperation): Promise<boolean> {
    try {
      for await (const _ of (await this.read(operation, { range: 'bytes=0-0' })).chunks) break;
      return true;
    } catch (error) {
      if (operation.signal?.aborted || (error as StoreError).code === 'STORE_UNREACHABLE') throw error;
      return false;
    }
  }

  protected async remove(operation: StoreOperation): Promise<void> {
    const object = this.#object(operation);
    await this.#ask(operation, async ({ sdk, client }, options) => {
      try {
        const { DeleteMarker, VersionId } = await client.send(new sdk.DeleteObjectCommand(object), options);
        // While versioning is suspended, the marker has the version "null", and replaces the object.
        this.keepsVersions ||= DeleteMarker === true && VersionId !== 'null';
      } catch (error) {
        const attempt = this.#attemptAt(operation);
        if (!isLocked(error, attempt)) throw error;
        throw translateS3(error, attempt, await endOfLock({ sdk, client }, object, options));
      }
    });
    // A list costs as much as a write. An object of changes is only deleted once it is whole, and then has no parts
    // left.
    if (isKeyOfChanges(operation.key)) return;
    await endUploads((action) => this.#ask({ ...operation, now: true }, action), object);
  }

  protected async isLocked(operation: StoreOperation): Promise<boolean> {
    return !(await isLeftOpen(await this.#open(), this.#object(operation), { abortSignal: operation.signal }));
  }

  protected async lookInto(operation: StoreOperation, prefix: string): Promise<void> {
    await this.#ask(operation, (connection, { abortSignal }) => this.#peek(connection, prefix, abortSignal));
  }

  #peek({ sdk, client }: S3Connection, prefix: string, abortSignal: AbortSignal | undefined): Promise<unknown> {
    const { bucket } = this.#spec;
    const requestOptions = {
      Bucket: bucket,
      MaxKeys: 1,
      Prefix: listable(bucket, `${this.root}${prefix}`) || undefined,
    };
    return client.send(new sdk.ListObjectsV2Command(requestOptions), { abortSignal });
  }

  /**
   * Sends a part for an upload that does not exist. S3 first checks the right to write, and then looks for the upload.
   */
  protected async beginNothing(operation: StoreOperation): Promise<void> {
    const object = this.#object(operation);
    const part = { ...object, UploadId: 'none', PartNumber: 1, Body: Buffer.alloc(0) };
    const ask: Ask = (action) => this.#ask(operation, action);
    await ask(({ sdk, client }, options) => client.send(new sdk.UploadPartCommand(part), options)).catch((error) => {
      // A part has no header for encryption, and a policy may refuse it for that.
      if (!(error as StoreError).lacksRight || this.#spec.encryption === undefined) throw error;
      return beginAndEnd(ask, { ...object, ...this.#encryption });
    });
  }

  /** Encryption headers for requests that begin an upload. */
  get #encryption() {
    const { algorithm, kmsKeyId, bucketKey } = this.#spec.encryption ?? {};
    return { ServerSideEncryption: algorithm, SSEKMSKeyId: kmsKeyId, BucketKeyEnabled: bucketKey };
  }

  #object({ key }: Pick<StoreOperation, 'key'>): S3Object {
    return { Bucket: this.#spec.bucket, Key: this.nameOf(key) };
  }

  #attemptAt(operation: StoreOperation): Attempt<S3Spec> {
    return { ...operation, location: this.location, spec: this.#spec };
  }

  #ask<T>(
    operation: StoreOperation,
    ask: (connection: S3Connection, options: { readonly abortSignal: AbortSignal | undefined }) => Promise<T>,
  ): Promise<T> {
    return this.attempt(operation, async () => {
      const connection = await this.#open();
      try {
        return await ask(connection, { abortSignal: operation.signal });
      } catch (error) {
        const attempt = this.#attemptAt(operation);
        const refusal = mayHideRefusal(error, attempt) ? await this.#refusal(connection, attempt) : undefined;
        throw refusal ?? translateS3(error, attempt);
      }
    });
  }

  /** Whether the server refuses the credentials themselves. The answer to a list says so. */
  async #refusal(connection: S3Connection, attempt: Attempt<S3Spec>): Promise<StoreError | undefined> {
    try {
      await this.#peek(connection, '', attempt.signal);
      return undefined;
    } catch (error) {
      const translated = translateS3(error, attempt);
      return translated.code === 'STORE_ACCESS_DENIED' && !translated.lacksRight ? translated : undefined;
    }
  }

  #open(): Promise<S3Connection> {
    this.#opened ??= openClient(this.#spec, { ...this.#options, patience: this.#patience });
    return this.#opened;
  }
}
