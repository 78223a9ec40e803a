/** Are the members' disks and network fast enough? */
import { hibernates, type RaftCluster } from '../../../api/cluster.ts';
import { pluginCommand } from '../../../operator/health/cluster-state.ts';
import { spanWords } from '../../../operator/health/time-words.ts';
import { counted } from '../../../operator/resources/words/units.ts';
import { type CheckFacts, type CheckFinding, joinNames } from './finding.ts';
import { type Buckets, countSamples, estimateQuantileMs, MIN_SAMPLES } from './histograms.ts';
import type { MeasuredTimes } from './member-times.ts';
import { advisePending, findUnseenPod, listRunning, readFlag } from './running-members.ts';

/** What etcd's maintainers ask of 99 in 100 syncs. */
const GOOD_SYNC_MS = 10;
/** Half of the usual heartbeat. The alert RaftMemberSyncsSlow has the same limit. */
const BAD_SYNC_MS = 50;
/** With fewer, "1 in 100" means nothing. */
const MIN_SYNCS = 100;
/** Even one such sync during the check forbids a tick. */
const STALL_MS = 250;
/** Fewer slow syncs may come from a single stall. */
const MIN_SLOW_SYNCS = 5;

const formatMs = (ms: number) => (ms < 1 ? 'under 1 ms' : `${Math.round(ms)} ms`);
const formatPeriod = ({ startedAt }: MeasuredTimes, now: number) =>
  `in the last ${spanWords(Math.max(2_000, now - startedAt))}`;
const listMeasured = ({ times }: CheckFacts) => times.filter((measured) => 'syncs' in measured);

function findUnmeasured({ cluster, times }: CheckFacts): CheckFinding | undefined {
  const message = hibernates(cluster)
    ? 'the cluster hibernates'
    : times.length === 0
      ? 'its status names no member yet'
      : times.find((measured) => 'whyUnknown' in measured)?.whyUnknown;
  return message === undefined ? undefined : { result: 'Unknown', message };
}

interface Rating {
  readonly name: string;
  readonly ms: number;
  readonly what: string;
  /** A single slow sync, which a sound disk may have too. */
  readonly isOutlier?: boolean;
}

const isTooSlow = ({ ms, isOutlier }: Rating) => ms > BAD_SYNC_MS && !isOutlier;
const worstFirst = (a: Rating, b: Rating) => Number(isTooSlow(b)) - Number(isTooSlow(a)) || b.ms - a.ms;

/** Empty if the syncs during the check show nothing wrong. */
function rateNewSyncs({ name, newSyncs }: MeasuredTimes): Rating[] {
  const count = countSamples(newSyncs);
  if (count === 0) return [];
  const median = estimateQuantileMs(newSyncs, 0.5);
  if (count >= MIN_SAMPLES && median > GOOD_SYNC_MS) return [{ name, ms: median, what: 'half of its syncs just now' }];
  const ms = estimateQuantileMs(newSyncs, 1 - 0.5 / count);
  const limit = count < MIN_SAMPLES ? BAD_SYNC_MS : STALL_MS;
  return ms > limit ? [{ name, ms, what: 'one sync just now', isOutlier: median <= STALL_MS }] : [];
}

/** A few syncs can show that a disk is slow, but not that it is fast. */
function rateAllSyncs(member: MeasuredTimes, now: number): Rating[] {
  const { name, syncs } = member;
  const period = formatPeriod(member, now);
  const count = countSamples(syncs);
  if (count >= MIN_SYNCS) return [{ name, ms: estimateQuantileMs(syncs, 0.99), what: `1 in 100 syncs ${period}` }];
  if (count >= MIN_SAMPLES && estimateQuantileMs(syncs, 0.5) > BAD_SYNC_MS)
    return [{ name, ms: estimateQuantileMs(syncs, 0.5), what: `half of its syncs ${period}` }];
  if (count < MIN_SLOW_SYNCS) return [];
  // A slow member puts many writes into each sync, so its earlier quick syncs stay the majority.
  const ms = estimateQuantileMs(syncs, 1 - (MIN_SLOW_SYNCS - 0.5) / count);
  return ms > BAD_SYNC_MS ? [{ name, ms, what: `${MIN_SLOW_SYNCS} of its ${count} syncs ${period}` }] : [];
}

export function checkDisks(facts: CheckFacts): CheckFinding {
  const measured = listMeasured(facts);
  const rated = measured
    .flatMap((member) => [...rateNewSyncs(member), ...rateAllSyncs(member, facts.now)].sort(worstFirst).slice(0, 1))
    .sort(worstFirst);
  const [worst, ...rest] = rated;
  if (worst && worst.ms > GOOD_SYNC_MS) {
    const isBad = isTooSlow(worst);
    const others = rest
      .filter((rating) => (isBad ? isTooSlow(rating) : rating.ms > GOOD_SYNC_MS))
      .map(({ name }) => name);
    const also = others.length === 0 ? '' : `. ${joinNames(others)} ${others.length === 1 ? 'is' : 'are'} slow too`;
    const isAlone = isBad && others.length === 0 && rest.length > 0;
    return {
      result: isBad ? 'Problem' : 'Note',
      message: `${worst.name} took ${formatMs(worst.ms)} for ${worst.what}${also}`,
      advice: `for under ${GOOD_SYNC_MS} ms, ${isAlone ? 'give it a new disk' : 'set a faster spec.storage.storageClassName'}. Clients would keep writing`,
      command: isAlone ? pluginCommand('replace', facts.details, worst.name) : undefined,
    };
  }
  const unmeasured = findUnmeasured(facts);
  if (unmeasured) return unmeasured;
  // A sync is counted only when it ends, so a disk that hangs has nothing but its old, quick ones.
  const isWritten = measured.some((times) => times.hasWaitingWrites || countSamples(times.newSyncs) >= MIN_SAMPLES);
  const silent = isWritten && measured.find(({ newSyncs }) => countSamples(newSyncs) === 0);
  if (silent)
    return {
      result: 'Unknown',
      message: `${silent.name} finished no sync just now, although clients write`,
      command: pluginCommand('status', facts.details),
    };
  const idle = measured.find(({ name }) => !rated.some((rating) => rating.name === name));
  return idle
    ? {
        result: 'Unknown',
        message: `too few writes: ${idle.name} synced ${countSamples(idle.syncs)} times ${formatPeriod(idle, facts.now)}`,
        advice: `check again after ${counted(MIN_SYNCS - countSamples(idle.syncs), 'more write')}. Without clients, repeat etcdctl put with a test key in this shell:`,
        command: pluginCommand('connect', facts.details, facts.details.usersState === 'on' ? '--root' : undefined),
      }
    : { result: 'Good', message: `the slowest took ${formatMs(worst!.ms)} for ${worst!.what}` };
}

/** etcd records zero seconds until a probe succeeds. Its first bucket ends at 0.1 ms, and has hardly any real trips. */
const dropFailedProbes = (trips: Buckets): Buckets => trips.map(([limit, count]) => [limit, count - trips[0]![1]]);

export function checkNetwork(facts: CheckFacts, { spec: { engine }, status }: RaftCluster): CheckFinding | undefined {
  const { members = [] } = status ?? {};
  if (members.length === 1) return undefined;
  // A member keeps the times of members that were removed.
  const findName = (id: string) =>
    members.find((member) => member.id?.padStart(16, '0') === id.padStart(16, '0'))?.name;
  const listLinks = (by: 'roundTrips' | 'newRoundTrips') =>
    listMeasured(facts)
      .flatMap((member) =>
        [...member[by]].flatMap(([id, all]) => {
          const to = findName(id);
          const count = countSamples(all);
          const trips = engine.type === 'Etcd' ? dropFailedProbes(all) : all;
          const ms = countSamples(trips) === 0 ? 0 : estimateQuantileMs(trips, 0.5);
          const took = `took ${formatMs(ms)} ${by === 'roundTrips' ? formatPeriod(member, facts.now) : 'just now'}`;
          return to && count > 0 ? [{ from: member.name, to, isUsual: count >= MIN_SAMPLES, ms, took }] : [];
        }),
      )
      .sort((a, b) => b.ms - a.ms);
  const links = listLinks('roundTrips');
  const usual = links.filter(({ isUsual }) => isUsual);
  const field = engine.type === 'Etcd' ? 'etcd' : 'embedded';
  const givenMs = engine[field].electionMilliseconds;
  const timeoutMs = Math.min(
    ...listRunning(facts).map((member) => Number(readFlag(member, 'election-timeout')) || givenMs),
  );
  // etcd's guide to tuning asks for an election timeout of ten round trips.
  const slow = [...usual, ...listLinks('newRoundTrips')].filter(({ ms }) => 10 * ms > timeoutMs);
  const worst = slow.find(({ isUsual }) => isUsual) ?? slow[0];
  if (worst) {
    const { from, to, isUsual, ms, took } = worst;
    const advice = `move the members closer, or set spec.engine.${field}.electionMilliseconds to ${1000 * Math.ceil(ms / 50)}`;
    return {
      result: isUsual ? 'Problem' : 'Note',
      message: `${isUsual ? 'a usual' : 'one'} round trip from ${from} to ${to} ${took}`,
      ...(10 * ms > givenMs ? { advice } : advisePending(facts)),
    };
  }
  const unseen = findUnmeasured(facts) ?? findUnseenPod(facts);
  if (unseen) return unseen;
  const broken = [
    ...listMeasured(facts).flatMap(({ name, unreached }) => unreached.map((id) => ({ from: name, to: findName(id) }))),
    ...links.filter(({ ms }) => ms === 0),
  ].find(({ to }) => to);
  if (broken)
    return {
      result: 'Unknown',
      message: `${broken.from} has not reached ${broken.to}`,
      command: pluginCommand('status', facts.details),
    };
  const untimed = members.find(({ name }) => !usual.some(({ from, to }) => name === from || name === to));
  return untimed
    ? {
        result: 'Unknown',
        message: `the members have measured too few round trips to ${untimed.name}`,
        advice: 'check again in a minute',
      }
    : { result: 'Good', message: `a usual round trip ${usual[0]!.took}` };
}
