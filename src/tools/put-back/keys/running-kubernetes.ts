/**
 * Keeps plain writes away from a Kubernetes that runs. Its watchers miss objects that share a revision, and its garbage
 * collector deletes objects that come back before their owners.
 */
import { fieldAt } from '../../../archives/kubernetes/object-json.ts';
import { findEtcdPrefixes, isBelowPrefix, isLandmarkKey } from '../../../archives/kubernetes/object-keys.ts';
import { OPENSHIFT_MAIN_PREFIX } from '../../../archives/kubernetes/openshift-resources.ts';
import { decodeObject } from '../../../archives/kubernetes/stored-object.ts';
import type { KeyRange, LiveKeys } from '../../../engines/live-keys.ts';
import { PutBackError } from '../put-back-way.ts';
import { readPermitted } from './read-permitted.ts';

const quietMs = 60_000;

/** Refuses keys below the prefix of a Kubernetes that wrote in the last minute. `keys`: those that the plan changes. */
export async function expectNoKubernetes(
  live: LiveKeys,
  ranges: readonly KeyRange[],
  keys: readonly string[],
): Promise<void> {
  if (!keys.some((key) => key.startsWith('/'))) return;
  const landmarks = keys.filter(isLandmarkKey);
  const around = ranges.flatMap((range) => listFolders('key' in range ? range.key : range.prefix));
  if (keys.some((key) => isBelowPrefix(OPENSHIFT_MAIN_PREFIX, key))) around.push(OPENSHIFT_MAIN_PREFIX);
  const places = [...new Set(around)].map((folder) => ({ key: `${folder}namespaces/kube-system` }));
  for (const range of [...places, ...ranges.filter((wanted) => 'prefix' in wanted)])
    for await (const { key } of readPermitted(live, range, { keysOnly: true }))
      if (isLandmarkKey(key)) landmarks.push(key);
  for (const prefix of findEtcdPrefixes(landmarks)) {
    if (!keys.some((key) => isBelowPrefix(prefix, key)) || !(await isRunning(live, prefix))) continue;
    throw new PutBackError(
      'PUT_BACK_KUBERNETES_RUNS',
      `the selected keys belong to the Kubernetes below ${Buffer.from(prefix, 'latin1')}, which wrote in the last minute. Use kubectl raftsman undelete (spec.target.objects), which writes objects in a safe order. To take all its keys back, stop its API servers and wait a minute`,
    );
  }
}

/** `/a/b/c` has `/`, `/a/`, `/a/b/`. The prefix of a Kubernetes begins and ends with a slash. */
function listFolders(key: string): string[] {
  return key.startsWith('/') ? [...key.matchAll(/\//g)].map(({ index }) => key.slice(0, index + 1)) : [];
}

/** Each API server renews a key in `masterleases` and a Lease in kube-system every 10 s. Either can be turned off. */
async function isRunning(live: LiveKeys, prefix: string): Promise<boolean> {
  for await (const { hasLease } of readPermitted(live, { prefix: `${prefix}masterleases/` }, { keysOnly: true }))
    if (hasLease) return true;
  for await (const { value } of readPermitted(live, { prefix: `${prefix}leases/kube-system/` })) {
    const stored = decodeObject(value);
    const renewed = stored.kind === 'object' ? fieldAt(stored.object, 'spec', 'renewTime') : undefined;
    if (typeof renewed === 'string' && Date.parse(renewed) > Date.now() - quietMs) return true;
  }
  return false;
}
