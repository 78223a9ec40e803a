import { createHash } from 'node:crypto';
import type { FileHandle } from 'node:fs/promises';
import { writeAll } from '../../../base/durable-files.ts';
import { checksumOf } from '../../format/checksum.ts';
import { readAt, withPlace } from '../../format/file.ts';
import { ArchiveError, type ArchiveSummary, type VerifyOptions } from '../../format/types.ts';
import { examineState } from '../embedded/saved-file.ts';
import { examine, Seal } from '../etcd/snapshot-file.ts';
import type { Form } from './foreign-form.ts';

export interface Examination extends Pick<VerifyOptions, 'signal' | 'onProgress'> {
  readonly form: Form;
  /** The file that holds, or gets, the unpacked snapshot. */
  readonly file: FileHandle;
  /** True: the source is unpacked into `file`, and gets its seal there. False: the source is `file` itself. */
  readonly isCopied: boolean;
  readonly folder: string;
  readonly digest: boolean;
}

export interface ForeignSnapshot {
  readonly summary: ArchiveSummary;
  /** The SHA-256 that ends the state, whether the file has it or not. */
  readonly seal: Uint8Array;
  /** SHA-256 of the state with its seal, lower-case hexadecimal. */
  readonly stateHash: string;
}

const chunkBytes = 1024 * 1024;

/** Reads a snapshot of this form once to check it, and then examines its content. */
export async function examineForeign(
  source: AsyncIterable<Uint8Array>,
  examination: Examination,
): Promise<ForeignSnapshot> {
  const { form, file, isCopied, folder, digest, signal, onProgress } = examination;
  const packed = form.unpack && createHash('sha256');
  let sizeBytes = 0;
  let stateBytes = 0;
  async function* counted(): AsyncGenerator<Uint8Array, void, undefined> {
    try {
      for await (const chunk of source) {
        signal?.throwIfAborted();
        packed?.update(chunk);
        sizeBytes += chunk.length;
        onProgress?.({ bytes: sizeBytes, stateBytes });
        yield chunk;
      }
    } catch (cause) {
      signal?.throwIfAborted();
      const reason = cause instanceof Error ? cause.message : String(cause);
      throw new ArchiveError('ARCHIVE_READ_FAILED', `failed to read after ${sizeBytes}: ${reason}`, { cause });
    }
  }
  const write = (bytes: Uint8Array) =>
    writeAll(file, bytes).catch((error: unknown) => {
      throw withPlace(error, `the etcd snapshot in ${folder}`);
    });
  const sealing = new Seal();
  for await (const chunk of form.unpack?.(counted()) ?? counted()) {
    sealing.update(chunk);
    stateBytes += chunk.length;
    if (isCopied) await write(chunk);
  }
  const { seal, sealed, plain, state } = sealing.end();
  if (isCopied && !sealed) await write(seal);
  const meta = await (form.engine === 'Etcd' ? examine : examineState)({
    file,
    sizeBytes: sealed ? stateBytes - seal.length : stateBytes,
    sealed,
    folder,
    signal,
    digest,
  });
  const checksum = checksumOf(packed?.digest() ?? plain);
  return {
    summary: { meta, sizeBytes, checksum, foreign: { form: form.name, sealed } },
    seal,
    stateHash: state.toString('hex'),
  };
}

export async function* stateOf(
  file: FileHandle,
  { summary, seal }: ForeignSnapshot,
  signal?: AbortSignal,
): AsyncGenerator<Uint8Array, void, undefined> {
  const end = summary.meta.size - seal.length;
  for (let at = 0; at < end;) {
    signal?.throwIfAborted();
    const chunk = await readAt(file, at, Math.min(chunkBytes, end - at));
    if (chunk.length === 0) throw new ArchiveError('ARCHIVE_CHANGED', `it ends after ${at} of ${end} bytes meanwhile`);
    at += chunk.length;
    yield chunk;
  }
  yield seal;
}
