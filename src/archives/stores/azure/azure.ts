import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import type {
  BlobItem,
  BlockBlobClient,
  BlockBlobUploadOptions,
  ContainerClient,
  ContainerListBlobHierarchySegmentResponse as Page,
} from '@azure/storage-blob';
import { type AsWritten, fillDefaults } from '../../../api/schema.ts';
import { places } from '../../../api/store.ts';
import type { AzureSpec } from '../../../api/store-azure.ts';
import type { TokenSource } from '../access-token.ts';
import { checkPrefix } from '../archive-key.ts';
import { Exchange, type ExchangeOptions, type HttpAnswer, isPassing } from '../http-exchange.ts';
import { callLibrary, type LibraryCall, requestOf, type Send } from '../library-call.ts';
import { timeOf } from '../parse-answers.ts';
import { type Headers, type ObjectHead, RemoteStore, type UploadOptions } from '../remote-store.ts';
import { type Environment, type ListOptions, type StoredObject, StoreError } from '../store.ts';
import { notLockableError, type StoreOperation } from '../store-operation.ts';
import { type Part, sendInParts } from '../upload-parts.ts';
import { type AzureAccess, azureAccess } from './azure-credentials.ts';
import { azureCode, translateAzure } from './azure-errors.ts';

/**
 * Bytes of one block, and how many are sent at once. With the block that is being filled, this is the memory that an
 * upload takes.
 */
const blockSize = 8 * 1024 * 1024;
const blocksUnderWay = 2;
/** Azure's own limit of blocks, with some room for a size estimate that was too low. */
const blockLimit = 45_000;
/**
 * Known to every server since 2019, Azure Stack Hub and emulators included. These refuse the library's own, which is
 * the newest.
 */
const version = { 'x-ms-version': '2019-07-07' };
/** The first version that can lock single blobs. */
const lockingVersion = { 'x-ms-version': '2020-06-12' };
const kind = 'Azure Blob Storage';
/** Marks a blob with the id of its upload. It identifies the blob if the answer to the last request was lost. */
const mark = 'raftsman_upload';

/** Whether the error means that the container has no locks. */
function isWithoutLock(error: unknown): boolean {
  return (
    error instanceof StoreError &&
    error.code !== 'STORE_ACCESS_DENIED' &&
    /immutab|UnsupportedHeader/i.test(error.serverMessage)
  );
}

type Use<T> = (container: ContainerClient) => Promise<T>;

/** The request that makes a blob visible. */
type Create = (blob: BlockBlobClient, lock?: BlockBlobUploadOptions) => Promise<{ readonly etag?: string }>;

interface PageOptions {
  readonly marker?: string;
  readonly isShallow?: boolean;
  readonly size?: number;
}

interface Connection {
  readonly access: AzureAccess;
  readonly exchange: Exchange;
}

/**
 * A store in a container of Azure Blob Storage. A small upload is one request. A larger one consists of blocks, which
 * are invisible until the list of them is committed. The server deletes the blocks of an unfinished upload after a
 * week.
 */
export class AzureStore extends RemoteStore {
  protected readonly rights = {
    list: 'permission l of a SAS token, or the role Storage Blob Data Contributor',
    write: 'permissions c and w of a SAS token, or the role Storage Blob Data Contributor',
    read: 'permission r of a SAS token, or the role Storage Blob Data Contributor',
  };
  protected readonly lockCure = 'turn on version-level immutability for the container, which needs versions of blobs';
  readonly #spec: AzureSpec;
  readonly #connect: () => Connection;
  #connection: Connection | undefined;

  /** `tokens` replaces those of the pod's workload identity. */
  constructor(
    spec: AsWritten<AzureSpec>,
    environment: Environment = {},
    namespace?: string,
    options: ExchangeOptions & { readonly tokens?: TokenSource } = {},
  ) {
    const whole = fillDefaults(places.azure, spec) as AzureSpec;
    super({
      location: `azure://${whole.container}`,
      prefix: whole.prefix,
      field: 'spec.azure.endpoint',
      namespace,
      awayMs: options.awayMs,
      isNewPod: options.isNewPod,
    });
    this.#spec = whole;
    // Runs at the first call, so that wrong credentials are reported like other errors of a call.
    this.#connect = () => {
      const access = azureAccess(whole, environment, options.tokens);
      const exchange = new Exchange({ name: access.endpoint, field: 'spec.azure.endpoint' }, options);
      exchange.onRefused = access.renew;
      // An expired token gets either answer.
      exchange.isRefusal = (answer) => answer.status === 401 || azureCode(answer) === 'AuthenticationFailed';
      return { access, exchange };
    };
  }

  protected get server(): string | undefined {
    return this.#connection?.access.endpoint;
  }

  protected async upload(
    key: string,
    source: AsyncIterable<Uint8Array>,
    { type, id: upload, signal, sizeHint = 0, lockUntil, isNew }: UploadOptions,
  ): Promise<StoredObject> {
    const operation: StoreOperation = { verb: 'write', key, locks: lockUntil !== undefined };
    const size = Math.max(blockSize, Math.ceil(sizeHint / blockLimit));
    // The server wants ids of equal length. They contain the upload's id, so that no other upload has the same.
    const ids: string[] = [];
    const about = {
      blobHTTPHeaders: { blobContentType: type },
      metadata: { [mark]: upload },
      conditions: isNew === true ? { ifNoneMatch: '*' } : {},
    };
    let create: Create = (blob, lock) => blob.commitBlockList(ids, { ...about, ...lock });
    let checksum: Headers = {};
    const sizeBytes = await sendInParts(source, { size, underWay: blocksUnderWay, signal }, async (part, stop) => {
      const body = () => Readable.from(part.chunks);
      const md5 = md5Of(part);
      if (part.last && part.start === 0) {
        create = (blob, lock) => blob.upload(body, part.sizeBytes, { ...about, ...lock });
        // The library's `upload` has no option for this header.
        checksum = { 'content-md5': md5.toString('base64') };
        return;
      }
      const id = Buffer.from(`${upload}${String(ids.length).padStart(6, '0')}`).toString('base64');
      ids.push(id);
      await this.#ofBlob({ ...operation, signal: stop }, (blob) =>
        blob.stageBlock(id, body, part.sizeBytes, { transactionalContentMD5: md5 }),
      );
    });
    const { etag } = await (lockUntil === undefined
      ? this.#ofBlob({ ...operation, signal }, create, checksum)
      : this.#createLocked({ ...operation, signal }, create, checksum, lockUntil));
    return { key, sizeBytes, etag };
  }

  /** In the version of the API that we speak, a list cannot begin after a key. */
  async *list(prefix: string, { signal, isShallow }: ListOptions = {}): AsyncGenerator<StoredObject> {
    checkPrefix(prefix);
    let marker: string | undefined;
    do {
      const page = await this.#page({ verb: 'list', key: prefix, signal }, prefix, { marker, isShallow });
      for (const { name, properties } of page.segment.blobItems.filter((blob) => !isFolder(blob))) {
        const { contentLength: sizeBytes = 0, etag, lastModified, accessTier } = properties;
        yield {
          key: name.slice(this.root.length),
          sizeBytes,
          etag,
          modifiedAt: timeOf(lastModified?.toUTCString()),
          ...describeTier(accessTier),
        };
      }
      for (const { name } of page.segment.blobPrefixes ?? []) yield { key: name.slice(this.root.length), sizeBytes: 0 };
      marker = page.continuationToken;
    } while (marker);
  }

  close(): void {
    this.#connection?.exchange.close();
    this.#connection = undefined;
  }

  protected async read(operation: StoreOperation, headers: Headers) {
    const { key, signal } = operation;
    const { access, exchange } = this.#connected();
    const download = await this.#withLibrary(
      (container) => container.getBlobClient(this.nameOf(key)).download(),
      headers,
    );
    const request = await requestOf(download, this.#libraryError);
    const answer = await exchange.open(() => access.authorize(request, { signal }), signal);
    if (answer.status >= 300) throw this.#refusal(operation, answer);
    return exchange.readObject(answer, `"${key}" in ${this.location}`);
  }

  protected async readHead(operation: StoreOperation): Promise<ObjectHead> {
    const {
      contentLength = 0,
      etag,
      metadata,
      accessTier,
    } = await this.#ofBlob(operation, (blob) => blob.getProperties());
    return { sizeBytes: contentLength, etag, upload: metadata?.[mark], ...describeTier(accessTier) };
  }

  protected async remove(operation: StoreOperation): Promise<void> {
    await this.#ofBlob(operation, (blob) => blob.delete());
  }

  protected async isLocked(operation: StoreOperation): Promise<boolean> {
    const properties = await this.#ofBlob(operation, (blob) => blob.getProperties(), lockingVersion);
    return properties.immutabilityPolicyExpiresOn !== undefined;
  }

  protected async lookInto(operation: StoreOperation, prefix: string): Promise<void> {
    await this.#page(operation, prefix, { size: 1 });
  }

  /** Commits a block that does not exist. The server refuses that, so an existing blob stays as it is. */
  protected async beginNothing(operation: StoreOperation): Promise<void> {
    await this.#ofBlob(operation, (blob) => blob.commitBlockList([Buffer.from('none').toString('base64')]));
  }

  /** Uses the mode "Locked". In the mode "Unlocked", clients with write access could shorten the time. */
  async #createLocked(operation: StoreOperation, create: Create, headers: Headers, until: Date): ReturnType<Create> {
    const lock = { immutabilityPolicy: { expiriesOn: until, policyMode: 'Locked' } } as const;
    const created = await this.#ofBlob(operation, (blob) => create(blob, lock), {
      ...headers,
      ...lockingVersion,
    }).catch((error: unknown) => {
      throw isWithoutLock(error) ? notLockableError(this.location, this.lockCure, { cause: error }) : error;
    });
    await this.confirmLock(operation.key, operation);
    return created;
  }

  #page(operation: StoreOperation, prefix: string, { marker, isShallow, size = 1000 }: PageOptions): Promise<Page> {
    // The library's own choice is Apache Arrow, which is not in our bundle or in our version of the API.
    const options = { prefix: `${this.root}${prefix}`, includeMetadata: true, responseFormat: 'Xml' } as const;
    return this.#call(operation, async (container) => {
      const blobs = isShallow ? container.listBlobsByHierarchy('/', options) : container.listBlobsFlat(options);
      const page: Page = (await blobs.byPage({ continuationToken: marker, maxPageSize: size }).next()).value;
      // The library takes any other text for an empty list, and a list that was cut off for a whole one.
      if (!page._response.bodyAsText.trimEnd().endsWith('</EnumerationResults>')) throw new Error('no whole list');
      return page;
    });
  }

  #ofBlob<T>(operation: StoreOperation, use: (blob: BlockBlobClient) => Promise<T>, headers?: Headers): Promise<T> {
    return this.#call(operation, (container) => use(container.getBlockBlobClient(this.nameOf(operation.key))), headers);
  }

  async #call<T>(operation: StoreOperation, use: Use<T>, headers?: Headers): Promise<T> {
    const { signal } = operation;
    const call = await this.#withLibrary(use, headers);
    const send: Send = async (request) => {
      const { access, exchange } = this.#connected();
      const answer = await exchange.send(() => access.authorize(request, { signal }), signal);
      if (answer.status >= 300) throw this.#refusal(operation, answer);
      // Every answer of the service has this header. A proxy's login page answers any request with status 200.
      if (answer.headers['x-ms-request-id'] === undefined) throw exchange.stranger(kind, answer);
      return answer;
    };
    return this.attempt(operation, () => callLibrary(call, send, this.#libraryError));
  }

  async #withLibrary<T>(use: Use<T>, headers: Headers = {}): Promise<LibraryCall<T>> {
    const { access } = this.#connected();
    const { openContainer } = await import('./azure-client.ts');
    return (send) => use(openContainer(access, this.#spec.container, { ...version, ...headers }, send));
  }

  readonly #libraryError = (message: string, answer?: HttpAnswer) =>
    this.#connected().exchange.libraryError(kind, message, answer);

  #refusal(operation: StoreOperation, answer: HttpAnswer): StoreError {
    if (azureCode(answer) === undefined && !isPassing(answer.status))
      return this.#connected().exchange.stranger(kind, answer);
    return translateAzure(answer, { ...operation, location: this.location, spec: this.#spec });
  }

  #connected(): Connection {
    this.#connection ??= this.#connect();
    return this.#connection;
  }
}

/** A blob keeps the tier Archive until its rehydration has ended. Azure's tier "Cold" can be read at once. */
const describeTier = (tier: unknown) => (tier === 'Archive' ? { isCold: true } : {});

/** An account with a hierarchical namespace lists its folders as blobs. */
const isFolder = ({ name, metadata }: BlobItem) => name.endsWith('/') || metadata?.['hdi_isfolder'] === 'true';

function md5Of({ chunks }: Part): Buffer {
  const digest = createHash('md5');
  for (const chunk of chunks) digest.update(chunk);
  return digest.digest();
}
