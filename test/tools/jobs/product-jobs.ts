/** Runs the Jobs and the operator's polls for tests with real servers of Vault, Nomad and Consul. */

import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from '@jest/globals';
import type { ExternalCluster } from '../../../src/api/cluster.ts';
import type { Product } from '../../../src/api/external.ts';
import type { JobRequest } from '../../../src/archives/contract/job-requests.ts';
import type { ArchiveResult, JobFailure } from '../../../src/archives/contract/job-result.ts';
import { systemClock } from '../../../src/base/clock.ts';
import type { EndpointTls } from '../../../src/engines/engine.ts';
import type { ProductIdentity } from '../../../src/engines/products/product.ts';
import type { Live } from '../../../src/kube/objects.ts';
import { ProductPolls } from '../../../src/operator/resources/external-members/product-polls.ts';
import { run } from '../../member/members.ts';
import { meta } from '../../operator/resources/objects.ts';
import { newFolder } from '../../setup/folder.ts';
import { until } from '../../setup/until.ts';
import { toArguments } from './job-arguments.ts';

export const folder = newFolder();
export const store = join(folder, 'store');
mkdirSync(store);
let count = 0;

/** As Kubernetes mounts a Secret. */
export function secret(files: Record<string, string | Buffer>): string {
  const path = mkdtempSync(join(folder, 'secret-'));
  for (const [name, content] of Object.entries(files)) writeFileSync(join(path, name), content);
  return path;
}

export async function job(request: JobRequest, env: NodeJS.ProcessEnv = {}): Promise<ArchiveResult & JobFailure> {
  const message = join(folder, `message-${count++}`);
  const { stderr } = await run(['job', ...toArguments(request)], {
    RAFTSMAN_STORE: JSON.stringify({ volume: { claimName: 'claim' } }),
    RAFTSMAN_STORE_MOUNT: store,
    RAFTSMAN_TERMINATION_LOG: message,
    RAFTSMAN_PROGRESS_PORT: '0',
    ...env,
  });
  expect(stderr).not.toMatch(/secret-value|hvs\./);
  return JSON.parse(readFileSync(message, 'utf8'));
}

interface At {
  readonly product: Product;
  readonly url: string;
  readonly token?: string;
}
export const at = ({ product, url, token }: At) => ({
  engine: product,
  endpoints: [url],
  credentialsDirs: token === undefined ? undefined : [secret({ token: `${token}\r\n` })],
});
export const newKey = () => `ns/c/n${count++}-0badcafe.snap`;
export const save = (server: At, key = newKey(), env?: NodeJS.ProcessEnv) =>
  job({ verb: 'save', key, ...at(server) }, env);

export async function status(
  product: Product,
  endpoints: readonly string[],
  identities: readonly ProductIdentity[] = [],
  tls?: EndpointTls,
) {
  const polls = new ProductPolls(systemClock, () => {});
  const cluster = { metadata: meta('c'), spec: { external: { engine: product, endpoints } } };
  try {
    return await until('the status', async () => {
      const seen = polls.seen(cluster as unknown as Live<ExternalCluster>, product, { identities, tls }, '');
      return !('obstacle' in seen && seen.obstacle.reason === 'Asking') && seen;
    });
  } finally {
    polls.close();
  }
}
