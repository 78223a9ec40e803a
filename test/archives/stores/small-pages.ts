import { once } from 'node:events';
import { createServer, request } from 'node:http';

/** A proxy in front of an emulator. It lists three objects a page, although a store asks for a thousand. */
export async function startSmallPages(port: number): Promise<{ readonly port: number; close(): void }> {
  const server = createServer((incoming, response) => {
    const path = incoming.url?.replace(/(maxresults)=1000/i, '$1=3');
    const { method, headers } = incoming;
    const onward = request({ host: '127.0.0.1', port, method, path, headers }, (answer) => {
      response.writeHead(answer.statusCode ?? 500, answer.headers);
      answer.pipe(response);
    });
    incoming.pipe(onward);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return { port: (server.address() as { port: number }).port, close: () => server.close() };
}
