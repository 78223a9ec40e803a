/**
 * Reads how long a member's syncs and round trips take, from the metrics that it keeps anyway.
 *
 * etcd probes its links only now and then, so a network that has just become slow can go unnoticed. The embedded engine
 * times its heartbeats.
 */

import { get, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { pause, systemClock } from '../../../base/clock.ts';
import { ports } from '../../../engines/member-flags.ts';
import type { Named } from '../../../operator/health/shown.ts';
import { askMetrics } from '../member-metrics.ts';
import { forwardPort } from '../port-forward.ts';
import { isForbidden, type Session } from '../session.ts';
import { type Buckets, countSamples, MIN_SAMPLES, parseHistograms, subtractBuckets } from './histograms.ts';

export interface MeasuredTimes {
  readonly name: string;
  /** When its process started, in milliseconds since 1970. */
  readonly startedAt: number;
  readonly syncs: Buckets;
  /** The syncs during this check. Months of quick ones would hide a disk that has become slow today. */
  readonly newSyncs: Buckets;
  /** Whether writes were under way both at the start of this check and at its end. */
  readonly hasWaitingWrites: boolean;
  /** By the ID of the other member. */
  readonly roundTrips: ReadonlyMap<string, Buckets>;
  readonly newRoundTrips: ReadonlyMap<string, Buckets>;
  /** The IDs of the members that it could not reach during this check. */
  readonly unreached: readonly string[];
}

export type MemberTimes = MeasuredTimes | { readonly name: string; readonly whyUnknown: string };

const WATCH_MS = 1_000;
/** For a member with few syncs: within a second, a very slow disk looks like an idle one. */
const FURTHER_WATCH_MS = 4_000;
const DEADLINE_MS = 20_000;

/** `mayForward`: also tries `kubectl port-forward`, which reaches pods that a firewall hides from the API server. */
export async function readMemberTimes(session: Session, pod: Named, mayForward: boolean): Promise<MemberTimes> {
  const { name } = pod;
  try {
    return await measure(session, pod, connectByProxy);
  } catch (error) {
    const forwarded = mayForward && (await measure(session, pod, connectByForward).catch(() => undefined));
    session.signal.throwIfAborted();
    const whyUnknown = isForbidden(error)
      ? "you may not get pods/proxy, which has the members' metrics"
      : `the metrics of ${name} do not answer`;
    return forwarded || { name, whyUnknown };
  }
}

/** Resolves to a function that asks for the metrics. */
type Connect = (session: Session, pod: Named, signal: AbortSignal) => Promise<() => Promise<IncomingMessage>>;

const connectByProxy: Connect = async (session, pod, signal) => () => askMetrics(session, pod, signal);

const connectByForward: Connect = async (session, pod, signal) => {
  const { port } = await forwardPort(session, {
    ...pod,
    verb: 'check',
    kind: 'pod',
    ports: `:${ports.metrics}`,
    signal,
  });
  return () =>
    new Promise((resolve, reject) => get(`http://127.0.0.1:${port}/metrics`, { signal }, resolve).on('error', reject));
};

async function measure(session: Session, pod: Named, connect: Connect): Promise<MeasuredTimes> {
  const done = new AbortController();
  void pause(systemClock, DEADLINE_MS, session.signal).then(() => done.abort());
  try {
    const ask = await connect(session, pod, done.signal);
    const read = async () => text(await ask());
    return await watchMember(pod.name, read, (ms) => pause(systemClock, ms, done.signal));
  } finally {
    done.abort();
  }
}

/** `read` resolves to the member's metrics. */
export async function watchMember(
  name: string,
  read: () => Promise<string>,
  wait: (ms: number) => Promise<void>,
): Promise<MeasuredTimes> {
  const earlier = await read();
  await wait(WATCH_MS);
  const times = parseMemberTimes(name, earlier, await read());
  if (countSamples(times.newSyncs) >= MIN_SAMPLES) return times;
  await wait(FURTHER_WATCH_MS);
  return parseMemberTimes(name, earlier, await read());
}

function parseByPeer(metrics: string, name: string): Map<string, number> {
  const lines = metrics.matchAll(new RegExp(`^${name}\\{.*(?:To|Remote)="(\\w+)".*\\} (\\S+)`, 'gm'));
  return new Map([...lines].map(([, id, value]) => [id!, Number(value)]));
}

function listUnreached(earlier: string, later: string): string[] {
  const countFailures = (metrics: string) => parseByPeer(metrics, 'etcd_network_peer_sent_failures_total');
  const before = countFailures(earlier);
  return [
    ...[...countFailures(later)].filter(([id, count]) => count > (before.get(id) ?? 0)),
    ...[...parseByPeer(later, 'etcd_network_active_peers')].filter(([, active]) => active === 0),
  ].map(([id]) => id);
}

/** Throws if the text is not a member's. */
function parseMemberTimes(name: string, earlier: string, later: string): MeasuredTimes {
  const [before, syncs] = [earlier, later].map((page) =>
    parseHistograms(page, 'etcd_disk_wal_fsync_duration_seconds').get(''),
  );
  const startedAt = 1000 * Number(/^process_start_time_seconds (\S+)/m.exec(later)?.[1]);
  if (!before || !syncs || !startedAt) throw new Error(`the answer of ${name} has no times`);
  const parseTrips = (metrics: string) => parseHistograms(metrics, 'etcd_network_peer_round_trip_time_seconds', 'To');
  const oldTrips = parseTrips(earlier);
  const roundTrips = parseTrips(later);
  return {
    name,
    startedAt,
    syncs,
    newSyncs: subtractBuckets(syncs, before),
    hasWaitingWrites: [earlier, later].every((page) => /^etcd_server_proposals_pending [1-9]/m.test(page)),
    roundTrips,
    newRoundTrips: new Map([...roundTrips].map(([id, trips]) => [id, subtractBuckets(trips, oldTrips.get(id) ?? [])])),
    unreached: listUnreached(earlier, later),
  };
}
