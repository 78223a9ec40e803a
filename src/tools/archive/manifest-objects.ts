/** Reads the objects of Kubernetes in a file that a person has saved. */
import { storeSpec } from '../../api/store.ts';
import { StoreError } from '../../archives/stores/store.ts';
import { isObject } from '../../base/is-object.ts';
import { AS_WRITTEN, parseYaml, type Shape } from '../../base/saved-yaml.ts';

export type Json = Readonly<Record<string, unknown>>;

const properties = {
  metadata: AS_WRITTEN,
  data: AS_WRITTEN,
  stringData: AS_WRITTEN,
  binaryData: AS_WRITTEN,
  spec: storeSpec as Shape,
};

export const invalidManifest = (manifest: string) => (problem: string) =>
  new StoreError('STORE_SPEC_INVALID', `${manifest} ${problem}`);

/** The objects of the file, including those in a List, which is how kubectl prints several. */
export function objectsIn(manifest: string, bytes: Uint8Array): Json[] {
  const shape = { properties: { ...properties, items: { items: { properties } } } };
  return [...parseYaml(bytes, invalidManifest(manifest), shape)]
    .flatMap((value) => (fields(value)['kind'] === 'List' ? [fields(value)['items'] ?? []].flat() : [value]))
    .map(fields)
    .filter((object) => Object.keys(object).length > 0);
}

/** The value of a key in a Secret or ConfigMap. A number stays as written. */
export function valueIn(manifest: string, object: Json, key: string): Buffer | undefined {
  const [plain, encoded] = object['kind'] === 'Secret' ? ['stringData', 'data'] : ['data', 'binaryData'];
  const field = [plain, encoded].find((part) => fields(object[part])[key] !== undefined);
  if (field === undefined) return undefined;
  const value = fields(object[field])[key];
  const refuse = (why: string) =>
    new StoreError(
      'STORE_SPEC_INVALID',
      `${manifest}: ${object['kind']} ${fields(object['metadata'])['name']}: ${field}.${key} ${why}`,
    );
  if (typeof value !== 'string') throw refuse('is not text: put it into quotes');
  if (field === plain) return Buffer.from(value);
  const text = value.replace(/\s/g, '');
  if (text.length % 4 !== 0 || !/^[A-Za-z0-9+/]*={0,2}$/.test(text))
    throw refuse(`is not Base64: put text as it is into ${plain}`);
  return Buffer.from(text, 'base64');
}

export function fields(value: unknown): Json {
  return isObject(value) ? value : {};
}
