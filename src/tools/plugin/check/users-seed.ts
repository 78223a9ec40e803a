/**
 * Whether a seed that the user provides would give a rebuilt cluster its present CA. The operator sees to its own copy.
 */
import type { RaftCluster } from '../../../api/cluster.ts';
import { kubectlCommand } from '../../../operator/health/cluster-state.ts';
import { isOwnSeed, isSeedCurrent, seedNameOf } from '../../../operator/resources/tls/ca-seed.ts';
import { secretNames } from '../../../operator/resources/tls/certificates.ts';
import type { CheckFacts, CheckFinding } from './finding.ts';

export function checkUsersSeed({ ca }: Pick<CheckFacts, 'ca'>, cluster: RaftCluster): CheckFinding | undefined {
  const { name, namespace = 'default' } = cluster.metadata;
  const { mode, managed } = cluster.spec.tls;
  if (mode !== 'Managed') return undefined;
  const isNamed = managed.seedSecret !== undefined;
  const seed = isNamed ? ca?.given : ca?.copy;
  if (!isNamed && (seed === undefined || isOwnSeed(cluster, seed))) return undefined;
  const seedName = seedNameOf(cluster);
  const inUse = secretNames.authority(name);
  if (ca === undefined) return { result: 'Unknown', message: `Secrets ${seedName} and ${inUse} were not read` };
  if (ca.authority === undefined) {
    const message = `Secret ${seedName} ${seed ? 'cannot be compared' : 'does not exist'}, and the cluster has no CA yet`;
    return { result: seed ? 'Unknown' : 'Problem', message };
  }
  if (seed && isSeedCurrent(seed, ca.authority))
    return { result: 'Good', message: `it would keep its CA: Secret ${seedName} is up to date` };
  return {
    result: 'Problem',
    message: seed
      ? `it would get another CA, and lock clients out: Secret ${seedName} is out of date`
      : `it would wait for its CA: Secret ${seedName} does not exist`,
    advice: `copy all keys of Secret ${inUse} into ${seedName}, or into the secret store that fills it:`,
    command: `${kubectlCommand('get', 'Secret', { namespace, name: inUse })} -o yaml`,
  };
}
