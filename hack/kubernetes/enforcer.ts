/**
 * Enforces NetworkPolicies on a cluster's first node, with IPv4. The rules are in the node's network namespace, and end
 * with it.
 */
import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '../../test/setup/until.ts';
import { addressesOf } from './addresses.ts';
import { tail } from './command.ts';
import { NODE_NAME, pki } from './credentials.ts';
import { unpackDebian } from './debian.ts';
import { Failure } from './failure.ts';
import { compiledTool } from './go-build.ts';
import { environmentOf } from './node.ts';
import { cachedInside, clusterFolder, inside } from './places.ts';
import type { Progress } from './progress.ts';
import { readRecord } from './record.ts';
import { type Part, runInside, startPart } from './sandbox.ts';

/** Resolves when the pods that run have their rules. */
export async function startEnforcer(cluster: string, progress: Progress): Promise<Part> {
  const { sandbox, slot } = readRecord(cluster) ?? {};
  if (sandbox === undefined || slot === undefined)
    throw new Failure('NO_CLUSTER', `no cluster called ${cluster} is up`);
  const [program, root] = await Promise.all([compiledTool('enforcer', progress), unpackDebian('enforcer', progress)]);
  const [folder, debian] = [clusterFolder(cluster), cachedInside(root)];
  // Debian makes these links only when it installs the package.
  mkdirSync(join(folder, 'enforcer'));
  for (const name of ['iptables', 'iptables-save', 'iptables-restore'])
    symlinkSync(`${debian}/usr/sbin/xtables-nft-multi`, join(folder, 'enforcer', name));
  const { PATH, LD_LIBRARY_PATH = '' } = environmentOf(debian);
  const env = {
    PATH: `${inside.state}/enforcer:${PATH}`,
    LD_LIBRARY_PATH,
    XTABLES_LIBDIR: `${LD_LIBRARY_PATH.split(':')[0]}/xtables`,
  };
  const argv = [
    cachedInside(program),
    `-kubeconfig=${pki.kubeconfig('admin')}`,
    `-node=${NODE_NAME}`,
    `-services=${addressesOf(slot).services}`,
  ];
  const part = startPart(sandbox, folder, 'enforcer', argv, env);
  const hasRules = async () => (await runInside(sandbox, ['iptables-save'], { env })).includes('KUBE-POD-FW-');
  await progress.step('NetworkPolicies (kube-router)', () =>
    until('the rules of the enforcer', hasRules, {
      withinMs: 60_000,
      check: part.check,
      seen: async () => tail(part.log),
    }),
  );
  return part;
}
