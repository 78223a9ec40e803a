/**
 * The spec of a RaftSnapshotStore as it reaches the process that opens the store: in an environment variable, or in a
 * user's file.
 */
import * as Type from 'typebox';
import { faultIn } from '../../api/check-schema.ts';
import { type PlaceKind, placeOf, places, storeSpec } from '../../api/store.ts';
import { isObject } from '../../base/is-object.ts';
import { StoreError, type StoreSpec } from './store.ts';

/** Where pods find the keys of encrypted archives. */
export const KEYS_FOLDER = '/store-keys';

/**
 * The part of a spec that is needed to open a store. Credentials are passed separately. `podTemplate`,
 * `inheritedMetadata` and `earlierArchives` concern only Kubernetes. `archives` limits only the pods of a namespace,
 * through `namespace`: a user who has the manifest has the keys as well.
 */
export function plainSpec({
  archives: _,
  earlierArchives: _earlier,
  podTemplate: _pods,
  inheritedMetadata: _inherited,
  ...spec
}: StoreSpec): StoreSpec {
  // `parseStoreSpec` passes values that were not checked yet, so a place may not be an object.
  const plain: Record<string, unknown> = { ...spec };
  for (const kind of Object.keys(places)) {
    const place = plain[kind];
    if (typeof place === 'object' && place !== null && 'credentialsSecret' in place) {
      const { credentialsSecret: _secret, ...rest } = place;
      plain[kind] = rest;
    }
  }
  return plain as StoreSpec;
}

const namespaceName = Type.String({ description: 'Only archives of this namespace are read.', minLength: 1 });

/** The API server has checked a spec as a resource; from outside it may be anything. */
export function parseStoreSpec(value: unknown): StoreSpec {
  if (!isObject(value)) throw invalidSpecError('spec must be an object');
  const { namespace, ...spec } = plainSpec(value);
  const fault =
    faultIn(storeSpec, spec, 'spec') ??
    (namespace === undefined ? undefined : faultIn(namespaceName, namespace, 'spec.namespace'));
  if (fault !== undefined) throw invalidSpecError(fault);
  const known = Object.keys(places) as PlaceKind[];
  if (known.filter((place) => spec[place] !== undefined).length !== 1)
    throw invalidSpecError(`spec must have exactly one of ${known.join(', ')}`);
  const kind = placeOf(spec);
  const { endpoint } = spec[kind] as { readonly endpoint?: string };
  if (endpoint !== undefined && !/^https?:$/.test(URL.parse(endpoint)?.protocol ?? ''))
    throw invalidSpecError(
      `spec.${kind}.endpoint must be a URL that begins with https:// or http://, not "${endpoint}"`,
    );
  return { ...spec, namespace };
}

function invalidSpecError(message: string): StoreError {
  return new StoreError('STORE_SPEC_INVALID', message);
}
