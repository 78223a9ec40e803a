/** Whether a RaftSnapshotStore exists and can be used, and if not, why. */

import { findCondition } from '../../../api/conditions.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import { describeUnknownAt } from '../../../api/unknown-fields.ts';
import { secretOf } from '../../../archives/stores/store-secret.ts';
import type { KubeObject, Live, ObjectRef } from '../../../kube/objects.ts';
import { notFound } from '../words/not-found.ts';

export type StoreFound<More = typeof STORE_READ_ONLY> =
  | { readonly store: Live<RaftSnapshotStore>; readonly reason?: undefined }
  | {
      readonly store: Live<RaftSnapshotStore>;
      readonly reason: 'StoreNotReady' | More;
      readonly message: string;
    }
  | { readonly reason: 'StoreNotFound'; readonly message: string };

/**
 * The store that an object names, and why archives cannot be written to it or read from it, if so. The caller adds to
 * the message what happens once that has changed. `others`: existing stores, one of which may be meant.
 */
export function storeFor<Use extends 'write' | 'read'>(
  use: Use,
  store: Live<RaftSnapshotStore> | undefined,
  named: ObjectRef,
  others?: readonly KubeObject[],
): Use extends 'read' ? StoreFound<never> : StoreFound;
export function storeFor(
  use: 'write' | 'read',
  store: Live<RaftSnapshotStore> | undefined,
  named: ObjectRef,
  others?: readonly KubeObject[],
): StoreFound {
  if (!store || store.metadata.deletionTimestamp !== undefined)
    return { reason: 'StoreNotFound', message: notFound('RaftSnapshotStore', named, others) };
  const readOnly = use === 'write' && explainReadOnly(store);
  if (readOnly) return { store, ...readOnly };
  if ((use === 'write' ? isUsable : isReadable)(store)) return { store };
  const message = `RaftSnapshotStore "${store.metadata.name}" is not ready: ${whyNotReady(store)}`;
  return { store, reason: 'StoreNotReady', message };
}

/** The reason of a policy or a snapshot that would write to a read-only store. */
export const STORE_READ_ONLY = 'StoreReadOnly';

/** Undefined unless the store is read-only. */
export function explainReadOnly(store: RaftSnapshotStore | undefined) {
  if (!store?.spec.readOnly) return undefined;
  const message = `RaftSnapshotStore "${store.metadata.name}" has spec.readOnly, so nothing is written or deleted there`;
  return { reason: STORE_READ_ONLY, message } as const;
}

/** The reason of a store that accepts no archive because of unknown fields in its spec. */
export const SPEC_NOT_KNOWN = 'SpecNotKnown';

/** The reason of a store whose check has no result. It is still used: the Jobs that use it find out. */
export const NOT_CHECKED = 'NotChecked';

/**
 * The reason of a store whose trial has failed. It is still used: a bucket's rules may treat the trial and a snapshot
 * differently.
 */
export const TRIAL_FAILED = 'TrialFailed';

/**
 * Why no archive is written to a store that works: the unknown fields of its spec forbid that, or may ask for
 * encryption.
 */
export function whyUnprotected(store: RaftSnapshotStore): string | undefined {
  const { metadata, spec } = store;
  const readOnly = describeUnknownAt(store, 'spec.readOnly');
  if (readOnly !== undefined) return `this store may be read-only, so the operator writes no archive: ${readOnly}`;
  if (metadata.unknownFields === undefined || spec.encryption !== undefined) return undefined;
  return `this operator does not know all fields of the store, and writes no archive that may have to be encrypted: ${metadata.unknownFields}`;
}

/**
 * The store as snapshots, restores and clusters see it. If its conditions are about an earlier spec, they are left out:
 * the new spec may name another Secret, which was not checked yet.
 */
export function asChecked<Store extends RaftSnapshotStore>(store: Store): Store {
  const ready = findCondition(store.status?.conditions, 'Ready');
  if (ready === undefined || ready.observedGeneration === store.metadata.generation) return store;
  // The counted archives stay: they do not say whether the store works.
  const { conditions: _, ...status } = store.status ?? {};
  return { ...store, status };
}

/** Reasons of a store that accepts no archives, but can be read. */
const takesNone = new Set(['Full', 'NotWritable', 'FolderTaken', SPEC_NOT_KNOWN]);

/**
 * Whether archives can be written, as far as is known. If the store could not be checked, the Jobs that use it find
 * out.
 */
export function isUsable(store: RaftSnapshotStore): boolean {
  return !store.spec.readOnly && whyUnprotected(store) === undefined && works(store);
}

/** Whether archives can be read, even if none can be written. */
export function isReadable(store: RaftSnapshotStore): boolean {
  return works(store) || takesNone.has(findCondition(store.status?.conditions, 'Ready')?.reason ?? '');
}

function works({ status }: RaftSnapshotStore): boolean {
  const ready = findCondition(status?.conditions, 'Ready');
  return ready?.status === 'True' || ready?.reason === NOT_CHECKED || ready?.reason === TRIAL_FAILED;
}

/**
 * Since when archives can be written and read. Anything that failed before that is worth a new try at once. Undefined
 * while they cannot.
 */
export function readySince(store: RaftSnapshotStore | undefined): string | undefined {
  const ready = findCondition(store?.status?.conditions, 'Ready');
  return ready?.status === 'True' ? ready.lastTransitionTime : undefined;
}

export function whyNotReady(store: RaftSnapshotStore): string {
  const readyMessage = findCondition(store.status?.conditions, 'Ready')?.message;
  return whyUnprotected(store) ?? readyMessage ?? 'the operator has not checked it yet';
}

/** The Secret with the credentials, if the store's message says to correct it. */
export function findBlamedSecret(store: RaftSnapshotStore): string | undefined {
  const { name } = secretOf(store.spec) ?? {};
  return name && whyNotReady(store).includes(nameSecret(store, name)) ? name : undefined;
}

const nameSecret = ({ metadata }: RaftSnapshotStore, name: string) => `Secret ${metadata.namespace}/${name}`;

/** The code that talks to a store does not know where its credentials come from. */
export function withSecretName(store: RaftSnapshotStore, message: string): string {
  const { name } = secretOf(store.spec) ?? {};
  const unnamed = /the Secret that spec\.\w+\.credentialsSecret names|(?<=check |token in )the Secret\b/;
  return name === undefined ? message : message.replace(unnamed, nameSecret(store, name));
}

/**
 * Whether those who use a store have to react to this change of it. Its counts change with each snapshot, and would
 * wake all of them each time.
 */
export function changesUse(before: RaftSnapshotStore, after: RaftSnapshotStore): boolean {
  const summarize = ({ metadata, status }: RaftSnapshotStore) => {
    const ready = findCondition(status?.conditions, 'Ready');
    return [metadata.deletionTimestamp, metadata.generation, ready?.status, ready?.message, status?.accessMode].join();
  };
  return summarize(before) !== summarize(after);
}

export const SAVED_SECRETS = 'the file that "kubectl raftsman save-secrets" wrote';

/** Whether the Secret with its credentials, or its encryption key, is missing. */
export const lacksSecret = (status: RaftSnapshotStore['status']): boolean =>
  ['SecretNotFound', 'EncryptionKeyNotFound'].includes(findCondition(status?.conditions, 'Ready')?.reason ?? '');

/** Whether the store has no room left. It is checked again when an archive was deleted. */
export function isFull({ status }: RaftSnapshotStore): boolean {
  return findCondition(status?.conditions, 'Ready')?.reason === 'Full';
}
