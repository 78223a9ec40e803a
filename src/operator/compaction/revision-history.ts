/**
 * Samples of which revision a cluster had reached at what time. Each says that the newest revision was then at least
 * this one. So what follows from them may keep too much history, and never too little.
 */
import type { AnyCluster } from '../../api/cluster.ts';
import type { RaftCompactionStatus, RevisionSample } from '../../api/compaction.ts';
import { timestamp } from '../../api/timestamp.ts';
import { type RevisionTimes, thinTimes } from '../../base/revision-times.ts';
import type { Live } from '../../kube/objects.ts';
import type { RevisionRecord } from '../resources/space/revision-record.ts';

/** Oldest first, one for each time. Revisions never fall. */
export type Samples = readonly RevisionSample[];

const ms = ({ time }: RevisionSample): number => Date.parse(time);

/** The clocks of machines differ, and samples are rounded up. */
const SKEW_MS = 60_000;

/**
 * Leaves out samples from the future, noted by a clock that has been set back since. They would hold back all that
 * follow.
 */
export function past(samples: Samples, now: Date): Samples {
  return samples.filter((sample) => ms(sample) <= now.getTime() + SKEW_MS);
}

/** The samples of several sources. If two contradict each other, the lower revision counts. */
export function merge(...sources: readonly Samples[]): Samples {
  const newestFirst = sources.flat().sort((a, b) => ms(b) - ms(a) || b.revision - a.revision);
  const merged: RevisionSample[] = [];
  let lowest = Number.POSITIVE_INFINITY;
  for (const { time, revision } of newestFirst) {
    lowest = Math.min(lowest, revision);
    const later = merged.at(-1);
    if (later?.time === time) merged[merged.length - 1] = { time, revision: lowest };
    else merged.push({ time, revision: lowest });
  }
  return merged.reverse();
}

/**
 * Leaves out samples that are closer together than their age / `divisor`, except for the newest: days then take few
 * samples, not one a minute. A revision that was current some time ago is known to within that part of the time.
 */
export function thin(samples: Samples, now: Date, divisor: number): Samples {
  const kept: RevisionSample[] = [];
  for (const sample of samples.toReversed()) {
    const later = kept.at(-1);
    const age = now.getTime() - ms(sample);
    if (later === undefined || ms(later) - ms(sample) >= age / divisor) kept.push(sample);
  }
  return kept.reverse();
}

/** Leaves out samples that are older than needed to tell what was current `keepSeconds` ago. */
export function since(samples: Samples, keepSeconds: number, now: Date): Samples {
  const at = samples.findLastIndex((sample) => ms(sample) <= now.getTime() - keepSeconds * 1000);
  return at <= 0 ? samples : samples.slice(at);
}

export type RevisionLookup =
  | { readonly kind: 'known'; readonly sample: RevisionSample }
  /** `from`: when it will be known, if anything is known at all. */
  | { readonly kind: 'unknown'; readonly from?: Date };

/** A revision that is no newer than the one that was current `keepSeconds` ago. */
export function currentBefore(samples: Samples, keepSeconds: number, now: Date): RevisionLookup {
  const sample = samples.findLast((sample) => ms(sample) <= now.getTime() - keepSeconds * 1000);
  if (sample) return { kind: 'known', sample };
  const [oldest] = samples;
  return oldest ? { kind: 'unknown', from: new Date(ms(oldest) + keepSeconds * 1000) } : { kind: 'unknown' };
}

export function sampleOf(revision: number, now: Date): RevisionSample {
  // Rounded up to the second: by then the data had certainly reached this revision.
  return { time: timestamp(new Date(Math.ceil(now.getTime() / 1000) * 1000)), revision };
}

/**
 * The revision that the data had when a run began. The status rounds the time down to the second, so one second is
 * added.
 */
export function runSamples(status: RaftCompactionStatus | undefined, clusterId: string): Samples {
  const { startTime, revision } = status ?? {};
  if (startTime === undefined || revision === undefined || status?.clusterId !== clusterId) return [];
  return [sampleOf(revision, new Date(Date.parse(startTime) + 1000))];
}

/**
 * Half of these are never thinned out: an hour of a cluster that changes between any two polls, and far longer for a
 * quiet one.
 */
const KEPT = 2_400;
/** Thinning reads all samples, so it waits until this many more have come. */
const SLACK = 200;
/** The `meta.json` of an archive has no room for many more. */
const FOR_ARCHIVES = 1_000;
/** Members are asked every 3 seconds. A revision that was seen for less than this was seen by one poll. */
const POLL_SECONDS = 4;
/** A member that is behind may be the only one that answers. So a lower revision counts only after this time. */
const BEHIND_SECONDS = 60;

interface Series {
  /** Seconds and revisions in turn: there can be a thousand clusters, and objects would take ten times the memory. */
  numbers: number[];
  clusterId: string;
  since: number;
}

type Cluster = Live<AnyCluster>;

/** The samples of each cluster. A cluster that is created again starts over. */
export class RevisionMemory {
  readonly #series = new Map<string, Series>();
  readonly #load: (cluster: Cluster) => RevisionRecord | undefined;

  /** `load`: the samples that an earlier process has left. */
  constructor(load: (cluster: Cluster) => RevisionRecord | undefined = () => undefined) {
    this.#load = load;
  }

  /**
   * Notes that the members with this cluster ID have this revision now. Returns whether that is another revision than
   * before.
   */
  note(cluster: Cluster, clusterId: string, revision: number, now: Date): boolean {
    const seconds = Math.ceil(now.getTime() / 1000);
    const series = this.#seriesOf(cluster) ?? { numbers: [], clusterId, since: seconds * 1000 };
    this.#series.set(cluster.metadata.uid, series);
    const last = series.numbers.at(-1);
    // A clock that was set back has noted these. They would hold back all that follow.
    while (series.numbers.length > 0 && series.numbers.at(-2)! >= seconds) series.numbers.length -= 2;
    const [lastSeconds = 0, lastRevision = 0] = series.numbers.slice(-2);
    if (clusterId !== series.clusterId) {
      // A restore by Raftsman raises the revision. Otherwise these are other data, whose revisions have nothing to do
      // with the old ones.
      if (revision <= lastRevision) series.numbers = [];
      Object.assign(series, { clusterId, since: seconds * 1000 });
    } else if (revision < lastRevision) {
      if (seconds - lastSeconds < BEHIND_SECONDS) return false;
      series.numbers = series.numbers.map((number, at) => (at % 2 === 0 ? number : Math.min(number, revision)));
    }
    series.since = Math.min(series.since, seconds * 1000);
    append(series.numbers, seconds, revision);
    if (series.numbers.length > 2 * (KEPT + SLACK)) series.numbers = pack(thinTimes(unpack(series.numbers), KEPT));
    return revision !== last;
  }

  /** The samples of the cluster's present data, as many as an archive takes. */
  of(cluster: Cluster | undefined): Samples {
    const record = cluster && this.recordOf(cluster);
    if (record === undefined || record.clusterId !== cluster?.status?.clusterId) return [];
    const present = record.times.filter(({ time }) => time >= record.since);
    return asSamples(thinTimes(present, FOR_ARCHIVES));
  }

  /** All samples, also those from before a restore or a recovery. */
  ofAllLineages(cluster: Cluster | undefined): Samples {
    return asSamples((cluster && this.recordOf(cluster)?.times) ?? []);
  }

  recordOf(cluster: Cluster): RevisionRecord | undefined {
    const series = this.#seriesOf(cluster);
    return series && { times: unpack(series.numbers), clusterId: series.clusterId, since: series.since };
  }

  /** Forgets all clusters but those with these UIDs. */
  keepOnly(uids: ReadonlySet<string>): void {
    for (const uid of this.#series.keys()) if (!uids.has(uid)) this.#series.delete(uid);
  }

  #seriesOf(cluster: Cluster): Series | undefined {
    const known = this.#series.get(cluster.metadata.uid);
    if (known !== undefined) return known;
    const record = this.#load(cluster);
    return record && { numbers: pack(record.times), clusterId: record.clusterId, since: record.since };
  }
}

/**
 * A revision gets two samples: when it was first and last seen. Between these, the cluster certainly had no other one.
 */
function append(numbers: number[], seconds: number, revision: number): void {
  if (numbers.length >= 4) {
    const [first, earlier, last, latest] = numbers.slice(-4) as [number, number, number, number];
    if (earlier === latest && (revision === latest || last - first < POLL_SECONDS)) numbers.length -= 2;
  }
  numbers.push(seconds, revision);
}

const pack = (times: RevisionTimes): number[] => times.flatMap(({ time, revision }) => [time / 1000, revision]);

const unpack = (numbers: readonly number[]): RevisionTimes =>
  Array.from({ length: numbers.length / 2 }, (_, at) => ({
    time: numbers[2 * at]! * 1000,
    revision: numbers[2 * at + 1]!,
  }));

const asSamples = (times: RevisionTimes): Samples =>
  times.map(({ time, revision }) => sampleOf(revision, new Date(time)));
