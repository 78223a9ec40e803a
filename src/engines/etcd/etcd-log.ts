/** How much log an etcd member keeps. etcd limits it by the number of entries, whatever their size. */
import { defaultLog, type NewClusterSpec, quotaOf } from '../../api/cluster.ts';

type Spec = Pick<NewClusterSpec, 'engine' | 'log'>;

/** The log saves a slow member a snapshot, which costs little if the data are small. */
const QUOTA_BYTES_PER_ENTRY = 512 * 1024;
/** With fewer, a burst of writes would leave a healthy follower behind. */
const MIN_ENTRIES = 500;
/** What etcd keeps for followers by default, and also if it is told 0. */
const ETCD_TRAILING_ENTRIES = 5000;
/** Go collects garbage when its heap has doubled. */
const HEAP_FACTOR = 2;

/**
 * The schema's defaults are those of the embedded engine. They cannot depend on the engine, and the release before
 * needs them in every object. So for etcd, they stand for numbers that follow the quota.
 */
export function chooseLog(spec: Spec): Spec['log'] {
  const { log } = spec;
  if (log.snapshotThreshold !== defaultLog.snapshotThreshold || log.trailingLogs !== defaultLog.trailingLogs)
    return log;
  const byQuota = Math.floor(quotaOf({ spec }) / QUOTA_BYTES_PER_ENTRY);
  const entries = Math.min(Math.max(byQuota, MIN_ENTRIES), ETCD_TRAILING_ENTRIES);
  return { ...log, snapshotThreshold: entries, trailingLogs: entries };
}

/** etcd 3.5 holds all entries since its last snapshot. Later versions drop them sooner, but read them at each start. */
export function sizeLog(spec: Spec, valueBytes: number): { entries: number; memoryBytes: number; diskBytes: number } {
  const { snapshotThreshold, trailingLogs } = chooseLog(spec);
  const entries = snapshotThreshold + (trailingLogs || ETCD_TRAILING_ENTRIES);
  return {
    entries,
    memoryBytes: HEAP_FACTOR * entries * valueBytes,
    diskBytes: snapshotThreshold * valueBytes,
  };
}
