/**
 * A member's disk has a folder for the data of each lineage. When a cluster gets other data, the member makes them
 * beside the old ones, puts those aside, and then moves the new ones into their place. So after a crash at any point,
 * its next start goes on, and finds both whole.
 */
import { basename, dirname, join } from 'node:path';
import {
  type BegunWith,
  begunWithFrom,
  type EndedLeases,
  formatLineageAhead,
  type Lineage,
  pickEnded,
} from '../../base/lineage.ts';
import { asideName } from './aside-folders.ts';
import { type Disk, realDisk } from './disk.ts';
import { StorageError } from './storage-errors.ts';

export interface MemberFolders {
  /** The folder that holds all others. */
  readonly root: string;
  /** The name of the folder with the present data. */
  readonly data: string;
  /**
   * The path, from a folder of data, of the file that names their lineage. The engine's log is the folder `wal` beside
   * it.
   */
  readonly mark: string;
}

export const embeddedFolders = (root: string): MemberFolders => ({ root, data: 'member', mark: 'lineage' });

/** Makes the new data in the folder `into`, which exists, from those in `from`. */
export type Make = (into: string, from: string | undefined) => Promise<Made>;

/** A text: why that cannot be done. */
export type Made = string | Begun | undefined;
/** What a member remembers of how it made its data. See `VolumeReport`. */
export interface Begun extends EndedLeases {
  readonly users?: FirstUsers | undefined;
}
export type FirstUsers = Omit<BegunWith, 'lineage'>;

/**
 * `present`: the data are of the wanted lineage. `new`: they have just been made. `none`: there are no data. `old`:
 * they are of the earlier lineage `found`, and do not lead to the wanted one for the reason `why`. So the member can
 * only join the others, after `putAside`.
 */
export type Entered =
  | { readonly state: 'present' | 'new' | 'none' }
  | { readonly state: 'old'; readonly found: number; readonly why: string };

/**
 * Has the member's data be of this lineage; undefined: of the first. Throws `LINEAGE_AHEAD`, and moves nothing, if they
 * are of a later one.
 */
export async function enterLineage(
  folders: MemberFolders,
  lineage: Lineage | undefined,
  name: string,
  make: Make,
  disk: Disk = realDisk,
): Promise<Entered> {
  const { origin, number = 1 } = lineage ?? {};
  await clearEarlierStarts(folders, number, disk);
  const found = await presentLineage(folders, number, disk);
  if (found === number) return { state: 'present' };
  const names = await disk.list(folders.root);
  if (!names.includes(nextName(number))) {
    if (origin && 'untouched' in origin) return takeUntouched(folders, number, origin.untouched, disk);
    if (found === undefined) return { state: 'none' };
    const why = await makeNext(folders, lineage!, { name, found, names }, make, disk);
    if (why !== undefined) return { state: 'old', found, why };
  }
  await replacePresent(folders, nextName(number), disk);
  return { state: 'new' };
}

/**
 * Removes what interrupted starts have made for other lineages. If one ended between its two renames, its data become
 * the present ones.
 */
async function clearEarlierStarts(folders: MemberFolders, number: number, disk: Disk): Promise<void> {
  for (const name of await disk.list(folders.root)) {
    if (!name.startsWith('next-') || name === nextName(number)) continue;
    const isEarlier = Number(name.slice('next-'.length)) < number;
    if (isEarlier && (await readMark(folders, disk)) === undefined) await replacePresent(folders, name, disk);
    else await disk.remove(join(folders.root, name));
  }
}

/** Puts the present data aside, and moves the folder of this name into their place. */
async function replacePresent(folders: MemberFolders, name: string, disk: Disk): Promise<void> {
  const { root } = folders;
  const data = join(root, folders.data);
  await putAside(folders, disk);
  // A folder without anything in it may be left of a start that failed.
  await disk.remove(data);
  await disk.rename(join(root, name), data);
  await disk.syncFolder(root);
}

/**
 * The mark changes last. So a start that is interrupted leaves data of lineage `source`, aside or present, and the next
 * one takes those.
 */
async function takeUntouched(folders: MemberFolders, number: number, source: number, disk: Disk): Promise<Entered> {
  const found = await presentLineage(folders, number, disk);
  if (found !== source) {
    if (!(await disk.list(folders.root)).includes(asideName(source)))
      return found === undefined ? { state: 'none' } : { state: 'old', found, why: lacks(source) };
    await replacePresent(folders, asideName(source), disk);
  }
  await markLineage(join(folders.root, folders.data), folders.mark, number, disk);
  return { state: 'present' };
}

const lacks = (lineage: number): string => `its disk has no data of lineage ${lineage}`;

/** Puts the present data aside, and leaves a folder that has only the mark of this lineage. */
export async function beginEmpty(folders: MemberFolders, number: number, disk: Disk): Promise<void> {
  const why = await beginLineage(folders, number, async () => undefined, disk);
  if (why !== undefined) throw new StorageError('DATA_DIR_UNUSABLE', `cannot write into ${folders.root}: ${why}`);
  await replacePresent(folders, nextName(number), disk);
}

export const hasLog = async ({ root, data, mark }: MemberFolders, disk: Disk): Promise<boolean> =>
  (await disk.list(dirname(join(root, data, mark)))).includes('wal');

/**
 * Deletes the present data to make room, provided that the disk has those of lineage `source` aside. Resolves to
 * whether it has. The mark stays: it proves that the member has not taken part in a later lineage.
 */
export async function discardPresent(folders: MemberFolders, source: number, disk: Disk): Promise<boolean> {
  if (!(await disk.list(folders.root)).includes(asideName(source))) return false;
  const mark = join(folders.root, folders.data, folders.mark);
  const folder = dirname(mark);
  // Without a log, what is left counts as no data.
  if (await hasLog(folders, disk)) {
    await disk.rename(join(folder, 'wal'), join(folder, 'wal.gone'));
    await disk.syncFolder(folder);
  }
  for (const name of await disk.list(folder)) if (name !== basename(mark)) await disk.remove(join(folder, name));
  await disk.syncFolder(folder);
  return true;
}

/**
 * The lineage of the present data; undefined if there are none. `number`: the lineage that the cluster is said to have.
 * Changes nothing, and throws `LINEAGE_AHEAD` if the data are of a later one.
 */
export async function presentLineage(
  folders: MemberFolders,
  number: number,
  disk: Disk = realDisk,
): Promise<number | undefined> {
  const data = join(folders.root, folders.data);
  const found = (await readMark(folders, disk))?.number;
  if (found === undefined || found <= number) return found;
  throw new StorageError('LINEAGE_AHEAD', formatLineageAhead(data, found, number));
}

/**
 * Has the present data, if there are any, be of this lineage as they are. `adapt` is called first, and again if the
 * start was interrupted. It must leave data that each earlier lineage could go on with.
 */
export async function keepData(
  folders: MemberFolders,
  number: number,
  adapt: (data: string) => Promise<void>,
  disk: Disk = realDisk,
): Promise<void> {
  const found = await presentLineage(folders, number, disk);
  if (found === undefined || found === number) return;
  const data = join(folders.root, folders.data);
  await adapt(data);
  await markLineage(data, folders.mark, number, disk);
}

/** Moves the present data away, if there are any. No data are deleted. */
export async function putAside(folders: MemberFolders, disk: Disk = realDisk): Promise<void> {
  const { root } = folders;
  const data = join(root, folders.data);
  const found = (await readMark(folders, disk))?.number;
  if (found === undefined) return;
  const mark = join(data, folders.mark);
  // A folder with only a mark would be reported as data that a restore can go back to.
  if ((await disk.list(dirname(mark))).every((name) => name === basename(mark))) await disk.remove(data);
  else await disk.rename(data, join(root, freeName(asideName(found), await disk.list(root))));
  await disk.syncFolder(root);
}

/** Whether the member's next start makes data of this lineage. */
export async function isRenewalDue(
  folders: MemberFolders,
  lineage: Lineage | undefined,
  name: string,
  disk: Disk = realDisk,
): Promise<boolean> {
  const { number = 1, origin, members } = lineage ?? {};
  if (origin === undefined || members?.includes(name) === false) return false;
  const found = (await readMark(folders, disk))?.number;
  return found !== undefined && found < number && !(await disk.list(folders.root)).includes(nextName(number));
}

interface Found {
  /** The member's name. */
  readonly name: string;
  /** The lineage of its present data. */
  readonly found: number;
  /** What the disk holds. */
  readonly names: readonly string[];
}

async function makeNext(
  folders: MemberFolders,
  { number, members, origin }: Lineage,
  { name, found, names }: Found,
  make: Make,
  disk: Disk,
): Promise<string | undefined> {
  const { root } = folders;
  if (origin === undefined) return `lineage ${number} exists already`;
  if (members?.includes(name) === false) return `lineage ${number} begins without ${name}`;
  let from: string | undefined;
  if ('survivor' in origin) from = join(root, folders.data);
  if ('aside' in origin) {
    const { aside } = origin;
    if (aside !== found && !names.includes(asideName(aside))) return lacks(aside);
    from = join(root, aside === found ? folders.data : asideName(aside));
  }
  return beginLineage(folders, number, (into) => make(into, from), disk);
}

/**
 * Makes a whole folder of data for the next start. It takes the place of the present one by `enterLineage`. If that
 * fails for any reason, nothing of the folder is left, and this resolves to the reason. Only the damage of a survivor
 * is thrown.
 */
export async function beginLineage(
  { root, mark }: MemberFolders,
  number: number,
  make: (into: string) => Promise<Made>,
  disk: Disk = realDisk,
): Promise<string | undefined> {
  const into = join(root, `${nextName(number)}.tmp`);
  await disk.remove(into);
  try {
    await disk.makeFolder(into);
    const made = await make(into);
    if (typeof made === 'string') throw new Error(made);
    await markLineage(into, mark, number, disk, made);
    await disk.syncFolder(into);
  } catch (error) {
    await disk.remove(into);
    if (error instanceof StorageError && error.code === 'LOG_DAMAGED') throw error;
    return describeFailure(error);
  }
  await disk.rename(into, join(root, nextName(number)));
  await disk.syncFolder(root);
  return undefined;
}

/** One line, and short enough that the kubelet keeps the whole verdict that quotes it. */
export function describeFailure(error: unknown): string {
  const { code, message = String(error) } = error as { readonly code?: unknown; readonly message?: string };
  const text = typeof code === 'string' && !message.startsWith(code) ? `${code}: ${message}` : message;
  return text.replace(/\s*\n\s*/g, ' ').slice(0, 600);
}

/** Writes of which lineage the data in this folder are. */
export async function markLineage(
  folder: string,
  mark: string,
  number: number,
  disk: Disk,
  { users, ...ended }: Begun = {},
): Promise<void> {
  const path = join(folder, mark);
  const aside = `${path}.tmp`;
  const record: Mark = { number, begunWith: users && { lineage: number, ...users }, ...pickEnded(ended) };
  await disk.makeFolder(dirname(path));
  await disk.remove(aside);
  await disk.writeNew(aside, Buffer.from(`${JSON.stringify(record)}\n`));
  await disk.rename(aside, path);
  await disk.syncFolder(dirname(path));
}

const nextName = (number: number): string => `next-${number}`;

const freeName = (name: string, names: readonly string[]): string => {
  for (let copy = 2, free = name; ; free = `${name}.${copy++}`) if (!names.includes(free)) return free;
};

interface Mark extends EndedLeases {
  readonly number: number;
  readonly begunWith?: BegunWith | undefined;
}

/**
 * The mark of the present data. Undefined if their folder holds nothing. Data without a mark are of the first lineage.
 */
export async function readMark({ root, data, mark }: MemberFolders, disk: Disk): Promise<Mark | undefined> {
  const path = join(root, data, mark);
  const names = await listIfThere(dirname(path), disk);
  if (names.length === 0) return undefined;
  if (!names.includes(basename(path))) return { number: 1 };
  const { number, begunWith, ...ended } = JSON.parse((await disk.read(path)).toString()) as Mark;
  return { number, begunWith: begunWithFrom(begunWith), ...pickEnded(ended) };
}

export const listIfThere = (folder: string, disk: Disk): Promise<string[]> =>
  disk.list(folder).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return [];
    throw error;
  });
