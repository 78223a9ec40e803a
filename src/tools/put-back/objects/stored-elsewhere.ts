/**
 * Finds what a namespace had in aggregated API servers that share the etcd. Nothing proves that such keys belong to
 * this Kubernetes, so a plan only names them.
 */
import {
  findEtcdPrefixes,
  isBelowPrefix,
  isLandmarkKey,
  parseObjectKey,
} from '../../../archives/kubernetes/object-keys.ts';
import { decodeObject } from '../../../archives/kubernetes/stored-object.ts';
import { runYielding } from '../../../archives/state/digest/digest-file.ts';
import { runSideBySide } from '../../../base/side-by-side.ts';
import type { LiveKeys } from '../../../engines/live-keys.ts';
import { readPermitted } from '../keys/read-permitted.ts';
import type { LeftOut } from '../put-back-way.ts';
import type { Choosing } from './choose-objects.ts';

/** `moments`: for the name of each namespace, the revision before its deletion. */
export async function findStoredElsewhere(
  { history, kubernetes: { prefix }, base, signal }: Choosing,
  moments: ReadonlyMap<string, number>,
  live: LiveKeys,
): Promise<LeftOut[]> {
  if (moments.size === 0) return [];
  const landmarks = new Set<string>();
  const found = new Map<string, LeftOut>();
  const changes = history.changes((buffer, { keyAt, keyEnd, lease }, revision, isDeletion, readValue) => {
    const key = buffer.toString('latin1', keyAt, keyEnd);
    if (isLandmarkKey(key)) landmarks.add(key);
    const [name = '', namespace = '', resource = ''] = key.split('/').reverse();
    if (revision > (moments.get(namespace) ?? 0) || parseObjectKey(prefix, key)) return;
    found.delete(key);
    if (isDeletion || BigInt(lease) !== 0n) return;
    const stored = decodeObject(readValue());
    const isInside = stored.kind === 'object' && stored.object.metadata.namespace === namespace;
    if (isInside || stored.kind === 'encrypted')
      found.set(key, { kind: isInside ? stored.object.kind : resource, namespace, name, reason: 'StoredElsewhere' });
  });
  await runYielding(changes, signal);
  const others = findEtcdPrefixes(landmarks).filter((other) => other !== prefix);
  for (const key of found.keys()) if (others.some((other) => isBelowPrefix(other, key))) found.delete(key);
  await runSideBySide([...found.keys()], async (key) => {
    for await (const other of readPermitted(live, { key }, { keysOnly: true, revision: base })) found.delete(other.key);
  });
  return [...found.values()];
}
