/**
 * Simulates the parts of an API server that the operator uses, in memory, and also Kubernetes' controllers for
 * StatefulSets and Jobs. It creates a thousand clusters in a minute or two. A real one with its controllers would use
 * the processors that the operator needs.
 */
import { randomUUID } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { isDeepStrictEqual } from 'node:util';
import { kinds, withDefaults } from '../../src/api/kinds.ts';
import { createClient } from '../../src/kube/client.ts';
import { FIELD_MANAGER, type KubeClient } from '../../src/kube/contract.ts';
import { type KubeObject, type Live, ownedBy } from '../../src/kube/objects.ts';
import { issueLeaf, newAuthority } from '../../src/operator/tls/x509.ts';

type Json = Record<string, unknown>;
type Stored = Live & { readonly spec?: Json; readonly status?: Json };
type Change = 'ADDED' | 'MODIFIED' | 'DELETED';

interface Event {
  readonly type: Change;
  readonly version: number;
  readonly object: Stored;
}

interface Watcher {
  readonly matches: (object: KubeObject) => boolean;
  readonly response: ServerResponse;
}

/** All objects of one kind. */
interface Shelf {
  readonly objects: Map<string, Stored>;
  readonly watchers: Set<Watcher>;
  /** The latest events, for watches that begin after a list. */
  readonly events: Event[];
}

interface Path {
  readonly group: string;
  readonly plural: string;
  readonly namespace?: string | undefined;
  readonly name?: string | undefined;
  readonly part?: string | undefined;
}

export interface StandInApi {
  readonly url: URL;
  readonly client: KubeClient;
  /** The CA of its certificate. */
  readonly ca: string;
  close(): Promise<void>;
}

const MAX_EVENTS = 100_000;
const bookmarkMs = 60_000;

class Refusal extends Error {
  readonly code: number;
  readonly reason: string;
  readonly details: Json | undefined;
  constructor(code: number, reason: string, details?: Json) {
    super(reason);
    this.code = code;
    this.reason = reason;
    this.details = details;
  }
}

/**
 * It names the object, as a real API server does. The operator takes no other 404 as proof that an object is absent
 * (`isAbsent`).
 */
const notFound = (plural: string, { name }: Pick<Path, 'name'>): Refusal =>
  new Refusal(404, 'NotFound', { name, kind: plural });

const keyOf = ({
  namespace = '',
  name,
}: {
  readonly namespace?: string | undefined;
  readonly name?: string | undefined;
}) => `${namespace}/${name}`;

class Shelves {
  readonly #shelves = new Map<string, Shelf>();
  #version = 1_000;

  get version(): number {
    return this.#version;
  }

  of(plural: string): Shelf {
    const known = this.#shelves.get(plural) ?? { objects: new Map(), watchers: new Set(), events: [] };
    this.#shelves.set(plural, known);
    return known;
  }

  /** Sends a bookmark to all watches. */
  bookmark(): void {
    const line = `${JSON.stringify({ type: 'BOOKMARK', object: { metadata: { resourceVersion: `${this.#version}` } } })}\n`;
    for (const { watchers } of this.#shelves.values()) for (const { response } of watchers) response.write(line);
  }

  create(plural: string, given: KubeObject): Stored {
    const { objects } = this.of(plural);
    if (objects.has(keyOf(given.metadata))) throw new Refusal(409, 'AlreadyExists');
    const definition = kinds.find((one) => one.plural === plural);
    const { status: _, ...whole } = (definition ? withDefaults(definition as never, given as never) : given) as Stored;
    const metadata = {
      ...whole.metadata,
      uid: randomUUID(),
      generation: 1,
      creationTimestamp: new Date().toISOString().replace(/\.\d+Z/, 'Z'),
    };
    const made = this.#put(plural, 'ADDED', { ...whole, metadata } as Stored);
    this.#control(plural, made);
    return made;
  }

  /** An object that has not changed keeps its version. */
  change(
    plural: string,
    ref: { readonly namespace?: string | undefined; readonly name?: string | undefined },
    to: (from: Stored) => Stored,
  ): Stored {
    const from = this.of(plural).objects.get(keyOf(ref));
    if (!from) throw notFound(plural, ref);
    const next = to(from);
    if (isDeepStrictEqual(next, from)) return from;
    const generation = (from.metadata.generation ?? 1) + (isDeepStrictEqual(next.spec, from.spec) ? 0 : 1);
    const changed = { ...next, metadata: { ...next.metadata, generation } };
    if (changed.metadata.deletionTimestamp && !changed.metadata.finalizers?.length) return this.#drop(plural, changed);
    return this.#put(plural, 'MODIFIED', changed);
  }

  remove(plural: string, ref: { readonly namespace?: string | undefined; readonly name?: string | undefined }): Stored {
    const there = this.of(plural).objects.get(keyOf(ref));
    if (!there) throw notFound(plural, ref);
    if (!there.metadata.finalizers?.length) return this.#drop(plural, there);
    const deletionTimestamp = there.metadata.deletionTimestamp ?? new Date().toISOString();
    return this.#put(plural, 'MODIFIED', { ...there, metadata: { ...there.metadata, deletionTimestamp } });
  }

  #drop(plural: string, object: Stored): Stored {
    this.of(plural).objects.delete(keyOf(object.metadata));
    return this.#tell(plural, 'DELETED', object);
  }

  #put(plural: string, type: Change, object: Stored): Stored {
    const stored = this.#tell(plural, type, object);
    this.of(plural).objects.set(keyOf(stored.metadata), stored);
    return stored;
  }

  #tell(plural: string, type: Change, given: Stored): Stored {
    const version = ++this.#version;
    const object = { ...given, metadata: { ...given.metadata, resourceVersion: `${version}` } };
    const { events, watchers } = this.of(plural);
    events.push({ type, version, object });
    if (events.length > MAX_EVENTS) events.splice(0, MAX_EVENTS / 2);
    const line = `${JSON.stringify({ type, object })}\n`;
    for (const { matches, response } of watchers) if (matches(object)) response.write(line);
    return object;
  }

  /** Does at once what Kubernetes' own controllers would do. */
  #control(plural: string, object: Stored): void {
    const { namespace, name } = object.metadata;
    const spec = object.spec as {
      readonly replicas?: number;
      readonly selector?: { readonly matchLabels: Json };
      readonly template?: {
        readonly metadata: { readonly labels: Json; readonly annotations?: Json };
        readonly spec: Json;
      };
      readonly volumeClaimTemplates?: readonly { readonly metadata: { readonly name: string }; readonly spec: Json }[];
    };
    const pod = (podName: string, labels: Json = {}): void => {
      const { metadata, spec: podSpec } = spec.template!;
      const owned = { name: podName, namespace, ownerReferences: [ownedBy(object)] };
      const meta = { ...owned, ...metadata, labels: { ...metadata.labels, ...labels } };
      this.create('pods', { apiVersion: 'v1', kind: 'Pod', metadata: meta, spec: podSpec } as unknown as KubeObject);
    };
    if (plural === 'jobs') pod(`${name}-x`, { 'job-name': name });
    if (plural !== 'statefulsets') return;
    for (let ordinal = 0; ordinal < (spec.replicas ?? 1); ordinal++) {
      for (const claim of spec.volumeClaimTemplates ?? []) {
        const metadata = { ...claim.metadata, name: `${claim.metadata.name}-${name}-${ordinal}`, namespace };
        const labelled = { ...metadata, labels: spec.selector?.matchLabels };
        this.create('persistentvolumeclaims', {
          ...claim,
          apiVersion: 'v1',
          kind: 'PersistentVolumeClaim',
          metadata: labelled,
        } as never);
      }
      pod(`${name}-${ordinal}`);
    }
    const replicas = spec.replicas ?? 1;
    const status = {
      replicas,
      readyReplicas: replicas,
      currentReplicas: replicas,
      updatedReplicas: replicas,
      observedGeneration: 1,
    };
    this.change(plural, object.metadata, (from) => ({ ...from, status }));
  }
}

export async function standInApi(): Promise<StandInApi> {
  const shelves = new Shelves();
  const life = { notBefore: Date.now() - 3_600_000, notAfter: Date.now() + 86_400_000 };
  const ca = newAuthority('stand-in', life);
  const { certificate, key } = issueLeaf(ca, { commonName: 'api', hosts: ['127.0.0.1'], usages: ['server'] }, life);
  const server = createServer({ cert: certificate, key, keepAliveTimeout: 600_000 }, (request, response) => {
    answer(shelves, request, response).catch((error: unknown) => {
      const { code = 500, reason = String(error), details } = error as Partial<Refusal>;
      const status = { kind: 'Status', apiVersion: 'v1', status: 'Failure', message: reason, reason, details, code };
      response.writeHead(code, { 'content-type': 'application/json' }).end(JSON.stringify(status));
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const bookmarks = setInterval(() => shelves.bookmark(), bookmarkMs);
  const url = new URL(`https://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const credentials = async () => ({ headers: {}, tls: { ca: ca.certificate } });
  const client = createClient({ server: url, namespace: 'default', credentials, forget: () => {} });
  return {
    url,
    client,
    ca: ca.certificate,
    async close() {
      clearInterval(bookmarks);
      client.close();
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

function pathOf(pathname: string): Path {
  const parts = pathname
    .split('/')
    .filter((part) => part !== '')
    .map(decodeURIComponent);
  const rest = parts[0] === 'api' ? parts.slice(2) : parts.slice(3);
  const ofGroup = parts[0] === 'api' ? '' : parts[1]!;
  // The path of a namespace has the form of an object's path.
  if (rest[0] !== 'namespaces' || rest.length < 3)
    return { group: ofGroup, plural: rest[0]!, name: rest[1], part: rest[2] };
  return { group: ofGroup, namespace: rest[1], plural: rest[2]!, name: rest[3], part: rest[4] };
}

function selectorOf(path: Path, query: URLSearchParams): (object: KubeObject) => boolean {
  const pairs = (text: string | null) =>
    (text ?? '')
      .split(',')
      .filter((one) => one !== '')
      .map((one) => one.split(/==?/));
  const labels = pairs(query.get('labelSelector'));
  const names = pairs(query.get('fieldSelector')).map(([, value]) => value);
  return ({ metadata }) =>
    (path.namespace === undefined || metadata.namespace === path.namespace) &&
    labels.every(([label, value]) => metadata.labels?.[label!] === value) &&
    names.every((name) => metadata.name === name);
}

async function answer(shelves: Shelves, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const url = new URL(request.url!, 'https://stand-in');
  const path = pathOf(url.pathname);
  const { plural } = path;
  const send = (body: unknown, code = 200): void => {
    response
      .writeHead(code, { 'content-type': 'application/json', date: new Date().toUTCString() })
      .end(JSON.stringify(body));
  };
  if (request.method === 'GET') {
    const shelf = shelves.of(plural);
    const matches = selectorOf(path, url.searchParams);
    if (url.searchParams.has('watch')) {
      follow(shelf, { matches, response }, Number(url.searchParams.get('resourceVersion')));
      return;
    }
    if (path.name === undefined) {
      send(listOf(shelves, shelf, matches, url.searchParams));
      return;
    }
    const found = shelf.objects.get(keyOf(path));
    if (!found) throw notFound(plural, path);
    send(found);
    return;
  }
  const chunks: Buffer[] = [];
  for await (const chunk of request as AsyncIterable<Buffer>) chunks.push(chunk);
  const body = JSON.parse(Buffer.concat(chunks).toString('utf8') || '{}') as Stored;
  const isStatus = path.part === 'status';
  switch (request.method) {
    case 'POST':
      // Each reader of the page may see everything.
      send(plural.startsWith('selfsubject') ? { status: { allowed: true } } : shelves.create(plural, body), 201);
      return;
    case 'PUT':
      send(
        shelves.change(plural, path, (from) => {
          const { resourceVersion = from.metadata.resourceVersion } = body.metadata;
          if (resourceVersion !== from.metadata.resourceVersion) throw new Refusal(409, 'Conflict');
          return isStatus
            ? { ...from, status: body.status! }
            : { ...from, ...body, ...(from.status && { status: from.status }) };
        }),
      );
      return;
    case 'PATCH': {
      const isApply = request.headers['content-type'] === 'application/apply-patch+yaml';
      if (isApply && !shelves.of(plural).objects.has(keyOf(path))) shelves.create(plural, applied(body, body));
      else
        shelves.change(plural, path, (from) =>
          isApply
            ? applied({ ...from, ...body, metadata: { ...from.metadata, ...body.metadata } }, body)
            : (merged(from, body) as Stored),
        );
      send(shelves.of(plural).objects.get(keyOf(path)));
      return;
    }
    case 'DELETE':
      send(shelves.remove(plural, path));
      return;
  }
}

/** Replaces whole fields, as if the schema called them atomic. */
function applied(object: Stored, { apiVersion: _, kind: __, metadata, ...rest }: Stored): Stored {
  const atomic = (of: object) => Object.fromEntries(Object.keys(of).map((field) => [`f:${field}`, {}]));
  // These only say which object is meant, so no manager owns them.
  const { name: _name, namespace: _namespace, uid: _uid, resourceVersion: _version, ...owned } = metadata;
  const fieldsV1 = { ...atomic(rest), ...(Object.keys(owned).length > 0 && { 'f:metadata': atomic(owned) }) };
  const managedFields = [{ manager: FIELD_MANAGER, operation: 'Apply', fieldsType: 'FieldsV1', fieldsV1 }];
  return { ...object, metadata: { ...object.metadata, managedFields } } as Stored;
}

/** Applies a merge patch. */
function merged(from: unknown, patch: unknown): unknown {
  if (typeof patch !== 'object' || patch === null || Array.isArray(patch)) return patch;
  const result: Json = typeof from === 'object' && from !== null && !Array.isArray(from) ? { ...from } : {};
  for (const [field, value] of Object.entries(patch)) {
    if (value === null) delete result[field];
    else result[field] = merged(result[field], value);
  }
  return result;
}

function listOf({ version }: Shelves, { objects }: Shelf, matches: Watcher['matches'], query: URLSearchParams): object {
  const all = [...objects.values()].filter(matches);
  const from = Number(query.get('continue') ?? 0);
  const to = from + Number(query.get('limit') ?? all.length);
  const metadata = { resourceVersion: `${version}`, ...(to < all.length && { continue: `${to}` }) };
  return { kind: 'List', apiVersion: 'v1', metadata, items: all.slice(from, to) };
}

function follow(shelf: Shelf, watcher: Watcher, since: number): void {
  const { response, matches } = watcher;
  response.writeHead(200, { 'content-type': 'application/json' });
  response.flushHeaders();
  for (const { type, version, object } of shelf.events)
    if (version > since && matches(object)) response.write(`${JSON.stringify({ type, object })}\n`);
  shelf.watchers.add(watcher);
  response.on('close', () => shelf.watchers.delete(watcher));
}
