/**
 * Answers the two requests of S3 that a restoring member makes: for an object, and for the list of a folder. It gives
 * out the bytes of one restore as they are stored, and has no request that writes.
 */
import { hash, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { parseChangeKey } from '../../../archives/changes/change-keys.ts';
import { type Store, type StoredObject, StoreError } from '../../../archives/stores/store.ts';
import type { Log } from '../../../base/log.ts';

export interface Offer {
  readonly store: Pick<Store, 'get' | 'head' | 'list'>;
  /** The key of the archive. */
  readonly key: string;
  /** The archived changes that lead from the archive to a revision. */
  readonly changes?: { readonly folder: string; readonly until: number } | undefined;
  /** Clients send it as their session token. TLS protects it, so their signatures add nothing. */
  readonly token: string;
  readonly log: Log;
}

const PAGE_OBJECTS = 1000;

class Refusal extends Error {
  readonly status: number;
  /** S3's own. */
  readonly code: string;
  constructor(status: number, code: string, message: string) {
    super(message);
    this.status = status;
    this.code = code;
  }
}

export async function answerAsS3(offer: Offer, request: IncomingMessage, response: ServerResponse): Promise<void> {
  try {
    if (!hasToken(offer, request)) throw new Refusal(403, 'InvalidToken', 'the token is not that of this restore');
    if (request.method !== 'GET') throw new Refusal(405, 'MethodNotAllowed', 'this Job answers only GET');
    const { key, query } = parseTarget(request.url ?? '');
    if (key === '') sendXml(response, 200, await listObjects(offer, query));
    else await sendObject(offer, key, request.headers.range, response);
  } catch (error) {
    const { status, code, message } = toRefusal(error);
    offer.log.warn('a request failed', { from: request.socket.remoteAddress, status, error: message });
    // The client sees that bytes are missing, and asks for the rest.
    if (response.headersSent) response.destroy();
    else sendXml(response, status, element('Error', element('Code', code) + element('Message', escapeXml(message))));
  }
}

function hasToken({ token }: Offer, { headers }: IncomingMessage): boolean {
  const digest = (text: string) => hash('sha256', text, 'buffer');
  return timingSafeEqual(digest(String(headers['x-amz-security-token'] ?? '')), digest(token));
}

/** The path is /BUCKET/KEY, with any bucket. */
function parseTarget(target: string): { readonly key: string; readonly query: URLSearchParams } {
  const [, path = '', query = ''] = /^\/[^/?]*\/?([^?]*)\??(.*)$/s.exec(target) ?? [];
  try {
    return { key: decodeURIComponent(path), query: new URLSearchParams(query) };
  } catch {
    throw new Refusal(400, 'InvalidURI', 'the path is not valid percent-encoding');
  }
}

function toRefusal(error: unknown): Refusal {
  if (error instanceof Refusal) return error;
  const isMissing = error instanceof StoreError && error.code === 'STORE_KEY_MISSING';
  const { message } = error as Error;
  return isMissing ? new Refusal(404, 'NoSuchKey', message) : new Refusal(500, 'InternalError', message);
}

/** Objects may be merged while members read, so this goes by names, and not by a fixed list. */
function isOfChanges({ changes }: Offer, key: string): boolean {
  const name = parseChangeKey(key);
  return name !== undefined && name.folder === changes?.folder && name.first <= changes.until;
}

async function sendObject(offer: Offer, key: string, range: string | undefined, response: ServerResponse) {
  const found = key === offer.key || isOfChanges(offer, key) ? await offer.store.head(key) : undefined;
  if (!found) throw new Refusal(404, 'NoSuchKey', 'this restore has no such object');
  // Members ask for a range only to continue after an interruption.
  const start = Number(/^bytes=(\d{1,15})-$/.exec(range ?? '')?.[1] ?? 0);
  if (start > 0 && start >= found.sizeBytes) throw new Refusal(416, 'InvalidRange', 'the object is shorter');
  const { sizeBytes, chunks } = await offer.store.get(key, { range: { start } });
  response.writeHead(start === 0 ? 200 : 206, {
    'content-type': 'application/octet-stream',
    'content-length': sizeBytes,
    etag: `"${hash('sha256', found.etag ?? '')}"`,
    ...(start > 0 && { 'content-range': `bytes ${start}-${start + sizeBytes - 1}/${start + sizeBytes}` }),
  });
  await pipeline(chunks, response);
}

async function listObjects(offer: Offer, query: URLSearchParams): Promise<string> {
  const { store, changes } = offer;
  const prefix = query.get('prefix') ?? '';
  const after = query.get('continuation-token') ?? query.get('start-after') ?? '';
  const page: StoredObject[] = [];
  for await (const object of changes ? store.list(changes.folder, { after }) : []) {
    const isWanted = object.key > after && object.key.startsWith(prefix);
    if (isWanted && isOfChanges(offer, object.key) && page.push(object) === PAGE_OBJECTS) break;
  }
  const next = page.at(PAGE_OBJECTS - 1)?.key;
  const contents = page.map(({ key, sizeBytes }) =>
    element('Contents', element('Key', escapeXml(key)) + element('Size', String(sizeBytes))),
  );
  return element(
    'ListBucketResult',
    element('IsTruncated', String(next !== undefined)) +
      (next === undefined ? '' : element('NextContinuationToken', escapeXml(next))) +
      contents.join(''),
  );
}

const element = (name: string, content: string): string => `<${name}>${content}</${name}>`;

const escapeXml = (text: string): string => text.replace(/[<>&]/g, (sign) => `&#${sign.charCodeAt(0)};`);

function sendXml(response: ServerResponse, status: number, xml: string): void {
  response.writeHead(status, { 'content-type': 'application/xml' }).end(`<?xml version="1.0" encoding="UTF-8"?>${xml}`);
}
