import { createHash } from 'node:crypto';
import { type AsWritten, fillDefaults } from '../../../api/schema.ts';
import { places } from '../../../api/store.ts';
import type { AzureSpec } from '../../../api/store-azure.ts';
import type { TokenSource } from '../access-token.ts';
import { checkPrefix } from '../archive-key.ts';
import { Exchange, type ExchangeOptions, type HttpAnswer, isPassing, type StoreRequest } from '../http-exchange.ts';
import { timeOf } from '../parse-answers.ts';
import { type Headers, type ObjectHead, RemoteStore, type UploadOptions } from '../remote-store.ts';
import { type Environment, type ListOptions, type StoredObject, StoreError } from '../store.ts';
import { notLockableError, type StoreOperation } from '../store-operation.ts';
import { sendInParts } from '../upload-parts.ts';
import { type AzureAccess, azureAccess } from './azure-credentials.ts';
import { azureCode, elementOf, translateAzure } from './azure-errors.ts';

/** Bytes of one block, and how many are sent at once. With the block that is being filled, this is the memory that an upload takes. */
const blockSize = 8 * 1024 * 1024;
const blocksUnderWay = 2;
/** Azure's own limit of blocks, with some room for a size estimate that was too low. */
const blockLimit = 45_000;
/** Known to every server since 2019, Azure Stack Hub and emulators included. */
const version = '2019-07-07';
/** The first version that can lock single blobs. */
const lockingVersion = '2020-06-12';
const kind = 'Azure Blob Storage';
/** Marks a blob with the id of its upload. It identifies the blob if the answer to the last request was lost. */
const mark = 'x-ms-meta-raftsman_upload';

/** Whether the error means that the container has no locks. */
function isWithoutLock(error: unknown): boolean {
  return (
    error instanceof StoreError &&
    error.code !== 'STORE_ACCESS_DENIED' &&
    /immutab|UnsupportedHeader/i.test(error.serverMessage)
  );
}

interface Call extends Omit<StoreRequest, 'url'> {
  /** Absent for the container. */
  readonly blob?: string;
  readonly query?: Readonly<Record<string, string>>;
}

interface Connection {
  readonly access: AzureAccess;
  readonly exchange: Exchange;
}

/**
 * A store in a container of Azure Blob Storage. A small upload is one request. A larger one consists of blocks, which are
 * invisible until the list of them is committed. The server deletes the blocks of an unfinished upload after a week.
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
    const blob = this.nameOf(key);
    const operation: StoreOperation = { verb: 'write', key, locks: lockUntil !== undefined };
    const size = Math.max(blockSize, Math.ceil(sizeHint / blockLimit));
    // The server wants ids of equal length. They contain the upload's id, so that no other upload has the same.
    const ids: string[] = [];
    let whole: Call | undefined;
    const sizeBytes = await sendInParts(source, { size, underWay: blocksUnderWay, signal }, async (part, stop) => {
      const digest = createHash('md5');
      for (const chunk of part.chunks) digest.update(chunk);
      const put = {
        method: 'PUT',
        blob,
        headers: { 'content-md5': digest.digest('base64') },
        body: part.chunks,
      } as const;
      if (part.last && part.start === 0) {
        whole = withHeaders(put, { 'x-ms-blob-type': 'BlockBlob' });
        return;
      }
      const id = Buffer.from(`${upload}${String(ids.length).padStart(6, '0')}`).toString('base64');
      ids.push(id);
      await this.#call({ ...operation, signal: stop }, { ...put, query: { comp: 'block', blockid: id } });
    });
    const about = {
      'x-ms-blob-content-type': type,
      [mark]: upload,
      ...(isNew === true ? { 'if-none-match': '*' } : {}),
    };
    const create = withHeaders(whole ?? commitBlocks(blob, ids), about);
    const { headers } = await (lockUntil === undefined
      ? this.#call({ ...operation, signal }, create)
      : this.#createLocked({ ...operation, signal }, create, lockUntil));
    return { key, sizeBytes, etag: headers.etag };
  }

  /** In the version of the API that we speak, a list cannot begin after a key. */
  async *list(prefix: string, { signal, isShallow }: ListOptions = {}): AsyncGenerator<StoredObject> {
    checkPrefix(prefix);
    let marker = '';
    do {
      const xml = await this.#page(
        { verb: 'list', key: prefix, signal },
        { prefix: `${this.root}${prefix}`, marker, delimiter: isShallow ? '/' : '' },
      );
      for (const [blob] of xml.matchAll(/<Blob>.*?<\/Blob>/gs)) {
        const name = elementOf('Name', blob);
        // An account with a hierarchical namespace lists its folders as well.
        if (name === undefined || name.endsWith('/') || elementOf('hdi_isfolder', blob) === 'true') continue;
        const sizeBytes = Number(elementOf('Content-Length', blob) ?? 0);
        const modifiedAt = timeOf(elementOf('Last-Modified', blob));
        const tier = describeTier(elementOf('AccessTier', blob));
        yield { key: name.slice(this.root.length), sizeBytes, etag: elementOf('Etag', blob), modifiedAt, ...tier };
      }
      for (const [folder] of xml.matchAll(/<BlobPrefix>.*?<\/BlobPrefix>/gs))
        yield { key: (elementOf('Name', folder) ?? '').slice(this.root.length), sizeBytes: 0 };
      marker = elementOf('NextMarker', xml) ?? '';
    } while (marker !== '');
  }

  close(): void {
    this.#connection?.exchange.close();
    this.#connection = undefined;
  }

  protected async read(operation: StoreOperation, headers: Headers) {
    const { exchange } = this.#connected();
    const call = { method: 'GET', blob: this.nameOf(operation.key), headers } as const;
    const answer = await exchange.open(() => this.#request(call, operation.signal), operation.signal);
    if (answer.status >= 300) throw this.#refusal(operation, answer);
    return exchange.readObject(answer, `"${operation.key}" in ${this.location}`);
  }

  protected async readHead(operation: StoreOperation): Promise<ObjectHead> {
    const { headers } = await this.#call(operation, { method: 'HEAD', blob: this.nameOf(operation.key) });
    const upload = headers[mark]?.toString();
    const tier = describeTier(headers['x-ms-access-tier']);
    return { sizeBytes: Number(headers['content-length'] ?? 0), etag: headers.etag, upload, ...tier };
  }

  protected async remove(operation: StoreOperation): Promise<void> {
    await this.#call(operation, { method: 'DELETE', blob: this.nameOf(operation.key) });
  }

  protected async isHeld(operation: StoreOperation): Promise<boolean> {
    const blob = this.nameOf(operation.key);
    const look = { method: 'HEAD', blob, headers: { 'x-ms-version': lockingVersion } } as const;
    const { headers } = await this.#call(operation, look);
    return headers['x-ms-immutability-policy-until-date'] !== undefined;
  }

  protected async lookInto(operation: StoreOperation, prefix: string): Promise<void> {
    await this.#page(operation, { prefix: `${this.root}${prefix}`, maxresults: '1' });
  }

  /** Commits a block that does not exist. The server refuses that, so an existing blob stays as it is. */
  protected async beginNothing(operation: StoreOperation): Promise<void> {
    await this.#call(operation, commitBlocks(this.nameOf(operation.key), [Buffer.from('none').toString('base64')]));
  }

  /** Uses the mode "locked". In the mode "unlocked", clients with write access could shorten the time. */
  async #createLocked(operation: StoreOperation, create: Call, until: Date): Promise<HttpAnswer> {
    const lock = {
      'x-ms-version': lockingVersion,
      'x-ms-immutability-policy-until-date': until.toUTCString(),
      'x-ms-immutability-policy-mode': 'locked',
    };
    const answer = await this.#call(operation, withHeaders(create, lock)).catch((error: unknown) => {
      throw isWithoutLock(error) ? notLockableError(this.location, this.lockCure, { cause: error }) : error;
    });
    await this.confirmLock(operation.key, operation);
    return answer;
  }

  async #page(operation: StoreOperation, query: Readonly<Record<string, string>>): Promise<string> {
    const asked = { restype: 'container', comp: 'list', include: 'metadata', maxresults: '1000', ...query };
    const answer = await this.#call(operation, { method: 'GET', query: asked });
    const xml = answer.body.toString('utf8');
    if (!xml.includes('<EnumerationResults')) throw this.#connected().exchange.stranger(kind, answer);
    return xml;
  }

  #call(operation: StoreOperation, call: Call): Promise<HttpAnswer> {
    return this.attempt(operation, async () => {
      const answer = await this.#connected().exchange.send(
        () => this.#request(call, operation.signal),
        operation.signal,
      );
      if (answer.status >= 300) throw this.#refusal(operation, answer);
      // Every answer of the service has this header. A proxy's login page answers any request with status 200.
      if (answer.headers['x-ms-request-id'] === undefined) throw this.#connected().exchange.stranger(kind, answer);
      return answer;
    });
  }

  #request({ blob, query = {}, headers, ...call }: Call, signal?: AbortSignal): Promise<StoreRequest> {
    const { access } = this.#connected();
    const path = [this.#spec.container, ...(blob?.split('/') ?? [])].map(encodeURIComponent).join('/');
    const url = new URL(`${access.endpoint}/${path}`);
    for (const [name, value] of Object.entries(query)) if (value !== '') url.searchParams.set(name, value);
    return access.authorize({ ...call, url, headers: { 'x-ms-version': version, ...headers } }, { signal });
  }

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

const withHeaders = (call: Call, more: Headers): Call => ({ ...call, headers: { ...call.headers, ...more } });

/** The request that makes a blob of these blocks. */
function commitBlocks(blob: string, ids: readonly string[]): Call {
  const list = ids.map((id) => `<Latest>${id}</Latest>`).join('');
  return {
    method: 'PUT',
    blob,
    query: { comp: 'blocklist' },
    headers: { 'content-type': 'application/xml' },
    body: [Buffer.from(`<?xml version="1.0" encoding="utf-8"?><BlockList>${list}</BlockList>`)],
  };
}
