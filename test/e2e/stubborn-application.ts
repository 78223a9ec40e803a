/**
 * An application in a pod that reads its Secret once, keeps its token until the members refuse it, and is never
 * restarted.
 */
import { expect } from '@jest/globals';
import { until } from '../setup/until.ts';
import type { Kubectl } from './kubectl.ts';
import { image } from './setup.ts';

/** It writes the keys PREFIX1, PREFIX2 and so on, and prints each number that the members have acknowledged. */
const program = `
const fs = require('fs'), http2 = require('http2');
const [endpoints, ca, cert, key, username, password] = ['endpoints', 'ca.crt', 'tls.crt', 'tls.key', 'username', 'password']
  .map((name) => fs.existsSync('/secret/' + name) ? fs.readFileSync('/secret/' + name, 'utf8') : undefined);
let session, token;
function call(method, ...texts) {
  const message = Buffer.concat(texts.map((text, at) => Buffer.from([(at + 1) * 8 + 2, text.length, ...Buffer.from(text)])));
  session ??= http2.connect(endpoints, { ca, cert, key }).on('error', () => {});
  return new Promise((done, fail) => {
    const headers = { ':method': 'POST', ':path': '/etcdserverpb.' + method, 'content-type': 'application/grpc', te: 'trailers', token };
    const stream = session.request(headers, { signal: AbortSignal.timeout(10000) }), chunks = [];
    const end = (head) => head['grpc-status'] === '0' ? stream.on('end', () => done(Buffer.concat(chunks))) : head['grpc-status'] && fail(new Error(head['grpc-message']));
    stream.on('response', end).on('trailers', end).on('data', (chunk) => chunks.push(chunk)).on('error', fail).on('close', () => fail(new Error('closed')));
    stream.end(Buffer.concat([Buffer.from([0, 0, 0, 0, message.length]), message]));
  });
}
async function signIn() {
  const answer = (await call('Auth/Authenticate', username, password)).subarray(5), field = answer.subarray(2 + answer[1]);
  token = field.subarray(field[1] < 128 ? 2 : 3).toString();
}
(async () => {
  for (let number = 1; ; await new Promise((done) => setTimeout(done, 1000))) {
    try {
      if (password && !token) await signIn();
      await call('KV/Put', process.env.PREFIX + number, 'v');
      console.log(number++);
    } catch (error) {
      console.log('failed:', error.message);
      if (/invalid.auth.token|revision.of.auth.store/.test(error.message.replaceAll('%20', ' '))) token = undefined;
      session?.destroy();
      session = undefined;
    }
  }
})();
process.on('SIGTERM', () => process.exit());
`;

export interface Application {
  /** Resolves to the number of a write that began after this call. */
  untilWrite(): Promise<number>;
  keyOf(number: number): string;
}

/** A pod that runs a script of Node's, with this Secret at /secret. */
export function secretPod(name: string, secretName: string, script: string, env: readonly object[] = []): string {
  const container = {
    name,
    image,
    command: ['node', '-e', script],
    env,
    volumeMounts: [{ name: 'secret', mountPath: '/secret' }],
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
  };
  const spec = {
    restartPolicy: 'Never',
    securityContext: { runAsNonRoot: true, runAsUser: 65532, seccompProfile: { type: 'RuntimeDefault' } },
    containers: [container],
    volumes: [{ name: 'secret', secret: { secretName } }],
  };
  return JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec });
}

/** `name`: of a RaftClient that may write below `prefix`. */
export async function startApplication(where: Kubectl, name: string, prefix: string): Promise<Application> {
  await where.apply(secretPod(name, name, program, [{ name: 'PREFIX', value: prefix }]));
  const read = () => where.run(['logs', name]);
  const last = async () => Number((await read()).match(/^\d+$/gm)?.at(-1) ?? 0);
  await until(`the pod ${name}`, () => read().then(() => true), { everyMs: 1_000 });
  return {
    keyOf: (number) => prefix + number,
    async untilWrite() {
      const before = await last();
      const seen = async () => (await read()).slice(-500);
      await until(`a write of ${name}`, async () => (await last()) > before + 1, { everyMs: 2_000, seen });
      expect((await where.get('pod', name))?.status?.['phase']).toBe('Running');
      return last();
    },
  };
}
