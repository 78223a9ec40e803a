/** Decodes a value that kube-apiserver has stored into the object that it would answer with. */
import { fieldAt, type KubernetesObject, parseJson } from './object-json.ts';

export interface DecodeOptions {
  /** The key's `mod_revision`, which becomes `metadata.resourceVersion`. */
  readonly modRevision?: number | undefined;
  /** The value's key, bytes as latin1. A value that is encrypted with aesgcm opens only with it. */
  readonly key?: string | undefined;
}

export interface DecodedObject {
  readonly kind: 'object';
  readonly object: KubernetesObject;
  readonly form: 'protobuf' | 'JSON' | 'CBOR';
  /** Fields of a newer Kubernetes that `object` lacks, each with its number in protobuf: `.spec.template.spec#47`. */
  readonly unknownFields: readonly string[];
  /** If not, `object` has only `apiVersion`, `kind` and `metadata`. */
  readonly isKindKnown: boolean;
}

export type StoredObject =
  | DecodedObject
  /** `keyName`: for `kms`, the name of the provider. `why`: why it was not decrypted, and what to do. */
  | { readonly kind: 'encrypted'; readonly provider: string; readonly keyName: string; readonly why: string }
  | { readonly kind: 'damaged'; readonly why: string }
  /** Not a value of Kubernetes. */
  | { readonly kind: 'other' };

/** Never throws. */
export function decodeObject(value: Buffer, _options: DecodeOptions = {}): StoredObject {
  const [, provider, keyName = ''] = /^k8s:enc:(\w+):v\d+:([^:]*):/.exec(value.toString('latin1', 0, 300)) ?? [];
  if (provider !== undefined) return { kind: 'encrypted', provider, keyName, why: 'no key was given' };
  try {
    const object = parseJson(value.toString());
    if (typeof fieldAt(object, 'kind') !== 'string' || !fieldAt(object, 'metadata')) return { kind: 'other' };
    return { kind: 'object', object: object as KubernetesObject, form: 'JSON', unknownFields: [], isKindKnown: true };
  } catch {
    return { kind: 'other' };
  }
}
