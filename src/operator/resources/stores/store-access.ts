/**
 * How a pod gets access to a RaftSnapshotStore: its description and credentials as environment variables, a volume and
 * the certificates of a private CA as mounts.
 */

import { type AccessMode, byPlace, type RaftSnapshotStore, type RaftSnapshotStoreSpec } from '../../../api/store.ts';
import { readingsOf } from '../../../archives/stores/archive-key.ts';
import {
  AUTHORITIES_FOLDER,
  type AuthoritiesSource,
  authoritiesFile,
  findAuthoritiesSource,
} from '../../../archives/stores/authorities.ts';
import { secretOf } from '../../../archives/stores/store-secret.ts';
import { KEYS_FOLDER, plainSpec } from '../../../archives/stores/store-spec.ts';
import { EXPANDED_DOLLAR } from '../../../engines/member-containers.ts';
import type { PersistentVolumeClaim } from '../../../kube/kinds.ts';
import type { EnvVar, SecretKeySelector, Volume, VolumeMount } from '../../../kube/shapes.ts';

/** Where a `volume` store is mounted. */
const STORE_MOUNT = '/store';
const VOLUME = 'store';
const NAMESPACE = 'RAFTSMAN_NAMESPACE';

/** What pods have to know of the place of a store. */
interface Access {
  /** The prefix that the place has before each key of the store. */
  readonly prefix: string | undefined;
  /** The PersistentVolumeClaim that pods mount. */
  readonly claim: string | undefined;
}

export function describeStoreAccess(spec: RaftSnapshotStoreSpec): Access {
  return byPlace(spec, {
    volume: ({ claimName, path }): Access => ({ prefix: path, claim: claimName }),
    s3: ({ prefix }) => ({ prefix, claim: undefined }),
    azure: ({ prefix }) => ({ prefix, claim: undefined }),
    gcs: ({ prefix }) => ({ prefix, claim: undefined }),
  });
}

/** Other modes than these two count as `ReadWriteOnce`, since pods on one node can always share such a claim. */
export const readAccessMode = ({ spec }: PersistentVolumeClaim): AccessMode =>
  (['ReadWriteMany', 'ReadWriteOncePod'] as const).find((mode) => spec.accessModes?.includes(mode)) ?? 'ReadWriteOnce';

/**
 * Why the archive under `key` may not be read through this store; undefined if it may. The pods that read apply the
 * same rule, so that a key is refused even if this function was not called.
 */
export function whyUnreadable(store: RaftSnapshotStore, key: string): string | undefined {
  const { spec, metadata } = store;
  if (spec.archives !== 'OwnNamespace') return undefined;
  const { namespace = '', name } = metadata;
  if (readingsOf(key, describeStoreAccess(spec).prefix, namespace).length > 0) return undefined;
  return `"${key}" was not taken in namespace "${namespace}", and RaftSnapshotStore "${name}" gives no others (spec.archives: OwnNamespace). Set spec.archives of the store to AnyNamespace to read it, or copy it to a key that begins with ${namespace}/`;
}

/**
 * The kubelet would replace `$(NAME)` by a variable, which may hold a Secret that the store's author may not read. With
 * JSON's own escape, the text means the same before and after the kubelet has read it.
 */
const literalJson = (value: object): string => JSON.stringify(value).replaceAll(EXPANDED_DOLLAR, '\\u0024');

/**
 * The environment from which `raftsman job` reads its store. With `optionalSecret`, a pod also starts without the
 * Secret: a member that has its data must not depend on a Secret that only its first start needed.
 */
export function storeEnvironment(spec: RaftSnapshotStoreSpec, optionalSecret = false): EnvVar[] {
  // Settings for new archives are left out for pods that only read: such pods are not replaced when these settings
  // change.
  const { compression, encryption, readOnly, ...place } = plainSpec(spec);
  const passed = optionalSecret
    ? { ...place, encryption: encryption && { secretName: encryption.secretName } }
    : { ...place, compression, encryption, readOnly };
  const environment: EnvVar[] =
    spec.archives === 'OwnNamespace'
      ? [
          { name: NAMESPACE, valueFrom: { fieldRef: { fieldPath: 'metadata.namespace' } } },
          // Kubernetes only inserts variables that are defined before.
          { name: 'RAFTSMAN_STORE', value: `${literalJson(passed).slice(0, -1)},"namespace":"$(${NAMESPACE})"}` },
        ]
      : [{ name: 'RAFTSMAN_STORE', value: literalJson(passed) }];
  const secret = secretOf(spec);
  const optional = optionalSecret || secret?.oneOf !== undefined;
  for (const [name, key] of Object.entries(secret?.variables ?? {})) {
    if (key === undefined) continue;
    const secretKeyRef: SecretKeySelector = { name: secret?.name, key, ...(optional ? { optional } : {}) };
    environment.push({ name, valueFrom: { secretKeyRef } });
  }
  return environment;
}

export function storeMounts(spec: RaftSnapshotStoreSpec, readOnly: boolean): VolumeMount[] {
  if (describeStoreAccess(spec).claim === undefined) return [...trustMounts(spec), ...keysMounts(spec)];
  return [{ name: VOLUME, mountPath: STORE_MOUNT, ...(readOnly ? { readOnly } : {}) }, ...keysMounts(spec)];
}

/**
 * All pods ask for a claim in the same mode: some drivers cannot mount one device as writable and as read-only.
 * With `readOnly`, the kubelet does not change the group of its files.
 */
export function storeVolumes(spec: RaftSnapshotStoreSpec): Volume[] {
  const { readOnly } = spec;
  const { claim } = describeStoreAccess(spec);
  if (claim === undefined) return [...trustVolumes(spec), ...keysVolumes(spec)];
  return [
    { name: VOLUME, persistentVolumeClaim: { claimName: claim, ...(readOnly ? { readOnly } : {}) } },
    ...keysVolumes(spec),
  ];
}

const AUTHORITIES_VOLUME = 'store-ca';

export function trustOf({ s3 }: RaftSnapshotStoreSpec): AuthoritiesSource | undefined {
  return s3?.ca && findAuthoritiesSource(s3.ca);
}

function trustMounts(spec: RaftSnapshotStoreSpec): VolumeMount[] {
  return trustOf(spec) ? [{ name: AUTHORITIES_VOLUME, mountPath: AUTHORITIES_FOLDER, readOnly: true }] : [];
}

/**
 * Optional, so that a member that has its data starts without the certificates. A program that needs them says what is
 * missing, which Kubernetes would only say in an event.
 */
function trustVolumes(spec: RaftSnapshotStoreSpec): Volume[] {
  const source = trustOf(spec);
  if (!source) return [];
  const { kind, name, key } = source;
  const content = { items: [{ key, path: authoritiesFile }], optional: true } satisfies Volume['secret'];
  return [
    kind === 'ConfigMap'
      ? { name: AUTHORITIES_VOLUME, configMap: { name, ...content } }
      : { name: AUTHORITIES_VOLUME, secret: { secretName: name, ...content } },
  ];
}

const KEYS_VOLUME = 'store-keys';

function keysMounts({ encryption }: RaftSnapshotStoreSpec): VolumeMount[] {
  return encryption ? [{ name: KEYS_VOLUME, mountPath: KEYS_FOLDER, readOnly: true }] : [];
}

/** Optional, as the certificates of a private CA: a program that needs a key says what is missing. */
function keysVolumes({ encryption }: RaftSnapshotStoreSpec): Volume[] {
  return encryption ? [{ name: KEYS_VOLUME, secret: { secretName: encryption.secretName, optional: true } }] : [];
}
