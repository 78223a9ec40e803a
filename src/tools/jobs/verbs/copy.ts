/**
 * `raftsman job copy`: copies an archive from one store to another. The copy is there whole and verified, or not at
 * all.
 */
import { createHash, type Hash } from 'node:crypto';
import type { ArchiveResult } from '../../../archives/contract/job-result.ts';
import type { Expectation } from '../../../archives/format/check.ts';
import { checksumOf } from '../../../archives/format/checksum.ts';
import { decrypt, encrypt } from '../../../archives/format/encryption.ts';
import { ArchiveError, type ArchiveKey, type Keys } from '../../../archives/format/types.ts';
import { expectStored } from '../../../archives/stores/expect-stored.ts';
import { environmentOf } from '../../../archives/stores/source-and-target.ts';
import type { Store } from '../../../archives/stores/store.ts';
import { type ArchiveWork, type RunVerb, withStore } from '../job.ts';
import { noteFacts, readDescent, toRecordFacts, withNoted } from '../note-facts.ts';
import { packingFrom } from '../store-from-env.ts';
import { verifyStored } from '../verify-stored.ts';
import { writeOnce } from '../write-once.ts';

export interface CopyWork extends ArchiveWork {
  readonly source: Store;
  /** Its key in the source. */
  readonly from: string;
  /** The keys of the source's encrypted archives. */
  readonly sourceKeys?: Keys;
  /** The key with which the copy is encrypted. Without it, the copy has the same bytes as the original. */
  readonly sealWith?: ArchiveKey;
  readonly expected: Expectation & { readonly sizeBytes?: number };
}

export const run: RunVerb<'copy'> = (job) => {
  const { request, env, log } = job;
  const { from, checksum, sizeBytes, record } = request;
  const sourceEnv = environmentOf(env, 'source');
  const targetEnv = environmentOf(env, 'target');
  return withStore({ ...job, env: targetEnv }, (target) =>
    withStore({ ...job, env: sourceEnv }, async (source) => {
      const expected = { checksum, sizeBytes };
      const { key: sealWith } = await packingFrom(targetEnv);
      const copied = await copy({ ...target, source: source.store, sourceKeys: source.keys, from, expected, sealWith });
      const result = await withNoted(source, copied, from);
      await noteFacts(target, result, log, {
        ...(await readDescent(source, from)),
        ...toRecordFacts(record, result),
      });
      return result;
    }),
  );
};

export async function copy(work: CopyWork): Promise<ArchiveResult> {
  // An earlier copy may be locked, so that it cannot be replaced.
  return writeOnce({ ...work, expected: work.sealWith ? {} : work.expected }, (put) => write(work, put));
}

async function write(work: CopyWork, putInto: Store['put']): Promise<ArchiveResult> {
  const { store, key, expected, sourceKeys, sealWith, tracker, signal, lockUntil } = work;
  await store.check({ signal, first: true, within: key.slice(0, key.indexOf('/') + 1) });
  const verdict: { result?: ArchiveResult } = {};
  const first = readVerified(work, verdict);
  const sealed = createHash('sha256');
  const chunks = sealWith ? passThroughHash(encrypt(decrypt(first, sourceKeys), sealWith), sealed) : first;
  const put = await putInto(key, chunks, { signal, sizeHint: expected.sizeBytes, lockUntil });
  tracker.at('Checking', put.sizeBytes, put.sizeBytes);
  await expectStored(work, put, put.sizeBytes);
  // The store has read the stream to its end, and the end only comes after the verdict.
  const result = { ...(verdict.result as ArchiveResult), lockedUntil: lockUntil?.toISOString() };
  return sealWith ? { ...result, sizeBytes: put.sizeBytes, checksum: checksumOf(sealed.digest()) } : result;
}

async function* passThroughHash(chunks: AsyncIterable<Uint8Array>, hash: Hash): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    hash.update(chunk);
    yield chunk;
  }
}

/**
 * The original archive, verified on its way. Unless it is good, the stream fails before its end, and so does the write.
 */
async function* readVerified(work: CopyWork, verdict: { result?: ArchiveResult }): AsyncGenerator<Uint8Array> {
  const { source, from, key, sourceKeys: keys, expected, tracker, signal } = work;
  const { sizeBytes, chunks } = await source.get(from, { signal });
  const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>();
  const store = { get: async () => ({ key, sizeBytes, chunks: readable }) };
  const verifying = verifyStored({ store, key, keys, expected, tracker, signal, phase: 'Copying' });
  // The error is thrown where `verifying` is awaited. This only keeps it from being unhandled before that.
  verifying.catch(() => {});
  const writer = writable.getWriter();
  try {
    for await (const chunk of chunks) {
      // Checked inside the loop: the stream of the store is closed only once it has been read from.
      if (expected.sizeBytes !== undefined && expected.sizeBytes !== sizeBytes) throw changedError(work, sizeBytes);
      // If the verification has found a fault, it accepts no more bytes, and `verifying` throws the cause.
      await writer.write(chunk).catch(() => verifying);
      yield chunk;
    }
    await writer.close().catch(() => {});
    verdict.result = await verifying;
  } finally {
    await writer.abort().catch(() => {});
    await verifying.catch(() => {});
  }
}

function changedError({ source, from, expected }: CopyWork, sizeBytes: number): ArchiveError {
  return new ArchiveError(
    'ARCHIVE_CHANGED',
    `"${from}" in ${source.location} is another archive than the one asked for: it has ${sizeBytes} bytes, not ${expected.sizeBytes}`,
  );
}
