import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { tool } from '../../../../hack/kubernetes/go-build.ts';
import type { S3Credentials } from '../../../../src/archives/stores/store.ts';
import { freePort } from '../../../setup/ports.ts';
import { until } from '../../../setup/until.ts';

/** A real S3 server (versitygw with its posix backend) on a free port. */
export interface S3Server {
  readonly endpoint: string;
  readonly port: number;
  readonly bucket: string;
  readonly credentials: S3Credentials;
  /** Replaces the accepted access keys. `credentials` stays valid. */
  know(...keys: readonly S3Credentials[]): Promise<void>;
  close(): Promise<void>;
}

/**
 * `versions`: buckets can keep versions. `user`: the only accepted access key. `address`: an address of this machine to
 * listen on.
 * `niceness`: a higher value gives other processes priority. `within`: the folder for its data.
 */
export async function startS3({
  versions = false,
  user = 'raftsman',
  address = '127.0.0.1',
  niceness = 0,
  within = tmpdir(),
} = {}): Promise<S3Server> {
  const binary = await tool('versitygw');
  const folder = await mkdtemp(join(within, 'raftsman-s3-'));
  const bucket = 'archives';
  await mkdir(join(folder, 'data', bucket), { recursive: true });
  await mkdir(join(folder, 'metadata'));
  await mkdir(join(folder, 'versions'));
  const accounts = join(folder, 'accounts');
  await mkdir(accounts);
  const know = async (...keys: readonly S3Credentials[]) => {
    const known = keys.map(({ accessKeyId: access, secretAccessKey: secret }) => [
      access,
      { access, secret, role: 'admin' },
    ]);
    await writeFile(join(folder, 'users.json'), JSON.stringify({ accessAccounts: Object.fromEntries(known) }));
    await rename(join(folder, 'users.json'), join(accounts, 'users.json'));
  };
  const port = await freePort();
  const credentials = { accessKeyId: user, secretAccessKey: `${user}-in-tests` };
  let said = '';
  const child: ChildProcess = spawn(
    'nice',
    [
      ...['-n', `${niceness}`, binary],
      `-listen=${address}:${port}`,
      `-data=${folder}/data`,
      `-metadata=${folder}/metadata`,
      `-accounts=${accounts}`,
      ...(versions ? [`-versions=${folder}/versions`] : []),
    ],
    {
      env: { ...process.env, ROOT_ACCESS_KEY: credentials.accessKeyId, ROOT_SECRET_KEY: credentials.secretAccessKey },
      stdio: ['ignore', 'pipe', 'pipe'],
    },
  );
  for (const output of [child.stdout, child.stderr]) output?.on('data', (text: Buffer) => (said += text.toString()));
  const endpoint = `http://${address}:${port}`;
  const close = async () => {
    if (child.exitCode === null && child.signalCode === null) {
      child.kill('SIGKILL');
      await once(child, 'exit');
    }
    await rm(folder, { recursive: true, force: true });
  };
  const check = (): void => {
    if (child.exitCode !== null) throw new Error(`versitygw ended with status ${child.exitCode}: ${said}`);
  };
  await until('versitygw to serve', async () => (await fetch(`${endpoint}/health`)).ok, { check }).catch(
    async (error: unknown) => {
      await close();
      throw error;
    },
  );
  return { endpoint, port, bucket, credentials, know, close };
}
