/** Runs h2spec, which tests whether our HTTP/2 follows its standards (RFC 9113, RFC 7541). */
import type { RequestListener } from 'node:http';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { healthMethods } from '../../../src/etcd/methods.ts';
import { unary } from '../../../src/etcd/routes.ts';
import { serveEtcd } from '../../../src/etcd/server.ts';
import { buildProgram, perform } from '../../compat/go-program.ts';

test('h2spec finds only one difference: a wrong preface is answered as HTTP/1', async () => {
  const program = await buildProgram(join(import.meta.dirname, 'h2spec'));
  const routes = [unary(healthMethods.check, () => Promise.resolve({ status: 1 }))];
  // The whole request is read before the answer. After an early answer the server would not report errors in the rest
  // of the request.
  const pages: RequestListener = (request, response) => void request.resume().on('end', () => response.end('a page'));
  const server = await serveEtcd({ routes, pages, listen: ['http://127.0.0.1:0'], maxStreams: 100 });
  try {
    const said = await perform(program, new URL(server.urls[0]!).port);
    expect(new Set(said.match(/× .*/g))).toEqual(new Set(['× 2: Sends invalid connection preface']));
    expect(said).toMatch(/^145 tests, 144 passed, 0 skipped, 1 failed$/m);
  } finally {
    await server.close();
  }
});
