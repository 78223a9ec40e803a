/** Takes the verified state of a snapshot to a later revision, by the archived changes behind it. It first proves that both are of one history. */
import type { FileHandle } from 'node:fs/promises';
import type { EngineType } from '../../api/engine.ts';
import type { RevisionTime } from '../../base/revision-times.ts';
import { findRunFrom, findRuns } from '../changes/change-chain.ts';
import { parseFolder } from '../changes/change-keys.ts';
import type { ChangeEntry } from '../changes/change-object.ts';
import { findReach } from '../changes/find-reach.ts';
import type { StoredChanges } from '../changes/list-changes.ts';
import { MissingChanges } from '../changes/nearest-moments.ts';
import { ChangeRange, type RangeOptions, type ReadingStore } from '../changes/read-range.ts';
import { momentMissing } from '../format/moment.ts';
import { ArchiveError, type Keys } from '../format/types.ts';
import { appendChanges, openForChanges } from './rebuild/append-changes.ts';
import { compareHistories } from './same-history.ts';
import { stateForms } from './state-forms.ts';

export interface PlannedChanges {
  readonly folder: string;
  /** The history ends at this revision. */
  readonly until: number;
  /** The objects that the folder had for it. Without them, or if one is gone, the folder is listed. */
  readonly objects?: readonly StoredChanges[] | undefined;
}

export interface ApplyOptions extends PlannedChanges, Pick<RangeOptions, 'timesFor' | 'spoolFolder'> {
  /** Whose form the file has. */
  readonly engine: EngineType;
  /** Of the snapshot. */
  readonly clusterId: string;
  /** For objects that are encrypted. */
  readonly keys?: Keys | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface AppliedChanges {
  readonly folder: string;
  /** The revision of the snapshot. */
  readonly after: number;
  /** How many changes were appended. */
  readonly count: number;
  /** By the clock of the pod that archived them. In no order, and also of other revisions. */
  readonly times: readonly RevisionTime[];
}

/** How many changes behind the snapshot are compared with the keys in it. */
const MAX_PROBED = 1000;

/**
 * Changes `file` in place; after a failure it is useless. Changes nothing if the state has the revision `until` already. Throws
 * `ARCHIVE_MOMENT_MISSING` if a revision is missing, or if the changes are of another history.
 */
export async function applyChanges(
  store: ReadingStore,
  file: FileHandle,
  { engine, clusterId, folder, until, objects: planned, keys, signal, timesFor, spoolFolder }: ApplyOptions,
): Promise<AppliedChanges> {
  const base = await stateForms[engine].openHistory(file);
  const after = base.newest;
  if (parseFolder(folder)?.clusterId !== clusterId)
    throw momentMissing(`${folder} is no folder of changes of the cluster ${clusterId}, which the snapshot is of`);
  if (until < after || (until === after && planned === undefined)) return { folder, after, count: 0, times: [] };
  const isEnough = ({ last }: { readonly last: number }) => last >= until;
  const objects = planned ?? (await findReach(store, folder, after, { isEnough, signal })).objects;
  const reading = { objects, keys, signal, spoolFolder };

  const probe: ChangeEntry[] = [];
  // The last revision of the snapshot must come again as it is, if an object has it.
  const overlaps = (findRunFrom(findRuns(objects), after)?.first ?? after + 1) <= after;
  if (overlaps)
    try {
      const overlap = new ChangeRange(store, folder, { ...reading, after: after - 1, until: after });
      for await (const changes of overlap) for (const change of changes) probe.push(change);
    } catch (error) {
      // The moment does not need that object. It is older than the snapshot, and may have a key that was replaced since.
      const isSealed = error instanceof ArchiveError && error.code.startsWith('ARCHIVE_KEY_');
      if (!(error instanceof MissingChanges || isSealed)) throw error;
    }
  const range = new ChangeRange(store, folder, { ...reading, after, until, timesFor });
  const pieces = range[Symbol.asyncIterator]();
  try {
    const first = (await pieces.next()).value ?? [];
    const { note, findMismatch } = compareHistories(base, probe, first.slice(0, MAX_PROBED));
    const opened = await openForChanges(file, engine, note, signal);
    const mismatch = findMismatch();
    if (mismatch !== undefined)
      throw momentMissing(
        `the changes in ${folder} are of another history than this snapshot: they differ at revision ${mismatch}. The cluster was probably restored by other means, and kept its ID`,
      );
    if (until === after) return { folder, after, count: 0, times: [] };
    async function* all() {
      yield first;
      yield* pieces;
    }
    const { count } = await appendChanges(opened, all(), range.leases, signal);
    return { folder, after, count, times: range.times };
  } finally {
    await pieces.return();
  }
}
