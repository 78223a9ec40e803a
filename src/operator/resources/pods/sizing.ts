/** The one rule for a member's memory and disk. `make sizing` measures it, and the manual has it as a table. */
import { type NewClusterSpec, quotaOf } from '../../../api/cluster.ts';
import { profileOf } from '../../../engines/register.ts';
import { quantity } from '../../../kube/quantity.ts';

/** What a member holds. */
export interface Load {
  /** The data with their history. Default: the quota. */
  readonly dataBytes?: number | undefined;
  /** Keys and their older versions. Default: as many values as make up the data. */
  readonly versions?: number | undefined;
  /** The heap that they take in an embedded member, as it reports. */
  readonly heapBytes?: number | undefined;
  /** The average size of a put. Default: 4 KiB. */
  readonly valueBytes?: number | undefined;
}

interface Need {
  readonly bytes: number;
  /** How much of `bytes` is for the log. */
  readonly logBytes: number;
  /** Whether the spec gives a member enough to keep running. Memory without a limit fits. */
  readonly fits: boolean;
  /** A quantity for the spec, with room to grow. */
  readonly suggested: string;
}

export interface Sizing {
  readonly memory: Need;
  readonly disk: Need;
}

const MIB = 2 ** 20;
const USUAL_VALUE_BYTES = 4096;
/** What a member takes without data. */
const EMPTY_BYTES = 64 * MIB;
/** The newest values, which a member has in memory too. */
const MAX_BUFFERED_BYTES = 128 * MIB;
/** etcd keeps five files of 64 MB and allocates the next. The embedded engine keeps less. */
const LOG_FILES_BYTES = 400 * MIB;

/** Between these limits, Node's heap gets half of the memory by itself. Beyond them, its size stays the same. */
const MIN_PLAIN_LIMIT_BYTES = 512 * MIB;
const MAX_PLAIN_LIMIT_BYTES = 4096 * MIB;
/** The heap gets half of the limit. The state may take 45 % of that, and is compacted from 80 % of its share on. */
const LIMIT_PER_HEAP_BYTE = 1 / (0.5 * 0.45 * 0.8);

/** Without `load`, it answers whether the members can hold a full quota. */
export function sizeMember(spec: NewClusterSpec, load: Load = {}): Sizing {
  const { dataBytes = quotaOf({ spec }), valueBytes = USUAL_VALUE_BYTES, versions = dataBytes / valueBytes } = load;
  const { bytesPerVersion, copiesOnDisk, endsOnFullDisk, sizeLog } = profileOf(spec.engine.type).needs;
  const log = sizeLog?.(spec, valueBytes) ?? { memoryBytes: 0, diskBytes: 0 };
  // Live keys with long names cost more than versions do. A member refuses writes before they fill its heap.
  const ofState = Math.max(versions * bytesPerVersion, (load.heapBytes ?? 0) * LIMIT_PER_HEAP_BYTE);
  const memory = EMPTY_BYTES + Math.min(dataBytes, MAX_BUFFERED_BYTES) + ofState + log.memoryBytes;
  const logOnDisk = LOG_FILES_BYTES + log.diskBytes;
  const disk = copiesOnDisk * dataBytes + logOnDisk;
  return {
    memory: {
      bytes: memory,
      logBytes: log.memoryBytes,
      fits: isWithin(memory, spec.podTemplate?.resources?.limits?.['memory']),
      suggested: suggestSize(memory),
    },
    disk: {
      bytes: disk,
      logBytes: logOnDisk,
      // A member that watches its disk raises an alarm if its log ever grows that long, and loses nothing.
      fits: isWithin(endsOnFullDisk ? disk : disk - logOnDisk, spec.storage.size),
      suggested: suggestSize(disk),
    },
  };
}

/** Without it, Node's heap ends at 2 or 4 GiB, however much memory there is. */
const HEAP_OPTION = 'put NODE_OPTIONS=--max-old-space-size-percentage=50 into spec.podTemplate.env';

/** What follows "raise" where an embedded member is short of memory. */
export const MORE_HEAP = `spec.podTemplate.resources.limits.memory if it is set, and ${HEAP_OPTION}`;

/** The suggested memory limit, and what else a member needs to use it. */
export function describeLimit({ engine, podTemplate }: NewClusterSpec, suggested: string): string {
  const isCapped = engine.type === 'Embedded' && !isWithin(quantity(suggested) ?? 0, MAX_PLAIN_LIMIT_BYTES);
  const hasOption = podTemplate?.env?.some(({ name }) => name === 'NODE_OPTIONS');
  return isCapped && !hasOption ? `${suggested} (and ${HEAP_OPTION})` : suggested;
}

/** The memory limit that doubles the heap. Undefined if the limit alone does not decide its size. */
export function doubleHeap({ podTemplate }: NewClusterSpec): string | undefined {
  const limit = quantity(podTemplate?.resources?.limits?.['memory'] ?? 0);
  const bytes = 2 * Math.max(limit ?? 0, MIN_PLAIN_LIMIT_BYTES);
  const options = podTemplate?.env?.find(({ name }) => name === 'NODE_OPTIONS')?.value ?? '';
  const follows = options.includes('--max-old-space-size')
    ? options.includes('-size-percentage')
    : bytes <= MAX_PLAIN_LIMIT_BYTES;
  return limit && follows ? `${Math.ceil(bytes / MIB)}Mi` : undefined;
}

/** A full quota, with the versions that exist if those are more than usual for it. */
export const loadAtQuota = (dataBytes: number, { versions = 0, heapBytes }: Load = {}): Load => ({
  dataBytes,
  heapBytes,
  versions: Math.max(versions, dataBytes / USUAL_VALUE_BYTES),
});

/** For a full volume. Other files may have filled it, so the data alone do not tell how much it needs. */
export const suggestLargerDisk = (spec: NewClusterSpec, presentBytes: number, dataBytes: number): string =>
  suggestSize(Math.max(1.6 * presentBytes, sizeMember(spec, { dataBytes }).disk.bytes));

/** Without clients, a member writes no log and no further snapshot: it holds the archive and the data. */
export const COPIES_IN_RESTORE_TEST = 2;

/** The disk that the member of a restore test requests, as a quantity. */
export const sizeRestoreTest = (dataBytes: number): string =>
  suggestSize(COPIES_IN_RESTORE_TEST * dataBytes + LOG_FILES_BYTES);

const isWithin = (bytes: number, size: string | number | undefined): boolean =>
  size === undefined || bytes <= (quantity(size) ?? bytes);

/** The steps are coarse, since the status is written whenever a message changes. */
function suggestSize(neededBytes: number): string {
  const mebibytes = (1.25 * neededBytes) / MIB;
  return mebibytes > 768 ? `${Math.ceil(mebibytes / 1024)}Gi` : `${256 * Math.ceil(mebibytes / 256)}Mi`;
}
