/** When members are compared, what their hashes mean, and which archives that takes out of use. */
import { hibernates, type RaftCluster } from '../../../api/cluster.ts';
import type { Comparison, ComparisonVerdict } from '../../../api/comparison.ts';
import { upTo } from '../../../api/conditions.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import { DAY_MS, HOUR_MS } from '../../../base/time-units.ts';
import { quorumOf } from '../../../engines/engine.ts';
import { isOutvoted, isSound, judgeArchive, newestFirst } from '../../resources/backups/restorable.ts';
import { findDifference, isCompared } from '../../resources/members/odd-members.ts';
import { isAhead } from '../../schedule/index.ts';

/** Daily snapshots end a little less than a day apart on every other day. */
const PAUSE_MS = DAY_MS - HOUR_MS;

/** The snapshot that members are compared with. */
export interface ComparedSnapshot {
  readonly name: string;
  readonly time: string;
  readonly clusterId: string;
  readonly index: number;
  readonly revision: number;
  readonly hash: string;
}

export interface MemberHash {
  readonly name: string;
  readonly id: string;
  /** Absent if it has applied the snapshot's entries, and has not reached its revision. */
  readonly hash?: string;
}

export type HashOutcome = { readonly hashes: readonly MemberHash[] } | { readonly obstacle: string };

export function findDueSnapshot(
  cluster: RaftCluster,
  snapshots: readonly RaftSnapshot[],
  now: Date,
): ComparedSnapshot | undefined {
  const { clusterId, operation, comparison } = cluster.status ?? {};
  // Other operations restart members, or need their disks. A compaction may come every few minutes.
  const isBusy = operation !== undefined && operation.type !== 'Compaction';
  if (!isCompared(cluster) || hibernates(cluster) || isBusy || clusterId === undefined) return undefined;
  // A time in the future is that of a wrong clock, and would put off all comparisons until then.
  const read = (time?: string) => (time === undefined || isAhead(new Date(time), now) ? 0 : Date.parse(time));
  const [newest] = snapshots
    .filter(
      (snapshot) => isSound(snapshot) && snapshot.spec.copyOf === undefined && snapshot.status?.clusterId === clusterId,
    )
    .filter(({ status }) => read(status?.completionTime) > read(comparison?.snapshotTime))
    .sort(newestFirst);
  const { completionTime: time = '', index = 0, revision, hash } = newest?.status ?? {};
  if (newest === undefined || revision === undefined || hash === undefined) return undefined;
  const { verdict } = comparison ?? {};
  // A cure counts only once it is confirmed.
  const isTreated = verdict?.oddMembers?.length !== findDifference(cluster)?.oddMembers?.length;
  if (!isTreated && read(time) - read(verdict?.time) < PAUSE_MS) return undefined;
  return { name: newest.metadata.name, time, clusterId, index, revision, hash };
}

/** The archive has no vote, since its hash is that of one of the members. But a single member has no other witness. */
export function countVotes(snapshot: ComparedSnapshot, hashes: readonly MemberHash[]) {
  const votes = [...hashes.map(({ hash }) => hash), ...(hashes.length === 1 ? [snapshot.hash] : [])];
  const hash = votes.find((vote) => votes.filter((other) => other === vote).length >= quorumOf(votes.length));
  return { hash, odd: hashes.filter((other) => hash === undefined || other.hash !== hash) };
}

export function recordOutcome(
  before: Comparison | undefined,
  snapshot: ComparedSnapshot,
  outcome: HashOutcome,
): Comparison {
  const attempt = { snapshotName: snapshot.name, snapshotTime: snapshot.time };
  if ('obstacle' in outcome) return { ...before, ...attempt, obstacle: upTo(1024, outcome.obstacle) };
  const verdict = judge(snapshot, outcome.hashes, before?.verdict);
  return { ...attempt, agreedTime: verdict.result === 'Agreed' ? snapshot.time : before?.agreedTime, verdict };
}

function judge(snapshot: ComparedSnapshot, hashes: readonly MemberHash[], last?: ComparisonVerdict): ComparisonVerdict {
  const { time, clusterId, revision } = snapshot;
  const votes = countVotes(snapshot, hashes);
  // A member that was odd may have sent its data to another. The two must not outvote the last one with the right data.
  const suspected = last?.clusterId === clusterId ? (last.oddMembers ?? []) : [];
  const trusted = hashes.filter((hash) => hash.hash === votes.hash && !suspected.some(({ id }) => id === hash.id));
  const isDecided = votes.odd.length === 0 || trusted.length >= quorumOf(hashes.length);
  const { hash, odd } = isDecided ? votes : { hash: undefined, odd: hashes };
  const facts = { time, clusterId, revision, hash };
  const oddMembers = odd.map(({ name, id }) => ({ name, id }));
  const archive = `RaftSnapshot "${snapshot.name}"`;
  if (hash === undefined) {
    const all = [...hashes, { ...snapshot, name: archive }].map(
      (hashed) => `${hashed.name} ${hashed.hash?.slice(0, 8) ?? 'none'}`,
    );
    const message = `at revision ${revision}, no majority has the same data${votes.hash ? ' without a member that has differed before' : ''}. The hashes: ${all.join(', ')}`;
    return { ...facts, result: 'NoMajority', oddMembers, message };
  }
  const ofArchive = `${archive} ${hash === snapshot.hash ? "has the majority's data" : 'has other data, and does not count'}`;
  if (odd.length === 0)
    return {
      ...facts,
      result: 'Agreed',
      message: `at revision ${revision}, all members have the same data. ${ofArchive}`,
    };
  const names = odd.map(({ name }) => name).join(' and ');
  const message = `at revision ${revision}, the data of ${names} differ from the majority's, so clients may read wrong values. ${ofArchive}`;
  return { ...facts, result: 'Differ', oddMembers, message };
}

/** The snapshots that still lack the condition `Outvoted`, each with its message. */
export function findOutvoted<T extends RaftSnapshot>(
  comparison: Comparison | undefined,
  snapshots: readonly T[],
): [T, string][] {
  const { verdict, agreedTime = '' } = comparison ?? {};
  const marked = new Set(snapshots.filter(isOutvoted).map(({ metadata }) => metadata.name));
  const explain = ({ spec: { copyOf = '' }, status = {} }: T): string | undefined => {
    if (marked.has(copyOf)) return `it is a copy of RaftSnapshot "${copyOf}", which is outvoted`;
    if (verdict?.hash === undefined || status.clusterId !== verdict.clusterId) return undefined;
    if (status.revision === verdict.revision && status.hash !== undefined)
      return status.hash === verdict.hash
        ? undefined
        : `its data differ from those of most members at revision ${status.revision}`;
    const sender = verdict.oddMembers?.find(({ id }) => id === status.memberId);
    // A copy has the time of copying, so it follows its original.
    if (sender === undefined || copyOf !== '' || (status.completionTime ?? '') <= agreedTime) return undefined;
    return `it comes from ${sender.name}, whose data differed from the majority's at revision ${verdict.revision}`;
  };
  return snapshots
    .filter((snapshot) => judgeArchive(snapshot) !== undefined && !isOutvoted(snapshot))
    .sort((a, b) => newestFirst(b, a))
    .flatMap((snapshot): [T, string][] => {
      const why = explain(snapshot);
      return why === undefined ? [] : [[snapshot, `${why}. Restores skip it, unless they name it`]];
    });
}
