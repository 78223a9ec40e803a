import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { brotliCompressSync, gzipSync } from 'node:zlib';
import { afterEach, describe, expect, test } from '@jest/globals';
import { readAnswer } from '../../../src/operator/start/operator.ts';

const servers: Server[] = [];

afterEach(() => {
  for (const server of servers.splice(0)) {
    server.close();
    server.closeAllConnections();
  }
});

async function serving(listener: RequestListener): Promise<string> {
  const server = createServer(listener);
  servers.push(server);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/progress`;
}

describe('a pod’s answer to the operator', () => {
  const { signal } = new AbortController();

  test('is read when it is short', async () => {
    const url = await serving((_, response) => response.end('{"bytes":1}'));
    expect(await readAnswer(url, signal)).toBe('{"bytes":1}');
  });

  test('without an end is left after some KiB: no pod can fill the operator’s memory', async () => {
    let sent = 0;
    let left: () => void;
    const closed = new Promise<void>((resolve) => {
      left = resolve;
    });
    const url = await serving((_, response) => {
      const chunk = Buffer.alloc(64 * 1024, 'x');
      const more = (): void => {
        while (!response.destroyed && sent < 2 ** 30) {
          sent += chunk.length;
          if (!response.write(chunk)) return;
        }
        response.end();
      };
      response.on('drain', more).on('close', () => left());
      more();
    });
    await expect(readAnswer(url, signal)).rejects.toThrow('answers more than 4096 bytes');
    await closed;
    // Only what fitted into the buffers of the kernel and of the client.
    expect(sent).toBeLessThan(64 * 2 ** 20);
  });

  test('that redirects is not followed', async () => {
    let asked = 0;
    const other = await serving((_, response) => {
      asked++;
      response.end('{}');
    });
    const url = await serving((_, response) => response.writeHead(307, { location: other }).end());
    await expect(readAnswer(url, signal)).rejects.toThrow();
    expect(asked).toBe(0);
  });

  test('that never ends is given up at its deadline, also in the middle', async () => {
    const time = new AbortController();
    const url = await serving((_, response) => {
      response.write('{');
      setImmediate(() => time.abort());
    });
    await expect(readAnswer(url, time.signal)).rejects.toThrow(/abort/);
  });

  test('that switches to another protocol is given up at its deadline', async () => {
    const time = new AbortController();
    const url = await serving((request, response) => {
      request.socket.on('close', () => time.abort());
      response.writeHead(101, { connection: 'Upgrade', upgrade: 'websocket' }).flushHeaders();
    });
    await expect(readAnswer(url, time.signal)).rejects.toThrow(/abort/);
  }, 10_000);

  test.each([
    ['br', brotliCompressSync],
    ['gzip', gzipSync],
  ])('in the encoding %s is not asked for, and not decoded', async (encoding, encode) => {
    let accepted: unknown;
    const url = await serving((request, response) => {
      accepted = request.headers['accept-encoding'];
      response.writeHead(200, { 'content-encoding': encoding }).end(encode('{}'));
    });
    await expect(readAnswer(url, signal)).rejects.toThrow('answers with an encoding');
    expect(accepted).toBe('identity');
  });

  test('with an error status is refused', async () => {
    const url = await serving((_, response) => response.writeHead(503).end('{}'));
    await expect(readAnswer(url, signal)).rejects.toThrow('answers 503');
  });
});
