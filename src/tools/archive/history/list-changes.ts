/**
 * Selects the changes in a history, and says how to undo the last one: for `raftsman archive log` and the plugin's
 * `changes`.
 */

import type { Decryption } from '../../../archives/kubernetes/decryption.ts';
import type { FoundKubernetes } from '../../../archives/kubernetes/find-object.ts';
import {
  findEtcdPrefixes,
  isBelowPrefix,
  isLandmarkKey,
  kindOfKey,
  parseObjectKey,
} from '../../../archives/kubernetes/object-keys.ts';
import { type Deletion, describeUnreadable, KeyDeletions } from '../../../archives/moments/key-deletions.ts';
import type { Bound, Span } from '../../../archives/moments/sample-snapshots.ts';
import { type DigestedRecord, runYielding } from '../../../archives/state/digest/digest-file.ts';
import type { ChangeHistory, OnChange } from '../../../archives/state/state-history.ts';
import { reachedAt } from '../../../base/revision-times.ts';
import type { KeySelection } from '../../put-back/selection.ts';
import { type ChangedObject, type ChangeLayout, keyText, type ListedChange } from '../change-lines.ts';
import type { WantedChanges } from '../history-flags.ts';
import { expectKnownObjects } from './absent.ts';
import { ChangeDiffs } from './change-diffs.ts';
import { makeRenewalLookup, makeTimeLookup } from './change-times.ts';
import { type HelmRelease, isRecordKey, parseRecord } from './helm-release.ts';
import type { Dating } from './lease-times.ts';
import { describeNoise, findNoise } from './namespace-noise.ts';
import { RevisionKeys } from './revision-keys.ts';
import type { Selected } from './selection.ts';
import type { ShownChange } from './undo-patch.ts';

export interface Listing extends Dating {
  readonly history: ChangeHistory;
  readonly selected: Selected;
  /** Only for the messages: the history has the decrypted values. */
  readonly decryption: Decryption | undefined;
  /** A namespace's list then leaves out what its controllers write all the time, and tells how much. */
  readonly isForPeople: boolean;
  /** Later revisions are listed without a time. */
  readonly lastDated?: number | undefined;
  /** `longestKey`: in bytes, of the changes that are listed. `findObject` tells which object of Kubernetes a key is. */
  chooseLayout(longestKey: number, findObject: (key: Buffer) => ChangedObject | undefined): ChangeLayout;
  write(text: string): void;
  note(text: string): void;
  readonly signal: AbortSignal;
}

/** How to undo the last change that was listed. Helm's records count only in a list that has nothing else. */
export interface UndoAdvice {
  /** Why it may not bring back all. */
  readonly caveat?: string;
  /** With a revision, the command that restores it has to follow. */
  readonly words: string;
  readonly revision?: number;
  /** What the last change did to its key. An object counts as deleted from its first `Terminating` value on. */
  readonly what: 'created' | 'changed' | 'deleted';
  /** All listed keys of that revision, if a command can name them. */
  readonly keys: KeySelection | undefined;
  /** If the key is that of an object of Kubernetes. */
  readonly object: ChangedObject | undefined;
  /** Set if the user has selected objects. */
  readonly kubernetes: FoundKubernetes | undefined;
  /** The last write of one of Helm's records, in a list of objects or of that record. */
  readonly lastRecord: (HelmRelease & { readonly at: number }) | undefined;
  /** What the last change that was shown did to its object. Absent without `--diff`. */
  readonly change: ShownChange | undefined;
  /** Of the last change. */
  readonly lastRevision: number;
  /** Where the last deletion of that key before the change began. */
  readonly deletedAt: number | undefined;
  /** The history has no later deletion of the key. */
  readonly isLastDeletion: boolean;
  readonly changeCount: number;
  /** 2 stands for more than one. */
  readonly keyCount: number;
  readonly hasOnlyDeletions: boolean;
}

/** How many characters are written at once. */
const blockLength = 64 * 1024;

/** `way`: undefined if no change was listed. `quiet`: the number of writes that `--diff` has only counted. */
export async function listChanges(wanted: WantedChanges, listing: Listing) {
  const { history, selected, decryption, note, signal } = listing;
  const diffs = wanted.diff && new ChangeDiffs({ ...wanted.diff, decryption, note });
  const way = await writeList(wanted, listing, diffs);
  const quiet = diffs?.quiet ?? 0;
  if (way === undefined && quiet === 0) await expectKnownObjects(history, selected, note, signal);
  return { way, quiet };
}

async function writeList(
  wanted: WantedChanges,
  listing: Listing,
  diffs: ChangeDiffs | undefined,
): Promise<UndoAdvice | undefined> {
  const { history, times, renewals, lastDated, selected, write, signal } = listing;
  const span = spanOf(wanted, history, listing);
  const noise = listing.isForPeople ? findNoise(selected) : undefined;
  const isSelected = (key: string) => selected.isWanted(key) && !noise?.(key);
  let hidden = 0;
  const isInSpan = (revision: number) => span.from <= revision && revision <= span.to;
  const isOfKind = (isDeletion: boolean) => wanted.what.includes(isDeletion ? 'delete' : 'put');
  const read = (onChange: OnChange) => runYielding(history.changes(onChange), signal);
  // Looks at all changes twice: the record of a deletion does not tell the version of the key, and the widths of the
  // columns depend on all.
  const deleted = new Map<string, number | undefined>();
  let longestKey = 0;
  let lastKey = '';
  const landmarks = new Set<string>();
  await read((buffer, record, revision, isDeletion) => {
    const key = buffer.toString('latin1', record.keyAt, record.keyEnd);
    if (isLandmarkKey(key)) landmarks.add(key);
    if (!isInSpan(revision) || !selected.isWanted(key)) return;
    if (noise?.(key)) {
      if (isOfKind(isDeletion)) hidden++;
      return;
    }
    diffs?.plan(key, isDeletion ? undefined : record.version);
    if (!isOfKind(isDeletion)) return;
    lastKey = key;
    longestKey = Math.max(longestKey, key.length);
    if (isDeletion && !diffs) deleted.set(key, undefined);
  });

  const findObject = makeObjectLookup(findEtcdPrefixes(landmarks));
  const output = new ListWriter(listing.chooseLayout(longestKey, findObject), write);
  const timeOf = renewals ? makeRenewalLookup(times, renewals) : makeTimeLookup(times, lastDated);
  const together = new RevisionKeys();
  let deletions = new KeyDeletions(Buffer.from(lastKey, 'latin1'), history.oldest);
  await read((buffer, record, revision, isDeletion, readValue) => {
    deletions.note(buffer, record, revision, isDeletion, readValue);
    const key = buffer.toString('latin1', record.keyAt, record.keyEnd);
    if (revision > span.to || !isSelected(key)) return;
    const version = isDeletion ? undefined : record.version;
    const earlier = diffs?.advance(key, version, isInSpan(revision), readValue);
    const deletedVersion = earlier?.version ?? deleted.get(key);
    if (deleted.has(key)) deleted.set(key, version);
    if (!isInSpan(revision) || !isOfKind(isDeletion)) return;
    const time = timeOf(revision);
    const diff = diffs?.compare(key, earlier, time?.absentAt);
    if (diffs && !diff) return;
    const change = describeRecord(buffer, record, revision, version ?? deletedVersion, isDeletion);
    const isFolded = noise && diff && version === 1;
    output.add({ ...change, time, diff: isFolded ? { ...diff, lines: [] } : diff }, key);
    together.note(change);
  });
  const last = output.end();
  if (hidden > 0) listing.note(describeNoise(hidden));
  if (last === undefined) return undefined;
  const key = Buffer.from(last.key, 'latin1');
  // The last change in the span may be one that is only counted, or one of Helm's records.
  if (last.key !== lastKey) {
    deletions = new KeyDeletions(key, history.oldest);
    await read(deletions.note);
  }
  const { revision, version } = last;
  const deletion = deletions.all.find(({ began, ended = revision }) => began <= revision && revision <= ended);
  const earlier = deletions.all.findLast(({ ended = revision }) => ended < revision);
  const what = deletion ? 'deleted' : version === 1 ? 'created' : 'changed';
  const kubernetes = selected.of === 'objects' ? selected.kubernetes : undefined;
  const written = kubernetes || last.isRecord ? output.lastRecord : undefined;
  const record = written && findObject(Buffer.from(written.key, 'latin1'));
  const release = record && parseRecord(record);
  return {
    ...adviseWayBack(history, keyText(key), revision, deletion),
    what,
    keys: together.select(selected.of === 'keys' ? selected.prefix : ''),
    object: findObject(key),
    kubernetes,
    lastRecord: release && { ...release, at: written.revision },
    change: diffs?.last,
    lastRevision: revision,
    deletedAt: earlier?.began,
    isLastDeletion: earlier === deletions.all.at(-1),
    ...output.counts,
  };
}

const describeRecord = (
  buffer: Buffer,
  record: DigestedRecord,
  revision: number,
  version: number | undefined,
  isDeletion: boolean,
): ListedChange => ({
  revision,
  what: isDeletion ? 'delete' : 'put',
  key: buffer.subarray(record.keyAt, record.keyEnd),
  version,
  bytes: record.valueEnd - record.valueAt,
  lease: BigInt(record.lease) === 0n ? undefined : BigInt.asUintN(64, BigInt(record.lease)).toString(16),
  time: undefined,
});

/** `key`: bytes as latin1. `isRecord`: of Helm. */
type LastChange = Pick<ListedChange, 'revision' | 'version'> & { readonly key: string; readonly isRecord: boolean };

class ListWriter {
  readonly #layout: ChangeLayout;
  readonly #write: (text: string) => void;
  #block = '';
  #last: LastChange | undefined;
  lastRecord: LastChange | undefined;
  #firstKey: string | undefined;
  readonly counts = { changeCount: 0, keyCount: 1, hasOnlyDeletions: true };

  constructor(layout: ChangeLayout, write: (text: string) => void) {
    this.#layout = layout;
    this.#write = write;
  }

  add(change: ListedChange, key: string): void {
    this.#firstKey ??= key;
    this.counts.changeCount++;
    if (key !== this.#firstKey) this.counts.keyCount = 2;
    this.counts.hasOnlyDeletions &&= change.what === 'delete';
    const { head, between = '' } = this.#layout;
    this.#block += (this.#last === undefined ? head : between) + this.#layout.line(change);
    const last = { key, isRecord: isRecordKey(key), revision: change.revision, version: change.version };
    if (last.isRecord && change.what === 'put') this.lastRecord = last;
    if (!last.isRecord || this.#last?.isRecord !== false) this.#last = last;
    if (this.#block.length < blockLength) return;
    this.#write(this.#block);
    this.#block = '';
  }

  end(): LastChange | undefined {
    const rest = this.#block + ((this.#last === undefined ? this.#layout.empty : this.#layout.end) ?? '');
    if (rest !== '') this.#write(rest);
    return this.#last;
  }
}

function makeObjectLookup(prefixes: readonly string[]): (key: Buffer) => ChangedObject | undefined {
  return (bytes) => {
    const key = bytes.toString('latin1');
    // The prefix of one Kubernetes may be below that of another, and is sorted after it.
    const prefix = prefixes.findLast((prefix) => isBelowPrefix(prefix, key));
    const parsed = prefix === undefined ? undefined : parseObjectKey(prefix, key);
    return (
      parsed && {
        ...parsed,
        kind: kindOfKey(parsed),
        prefix: prefix!,
        etcdPrefix: prefixes.length > 1 ? prefix : undefined,
      }
    );
  };
}

/**
 * If the last change, at revision `last`, is a step of a deletion by Kubernetes, the way leads before its first step.
 */
function adviseWayBack(
  { oldest }: ChangeHistory,
  key: string,
  last: number,
  deletion: Deletion | undefined,
): Pick<UndoAdvice, 'caveat' | 'words' | 'revision'> {
  const { began = last, unreadable } = deletion ?? {};
  if (began <= oldest)
    return {
      words: `Kubernetes had begun to delete ${key} by revision ${began}. What was there before is compacted: an older archive may have it`,
    };
  if (began < last)
    return {
      words: `Kubernetes began to delete ${key} at revision ${began}. To restore what was there before:`,
      revision: began - 1,
    };
  const caveat = unreadable && `Note: ${describeUnreadable(key, unreadable)}`;
  return { caveat, words: 'To restore what was there before the last change:', revision: last - 1 };
}

interface ListedSpan {
  readonly from: number;
  readonly to: number;
  /** Begins later than asked for: what was before is compacted. */
  readonly isShort: boolean;
}

/** A time that lies between two known ones takes the changes between these as well. */
export function spanOf(
  { since, until }: Span,
  { oldest, newest }: ChangeHistory,
  { times, renewals = times }: Dating,
): ListedSpan {
  const first = (bound: Bound) =>
    'revision' in bound ? bound.revision : (reachedAt(times, bound.time)?.revision ?? 0) + 1;
  const last = (bound: Bound) =>
    'revision' in bound ? bound.revision : (renewals.find(({ time }) => time >= bound.time)?.revision ?? newest);
  const wanted = since === undefined ? undefined : first(since);
  return {
    // Of the changes until the last compaction, only some are left.
    from: Math.max(oldest + 1, wanted ?? 0),
    to: until === undefined ? newest : last(until),
    isShort: oldest > 1 && wanted !== undefined && wanted <= oldest,
  };
}
