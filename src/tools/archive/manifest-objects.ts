/** Reads the objects of Kubernetes in a file that a person has saved. */
import { parseAllDocuments } from 'yaml';
import { StoreError } from '../../archives/stores/store.ts';
import { isObject } from '../../base/is-object.ts';
import { findPasteFault } from '../../base/paste-faults.ts';

export type Json = Readonly<Record<string, unknown>>;

/** The objects of the file, including those in a List, which is how kubectl prints several. */
export function objectsIn(manifest: string, text: string): Json[] {
  const pasted = findPasteFault(text);
  if (pasted !== undefined) throw new StoreError('STORE_SPEC_INVALID', `${manifest}: ${pasted}`);
  const documents = parseAllDocuments(text, { logLevel: 'error' });
  if (!Array.isArray(documents)) throw new StoreError('STORE_SPEC_INVALID', `${manifest} holds no object`);
  for (const { errors } of documents) {
    const [problem] = errors;
    // The first line says what and where, and those after it show the place.
    if (problem !== undefined)
      throw new StoreError('STORE_SPEC_INVALID', `${manifest}: ${problem.message.split(/:?\n/)[0]}`);
  }
  const plain = (document: (typeof documents)[number]): unknown => {
    try {
      return document.toJS();
    } catch (error) {
      throw new StoreError('STORE_SPEC_INVALID', `${manifest}: ${(error as Error).message}`);
    }
  };
  return documents
    .map(plain)
    .flatMap((value) => (fields(value)['kind'] === 'List' ? [fields(value)['items'] ?? []].flat() : [value]))
    .map(fields)
    .filter((object) => Object.keys(object).length > 0);
}

/** The value of a key in a Secret or ConfigMap. Values that Kubernetes would refuse are refused here too. */
export function valueIn(manifest: string, object: Json, key: string): Buffer | undefined {
  const [plain, encoded] = object['kind'] === 'Secret' ? ['stringData', 'data'] : ['data', 'binaryData'];
  const field = [plain, encoded].find((part) => (fields(object[part])[key] ?? undefined) !== undefined);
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
