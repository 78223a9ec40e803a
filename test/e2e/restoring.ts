/** Restores into a running cluster, as a user orders them, and ways to hold them up. */
import { apiVersion } from '../../src/api/meta.ts';
import { patienceMs, until } from '../until.ts';
import { digest, readData } from './data.ts';
import { condition } from './kubectl.ts';
import type { LiveCluster } from './live-cluster.ts';

export function orderRestore({ kubectl, name }: LiveCluster, restore: string, source: object): Promise<unknown> {
  const spec = { source, target: { cluster: { name } } };
  return kubectl.apply(JSON.stringify({ apiVersion, kind: 'RaftRestore', metadata: { name: restore }, spec }));
}

/** Waits until the restore has ended or asks. */
export function outcomeOf({ kubectl }: LiveCluster, restore: string) {
  return kubectl.until(
    `${restore} to end`,
    patienceMs,
    async () => {
      const complete = condition(await kubectl.get('raftrestore', restore), 'Complete');
      return /^(Succeeded|Failed|Rejected|NeedsAcknowledgement)$/.test(complete?.reason ?? '') && complete;
    },
    () => kubectl.run(['describe', 'raftrestore,raftcluster,pods']),
  );
}

export async function runRestore(cluster: LiveCluster, restore: string, source: object) {
  await orderRestore(cluster, restore, source);
  return outcomeOf(cluster, restore);
}

/** A hash of the data of each member, by ordinal. */
export function digestsOf(cluster: LiveCluster): Promise<string[]> {
  return until(`the members of ${cluster.name} to be read`, async () => {
    const read = async (url: string) => digest((await readData({ url, ...cluster.connection() })).items);
    return Promise.all((await cluster.urls()).map(read));
  });
}

/** Makes the API server refuse to delete the pods of a cluster. Resolves to the function that ends that. */
export async function keepPods({ kubectl, name: cluster }: LiveCluster): Promise<() => Promise<unknown>> {
  const type = { apiVersion: 'admissionregistration.k8s.io/v1', metadata: { name: `keep-${cluster}` } };
  const resourceRules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['DELETE'], resources: ['pods'] }];
  const validations = [{ expression: `!oldObject.metadata.name.startsWith('${cluster}-')` }];
  await kubectl.apply(
    JSON.stringify({
      ...type,
      kind: 'ValidatingAdmissionPolicy',
      spec: { matchConstraints: { resourceRules }, validations },
    }),
  );
  const binding = { policyName: type.metadata.name, validationActions: ['Deny'] };
  await kubectl.apply(JSON.stringify({ ...type, kind: 'ValidatingAdmissionPolicyBinding', spec: binding }));
  const tryDeleting = () => kubectl.run(['delete', 'pod', `${cluster}-0`, '--dry-run=server']);
  await until('the policy to hold', () =>
    tryDeleting().then(
      () => false,
      (error: Error) => /denied request/.test(error.message),
    ),
  );
  return () =>
    kubectl.run(['delete', 'validatingadmissionpolicybinding,validatingadmissionpolicy', type.metadata.name]);
}
