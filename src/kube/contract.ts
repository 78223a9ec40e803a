import type { Agent } from 'node:http';
import type { KubeObject, Live, ObjectRef, ResourceType } from './objects.ts';

/** What one request needs besides its own headers and body. */
export interface Credentials {
  readonly headers: Readonly<Record<string, string>>;
  readonly tls: {
    readonly ca?: string | Buffer;
    readonly cert?: string | Buffer;
    readonly key?: string | Buffer;
    readonly servername?: string;
    readonly rejectUnauthorized?: boolean;
  };
  /** Set if the connection leads through a proxy. Takes the place of the client's own agent. */
  readonly agent?: Agent;
}

/** The address of the API server, and access to it. */
export interface KubeConnection {
  readonly server: URL;
  /** The namespace of the kubeconfig's context, or of the pod that this process runs in; `default` otherwise. */
  readonly namespace: string;
  /** Asked before every request, because tokens and certificates are rotated while the process runs. */
  credentials(): Promise<Credentials>;
  /** To be called when the server has refused the credentials (401): they are read or fetched again the next time. */
  forget(): void;
}

export interface ConnectOptions {
  /** A kubeconfig file; `$KUBECONFIG`, `~/.kube/config` or the pod's own service account when absent. */
  readonly kubeconfig?: string;
  readonly context?: string;
  readonly env?: Readonly<Record<string, string | undefined>>;
  /** Where the pod's service account is mounted (a folder; for tests). */
  readonly serviceAccount?: string;
}

/** What a list or a watch covers. All are filtered by the server. */
export interface ListSelection {
  /** One namespace; every namespace when absent. */
  readonly namespace?: string;
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
}

export interface KubeCallOptions {
  readonly signal?: AbortSignal;
  /** Limit for the whole request in milliseconds. Default: 30 000. */
  readonly timeoutMs?: number;
}

export interface ListOptions extends ListSelection, KubeCallOptions {
  readonly limit?: number;
  readonly continue?: string;
  readonly resourceVersion?: string;
  readonly resourceVersionMatch?: 'Exact' | 'NotOlderThan';
}

export interface ListPage<T extends KubeObject> {
  readonly items: readonly Live<T>[];
  readonly resourceVersion: string;
  /** Token of the next page, if there is one. */
  readonly continue?: string;
}

export type WatchEvent<T extends KubeObject> =
  | { readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'; readonly object: Live<T> }
  | { readonly type: 'BOOKMARK'; readonly resourceVersion: string };

export interface WatchOptions extends ListSelection {
  readonly resourceVersion: string;
  /** The server ends the watch after this long. */
  readonly timeoutSeconds?: number;
  readonly signal?: AbortSignal;
}

/** One operation of RFC 6902. `test` makes a patch conditional: 422 `Invalid` when it does not hold. */
export type JsonPatch = readonly (
  | { readonly op: 'add' | 'replace' | 'test'; readonly path: string; readonly value: unknown }
  | { readonly op: 'remove'; readonly path: string }
)[];

export interface PatchOptions extends KubeCallOptions {
  readonly subresource?: 'status' | 'scale' | (string & {});
}

interface DryRunOptions extends KubeCallOptions {
  /** Validates and answers without storing. */
  readonly dryRun?: boolean;
}

export interface CreateOptions extends DryRunOptions {
  /** Of the existing object that has the new one's name. */
  readonly subresource?: 'eviction';
}

export interface ApplyOptions extends DryRunOptions {
  /** Default: `raftsman`. Two owners inside the operator need two names. */
  readonly fieldManager?: string;
}

export interface DeleteOptions extends KubeCallOptions {
  /** Default: `Background`. */
  readonly propagationPolicy?: 'Foreground' | 'Background' | 'Orphan';
  readonly gracePeriodSeconds?: number;
  /** Only this very object: 409 `Conflict` when another has taken the name. */
  readonly preconditions?: { readonly uid?: string; readonly resourceVersion?: string };
}

/** Asked before a request that writes, with the namespace that it writes to, if any. */
export type Guard = (namespace: string | undefined) => void | Promise<void>;

/** Raw JSON over one authenticated, kept-alive connection pool. Failures are ApiError or TransportError. */
export interface KubeClient {
  /** Rejects with 404 `NotFound` when there is none. */
  get<T extends KubeObject>(type: ResourceType<T>, ref: ObjectRef, options?: KubeCallOptions): Promise<Live<T>>;
  /** Like `get`, but `undefined` when there is none. */
  find<T extends KubeObject>(
    type: ResourceType<T>,
    ref: ObjectRef,
    options?: KubeCallOptions,
  ): Promise<Live<T> | undefined>;
  /** One page. */
  list<T extends KubeObject>(type: ResourceType<T>, options?: ListOptions): Promise<ListPage<T>>;
  /** Every object, page after page of 500, as one consistent list (begins again when the server forgets it midway). */
  listAll<T extends KubeObject>(type: ResourceType<T>, options?: ListSelection & KubeCallOptions): Promise<ListPage<T>>;
  create<T extends KubeObject>(type: ResourceType<T>, object: T, options?: CreateOptions): Promise<Live<T>>;
  /**
   * PUT. With `metadata.resourceVersion` the server refuses it (409 `Conflict`) if another client has written since.
   */
  replace<T extends KubeObject>(type: ResourceType<T>, object: T, options?: PatchOptions): Promise<Live<T>>;
  /** Server-side apply of exactly the fields in `object`, taking conflicting ones over (force). */
  apply<T extends KubeObject>(type: ResourceType<T>, object: T, options?: ApplyOptions): Promise<Live<T>>;
  /** An array is a JSON patch, an object a JSON merge patch. */
  patch<T extends KubeObject>(
    type: ResourceType<T>,
    ref: ObjectRef,
    patch: JsonPatch | Readonly<Record<string, unknown>>,
    options?: PatchOptions,
  ): Promise<Live<T>>;
  /** False when there was nothing to delete. */
  delete(type: ResourceType, ref: ObjectRef, options?: DeleteOptions): Promise<boolean>;
  /** Ends when the server ends it; throws ApiError (410 Gone as status or event) or TransportError. */
  watch<T extends KubeObject>(type: ResourceType<T>, options: WatchOptions): AsyncIterable<WatchEvent<T>>;
  /** The namespace of the kubeconfig's context, or of the pod that this process runs in; `default` otherwise. */
  readonly namespace: string;
  /** How many requests were sent so far, watches included. Lets a test prove that an idle operator sends none. */
  readonly requests: number;
  /** Milliseconds by which the clock here was ahead of the API server's at its last answer; 0 before the first one. */
  readonly aheadMs: number;
  /**
   * The same client (and connections), but every request that writes first asks `guard`, and then the guards that this
   * client has already. A throw keeps the request from being sent.
   */
  fenced(guard: Guard): KubeClient;
  close(): void;
}

/** The field manager of everything that Raftsman applies. */
export const FIELD_MANAGER = 'raftsman';

export interface EventInput {
  /** What a machine matches, CamelCase: `SnapshotSucceeded`. */
  readonly reason: string;
  /** What was done or tried, CamelCase: `TakeSnapshot`. */
  readonly action: string;
  /** For a person: what happened and what to do. Cut at 1 KiB. */
  readonly note: string;
  readonly type?: 'Normal' | 'Warning';
  /** A second object that takes part. */
  readonly related?: Live;
}

/** Records events (events.k8s.io/v1). Never throws and never waits: a lost event must not stop a reconcile. */
export interface EventRecorder {
  record(regarding: Live, event: EventInput): void;
  /** Resolves when everything recorded so far is written or given up. */
  flush(): Promise<void>;
}
