/** Makes one object out of the objects of an unbroken run, in bounded memory. */
import { joinTimes } from '../format/revision-times.ts';
import type { ArchiveWriting, Packing } from '../format/types.ts';
import { EntryWriter, encodeLeasesAndTimes } from './change-entries.ts';
import { parseFolder } from './change-keys.ts';
import { type ChangesHead, packEntries } from './change-object.ts';
import type { StoredChanges } from './list-changes.ts';
import { ChangeRange, openChanges, type RangeOptions, type ReadingStore, toSamples } from './read-range.ts';
import { Spool } from './spool.ts';

export interface MergeOptions extends Pick<RangeOptions, 'keys' | 'signal'> {
  readonly packing: Packing;
  /** Of the unpacked changes. It takes no further object once it has so many. Default: no limit. */
  readonly mostBytes?: number;
}

export interface Merged extends ChangesHead {
  /** The objects whose place it can take. */
  readonly merged: readonly StoredChanges[];
  /** Of the unpacked changes. The object is not much larger. */
  readonly stateBytes: number;
  /** The bytes of the object. Can be called again. */
  write(): ArchiveWriting;
  close(): Promise<void>;
}

/** `objects`: at least one, all of one folder; markers may be among them. Throws `MissingChanges` if no good object has one of their revisions. */
export async function mergeChanges(
  store: ReadingStore,
  objects: readonly StoredChanges[],
  { packing, mostBytes = Number.POSITIVE_INFINITY, ...options }: MergeOptions,
): Promise<Merged> {
  const { folder } = objects[0]!;
  const first = objects.reduce((least, one) => Math.min(least, one.first), Number.POSITIVE_INFINITY);
  const until = objects.reduce((most, one) => Math.max(most, one.last), 0);
  const ends = new Set(objects.map(({ last }) => last));
  const range = new ChangeRange(store, folder, { ...options, after: first - 1, until, objects });
  const [writer, spool] = [new EntryWriter(first - 1), new Spool()];
  try {
    for await (const changes of range) {
      if (spool.sizeBytes >= mostBytes && changes[0]!.sub === 0 && ends.has(writer.last)) break;
      await spool.add(writer.encode(changes));
    }
    const { last } = writer;
    const merged = objects.filter((one) => one.last <= last);
    const samples = new Map([...range.times, ...toSamples(merged)].map((one) => [`${one.time} ${one.revision}`, one]));
    await spool.add(encodeLeasesAndTimes(range.leases, joinTimes([...samples.values()], last)));
    const head = {
      clusterId: parseFolder(folder)!.clusterId,
      engine: range.engine ?? (await readEngine(store, objects[0]!, options)),
      first,
      last,
      safeUntil: merged.reduce((most, one) => Math.max(most, one.safeUntil), 0),
    };
    const write = () => packEntries(head, writer, spool, packing);
    return { ...head, merged, stateBytes: spool.sizeBytes, write, close: () => spool.close() };
  } catch (error) {
    await spool.close();
    throw error;
  }
}

async function readEngine(...object: Parameters<typeof openChanges>): Promise<string> {
  const opened = await openChanges(...object);
  await opened.close();
  return opened.engine;
}
