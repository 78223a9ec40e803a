/** Runs gRPC's own interoperability cases: clients in four languages, with Raftsman's HTTP/2 as their server. */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { buildProgram } from '../compat/go-program.ts';
import { newFolder } from '../setup/folder.ts';
import { describeMessages } from './interop/messages.ts';
import { serveCases } from './interop/server.ts';
import { javaPackages, pythonPackages } from './packages.ts';

const run = promisify(execFile);
const sources = join(import.meta.dirname, 'interop');
const folder = newFolder();
const described = join(folder, 'messages.binpb');

let server: Awaited<ReturnType<typeof serveCases>>;
beforeAll(async () => {
  const messages = describeMessages();
  writeFileSync(described, messages);
  server = await serveCases(messages);
});
afterAll(() => {
  server?.close();
});

/** For each language, the command without the port. */
const clients: Record<string, () => Promise<readonly [command: string, ...args: string[]]>> = {
  Go: async () => [await buildProgram(sources)],
  Java: async () => ['java', '-cp', await javaPackages(), 'io.grpc.testing.integration.Interop'],
  Python: async () => [
    'env',
    'PROTOCOL_BUFFERS_PYTHON_IMPLEMENTATION=python',
    `PYTHONPATH=${await pythonPackages()}`,
    'python3',
    join(sources, 'interop.py'),
    described,
  ],
  Node: async () => [process.execPath, '--disable-warning=ExperimentalWarning', join(sources, 'interop.ts')],
};

test.each(Object.keys(clients))(
  'a client in %s',
  async (language) => {
    const [command, ...args] = await clients[language]!();
    const env = { ...process.env, NODE_OPTIONS: '' };
    const { stdout } = await run(command, [...args, String(server.port)], { env, timeout: 120_000 });
    expect(stdout.trimEnd().split('\n').at(-1)).toBe('all well');
  },
  10 * 60_000,
);
