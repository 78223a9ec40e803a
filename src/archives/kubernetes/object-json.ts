/** Objects of Kubernetes as plain data, and their JSON. */
import { isObject } from '../../base/is-object.ts';

/** An integer beyond 2^53 is a bigint. */
export type Json = null | boolean | number | bigint | string | Json[] | JsonObject;
export interface JsonObject {
  [name: string]: Json | undefined;
}

interface OwnerReference {
  readonly apiVersion?: string;
  readonly kind?: string;
  readonly name?: string;
  readonly uid?: string;
  readonly controller?: boolean;
  readonly blockOwnerDeletion?: boolean;
}

/** The decoder checks that these fields have these types. */
interface ObjectMetadata {
  readonly name?: string;
  readonly namespace?: string;
  readonly uid?: string;
  readonly resourceVersion?: string;
  readonly deletionTimestamp?: string | null;
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly ownerReferences?: readonly OwnerReference[];
  readonly finalizers?: readonly string[];
  readonly [name: string]: unknown;
}

export interface KubernetesObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: ObjectMetadata;
  readonly [name: string]: unknown;
}

/** An object with more levels counts as damaged, so that no code that walks one runs out of stack. */
export const MAX_LEVELS = 300;

export const isJsonObject = (value: unknown): value is JsonObject => isObject(value);

/** The value at this path, or undefined: `fieldAt(service, 'spec', 'clusterIP')`. */
export const fieldAt = (value: unknown, ...path: readonly string[]): Json | undefined =>
  path.reduce(
    (at, name) => (isJsonObject(at) && Object.hasOwn(at, name) ? at[name] : undefined),
    value as Json | undefined,
  );

/** Empty if there is no list at this path. */
export function listAt(value: unknown, ...path: string[]): Json[] {
  const list = fieldAt(value, ...path);
  return Array.isArray(list) ? list : [];
}

/** Keeps large integers exact. */
export function parseJson(text: string): Json {
  if (!/\d{16}/.test(text)) return JSON.parse(text);
  return JSON.parse(text, (_, value, context?: { readonly source?: string }) => {
    const isRounded = typeof value === 'number' && !Number.isSafeInteger(value);
    return isRounded && /^-?\d+$/.test(context?.source ?? '') ? BigInt(context!.source!) : value;
  });
}

/** `JSON.stringify`, for values that may hold a bigint. */
export function formatJson(value: unknown, indent?: number): string {
  const { rawJSON } = JSON as JSON & { rawJSON: (text: string) => unknown };
  return JSON.stringify(value, (_, part) => (typeof part === 'bigint' ? rawJSON(String(part)) : part), indent);
}
