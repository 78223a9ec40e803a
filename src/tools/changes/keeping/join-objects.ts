/** Reads objects of changes, and packs what they hold into one. */
import { EntryWriter, encodeLeasesAndTimes } from '../../../archives/changes/change-entries.ts';
import { isMarker } from '../../../archives/changes/change-keys.ts';
import {
  type ChangesHead,
  listTimes,
  type OpenedChanges,
  packEntries,
} from '../../../archives/changes/change-object.ts';
import type { StoredChanges } from '../../../archives/changes/list-changes.ts';
import { Spool } from '../../../archives/changes/spool.ts';
import type { Packing } from '../../../archives/format/types.ts';
import { joinTimes, type RevisionTime } from '../../../base/revision-times.ts';

/**
 * An object takes no further ones from this size on, unpacked. It has to fit on the disks of this pod and of restores.
 */
const MAX_BYTES = 128 * 1024 * 1024;
/** The same for samples of time, which are in memory. */
const MAX_TIMES = 200_000;

export interface Joined extends ChangesHead {
  readonly chunks: AsyncIterable<Uint8Array>;
  /** Unpacked. */
  readonly sizeBytes: number;
}

export interface JoinOptions<T> {
  /** Undefined for an object that cannot be read. */
  open(object: StoredChanges): Promise<OpenedChanges | undefined>;
  readonly packing: Packing;
  /** Its chunks are valid until it resolves. */
  write(joined: Joined): Promise<T>;
  readonly maxBytes?: number | undefined;
}

/**
 * Joins the first of `objects`, which are in the order of their first revisions: up to a revision that none of the
 * readable ones has, or until the result is large. Undefined if none can be read.
 */
export async function joinObjects<T>(
  objects: readonly StoredChanges[],
  { open, packing, write, maxBytes = MAX_BYTES }: JoinOptions<T>,
): Promise<T | undefined> {
  const spool = new Spool();
  const leases = new Map<bigint, number>();
  const times: RevisionTime[] = [];
  let head: ChangesHead | undefined;
  let writer: EntryWriter | undefined;
  try {
    for (const object of objects) {
      if (head && (object.first > head.last + 1 || spool.sizeBytes >= maxBytes || times.length >= MAX_TIMES)) break;
      const opened = await open(object);
      if (opened === undefined) continue;
      try {
        writer ??= new EntryWriter(opened.first - 1);
        const reached = writer.last;
        for await (const changes of opened.changes())
          await spool.add(writer.encode(changes.filter(({ revision }) => revision > reached)));
        for (const [id, seconds] of opened.leases) leases.set(id, seconds);
        // The times of a second pod are by another clock, so they count only where its object adds something.
        if (opened.last > reached || isMarker(opened))
          for (const sample of listTimes(opened)) if (sample.revision >= reached) times.push(sample);
        const { clusterId, engine, first } = head ?? opened;
        const safeUntil = Math.max(head?.safeUntil ?? 0, object.safeUntil);
        const notes = object.safeUntil === safeUntil ? opened.notes : head?.notes;
        head = { clusterId, engine, first, last: writer.last, safeUntil, notes };
      } finally {
        await opened.close();
      }
    }
    if (head === undefined || writer === undefined) return undefined;
    await spool.add(encodeLeasesAndTimes(leases, joinTimes(times, head.last)));
    const { chunks } = packEntries(head, writer, spool, packing);
    return await write({ ...head, chunks, sizeBytes: spool.sizeBytes });
  } finally {
    await spool.close();
  }
}
