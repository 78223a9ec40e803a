/**
 * Sends a state as the database file of an etcd. The file is made while it is sent, so that only the part on its way is
 * in memory. It begins with its length and the places of its trees, so its pages are counted first. That takes a look
 * at each change, but not at its value.
 */
import { type Beside, makeBuckets, writeBeside } from '../../archives/format/etcd/backend-writer.ts';
import { BoltPages } from '../../archives/format/etcd/bolt-pages.ts';
import { turn } from '../../base/turn.ts';
import type { StateToSend } from '../../etcd/maintenance-stream.ts';
import type { Load } from '../mvcc/slabs.ts';
import type { Snapshot } from '../mvcc/types.ts';

/** The most bytes in one message. gRPC clients refuse more than 4 MiB, unless they are configured otherwise. */
const sliceBytes = 256 * 1024;

/** `beside`: the rest of the state at that moment. Releases the snapshot at the end, and on failure. */
export async function etcdFileOf(
  snapshot: Snapshot,
  beside: Omit<Beside, 'index' | 'term' | 'compactRevision'>,
): Promise<StateToSend> {
  try {
    const all = { ...snapshot.header, ...beside };
    const counted = new BoltPages({ hasContent: false });
    const counting = fill(counted, snapshot, all, false);
    while (counting.next().done !== true) await turn();
    const first = counted.finish();
    return { version: beside.storageVersion, sizeBytes: counted.sizeBytes, slices: slicesOf(first, snapshot, all) };
  } catch (error) {
    snapshot.release();
    throw error;
  }
}

async function* slicesOf(first: Buffer, snapshot: Snapshot, beside: Beside): AsyncGenerator<Uint8Array> {
  try {
    yield first;
    const pages = new BoltPages({ hasContent: true });
    for (const load of fill(pages, snapshot, beside, true)) {
      if (load) await load();
      else yield* taken(pages, false);
    }
    pages.finish();
    yield* taken(pages, true);
  } finally {
    snapshot.release();
  }
}

function* taken(pages: BoltPages, isLast: boolean): Generator<Uint8Array> {
  const blocks = pages.take(isLast);
  for (const block of blocks)
    for (let at = 0; at < block.length; at += sliceBytes) yield block.subarray(at, at + sliceBytes);
  pages.giveBack(blocks);
}

/** Makes the same pages at every call. */
function* fill(pages: BoltPages, snapshot: Snapshot, beside: Beside, hasContent: boolean): Generator<Load | undefined> {
  makeBuckets(pages);
  const newest = yield* snapshot.fill(pages.bucket('key'), hasContent);
  // If nothing was ever written, an etcd is at revision 1 without any record.
  writeBeside(pages, beside, snapshot.header.revision, Math.max(1, newest));
}
