import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import { pipeline } from 'node:stream';
import { tool } from '../../../../hack/kubernetes/go-build.ts';
import { freePort } from '../../../setup/ports.ts';
import { until } from '../../../setup/until.ts';

/**
 * The emulator of Google Cloud Storage on a free port of 127.0.0.1. It keeps all data in memory, and accepts any token.
 * A proxy in this process stands in front of it, and refuses a download as Google does (`recorded-answers.ts`).
 */
export interface FakeGcs {
  readonly port: number;
  readonly endpoint: string;
  readonly bucket: string;
  close(): Promise<void>;
}

export async function startFakeGcs(): Promise<FakeGcs> {
  const binary = await tool('fake-gcs-server');
  const port = await freePort();
  const emulatorPort = await freePort();
  const endpoint = `http://127.0.0.1:${port}`;
  const front = createServer((asked, answer) => passOn(emulatorPort, asked, answer));
  await once(front.listen(port, '127.0.0.1'), 'listening');
  const place = ['-scheme=http', '-host=127.0.0.1', `-port=${emulatorPort}`, `-public-host=127.0.0.1:${port}`];
  const child = spawn(binary, [...place, '-backend=memory', '-log-level=error'], { stdio: ['ignore', 'pipe', 'pipe'] });
  let said = '';
  for (const output of [child.stdout, child.stderr]) output.on('data', (text: Buffer) => (said += text.toString()));
  const close = async () => {
    front.closeAllConnections();
    front.close();
    if (child.exitCode !== null || child.signalCode !== null) return;
    child.kill('SIGKILL');
    await once(child, 'exit');
  };
  const bucket = 'archives';
  const body = JSON.stringify({ name: bucket });
  const create = async () => (await fetch(`${endpoint}/storage/v1/b?project=tests`, { method: 'POST', body })).ok;
  await until('fake-gcs-server to create a bucket', create, {
    check: () => {
      if (child.exitCode !== null) throw new Error(`fake-gcs-server ended with status ${child.exitCode}: ${said}`);
    },
  });
  return { port, endpoint, bucket, close };
}

function passOn(port: number, asked: IncomingMessage, answer: ServerResponse): void {
  const { method, url: path = '', headers } = asked;
  const onward = request({ host: '127.0.0.1', port, method, path, headers }, (said) => {
    const [, bucket, name] = /\/b\/([^/]+)\/o\/([^?]+)\?.*\balt=media\b/.exec(path) ?? [];
    if (said.statusCode !== 404 || name === undefined) {
      pipeline(said, answer.writeHead(said.statusCode!, said.headers), () => {});
      return;
    }
    said.resume();
    answer.writeHead(404, { 'content-type': 'text/html; charset=UTF-8' });
    answer.end(`No such object: ${bucket}/${decodeURIComponent(name)}`);
  });
  onward.on('error', () => answer.destroy());
  asked.once('close', () => asked.complete || onward.destroy());
  asked.pipe(onward);
}
