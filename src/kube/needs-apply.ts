import { isObject } from '../base/is-object.ts';
import { parseJson } from '../base/parse-json.ts';
import { FIELD_MANAGER } from './contract.ts';
import type { KubeObject, Live, ManagedFieldsEntry } from './objects.ts';
import { quantity } from './quantity.ts';

/**
 * Whether a server-side apply of `desired` would change anything. A reconcile with nothing to do sends nothing, not
 * even the first one after a start: otherwise an operator would apply six objects of each cluster before it has looked
 * at all of them.
 *
 * The live object's managedFields say which fields the operator's last apply contained. An apply is needed if a desired
 * value differs from the live one, if a desired field is not the operator's yet, or if the operator owns a field that
 * is no longer desired. Fields of other owners and defaults of the server do not count. In doubt the answer is true.
 * `Applier` keeps a lasting doubt (a value that the server writes in another way than the operator) from causing a
 * request at each look.
 */
export function needsApply(desired: KubeObject, live: Live | undefined): boolean {
  if (live === undefined) return true;
  const owned = ownedFields(live);
  return owned === undefined || differs(withoutIdentity(desired), withoutIdentity(live), owned, []);
}

type Node = Readonly<Record<string, unknown>>;
type Path = readonly string[];

/** Metadata that server-side apply never records as owned: it names the object, or is the server's alone. */
const IDENTITY = new Set([
  'name',
  'namespace',
  'uid',
  'resourceVersion',
  'generation',
  'creationTimestamp',
  'selfLink',
  'managedFields',
  'generateName',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
]);

/**
 * Fields that the server adds inside atomic values. There managedFields cannot tell the operator's fields from the
 * server's.
 */
const DEFAULTS: readonly { readonly under: string; readonly field: string; readonly value?: unknown }[] = [
  { under: 'fieldRef', field: 'apiVersion', value: 'v1' },
  { under: 'resourceFieldRef', field: 'divisor', value: '0' },
  { under: 'volumeClaimTemplates', field: 'apiVersion', value: 'v1' },
  { under: 'volumeClaimTemplates', field: 'kind', value: 'PersistentVolumeClaim' },
  { under: 'volumeClaimTemplates', field: 'status' },
  { under: 'spec', field: 'volumeMode', value: 'Filesystem' },
];

export const isOwnEntry = ({ manager, operation, subresource }: ManagedFieldsEntry): boolean =>
  manager === FIELD_MANAGER && operation === 'Apply' && subresource === undefined;

/** FieldsV1 trees by their JSON. The objects of one cluster have the same fields as those of the next. */
const trees = new Map<string, Node>();
const MAX_TREES = 500;

function sharedTree(tree: Node): Node {
  const json = JSON.stringify(tree);
  const known = trees.get(json);
  if (known !== undefined) return known;
  if (trees.size === MAX_TREES) trees.clear();
  trees.set(json, tree);
  return tree;
}

/**
 * Drops the managed fields of all other owners: in many objects they are the larger half, and no code reads them.
 * Objects with the same fields share one tree. The result must never be sent back as a whole, because the server would
 * believe it.
 */
export function withoutOthersFields<T extends KubeObject>(live: Live<T>): Live<T> {
  const { managedFields } = live.metadata;
  if (managedFields === undefined) return live;
  const ours = managedFields
    .filter(isOwnEntry)
    .map((entry) => (entry.fieldsV1 === undefined ? entry : { ...entry, fieldsV1: sharedTree(entry.fieldsV1) }));
  return { ...live, metadata: { ...live.metadata, managedFields: ours } };
}

/**
 * All that the operator owns by apply, except the status, as a FieldsV1 tree; `undefined` if it never applied the
 * object.
 */
export function ownedFields(live: KubeObject): Node | undefined {
  let owned: Node | undefined;
  for (const entry of live.metadata.managedFields ?? []) {
    if (!isOwnEntry(entry)) continue;
    owned = owned === undefined ? (entry.fieldsV1 ?? {}) : union(owned, entry.fieldsV1 ?? {});
  }
  return owned;
}

/** The values of a live object that a FieldsV1 tree covers. They can be compared between two looks. */
export function ownedValues(live: unknown, owned: Node): unknown {
  const keys = Object.keys(owned).filter((key) => key !== '.');
  if (keys.length === 0) return live;
  if (Array.isArray(live)) {
    return keys.map((key) => {
      const item = live.find((candidate) => matches(key, candidate));
      return item === undefined ? null : [key, ownedValues(item, asNode(owned[key]))];
    });
  }
  if (!isObject(live)) return live;
  const values: Record<string, unknown> = {};
  for (const key of keys) if (key.startsWith('f:')) values[key] = ownedValues(live[key.slice(2)], asNode(owned[key]));
  return values;
}

function differs(desired: unknown, live: unknown, owned: Node, path: Path): boolean {
  const keys = Object.keys(owned).filter((key) => key !== '.');
  if (isObject(desired)) {
    if (!isObject(live)) return !isEmpty(desired);
    // No fields are recorded below: this is one atomic value, and is compared as a whole.
    if (keys.length === 0) return !sameAtomic(desired, live, path);
    for (const [field, value] of Object.entries(desired)) {
      if (value === undefined) continue;
      const node = owned[`f:${field}`];
      const at = [...path, field];
      if (
        node === undefined ? !(isEmpty(value) && isEmpty(live[field])) : differs(value, live[field], asNode(node), at)
      ) {
        return true;
      }
    }
    return keys.some((key) => desired[key.slice(2)] === undefined || desired[key.slice(2)] === null);
  }
  if (Array.isArray(desired)) {
    if (!Array.isArray(live)) return desired.length > 0;
    if (keys.length === 0) return !sameAtomic(desired, live, path);
    return listDiffers(desired, live, owned, keys, path);
  }
  return !sameScalar(desired, live, path);
}

/** A list whose items are recorded one by one: `k:{…}` by key fields, `v:…` by value. */
function listDiffers(desired: unknown[], live: unknown[], owned: Node, keys: string[], path: Path): boolean {
  if (desired.length !== keys.length) return true;
  const left = new Set(keys);
  let last = -1;
  for (const item of desired) {
    const key = [...left].find((candidate) => matches(candidate, item));
    if (key === undefined) return true;
    left.delete(key);
    const at = live.findIndex((candidate) => matches(key, candidate));
    // The order of the operator's own items counts (init containers run in it). Items of other owners may come in
    // between.
    if (at <= last) return true;
    last = at;
    if (key.startsWith('k:') && differs(item, live[at], asNode(owned[key]), path)) return true;
  }
  return false;
}

/** Whether `item` has this FieldsV1 key. If the item leaves a key field out, the server has set it to its default. */
function matches(key: string, item: unknown): boolean {
  const wanted = parseJson(key.slice(2));
  if (wanted === undefined) return false;
  if (key.startsWith('v:')) return item === wanted;
  if (!key.startsWith('k:') || !isObject(item) || !isObject(wanted)) return false;
  const entries = Object.entries(wanted);
  return (
    entries.some(([field]) => item[field] !== undefined) &&
    entries.every(([field, value]) => item[field] === undefined || item[field] === value)
  );
}

/** Whether the server has all of this value and no more. It may write the value in its own way. */
function sameAtomic(desired: unknown, live: unknown, path: Path = []): boolean {
  if (Array.isArray(desired)) {
    return (
      Array.isArray(live) &&
      desired.length === live.length &&
      desired.every((item, i) => sameAtomic(item, live[i], path))
    );
  }
  if (!isObject(desired)) return sameScalar(desired, live, path);
  if (!isObject(live)) return isEmpty(desired) && isEmpty(live);
  for (const [field, value] of Object.entries(desired)) {
    if (isEmpty(value) && isEmpty(live[field])) continue;
    if (!sameAtomic(value, live[field], [...path, field])) return false;
  }
  const under = path.at(-1);
  return Object.entries(live).every(
    ([field, value]) =>
      field in desired ||
      isEmpty(value) ||
      DEFAULTS.some((d) => d.under === under && d.field === field && (d.value === undefined || d.value === value)),
  );
}

function sameScalar(desired: unknown, live: unknown, path: Path): boolean {
  if (desired === live || (isEmpty(desired) && isEmpty(live))) return true;
  if (!isQuantity(path)) return false;
  const a = quantity(desired);
  return a !== undefined && a === quantity(live);
}

/** Whether a path leads to a quantity: the server writes `1024Mi` as `1Gi`. */
function isQuantity(path: Path): boolean {
  const [parent, field] = path.slice(-2);
  return (
    ['limits', 'requests', 'capacity', 'hard'].includes(parent ?? '') || field === 'sizeLimit' || field === 'divisor'
  );
}

/** Values that Go leaves out when it writes an object, so that the live object need not show them. */
function isEmpty(value: unknown): boolean {
  if (value === undefined || value === null || value === false || value === 0 || value === '') return true;
  if (Array.isArray(value)) return value.length === 0;
  return isObject(value) && Object.values(value).every((inner) => inner === undefined || inner === null);
}

function withoutIdentity(object: KubeObject): Record<string, unknown> {
  const {
    apiVersion: _version,
    kind: _kind,
    metadata,
    status: _status,
    ...rest
  } = object as KubeObject & { status?: unknown };
  const kept = Object.entries(metadata).filter(([field, value]) => !IDENTITY.has(field) && value !== undefined);
  return kept.length === 0 ? rest : { ...rest, metadata: Object.fromEntries(kept) };
}

function union(a: Node, b: Node): Node {
  const both: Record<string, unknown> = { ...a };
  for (const [key, value] of Object.entries(b))
    both[key] = key in both ? union(asNode(both[key]), asNode(value)) : value;
  return both;
}

function asNode(value: unknown): Node {
  return isObject(value) ? value : {};
}
