/** What `get` and `diff` show of a key and its value. */
import type { FoundKubernetes } from '../../../archives/kubernetes/find-object.ts';
import { fieldAt, isJsonObject, type KubernetesObject } from '../../../archives/kubernetes/object-json.ts';
import { kindOfKey, parseObjectKey } from '../../../archives/kubernetes/object-keys.ts';
import type { StoredObject } from '../../../archives/kubernetes/stored-object.ts';
import { keyText, toTextField } from '../change-lines.ts';

export interface ObjectName {
  readonly kind: string;
  readonly namespace: string | undefined;
  readonly name: string;
}

/** `key` is that of an object in this Kubernetes. The value tells the kind best, if it can be read. */
export function nameObject({ prefix, customKinds }: FoundKubernetes, key: string, stored?: StoredObject): ObjectName {
  const parsed = parseObjectKey(prefix, key)!;
  const kind = stored?.kind === 'object' ? stored.object.kind : kindOfKey(parsed, { customKinds });
  return { kind, namespace: parsed.namespace, name: parsed.name };
}

export const formatText = (text: string): string => keyText(Buffer.from(text));
/** `key`: bytes as latin1. */
export const formatKey = (key: string): string => keyText(Buffer.from(key, 'latin1'));

export const formatObjectName = ({ kind, namespace, name }: ObjectName): string =>
  `${formatText(`${kind}/${name}`)}${namespace === undefined ? '' : ` in ${formatText(namespace)}`}`;

/** The cells NAMESPACE, KIND and NAME. */
export const formatObjectCells = ({ kind, namespace = '-', name }: ObjectName): string[] =>
  [namespace, kind, name].map(formatText);

export function compareObjectNames(a: ObjectName, b: ObjectName): number {
  const join = ({ namespace = '', kind, name }: ObjectName) => `${namespace}\0${kind}\0${name}`;
  return compareText(join(a), join(b));
}

export const compareText = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);

/** The cell NOTE. */
export function formatState(stored: StoredObject): string {
  switch (stored.kind) {
    case 'object':
      return stored.object.metadata.deletionTimestamp ? 'Terminating' : '';
    case 'encrypted':
      return `encrypted: ${formatText(stored.provider)}, key ${formatText(stored.keyName)}`;
    case 'damaged':
      return 'damaged';
    case 'other':
      return 'not an object';
  }
}

const secretFields = ['data', 'stringData'];

export const isSecret = ({ apiVersion, kind }: KubernetesObject): boolean => kind === 'Secret' && apiVersion === 'v1';

/**
 * A Secret without its values, and any other object as it is. Values that differ from those in `earlier` are marked.
 * The marks are not Base64, so an API server refuses such a Secret. Tools keep copies of the values in annotations, in
 * any form, so those are hidden too.
 */
export function hideSecret(object: KubernetesObject, earlier?: KubernetesObject): KubernetesObject {
  if (!isSecret(object)) return object;
  const fields = secretFields.filter((field) => field in object);
  const annotations = hideValues(object.metadata.annotations, earlier?.metadata.annotations) as Record<string, string>;
  return {
    ...object,
    ...Object.fromEntries(fields.map((field) => [field, hideValues(object[field], earlier?.[field])])),
    metadata: { ...object.metadata, ...(annotations && { annotations }) },
  };
}

function hideValues(values: unknown, before: unknown): unknown {
  if (!isJsonObject(values)) return values && '(hidden)';
  const isChanged = (name: string) => (fieldAt(before, name) ?? values[name]) !== values[name];
  return Object.fromEntries(
    Object.keys(values).map((name) => [name, isChanged(name) ? '(hidden, changed)' : '(hidden)']),
  );
}

/** The fields of a key's entry that stand for its value. A value that may be a Secret's is never shown as bytes. */
export function toValueFields(value: Buffer, stored: StoredObject, hidesSecrets: boolean): object {
  switch (stored.kind) {
    case 'object':
      return { object: hidesSecrets ? hideSecret(stored.object) : stored.object };
    case 'encrypted':
      return { encrypted: { provider: stored.provider, keyName: stored.keyName } };
    case 'damaged':
      return { damaged: stored.why };
    case 'other':
      return toTextField('value', value);
  }
}

/** What a printed value lacks, as the end of a sentence about its key or object. Undefined if it is whole. */
export function describeLack(stored: StoredObject): string | undefined {
  switch (stored.kind) {
    case 'encrypted':
      return `is encrypted by ${formatText(stored.provider)} with the key ${formatText(stored.keyName)}: ${stored.why}`;
    case 'damaged':
      return `is damaged: ${stored.why}`;
    case 'other':
      return undefined;
    case 'object':
      if (!stored.isKindKnown) return 'is of a kind that this Raftsman does not know, so only its metadata are shown';
      if (stored.unknownFields.length === 0) return undefined;
      return `has fields that this Raftsman does not know, and does not show: ${stored.unknownFields.join(', ')}`;
  }
}
