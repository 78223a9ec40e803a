/** Decides whether the records of a file are sorted through a temporary file, or read one by one. */
import { statfsSync } from 'node:fs';
import { totalmem } from 'node:os';
import { temporaryLimitVariable } from '../../../base/durable-files.ts';
import { PILE_BYTES } from '../../format/piles.ts';

/** The kubelet evicts pods when less than 10 or 15 % of a node's disk is free, and other Jobs may run there. */
const FREE_SHARE = 0.2;
/** Each round reads the whole file. */
const MAX_ROUNDS = 8;
/** What a Job takes beside the cache of files. */
const OWN_MEMORY_BYTES = 200 << 20;
const TMPFS = 0x01021994;

export interface Surroundings {
  readonly memoryBytes: number;
  readonly freeBytes: number;
  readonly diskBytes: number;
  /** The pod's limit for ephemeral storage, which no file system shows. The file itself counts towards it. */
  readonly limitBytes: number;
}

const measureFreeBytes = (sizeBytes: number, { freeBytes, diskBytes, limitBytes }: Surroundings): number =>
  Math.min(freeBytes - FREE_SHARE * diskBytes, limitBytes - sizeBytes) / 2;

/** How many bytes of records are sorted in one round. */
export function chooseSortBuffer(sizeBytes: number, around: Surroundings): number | 'cached' | 'lacking' {
  if (sizeBytes < Math.max(32 << 20, (around.memoryBytes - OWN_MEMORY_BYTES) / 2)) return 'cached';
  const usableBytes = measureFreeBytes(sizeBytes, around);
  return usableBytes < sizeBytes / MAX_ROUNDS ? 'lacking' : usableBytes;
}

/** 0: each record is read by itself. */
export function findSortBuffer(sizeBytes: number, folder: string): number {
  const around = lookAround(folder);
  const usableBytes = around && chooseSortBuffer(sizeBytes, around);
  if (usableBytes === 'lacking')
    process.emitWarning(
      `${folder} has no room to sort the data, so each key takes a read from the disk. Give it twice the size of the data`,
    );
  return typeof usableBytes === 'number' ? usableBytes : 0;
}

/** Whether all records of a file of this size can be sorted in one round. */
export function canSortAtOnce(sizeBytes: number, folder: string): boolean {
  const around = lookAround(folder);
  return sizeBytes <= Math.max(PILE_BYTES, around ? measureFreeBytes(sizeBytes, around) : 0);
}

/** Undefined if the folder's files take memory. */
function lookAround(folder: string): Surroundings | undefined {
  const { type, bavail, blocks, bsize } = statfsSync(folder);
  if (type === TMPFS) return undefined;
  return {
    memoryBytes: Math.min(process.constrainedMemory() || Number.POSITIVE_INFINITY, totalmem()),
    freeBytes: bavail * bsize,
    diskBytes: blocks * bsize,
    limitBytes: Number(process.env[temporaryLimitVariable]) || Number.POSITIVE_INFINITY,
  };
}
