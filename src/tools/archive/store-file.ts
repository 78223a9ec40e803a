import { faultIn } from '../../api/check-schema.ts';
import { fillDefaults } from '../../api/schema.ts';
import { placeOf, places, type RaftSnapshotStoreSpec, storeSpec } from '../../api/store.ts';
import type { Compression, Keys } from '../../archives/format/types.ts';
import { findAuthoritiesSource } from '../../archives/stores/authorities.ts';
import { openStore } from '../../archives/stores/open-store.ts';
import { type Environment, type Store, StoreError, type StoreSpec } from '../../archives/stores/store.ts';
import { secretOf } from '../../archives/stores/store-secret.ts';
import { parseStoreSpec } from '../../archives/stores/store-spec.ts';
import { decodeText } from '../../base/saved-text.ts';
import { readSavedFile } from '../../base/saved-yaml.ts';
import { fields, invalidManifest, type Json, objectsIn, valueIn } from './manifest-objects.ts';
import { isSavedStores, STORES_KEY } from './saved-stores.ts';
import type { StoreFile } from './source-flags.ts';
import type { FindLogin } from './terminal.ts';
import { watchStore } from './watched-store.ts';

const kind = 'RaftSnapshotStore';

export interface StorePlace {
  readonly store: Store;
  readonly compression?: Compression;
  /** The keys for the archives of a store that encrypts them. */
  readonly keys?: Keys;
  readonly keyId?: string;
}

/**
 * Opens the store of a manifest: by default the first RaftSnapshotStore in the file. The credentials come from the
 * environment or, if there are none, from the Secret that the store names, if the file has it.
 */
export async function openStorePlace(
  place: StoreFile,
  env: Environment,
  note: (text: string) => void = () => {},
  findLogin?: FindLogin,
): Promise<StorePlace> {
  const { manifest, mount } = place;
  const objects = withSavedStores(manifest, objectsIn(manifest, readSavedFile(manifest, invalidManifest(manifest))));
  const found = chooseStore(place, objects, note);
  const spec = specIn(manifest, found);
  const environment = environmentOf(manifest, objects, found, env, note);
  const authorities = authoritiesIn(manifest, objects, found);
  // No login stands in for a Secret in the file, even if that is incomplete.
  const tokens = environment === env ? await findLogin?.(spec, env, note) : undefined;
  const store = openStore(spec, { environment, tokens, authorities, volumeMount: mount });
  return {
    store: spec.volume ? store : watchStore(store, { manifest, spec, env, usesSavedKey: environment !== env, note }),
    compression: spec.compression,
    ...(spec.encryption?.secretName !== undefined
      ? { keys: keysIn(manifest, objects, found, spec.encryption.secretName), keyId: spec.encryption.keyId }
      : {}),
  };
}

/** Adds the objects that `save-secrets` has put into one of the Secrets. */
const withSavedStores = (manifest: string, objects: readonly Json[]): Json[] => [
  ...objects,
  ...objects
    .filter(isSavedStores)
    .flatMap((secret) =>
      objectsIn(`${STORES_KEY} in ${manifest}`, valueIn(manifest, secret, STORES_KEY) ?? Buffer.alloc(0)),
    ),
];

function chooseStore({ manifest, storeName }: StoreFile, objects: readonly Json[], note: (text: string) => void): Json {
  const stores = objects.filter((object) => object['kind'] === kind);
  const names = stores.map((store) => String(fields(store['metadata'])['name']));
  const refuse = invalidManifest(manifest);
  if (stores.length === 0) throw refuse(describeStoreless(objects));
  const found = stores[storeName === undefined ? 0 : names.indexOf(storeName)];
  if (found === undefined) throw refuse(`has no store "${storeName}". For --store-name, it has: ${names.join(', ')}`);
  if (storeName === undefined && stores.length > 1)
    note(`using store ${names[0]} of ${manifest}. --store-name chooses another one: ${names.slice(1).join(', ')}`);
  return found;
}

const formatKinds = (objects: readonly Json[]): string =>
  objects.map((object) => object['kind'] ?? 'something without a kind').join(', ') || 'other text';

function describeStoreless(objects: readonly Json[]): string {
  if (objects.length === 0) return `holds no object: it takes a ${kind}, as kubectl get -o yaml prints it`;
  const cure = objects.every((object) => object['kind'] === 'Secret')
    ? ". Add the store's manifest to it, after a line with ---"
    : '';
  return `has no ${kind}, but ${formatKinds(objects)}${cure}`;
}

function specIn(manifest: string, store: Json): StoreSpec {
  try {
    const spec = parseStoreSpec(store['spec']);
    // `parseStoreSpec` drops `credentialsSecret`, which says here where credentials are. So the place is checked once
    // more, with it.
    const kind = placeOf(spec);
    const place = fields(store['spec']);
    const fault = faultIn(places[kind], place[kind], `spec.${kind}`);
    if (fault !== undefined) throw new StoreError('STORE_SPEC_INVALID', fault);
    return spec;
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    throw new StoreError(error.code, `${manifest}: ${error.message}`);
  }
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
    if (bytes !== undefined) return decodeText(bytes);
    if (wanted.oneOf !== undefined) return undefined;
    throw new StoreError(
      'STORE_ACCESS_DENIED',
      `${manifest}: the Secret "${wanted.name}" has no ${key}, which the store's credentialsSecret names`,
    );
  };
  return Object.fromEntries(named.map(({ name, key }) => [name, read(key)]));
}

/**
 * The certificates of the store's private CA, if the file has them. If not, this machine may trust that CA by itself.
 */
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

/** The entries of all Secrets in a manifest. */
export function parseSavedKeys(manifest: string, bytes: Uint8Array): Keys {
  const objects = objectsIn(manifest, bytes);
  const secrets = objects.filter((object) => object['kind'] === 'Secret');
  if (secrets.length === 0)
    throw invalidManifest(manifest)(`has no Secret, but ${formatKinds(objects)}: name the Secret with the keys`);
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
