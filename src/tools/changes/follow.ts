/**
 * Archives the changes of several clusters into one store. Each has a follower of its own, so that its trouble holds up
 * no other.
 */
import { MARKER_MS } from '../../api/changes.ts';
import { type FollowReport, SPOOL_BYTES } from '../../archives/contract/follow-report.ts';
import type { FollowedCluster } from '../../archives/contract/job-requests.ts';
import { systemClock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import { Follower } from './follower.ts';
import { Keeping, type KeptStore, type KeyChange } from './keeping/keeping.ts';
import { watchKeys } from './keeping/watch-keys.ts';
import type { Limits } from './session.ts';
import { SpoolFolder } from './spool-folder.ts';
import { StoreClock } from './store-clock.ts';

export type OpenedStore = Pick<KeptStore, 'store' | 'keys' | 'packing'>;

export interface FollowOptions {
  readonly clusters: readonly FollowedCluster[];
  readonly home: OpenedStore;
  /** The stores that `copies` name, by their numbers. */
  readonly further?: ReadonlyMap<number, OpenedStore>;
  readonly spool: string;
  readonly limits?: Partial<Limits>;
  readonly stop: AbortSignal;
  readonly log: Log;
}

export interface Following {
  /** `stamps`: new values for `snapshotsStamp`, by the names of clusters. */
  report(stamps?: URLSearchParams): FollowReport;
  /** Resolves after `stop`, to the names of the clusters whose last changes could not be stored. */
  readonly ended: Promise<readonly string[]>;
}

const usualLimits: Limits = {
  markerMs: MARKER_MS,
  objectBytes: 8 * 1024 * 1024,
  allBytes: 32 * 1024 * 1024,
  spoolBytes: SPOOL_BYTES,
  stallMs: 10_000,
  lastMs: 10_000,
  // Kubernetes kills a pod 30 s after SIGTERM.
  stopMs: 25_000,
};

/**
 * Any pod may reach the port, and a new stamp costs a list of the store. The operator repeats one that is not taken.
 */
const STAMP_EVERY_MS = 2_000;
const MAX_STAMP_LENGTH = 64;

const parseTime = (text: string | undefined) => (text === undefined ? undefined : Date.parse(text));

export async function follow(options: FollowOptions): Promise<Following> {
  const { clusters, further, stop } = options;
  const limits = { ...usualLimits, ...options.limits };
  const spool = await SpoolFolder.create(options.spool, limits.spoolBytes, options.log);
  const clock = new StoreClock(options.home.store, options.log);
  const shared = { limits, openBytes: 0 };
  const giveUp = new AbortController();
  let timer: NodeJS.Timeout | undefined;
  stop.addEventListener('abort', () => {
    timer = setTimeout(() => giveUp.abort(), limits.stopMs);
  });
  const running = clusters.map((cluster) => {
    const { name, prefix, keepDays, lockDays, heldFolders } = cluster;
    const log = options.log.with({ cluster: name });
    const home = { ...options.home, keepDays, lockDays, keepsBefore: parseTime(cluster.keepsBefore) };
    const copies = cluster.copies?.map((copy) => ({
      ...further!.get(copy.store)!,
      number: copy.store,
      keepDays: copy.keepDays ?? keepDays,
      lockDays: copy.lockDays,
      keepsBefore: parseTime(copy.keepsBefore),
    }));
    const keeping = new Keeping({ prefix, home, copies, heldFolders, log });
    const follower = new Follower({ cluster, home, keeping, spool, clock, shared, stop, giveUp: giveUp.signal, log });
    const ended = Promise.all([follower.run(), keeping.run(stop)]).then(([isStored]) => (isStored ? [] : [name]));
    let snapshotsStamp = '';
    let stampedAt = Number.NEGATIVE_INFINITY;
    const report = (stamps?: URLSearchParams) => {
      const stamp = stamps?.get(name)?.slice(0, MAX_STAMP_LENGTH) ?? snapshotsStamp;
      if (stamp !== snapshotsStamp && performance.now() - stampedAt >= STAMP_EVERY_MS) {
        if (stamp.split('.')[1] !== snapshotsStamp.split('.')[1]) keeping.forgetFacts();
        [snapshotsStamp, stampedAt] = [stamp, performance.now()];
        keeping.noteSnapshotsChanged();
      }
      return { ...follower.report(), snapshotsStamp };
    };
    return { keeping, report, ended };
  });
  const noteKeys = (change: KeyChange) => {
    for (const { keeping } of running) keeping.noteKeysChanged(change);
  };
  if (options.home.keys) void watchKeys(options.home.keys, noteKeys, stop);
  return {
    report: (stamps) => ({ clusters: running.map(({ report }) => report(stamps)), now: systemClock.now() }),
    ended: Promise.all(running.map(({ ended }) => ended))
      .then((names) => names.flat())
      .finally(() => {
        clearTimeout(timer);
        return spool.close();
      }),
  };
}
