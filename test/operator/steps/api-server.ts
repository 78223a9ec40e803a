/**
 * An API server in memory with the parts that matter to an operator that may end at any write: versions, uids,
 * finalizers, owners and statuses.
 */
import { createHash } from 'node:crypto';
import { Check } from 'typebox/schema';
import { kinds, withDefaults } from '../../../src/api/kinds.ts';
import { timestamp } from '../../../src/api/timestamp.ts';
import {
  type ApplyOptions,
  type DeleteOptions,
  FIELD_MANAGER,
  type JsonPatch,
  type KubeClient,
  type ListSelection,
  type PatchOptions,
} from '../../../src/kube/contract.ts';
import { ApiError } from '../../../src/kube/errors.ts';
import { type KubeObject, keyOf, type Live, type ObjectRef, type ResourceType } from '../../../src/kube/objects.ts';
import type { ManualClock } from '../../base/manual-clock.ts';

type Json = Record<string, unknown>;
type Listener = (before: Live | undefined, after: Live | undefined) => void;

/** The delay until the garbage collector notices that an owner is gone. */
const COLLECTS_MS = 500;

const asSent = <T>(value: T): T => JSON.parse(JSON.stringify(value)) as T;
const refuse = (what: string, status: number, reason: string, message = reason): never => {
  throw new ApiError(what, status, { kind: 'Status', reason, message });
};

export class ApiServer {
  readonly #objects = new Map<string, Live>();
  readonly #births = new Map<string, number>();
  readonly #listeners = new Set<Listener>();
  readonly #clock: ManualClock;
  #version = 100;

  constructor(clock: ManualClock) {
    this.#clock = clock;
  }

  all(kind: string): readonly Live[] {
    return [...this.#objects.values()].filter((object) => object.kind === kind);
  }

  one<T extends KubeObject>(kind: string, name: string): Live<T> | undefined {
    return this.#objects.get(`${kind} default/${name}`) as Live<T> | undefined;
  }

  subscribe(listener: Listener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  create(manifest: KubeObject): Live {
    const { status: _, ...object } = asSent(manifest) as KubeObject & { status?: unknown };
    const id = this.#idOf(object);
    if (this.#objects.has(id)) refuse(`create ${id}`, 409, 'AlreadyExists');
    const birth = (this.#births.get(id) ?? 0) + 1;
    this.#births.set(id, birth);
    const digest = createHash('sha256').update(`${id} ${birth}`).digest('hex');
    const definition = kinds.find(({ kind }) => kind === object.kind);
    const whole = definition ? withDefaults(definition as never, object) : object;
    const metadata = {
      ...object.metadata,
      uid: digest.slice(0, 32),
      generation: 1,
      creationTimestamp: timestamp(new Date(this.#clock.now())),
    };
    return this.#keep(undefined, { ...(whole as KubeObject), metadata } as Live);
  }

  /** Writes a status, as Kubernetes' own controllers do. */
  tell(object: Live, status: object): Live {
    const there = this.#objects.get(this.#idOf(object));
    if (there?.metadata.uid !== object.metadata.uid) return refuse(`status of ${this.#idOf(object)}`, 404, 'NotFound');
    return this.#keep(there, { ...there, status: asSent(status) } as Live);
  }

  delete(kind: string, { namespace, name }: ObjectRef, { preconditions }: DeleteOptions = {}): boolean {
    const there = this.#objects.get(`${kind} ${keyOf({ namespace, name })}`);
    if (!there) return false;
    const { uid, finalizers = [], deletionTimestamp } = there.metadata;
    if (preconditions?.uid !== undefined && preconditions.uid !== uid) refuse(`delete ${name}`, 409, 'Conflict');
    if (deletionTimestamp !== undefined) return true;
    const metadata = { ...there.metadata, deletionTimestamp: timestamp(new Date(this.#clock.now())) };
    this.#keep(there, finalizers.length > 0 ? { ...there, metadata } : undefined);
    return true;
  }

  /** `write` carries out each write and gets its name. `read` is called before every other request. */
  client(write: <T>(what: string, act: () => T) => T, read: () => void): KubeClient {
    const idOf = (type: ResourceType, ref: ObjectRef) => `${type.kind} ${keyOf(ref)}`;
    const find = async (type: ResourceType, ref: ObjectRef) => {
      read();
      return this.#objects.get(idOf(type, ref));
    };
    const client = {
      find,
      listAll: async (type: ResourceType, { namespace }: ListSelection = {}) => {
        read();
        const items = this.all(type.kind).filter(
          ({ metadata }) => namespace === undefined || metadata.namespace === namespace,
        );
        return { items, resourceVersion: `${this.#version}` };
      },
      create: async (type: ResourceType, object: KubeObject, { dryRun = false }: ApplyOptions = {}) =>
        dryRun ? object : write(`create ${idOf(type, object.metadata)}`, () => this.create(object)),
      replace: async (type: ResourceType, object: Live & { status?: object }, { subresource }: PatchOptions = {}) =>
        write(`${subresource} of ${idOf(type, object.metadata)}`, () => this.#replaceStatus(object)),
      patch: async (type: ResourceType, ref: ObjectRef, patch: JsonPatch | Json) =>
        write(`patch ${idOf(type, ref)}`, () => {
          const there = this.#objects.get(idOf(type, ref)) ?? refuse(idOf(type, ref), 404, 'NotFound');
          const after = Array.isArray(patch) ? edited(there, patch) : this.#merged(there, patch as Json);
          return this.#keep(there, after as Live);
        }),
      apply: async (type: ResourceType, object: KubeObject, { dryRun = false }: ApplyOptions = {}) => {
        if (dryRun) return object;
        return write(`apply ${idOf(type, object.metadata)}`, () => {
          const there = this.#objects.get(idOf(type, object.metadata)) ?? this.create(object);
          const { metadata, ...whole } = this.#merged(there, object as never) as Live;
          return this.#keep(there, { ...whole, metadata: { ...metadata, managedFields: [appliedIn(object)] } } as Live);
        });
      },
      delete: async (type: ResourceType, ref: ObjectRef, options?: DeleteOptions) =>
        write(`delete ${idOf(type, ref)}`, () => this.delete(type.kind, ref, options)),
    };
    return client as unknown as KubeClient;
  }

  #idOf({ kind, metadata }: KubeObject): string {
    return `${kind} ${keyOf({ namespace: metadata.namespace ?? 'default', name: metadata.name })}`;
  }

  #replaceStatus(object: Live & { readonly status?: object }): Live {
    const id = this.#idOf(object);
    const there = this.#objects.get(id) ?? refuse(id, 404, 'NotFound');
    const { uid, resourceVersion } = there.metadata;
    if (resourceVersion !== object.metadata.resourceVersion || uid !== object.metadata.uid) refuse(id, 409, 'Conflict');
    const status = asSent(object.status ?? {});
    const definition = kinds.find(({ kind }) => kind === object.kind);
    if (definition && !Check(definition.status, status)) refuse(id, 422, 'Invalid', JSON.stringify(status));
    return this.#keep(there, { ...there, status } as Live);
  }

  #merged(there: Live, patch: Json): unknown {
    const { resourceVersion } = (patch['metadata'] ?? {}) as { resourceVersion?: string };
    if (resourceVersion !== undefined && resourceVersion !== there.metadata.resourceVersion)
      refuse(this.#idOf(there), 409, 'Conflict');
    return merge(there as unknown as Json, asSent(patch));
  }

  #keep(before: Live | undefined, after: Live | undefined): Live {
    const goes = after?.metadata.deletionTimestamp !== undefined && (after.metadata.finalizers ?? []).length === 0;
    const object = goes ? undefined : after;
    const id = this.#idOf((after ?? before)!);
    if (before && object && JSON.stringify(before) === JSON.stringify(object)) return before;
    const { spec } = (before ?? {}) as { spec?: unknown };
    const isNewSpec =
      before && JSON.stringify(spec) !== JSON.stringify((after as { spec?: unknown } | undefined)?.spec);
    const generation = (before?.metadata.generation ?? 1) + (isNewSpec && after ? 1 : 0);
    const metadata = { ...(after ?? before)!.metadata, generation, resourceVersion: `${++this.#version}` };
    const kept = { ...(after ?? before)!, metadata } as Live;
    if (object) this.#objects.set(id, kept);
    else this.#objects.delete(id);
    for (const listener of this.#listeners) listener(before, object && kept);
    if (!object) this.#clock.after(COLLECTS_MS, () => this.#collect(kept.metadata.uid));
    return kept;
  }

  #collect(owner: string): void {
    for (const { kind, metadata } of [...this.#objects.values()])
      if (metadata.ownerReferences?.some(({ uid }) => uid === owner)) this.delete(kind, metadata);
  }
}

/** The managed fields that show the operator that it has applied these fields before. */
function appliedIn({ apiVersion: _, kind: __, metadata, ...body }: KubeObject): object {
  const { name: _name, namespace: _namespace, uid: _uid, ...told } = metadata;
  return { manager: FIELD_MANAGER, operation: 'Apply', fieldsV1: fieldsOf(asSent({ metadata: told, ...body })) };
}

function fieldsOf(value: unknown): object {
  if (!isRecord(value)) return {};
  return Object.fromEntries(Object.entries(value).map(([name, inner]) => [`f:${name}`, fieldsOf(inner)]));
}

function merge(into: Json, patch: Json): Json {
  const merged: Json = { ...into };
  for (const [name, value] of Object.entries(patch)) {
    const there = merged[name];
    if (value === null) delete merged[name];
    else if (isRecord(value)) merged[name] = merge(isRecord(there) ? there : {}, value);
    else merged[name] = value;
  }
  return merged;
}

function isRecord(value: unknown): value is Json {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Supports paths of up to two names, which is enough for the operator's own patches. */
function edited(object: Live, patch: JsonPatch): unknown {
  const copy = asSent(object) as unknown as Record<string, Json>;
  for (const operation of patch) {
    const [, first = '', second = ''] = operation.path.split('/');
    const parent = copy[first]!;
    if (operation.op === 'remove') delete parent[second];
    else if (operation.op !== 'test') parent[second] = operation.value;
    else if (JSON.stringify(parent[second]) !== JSON.stringify(operation.value)) refuse('patch', 422, 'Invalid');
  }
  return copy;
}
