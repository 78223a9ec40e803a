/** Beginning a segment of the log. */
import { join } from 'node:path';
import { type Disk, isDiskFull } from './disk.ts';
import { encodeJson, type SegmentHead } from './payload.ts';
import { encodeBatch, headerBytes } from './record.ts';
import { type Segment, segmentName, type WalPosition } from './segment.ts';
import type { LogIdentity } from './storage-types.ts';

/** Creates a new segment with its head. The file gets its name only when it is complete. */
export async function writeSegment(disk: Disk, folder: string, identity: LogIdentity, at: WalPosition) {
  const number = (at.segments.at(-1)?.number ?? -1) + 1;
  const firstIndex = at.lastIndex + 1;
  const segment: Segment = { number, firstIndex, path: join(folder, segmentName({ number, firstIndex })) };
  const head: SegmentHead = {
    format: 1,
    segment: number,
    allocationBytes: at.allocationBytes,
    firstIndex,
    previousEnd: at.end,
    clusterId: identity.clusterId,
    memberId: identity.memberId,
    hardState: at.hardState,
    snapshots: at.snapshots,
  };
  const lastBatch = (at.lastBatch + 1) >>> 0;
  const bytes = encodeBatch([{ type: 'head', payload: encodeJson(head) }], number, 0, lastBatch);
  const allocated = Math.ceil((bytes.length + headerBytes) / at.allocationBytes) * at.allocationBytes;
  const whole = Buffer.alloc(allocated);
  whole.set(bytes);
  const aside = `${segment.path}.tmp`;
  await disk.remove(aside);
  try {
    await disk.writeNew(aside, whole);
    await disk.rename(aside, segment.path);
  } catch (error) {
    // Frees the space that the unfinished file has taken.
    if (isDiskFull(error)) await disk.remove(aside);
    throw error;
  }
  await disk.syncFolder(folder);
  return { segment, allocated, end: bytes.length, lastBatch };
}
