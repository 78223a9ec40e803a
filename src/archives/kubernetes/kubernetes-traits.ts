/** Tells which Kubernetes some data are of, and whether it was ever put to use. Keys are bytes as latin1. */
import { hash } from 'node:crypto';
import * as Type from 'typebox';
import { Check } from 'typebox/schema';
import {
  COMPACTION_KEY,
  findEtcdPrefixes,
  formatLandmark,
  isBelowPrefix,
  isLandmarkKey,
  usualPrefixes,
} from './object-keys.ts';
import { decodeObject } from './stored-object.ts';

export const traitsSchema = Type.Object({
  /** From `identifyKubernetes`. Absent until kube-apiserver has made `kube-system`. */
  id: Type.Optional(Type.String()),
  hasDeployments: Type.Boolean(),
});
export type KubernetesTraits = Type.Static<typeof traitsSchema>;

const notesSchema = Type.Object({ kubernetes: traitsSchema });

/** What a follower has found when it began a folder. `notes`: of any object in that folder. */
export const readNotedTraits = (notes: unknown): KubernetesTraits | undefined =>
  Check(notesSchema, notes) ? notes.kubernetes : undefined;

const MAX_ID_LENGTH = 64;

/**
 * `value`: of the namespace `kube-system`, whose uid is random and stays through every restore. If the value is
 * encrypted, its hash serves until the namespace is written again. Undefined for any other value.
 */
export function identifyKubernetes(value: Buffer): string | undefined {
  const stored = decodeObject(value);
  if (stored.kind === 'encrypted') return hash('sha256', value);
  return (stored.kind === 'object' && stored.object.metadata.uid?.slice(0, MAX_ID_LENGTH)) || undefined;
}

/** Collects the traits from changes. If several have `kube-system`, the last one counts. */
export class TraitCollector {
  /** By the key of their namespace. */
  readonly #ids = new Map<string, string | undefined>();
  #hasDeployments = false;
  #hasOtherKeys = false;

  note(key: string, isDeletion: boolean, readValue: () => Buffer): void {
    // Any prefix counts: to take another key for a Deployment only leaves the choice to the user.
    this.#hasDeployments ||= key.includes('/deployments/');
    this.#hasOtherKeys ||= key !== COMPACTION_KEY && !usualPrefixes.some((prefix) => isBelowPrefix(prefix, key));
    if (!isDeletion && isLandmarkKey(key)) this.#ids.set(key, identifyKubernetes(readValue()));
  }

  /**
   * Undefined if the keys are of another program. An API server that outlives its data writes for a while without
   * `kube-system`.
   */
  get traits(): KubernetesTraits | undefined {
    const found = findEtcdPrefixes(this.#ids.keys());
    const prefix =
      usualPrefixes.find((prefix) => found.includes(prefix)) ?? (found.length === 1 ? found[0] : undefined);
    const id = prefix && this.#ids.get(formatLandmark(prefix));
    return id === undefined && this.#hasOtherKeys ? undefined : { id, hasDeployments: this.#hasDeployments };
  }
}
