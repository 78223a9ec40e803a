/**
 * How one process reaches the model's API server. Requests and answers can be lost, and watches are in order but late.
 */
import {
  FIELD_MANAGER,
  type Guard,
  type KubeClient,
  type ListSelection,
  type WatchEvent,
  type WatchOptions,
} from '../../../../src/kube/contract.ts';
import type { Event } from '../../../../src/kube/kinds.ts';
import type { KubeObject, Live, ResourceType } from '../../../../src/kube/objects.ts';
import type { Ground } from '../ground.ts';
import { type Life, MINUTE } from '../time.ts';
import { type ApiServer, type Change, namespace, refusal } from './api-server.ts';

/** How well the way to the API server works. Faults change it. */
export class ApiLink {
  /** The share of requests that are lost, and of answers. */
  lossRate = 0;
  /** How late a watch may tell of a change. */
  lagMs = 20;
  /** The requests that write, for the check that an operator comes to rest. */
  readonly writes: { readonly at: number; readonly what: string }[] = [];
  /** The operator's events, as it first sent them. */
  readonly events: Event[] = [];

  heal(): void {
    this.lossRate = 0;
    this.lagMs = 20;
  }
}

const BOOKMARK_MS = 2 * MINUTE;

/** A request that is under way when the process is killed still arrives. */
export function openClient(ground: Ground, api: ApiServer, link: ApiLink, life: Life, guard?: Guard): KubeClient {
  const { time, chance, story } = ground;
  const isLost = () => link.lossRate > 0 && chance.next() < link.lossRate;
  const call = <T>(act: () => T): Promise<T> =>
    new Promise((resolve, reject) => {
      time.after(ground.between(1, 6), () => {
        try {
          if (isLost()) throw refusal(503, 'ServiceUnavailable');
          const answer = act();
          if (isLost()) throw refusal(504, 'Timeout');
          life.after(1, () => resolve(answer));
        } catch (error) {
          life.after(1, () => reject(error));
        }
      });
    });
  const write = async <T>(what: string, act: () => T): Promise<T> => {
    if (guard) await guard(namespace);
    link.writes.push({ at: time.monotonic(), what });
    return call(act);
  };
  const list = <T extends KubeObject>(type: ResourceType<T>, selection: ListSelection = {}) =>
    call(() => ({
      items: api.all(type).filter((object) => selects(selection, object)),
      resourceVersion: `${api.changes.length}`,
    }));
  /**
   * No controller reads the operator's events, so those of the cluster only go into the story. Those of records repeat
   * their states.
   */
  const tell = async <T extends KubeObject>(event: object): Promise<Live<T>> => {
    const { regarding, reason, note = '' } = event as Event;
    if (regarding) link.events.push(event as Event);
    if (regarding?.kind === 'RaftCluster') story.sayOnce(`    event ${reason}: ${note.slice(0, 160)}`);
    return event as Live<T>;
  };
  return {
    namespace,
    requests: 0,
    aheadMs: 0,
    list,
    listAll: list,
    find: (type, { name }) => call(() => api.find(type, name)),
    get: (type, { name }) => call(() => api.get(type, name)),
    create: (type, object, { dryRun } = {}) => {
      if (dryRun) return call(() => object as Live<typeof object>);
      return type.kind === 'Event' ? tell(object) : write(`create ${type.kind}`, () => api.create(type, object));
    },
    patch: (type, { name }, patch, { subresource } = {}) =>
      type.kind === 'Event'
        ? tell(patch)
        : write(`patch ${type.kind}`, () => api.patch(type, name, patch, subresource)),
    replace: (type, object, { subresource } = {}) =>
      write(`replace ${type.kind}`, () => api.replace(type, object, subresource)),
    apply: (type, object, { dryRun, fieldManager = FIELD_MANAGER } = {}) =>
      dryRun
        ? call(() => object as Live<typeof object>)
        : write(`apply ${type.kind}`, () => api.apply(type, object, fieldManager)),
    delete: (type, { name }, options) => write(`delete ${type.kind}`, () => api.delete(type, name, options)),
    watch: (type, options) => watch(ground, api, link, life, type, options),
    fenced: (next) =>
      openClient(ground, api, link, life, async (where) => {
        await next(where);
        await guard?.(where);
      }),
    close() {},
  };
}

async function* watch<T extends KubeObject>(
  ground: Ground,
  api: ApiServer,
  link: ApiLink,
  life: Life,
  { kind }: ResourceType<T>,
  options: WatchOptions,
): AsyncIterable<WatchEvent<T>> {
  const { signal } = options;
  const [sent, arrived]: [WatchEvent<T>[], WatchEvent<T>[]] = [[], []];
  let wake = (): void => {};
  let due = 0;
  const send = (event: WatchEvent<T>): void => {
    due = Math.max(due, life.monotonic() + ground.between(0, link.lagMs));
    sent.push(event);
    life.after(due - life.monotonic(), () => {
      arrived.push(sent.shift()!);
      wake();
    });
  };
  const listener = (change: Change): void => {
    if (life.hasEnded) api.listeners.delete(listener);
    const event = change.object.kind === kind ? eventOf(change as Change<T>, options) : undefined;
    if (event) send(event);
  };
  for (const change of api.changes.slice(Number(options.resourceVersion))) listener(change);
  api.listeners.add(listener);
  signal?.addEventListener('abort', () => wake(), { once: true });
  try {
    while (!signal?.aborted) {
      while (arrived.length > 0) yield arrived.shift()!;
      const cancel = life.after(BOOKMARK_MS, () =>
        send({ type: 'BOOKMARK', resourceVersion: `${api.changes.length}` }),
      );
      await new Promise<void>((resolve) => {
        wake = resolve;
      });
      cancel();
    }
  } finally {
    api.listeners.delete(listener);
  }
}

/** To a watch, an object comes and goes when its labels begin and cease to fit. */
function eventOf<T extends KubeObject>(change: Change<T>, selection: ListSelection): WatchEvent<T> | undefined {
  const { type, object, before } = change;
  const was = before !== undefined && selects(selection, before);
  const is = type !== 'DELETED' && selects(selection, object);
  return was || is ? { type: !is ? 'DELETED' : was ? 'MODIFIED' : 'ADDED', object } : undefined;
}

function selects({ labelSelector, fieldSelector }: ListSelection, object: KubeObject): boolean {
  const field = (path: string) =>
    path.split('.').reduce<unknown>((at, name) => (at as Record<string, unknown> | undefined)?.[name], object);
  return holds(labelSelector, (name) => object.metadata.labels?.[name]) && holds(fieldSelector, field);
}

function holds(selector: string | undefined, read: (name: string) => unknown): boolean {
  return (selector?.split(',') ?? []).every((term) => {
    const [, absent, name = '', operator, value] = /^(!?)([\w./-]+)(?:(!=|==?)(.*))?$/.exec(term) ?? [];
    if (name === '') throw new TypeError(`the model does not know the selector ${term}`);
    if (operator === undefined) return (read(name) === undefined) === (absent === '!');
    return (read(name) === value) === (operator !== '!=');
  });
}
