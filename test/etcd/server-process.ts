/**
 * Runs as its own process for server-close.test.ts. Serves until its input ends, and closes its server. The process
 * must then end by itself.
 */
import { once } from 'node:events';
import { serveEtcd } from '../../src/etcd/server.ts';
import { check } from './http2/clients.ts';

const server = await serveEtcd({
  routes: [check],
  listen: ['http://127.0.0.1:0'],
  pages: (_, response) => void response.writeHead(200).end(Buffer.alloc(8 << 20)),
});
process.stdout.write(`${server.urls[0]}\n`);
await once(process.stdin.resume(), 'end');
await server.close(50);
// The pipe is the process's own input.
process.stdout.write(JSON.stringify(process.getActiveResourcesInfo().filter((name) => name !== 'PipeWrap')));
