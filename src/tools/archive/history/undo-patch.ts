/** The `kubectl patch` that undoes one change of an object. It fails if those fields have changed again, and leaves all others alone. Pure. */
import { isDeepStrictEqual } from 'node:util';
import { findCleaningObstacle, withoutUpkeep } from '../../../archives/kubernetes/clean-object.ts';
import { fieldAt, formatJson, isJsonObject } from '../../../archives/kubernetes/object-json.ts';
import { type ObjectKey, pluralOfKey } from '../../../archives/kubernetes/object-keys.ts';
import type { DecodedObject } from '../../../archives/kubernetes/stored-object.ts';
import { escapeInJson } from './output.ts';
import { isSecret } from './shown-value.ts';
import { formatCommand, toFlags } from './typed-command.ts';

/** A person would not check a longer one, and some terminals would cut it. */
const MAX_PATCH_LENGTH = 4_000;

export interface ObjectChange {
  readonly before: DecodedObject;
  readonly after: DecodedObject;
}

export type ShownChange = ObjectChange | 'encrypted';

interface Operation {
  readonly op: 'test' | 'add' | 'remove' | 'replace';
  readonly path: string;
  readonly value?: unknown;
}

/** `obstacle`: why there is no such command, as the beginning of a sentence. Undefined: the change has nothing to undo. */
export function formatUndoPatch(
  { resource, name, namespace }: ObjectKey,
  change: ShownChange,
): { readonly command: string } | { readonly obstacle: string } | undefined {
  if (change === 'encrypted') return { obstacle: 'The object is encrypted' };
  const { apiVersion, metadata } = change.after.object;
  if (isSecret(change.after.object)) return { obstacle: "A patch would show the Secret's values" };
  if (findCleaningObstacle(change.before) ?? findCleaningObstacle(change.after))
    return { obstacle: 'This release cannot read the object as Kubernetes serves it, so a newer one may be needed' };
  const operations = listUndo(
    withoutUpkeep(change.before.object),
    withoutUpkeep(change.after.object),
    change.after.object,
    '',
  );
  if (operations.length === 0) return undefined;
  if (operations.some(({ op, value }) => op === 'test' && hasNullItem(value)))
    return { obstacle: 'The API server cannot test a list that has null in it' };
  const patch = escapeInJson(formatJson([{ op: 'test', path: '/metadata/uid', value: metadata.uid }, ...operations]));
  if (patch.length > MAX_PATCH_LENGTH) return { obstacle: 'A patch would be too long' };
  // The plugin also runs on Node.js 20, whose JSON rounds integers beyond 2^53.
  if (!('rawJSON' in JSON) && /[:,[]-?\d{16}/.test(patch))
    return { obstacle: 'This version of Node.js may round a large number in a patch' };
  const [version, group] = apiVersion.split('/').reverse();
  const kind = [pluralOfKey({ resource }), ...(group === undefined ? [] : [version, group])].join('.');
  const where = namespace === undefined ? [] : ['-n', namespace];
  return {
    command: formatCommand([
      'kubectl',
      'patch',
      `${kind}/${name}`,
      ...where,
      ...toFlags({ type: 'json' }),
      '-p',
      patch,
    ]),
  };
}

/** `stored`: `after` with the fields that a diff ignores. The patch must not replace a map that has some of those. */
function listUndo(before: unknown, after: unknown, stored: unknown, path: string): Operation[] {
  if (isDeepStrictEqual(before, after)) return [];
  // Others add their own entries to these maps.
  const isShared = /\/(annotations|labels)$|^\/(data|binaryData)$/.test(path) && isJsonObject(stored);
  const [old, now] = [before, after].map((value) => value ?? (isShared ? {} : undefined));
  if (!isJsonObject(old) || !isJsonObject(now))
    // For Kubernetes, a missing field passes the test for null.
    return [{ op: 'test', path, value: after ?? null }, ...listWrites(before, after, path)];
  return listNames(old, now).flatMap((name) =>
    listUndo(fieldAt(old, name), fieldAt(now, name), fieldAt(stored, name), joinPath(path, name)),
  );
}

/** For a value that the patch has tested as a whole. So the places in its lists are certain. */
function listWrites(before: unknown, after: unknown, path: string): Operation[] {
  if (isDeepStrictEqual(before, after)) return [];
  if (before === undefined) return [{ op: 'remove', path }];
  if (after === undefined) return [{ op: 'add', path, value: before }];
  if (Array.isArray(before) && Array.isArray(after) && before.length === after.length)
    return before.flatMap((item, at) => listWrites(item, after[at], `${path}/${at}`));
  if (!isJsonObject(before) || !isJsonObject(after)) return [{ op: 'replace', path, value: before }];
  return listNames(before, after).flatMap((name) =>
    listWrites(fieldAt(before, name), fieldAt(after, name), joinPath(path, name)),
  );
}

const hasNullItem = (value: unknown): boolean =>
  (Array.isArray(value) && value.includes(null)) ||
  (typeof value === 'object' && Object.values(value ?? {}).some(hasNullItem));

const listNames = (...objects: readonly object[]): string[] => [...new Set(objects.flatMap(Object.keys))].sort();

const joinPath = (path: string, name: string): string => `${path}/${name.replaceAll('~', '~0').replaceAll('/', '~1')}`;
