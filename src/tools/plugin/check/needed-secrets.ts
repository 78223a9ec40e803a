/**
 * The Secrets that a user has to create again before a rebuild in an empty namespace:
 * docs/recover/rebuild.md#prepare-for-a-rebuild.
 */
import { type AnyCluster, isExternal, type RaftCluster } from '../../../api/cluster.ts';
import { findCondition } from '../../../api/conditions.ts';
import type { PodTemplate } from '../../../api/pod.ts';
import { listStoreNames } from '../../../api/policy.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import { secretOf } from '../../../archives/stores/store-secret.ts';
import { selectOwn } from '../../../operator/health/related.ts';
import { wantsUsers } from '../../../operator/resources/clients/users-state.ts';
import { FLEET } from '../../../operator/resources/labels.ts';
import { trustOf } from '../../../operator/resources/stores/store-access.ts';
import { seedNameOf } from '../../../operator/resources/tls/ca-seed.ts';
import { rootSecretName, secretNames } from '../../../operator/resources/tls/certificates.ts';
import type { Surroundings } from '../../../operator/screens/cluster-details.ts';
import type { CaSecrets } from './read-ca.ts';

/** `around`: the objects of the cluster's namespace. Those of other clusters do not count. */
export function listNeededSecrets(cluster: AnyCluster, around: Surroundings, ca: CaSecrets | undefined): string[] {
  const own = selectOwn(cluster, around).policies.filter((policy) => policy.kind === 'RaftSnapshotPolicy');
  // Only a policy for many clusters has the heartbeat of its parts.
  const names = new Set(own.flatMap(({ metadata }) => [metadata.name, metadata.labels?.[FLEET]]));
  const beating = around.policies
    .filter((policy) => policy.kind === 'RaftSnapshotPolicy')
    .filter(({ metadata }) => names.has(metadata.name));
  const needed = [
    ...listUsedStores(cluster, around).flatMap(listOfStore),
    ...beating.map(({ spec }) => spec.heartbeat?.secretName),
    ...listOfPods(cluster.spec.podTemplate),
    ...listOfCluster(cluster, ca),
  ];
  return [...new Set(needed.filter((name) => name !== undefined))].sort();
}

/** The store with the newest data comes first: that of continuous backup, or else a policy's own. */
export function listUsedStores(cluster: AnyCluster, around: Surroundings): RaftSnapshotStore[] {
  const { runs, policies } = selectOwn(cluster, around);
  const own = policies.filter((policy) => policy.kind === 'RaftSnapshotPolicy');
  const names = new Set([
    ...own.flatMap(({ spec }) => (spec.changes ? spec.storeName : [])),
    ...own.flatMap(listStoreNames),
    ...runs.flatMap((run) => (run.kind === 'RaftSnapshot' ? run.spec.storeName : [])),
    ...(isExternal(cluster) ? [] : [cluster.spec.autoRestore?.storeName, cluster.spec.bootstrap?.restore.storeName]),
  ]);
  return [...names].flatMap((name) => around.stores.filter(({ metadata }) => metadata.name === name));
}

function listOfStore({ spec }: RaftSnapshotStore): readonly (string | undefined)[] {
  const trust = trustOf(spec);
  return [
    secretOf(spec)?.name,
    spec.encryption?.secretName,
    trust?.kind === 'Secret' ? trust.name : undefined,
    ...listOfPods(spec.podTemplate),
  ];
}

function listOfCluster(cluster: AnyCluster, ca: CaSecrets | undefined): readonly (string | undefined)[] {
  if (isExternal(cluster)) {
    const { secretNames: logins = [], verification } = cluster.spec.external;
    return [...logins, verification?.unsealSecretName];
  }
  const { mode, secrets } = cluster.spec.tls;
  return [
    ...(secrets ? Object.values(secrets) : []),
    mode === 'Managed' ? chooseSeed(cluster, ca) : undefined,
    (wantsUsers(cluster) ?? hasUsersOn(cluster)) ? rootSecretName(cluster.metadata.name) : undefined,
  ];
}

/** For a spec that leaves users alone. With TLS, `UsersReady` speaks of root's Secret only if they are on. */
function hasUsersOn({ metadata, spec, status }: RaftCluster): boolean {
  const report = findCondition(status?.conditions, 'UsersReady');
  if (report === undefined) return false;
  return spec.tls.mode === 'Disabled' || report.message.includes(`Secret "${rootSecretName(metadata.name)}"`);
}

/** Always a seed, which `save-secrets` builds if none exists. `<cluster>-ca` itself would give a clone the same CA. */
function chooseSeed(cluster: RaftCluster, ca: CaSecrets | undefined): string {
  return ca && !ca.given ? secretNames.seed(cluster.metadata.name) : seedNameOf(cluster);
}

/** Without these, a pod does not start. */
function listOfPods({ imagePullSecrets = [], env = [], envFrom = [], volumes = [] }: PodTemplate = {}) {
  const references: ({ name: string; optional?: boolean } | undefined)[] = [
    ...imagePullSecrets,
    ...env.map(({ valueFrom }) => valueFrom?.secretKeyRef),
    ...envFrom.map(({ secretRef }) => secretRef),
    ...volumes.flatMap(({ secret, projected, csi }) => [
      secret && { ...secret, name: secret.secretName },
      ...(projected?.sources ?? []).map((source) => source.secret),
      csi?.nodePublishSecretRef,
    ]),
  ];
  return references.map((reference) => (reference?.optional ? undefined : reference?.name));
}
