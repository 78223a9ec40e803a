/** The history that `compact --keep` keeps: read from the flag, and said back to the user. */
import type { AnyCluster } from '../../api/cluster.ts';
import type { RaftCompactionSpec } from '../../api/compaction.ts';
import { firstSeen, reachedAt } from '../../base/revision-times.ts';
import type { Live } from '../../kube/objects.ts';
import { counted } from '../../operator/resources/words/units.ts';
import { durationIn } from '../archive/typed-time.ts';
import { describeTime, type Fact } from './consent.ts';
import { UsageError } from './flags/flag.ts';
import { formatDuration, parseCount } from './flags/moment-words.ts';
import { readRevisionRecord } from './revision-lookup.ts';
import type { Session } from './session.ts';

type Kept = Pick<RaftCompactionSpec, 'keepRevisions' | 'keepSeconds'>;

/** The most that `spec.keepSeconds` takes. */
const MAX_DAYS = 365;

export function parseKeep(keep: string): Kept {
  const keepRevisions = parseCount(keep);
  if (keepRevisions !== undefined) return { keepRevisions };
  const keepSeconds = Math.ceil((durationIn(keep) ?? 0) / 1000);
  if (keepSeconds === 0)
    throw new UsageError(`--keep is "${keep}": use a number of revisions such as 1000, or a time such as 2h`);
  if (keepSeconds > MAX_DAYS * 86_400)
    throw new UsageError(`--keep is "${keep}": use at most ${MAX_DAYS}d, or leave it out to keep all old revisions`);
  return { keepSeconds };
}

/** The operator counts back from when it begins, so its revision may be a later one than that which is named here. */
export async function describeKept(session: Session, cluster: Live<AnyCluster>, kept: Kept): Promise<Fact[]> {
  const { keepRevisions = 0, keepSeconds } = kept;
  const { times: all = [], since = 0 } = (await readRevisionRecord(session, cluster)) ?? {};
  // Samples from before a restore are of a history that the cluster does not have.
  const times = all.filter(({ time }) => time >= since);
  const before = (revision: number) =>
    `all old revisions before revision ${revision}, or a later one if clients have just written`;
  if (keepSeconds !== undefined) {
    const time = session.now - keepSeconds * 1000;
    const { revision } = reachedAt(times, time) ?? {};
    const unknown = 'all old revisions before this time, if the operator knows its revision. Otherwise none';
    return [
      ['Keeps', `the present data, and the revisions of the last ${formatDuration(keepSeconds)}`],
      ['Deletes', revision === undefined ? unknown : before(revision)],
      ['Time', describeTime(session, time)],
    ];
  }
  const keeps = ['Keeps', `the present data, and the last ${counted(keepRevisions, 'revision')}`] as const;
  const present = Math.max(cluster.status?.revision ?? 0, times.at(-1)?.revision ?? 0);
  if (present === 0) return [keeps, ['Deletes', 'all older revisions. The cluster has not reported its revision yet']];
  if (present - keepRevisions <= 1)
    return [keeps, ['Deletes', `nothing, unless clients have just written: the cluster is at revision ${present}`]];
  const reached = firstSeen(times, present - keepRevisions);
  return [
    keeps,
    ['Deletes', before(present - keepRevisions)],
    ['Time', reached ? `${describeTime(session, reached.time)} or earlier` : 'unknown'],
  ];
}
