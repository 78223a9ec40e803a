/**
 * A bucket that a person reads at a terminal. That person hears what the command waits for, and gets cures that need no
 * Kubernetes.
 */
import { findServiceIn } from '../../archives/stores/service-name.ts';
import { type Environment, type Store, StoreError, type StoreSpec } from '../../archives/stores/store.ts';

export interface Surroundings {
  readonly manifest: string;
  readonly spec: StoreSpec;
  readonly env: Environment;
  /** The credentials are those of a Secret in the manifest. */
  readonly usesSavedKey: boolean;
  readonly note: (text: string) => void;
}

/** The store itself gives up only after minutes. */
const QUIET_MS = 5_000;

export function watchStore(store: Store, surroundings: Surroundings): Store {
  const { location } = store;
  const watch = createWatch(location, surroundings);
  const watchEach = <T>(items: AsyncIterable<T>): AsyncIterable<T> => ({
    [Symbol.asyncIterator]() {
      const iterator = items[Symbol.asyncIterator]();
      return { next: () => watch(iterator.next()), return: iterator.return?.bind(iterator) };
    },
  });
  return {
    location,
    get keepsVersions() {
      return store.keepsVersions;
    },
    async get(key, options) {
      const object = await watch(store.get(key, options));
      return { ...object, chunks: watchEach(object.chunks) };
    },
    head: (key, options) => watch(store.head(key, options)),
    list: (prefix, options) => watchEach(store.list(prefix, options)),
    // An upload takes long by itself. And each command reads before it writes.
    put: (key, source, options) => store.put(key, source, options),
    delete: (key, options) => store.delete(key, options),
    confirmLock: (key, options) => store.confirmLock(key, options),
    readings: (key) => store.readings(key),
    check: (options) => store.check(options),
    explainSilence: async (signal) => store.explainSilence?.(signal),
    close: () => store.close(),
  };
}

const endpointOf = ({ s3, azure, gcs }: StoreSpec): string | undefined => (s3 ?? azure ?? gcs)?.endpoint;

function createWatch(location: string, surroundings: Surroundings) {
  const endpoint = endpointOf(surroundings.spec);
  let hasAnswered = false;
  let hasNoted = false;
  const noteSilence = () => {
    if (!hasNoted) surroundings.note(`waiting for an answer from ${location}${endpoint ? ` at ${endpoint}` : ''}`);
    hasNoted = true;
  };
  return async <T>(answer: Promise<T>): Promise<T> => {
    const timer = setTimeout(noteSilence, QUIET_MS).unref();
    try {
      const value = await answer;
      hasAnswered = true;
      return value;
    } catch (error) {
      // A server that has answered has an address and a key that work.
      throw error instanceof StoreError && !hasAnswered ? withCure(error, location, surroundings) : error;
    } finally {
      clearTimeout(timer);
    }
  };
}

function withCure(error: StoreError, location: string, surroundings: Surroundings): StoreError {
  const { code, lacksRight, retryAfterMs, lasting, serverMessage } = error;
  const options = { cause: error, lacksRight, retryAfterMs, lasting, serverMessage };
  if (code === 'STORE_ACCESS_DENIED')
    return new StoreError(code, `${error.message.replace(/\.$/, '')}. ${adviseKey(surroundings)}`, options);
  if (code === 'STORE_UNREACHABLE') return new StoreError(code, explainAway(error, location, surroundings), options);
  return error;
}

function adviseKey({ spec, manifest, usesSavedKey }: Surroundings): string {
  const variables = spec.s3
    ? 'AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY'
    : spec.azure
      ? 'AZURE_STORAGE_ACCOUNT, and AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN'
      : 'GOOGLE_CREDENTIALS to the text of a key file';
  return usesSavedKey
    ? `If the key has changed, set ${variables}. That overrides the key in ${manifest}`
    : `This command has looked for credentials on this machine, not in ${manifest}. To give it a key, set ${variables}`;
}

function explainAway({ message }: StoreError, location: string, { spec, manifest, env }: Surroundings): string {
  const host = URL.parse(endpointOf(spec) ?? '')?.hostname;
  // A pod can reach a Service.
  if (host === undefined || env['KUBERNETES_SERVICE_HOST']) return message;
  const inside = 'is inside the Kubernetes cluster, and goes down with it';
  const cure = `In ${manifest}, name an address of that server that this machine reaches, or another bucket with these archives`;
  if (findServiceIn(host)) return `cannot reach ${location}: ${host} ${inside}. ${cure}`;
  // Pods find a Service of their own namespace by its bare name.
  const isBareName = /^[a-z][a-z0-9-]*$/.test(host) && host !== 'localhost';
  return isBareName ? `${message}. If ${host} is a Service, it ${inside}. ${cure}` : message;
}
