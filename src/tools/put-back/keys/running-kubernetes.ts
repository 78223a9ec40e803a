/**
 * Keeps plain writes away from a Kubernetes that runs. Its watchers miss objects that share a revision, and its garbage collector deletes
 * objects that come back before their owners.
 */
import { fieldAt } from '../../../archives/kubernetes/object-json.ts';
import { findEtcdPrefixes, isLandmarkKey } from '../../../archives/kubernetes/object-keys.ts';
import { decodeObject } from '../../../archives/kubernetes/stored-object.ts';
import { EngineError } from '../../../base/engine-error.ts';
import type { KeyRange, LiveKeys } from '../../../engines/live-keys.ts';
import { PutBackError } from '../put-back-way.ts';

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
  const places = [...new Set(around)].map((folder) => ({ key: `${folder}namespaces/kube-system` }));
  for (const range of [...places, ...ranges.filter((one) => 'prefix' in one)])
    for await (const { key } of readPermitted(live, range, true)) if (isLandmarkKey(key)) landmarks.push(key);
  for (const prefix of findEtcdPrefixes(landmarks)) {
    if (!keys.some((key) => key.startsWith(prefix)) || !(await isRunning(live, prefix))) continue;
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
  for await (const { hasLease } of readPermitted(live, { prefix: `${prefix}masterleases/` }, true))
    if (hasLease) return true;
  for await (const { value } of readPermitted(live, { prefix: `${prefix}leases/kube-system/` }, false)) {
    const stored = decodeObject(value);
    const renewed = stored.kind === 'object' ? fieldAt(stored.object, 'spec', 'renewTime') : undefined;
    if (typeof renewed === 'string' && Date.parse(renewed) > Date.now() - quietMs) return true;
  }
  return false;
}

/** A user may have rights only for the selected keys. */
async function* readPermitted(live: LiveKeys, range: KeyRange, keysOnly: boolean): ReturnType<LiveKeys['read']> {
  try {
    yield* live.read(range, { keysOnly });
  } catch (error) {
    if (!(error instanceof EngineError) || error.code !== 'ENGINE_FORBIDDEN') throw error;
  }
}
