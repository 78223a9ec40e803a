/** Finds the revision that a user means by a moment, in a state that has it in its history. */
import { expectRevision } from '../archive/moment.ts';
import { type RevisionTimes, reachedAt } from '../archive/revision-times.ts';
import { ArchiveError } from '../archive/types.ts';
import { type DigestOptions, inTurns } from '../engines/digest/digest-file.ts';
import { type Deletion, describeUnreadable, KeyDeletions } from '../engines/key-deletions.ts';
import type { StateHistory } from '../engines/state-history.ts';
import { timeOf } from '../stores/parse-answers.ts';
import type { Flags } from './job-flags.ts';
import type { MomentResult } from './result.ts';

export type Moment =
  | { readonly kind: 'revision'; readonly revision: number }
  /** In milliseconds. */
  | { readonly kind: 'time'; readonly time: number }
  /** Deletions that began before the revision `notBefore` do not count. */
  | { readonly kind: 'beforeDeletion'; readonly key: string; readonly notBefore?: number }
  | { readonly kind: 'last' };

/** The flags have been checked: there is exactly one of them. */
export function momentFrom({ revision, time, 'before-deletion-of': key }: Flags): Moment {
  if (revision !== undefined) return { kind: 'revision', revision: Number(revision) };
  if (time !== undefined) return { kind: 'time', time: timeOf(time)!.getTime() };
  return key === undefined ? { kind: 'last' } : { kind: 'beforeDeletion', key };
}

/** The data at the moment, as the result of a Job tells them. */
export type MomentFacts = Omit<MomentResult, 'key'>;

/** How long before a requested time the nearest known revision may have been reached. */
const NEAR_MS = 600_000;
/** The most revisions that a message names. */
const mostNamed = 5;

/** Throws `ARCHIVE_MOMENT_MISSING` if the history does not contain the moment. */
export async function factsAt(
  history: StateHistory,
  times: RevisionTimes,
  moment: Moment,
  options: DigestOptions,
): Promise<MomentFacts> {
  const { revision, notes = [] } = await findRevision(history, times, moment, options.signal);
  expectRevision(revision, history);
  const live = history.places();
  const fingerprint = await history.fingerprint(revision, { ...options, live });
  const reached = times.find((one) => one.revision >= revision);
  return {
    ...fingerprint,
    recordsHash: await history.recordsHash(revision, live, options.signal),
    oldestRevision: history.oldest,
    newestRevision: history.newest,
    ...(reached === undefined ? {} : { reachedAt: new Date(reached.time).toISOString() }),
    ...(notes.length === 0 ? {} : { notes }),
  };
}

interface Found {
  readonly revision: number;
  readonly notes?: readonly string[];
}

async function findRevision(
  history: StateHistory,
  times: RevisionTimes,
  moment: Moment,
  signal: AbortSignal | undefined,
): Promise<Found> {
  switch (moment.kind) {
    case 'revision':
      return moment;
    case 'last':
      return { revision: history.newest };
    case 'time':
      return { revision: revisionAt(times, moment.time) };
    case 'beforeDeletion':
      return findBeforeDeletion(history, moment, signal);
  }
}

async function findBeforeDeletion(
  history: StateHistory,
  { key, notBefore = 0 }: Extract<Moment, { kind: 'beforeDeletion' }>,
  signal: AbortSignal | undefined,
): Promise<Found> {
  const { oldest, newest } = history;
  const found = new KeyDeletions(Buffer.from(key), oldest);
  await inTurns(history.changes(found.note), signal);
  const name = JSON.stringify(key);
  const deletions = found.all.filter(({ began }) => began >= notBefore);
  const last = deletions.at(-1);
  const doubts = [last?.unreadable, found.unreadable].flatMap((one) => (one ? [describeUnreadable(name, one)] : []));
  if (last === undefined)
    throw missing(
      [`key ${name} was not deleted between revision ${oldest} and revision ${newest}`, ...doubts].join('; '),
    );
  const { began, ended, created } = last;
  if (began <= oldest)
    throw new CompactedDeletion(
      `Kubernetes had begun to delete key ${name} by revision ${began}, and the revisions before ${oldest} are compacted`,
      created ?? 0,
    );
  const end = ended === undefined ? 'has not finished' : `finished at revision ${ended}`;
  const notes = [
    ...(deletions.length > 1 ? [severalDeletions(name, deletions)] : []),
    ...(began === ended ? [] : [`Kubernetes began to delete key ${name} at revision ${began}, and ${end}`]),
    ...doubts,
  ];
  return { revision: began - 1, notes };
}

function severalDeletions(name: string, deletions: readonly Deletion[]): string {
  const named = deletions.slice(-mostNamed).map(({ began }) => began);
  const more = deletions.length > mostNamed ? ` (the last ${mostNamed} of ${deletions.length})` : '';
  return `key ${name} was deleted at revisions ${named.join(', ')}${more}. The last deletion counts`;
}

/** A history has the end of a deletion, and not the moment before it. */
class CompactedDeletion extends ArchiveError {
  /** The revision that created the deleted key. */
  readonly created: number;

  constructor(message: string, created: number) {
    super('ARCHIVE_MOMENT_MISSING', message);
    this.created = created;
  }
}

/** The moment to look for in older histories after this refusal. They may have an earlier deletion of the key, which is not the one meant. */
export function narrowMoment(moment: Moment, refusal: Error): Moment {
  const isNarrowed = moment.kind === 'beforeDeletion' && refusal instanceof CompactedDeletion;
  return isNarrowed ? { ...moment, notBefore: refusal.created } : moment;
}

export const missing = (message: string): ArchiveError => new ArchiveError('ARCHIVE_MOMENT_MISSING', message);

/** The newest revision that was certainly reached at that time. Refuses if much may have changed between then and that time. */
export function revisionAt(times: RevisionTimes, time: number): number {
  const before = reachedAt(times, time);
  const after = times.find((one) => one.time > time);
  const isNear = before !== undefined && time - before.time <= NEAR_MS;
  if (before !== undefined && (isNear || before.revision === after?.revision)) return before.revision;
  const known = [before, after].flatMap((one) =>
    one === undefined ? [] : [`revision ${one.revision} was reached by ${new Date(one.time).toISOString()}`],
  );
  throw missing(
    `it is not known which revision was reached at ${new Date(time).toISOString()}${known.length === 0 ? '' : `: ${known.join(', and ')}`}. Name a revision or a deleted key instead: raftsman archive log lists the changes`,
  );
}
