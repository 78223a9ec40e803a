/** What `get` and `diff` show of a key and its value. Pure. */
import type { FoundKubernetes } from '../../../archives/kubernetes/find-object.ts';
import { isJsonObject, type KubernetesObject } from '../../../archives/kubernetes/object-json.ts';
import { kindOfKey, parseObjectKey } from '../../../archives/kubernetes/object-keys.ts';
import type { StoredObject } from '../../../archives/kubernetes/stored-object.ts';
import { isText, keyText } from '../change-lines.ts';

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

/** Text as the field `name`, and other bytes in Base64 as `nameBytes`. */
export function toTextField(name: string, bytes: Buffer): Record<string, string> {
  const text = bytes.toString();
  return isText(bytes, text) ? { [name]: text } : { [`${name}Bytes`]: bytes.toString('base64') };
}

/** `kubectl apply` keeps the whole manifest in it, with the values. */
const lastApplied = 'kubectl.kubernetes.io/last-applied-configuration';

const secretFields = ['data', 'stringData'];

export const isSecret = ({ apiVersion, kind }: KubernetesObject): boolean => kind === 'Secret' && apiVersion === 'v1';

/**
 * A Secret without its values, and any other object as it is. Values that differ from those in `earlier` are marked. The marks are not
 * Base64, so an API server refuses such a Secret. An annotation that is a copy in `earlier` or `later` is hidden too: it may be out of date here.
 */
export function hideSecret(
  object: KubernetesObject,
  earlier?: KubernetesObject,
  later?: KubernetesObject,
): KubernetesObject {
  if (!isSecret(object)) return object;
  const hide = (values: unknown, before: unknown, isHidden = (_name: string) => true) => {
    if (!isJsonObject(values)) return values && '(hidden)';
    const mark = (name: string) =>
      isJsonObject(before) && Object.hasOwn(before, name) && before[name] !== values[name]
        ? '(hidden, changed)'
        : '(hidden)';
    return Object.fromEntries(
      Object.entries(values).map(([name, value]) => [name, isHidden(name) ? mark(name) : value]),
    );
  };
  const fields = secretFields.filter((field) => field in object);
  const { annotations } = object.metadata;
  const copies = [object, earlier, later].flatMap((version) => (version ? listCopies(version) : []));
  const hasValue = (name: string) => name === lastApplied || copies.includes(name);
  return {
    ...object,
    ...Object.fromEntries(fields.map((field) => [field, hide(object[field], earlier?.[field])])),
    metadata: {
      ...object.metadata,
      ...(annotations && {
        annotations: hide(annotations, earlier?.metadata.annotations, hasValue) as typeof annotations,
      }),
    },
  };
}

/** Controllers, such as kapp and OpenShift's for tokens, copy values into annotations of their own. Those are JSON, or the value itself. */
function listCopies(secret: KubernetesObject): string[] {
  const values = secretFields
    .flatMap((field) => Object.values(secret[field] ?? {}))
    .filter((one) => typeof one === 'string');
  const copies = values.flatMap((one) => (one === '' ? [] : [one, Buffer.from(one, 'base64').toString()]));
  return Object.entries(secret.metadata.annotations ?? {})
    .filter(([, text]) => /"(data|stringData)"/.test(text) || copies.includes(text))
    .map(([name]) => name);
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
