/**
 * GET for servers that the operator does not trust, such as a pod that a user may have created. `fetch` would give
 * their answers to Node.js' decoders, whatever it has asked for.
 */
import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';

interface PlainRequest {
  readonly signal: AbortSignal;
  readonly maxBytes: number;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface PlainAnswer {
  readonly status: number;
  /** Set for a redirect, which is not followed. */
  readonly location?: string | undefined;
  readonly text: string;
}

/** The server has answered, but not as it may. The message has no part of the address. */
export class RefusedAnswer extends Error {}

/** Rejects as soon as the answer exceeds `maxBytes`, and with the signal's reason when that aborts. */
export async function plainGet(url: URL, { signal, maxBytes, headers }: PlainRequest): Promise<PlainAnswer> {
  const { get } = url.protocol === 'https:' ? https : http;
  const request = get(url, { signal, headers: { ...headers, 'accept-encoding': 'identity' } });
  // A later error also ends the answer, where it is read.
  request.on('error', () => {});
  try {
    // After the status 101, Node.js closes the request without a response or an error.
    const [response] = (await once(request, 'response', { signal })) as [http.IncomingMessage];
    const { statusCode: status = 0, headers: said } = response;
    if ((said['content-encoding'] ?? 'identity').toLowerCase() !== 'identity')
      throw new RefusedAnswer('answers with an encoding, although it was asked for none');
    const text = await readUpTo(response, maxBytes);
    return { status, text, location: status >= 300 && status < 400 ? said.location : undefined };
  } catch (error) {
    request.destroy();
    throw signal.aborted ? signal.reason : error;
  }
}

async function readUpTo(body: AsyncIterable<Buffer>, maxBytes: number): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of body) {
    bytes += chunk.length;
    if (bytes > maxBytes) throw new RefusedAnswer(`answers more than ${maxBytes} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString('utf8');
}
