/** The routes as JSON over HTTP, with etcd's paths, statuses and shapes. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { turn } from '../base/turn.ts';
import { asBuffer } from './as-buffer.ts';
import type { CallCounts, Calls } from './call-counts.ts';
import { EtcdError } from './errors.ts';
import { type JsonMethod, jsonMethod } from './json.ts';
import { jsonPaths } from './json-paths.ts';
import { jsonPieces, PIECE_BYTES } from './json-pieces.ts';
import { JsonValues } from './json-values.ts';
import { type Caller, type CallListener, EncodedResponse, type Route, statusOf, tooLarge } from './routes.ts';
import { status } from './status.ts';

/**
 * Characters of JSON that a request may have for each byte of its message: base64 needs four thirds, and people indent.
 */
const charactersPerByte = 4;

const httpStatus: Readonly<Record<status, number>> = {
  [status.OK]: 200,
  [status.CANCELLED]: 499,
  [status.UNKNOWN]: 500,
  [status.INVALID_ARGUMENT]: 400,
  [status.DEADLINE_EXCEEDED]: 504,
  [status.NOT_FOUND]: 404,
  [status.ALREADY_EXISTS]: 409,
  [status.PERMISSION_DENIED]: 403,
  [status.RESOURCE_EXHAUSTED]: 429,
  [status.FAILED_PRECONDITION]: 400,
  [status.ABORTED]: 409,
  [status.OUT_OF_RANGE]: 400,
  [status.UNIMPLEMENTED]: 501,
  [status.INTERNAL]: 500,
  [status.UNAVAILABLE]: 503,
  [status.DATA_LOSS]: 500,
  [status.UNAUTHENTICATED]: 401,
};

const malformed = (error: unknown): EtcdError =>
  new EtcdError('ETCD_MALFORMED', status.INVALID_ARGUMENT, (error as Error).message, { cause: error });

/** As in etcd, the first value of a repeated header counts. */
const header = (request: IncomingMessage, name: string): string | undefined =>
  request.headers[name] === undefined ? undefined : request.headersDistinct[name]?.[0];

/**
 * As in etcd, client certificates name users for gRPC only. Metadata of a gRPC call comes in headers `Grpc-Metadata-…`.
 */
const callerOf = (request: IncomingMessage, response: ServerResponse): Caller => ({
  token: header(request, 'grpc-metadata-token') ?? header(request, 'authorization'),
  commonName: undefined,
  requiresLeader: header(request, 'grpc-metadata-hasleader') === 'true',
  connection: request.socket,
  get isGone() {
    return response.destroyed;
  },
  onGone: (listener) => {
    response.once('close', () => {
      if (!response.writableEnded) listener();
    });
  },
});

function reply(response: ServerResponse, code: number, body: unknown): void {
  const text = JSON.stringify(body);
  response.writeHead(code, { 'content-type': 'application/json', 'content-length': Buffer.byteLength(text) });
  response.end(text);
}

/** Sends no faster than the client reads. */
async function replyInPieces(response: ServerResponse, pieces: Iterable<string>): Promise<void> {
  let wake = (): void => {};
  response.once('close', () => wake());
  response.writeHead(200, { 'content-type': 'application/json' });
  let text = '';
  for (const piece of pieces) {
    if (response.destroyed) return;
    text += piece;
    if (text.length < PIECE_BYTES) continue;
    await new Promise<void>((resolve) => {
      wake = resolve;
      response.write(text, () => resolve());
    });
    text = '';
    await turn();
  }
  response.end(text);
}

function refuse(response: ServerResponse, error: unknown): void {
  const { code, details } = statusOf(error);
  if (code === status.UNAUTHENTICATED) response.setHeader('www-authenticate', details);
  reply(response, httpStatus[code], { code, message: details });
}

export class JsonGateway {
  readonly #served = new Map<string, { route: Route; json: JsonMethod; counts: CallCounts }>();
  readonly #calls: Calls;
  readonly #maxMessageBytes: number;

  constructor(routes: readonly Route[], calls: Calls, maxMessageBytes: number) {
    this.#calls = calls;
    this.#maxMessageBytes = maxMessageBytes;
    const byMethod = new Map(routes.map((route) => [route.method.path, route]));
    for (const [path, method] of jsonPaths) {
      const route = byMethod.get(method);
      const json = jsonMethod(method);
      if (route && json) this.#served.set(path, { route, json, counts: calls.of(route.method) });
    }
  }

  /** `path`: of the request's URL. It begins with `/v3/`. */
  handle(path: string, request: IncomingMessage, response: ServerResponse): void {
    const served = this.#served.get(path);
    if (!served) {
      reply(response, 404, { code: status.NOT_FOUND, message: 'Not Found' });
      return;
    }
    if (request.method !== 'POST') {
      reply(response, 501, { code: status.UNIMPLEMENTED, message: 'Method Not Allowed' });
      return;
    }
    const { route, json, counts } = served;
    const max = this.#maxMessageBytes;
    request.setEncoding('utf8');
    const decode = (text: string): unknown => {
      let bytes: Uint8Array;
      try {
        bytes = json.requestBytes(text);
      } catch (error) {
        throw malformed(error);
      }
      if (bytes.length > max) throw tooLarge(bytes.length, max);
      this.#calls.receivedBytes += bytes.length;
      return route.method.requestDeserialize(asBuffer(bytes));
    };
    const encode = (answer: unknown): unknown => {
      const bytes = route.method.responseSerialize(answer);
      this.#calls.sentBytes += bytes.length;
      return json.responseJson(bytes);
    };
    if (route.kind === 'stream') {
      serveStream(route, { request, response, counts, decode, encode, max });
      return;
    }
    const began = counts.start();
    readOne(request, max)
      .then((text) => route.perform(decode(text), callerOf(request, response)))
      .then((answer) => (answer instanceof EncodedResponse ? answer : encode(answer)))
      .then(
        (answer) => {
          counts.end(began, status.OK);
          if (!(answer instanceof EncodedResponse)) return reply(response, 200, answer);
          this.#calls.sentBytes += answer.bytes.length;
          return replyInPieces(response, jsonPieces(json.response, answer.bytes))
            .catch(() => response.destroy())
            .finally(answer.release);
        },
        (error: unknown) => {
          counts.end(began, statusOf(error).code);
          refuse(response, error);
        },
      );
  }
}

/** The first JSON value of the body. Later ones are ignored, and an empty body means an empty message. */
async function readOne(request: IncomingMessage, max: number): Promise<string> {
  const values = new JsonValues();
  let first: string | undefined;
  const isTooLarge = (): boolean => values.pending > charactersPerByte * max;
  // Reads to the end in any case. Many clients read no answer before they have sent everything.
  for await (const text of request) if (first === undefined && !isTooLarge()) first = values.push(text as string)[0];
  if (isTooLarge()) throw tooLarge(values.pending, max);
  return first ?? values.end() ?? '{}';
}

/**
 * Writes one chunk of HTTP/1, since `etcd3gw` parses each chunk as one JSON value. Node joins the writes of one tick
 * into one chunk, unless the socket is corked already. `response.uncork()` would separate them too, but it can emit
 * 'drain' before the caller waits for that.
 */
function writeChunk(response: ServerResponse, text: string, onSent: () => void): boolean {
  const { socket } = response;
  if (socket && !socket.writableCorked) {
    socket.cork();
    process.nextTick(() => socket.uncork());
  }
  return response.write(text, onSent);
}

interface Exchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly counts: CallCounts;
  readonly decode: (text: string) => unknown;
  readonly encode: (answer: unknown) => unknown;
  /** The largest message, in bytes. */
  readonly max: number;
}

/**
 * Serves a streaming method: each answer is a line, sent when it comes. Where the method takes many requests, the body
 * holds one JSON value after the other.
 */
function serveStream(
  route: Route & { kind: 'stream' },
  { request, response, counts, decode, encode, max }: Exchange,
): void {
  const began = counts.start();
  const values = new JsonValues();
  let listener: CallListener<unknown> | undefined;
  let ended = false;
  const over = (code: status): void => {
    if (ended) return;
    ended = true;
    counts.end(began, code);
    // Reads the rest of the body, so that the connection can be used again.
    request.resume();
    listener?.onEnd();
  };
  const begin = (code: number): void => {
    if (!response.headersSent) response.writeHead(code, { 'content-type': 'application/json' });
  };
  const end = (error?: unknown): void => {
    if (ended) return;
    const { code, details } = error === undefined ? { code: status.OK, details: '' } : statusOf(error);
    begin(httpStatus[code]);
    response.end(error === undefined ? undefined : `${JSON.stringify({ error: { code, message: details } })}\n`);
    over(code);
  };
  const attempt = (act: () => void): void => {
    if (ended) return;
    try {
      act();
    } catch (error) {
      end(error);
    }
  };
  response.on('close', () => over(status.CANCELLED));
  response.on('drain', () => attempt(() => listener?.onDrain()));
  attempt(() =>
    route.open({
      caller: callerOf(request, response),
      sendHeader: (name, value) => void response.setHeader(`grpc-metadata-${name}`, value),
      send: (answer, onSent) => {
        if (ended) return false;
        begin(200);
        counts.messagesSent++;
        return writeChunk(response, `${JSON.stringify({ result: encode(answer) })}\n`, () => onSent?.());
      },
      pause: () => void request.pause(),
      resume: () => void request.resume(),
      end,
      listen: (given) => {
        listener = given;
      },
    }),
  );
  const receive = (text: string): void =>
    attempt(() => {
      counts.messagesReceived++;
      listener?.onRequest(decode(text));
    });
  if (!route.method.requestStream) {
    readOne(request, max).then((text) => {
      receive(text);
      attempt(() => listener?.onHalfClose());
    }, end);
    return;
  }
  request.on('data', (text: string) => {
    if (ended) return;
    for (const value of values.push(text)) receive(value);
    if (values.pending > charactersPerByte * max) end(tooLarge(values.pending, max));
  });
  request.on('end', () => {
    const rest = values.end();
    if (rest !== undefined) receive(rest);
    attempt(() => listener?.onHalfClose());
  });
}
