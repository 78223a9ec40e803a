/** Decodes a value that kube-apiserver has stored into the object that it would answer with. */
import { decodeCbor } from './cbor-object.ts';
import { type Decryption, decryptValue, readEncryptionHead } from './decryption.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubernetesObject,
  MAX_LEVELS,
  parseJson,
} from './object-json.ts';
import { decodeProtobuf } from './protobuf-object.ts';
import { convertToServed } from './served-object.ts';
import { splitValue, type ValueForm } from './value-form.ts';

export interface DecodeOptions {
  /** The key's `mod_revision`, which becomes `metadata.resourceVersion`. */
  readonly modRevision?: number | undefined;
  /** From `readEncryptionConfig`. */
  readonly decryption?: Decryption | undefined;
  /** The value's key, bytes as latin1. A value that is encrypted with aesgcm opens only with it. */
  readonly key?: string | undefined;
}

export interface DecodedObject {
  readonly kind: 'object';
  readonly object: KubernetesObject;
  readonly form: Exclude<ValueForm, 'encrypted'>;
  /** Fields of a newer Kubernetes that `object` lacks, each with its number in protobuf: `.spec.template.spec#47`. */
  readonly unknownFields: readonly string[];
  /** If not, `object` has only `apiVersion`, `kind` and `metadata`. */
  readonly isKindKnown: boolean;
}

/** `why` never has a part of the value's data. */
export type StoredObject =
  | DecodedObject
  /** `keyName`: for `kms`, the name of the provider. `why`: why it was not decrypted. */
  | { readonly kind: 'encrypted'; readonly provider: string; readonly keyName: string; readonly why: string }
  | { readonly kind: 'damaged'; readonly why: string }
  /** Not a value of Kubernetes. */
  | { readonly kind: 'other' };

/** Never throws. */
export function decodeObject(value: Buffer, options: DecodeOptions = {}): StoredObject {
  const { form, body } = splitValue(value);
  if (form === 'encrypted') return decodeEncrypted(value, options);
  if (form === 'JSON' && body[0] !== '{'.charCodeAt(0)) return { kind: 'other' };
  // Other programs store JSON too. Kubernetes begins with one of these names.
  const fail = (why: string): StoredObject =>
    form !== 'JSON' || /^\{"(apiVersion|kind)":/.test(body.toString('latin1', 0, 16))
      ? { kind: 'damaged', why }
      : { kind: 'other' };
  let decoded: { readonly object: Json; readonly unknownFields?: readonly string[]; readonly isKindKnown?: boolean };
  try {
    if (form === 'protobuf') decoded = decodeProtobuf(body);
    else decoded = { object: form === 'CBOR' ? decodeCbor(body) : parseJson(body.toString()) };
  } catch {
    // The messages of parsers quote their input, which may be a Secret.
    return fail(`its ${form} is cut off, malformed or nested too deeply`);
  }
  const { object, unknownFields = [], isKindKnown = true } = decoded;
  if (!isJsonObject(object) || !isWord(object.apiVersion) || !isWord(object.kind) || !isJsonObject(object.metadata))
    return form === 'JSON' ? { kind: 'other' } : fail('it lacks apiVersion, kind or metadata');
  const wrong = findWrongField(object.metadata);
  if (wrong !== undefined) return fail(`its metadata.${wrong} has the wrong type`);
  if (isDeeperThan(object, MAX_LEVELS)) return fail(`it has more than ${MAX_LEVELS} levels`);
  if (options.modRevision !== undefined) object.metadata.resourceVersion = String(options.modRevision);
  return { kind: 'object', object: convertToServed(object) as KubernetesObject, form, unknownFields, isKindKnown };
}

function decodeEncrypted(value: Buffer, { decryption, key = '', modRevision }: DecodeOptions): StoredObject {
  const head = readEncryptionHead(value);
  if (head === undefined) return { kind: 'damaged', why: 'it is marked as encrypted, but names no provider and key' };
  const closed = (why: string) => ({ kind: 'encrypted', ...head, why }) as const;
  if (head.provider === 'kms') return closed('only the KMS has its key');
  if (decryption === undefined) return closed('no EncryptionConfiguration was given');
  const tries = decryptValue(value, key, decryption);
  if (tries.length === 0) return closed('the EncryptionConfiguration lacks this key');
  for (const plain of tries) {
    const stored = plain && decodeObject(plain, { modRevision });
    if (stored?.kind === 'object') return stored;
  }
  return closed('the EncryptionConfiguration has another key under this name, or the value is damaged');
}

const isText = (value: Json | undefined) => typeof value === 'string';
const isWord = (value: Json | undefined) => isText(value) && /^[\w./-]+$/.test(value);
const isTextMap = (value: Json) => isJsonObject(value) && Object.values(value).every(isText);
const isOwner = (owner: Json) =>
  isJsonObject(owner) && ['apiVersion', 'kind', 'name', 'uid'].every((name) => isText(owner[name] ?? ''));

/** What `ObjectMetadata` promises. */
const metadataChecks = Object.entries<(value: Json) => boolean>({
  name: isText,
  namespace: isText,
  uid: isText,
  resourceVersion: isText,
  deletionTimestamp: (value) => value === null || isText(value),
  labels: isTextMap,
  annotations: isTextMap,
  ownerReferences: (value) => Array.isArray(value) && value.every(isOwner),
  finalizers: (value) => Array.isArray(value) && value.every(isText),
});

const findWrongField = (metadata: JsonObject) =>
  metadataChecks.find(([name, isRight]) => metadata[name] !== undefined && !isRight(metadata[name]))?.[0];

const isDeeperThan = (value: Json | undefined, levels: number): boolean =>
  typeof value === 'object' &&
  value !== null &&
  (levels === 0 || Object.values(value).some((part) => isDeeperThan(part, levels - 1)));
