/**
 * A registry of images with a password, as companies have one. Pods on the node pull from it, and the host pushes to
 * it.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { until } from '../../test/setup/until.ts';
import type { Cluster } from './cluster.ts';
import { Failure } from './failure.ts';
import { tool } from './go-build.ts';
import type { Registry } from './image-build.ts';
import { cachedInside, clusterFolder, inside } from './places.ts';
import type { Progress } from './progress.ts';
import { readRecord } from './record.ts';
import { startPart } from './sandbox.ts';

const PORT = 5000;

export const registry = {
  /** The name that the node uses. containerd accepts a registry without TLS only under this name. */
  name: `localhost:${PORT}`,
  user: 'raftsman',
  password: 'raftsman-local-kubernetes',
} as const;

/** The bcrypt hash of the password. The registry reads nothing else. */
const passwords = `${registry.user}:$2b$05$abcdefghijklmnopqrstuuI0sRdR0KcO2HJ4RPZH6Sz8VdWR44NBy\n`;

/** Starts the registry in a cluster with a node. It ends with the cluster. Resolves to its address for the host. */
export async function startRegistry(cluster: Cluster, progress: Progress): Promise<Registry> {
  const program = cachedInside(await tool('registry', progress));
  const record = readRecord(cluster.name);
  if (!record) throw new Failure('NO_CLUSTER', `no cluster called ${cluster.name} is up`);
  const folder = clusterFolder(cluster.name);
  const own = (file: string) => `${inside.state}/config/${file}`;
  writeFileSync(join(folder, 'config', 'htpasswd'), passwords);
  writeFileSync(
    join(folder, 'config', 'registry.yaml'),
    stringify({
      version: 0.1,
      storage: { filesystem: { rootdirectory: `${inside.state}/registry` } },
      http: { addr: `:${PORT}` },
      auth: { htpasswd: { realm: 'images', path: own('htpasswd') } },
    }),
  );
  const part = startPart(record.sandbox, folder, 'registry', [program, 'serve', own('registry.yaml')]);
  const address = `${cluster.addresses.node}:${PORT}`;
  const refuses = () =>
    fetch(`http://${address}/v2/`).then(
      ({ status }) => status === 401,
      () => false,
    );
  await until('the registry to ask for a password', refuses, { withinMs: 30_000, check: () => part.check() });
  return { address, user: registry.user, password: registry.password };
}
