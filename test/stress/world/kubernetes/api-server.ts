/**
 * The objects of an API server: versions, finalizers, graceful deletion, owners and server-side apply. No two objects
 * of a kind have the same name, not even in different namespaces.
 */

import type { DeleteOptions, JsonPatch } from '../../../../src/kube/contract.ts';
import { ApiError } from '../../../../src/kube/errors.ts';
import { apiVersionOf, type KubeObject, type Live, type ResourceType } from '../../../../src/kube/objects.ts';
import { type Ground, idOf } from '../ground.ts';
import { fillDefaults, fillStatus, findFaultInStatus } from './custom-resources.ts';
import { applyJsonPatch, copyOf, droppedFields, type Fields, fieldsV1Of, isEqual, merge } from './patches.ts';

export const namespace = 'default';

type Stored = Live & { readonly spec?: Fields; readonly status?: unknown };
type Kind = Pick<ResourceType, 'kind'>;

export interface Change<T extends KubeObject = KubeObject> {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED';
  readonly object: Live<T>;
  readonly before: Live<T> | undefined;
}

export const refusal = (status: number, reason: string): ApiError =>
  new ApiError('request', status, { kind: 'Status', reason, message: reason });

/** How long the garbage collector takes to notice that an owner is gone. */
const COLLECT_MS = 500;

export class ApiServer {
  /** Every change so far. The resource version of a change is its place here, counted from 1. */
  readonly changes: Change[] = [];
  readonly listeners = new Set<(change: Change) => void>();
  readonly #objects = new Map<string, Map<string, Stored>>();
  /** What each manager has last applied to each object. */
  readonly #applied = new Map<string, Fields>();
  readonly #ground: Ground;

  constructor(ground: Ground) {
    this.#ground = ground;
  }

  find<T extends KubeObject>(type: ResourceType<T>, name: string): Live<T> | undefined {
    return this.#of(type).get(name) as Live<T> | undefined;
  }

  get<T extends KubeObject>(type: ResourceType<T>, name: string): Live<T> {
    const found = this.find(type, name);
    if (!found) throw refusal(404, 'NotFound');
    return found;
  }

  all<T extends KubeObject>(type: ResourceType<T>): Live<T>[] {
    return [...this.#of(type).values()] as Live<T>[];
  }

  /** Calls `listener` at once with each change of this kind. */
  on<T extends KubeObject>({ kind }: ResourceType<T>, listener: (change: Change<T>) => void): void {
    this.listeners.add((change) => change.object.kind === kind && listener(change as Change<T>));
  }

  create<T extends KubeObject>(type: ResourceType<T>, given: T | (Pick<KubeObject, 'metadata'> & Fields)): Live<T> {
    const { status: _, ...object } = copyOf(given as unknown as Stored);
    if (this.find(type, object.metadata.name)) throw refusal(409, 'AlreadyExists');
    const metadata = {
      ...object.metadata,
      ...(type.namespaced && { namespace: object.metadata.namespace ?? namespace }),
      uid: idOf(`${this.changes.length}`).repeat(4),
      generation: 1,
      creationTimestamp: this.#ground.time.stamp(),
    };
    const made = { ...object, apiVersion: apiVersionOf(type), kind: type.kind, metadata };
    return this.#store(undefined, fillDefaults(made)) as Live<T>;
  }

  /** An array is a JSON patch, an object a merge patch. */
  patch<T extends KubeObject>(type: ResourceType<T>, name: string, patch: object, subresource?: string): Live<T> {
    const [there, sent] = [this.get(type, name), copyOf(patch)];
    const patched = Array.isArray(sent) ? applyJsonPatch(there, sent as JsonPatch) : merge(there, sent);
    if (!patched || (patched as unknown as Stored).metadata.uid !== there.metadata.uid) throw refusal(422, 'Invalid');
    return this.#update(there, patched as unknown as Stored, subresource) as Live<T>;
  }

  replace<T extends KubeObject>(type: ResourceType<T>, object: T, subresource?: string): Live<T> {
    return this.#update(this.get(type, object.metadata.name), copyOf(object) as Live<T>, subresource) as Live<T>;
  }

  /** For the controllers of Kubernetes. Does nothing if the object is gone. */
  setStatus(type: ResourceType, { metadata }: Live, status: object): void {
    const there = this.find(type, metadata.name);
    if (there?.metadata.uid === metadata.uid) this.#store(there, { ...there, status: copyOf(status) });
  }

  apply<T extends KubeObject>(type: ResourceType<T>, given: T, manager: string): Live<T> {
    const object = copyOf(given);
    const { apiVersion: _version, kind: _kind, metadata, ...body } = object;
    const { name, namespace: _namespace, uid, resourceVersion: _resourceVersion, ...owned } = metadata;
    const applied = { metadata: owned, ...body };
    const there = this.find(type, name);
    if (uid !== undefined && uid !== there?.metadata.uid)
      throw there ? refusal(422, 'Invalid') : refusal(409, 'Conflict');
    const managedFields = [
      ...(there?.metadata.managedFields ?? []).filter((entry) => entry.manager !== manager),
      { manager, operation: 'Apply', fieldsV1: fieldsV1Of(applied) },
    ];
    const wanted = { ...object, metadata: { ...metadata, managedFields } };
    const before = this.#applied.get(`${there?.metadata.uid} ${manager}`) ?? {};
    const kept = there && merge(there, droppedFields(before, applied, there as unknown as Fields));
    const stored = kept ? this.#update(there, merge(kept, wanted) as unknown as Stored) : this.create(type, wanted);
    this.#applied.set(`${stored.metadata.uid} ${manager}`, applied);
    return stored as Live<T>;
  }

  /** False if there was nothing to delete. */
  delete(type: Kind, name: string, options: DeleteOptions = {}): boolean {
    const there = this.#of(type).get(name);
    if (!there) return false;
    const { metadata, spec, kind } = there;
    expectSame(metadata, options.preconditions ?? {});
    if (options.propagationPolicy === 'Foreground') throw this.#ground.story.lack('deletion in the foreground');
    if (options.propagationPolicy === 'Orphan') for (const owned of this.#ownedBy(there)) this.#orphan(owned);
    const asked = options.gracePeriodSeconds ?? (spec?.['terminationGracePeriodSeconds'] as number | undefined) ?? 30;
    // Only a kubelet can confirm that a pod has ended, and only while the pod runs.
    const phase = (there.status as Fields | undefined)?.['phase'];
    const runs = kind === 'Pod' && spec?.['nodeName'] !== undefined && phase !== 'Succeeded' && phase !== 'Failed';
    const grace = runs ? Math.min(asked, metadata.deletionGracePeriodSeconds ?? asked) : 0;
    const deleted = {
      ...metadata,
      generation: metadata.generation! + (metadata.deletionTimestamp === undefined ? 1 : 0),
      deletionTimestamp: metadata.deletionTimestamp ?? this.#ground.time.stamp(grace * 1000),
      deletionGracePeriodSeconds: grace,
    };
    this.#store(there, { ...there, metadata: deleted });
    return true;
  }

  /** The object is gone at once, whatever its finalizers. */
  lose(object: Live): void {
    const { deletionTimestamp = this.#ground.time.stamp() } = object.metadata;
    const there = this.#of(object).get(object.metadata.name)!;
    const metadata = { ...there.metadata, deletionTimestamp, finalizers: [], deletionGracePeriodSeconds: 0 };
    this.#store(there, { ...there, metadata });
  }

  #of({ kind }: Kind): Map<string, Stored> {
    if (!this.#objects.has(kind)) this.#objects.set(kind, new Map());
    return this.#objects.get(kind)!;
  }

  #update(there: Stored, wanted: Stored, subresource?: string): Stored {
    expectSame(there.metadata, wanted.metadata);
    if (subresource === 'status') return this.#updateStatus(there, fillStatus(there.kind, wanted.status));
    if (subresource !== undefined) throw this.#ground.story.lack(`the subresource ${subresource}`);
    const isChanged = (field: string) => !isEqual(there.spec?.[field], wanted.spec?.[field]);
    if (there.kind === 'StatefulSet' && ['selector', 'volumeClaimTemplates'].some(isChanged))
      throw refusal(422, 'Invalid');
    const { uid, creationTimestamp, resourceVersion, generation = 1, deletionTimestamp } = there.metadata;
    const { finalizers = [] } = wanted.metadata;
    if (deletionTimestamp && finalizers.some((one) => !there.metadata.finalizers?.includes(one)))
      throw refusal(422, 'Invalid');
    const next = fillDefaults(wanted);
    const grown = generation + (isEqual(there.spec, next.spec) ? 0 : 1);
    const metadata = { ...wanted.metadata, uid, creationTimestamp, resourceVersion, generation: grown };
    return this.#store(there, { ...next, metadata, status: there.status });
  }

  #updateStatus(there: Stored, status: unknown): Stored {
    const fault = findFaultInStatus(there.kind, status);
    if (fault === undefined) return this.#store(there, { ...there, status });
    this.#ground.story.fail('status-refused', there.kind, fault);
    throw refusal(422, 'Invalid');
  }

  #store(before: Stored | undefined, after: Stored): Stored {
    if (before && isEqual(before, after)) return before;
    const { name, deletionTimestamp, finalizers = [], deletionGracePeriodSeconds } = after.metadata;
    const isGone = deletionTimestamp !== undefined && finalizers.length === 0 && !deletionGracePeriodSeconds;
    const object = { ...after, metadata: { ...after.metadata, resourceVersion: `${this.changes.length + 1}` } };
    if (isGone) this.#of(object).delete(name);
    else this.#of(object).set(name, object);
    const change: Change = { type: isGone ? 'DELETED' : before ? 'MODIFIED' : 'ADDED', object, before };
    this.changes.push(change);
    if (isGone || (!before && object.metadata.ownerReferences)) this.#ground.time.after(COLLECT_MS, this.#collect);
    for (const listener of this.listeners) listener(change);
    return object;
  }

  #everything(): Stored[] {
    return [...this.#objects.values()].flatMap((ofKind) => [...ofKind.values()]);
  }

  #ownedBy({ metadata: { uid } }: Stored): Stored[] {
    return this.#everything().filter(({ metadata }) => metadata.ownerReferences?.some((owner) => owner.uid === uid));
  }

  #orphan(object: Stored): void {
    const { ownerReferences: _, ...metadata } = object.metadata;
    this.#store(object, { ...object, metadata });
  }

  readonly #collect = (): void => {
    for (const object of this.#everything()) {
      const { name, ownerReferences: owners = [], deletionTimestamp } = object.metadata;
      const isOwned = owners.some((owner) => this.#of(owner).get(owner.name)?.metadata.uid === owner.uid);
      if (owners.length > 0 && !isOwned && deletionTimestamp === undefined) this.delete(object, name);
    }
  };
}

type Identity = { readonly uid?: string; readonly resourceVersion?: string };

function expectSame(there: Identity, { uid = there.uid, resourceVersion = there.resourceVersion }: Identity): void {
  if (uid !== there.uid || resourceVersion !== there.resourceVersion) throw refusal(409, 'Conflict');
}
