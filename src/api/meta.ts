/** What all of Raftsman's resources share, and the name of their API group. */

export const group = 'raftsman.dev';
export const servedVersion = 'v1alpha1';
export const apiVersion = `${group}/${servedVersion}` as const;

export interface OwnerReference {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  readonly uid: string;
  readonly controller?: boolean;
  readonly blockOwnerDeletion?: boolean;
}

/** The part of Kubernetes' object metadata that Raftsman reads or writes. Times are RFC 3339 in UTC. */
export interface ObjectMeta {
  readonly name: string;
  readonly namespace?: string;
  readonly uid?: string;
  readonly resourceVersion?: string;
  /** Grows by one with every change of `spec`; conditions name the one they observed. */
  readonly generation?: number;
  readonly creationTimestamp?: string;
  readonly deletionTimestamp?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly finalizers?: readonly string[];
  readonly ownerReferences?: readonly OwnerReference[];
  /**
   * Why this operator does not know the whole spec (unknown-fields.ts). Nothing is deleted because of such a spec.
   * Filled in when it is read, and never sent.
   */
  readonly unknownFields?: string;
}

/** An object as the API server serves it: defaults are filled in; `status` is missing until a controller writes it. */
export interface Resource<Kind extends string, Spec, Status> {
  readonly apiVersion: typeof apiVersion;
  readonly kind: Kind;
  readonly metadata: ObjectMeta;
  readonly spec: Spec;
  readonly status?: Status;
}
