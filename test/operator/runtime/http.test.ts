import { afterEach, expect, test } from '@jest/globals';
import { Gauge, Registry } from '@prometheus-io/client';
import { type HttpServer, serveHttp } from '../../../src/operator/runtime/http.ts';
import { measureProcess } from '../../../src/operator/runtime/process-metrics.ts';
import { countTurns } from './turns.ts';

let server: HttpServer | undefined;
afterEach(() => server?.close());

async function serve(
  waiting: readonly string[],
  registry = new Registry(),
): Promise<(path: string) => Promise<string>> {
  const remarks = () => ['and so on'];
  server = await serveHttp({ address: '127.0.0.1:0', metrics: registry, waitingFor: () => waiting, remarks });
  return async (path) => {
    const answer = await fetch(`${server!.url}${path}`);
    return `${answer.status} ${answer.headers.get('content-type')} ${await answer.text()}`;
  };
}

test('an operator that waits for its caches is healthy and not ready; it names the missing ones', async () => {
  const read = await serve(['pods', 'jobs']);
  expect(await read('/healthz')).toBe('200 text/plain ok\n');
  expect(await read('/readyz')).toBe('503 text/plain waiting for pods, jobs\n');
  expect(await read('/other')).toMatch(/^404 /);
  await server?.close();
  expect(await (await serve([]))('/readyz?verbose')).toBe('200 text/plain ok\nand so on\n');
});

test('metrics include those of the process, and one that cannot be read is an error', async () => {
  const registry = new Registry();
  measureProcess(registry);
  const read = await serve([], registry);
  const metrics = await read('/metrics');
  expect(metrics).toMatch(/^200 text\/plain; version=0\.0\.4/);
  const lag = ['', 'min_', 'max_', 'mean_', 'stddev_', 'p50_', 'p90_', 'p99_'].map(
    (each) => `nodejs_eventloop_lag_${each}seconds`,
  );
  for (const name of ['process_resident_memory_bytes', 'process_cpu_seconds_total', ...lag])
    expect(metrics).toMatch(new RegExp(`^${name} [\\d.e-]+$`, 'm'));
  const collect = (): never => {
    throw new Error('unreadable metric');
  };
  registry.registerMetric(new Gauge({ name: 'odd', help: 'odd', registers: [], collect }));
  expect(await read('/metrics')).toMatch(/^500 .*unreadable metric/);
});

test('while a long page of metrics is written, other tasks get their turn of the event loop', async () => {
  const registry = new Registry();
  const turns = countTurns();
  for (let n = 0; n < 100; n++)
    new Gauge({ name: `slow_${n}`, help: 'takes its time', registers: [registry], collect: () => turns.work(1) });
  const page = (await serve([], registry))('/metrics');
  expect(await turns.mostIn(100)).toBeLessThanOrEqual(22);
  expect(await page).toMatch(/^slow_99 0$/m);
});

test.each(['8080', 'localhost:http', ':99999'])('%s is not an address', async (address) => {
  const options = { address, metrics: new Registry(), waitingFor: () => [] };
  await expect(serveHttp(options)).rejects.toThrow(`"${address}" is not host:port, such as :8080`);
});
