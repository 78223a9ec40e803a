import { createHash } from 'node:crypto';
import { finished } from 'node:stream/promises';
import type { Bucket, File, GetFilesOptions } from '@google-cloud/storage';
import { type AsWritten, fillDefaults } from '../../../api/schema.ts';
import { places } from '../../../api/store.ts';
import type { GcsSpec } from '../../../api/store-gcs.ts';
import { KeptToken, type TokenSource } from '../access-token.ts';
import { checkPrefix } from '../archive-key.ts';
import { Exchange, type ExchangeOptions, type HttpAnswer, type StoreRequest } from '../http-exchange.ts';
import { callLibrary, type LibraryCall, requestOf, type Send } from '../library-call.ts';
import { jsonOf, timeOf } from '../parse-answers.ts';
import { type Headers, type ObjectHead, RemoteStore, type UploadOptions } from '../remote-store.ts';
import { type Environment, type ListOptions, type StoredObject, StoreError } from '../store.ts';
import { notLockableError, type StoreOperation } from '../store-operation.ts';
import { sendInParts } from '../upload-parts.ts';
import { googleTokens } from './gcs-credentials.ts';
import { translateGcs } from './gcs-errors.ts';
import { sendToSession } from './gcs-upload.ts';

/**
 * Bytes of one part, a multiple of 256 KiB. The next part is collected while one is sent, so an upload takes the memory
 * of two.
 */
const partSize = 8 * 1024 * 1024;
const listedFields = 'kind,nextPageToken,items(name,size,etag,updated)';
const kind = 'Google Cloud Storage';

type Use<T> = (bucket: Bucket) => Promise<T>;

/** The fields of an object's description that are used here. */
interface Description {
  readonly name?: string;
  readonly size?: string;
  readonly etag?: string;
  readonly md5Hash?: string;
  readonly updated?: string;
  readonly retention?: { readonly retainUntilTime?: string };
}

interface Page {
  readonly kind?: string;
  readonly prefixes?: readonly string[];
  readonly nextPageToken?: string;
  readonly items?: readonly Description[];
}

/** Whether the error means that the bucket has no locks. */
function isWithoutLock(error: unknown): boolean {
  return error instanceof StoreError && error.code === 'STORE_FAILED' && /retention/i.test(error.serverMessage);
}

/**
 * A store in a bucket of Google Cloud Storage, through its JSON API. An upload is a session, and its object exists once
 * the last part has arrived. The server deletes an abandoned session after a week.
 */
export class GcsStore extends RemoteStore {
  readonly #exchange: Exchange;
  protected readonly rights = {
    list: 'storage.objects.list',
    write: 'storage.objects.create',
    read: 'storage.objects.get',
  };
  protected readonly lockCure = 'turn on object retention for the bucket';
  readonly #spec: GcsSpec;
  readonly #endpoint: string;
  readonly #token: KeptToken;

  /** `tokens` replaces those from the environment or the pod's identity. */
  constructor(
    spec: AsWritten<GcsSpec>,
    environment: Environment = {},
    namespace?: string,
    options: ExchangeOptions & { readonly tokens?: TokenSource } = {},
  ) {
    const whole = fillDefaults(places.gcs, spec) as GcsSpec;
    super({
      location: `gs://${whole.bucket}`,
      prefix: whole.prefix,
      field: 'spec.gcs.endpoint',
      namespace,
      awayMs: options.awayMs,
      isNewPod: options.isNewPod,
    });
    this.#spec = whole;
    this.#endpoint = (whole.endpoint ?? 'https://storage.googleapis.com').replace(/\/+$/, '');
    this.#exchange = new Exchange({ name: this.#endpoint, field: 'spec.gcs.endpoint' }, options);
    this.#token = new KeptToken(options.tokens ?? googleTokens(environment));
    this.#exchange.onRefused = this.#token.forget;
  }

  protected get server(): string {
    return this.#endpoint;
  }

  protected async upload(
    key: string,
    source: AsyncIterable<Uint8Array>,
    { type, signal, lockUntil, isNew }: UploadOptions,
  ): Promise<StoredObject> {
    const operation: StoreOperation = { verb: 'write', key, signal, locks: lockUntil !== undefined };
    const upload = await this.#begin(operation, type, { lockUntil, isNew }).catch((error: unknown) => {
      throw lockUntil && isWithoutLock(error)
        ? notLockableError(this.location, this.lockCure, { cause: error })
        : error;
    });
    const digest = createHash('md5');
    let written: Description | undefined;
    try {
      const sizeBytes = await sendInParts(source, { size: partSize, underWay: 1, signal }, async (part, stop) => {
        for (const chunk of part.chunks) digest.update(chunk);
        const session = async (range: string, body: readonly Uint8Array[], tries?: number) =>
          this.#send({ method: 'PUT', url: upload, headers: { 'content-range': range }, body }, stop, tries);
        let isBegun = false;
        const answer = await this.attempt({ ...operation, signal: stop }, () => {
          const asksFirst = isBegun;
          isBegun = true;
          return sendToSession(session, part, asksFirst);
        });
        if (answer === undefined) return;
        if (answer.status >= 300) {
          const refusal = this.#refusal(operation, answer);
          if (refusal.code === 'STORE_KEY_MISSING' || answer.status === 410)
            throw new StoreError('STORE_UNREACHABLE', `${this.location} has lost the upload of "${key}": try again`);
          throw lockUntil && isWithoutLock(refusal)
            ? notLockableError(this.location, this.lockCure, { cause: refusal })
            : refusal;
        }
        written = jsonOf(answer.body);
      });
      if (lockUntil && written?.retention?.retainUntilTime === undefined) await this.confirmLock(key, { signal });
      const { size, md5Hash, etag } = written ?? {};
      if (Number(size) === sizeBytes && (md5Hash === undefined || md5Hash === digest.digest('base64')))
        return { key, sizeBytes, etag };
      await this.delete(key);
      throw new StoreError(
        'STORE_FAILED',
        `"${key}" arrived at ${this.location} changed or incomplete, and was deleted: try again`,
      );
    } catch (error) {
      if (!written) await this.#drop(upload);
      throw error;
    }
  }

  async *list(prefix: string, { signal, after, isShallow }: ListOptions = {}): AsyncGenerator<StoredObject> {
    checkPrefix(prefix);
    let pageToken: string | undefined;
    do {
      const query = {
        prefix: `${this.root}${prefix}`,
        pageToken,
        maxResults: 1000,
        startOffset: after === undefined ? undefined : `${this.root}${after}`,
        ...(isShallow && { delimiter: '/', fields: `${listedFields},prefixes` }),
      };
      const page = await this.#page({ verb: 'list', key: prefix, signal }, query);
      for (const { name = '', size, etag, updated } of page.items ?? [])
        if (!name.endsWith('/'))
          yield { key: name.slice(this.root.length), sizeBytes: Number(size), etag, modifiedAt: timeOf(updated) };
      for (const folder of page.prefixes ?? []) yield { key: folder.slice(this.root.length), sizeBytes: 0 };
      pageToken = page.nextPageToken;
    } while (pageToken);
  }

  close(): void {
    this.#exchange.close();
  }

  protected async read(operation: StoreOperation, headers: Headers) {
    const { key, signal } = operation;
    const download = await this.#withLibrary((bucket) =>
      finished(bucket.file(this.nameOf(key)).createReadStream().resume()),
    );
    const request = await requestOf(download, this.#libraryError);
    const ranged = { ...request, headers: { ...request.headers, ...headers } };
    const answer = await this.#exchange.open(() => this.#token.authorize(ranged, { signal }), signal);
    if (answer.status >= 300) throw await this.objectOrBucket(operation, this.#refusal(operation, answer));
    return this.#exchange.readObject(answer, `"${operation.key}" in ${this.location}`);
  }

  protected readHead(operation: StoreOperation): Promise<ObjectHead> {
    return this.#ofObject(operation, async (file) => {
      const [{ size, etag }] = await file.getMetadata();
      if (size === undefined) throw new Error('the answer describes no object');
      return { sizeBytes: Number(size), etag };
    });
  }

  protected async remove(operation: StoreOperation): Promise<void> {
    await this.#ofObject(operation, (file) => file.delete());
  }

  protected async isLocked(operation: StoreOperation): Promise<boolean> {
    const [{ retention }] = await this.#ofObject(operation, (file) => file.getMetadata());
    return retention?.retainUntilTime !== undefined;
  }

  protected async lookInto(operation: StoreOperation, prefix: string): Promise<void> {
    await this.#page(operation, { prefix: `${this.root}${prefix}`, maxResults: 1 });
  }

  protected async beginNothing(operation: StoreOperation): Promise<void> {
    await this.#drop(await this.#begin(operation, 'application/octet-stream'), operation.signal);
  }

  async #begin(
    operation: StoreOperation,
    contentType: string,
    { lockUntil, isNew }: Pick<UploadOptions, 'lockUntil' | 'isNew'> = {},
  ): Promise<URL> {
    const name = this.nameOf(operation.key);
    // Under the other mode, clients with the right to do so could shorten the time.
    const retention = lockUntil && { mode: 'Locked' as const, retainUntilTime: lockUntil.toISOString() };
    // The session keeps this condition, and the server checks it when it creates the object.
    const preconditionOpts = isNew === true ? { ifGenerationMatch: 0 } : {};
    return this.#call(operation, async (bucket) => {
      const [location] = await bucket
        .file(name)
        .createResumableUpload({ metadata: { contentType, retention }, preconditionOpts });
      const { search, searchParams } = new URL(location, this.#endpoint);
      if (!searchParams.get('upload_id')) throw new Error('the answer names no session');
      // Only the query is taken from the server. The address stays that of the store's spec.
      return new URL(`${this.#endpoint}/upload/storage/v1/b/${bucket.name}/o${search}`);
    });
  }

  /** Ends a session. A failure does not matter: an unfinished upload is invisible, and the server deletes it later. */
  async #drop(upload: URL, signal?: AbortSignal): Promise<void> {
    await this.#send({ method: 'DELETE', url: upload }, signal, 1).catch(() => {});
  }

  async #ofObject<T>(operation: StoreOperation, use: (file: File) => Promise<T>): Promise<T> {
    try {
      return await this.#call(operation, (bucket) => use(bucket.file(this.nameOf(operation.key))));
    } catch (error) {
      throw await this.objectOrBucket(operation, error);
    }
  }

  #page(operation: StoreOperation, { prefix, ...query }: GetFilesOptions): Promise<Page> {
    return this.#call(operation, async (bucket) => {
      const [, , answer] = await bucket.getFiles({
        fields: listedFields,
        prefix: prefix || undefined,
        ...query,
        autoPaginate: false,
      });
      const page = (answer as { data: Page }).data;
      if (page.kind !== 'storage#objects') throw new Error('the answer is no list');
      return page;
    });
  }

  /** If `use` throws because of an answer, that answer counts as another service's. */
  async #call<T>(operation: StoreOperation, use: Use<T>): Promise<T> {
    const call = await this.#withLibrary(use);
    const send: Send = async (request) => {
      const answer = await this.#send(request, operation.signal);
      if (answer.status >= 300) throw this.#refusal(operation, answer);
      // A proxy's login page answers any request with status 200.
      if (/^\s*</.test(answer.body.toString('utf8', 0, 1024))) throw this.#exchange.stranger(kind, answer);
      return answer;
    };
    return this.attempt(operation, () => callLibrary(call, send, this.#libraryError));
  }

  async #withLibrary<T>(use: Use<T>): Promise<LibraryCall<T>> {
    const { openBucket } = await import('./gcs-client.ts');
    return (send) => use(openBucket(this.#endpoint, this.#spec.bucket, send));
  }

  #send(request: StoreRequest, signal: AbortSignal | undefined, tries?: number): Promise<HttpAnswer> {
    return this.#exchange.send(() => this.#token.authorize(request, { signal }), signal, tries);
  }

  readonly #libraryError = (message: string, answer?: HttpAnswer) => this.#exchange.libraryError(kind, message, answer);

  #refusal(operation: StoreOperation, answer: HttpAnswer): StoreError {
    return (
      translateGcs(answer, { ...operation, location: this.location, spec: this.#spec }) ??
      this.#exchange.stranger(kind, answer)
    );
  }
}
