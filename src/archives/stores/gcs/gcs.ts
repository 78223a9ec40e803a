import { createHash } from 'node:crypto';
import { type AsWritten, fillDefaults } from '../../../api/schema.ts';
import { places } from '../../../api/store.ts';
import type { GcsSpec } from '../../../api/store-gcs.ts';
import { KeptToken, type TokenSource } from '../access-token.ts';
import { checkPrefix } from '../archive-key.ts';
import { Exchange, type ExchangeOptions, type HttpAnswer, type StoreRequest } from '../http-exchange.ts';
import { jsonOf, timeOf } from '../parse-answers.ts';
import { type Headers, type ObjectHead, RemoteStore, type UploadOptions } from '../remote-store.ts';
import { type Environment, type ListOptions, type StoredObject, StoreError } from '../store.ts';
import { notLockableError, type StoreOperation } from '../store-operation.ts';
import { sendInParts } from '../upload-parts.ts';
import { googleTokens } from './gcs-credentials.ts';
import { translateGcs } from './gcs-errors.ts';
import { sendToSession } from './gcs-upload.ts';

/** Bytes of one part, a multiple of 256 KiB. The next part is collected while one is sent, so an upload takes the memory of two. */
const partSize = 8 * 1024 * 1024;
const listedFields = 'kind,nextPageToken,items(name,size,etag,updated)';
const kind = 'Google Cloud Storage';

interface Call extends Omit<StoreRequest, 'url'> {
  readonly path: string;
  readonly query?: Readonly<Record<string, string>>;
}

/** Path and query that identify an upload in its requests. */
type Session = Required<Pick<Call, 'path' | 'query'>>;

/** The fields of an object's description that are used here. */
interface Description {
  readonly name?: string;
  readonly size?: string;
  readonly etag?: string;
  readonly md5Hash?: string;
  readonly updated?: string;
  readonly retention?: { readonly retainUntilTime?: string };
}

/** Whether the error means that the bucket has no locks. */
function isWithoutLock(error: unknown): boolean {
  return error instanceof StoreError && error.code === 'STORE_FAILED' && /retention/i.test(error.serverMessage);
}

/**
 * A store in a bucket of Google Cloud Storage, through its JSON API. An upload is a session, and its object exists once the last part has
 * arrived. The server deletes an abandoned session after a week.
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
          this.#exchange.send(
            () => this.#request({ method: 'PUT', ...upload, headers: { 'content-range': range }, body }, stop),
            stop,
            tries,
          );
        let isBegun = false;
        const answer = await this.attempt({ ...operation, signal: stop }, () => {
          const asksFirst = isBegun;
          isBegun = true;
          return sendToSession(session, part, asksFirst);
        });
        if (answer === undefined) return;
        if (answer.status >= 300) {
          const refusal = this.#refusal(operation, answer);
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
    let pageToken = '';
    do {
      const query = {
        prefix: `${this.root}${prefix}`,
        pageToken,
        maxResults: '1000',
        startOffset: after === undefined ? '' : `${this.root}${after}`,
        ...(isShallow && { delimiter: '/', fields: `${listedFields},prefixes` }),
      };
      const page = await this.#page({ verb: 'list', key: prefix, signal }, query);
      for (const { name = '', size, etag, updated } of page.items ?? [])
        if (!name.endsWith('/'))
          yield { key: name.slice(this.root.length), sizeBytes: Number(size), etag, modifiedAt: timeOf(updated) };
      for (const folder of page.prefixes ?? []) yield { key: folder.slice(this.root.length), sizeBytes: 0 };
      pageToken = page.nextPageToken ?? '';
    } while (pageToken !== '');
  }

  close(): void {
    this.#exchange.close();
  }

  protected async read(operation: StoreOperation, headers: Headers) {
    // Asks for the bytes as they were stored. The service would otherwise unpack objects that are marked as compressed.
    const asked = { ...headers, 'accept-encoding': 'gzip' };
    const call = { method: 'GET', path: this.#pathOf(operation), query: { alt: 'media' }, headers: asked } as const;
    const answer = await this.#exchange.open(() => this.#request(call, operation.signal), operation.signal);
    if (answer.status >= 300) throw await this.objectOrBucket(operation, this.#refusal(operation, answer));
    return this.#exchange.readObject(answer, `"${operation.key}" in ${this.location}`);
  }

  protected async readHead(operation: StoreOperation): Promise<ObjectHead> {
    const answer = await this.#ofObject(operation, 'GET');
    const { size, etag }: Description = jsonOf(answer.body);
    if (size === undefined) throw this.#exchange.stranger(kind, answer);
    return { sizeBytes: Number(size), etag };
  }

  protected async remove(operation: StoreOperation): Promise<void> {
    const answer = await this.#ofObject(operation, 'DELETE');
    // A proxy's login page answers any request with status 200.
    if (answer.status !== 204 && answer.body.toString().trimStart().startsWith('<'))
      throw this.#exchange.stranger(kind, answer);
  }

  protected async isHeld(operation: StoreOperation): Promise<boolean> {
    const { retention }: Description = jsonOf((await this.#ofObject(operation, 'GET')).body);
    return retention?.retainUntilTime !== undefined;
  }

  protected async lookInto(operation: StoreOperation, prefix: string): Promise<void> {
    await this.#page(operation, { prefix: `${this.root}${prefix}`, maxResults: '1' });
  }

  protected async beginNothing(operation: StoreOperation): Promise<void> {
    await this.#drop(await this.#begin(operation, 'application/octet-stream'), operation.signal);
  }

  async #begin(
    operation: StoreOperation,
    contentType: string,
    { lockUntil, isNew }: Pick<UploadOptions, 'lockUntil' | 'isNew'> = {},
  ): Promise<Session> {
    const name = this.nameOf(operation.key);
    // Under the other mode, clients with the right to do so could shorten the time.
    const retention = lockUntil && { mode: 'Locked', retainUntilTime: lockUntil.toISOString() };
    const path = `/upload/storage/v1/b/${encodeURIComponent(this.#spec.bucket)}/o`;
    const begun = await this.#call(operation, {
      method: 'POST',
      path,
      // The session keeps this condition, and the server checks it when it creates the object.
      query: { uploadType: 'resumable', name, ifGenerationMatch: isNew === true ? '0' : '' },
      headers: { 'content-type': 'application/json' },
      body: [Buffer.from(JSON.stringify({ contentType, retention }))],
    });
    const id = URL.parse(String(begun.headers.location), this.#endpoint)?.searchParams.get('upload_id');
    if (!id) throw this.#exchange.stranger(kind, begun);
    // Only the session's id is taken from the server. The address stays that of the store's spec.
    return { path, query: { uploadType: 'resumable', name, upload_id: id } };
  }

  /** Ends a session. A failure does not matter: an unfinished upload is invisible, and the server deletes it later. */
  async #drop(upload: Session, signal?: AbortSignal): Promise<void> {
    await this.#exchange.send(() => this.#request({ method: 'DELETE', ...upload }), signal, 1).catch(() => {});
  }

  async #ofObject(operation: StoreOperation, method: 'GET' | 'DELETE'): Promise<HttpAnswer> {
    try {
      return await this.#call(operation, { method, path: this.#pathOf(operation) });
    } catch (error) {
      throw await this.objectOrBucket(operation, error);
    }
  }

  async #page(operation: StoreOperation, query: Readonly<Record<string, string>>) {
    const path = `/storage/v1/b/${encodeURIComponent(this.#spec.bucket)}/o`;
    const answer = await this.#call(operation, { method: 'GET', path, query: { fields: listedFields, ...query } });
    const page: {
      kind?: string;
      prefixes?: readonly string[];
      nextPageToken?: string;
      items?: readonly Description[];
    } = jsonOf(answer.body);
    if (page.kind !== 'storage#objects') throw this.#exchange.stranger(kind, answer);
    return page;
  }

  #call(operation: StoreOperation, call: Call): Promise<HttpAnswer> {
    return this.attempt(operation, async () => {
      const answer = await this.#exchange.send(() => this.#request(call, operation.signal), operation.signal);
      if (answer.status >= 300) throw this.#refusal(operation, answer);
      return answer;
    });
  }

  async #request({ path, query = {}, headers, ...call }: Call, signal?: AbortSignal): Promise<StoreRequest> {
    const url = new URL(`${this.#endpoint}${path}`);
    for (const [name, value] of Object.entries(query)) if (value !== '') url.searchParams.set(name, value);
    return { ...call, url, headers: { ...headers, authorization: `Bearer ${await this.#token.value({ signal })}` } };
  }

  #pathOf({ key }: StoreOperation): string {
    return `/storage/v1/b/${encodeURIComponent(this.#spec.bucket)}/o/${encodeURIComponent(this.nameOf(key))}`;
  }

  #refusal(operation: StoreOperation, answer: HttpAnswer): StoreError {
    return (
      translateGcs(answer, { ...operation, location: this.location, spec: this.#spec }) ??
      this.#exchange.stranger(kind, answer)
    );
  }
}
