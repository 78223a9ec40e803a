import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { S3Spec } from '../../../../src/api/store.ts';
import { S3Store } from '../../../../src/archives/stores/s3/s3.ts';
import { type SilenceLimits, patience as usual } from '../../../../src/archives/stores/s3/s3-exchange.ts';

/**
 * Answers that a real S3 server does not give: those of similar servers, of proxies, and of servers that do not work
 * properly.
 */

export type Answer = (request: IncomingMessage, response: ServerResponse) => void;

const servers: Server[] = [];
const stores: S3Store[] = [];

/** Closes everything that a test has opened. For `afterEach`. */
export async function closeStandIns(): Promise<void> {
  for (const store of stores.splice(0)) store.close();
  for (const server of servers.splice(0)) {
    server.closeAllConnections();
    server.close();
    await once(server, 'close');
  }
}

export async function serve(answer: Answer): Promise<string> {
  const server = createServer(answer).listen(0, '127.0.0.1');
  servers.push(server);
  await once(server, 'listening');
  return `http://127.0.0.1:${(server.address() as { port: number }).port}`;
}

export function open(endpoint: string, patience?: Partial<SilenceLimits>, change: Partial<S3Spec> = {}): S3Store {
  const spec = { bucket: 'snaps', endpoint, region: 'us-east-1', forcePathStyle: true, ...change };
  const credentials = { accessKeyId: 'in-tests', secretAccessKey: 'in-tests' };
  const store = new S3Store(spec, { credentials, patience: { ...usual, awayMs: 0, ...patience } });
  stores.push(store);
  return store;
}

export const says =
  (status: number, body: string, headers: Readonly<Record<string, string>> = {}): Answer =>
  (request, response) => {
    request.resume();
    response.writeHead(status, headers).end(body);
  };

/** An error in the form of S3. */
export const refuses = (status: number, code: string, message = 'no'): Answer =>
  says(status, `<Error><Code>${code}</Code><Message>${message}</Message></Error>`);

export const listing =
  '<?xml version="1.0" encoding="UTF-8"?>\n<ListBucketResult xmlns="x"><Name>snaps</Name></ListBucketResult>';

/** A whole request. */
export interface Seen {
  readonly method: string;
  readonly path: string;
  readonly query: URLSearchParams;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer;
}

/** Accepts uploads in one part or several, unless `refuse` returns an answer. `seen` has all requests. */
export async function serveUploads(
  refuse: (seen: Seen) => Answer | undefined = () => undefined,
): Promise<{ readonly endpoint: string; readonly seen: readonly Seen[] }> {
  const seen: Seen[] = [];
  const endpoint = await serve(async (request, response) => {
    const chunks: Buffer[] = [];
    try {
      for await (const chunk of request) chunks.push(chunk as Buffer);
    } catch {
      // The client gave the request up, as it does with the other parts when one is refused.
      return;
    }
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://s3');
    const one: Seen = {
      method: request.method ?? '',
      path: pathname,
      query: searchParams,
      headers: request.headers as Record<string, string>,
      body: Buffer.concat(chunks),
    };
    seen.push(one);
    const refusal = refuse(one);
    if (refusal !== undefined) refusal(request, response);
    else if (searchParams.has('uploads'))
      response.end('<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>');
    else if (one.method === 'POST')
      response.end('<CompleteMultipartUploadResult><ETag>"e"</ETag></CompleteMultipartUploadResult>');
    else if (one.method === 'GET') response.end(listing);
    else response.writeHead(one.method === 'DELETE' ? 204 : 200, { etag: '"part"' }).end();
  });
  return { endpoint, seen };
}
