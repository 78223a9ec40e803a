/**
 * Pages over HTTP, for probes, Prometheus and users. Without a framework: for half a dozen pages, it would take
 * megabytes of every member's memory.
 */
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import { listenOn } from '../../etcd/listening.ts';

interface Question {
  readonly query: URLSearchParams;
  /** The client's address. */
  readonly from: string | undefined;
}

export interface HttpPage {
  /** Default: 200. */
  readonly code?: number;
  /** Default: plain text. */
  readonly type?: string;
  readonly text: string;
}

/** By method and path, such as `GET /metrics`. A page for GET answers HEAD as well. */
export type Pages = Readonly<Record<string, (question: Question) => HttpPage | Promise<HttpPage>>>;

export interface PageServer {
  /** Cuts off calls under way. */
  close(): Promise<void>;
}

const requestWithinMs = 10_000;

export const jsonPage = (value: object, code = 200): HttpPage => ({
  code,
  type: 'application/json; charset=utf-8',
  text: JSON.stringify(value),
});

function answering(pages: Pages): RequestListener {
  return async (request, response) => {
    const { method = '', url = '', socket } = request;
    const [path, search] = url.split('?', 2);
    const page = pages[`${method === 'HEAD' ? 'GET' : method} ${path}`];
    let answer: HttpPage;
    try {
      answer = page
        ? await page({ query: new URLSearchParams(search), from: socket.remoteAddress })
        : { code: 404, text: `there is no ${method} ${path}\n` };
    } catch (error) {
      answer = { code: 500, text: `${(error as Error).message}\n` };
    }
    const { code = 200, type = 'text/plain; charset=utf-8', text } = answer;
    response.writeHead(code, { 'content-type': type, 'content-length': Buffer.byteLength(text) }).end(text);
  };
}

export async function servePages(pages: Pages, address: { host: string; port: number }): Promise<PageServer> {
  const make = () => createServer({ requestTimeout: requestWithinMs }, answering(pages));
  const [listening] = await listenOn(make, address);
  return {
    close: async () => {
      const closed = listening.map((server) => once(server.close(), 'close'));
      for (const server of listening) server.closeAllConnections();
      await Promise.all(closed);
    },
  };
}
