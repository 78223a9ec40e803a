/**
 * Tells whether archived changes are of the same history as a state. An etcd that its owner restores may keep its ID,
 * and use revisions again.
 */
import type { ChangeEntry } from '../changes/change-object.ts';
import { RecordView } from '../format/etcd/record-view.ts';
import type { RevisionSpan } from '../format/moment.ts';
import type { DigestedRecord } from './digest/digest-file.ts';
import type { OnChange } from './state-history.ts';

type Numbers = Pick<DigestedRecord, 'createRevision' | 'version'>;

export interface HistoryComparison {
  /** To be called for each change in the state. */
  readonly note: OnChange;
  /** After that: a revision at which they contradict each other, or undefined. */
  findMismatch(): number | undefined;
}

/**
 * `overlap`: all changes of the state's last revision, or none. `next`: the first changes after it,
 * each of which must go on from the version that its key has.
 */
export function compareHistories(
  state: RevisionSpan,
  overlap: readonly ChangeEntry[],
  next: readonly ChangeEntry[],
): HistoryComparison {
  const view = new RecordView();
  const readKey = ({ record }: ChangeEntry) => {
    view.read(record, 0, record.length);
    return record.toString('latin1', view.keyAt, view.keyEnd);
  };
  const { newest, oldest } = state;
  // A compaction leaves only some changes of its own revision.
  const isCompared = overlap.length > 0 && newest > oldest;
  const expected = new Map(overlap.map((change) => [readKey(change), change]));
  // An equal revision is proof enough, and saves a look at each key of the state.
  const versions = new Map<string, Numbers | undefined>(
    isCompared ? [] : next.map((change) => [readKey(change), undefined]),
  );
  let count = 0;
  let isEqual = true;
  const note: OnChange = (buffer, record, revision, isDeletion, readValue) => {
    if (isCompared && revision !== newest) return;
    const key = buffer.toString('latin1', record.keyAt, record.keyEnd);
    const { createRevision, version } = record;
    if (versions.has(key)) versions.set(key, isDeletion ? undefined : { createRevision, version });
    if (revision !== newest || overlap.length === 0) return;
    const other = isCompared ? overlap[count++] : expected.get(key);
    isEqual &&= other !== undefined && readKey(other) === key && other.isDeletion === isDeletion;
    if (!isEqual || isDeletion) return;
    isEqual =
      view.createRevision === createRevision &&
      view.version === version &&
      readValue().equals(other!.record.subarray(view.valueAt, view.valueEnd));
  };
  const findMismatch = () => {
    if (!isEqual || (isCompared && count !== overlap.length)) return newest;
    if (isCompared) return undefined;
    return next.find((change) => {
      const key = readKey(change);
      const before = versions.get(key);
      const { createRevision, version } = view;
      versions.set(key, change.isDeletion ? undefined : { createRevision, version });
      if (change.isDeletion) return before === undefined;
      return version !== (before?.version ?? 0) + 1 || createRevision !== (before?.createRevision ?? change.revision);
    })?.revision;
  };
  return { note, findMismatch };
}
