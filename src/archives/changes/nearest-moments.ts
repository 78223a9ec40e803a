/** Tells a user which moments can be had in place of one that the archived changes lack. */
import { ArchiveError } from '../format/types.ts';

export interface NearMoment {
  readonly revision: number;
  /** In milliseconds. Absent or 0 if it is not known. */
  readonly time?: number | undefined;
  /** Its ID, if the message is about several. */
  readonly history?: string;
}

export interface Nearest {
  readonly before?: NearMoment | undefined;
  readonly after?: NearMoment | undefined;
}

export const formatMoment = ({ revision, time, history }: NearMoment): string =>
  `revision ${revision}${time ? ` (${new Date(time).toISOString()})` : ''}${history ? ` of history ${history}` : ''}`;

/** One sentence, without its full stop. */
export function describeNearest({ before, after }: Nearest): string {
  if (before && after) return `The nearest moments are ${formatMoment(before)} and ${formatMoment(after)}`;
  if (before) return `The nearest moment is ${formatMoment(before)}, and no later one can be restored`;
  if (after) return `The nearest moment is ${formatMoment(after)}, and no earlier one can be restored`;
  return 'No snapshot leads to these changes';
}

/** No good object in a folder has the revision after `before`. */
export class MissingChanges extends ArchiveError {
  readonly folder: string;
  readonly reason: string;
  readonly before: NearMoment;
  /** The objects that were found to be gone or bad. */
  readonly badKeys: readonly string[];

  constructor(folder: string, reason: string, before: NearMoment, badKeys: readonly string[]) {
    super('ARCHIVE_MOMENT_MISSING', `${reason}. The nearest moment before that is ${formatMoment(before)}`);
    this.folder = folder;
    this.reason = reason;
    this.before = before;
    this.badKeys = badKeys;
  }
}

/** A user has named a time before the oldest snapshot, and no archive reaches back to it. */
export class BeforeFirstMoment extends ArchiveError {
  readonly time: number;
  readonly first: NearMoment;

  constructor(message: string, time: number, first: NearMoment) {
    super('ARCHIVE_MOMENT_MISSING', message);
    this.time = time;
    this.first = first;
  }
}

/** A user has named a time that has not come yet. */
export class FutureMoment extends ArchiveError {
  constructor(message: string) {
    super('ARCHIVE_MOMENT_MISSING', message);
  }
}
