import { once } from 'node:events';
import { createServer, request } from 'node:http';

/** A proxy in front of a real S3 server. It refuses some methods, as S3 does if a policy does not allow them. */
export async function startRefusingFront(
  port: number,
): Promise<{ readonly endpoint: string; refuse(...methods: string[]): void; close(): Promise<void> }> {
  let refused: string[] = [];
  const server = createServer((near, answer) => {
    if (refused.includes(near.method!)) {
      near.resume();
      const body =
        near.method === 'HEAD' ? '' : '<Error><Code>AccessDenied</Code><Message>Access Denied</Message></Error>';
      answer.writeHead(403, { 'content-type': 'application/xml' }).end(body);
      return;
    }
    // The signature covers the header `host`, so the headers are passed on unchanged.
    const { method, url, headers } = near;
    const far = request({ host: '127.0.0.1', port, method, path: url, headers }, (said) => {
      answer.writeHead(said.statusCode!, said.headers);
      said.pipe(answer);
    });
    near.pipe(far);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    endpoint: `http://127.0.0.1:${(server.address() as { port: number }).port}`,
    refuse(...methods) {
      refused = methods;
    },
    async close() {
      server.closeAllConnections();
      server.close();
      await once(server, 'close');
    },
  };
}
