import type { Registry } from '@prometheus-io/client';
import type { Clock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import type { ListSelection } from '../../kube/contract.ts';
import type { ElectionOptions } from '../../kube/leader-election.ts';
import type { Key, KubeObject, Live, ResourceType } from '../../kube/objects.ts';

/** A read-only view of a cached kind. Objects are shared: never change one. */
export interface Store<T extends KubeObject> {
  get(key: Key): Live<T> | undefined;
  list(): readonly Live<T>[];
  keys(): readonly Key[];
  /** The objects whose index function returned `value`. Throws when the cache has no index of that name. */
  byIndex(index: string, value: string): readonly Live<T>[];
  readonly size: number;
}

export type IndexFunctions<T extends KubeObject> = Readonly<Record<string, (object: Live<T>) => readonly string[]>>;

export interface CacheOptions<T extends KubeObject> extends ListSelection {
  /** One namespace, or several separated by commas; every namespace when absent. */
  readonly namespace?: string;
  readonly indexes?: IndexFunctions<T>;
  /** Drops fields that no controller reads, to save memory. Must keep metadata's name, namespace, uid, version. */
  readonly transform?: (object: Live<T>) => Live<T>;
}

/** A store that a reflector keeps equal to the API server, and that reports every change. */
export interface Cache<T extends KubeObject> extends Store<T> {
  readonly type: ResourceType<T>;
  /** The form in which this cache holds an object of the API server. */
  toCached(object: Live<T>): Live<T>;
  /** True from the first complete list on. */
  readonly synced: boolean;
  /** Keeps less of an object until it changes: `to` returns it without some of its fields. Calls no subscriber. */
  shrink(key: Key, to: (object: Live<T>) => Live<T>): void;
  /**
   * Called on every change: `before` is absent for a new object, `after` for a deleted one. Returns a function that
   * ends the subscription.
   * `isWitnessed`: a watch has reported the deletion. Otherwise the object is only missing from a list, as after a
   * restore of Kubernetes.
   */
  subscribe(
    listener: (before: Live<T> | undefined, after: Live<T> | undefined, isWitnessed?: true) => void,
  ): () => void;
}

/** What a reconcile returns: `{}` when all is done until something changes. */
export interface ReconcileResult {
  /** Look again after this many milliseconds even if nothing changes. */
  readonly requeueAfterMs?: number;
}

export interface ReconcileContext {
  readonly log: Log;
  readonly clock: Clock;
  /** Wall time at the start of this reconcile: hand it to `plan`. */
  readonly now: number;
  /** Aborted when the process stops or leadership is lost. */
  readonly signal: AbortSignal;
}

/** One kind whose changes wake the controller. Caches with the same kind and selection are shared. */
export interface Watch<T extends KubeObject = KubeObject> {
  readonly kind: ResourceType<T>;
  readonly selector?: ListSelection;
  /** The reconcile keys that a change of `object` concerns. Both the old and the new object are asked. */
  keys(object: Live<NoInfer<T>>): readonly Key[];
  /** False leaves a change unnoticed, e.g. one of the status only. Every change counts when absent. */
  changed?(before: Live<NoInfer<T>>, after: Live<NoInfer<T>>): boolean;
  /** How long its changes wait, in milliseconds, so that one reconcile serves many. Default: not at all. */
  readonly waitMs?: number;
}

/** Infers from `kind` what objects the functions of a watch are given. */
export function watch<T extends KubeObject>(definition: Watch<T>): Watch {
  return definition;
}

export interface ControllerDefinition<T extends KubeObject = KubeObject> {
  /** Lower-case word for logs and metrics, such as `cluster`. */
  readonly name: string;
  /** The kind that is reconciled; its own changes wake it under its own key. */
  readonly kind: ResourceType<T>;
  /** Narrows `kind`. */
  readonly selector?: ListSelection;
  readonly watches?: readonly Watch[];
  /** Like a watch's `changed`, for the kind itself. */
  changed?(before: Live<T>, after: Live<T>): boolean;
  /** Keys reconciled side by side (never one key twice at a time). Default: 4. */
  readonly workers?: number;
  /** How long a key rests after a reconcile before changes cause the next one, in milliseconds. Default: 100. */
  readonly restMs?: number;
  /** Its requeues are times of a schedule. They also come when the clock was set, or the machine has slept. */
  readonly followsWallClock?: boolean;
  /**
   * Makes the world as the object says. The key's object may be gone. An error is counted, logged and tried again with
   * exponential delay, from 5 ms to 1000 s; an ApiError's `retryAfterMs` is honoured.
   */
  reconcile(key: Key, context: ReconcileContext): Promise<ReconcileResult>;
}

/** A part of the process that runs beside the controllers; stops when `signal` aborts. */
export type Runnable = (signal: AbortSignal) => Promise<void>;

export type LeaderOptions = Pick<
  ElectionOptions,
  'namespace' | 'name' | 'identity' | 'labels' | 'leaseDurationMs' | 'renewDeadlineMs' | 'retryPeriodMs'
>;

export interface Manager {
  /** The cache of a kind: created at the first call, started with the manager, and shared by kind and selection. */
  cache<T extends KubeObject>(type: ResourceType<T>, options?: CacheOptions<T>): Cache<T>;
  add<T extends KubeObject>(controller: ControllerDefinition<T>): void;
  /** Runs while this process leads (or always, without election). */
  run(name: string, runnable: Runnable): void;
  /** Asks a controller to look at a key again, e.g. when something outside Kubernetes changed. */
  enqueue(controller: string, key: Key, afterMs?: number): void;
  /**
   * Starts health and metrics, caches, election, and once leading the controllers. Resolves once `signal` has aborted
   * and all work has ended; rejects with `LEADERSHIP_LOST` if the Lease was lost (the process must then exit).
   */
  start(signal: AbortSignal): Promise<void>;
  readonly metrics: Registry;
  /** Whether this process leads now, with its caches filled. */
  readonly leading: boolean;
}
