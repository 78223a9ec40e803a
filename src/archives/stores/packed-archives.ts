/** Packs archives into the little room of a Job's arguments, and of the message that it leaves at its end. */
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { MAX_KEY_ENTRIES } from '../../api/store.ts';
import { isKeyId } from '../format/keys.ts';
import { type ArchiveFacts, factsText, parseFacts } from './archive-facts.ts';
import { type Presence, presences } from './archive-presence.ts';
import type { KeyResult, KeyTrial } from './key-trial.ts';
import type { Contents, Earlier } from './namespace-contents.ts';
import { timeOf } from './parse-answers.ts';
import { parseStoredArchive } from './survey-archives.ts';
import { isUnrecorded } from './unrecorded-archives.ts';

/** Characters for archives: the whole message can have 4096 bytes. */
const MAX_PACKED_LENGTH = 3000;

export interface PackedContents {
  readonly count: number;
  readonly bytes: number;
  readonly changesBytes?: number | undefined;
  readonly pages: number;
  /** RFC 3339. */
  readonly newest?: string;
  readonly earlier?: string;
  readonly earlierLeft?: number;
  readonly unrecorded?: string;
  readonly recent?: string;
  readonly recentLeft?: number;
}

/** `taken`: how many characters of the room the message needs for other archives. */
export function packContents(
  { count, bytes, changesBytes, pages, newest, earlier, unrecorded, recent }: Contents,
  taken = 0,
): PackedContents {
  const others = unrecorded && packFirst(unrecorded, (MAX_PACKED_LENGTH - taken) / 3);
  const free = MAX_PACKED_LENGTH - taken - (others?.length ?? 0);
  const latest = recent && pack(recent, earlier ? free / 2 : free);
  const recentLeft = recent && latest ? recent.length - inflate(latest).length : 0;
  const packed = earlier && pack(earlier, free - (latest?.length ?? 0));
  const earlierLeft = earlier && packed ? earlier.length - inflate(packed).length : 0;
  return {
    count,
    bytes,
    changesBytes,
    pages,
    ...(newest ? { newest: newest.toISOString() } : {}),
    ...(packed && { earlier: packed }),
    ...(earlierLeft > 0 && { earlierLeft }),
    ...(others && { unrecorded: others }),
    ...(latest && { recent: latest }),
    ...(recentLeft > 0 && { recentLeft }),
  };
}

/** Undefined for anything that `packContents` does not write. */
export function unpacked(contents: Partial<PackedContents> | undefined): Contents | undefined {
  const { count, bytes, changesBytes, pages, newest, earlier, earlierLeft, unrecorded, recent, recentLeft } =
    contents ?? {};
  if (!isCount(count) || !isCount(bytes) || !isCount(pages)) return undefined;
  const at = timeOf(typeof newest === 'string' ? newest : undefined);
  return {
    count,
    bytes,
    pages,
    ...(isCount(changesBytes) && { changesBytes }),
    ...(at ? { newest: at } : {}),
    ...(typeof earlier === 'string' ? { earlier: unpack(earlier) } : {}),
    ...(isCount(earlierLeft) && { earlierLeft }),
    ...(typeof unrecorded === 'string' && { unrecorded: inflate(unrecorded).filter(isUnrecorded) }),
    ...(typeof recent === 'string' && { recent: unpack(recent) }),
    ...(isCount(recentLeft) && { recentLeft }),
  };
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

/** Most bytes that a text may unpack to, whatever is in it. */
const MAX_BYTES = 1024 * 1024;
/** The presence of this many archives fits into `maxLength`, however mixed it is. */
const MAX_EXPECTED = 4000;
/** Linux allows 128 KiB for a Job's request. The sizes of the archives need up to a quarter of that. */
const MAX_ARGUMENT = 90_000;

const deflate = (list: readonly unknown[]): string =>
  deflateRawSync(JSON.stringify(list), { level: 9 }).toString('base64');

/** Empty for a text that `deflate` has not written. */
function inflate(text: string): readonly unknown[] {
  try {
    const list: unknown = JSON.parse(
      inflateRawSync(Buffer.from(text, 'base64'), { maxOutputLength: MAX_BYTES }).toString(),
    );
    return Array.isArray(list) ? list : [];
  } catch {
    return [];
  }
}

function packFirst(list: readonly unknown[], maxLength: number): string {
  const text = deflate(list);
  return text.length <= maxLength || list.length === 0 ? text : packFirst(list.slice(0, -1), maxLength);
}

/** An archive that has no room here is counted as the listing shows it. */
export const packBusy = (keys: readonly string[]): string => packFirst(keys.slice(0, 100), MAX_PACKED_LENGTH);

/** Packs as many of the first keys as one Job can look for. */
export function packKeys(keys: readonly string[]): string {
  for (let count = MAX_EXPECTED; ; count = Math.floor(count * 0.8)) {
    const text = deflate(keys.slice(0, count).sort());
    if (text.length <= MAX_ARGUMENT) return text;
  }
}

export const unpackKeys = (text: string): string[] => inflate(text).filter((key) => typeof key === 'string');

/** In the order of the keys that `packKeys` has packed. 0 stands for an unknown size. */
export const packSizes = (sizes: readonly (number | undefined)[]): string => deflate(sizes.map((size) => size ?? 0));

export const unpackSizes = (text: string): number[] => inflate(text).map((size) => (isCount(size) ? size : 0));

export const packPresence = (all: readonly Presence[]): string =>
  deflate(all.map((presence) => presences.indexOf(presence)));

export const unpackPresence = (text: string): Presence[] =>
  inflate(text).map((at) => (isCount(at) && presences[at]) || 'Unknown');

/** Marks some of the keys that `packKeys` has packed. */
export const packChoice = (keys: readonly string[], isChosen: (key: string) => boolean): string =>
  deflate(keys.map((key) => (isChosen(key) ? 1 : 0)));

export function unpackChoice(keys: readonly string[], text: string): ReadonlySet<string> {
  const marks = inflate(text);
  return new Set(keys.filter((_, at) => marks[at] === 1));
}

/** Archives with the same result mostly follow one another, so thousands fit. */
const KEY_TRIAL_LENGTH = 1000;

export function packKeyTrial({ entries, results }: KeyTrial): string {
  const text = deflate([entries?.slice(0, MAX_KEY_ENTRIES) ?? null, ...results]);
  if (text.length <= KEY_TRIAL_LENGTH) return text;
  const shorten = <T>(list: readonly T[]) => list.slice(0, Math.floor(list.length * 0.8));
  const hasLongNames = entries !== undefined && deflate(entries).length > KEY_TRIAL_LENGTH / 2;
  return packKeyTrial(hasLongNames ? { entries: shorten(entries), results } : { entries, results: shorten(results) });
}

/** Undefined for a text that `packKeyTrial` has not written. */
export function unpackKeyTrial(text: string): KeyTrial | undefined {
  const [entries, ...results] = inflate(text);
  const isId = (value: unknown): value is string => typeof value === 'string' && isKeyId(value);
  if (entries !== null && !Array.isArray(entries)) return undefined;
  return {
    entries: entries?.filter(isId),
    results: results.map((result): KeyResult => (result === true || isId(result) ? result : null)),
  };
}

/**
 * Packs as many of the newest archives as fit into `maxLength` characters. Of each it keeps what a list needs: the rest
 * is in the archive itself.
 */
export function pack(archives: readonly Earlier[], maxLength: number): string {
  for (let kept = archives; ; kept = kept.slice(Math.ceil(kept.length / 10))) {
    const rows = kept.map(({ held, facts, changes, writtenBytes }) => [
      held.key,
      writtenBytes ?? held.sizeBytes,
      Math.floor(held.takenAt.getTime() / 1000),
      ...(facts ? [factsText(shorten(facts)).trimEnd()] : []),
      ...(facts && changes ? [changes.revision, changes.safeUntil] : []),
    ]);
    const text = deflate(rows);
    if (text.length <= maxLength || kept.length === 0) return text;
  }
}

function shorten({ sizeBytes, revision, keys, engine, engineVersion, clusterId, verification, ...more }: ArchiveFacts) {
  const { leasedKeys, heldFor, damaged, outvoted, record, kept } = more;
  const forRetention = { leasedKeys, heldFor, damaged, outvoted, record, kept };
  return { sizeBytes, revision, keys, engine, engineVersion, clusterId, verification, ...forRetention };
}

/** Leaves out anything that `pack` does not write. */
export function unpack(text: string): readonly Earlier[] {
  return inflate(text).flatMap((row: unknown) => {
    const [key, sizeBytes, seconds, facts, revision, safeUntil] = Array.isArray(row) ? (row as unknown[]) : [];
    if (typeof key !== 'string' || typeof sizeBytes !== 'number' || typeof seconds !== 'number') return [];
    const stored = parseStoredArchive({ key, sizeBytes });
    const takenAt = new Date(seconds * 1000);
    if (stored === undefined || Number.isNaN(takenAt.getTime())) return [];
    const known = { held: { ...stored, takenAt }, facts: typeof facts === 'string' ? parseFacts(facts) : undefined };
    const isTime = isCount(safeUntil) && !Number.isNaN(new Date(safeUntil).getTime());
    return [isCount(revision) && isTime ? { ...known, changes: { revision, safeUntil } } : known];
  });
}
