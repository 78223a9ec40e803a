/**
 * Which of the watched namespaces the operator can read. Its Role is deleted with a namespace, and the others must not
 * wait for that one. A namespace counts only once every kind is listed: with half of its objects, a controller would
 * take the others for deleted.
 */
import type { Log } from '../../base/log.ts';

type Listing = 'awaited' | 'listed' | 'refused';

export class WatchedNamespaces {
  readonly #log: Log;
  /** For each namespace, the state of each kind's list. */
  readonly #lists = new Map<string, Listing[]>();
  readonly #listeners = new Set<() => void>();

  constructor(log: Log) {
    this.#log = log;
  }

  /** Returns the function by which one more list of the namespace reports each result. */
  add(namespace: string): (refusal?: Error) => void {
    const lists = this.#lists.get(namespace) ?? [];
    this.#lists.set(namespace, lists);
    const at = lists.push('awaited') - 1;
    return (refusal) => {
      const before = this.#stateOf(namespace);
      lists[at] = refusal ? 'refused' : 'listed';
      const after = this.#stateOf(namespace);
      if (after === before) return;
      if (refusal) this.#log.warn(`${describeUnreadable(namespace)}. The other namespaces go on`, { error: refusal });
      else if (before === 'refused') this.#log.info('a watched namespace can be read again', { namespace });
      for (const listener of this.#listeners) listener();
    };
  }

  #stateOf(namespace: string): Listing {
    const lists = this.#lists.get(namespace) ?? [];
    return lists.includes('refused') ? 'refused' : lists.includes('awaited') ? 'awaited' : 'listed';
  }

  /** True also for a namespace that is not watched by its name. */
  isReadable = (namespace: string): boolean => this.#stateOf(namespace) === 'listed';

  get refused(): string[] {
    return [...this.#lists.keys()].filter((key) => this.#stateOf(key) === 'refused');
  }

  /**
   * The namespaces that work has to wait for. If all are refused, the operator lacks its rights, and must not seem
   * ready.
   */
  get awaited(): string[] {
    const all = [...this.#lists.keys()];
    return all.some(this.isReadable) ? all.filter((namespace) => this.#stateOf(namespace) === 'awaited') : all;
  }

  /** Calls back when a namespace becomes readable, or is refused. Returns a function that ends this. */
  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}

export const describeUnreadable = (namespace: string): string =>
  `the watched namespace ${namespace} is gone, or lacks the operator's Role. Run helm upgrade with or without it in watchNamespaces`;
