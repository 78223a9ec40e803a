/** Asks one member of each cluster how many keys and older versions it holds, and how large its puts are. */
import type { RaftCluster } from '../../../api/cluster.ts';
import { MINUTE_MS } from '../../../base/time-units.ts';
import { profileOf } from '../../../engines/register.ts';
import type { Pod } from '../../../kube/kinds.ts';
import { type Key, keyOf, type Live } from '../../../kube/objects.ts';
import { Polls } from '../../runtime/polls.ts';
import type { Dependencies } from '../dependencies.ts';
import { podReady } from '../pods/pods.ts';
import type { Load } from '../pods/sizing.ts';

/** Less data have too few keys to matter. */
const MIN_BYTES = 4 * 2 ** 20;
const TIMEOUT_MS = 10_000;
/** A change of the size by this factor is worth counting again at once. */
const SIZE_STEP = 1.05;

export class VersionCounts {
  readonly #deps: Dependencies;
  readonly #polls: Polls<Load | undefined>;

  constructor(deps: Dependencies, wake: (key: Key) => void) {
    this.#deps = deps;
    this.#polls = new Polls({
      clock: deps.clock,
      everyMs: ({ failures }) => (failures === 1 ? 1 : 10) * MINUTE_MS,
      timeoutMs: TIMEOUT_MS,
      concurrency: 4,
      wake,
    });
  }

  /** Returns the last answer, and undefined until there is one. `versions` is 0 if it does not matter. */
  ask(cluster: Live<RaftCluster>, pods: readonly Live<Pod>[]): Load | undefined {
    const { certificates } = this.#deps;
    const key = keyOf(cluster);
    const { sizeBytes = 0, clusterId = '' } = cluster.status ?? {};
    const engine = this.#deps.engine(cluster.spec.engine.type);
    if (sizeBytes < MIN_BYTES) {
      this.forget(key);
      return { versions: 0 };
    }
    const pod = pods.find(podReady);
    const endpoint = pod && certificates.endpoint(cluster, pod);
    const logEntries = profileOf(cluster.spec.engine.type).needs.sizeLog?.(cluster.spec, 0).entries ?? 0;
    const again = `${endpoint !== undefined} ${logEntries} ${Math.round(Math.log(sizeBytes) / Math.log(SIZE_STEP))}`;
    const ask = async (signal: AbortSignal) =>
      endpoint && {
        versions: await engine.countVersions?.(endpoint, { signal, timeoutMs: TIMEOUT_MS }),
        valueBytes: await engine.readValueBytes?.(endpoint, logEntries, signal),
      };
    this.#polls.ask(key, [{ id: 'count', of: clusterId, again, ask }]);
    return this.#polls.answer(key, 'count')?.value;
  }

  forget(key: Key): void {
    this.#polls.ask(key, []);
  }

  close(): void {
    this.#polls.close();
  }
}
