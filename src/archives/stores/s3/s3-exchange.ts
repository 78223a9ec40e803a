import { Readable } from 'node:stream';
import type { S3Client } from '@aws-sdk/client-s3';
import { isPage } from '../parse-answers.ts';
import type { RetryLimits } from '../remote-store.ts';
import { StoreError } from '../store.ts';
import { answerLimit, firstIdleMs, readAnswer, sliceSize, slices } from '../store-transfer.ts';

/** How long a server may be silent, in milliseconds. */
export interface SilenceLimits extends RetryLimits {
  /** While bytes should move: a request on its way, an answer that is due. Doubles at each further try. */
  readonly idleMs: number;
  /** While it puts the parts of an upload together, which takes some servers minutes without a word. */
  readonly completionMs: number;
}

export const patience: SilenceLimits = { idleMs: firstIdleMs, completionMs: 600_000 };

const tidying: ReadonlySet<unknown> = new Set(['AbortMultipartUploadCommand', 'ListMultipartUploadsCommand']);

/** The first element of an answer must be within this many bytes. */
const beginning = 4096;

/** First elements of S3's answers. A refusal begins with Error. */
const roots =
  /^<(ListBucketResult|ListMultipartUploadsResult|InitiateMultipartUploadResult|CompleteMultipartUploadResult|ObjectLockConfiguration|CreateSessionResult|Error)[\s>/]/;

/** The SDK's own handler, which it creates from our settings. */
interface Handler {
  updateHttpClientConfig(key: 'socketTimeout' | 'requestTimeout', value: number): void;
}

/** The header `retry-after` is renamed to this. If the SDK saw it, it would wait at each of its quick tries. */
export const comeBack = 'x-raftsman-retry-after';

interface Answer {
  readonly statusCode: number;
  headers: Readonly<Record<string, string>>;
  body?: Readable;
}

/**
 * Checks each try of every request between the SDK and the network. It ends a try in which no bytes move. It reads no
 * more of an answer than S3 would send, because the SDK takes any answer into memory and parses it for seconds a
 * megabyte. It refuses answers that S3 would never give. `server` is the server's name for messages.
 */
export function guardExchanges(client: S3Client, server: string, { idleMs, completionMs }: SilenceLimits): void {
  client.middlewareStack.add(
    (next, { commandName }) =>
      // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit. Split it when you change it.
      async (args) => {
        const request = args.request as {
          readonly headers: Readonly<Record<string, string>>;
          readonly query?: Readonly<Record<string, unknown>>;
          readonly body?: unknown;
        };
        const attempt = Number(/^attempt=(\d+)/.exec(request.headers['amz-sdk-request'] ?? '')?.[1] ?? 1);
        const silenceMs =
          commandName === 'CompleteMultipartUploadCommand'
            ? completionMs
            : // Who tidies up after a server that fell silent need not wait for it as long once more.
              idleMs * (tidying.has(commandName) ? 1 : 2 ** (attempt - 1));
        const reads = commandName === 'GetObjectCommand';
        // The handler takes its settings when it is called, below. The reader of an archive may pause, so only the wait
        // for the first byte is limited here. `readArchive` watches the rest.
        const handler = client.config.requestHandler as unknown as Handler;
        handler.updateHttpClientConfig('socketTimeout', reads ? 0 : silenceMs);
        handler.updateHttpClientConfig('requestTimeout', reads ? silenceMs : 0);
        const result = await next({ ...args, request: { ...request, body: inSlices(request.body) } });
        const answer = result.response as Answer;
        const { 'retry-after': later, ...headers } = answer.headers;
        if (later !== undefined) answer.headers = { ...headers, [comeBack]: later };
        const good = answer.statusCode >= 200 && answer.statusCode < 300;
        if (reads && good) return result;
        const isProbe = commandName === 'ListObjectsV2Command' && String(request.query?.['max-keys']) === '1';
        const { bytes, whole } = await readAnswer(answer.body, isProbe && good ? beginning : answerLimit);
        answer.body = Readable.from(bytes.length === 0 ? [] : [bytes], { objectMode: false });
        // The server cannot answer just now: the SDK tries again.
        if (answer.statusCode >= 500) {
          if (!whole || rootOf(bytes) !== 'Error') answer.body = Readable.from([]);
          return result;
        }
        if (answer.statusCode >= 300 && answer.statusCode < 400) throw redirectError(server, answer, bytes);
        if (answer.statusCode === 407) {
          const message = `the proxy on the way to ${server} asks for a user and a password: put its URL with both into a Secret, and set HTTP_PROXY and HTTPS_PROXY from that, in place of spec.s3.proxy`;
          throw new StoreError('STORE_UNREACHABLE', message, { lasting: true });
        }
        const root = rootOf(bytes);
        const lists = commandName === 'ListObjectsV2Command' && good;
        const wrong =
          bytes.length === 0
            ? lists
            : root === undefined || (lists && root !== 'ListBucketResult') || (!good && root !== 'Error');
        if (wrong || !(whole || (isProbe && good))) {
          const hint = hintIn(startOf(bytes));
          if (hint !== undefined) throw new StoreError('STORE_ANSWER_INVALID', `${server} ${hint}`);
          throw new StoreError(
            'STORE_ANSWER_INVALID',
            `${server} is no S3 server, or a proxy answers in its place: it answers with ${whole || wrong ? kindOf(bytes) : `more than ${answerLimit / 1024 / 1024} MiB`} and status ${answer.statusCode}; check spec.s3.endpoint`,
          );
        }
        // A check only needs to know that the answer is a list.
        if (isProbe && good) answer.body = Readable.from(['<ListBucketResult/>'], { objectMode: false });
        return result;
      },
    { step: 'deserialize', priority: 'low', name: 'raftsmanExchange' },
  );
}

function inSlices(body: unknown): unknown {
  if (!(body instanceof Uint8Array) || body.length <= sliceSize) return body;
  return Readable.from(slices([body]), { objectMode: false });
}

function startOf(bytes: Buffer): string {
  return bytes
    .subarray(0, beginning)
    .toString('utf8')
    .replace(/^\uFEFF/, '')
    .trimStart();
}

function rootOf(bytes: Buffer): string | undefined {
  return roots.exec(startOf(bytes).replace(/^<\?xml[^>]*>\s*/, ''))?.[1];
}

/** Recognizes what S3 servers answer if a setting of the store is wrong. */
function hintIn(text: string): string | undefined {
  if (/HTTPS (server|port)|to an? TLS/i.test(text)) return 'speaks https: let spec.s3.endpoint begin with https://';
  if (/<ListAllMyBucketsResult/.test(text))
    return 'lists its buckets instead of what is in this one: set spec.s3.forcePathStyle to true';
  return undefined;
}

function kindOf(bytes: Buffer): string {
  const start = startOf(bytes);
  if (start === '') return 'nothing';
  if (isPage(start)) return 'an HTML page';
  if (/^[{[]/.test(start)) return 'JSON';
  return start.startsWith('<') ? 'XML that S3 does not give' : 'a text';
}

/** Redirects are not followed: credentials and archives go only to servers that the store names. */
function redirectError(server: string, { statusCode, headers }: Answer, bytes: Buffer): StoreError {
  const text = startOf(bytes);
  const endpoint = /<Endpoint>([^<\s]{1,255})<\/Endpoint>/.exec(text)?.[1] ?? headers['location']?.slice(0, 255);
  const region = headers['x-amz-bucket-region'] ?? /<Region>([A-Za-z0-9-]{1,64})<\/Region>/.exec(text)?.[1];
  const hints = [
    ...(region === undefined ? [] : [`the bucket is in region ${region}: set spec.s3.region`]),
    ...(endpoint === undefined ? [] : [`it names ${endpoint}: if that is right, set spec.s3.endpoint`]),
  ];
  return new StoreError(
    'STORE_REDIRECTED',
    `${server} answers with a redirect (status ${statusCode}), which is not followed; ${hints.join('; ') || 'check spec.s3.endpoint and spec.s3.region'}`,
  );
}
