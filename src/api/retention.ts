/** Which snapshots are kept: the same fields for the snapshots of a policy and for their copies. */
import * as Type from 'typebox';
import { atLeastMebibytes, count, flag, integer, listOf, quantity, rules, text, time } from './schema.ts';

/** Not in the schema: a stored 7 could not be told from one that a user has written beside `maxAgeDays`. */
export const DEFAULT_LAST = 7;

const periods = (description: string) => Type.Optional(integer(description, { minimum: 0, maximum: 10_000 }));

/** Without the minimum, a forgotten unit would delete nearly all archives. `path` is for the message. */
export const maxTotalSize = (path: string) =>
  Type.Optional(
    quantity(
      "The largest total size of a cluster's archives, such as 500Gi. Beyond it, the oldest are deleted, even if another field keeps them. Interim snapshots are deleted first. The last successful and the last verified snapshot are never deleted. Default: no limit.",
      rules({
        rule: atLeastMebibytes(1),
        message: `${path}.maxTotalSize must be at least 1Mi: write an amount with its unit, such as 500Gi`,
      }),
    ),
  );

/** A snapshot stays if any of these rules keeps it. */
export const retentionFields = {
  last: Type.Optional(
    integer(
      `The number of newest successful snapshots to keep, whatever else is set. The last successful snapshot is never deleted. If the cluster was created again under the same name, the last successful snapshot of each earlier cluster is kept too, up to this many. That of a cluster whose data no restore has continued is kept for at least seven such clusters. Default: ${DEFAULT_LAST}.`,
      { minimum: 1, maximum: 10_000 },
    ),
  ),
  hourly: periods(
    'The number of hourly snapshots to keep: the newest successful one of each hour. Hours without a snapshot do not count. All periods are in the time zone of spec.timeZone.',
  ),
  daily: periods(
    'The number of daily snapshots to keep: the newest successful one of each day. Days without a snapshot do not count. A snapshot belongs to the day on which it was due.',
  ),
  weekly: periods(
    'The number of weekly snapshots to keep: the newest successful one of each week. Weeks without a snapshot do not count, and weeks begin on Monday.',
  ),
  monthly: periods(
    'The number of monthly snapshots to keep: the newest successful one of each month. Months without a snapshot do not count.',
  ),
  yearly: periods(
    'The number of yearly snapshots to keep: the newest successful one of each year. Years without a snapshot do not count.',
  ),
  maxAgeDays: Type.Optional(
    integer(
      'The largest age of snapshots, in days. Without last, hourly, daily, weekly, monthly and yearly, all younger ones are kept. Older ones are deleted, even if another field keeps them. The last successful and the last verified snapshot are never deleted. Default: no limit.',
      { minimum: 1, maximum: 36_500 },
    ),
  ),
  maxTotalSize: maxTotalSize('spec.retention'),
  dryRun: Type.Optional(
    flag(
      'Whether to delete no successful snapshot, and only list those that would be deleted in status.retention. Use this to try new settings. Default: false.',
    ),
  ),
};

export const retention = (description: string) => Type.Object(retentionFields, { description, default: {} });

const fields = Type.Object(retentionFields);
export type RetentionSpec = Type.Static<typeof fields>;

export interface FilledRetention extends RetentionSpec {
  readonly last: number;
  /** All snapshots that are younger than this are kept. */
  readonly youngerThanDays?: number | undefined;
}

export const periodFields = ['hourly', 'daily', 'weekly', 'monthly', 'yearly'] as const;

export const hasPeriods = (spec: RetentionSpec): boolean => periodFields.some((field) => spec[field]);

export function fillRetention(spec: RetentionSpec): FilledRetention {
  const hasCounts = spec.last !== undefined || hasPeriods(spec);
  return { ...spec, last: spec.last ?? DEFAULT_LAST, youngerThanDays: hasCounts ? undefined : spec.maxAgeDays };
}

export const retentionStatus = Type.Object(
  {
    snapshots: count('The number of successful snapshots of this policy.'),
    sizeBytes: count('The total size of their archives, in bytes.'),
    next: Type.Optional(
      Type.Object(
        {
          name: text('The name of the RaftSnapshot.', 253),
          time: time('The time when it will be deleted, if all snapshots until then succeed.'),
        },
        { description: 'The next successful snapshot that will be deleted. Empty if none will be for a long time.' },
      ),
    ),
    wouldDelete: Type.Optional(
      Type.Object(
        {
          snapshots: count('The number of these snapshots.'),
          names: listOf(text('The name of a RaftSnapshot.', 253), {
            description: 'The names of the oldest of them, up to 20.',
            maxItems: 20,
          }),
        },
        { description: 'The snapshots that would be deleted now without spec.retention.dryRun.' },
      ),
    ),
  },
  { description: 'The effect of spec.retention. The field status.keptFor of each RaftSnapshot says why it is kept.' },
);

export type RetentionStatus = Type.Static<typeof retentionStatus>;
