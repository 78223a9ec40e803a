/**
 * Checks which addresses may ask a member for which page. A Mac has no 127.0.0.2.
 * @needs linux
 */
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { networkInterfaces } from 'node:os';
import { text } from 'node:stream/consumers';
import { afterEach, expect, test } from '@jest/globals';
import { Registry } from '@prometheus-io/client';
import type { HealthSource } from '../../../src/member/serve/health.ts';
import type { NodeMetrics } from '../../../src/member/serve/member-metrics.ts';
import { type HttpServer, serveHttp } from '../../../src/member/serve/metrics-pages.ts';
import { freePorts } from '../../setup/ports.ts';

let server: HttpServer | undefined;

const well: HealthSource = {
  alarms: () => [],
  hasLeader: () => true,
  linearize: async () => {},
  notReady: () => undefined,
  notAlive: () => undefined,
};

/** `fetch` would normalize the path. */
async function ask(port: number, path: string, method = 'GET'): Promise<{ code: number; type: string; said: string }> {
  const [response] = (await once(request({ port, path, method, agent: false }).end(), 'response')) as [IncomingMessage];
  return { code: response.statusCode!, type: response.headers['content-type']!, said: await text(response) };
}

afterEach(async () => {
  await server?.close();
});

test('POST /snapshot is for the member’s own pod: over any other address it is refused, and nothing is taken', async () => {
  const outside = Object.values(networkInterfaces())
    .flat()
    .find((one) => one?.family === 'IPv4' && !one.internal)?.address;
  const [port] = await freePorts(1);
  let taken = 0;
  server = await serveHttp(
    [`http://0.0.0.0:${port}`],
    well,
    { registry: new Registry() } as unknown as NodeMetrics,
    async () => ({ id: '1-2-3', index: 2, term: 1, size: ++taken }) as never,
  );
  const askFor = (host: string) => fetch(`http://${host}:${port}/snapshot`, { method: 'POST' });
  expect((await askFor('127.0.0.1')).status).toBe(200);
  expect((await askFor('127.0.0.2')).status).toBe(200);
  expect(taken).toBe(2);
  expect(outside).toBeDefined();
  const refused = await askFor(outside!);
  expect(refused.status).toBe(403);
  expect(await refused.json()).toMatchObject({
    code: 'SNAPSHOT_FROM_ELSEWHERE',
    error: expect.stringMatching(/127\.0\.0\.1/),
  });
  expect(taken).toBe(2);
  expect((await fetch(`http://${outside}:${port}/readyz`)).status).toBe(200);
});

test('the pages for probes report the member’s health, and the reason when it is not healthy', async () => {
  const [port] = await freePorts(1);
  const alarms: string[] = [];
  let [notReady, hasLeader] = ['no leader is known' as string | undefined, false];
  const source = { ...well, alarms: () => alarms, hasLeader: () => hasLeader, notReady: () => notReady };
  const registry = new Registry();
  server = await serveHttp([`http://localhost:${port}`], source, { registry } as unknown as NodeMetrics, async () => {
    throw new Error('a snapshot was not expected');
  });
  const plain = 'text/plain; charset=utf-8';
  const json = 'application/json; charset=utf-8';
  const health = (reason: string) => JSON.stringify({ health: reason === '' ? 'true' : 'false', reason });
  expect(await ask(port!, '/livez')).toEqual({ code: 200, type: plain, said: 'ok\n' });
  expect(await ask(port!, '/readyz')).toEqual({
    code: 503,
    type: plain,
    said: '[-]readyz failed: no leader is known\n',
  });
  expect(await ask(port!, '/health')).toEqual({ code: 503, type: json, said: health('RAFT NO LEADER') });
  [notReady, hasLeader] = [undefined, true];
  expect(await ask(port!, '/readyz?verbose')).toEqual({ code: 200, type: plain, said: 'ok\n' });
  expect(await ask(port!, '/health')).toEqual({ code: 200, type: json, said: health('') });
  expect(await ask(port!, '/health', 'HEAD')).toEqual({ code: 200, type: json, said: '' });
  alarms.push('NOSPACE');
  expect(await ask(port!, '/health')).toEqual({ code: 503, type: json, said: health('ALARM NOSPACE') });
  expect(await ask(port!, '/health?exclude=CORRUPT&exclude=NOSPACE')).toMatchObject({ code: 200 });
  expect(await ask(port!, '/metrics')).toMatchObject({ code: 200, type: registry.contentType });
  expect(await ask(port!, '/metrics', 'POST')).toMatchObject({ code: 404 });
});

test('a path that makes no URL is answered with 404, like any unknown path', async () => {
  const [port] = await freePorts(1);
  const metrics = { registry: new Registry() } as unknown as NodeMetrics;
  server = await serveHttp([`http://127.0.0.1:${port}`], well, metrics, async () => undefined as never);
  for (const path of ['//', '//[', '/%', '/nowhere']) expect(await ask(port!, path)).toMatchObject({ code: 404 });
});
