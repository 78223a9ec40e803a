/** `raftsman job follow`: archives the changes of clusters as they happen, until it is stopped. */
import { environmentOf, type StorePart, variablePrefix } from '../../../archives/stores/source-and-target.ts';
import { doWithoutLastCompiler, spareMemoryAtRest } from '../../../base/release-memory.ts';
import { follow, type OpenedStore } from '../../changes/follow.ts';
import { type Job, type RunVerb, UsageError } from '../job.ts';
import { keysFrom, packingFrom, storeFrom } from '../store-from-env.ts';

export const run: RunVerb<'follow'> = async (job) => {
  const { request, tracker, signal: stop, log } = job;
  const { clusters, spool } = request;
  const numbers = new Set(clusters.flatMap(({ copies = [] }) => copies.map(({ store }) => store)));
  const home = openPart(job, 'target');
  const further = new Map([...numbers].map((number) => [number, openPart(job, `copy${number}`)]));
  try {
    doWithoutLastCompiler();
    spareMemoryAtRest({ largestHeapBytes: 64 << 20, lookEveryMs: 10_000 });
    const following = await follow({ clusters, home, further, spool, stop, log });
    tracker.reportChanges = following.report;
    const unstored = await following.ended;
    if (unstored.length > 0)
      log.warn('the last changes were not stored: the next pod asks the members for them', { clusters: unstored });
    // A Job whose pod has succeeded would be complete, and get no new pod after a drain.
    throw stop.reason;
  } finally {
    for (const { store } of [home, ...further.values()]) store.close();
  }
};

function openPart({ env: all, open }: Job, part: StorePart): OpenedStore {
  if (part !== 'target' && all[`${variablePrefix(part)}RAFTSMAN_STORE`] === undefined)
    throw new UsageError(`copies name the store ${part}, but ${variablePrefix(part)}RAFTSMAN_STORE is not set`);
  // The follower tries again by itself, and reports at once that the store is away.
  const env = { ...environmentOf(all, part), RAFTSMAN_STORE_PATIENCE: '0' };
  return { store: storeFrom(env, open), keys: keysFrom(env), packing: () => packingFrom(env) };
}
