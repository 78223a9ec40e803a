/** The three ways to change a part of an object: merge patch, JSON patch and server-side apply. */
import type { JsonPatch } from '../../../../src/kube/contract.ts';

export type Fields = Readonly<Record<string, unknown>>;

/** As over the wire: fields that are undefined go. */
export const copyOf = <T>(value: T): T => JSON.parse(JSON.stringify(value)) as T;

const isMap = (value: unknown): value is Fields => typeof value === 'object' && value !== null && !Array.isArray(value);

/** The order of fields does not matter. */
export function isEqual(one: unknown, other: unknown): boolean {
  if (one === other) return true;
  if (typeof one !== 'object' || typeof other !== 'object' || one === null || other === null) return false;
  const [ones, others] = [one as Fields, other as Fields];
  for (const name in ones) if (!isEqual(ones[name], others[name])) return false;
  for (const name in others) if (others[name] !== undefined && !(name in ones)) return false;
  return true;
}

/** RFC 7386. */
export function merge(object: object, patch: object): Fields {
  const merged: Record<string, unknown> = { ...object };
  for (const [name, value] of Object.entries(patch)) {
    const there = merged[name];
    if (value === null) delete merged[name];
    else merged[name] = isMap(value) ? merge(isMap(there) ? there : {}, value) : value;
  }
  return merged;
}

/** RFC 6902. Undefined if a test does not hold, or a path leads nowhere. */
export function applyJsonPatch(object: object, patch: JsonPatch): Fields | undefined {
  const patched = copyOf(object) as Fields;
  for (const step of patch) {
    const names = step.path.split('/').map((name) => name.replaceAll('~1', '/').replaceAll('~0', '~'));
    const last = names.pop()!;
    const parent = names.slice(1).reduce<unknown>((at, name) => (at as Fields | undefined)?.[name], patched);
    if (typeof parent !== 'object' || parent === null) return undefined;
    const fields = parent as Record<string, unknown>;
    if (step.op === 'test') {
      if (!isEqual(fields[last] ?? null, step.value)) return undefined;
    } else if (step.op !== 'add' && !(last in fields)) return undefined;
    else if (Array.isArray(parent)) {
      const at = last === '-' ? parent.length : Number(last);
      parent.splice(at, step.op === 'add' ? 0 : 1, ...(step.op === 'remove' ? [] : [step.value]));
    } else if (step.op === 'remove') delete fields[last];
    else fields[last] = step.value;
  }
  return patched;
}

/**
 * The merge patch that removes the fields which a manager has applied before, and now leaves out. Fields of others
 * stay.
 */
export function droppedFields(before: Fields, now: Fields, there: Fields): Fields {
  const patch: Record<string, unknown> = {};
  for (const [name, was] of Object.entries(before)) {
    const [is, stored] = [now[name], there[name]];
    if (isMap(was) && isMap(stored) && (is === undefined || isMap(is))) {
      const inner = droppedFields(was, is ?? {}, stored);
      patch[name] = is === undefined && Object.keys(merge(stored, inner)).length === 0 ? null : inner;
    } else if (is === undefined) patch[name] = null;
  }
  return patch;
}

/** As in `managedFields`. Lists count as one field. */
export function fieldsV1Of(value: unknown): Fields {
  return isMap(value)
    ? Object.fromEntries(Object.entries(value).map(([name, inner]) => [`f:${name}`, fieldsV1Of(inner)]))
    : {};
}
