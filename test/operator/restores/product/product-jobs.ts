/** Runs the Jobs of restores and restore tests as processes, with a store of their own. */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { productPrograms } from '../../../../hack/kubernetes/products.ts';
import type { Product } from '../../../../src/api/external.ts';
import type { JobRequest } from '../../../../src/archives/contract/job-requests.ts';
import type { ArchiveResult, JobFailure } from '../../../../src/archives/contract/job-result.ts';
import type { Admin } from '../../../engines/products/real-servers.ts';
import { run } from '../../../member/members.ts';
import { newFolder } from '../../../setup/folder.ts';
import { toArguments } from '../../../tools/jobs/job-arguments.ts';

export const store = newFolder();
type Outcome = ArchiveResult & JobFailure;
type Server = Pick<Admin, 'product' | 'url' | 'token'>;

function mountSecret(keys: Readonly<Record<string, string>>): string {
  const folder = newFolder();
  for (const [key, text] of Object.entries(keys)) writeFileSync(join(folder, key), text);
  return folder;
}

async function runJob(request: JobRequest): Promise<Outcome> {
  const log = join(newFolder(), 'outcome');
  await run(['job', ...toArguments(request)], {
    RAFTSMAN_PROGRESS_PORT: '0',
    RAFTSMAN_STORE: '{"volume":{"claimName":"archives"}}',
    RAFTSMAN_STORE_MOUNT: store,
    RAFTSMAN_TERMINATION_LOG: log,
  });
  return JSON.parse(readFileSync(log, 'utf8'));
}

export const runAt = (server: Server, verb: 'save' | 'compare' | 'send', key: string, more = {}) =>
  runJob({
    verb,
    key,
    engine: server.product,
    endpoints: [server.url],
    credentialsDirs: [mountSecret({ token: server.token })],
    ...more,
  });

let saved = 0;

/** Returns the key of the archive. */
export async function save(server: Server): Promise<string> {
  const { key, error } = await runAt(server, 'save', `ns/c/n${saved++}-0badcafe.snap`);
  if (error) throw new Error(error.message);
  return key;
}

interface Trying {
  /** The keys of the Secret of unsealSecretName. */
  readonly secret?: Readonly<Record<string, string>>;
  readonly program?: string;
}

export async function tryOut(product: Product, key: string, { secret, program }: Trying = {}): Promise<Outcome> {
  const real = join(await productPrograms(), product.toLowerCase());
  return runJob({
    verb: 'try',
    key,
    engine: product,
    program: program ?? real,
    unsealDir: secret && mountSecret(secret),
  });
}

/**
 * A key in the transit engine of this Vault, as a block for the configuration of Vault (`seal`) or Nomad (`keyring`).
 */
export async function addTransitKey(kms: Admin, name: string) {
  await kms.ask('POST', `sys/mounts/${name}`, { type: 'transit' });
  await kms.ask('POST', `${name}/keys/key`, {});
  const settings = { address: kms.url, token: kms.token, key_name: 'key', mount_path: name, disable_renewal: 'true' };
  const lines = Object.entries(settings).map(([field, value]) => `${field} = "${value}"\n`);
  return (block: 'seal' | 'keyring', more = '') => `${block} "transit" {\n${lines.join('')}${more}\n}\n`;
}
