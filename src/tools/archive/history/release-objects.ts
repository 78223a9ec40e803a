/** What an upgrade by Helm has done to each object of its release, and what a rollback would make of that. */
import { isDeepStrictEqual } from 'node:util';
import { withoutUpkeep } from '../../../archives/kubernetes/clean-object.ts';
import type { FoundKubernetes } from '../../../archives/kubernetes/find-object.ts';
import type { KubernetesObject } from '../../../archives/kubernetes/object-json.ts';
import { kindOfKey, matchesKind, type ObjectKey, parseObjectKey } from '../../../archives/kubernetes/object-keys.ts';
import { type DecodedObject, decodeObject } from '../../../archives/kubernetes/stored-object.ts';
import { readKeysAt } from '../../../archives/state/records-at.ts';
import type { ChangeHistory } from '../../../archives/state/state-history.ts';
import type { ChangedObject } from '../change-lines.ts';
import { listManagers, listOverruled } from './change-author.ts';
import type { HelmRelease, Manifest, Upgrade } from './helm-release.ts';

export interface ReleaseObject {
  readonly object: ChangedObject;
  /** As the two manifests have it. */
  readonly old: KubernetesObject | undefined;
  readonly next: KubernetesObject | undefined;
  /** Before the upgrade, at its end, and at the end of the history. Undefined if it is missing or `Terminating`. */
  readonly before: DecodedObject | undefined;
  readonly after: DecodedObject | undefined;
  readonly newest: DecodedObject | undefined;
}

/** Undefined if one of them cannot be read. */
export async function readReleaseObjects(
  history: ChangeHistory,
  { prefix, customKinds, etcdPrefix }: FoundKubernetes & Pick<ChangedObject, 'etcdPrefix'>,
  upgrade: Upgrade & HelmRelease,
  signal: AbortSignal,
): Promise<ReleaseObject[] | undefined> {
  const findIn = ({ objects }: Manifest, key: ObjectKey) =>
    objects.find(
      ({ apiVersion, kind, metadata: { name, namespace } }) =>
        `${name}` === key.name &&
        (key.namespace === undefined || key.namespace === `${namespace || upgrade.namespace}`) &&
        matchesKind([kind, ...`${apiVersion}`.split('/').slice(0, -1)].join('.'), key, { customKinds }),
    );
  const names = new Set([...upgrade.old.objects, ...upgrade.next.objects].map(({ metadata }) => `${metadata.name}`));
  const isWanted = (bytes: string) => {
    const key = names.has(bytes.slice(bytes.lastIndexOf('/') + 1)) && parseObjectKey(prefix, bytes);
    return Boolean(key && (findIn(upgrade.old, key) ?? findIn(upgrade.next, key)));
  };
  const moments: Map<string, DecodedObject>[] = [];
  for (const revision of [upgrade.began - 1, upgrade.ended, history.newest]) {
    const objects = new Map<string, DecodedObject>();
    for (const [key, { value }] of await readKeysAt(history, revision, isWanted, signal)) {
      const stored = decodeObject(value, { key });
      if (stored.kind !== 'object') return undefined;
      if (!stored.object.metadata.deletionTimestamp) objects.set(key, stored);
    }
    moments.push(objects);
  }
  return [...new Set(moments.flatMap((objects) => [...objects.keys()]))].sort().map((bytes) => {
    const key = parseObjectKey(prefix, bytes)!;
    const [before, after, newest] = moments.map((objects) => objects.get(bytes));
    const object = { ...key, kind: kindOfKey(key), prefix, etcdPrefix };
    return { object, old: findIn(upgrade.old, key), next: findIn(upgrade.next, key), before, after, newest };
  });
}

/** Whether it had values that did not come from Helm, and that the upgrade or a rollback overwrites. */
export function losesOwnValues({ old, before, after }: ReleaseObject): boolean {
  if (!old || !before) return false;
  if (after && listOverruled(before.object, after.object).some((manager) => manager !== 'helm')) return true;
  // Kubernetes rewrites some values, such as `cpu: 0.5`. So unchanged ones count only if another program has written.
  const isHelmsAlone = listManagers(before.object).every((manager) => manager === 'helm');
  return departs(old, withoutUpkeep(before.object), after && isHelmsAlone ? withoutUpkeep(after.object) : old);
}

/** Whether it was deleted after the upgrade, has lost a value of that, or has a later one that a replace would lose. */
export function isChangedSince(part: ReleaseObject): boolean {
  const { next, after, newest } = part;
  if (!next || !after) return false;
  if (!newest) return true;
  const [now, then] = [withoutUpkeep(newest.object), withoutUpkeep(after.object)];
  // Controllers go on writing metadata after an upgrade.
  const isSame = isDeepStrictEqual({ ...now, metadata: {} }, { ...then, metadata: {} });
  return departs(next, now, then) || (!isSame && losesOwnValues(part));
}

export const hasNewFields = ({ old, next }: ReleaseObject): boolean => Boolean(old && next && exceeds(next, old));

const listFields = (value: unknown) => (typeof value === 'object' && value ? Object.entries(value) : undefined);
const at = (value: unknown, name: string): unknown => Object(value)[name];

/** Whether `value` lacks something of the manifest, at a place where it also differs from `other`. */
function departs(manifest: unknown, value: unknown, other: unknown): boolean {
  if (isDeepStrictEqual(value, other)) return false;
  const fields = listFields(manifest);
  if (fields) return fields.some(([name, wanted]) => departs(wanted, at(value, name), at(other, name)));
  // Kubernetes does not store most empty values.
  return value === undefined ? Boolean(manifest) : manifest !== value;
}

const exceeds = (next: unknown, old: unknown): boolean =>
  old === undefined || (listFields(next) ?? []).some(([name, value]) => exceeds(value, at(old, name)));
