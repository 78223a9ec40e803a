/** Decides when a policy makes up for a snapshot that has failed, or whose archive no longer restores. */
import type { RaftSnapshotPolicy } from '../../../api/policy.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import { backoffMs } from '../../../base/backoff.ts';
import { MINUTE_MS } from '../../../base/time-units.ts';
import type { Live } from '../../../kube/objects.ts';
import {
  describeState,
  isSound,
  judgeArchive,
  lacksKey,
  newestFirst,
  usesOf,
  usesWithKey,
} from '../../resources/backups/restorable.ts';
import { BASE, INTERIM, POLICY, REPLACEMENT, SCHEDULED_AT } from '../../resources/labels.ts';
import { MAX_RETRY_MS } from '../../runtime/retry.ts';
import { isAhead, latestDue, readSchedule, ScheduleError } from '../../schedule/index.ts';
import { failedWith } from '../snapshot/snapshot-status.ts';
import { delayMsOf } from './delay.ts';
import type { Failures } from './policy-failures.ts';
import type { ExtraRun, PolicyObserved } from './policy-types.ts';

type Observed = PolicyObserved<RaftSnapshotPolicy, RaftSnapshot>;

const FIRST_PAUSE_MS = 2 * MINUTE_MS;
/** Only another spec helps with these. A full store and a refused key can be fixed without one. */
const PERMANENT_CODES = ['STORE_NOT_LOCKABLE', 'STORE_SPEC_INVALID'];

const isInterim = ({ metadata }: RaftSnapshot): boolean => metadata.annotations?.[INTERIM] !== undefined;

/** The complete snapshots that were taken of the policy's cluster into its store, the newest first. */
function listTaken({ policy: { spec }, runs, ofCluster = runs }: Observed): Live<RaftSnapshot>[] {
  return ofCluster
    .filter((snapshot) => snapshot.spec.storeName === spec.storeName && snapshot.spec.copyOf === undefined)
    .filter((snapshot) => judgeArchive(snapshot) !== undefined)
    .sort(newestFirst);
}

/**
 * Whether the newest regular snapshot lacks its key. An extra one is then interim: it must not push out an archive
 * whose key may come back.
 */
export function awaitsKey(observed: Observed): boolean {
  const regular = listTaken(observed).find((snapshot) => !isInterim(snapshot));
  return regular !== undefined && lacksKey(regular);
}

/** Those of other policies do not count: they would hide a policy that always fails. */
export function listStandIns(observed: Observed): Live<RaftSnapshot>[] {
  const { consecutiveFailures = 0, lastFailedTime = '' } = observed.policy.status ?? {};
  if (consecutiveFailures === 0) return [];
  return listTaken(observed).filter(
    (snapshot) =>
      snapshot.metadata.labels?.[POLICY] === undefined &&
      isSound(snapshot) &&
      (snapshot.status?.completionTime ?? '') > lastFailedTime,
  );
}

export function planMakeUp(observed: Observed, now: Date, failures: Failures<RaftSnapshot>): ExtraRun | undefined {
  const { inARow, last, lastTime } = failures;
  const replacement = planReplacement(observed, now);
  if (inARow === 0) return replacement;
  if (last && PERMANENT_CODES.some((code) => failedWith(last, code))) return undefined;
  const notBefore = pauseAfter(lastTime, inARow, now);
  if (replacement) return { ...replacement, notBefore };
  if (isPastDeadline(observed.policy, notBefore > now ? notBefore : now)) return undefined;
  // The retry takes the place of the failed snapshot: it stands for the same day, and an interim one pushes no other
  // out.
  const inherited = Object.entries(last?.metadata.annotations ?? {}).filter(([name]) =>
    [SCHEDULED_AT, BASE, INTERIM].includes(name),
  );
  return {
    isDue: true,
    notBefore,
    why: 'the last snapshot has failed',
    annotations: Object.fromEntries(inherited),
    status: {},
  };
}

function planReplacement(observed: Observed, now: Date): ExtraRun | undefined {
  const taken = listTaken(observed).filter(({ status }) => !isAhead(new Date(status?.completionTime ?? 0), now));
  const [newest] = taken;
  if (newest === undefined || !usesOf(newest).isReplaced) return undefined;
  // A bucket may lose, damage or freeze every new archive at once.
  const inARow = Number(newest.metadata.annotations?.[REPLACEMENT]) || 0;
  const regular = taken.find((snapshot) => !isInterim(snapshot));
  return {
    isDue: true,
    notBefore: inARow === 0 ? undefined : pauseAfter(newest.status?.completionTime, inARow, now),
    why: `the archive of RaftSnapshot "${newest.metadata.name}" is ${describeState(newest)}`,
    annotations: {
      [REPLACEMENT]: `${inARow + 1}`,
      ...(observed.policy.spec.changes && { [BASE]: 'true' }),
      ...(regular && usesWithKey(regular).restores && { [INTERIM]: 'true' }),
    },
    status: {},
  };
}

const pauseAfter = (time: string | undefined, inARow: number, now: Date): Date =>
  time === undefined ? now : new Date(Date.parse(time) + backoffMs(FIRST_PAUSE_MS, MAX_RETRY_MS, inARow - 1));

/** Users set `startingDeadlineSeconds` to keep snapshots out of their busy hours. */
function isPastDeadline(policy: Live<RaftSnapshotPolicy>, start: Date): boolean {
  const { schedule, timeZone, startingDeadlineSeconds } = policy.spec;
  if (startingDeadlineSeconds === undefined) return false;
  const parsed = readSchedule(schedule, timeZone);
  const until = start.getTime() - delayMsOf(policy);
  return (
    parsed instanceof ScheduleError ||
    latestDue(parsed, new Date(until - startingDeadlineSeconds * 1000), new Date(until)) === undefined
  );
}
