/** Computes all that restored members are compared with (ADR 9), in as few passes over the state as it can. */
import { createHash } from 'node:crypto';
import type { Fingerprint } from '../../base/fingerprint.ts';
import { RecordEncoder } from '../format/key-hash.ts';
import { Piles } from '../format/piles.ts';
import type { DigestOptions } from './digest/digest-file.ts';
import { canSortAtOnce } from './digest/sort-buffer.ts';
import type { KeyRanks } from './rebuild/kept-records.ts';
import type { StateHistory } from './state-history.ts';

export interface MomentDigests extends Fingerprint {
  readonly recordsHash: number;
}

export interface MomentDigestOptions extends DigestOptions {
  /** Of the state's newest revision. They save two passes. */
  readonly ranks?: KeyRanks | undefined;
}

export async function digestMoment(
  history: StateHistory,
  revision: number,
  { ranks, ...options }: MomentDigestOptions,
): Promise<MomentDigests> {
  if (ranks && revision === history.newest && canSortAtOnce(ranks.sizeBytes, options.folder))
    return digestRanked(history, ranks, options);
  const live = history.places();
  const fingerprint = await history.fingerprint(revision, { ...options, live });
  return { ...fingerprint, recordsHash: await history.recordsHash(revision, live, options.signal) };
}

/** The pass for `recordsHash` also deals the records to piles, from which they are hashed in the order of keys. */
async function digestRanked(
  history: StateHistory,
  { byNumber, lengths }: KeyRanks,
  { folder, signal, onHashed }: DigestOptions,
) {
  const revision = history.newest;
  const keys = lengths.length;
  const encoder = new RecordEncoder();
  await using piles = new Piles(lengths, folder);
  await piles.open();
  let steps = 0;
  const step = () => ++steps % 256 === 0 && onHashed?.(steps / (2 * keys + 1));
  const live = { has: (_: number, number: number) => byNumber[number] !== -1 };
  const recordsHash = await history.recordsHash(revision, live, signal, (record, key, value, number) => {
    const [rank = keys, bytes] = [byNumber[number], encoder.encode(record, key, value)];
    if (bytes.length !== lengths[rank]) throw changedError(folder);
    piles.putNow(rank, bytes);
    step();
  });
  if (steps !== keys) throw changedError(folder);
  const hash = createHash('sha256');
  for await (const batch of piles.take()) {
    signal?.throwIfAborted();
    for (const bytes of batch) {
      hash.update(bytes);
      step();
    }
  }
  return { revision, keys, hash: hash.digest('hex'), recordsHash };
}

const changedError = (folder: string) =>
  new Error(`a temporary file in ${folder} has other records than were written to it: check the disk of this node`);
