/** Are the members' disks and network fast enough? Pure. */
import { hibernates, type RaftCluster } from '../../../api/cluster.ts';
import { pluginCommand } from '../../../operator/overview/cluster-state.ts';
import { spanWords } from '../../../operator/overview/time-words.ts';
import { type CheckFacts, type CheckFinding, joinNames } from './finding.ts';
import { countSamples, estimateQuantileMs } from './histograms.ts';
import type { MeasuredTimes } from './member-times.ts';

/** What etcd's maintainers ask of 99 in 100 syncs. */
const GOOD_SYNC_MS = 10;
/** Half of the usual heartbeat. The alert RaftMemberSyncsSlow has the same limit. */
const BAD_SYNC_MS = 50;
/** With fewer, "1 in 100" means nothing. */
const MIN_SYNCS = 100;
/** Enough for a median. */
const MIN_SAMPLES = 3;
/** Fewer slow syncs may come from a single stall. */
const MIN_SLOW_SYNCS = 5;

const formatMs = (ms: number) => (ms < 1 ? 'under 1 ms' : `${Math.round(ms)} ms`);
const formatPeriod = ({ startedAt }: MeasuredTimes, now: number) =>
  `in the last ${spanWords(Math.max(2_000, now - startedAt))}`;
const listMeasured = ({ times }: CheckFacts) => times.filter((one) => 'syncs' in one);

function findUnmeasured({ cluster, times }: CheckFacts): CheckFinding | undefined {
  const message = hibernates(cluster)
    ? 'the cluster hibernates'
    : times.length === 0
      ? 'its status names no member yet'
      : times.find((one) => 'whyUnknown' in one)?.whyUnknown;
  return message === undefined ? undefined : { result: 'Unknown', message };
}

/** A few syncs can show that a disk is slow, but not that it is fast. */
function rateDisk(member: MeasuredTimes, now: number) {
  const { name, syncs, newSyncs } = member;
  const period = formatPeriod(member, now);
  const count = countSamples(syncs);
  if (countSamples(newSyncs) >= MIN_SAMPLES && estimateQuantileMs(newSyncs, 0.5) > BAD_SYNC_MS)
    return [{ name, ms: estimateQuantileMs(newSyncs, 0.5), what: 'half of its syncs just now' }];
  if (count >= MIN_SYNCS) return [{ name, ms: estimateQuantileMs(syncs, 0.99), what: `1 in 100 syncs ${period}` }];
  if (count >= MIN_SAMPLES && estimateQuantileMs(syncs, 0.5) > BAD_SYNC_MS)
    return [{ name, ms: estimateQuantileMs(syncs, 0.5), what: `half of its syncs ${period}` }];
  if (count < MIN_SLOW_SYNCS) return [];
  // A slow member puts many writes into each sync, so its earlier quick syncs stay the majority.
  const ms = estimateQuantileMs(syncs, 1 - (MIN_SLOW_SYNCS - 0.5) / count);
  return ms > BAD_SYNC_MS ? [{ name, ms, what: `${MIN_SLOW_SYNCS} of its ${count} syncs ${period}` }] : [];
}

export function checkDisks(facts: CheckFacts): CheckFinding {
  const rated = listMeasured(facts)
    .flatMap((member) => rateDisk(member, facts.now))
    .sort((a, b) => b.ms - a.ms);
  const [worst, ...rest] = rated;
  if (worst && worst.ms > GOOD_SYNC_MS) {
    const isBad = worst.ms > BAD_SYNC_MS;
    const others = rest.filter(({ ms }) => ms > (isBad ? BAD_SYNC_MS : GOOD_SYNC_MS)).map(({ name }) => name);
    const also = others.length === 0 ? '' : `. ${joinNames(others)} ${others.length === 1 ? 'is' : 'are'} slow too`;
    const isAlone = isBad && others.length === 0 && rest.length > 0;
    return {
      result: isBad ? 'Problem' : 'Note',
      message: `${worst.name} took ${formatMs(worst.ms)} for ${worst.what}${also}`,
      advice: `for under ${GOOD_SYNC_MS} ms, ${isAlone ? 'give it a new disk' : 'set a faster spec.storage.storageClassName'}. Clients keep writing`,
      command: isAlone ? pluginCommand('replace', facts.details, worst.name) : undefined,
    };
  }
  const unmeasured = findUnmeasured(facts);
  if (unmeasured) return unmeasured;
  const idle = listMeasured(facts).find(({ name }) => !rated.some((one) => one.name === name));
  return idle
    ? {
        result: 'Unknown',
        message: `too few writes: ${idle.name} synced ${countSamples(idle.syncs)} times ${formatPeriod(idle, facts.now)}`,
      }
    : { result: 'Good', message: `the slowest took ${formatMs(worst!.ms)} for ${worst!.what}` };
}

export function checkNetwork(facts: CheckFacts, { spec: { engine }, status }: RaftCluster): CheckFinding | undefined {
  const { members = [] } = status ?? {};
  if (members.length === 1) return undefined;
  // A member keeps the times of members that were removed.
  const findName = (id: string) => members.find((one) => one.id?.padStart(16, '0') === id.padStart(16, '0'))?.name;
  const [worst] = listMeasured(facts)
    .flatMap((from) =>
      [...from.roundTrips]
        .filter(([id, trips]) => findName(id) !== undefined && countSamples(trips) >= MIN_SAMPLES)
        .map(([id, trips]) => ({ from, to: findName(id), ms: estimateQuantileMs(trips, 0.5) })),
    )
    .sort((a, b) => b.ms - a.ms);
  if (!worst)
    return findUnmeasured(facts) ?? { result: 'Unknown', message: 'the members have measured too few round trips' };
  const { from, to, ms } = worst;
  const field = engine.type === 'Etcd' ? 'etcd' : 'embedded';
  const took = `took ${formatMs(ms)} ${formatPeriod(from, facts.now)}`;
  // etcd's guide to tuning asks for an election timeout of ten round trips.
  if (10 * ms <= engine[field].electionMilliseconds)
    return findUnmeasured(facts) ?? { result: 'Good', message: `a usual round trip ${took}` };
  return {
    result: 'Problem',
    message: `a usual round trip from ${from.name} to ${to} ${took}`,
    advice: `move the members closer, or set spec.engine.${field}.electionMilliseconds to ${1000 * Math.ceil(ms / 50)}`,
  };
}
