/** Packs archives with their facts into the short message that a Job can leave at its end. */
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { type ArchiveFacts, factsText, parseFacts } from './archive-facts.ts';
import type { Contents, Earlier } from './namespace-contents.ts';
import { timeOf } from './parse-answers.ts';
import { heldAs } from './survey-archives.ts';

/** Characters for archives: the whole message can have 4096 bytes. */
const room = 3000;

export interface PackedContents {
  readonly count: number;
  readonly bytes: number;
  readonly pages: number;
  /** RFC 3339. */
  readonly newest?: string;
  readonly earlier?: string;
}

export function packContents({ count, bytes, pages, newest, earlier }: Contents): PackedContents {
  return {
    count,
    bytes,
    pages,
    ...(newest ? { newest: newest.toISOString() } : {}),
    ...(earlier ? { earlier: pack(earlier, room) } : {}),
  };
}

/** Undefined for anything that `packContents` does not write. */
export function unpacked(contents: Partial<PackedContents> | undefined): Contents | undefined {
  const { count, bytes, pages, newest, earlier } = contents ?? {};
  if (!isCount(count) || !isCount(bytes) || !isCount(pages)) return undefined;
  const at = timeOf(typeof newest === 'string' ? newest : undefined);
  return {
    count,
    bytes,
    pages,
    ...(at ? { newest: at } : {}),
    ...(typeof earlier === 'string' ? { earlier: unpack(earlier) } : {}),
  };
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

/** Most bytes that a text may unpack to, whatever is in it. */
const MAX_BYTES = 1024 * 1024;

/**
 * Packs as many of the newest archives as fit into `room` characters. Of each it keeps what a list needs: the rest is in the archive
 * itself.
 */
export function pack(archives: readonly Earlier[], room: number): string {
  for (let kept = archives; ; kept = kept.slice(Math.ceil(kept.length / 10))) {
    const rows = kept.map(({ held, facts, changes }) => [
      held.key,
      held.sizeBytes,
      Math.floor(held.takenAt.getTime() / 1000),
      ...(facts ? [factsText(shorten(facts)).trimEnd()] : []),
      ...(facts && changes ? [changes.revision, changes.safeUntil] : []),
    ]);
    const text = deflateRawSync(JSON.stringify(rows), { level: 9 }).toString('base64');
    if (text.length <= room || kept.length === 0) return text;
  }
}

function shorten({ sizeBytes, revision, keys, engine, engineVersion, clusterId, verification }: ArchiveFacts) {
  return { sizeBytes, revision, keys, engine, engineVersion, clusterId, verification };
}

/** Leaves out anything that `pack` does not write. */
export function unpack(text: string): readonly Earlier[] {
  let rows: unknown;
  try {
    rows = JSON.parse(inflateRawSync(Buffer.from(text, 'base64'), { maxOutputLength: MAX_BYTES }).toString());
  } catch {
    return [];
  }
  return (Array.isArray(rows) ? rows : []).flatMap((row: unknown) => {
    const [key, sizeBytes, seconds, facts, revision, safeUntil] = Array.isArray(row) ? (row as unknown[]) : [];
    if (typeof key !== 'string' || typeof sizeBytes !== 'number' || typeof seconds !== 'number') return [];
    const held = heldAs({ key, sizeBytes });
    const takenAt = new Date(seconds * 1000);
    if (held === undefined || Number.isNaN(takenAt.getTime())) return [];
    const known = { held: { ...held, takenAt }, facts: typeof facts === 'string' ? parseFacts(facts) : undefined };
    const isTime = isCount(safeUntil) && !Number.isNaN(new Date(safeUntil).getTime());
    return [isCount(revision) && isTime ? { ...known, changes: { revision, safeUntil } } : known];
  });
}
