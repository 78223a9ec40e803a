import { createHash } from 'node:crypto';
import QuickLRU from 'quick-lru';
import type { KubeClient } from './contract.ts';
import { needsApply, ownedFields, ownedValues } from './needs-apply.ts';
import { type KubeObject, keyOf, type Live, type ResourceType, refOf } from './objects.ts';
import { isOwnerAlive, withoutSharedFields } from './owners.ts';

/** Server-side apply that sends a request only when it would change something. */
export interface Applier {
  /**
   * Gives the object the desired fields. `live`: the cached object, `undefined` if there is none. True if a request was
   * sent.
   */
  apply<T extends KubeObject>(type: ResourceType<T>, desired: T, live: Live | undefined): Promise<boolean>;
}

/**
 * Remembers what was last applied and what the API server made of it, one digest each. If the desired fields are still
 * the same, and the operator's fields of the live object still have the values that this apply left, another apply
 * would change nothing. So one request settles every doubt of `needsApply` (a quantity or default that the server
 * writes in its own way).
 */
export function createApplier(client: KubeClient): Applier {
  // To have forgotten one costs a request at most.
  const memory = new QuickLRU<string, { readonly desired: string; readonly result: string }>({ maxSize: 10_000 });

  return {
    async apply(type, desired, live) {
      if (!needsApply(desired, live)) return false;
      const slot = `${type.group}/${type.plural}/${keyOf(desired)}`;
      const wanted = digest(desired);
      const known = memory.get(slot);
      if (live !== undefined && known?.desired === wanted && known.result === outcome(live)) return false;
      const applied = await send(client, type, desired, live);
      if (applied === undefined) return false;
      memory.set(slot, { desired: wanted, result: outcome(applied) });
      return true;
    },
  };
}

/** Undefined: the object has lost its owner, and keeps none, because that owner is being deleted. */
async function send<T extends KubeObject>(
  client: KubeClient,
  type: ResourceType<T>,
  desired: T,
  live: Live | undefined,
): Promise<Live<T> | undefined> {
  // With the UID, the API server does not create the object again if it was deleted since, as with its owner.
  const metadata = { ...desired.metadata, ...(live && { uid: live.metadata.uid }) };
  const [owner] = metadata.ownerReferences ?? [];
  if (!live || !owner || live.metadata.ownerReferences?.length) return client.apply(type, { ...desired, metadata });
  if (!(await isOwnerAlive(client, metadata.namespace, owner))) return undefined;
  const applied = await client.apply(type, { ...desired, metadata });
  const managedFields = withoutSharedFields(applied);
  // Without a version, since the object's own controller writes its status at once, and no later look would repeat
  // this.
  return managedFields ? client.patch(type, refOf(keyOf(desired)), { metadata: { managedFields } }) : applied;
}

/** The object's uid (another object may have had its name), the fields that the operator owns, and their values. */
function outcome(live: Live): string {
  const owned = ownedFields(live);
  return digest([live.metadata.uid, owned ?? null, owned === undefined ? null : ownedValues(live, owned)]);
}

function digest(value: unknown): string {
  return createHash('sha256')
    .update(JSON.stringify(value) ?? '')
    .digest('base64');
}
