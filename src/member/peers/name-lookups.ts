/** Finds the addresses of other members' names, also while DNS is slow, silent or out of date. */
import { ADDRCONFIG, lookup as systemLookup } from 'node:dns';
import { isIP } from 'node:net';
import { promisify } from 'node:util';

/**
 * A resolver repeats a lost question after five seconds, and a pod's search list makes several questions of one name.
 */
const lookupWithinMs = 10_000;
/** A healthy DNS answers within this time. Its answer is worth the wait, because a new pod has a new address. */
const patienceMs = 250;

export interface Found {
  readonly addresses: readonly string[];
  /** DNS has given no answer this time, so these addresses may be out of date. */
  readonly areEarlier: boolean;
}

type Resolve = (name: string) => Promise<readonly string[]>;

const askSystem: Resolve = async (name) =>
  (await promisify(systemLookup)(name, { all: true, hints: ADDRCONFIG })).map(({ address }) => address);

export class NameLookups {
  readonly #seen: () => string | undefined;
  readonly #resolve: Resolve;
  /** One for each name. A lookup cannot be cancelled, and takes one of the threads that also write to the disk. */
  readonly #running = new Map<string, Promise<readonly string[]>>();
  /** The last answer for each name, however late it came. */
  readonly #answers = new Map<string, readonly string[]>();

  /**
   * `seen`: the address from which the member last connected. DNS learns of a new pod late. If it is asked too soon, it
   * says for up to half a minute that there is none. Then that address helps.
   */
  constructor(seen: () => string | undefined = () => undefined, resolve = askSystem) {
    this.#seen = seen;
    this.#resolve = resolve;
  }

  async find(host: string, givenUp?: AbortSignal): Promise<Found> {
    if (isIP(host) !== 0) return { addresses: [host], areEarlier: false };
    const { promise, resolve, reject } = Promise.withResolvers<Found>();
    const useEarlier = (): void => {
      const addresses = [...new Set([...(this.#answers.get(host) ?? []), this.#seen() ?? []].flat())];
      if (addresses.length > 0) resolve({ addresses, areEarlier: true });
    };
    const fail = (how: string): void => {
      useEarlier();
      reject(new Error(`the name ${host} was not resolved ${how}: check the cluster's DNS`));
    };
    // Repeated, because the member may connect meanwhile.
    const patience = setInterval(useEarlier, patienceMs);
    const limit = setTimeout(() => fail('in time'), lookupWithinMs);
    givenUp?.addEventListener('abort', () => reject(new Error(`the lookup of ${host} was given up`)));
    this.#lookUp(host).then(
      (addresses) => resolve({ addresses, areEarlier: false }),
      (error: NodeJS.ErrnoException) => fail(`(${error.code ?? error.message})`),
    );
    try {
      return await promise;
    } finally {
      clearInterval(patience);
      clearTimeout(limit);
    }
  }

  #lookUp(name: string): Promise<readonly string[]> {
    const running = this.#running.get(name);
    if (running) return running;
    const lookup = this.#resolve(name).finally(() => this.#running.delete(name));
    this.#running.set(name, lookup);
    lookup.then(
      (addresses) => this.#answers.set(name, addresses),
      // The earlier address may belong to another pod by now.
      () => this.#answers.delete(name),
    );
    return lookup;
  }
}
