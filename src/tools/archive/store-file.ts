import { readFile } from 'node:fs/promises';
import { parseAllDocuments } from 'yaml';
import { faultIn } from '../../api/check-schema.ts';
import { fillDefaults } from '../../api/schema.ts';
import { placeOf, places, type RaftSnapshotStoreSpec, storeSpec } from '../../api/store.ts';
import type { Compression, Keys } from '../../archives/format/types.ts';
import { findAuthoritiesSource } from '../../archives/stores/authorities.ts';
import { openStore } from '../../archives/stores/open-store.ts';
import { textOf } from '../../archives/stores/parse-answers.ts';
import { type Environment, type Store, StoreError, type StoreSpec } from '../../archives/stores/store.ts';
import { secretOf } from '../../archives/stores/store-secret.ts';
import { parseStoreSpec } from '../../archives/stores/store-spec.ts';
import { isObject } from '../../base/is-object.ts';
import type { FindLogin } from './terminal.ts';

const kind = 'RaftSnapshotStore';

type Json = Readonly<Record<string, unknown>>;

/**
 * Opens the store of a manifest: the first RaftSnapshotStore in the file. The credentials come from the environment or, if
 * there are none, from the Secret that the store names, if the file has it. System errors pass unchanged.
 */
export async function openStoreFile(...given: Parameters<typeof openStorePlace>): Promise<Store> {
  return (await openStorePlace(...given)).store;
}

export interface StorePlace {
  readonly store: Store;
  readonly compression?: Compression;
  /** The keys for the archives of a store that encrypts them. */
  readonly keys?: Keys;
  readonly keyId?: string;
}

/** As `openStoreFile`, with the manifest's settings for new archives. */
export async function openStorePlace(
  place: { readonly manifest: string; readonly mount: string | undefined },
  env: Environment,
  note: (text: string) => void = () => {},
  findLogin?: FindLogin,
): Promise<StorePlace> {
  const { manifest, mount } = place;
  const objects = objectsIn(manifest, textOf(await read(manifest)));
  const found = objects.find((object) => object['kind'] === kind);
  if (found === undefined) {
    const kinds = objects.map((object) => String(object['kind'] ?? 'something without a kind')).join(', ');
    const problem =
      kinds === ''
        ? `holds no object: it takes a ${kind}, as kubectl get -o yaml prints it`
        : `has no ${kind}, but ${kinds}`;
    throw new StoreError('STORE_SPEC_INVALID', `${manifest} ${problem}`);
  }
  const spec = specIn(manifest, found);
  const environment = environmentOf(manifest, objects, found, env, note);
  const authorities = authoritiesIn(manifest, objects, found);
  // No login stands in for a Secret in the file, even if that is incomplete.
  const tokens = environment === env ? await findLogin?.(spec, env, note) : undefined;
  return {
    store: openStore(spec, { environment, tokens, authorities, volumeMount: mount }),
    compression: spec.compression,
    ...(spec.encryption?.secretName !== undefined
      ? { keys: keysIn(manifest, objects, found, spec.encryption.secretName), keyId: spec.encryption.keyId }
      : {}),
  };
}

async function read(manifest: string): Promise<Uint8Array> {
  try {
    return await readFile(manifest);
  } catch (error) {
    // The only error of the system that does not name the file.
    if ((error as NodeJS.ErrnoException).code !== 'EISDIR') throw error;
    throw new StoreError('STORE_SPEC_INVALID', `${manifest} is a folder: name the file with the ${kind}`);
  }
}

function specIn(manifest: string, store: Json): StoreSpec {
  try {
    const spec = parseStoreSpec(store['spec']);
    // `parseStoreSpec` drops `credentialsSecret`, which says here where credentials are. So the place is checked once more, with it.
    const [kind, place] = [placeOf(spec), fields(store['spec'])];
    const fault = faultIn(places[kind], place[kind], `spec.${kind}`);
    if (fault !== undefined) throw new StoreError('STORE_SPEC_INVALID', fault);
    return spec;
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    throw new StoreError(error.code, `${manifest}: ${error.message}`);
  }
}

/** The objects of the file, including those in a List, which is how kubectl prints several. */
function objectsIn(manifest: string, text: string): Json[] {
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

/** The credentials of the environment if there are any, else those of the Secret in the file. */
function environmentOf(
  manifest: string,
  objects: readonly Json[],
  store: Json,
  env: Environment,
  note: (text: string) => void,
): Environment {
  const wanted = secretOf(fillDefaults(storeSpec, store['spec']) as RaftSnapshotStoreSpec);
  if (wanted === undefined) return env;
  const named = Object.entries(wanted.variables).flatMap(([name, key]) => (key === undefined ? [] : [{ name, key }]));
  if (named.some(({ name }) => env[name] !== undefined)) return env;
  const secret = besideStore(objects, store, { kind: 'Secret', name: wanted.name });
  if (secret === undefined) {
    note(
      `${manifest} names Secret "${wanted.name}", but does not include it: credentials are looked for on this machine`,
    );
    return env;
  }
  const read = (key: string): string | undefined => {
    const bytes = valueIn(manifest, secret, key);
    if (bytes !== undefined) return bytes.toString();
    if (wanted.oneOf !== undefined) return undefined;
    throw new StoreError(
      'STORE_ACCESS_DENIED',
      `${manifest}: the Secret "${wanted.name}" has no ${key}, which the store's credentialsSecret names`,
    );
  };
  return Object.fromEntries(named.map(({ name, key }) => [name, read(key)]));
}

/** The certificates of the store's private CA, if the file has them. If not, this machine may trust that CA by itself. */
function authoritiesIn(
  manifest: string,
  objects: readonly Json[],
  store: Json,
): (() => Promise<Uint8Array>) | undefined {
  const { s3 } = fillDefaults(storeSpec, store['spec']) as RaftSnapshotStoreSpec;
  if (!s3?.ca) return undefined;
  const source = findAuthoritiesSource(s3.ca);
  const object = besideStore(objects, store, source);
  const bytes = object && valueIn(manifest, object, source.key);
  return bytes && (async () => bytes);
}

/** The keys of the store's encrypted archives, if the file has them. */
function keysIn(manifest: string, objects: readonly Json[], store: Json, name: string): Keys {
  const secret = besideStore(objects, store, { kind: 'Secret', name });
  return {
    place: `Secret "${name}" in ${manifest}`,
    held: async () => secret && new Map(listEntries(manifest, secret)),
  };
}

/** The entries of all Secrets in the text of a manifest. */
export function parseSavedKeys(manifest: string, text: string): Keys {
  const secrets = objectsIn(manifest, text).filter((object) => object['kind'] === 'Secret');
  return { place: manifest, held: async () => new Map(secrets.flatMap((secret) => listEntries(manifest, secret))) };
}

function listEntries(manifest: string, secret: Json): [string, Buffer][] {
  const ids = Object.keys({ ...fields(secret['data']), ...fields(secret['stringData']) });
  return ids.map((id) => [id, valueIn(manifest, secret, id) ?? Buffer.alloc(0)]);
}

function besideStore(
  objects: readonly Json[],
  store: Json,
  wanted: { readonly kind: string; readonly name: string },
): Json | undefined {
  const namespace = fields(store['metadata'])['namespace'];
  return objects.find((object) => {
    const { name, namespace: own } = fields(object['metadata']);
    // Manifests often have no namespace: it is chosen when they are applied.
    const isBeside = own === undefined || namespace === undefined || own === namespace;
    return object['kind'] === wanted.kind && name === wanted.name && isBeside;
  });
}

/** The value of a key in a Secret or ConfigMap. Values that Kubernetes would refuse are refused here too. */
function valueIn(manifest: string, object: Json, key: string): Buffer | undefined {
  const [plain, encoded] = object['kind'] === 'Secret' ? ['stringData', 'data'] : ['data', 'binaryData'];
  const field = [plain, encoded].find((one) => (fields(object[one])[key] ?? undefined) !== undefined);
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

function fields(value: unknown): Json {
  return isObject(value) ? value : {};
}
