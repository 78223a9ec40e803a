/**
 * Names the objects that hold a cluster's changes:
 * `NAMESPACE.changes/CLUSTER/CLUSTERID/LAST-from-FIRST-TIME-xxxxxxxx.log`. They lie outside of `NAMESPACE/`, so that a
 * list of archives does not grow with them.
 */
import { changesRoot } from '../stores/archive-key.ts';

/** What the key of an object tells. */
export interface ChangeName {
  /** With its last slash. */
  readonly folder: string;
  /** The object has all changes of these revisions. A marker has none: its `first` is `last + 1`. */
  readonly first: number;
  readonly last: number;
  /** At this time (milliseconds), the cluster's revision was `last` at most. 0 if no such time is known. */
  readonly safeUntil: number;
  /** Eight hexadecimal digits, so that two pods never write the same key. */
  readonly random: string;
}

/** A folder holds one history of a cluster. */
export interface ChangeFolder {
  /** As `changesPrefix` gives it. */
  readonly prefix: string;
  readonly clusterId: string;
  /**
   * Counts from 1. An etcd that its owner restores may keep its ID, and then its history begins again in the next
   * folder.
   */
  readonly beginning: number;
}

export const changesPrefix = (namespace: string, cluster: string): string => `${changesRoot(namespace)}${cluster}/`;

/** `namespace/cluster/` for a prefix, a folder or a key of changes. */
export const toArchivesPrefix = (changes: string): string => changes.replace(/\.changes(\/[^/]+\/).*$/, '$1');

/** The `changesPrefix` for `namespace/cluster/`. */
export const toChangesPrefix = (archives: string): string => archives.replace('/', '.changes/');

export const formatFolder = ({ prefix, clusterId, beginning }: ChangeFolder): string =>
  `${prefix}${clusterId}${beginning === 1 ? '' : `-${beginning}`}/`;

const folderPattern = /^([^/.]+\.changes\/[^/]+\/)([0-9A-Za-z]+)(?:-([2-9]|[1-9]\d{1,8}))?\/$/;

/** Undefined if it is no folder of changes. */
export function parseFolder(folder: string): ChangeFolder | undefined {
  const [, prefix, clusterId, beginning = '1'] = folderPattern.exec(folder) ?? [];
  return prefix === undefined || clusterId === undefined
    ? undefined
    : { prefix, clusterId, beginning: Number(beginning) };
}

/**
 * The last revision comes first in a name. So the keys of all objects that reach this revision sort after the result.
 */
export const seekRevision = (folder: string, last: number): string => `${folder}${String(last).padStart(16, '0')}`;

export function formatChangeKey({ folder, first, last, safeUntil, random }: ChangeName): string {
  const time = new Date(safeUntil).toISOString().replaceAll(/[-:]/g, '');
  return `${seekRevision(folder, last)}-from-${first}-${time}-${random}.log`;
}

const keyPattern =
  /^(.+\/)(\d{16})-from-([1-9]\d{0,15})-(\d{4})(\d\d)(\d\dT\d\d)(\d\d)(\d\d\.\d{3}Z)-([0-9a-f]{8})\.log$/;

/** Undefined for any key that `formatChangeKey` does not write. */
export function parseChangeKey(key: string): ChangeName | undefined {
  const [, folder, lastDigits, firstDigits, year, month, dayAndHour, minute, seconds, random] =
    keyPattern.exec(key) ?? [];
  if (folder === undefined || random === undefined || parseFolder(folder) === undefined) return undefined;
  const first = Number(firstDigits);
  const last = Number(lastDigits);
  const safeUntil = Date.parse(`${year}-${month}-${dayAndHour}:${minute}:${seconds}`);
  if (!Number.isSafeInteger(last + 1) || first > last + 1 || !(safeUntil >= 0)) return undefined;
  const name = { folder, first, last, safeUntil, random };
  // `Date.parse` takes the 30th of February for a day in March.
  return formatChangeKey(name) === key ? name : undefined;
}

export const isMarker = ({ first, last }: Pick<ChangeName, 'first' | 'last'>): boolean => first > last;
