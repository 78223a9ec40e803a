/**
 * `spec.changes` and `status.changes` of a RaftSnapshotPolicy: the changes between snapshots, archived as they happen.
 */
import * as Type from 'typebox';
import { count, integer, listOf, text, time } from './schema.ts';

const defaults = { everySeconds: 10, keepDays: 7 };
export const MAX_KEEP_DAYS = 3650;
/** Even for a cluster without writes, the store gets an object this often. */
export const MARKER_MS = 300_000;

export const changesSpec = Type.Object(
  {
    everySeconds: Type.Optional(
      integer(
        `The interval at which changes are written to the store, in seconds. While the store answers, at most twice this time is at risk. Default: ${defaults.everySeconds}.`,
        { minimum: 1, maximum: 3600 },
      ),
    ),
    keepDays: Type.Optional(
      integer(
        `The number of days for which changes are kept, with the snapshots that they build on. With spec.retention.dryRun, no changes are deleted. Default: ${defaults.keepDays}.`,
        { minimum: 1, maximum: MAX_KEEP_DAYS },
      ),
    ),
  },
  {
    description:
      'Archives every change between snapshots, so that any moment can be restored. {} turns it on, and spec.suspend pauses it. It works with the embedded engine and etcd, but not with Vault, Nomad or Consul. Two policies for one cluster and store share the shortest everySeconds and the longest keepDays.',
  },
);

export type ChangesSpec = Type.Static<typeof changesSpec>;

export function fillChangesDefaults(spec: ChangesSpec): Required<ChangesSpec> {
  return { ...defaults, ...spec };
}

/** The type of the policy's condition. A policy without `spec.changes` does not have it. */
export const CHANGES_ARCHIVED = 'ChangesArchived';

/**
 * How often a working operator writes the figures of `status.changes`: while they change, and while the cluster is at
 * rest.
 */
export const STATUS_EVERY_SECONDS = { busy: 60, atRest: 600 } as const;

/** The length of `status.changes.lastGaps`. */
export const MAX_GAPS = 5;

/** The length of `status.changes.earlier`. */
export const MAX_EARLIER_PERIODS = 20;

const gap = Type.Object(
  {
    afterRevision: count('The last revision before the gap.'),
    nextRevision: count('The first revision after the gap that can be restored.'),
    from: Type.Optional(time('The last moment before the gap.')),
    until: Type.Optional(time('The first moment after the gap.')),
  },
  { description: 'A period whose moments cannot be restored.' },
);

export const changesStatus = Type.Object(
  {
    storeName: Type.Optional(text('The RaftSnapshotStore that these figures describe.', 63)),
    clusterId: Type.Optional(text('The ID of the cluster whose changes are being archived.', 64)),
    historyId: Type.Optional(
      text('The folder of the changes, such as ID-2, if an external etcd was restored and has kept its ID.', 80),
    ),
    archivedRevision: Type.Optional(count('The newest revision in the store.')),
    safeUntil: Type.Optional(time('All writes until this time are in the store.')),
    atRiskSeconds: Type.Optional(
      count(
        'The period whose writes were not known to be in the store when this status was written, in seconds. With spec.clusterSelector: the longest of all clusters.',
      ),
    ),
    atRisk: Type.Optional(
      text(
        'What a restore would lose, for people, such as 6s or 12m. It leaves out the time without a majority, in which no client could write.',
        32,
      ),
    ),
    anyMomentSince: Type.Optional(
      time(
        'The earliest moment since the last restore or recovery that can be restored. Every later one can be too, unless it lies in a gap.',
      ),
    ),
    earliestMoment: Type.Optional(time('The earliest moment that can be restored, also from before a restore.')),
    earlier: Type.Optional(
      listOf(
        Type.Object(
          { from: time('The first moment.'), until: time('The last moment.') },
          { description: 'A period whose moments can be restored.' },
        ),
        {
          description:
            'The moments from before the last restore or recovery, oldest first. Absent while no Job archives changes.',
          maxItems: MAX_EARLIER_PERIODS,
        },
      ),
    ),
    gaps: Type.Optional(count('The number of periods since then whose changes are missing.')),
    lastGaps: Type.Optional(listOf(gap, { description: `The newest gaps, up to ${MAX_GAPS}.`, maxItems: MAX_GAPS })),
    needsSnapshotAfter: Type.Optional(
      count(
        'The policy is about to take a snapshot, because the changes need one of at least this revision to build on.',
      ),
    ),
    wantsSnapshotFor: Type.Optional(
      text(
        'The policy is about to take a snapshot because of changed Users, the Times of undated changes, or the Size of the changes since the last one.',
        32,
      ),
    ),
    undated: Type.Optional(
      listOf(
        Type.Object(
          { from: time('The last time before the period.'), until: time('The first time after it.') },
          { description: 'A period whose changes were archived late.' },
        ),
        {
          description:
            'The periods whose moments can be restored by revision, but not by time, because no snapshot has their times.',
          maxItems: MAX_GAPS,
        },
      ),
    ),
    updateTime: Type.Optional(time('The time when these figures were written.')),
    job: Type.Optional(text('The Job that archives the changes.', 63)),
  },
  {
    description:
      'How far changes are archived, with spec.changes. The figures are updated once a minute, and every ten minutes for a cluster at rest: the metrics and the web UI have newer ones.',
  },
);

export type ChangesStatus = Type.Static<typeof changesStatus>;

/** As kubectl prints ages: in the largest unit of which there are at least two. */
export function describeRisk(atRiskSeconds: number): string {
  const units = [
    ['d', 86_400],
    ['h', 3600],
    ['m', 60],
  ] as const;
  const [unit, size] = units.find(([, seconds]) => atRiskSeconds >= 2 * seconds) ?? ['s', 1];
  return `${Math.floor(atRiskSeconds / size)}${unit}`;
}

export const series = {
  firstTime: time('The time of the first snapshot in the present series.'),
  lastTime: time('The time of the last one.'),
};

export const snapshotsForChanges = Type.Object(
  {
    ...series,
    historyId: Type.Optional(text('The history of the cluster that they were for. A new one begins a new series.', 80)),
    wanted: Type.Optional(
      Type.Object(series, {
        description: 'The separate series for Users and Times in status.changes.wantsSnapshotFor.',
      }),
    ),
  },
  {
    description:
      'The extra snapshots that the policy took for spec.changes. While changes keep needing one, the pauses between them grow, up to an hour.',
  },
);
