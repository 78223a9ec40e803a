/**
 * Archives of Vault, Nomad and Consul keep the bytes that their servers wrote. Vault has sealed the checksums of its
 * own `meta.json`, and takes no archive in which that has changed.
 */
import { createHash } from 'node:crypto';
import { checksumOf } from './checksum.ts';
import { encrypt } from './encryption.ts';
import {
  ArchiveError,
  type ArchiveKey,
  type ArchiveSummary,
  type ArchiveWriting,
  type VerifyOptions,
} from './types.ts';
import { verifyArchive } from './verify.ts';

export interface PassingOptions extends Pick<VerifyOptions, 'keys' | 'signal' | 'onProgress' | 'onEntry'> {
  /** Encrypts what is passed on. */
  readonly key?: ArchiveKey | undefined;
  /** Throws if the archive is whole, but not the wanted one. */
  readonly check?: (received: ArchiveSummary) => void;
}

/**
 * Passes an archive on while it is verified. Unless it is good, `chunks` fail before their end, so that no store keeps
 * it.
 */
export function passArchive(source: AsyncIterable<Uint8Array>, options: PassingOptions = {}): ArchiveWriting {
  const { key, check, ...verifying } = options;
  let received: ArchiveSummary | undefined;
  let summary: ArchiveSummary | undefined;

  async function* plain(): AsyncGenerator<Uint8Array, void, undefined> {
    const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>();
    const writer = writable.getWriter();
    void verifyArchive(source, { ...verifying, onPlain: (chunk) => writer.write(Buffer.from(chunk)) })
      .then((found) => {
        check?.(found);
        received = found;
        return writer.close();
      })
      .catch((error: unknown) => writer.abort(isUnread(error) ? error.cause : error));
    yield* readable;
  }

  async function* chunks(): AsyncGenerator<Uint8Array, void, undefined> {
    // The archive as it was received has a checksum already.
    const hash = key === undefined && options.keys === undefined ? undefined : createHash('sha256');
    let sizeBytes = 0;
    for await (const chunk of key === undefined ? plain() : encrypt(plain(), key)) {
      hash?.update(chunk);
      sizeBytes += chunk.length;
      yield chunk;
    }
    summary = { ...received!, sizeBytes, checksum: hash ? checksumOf(hash.digest()) : received!.checksum };
  }

  return {
    chunks: chunks(),
    summary() {
      if (summary === undefined) throw new Error('the archive has not been read to its end');
      return summary;
    },
  };
}

/** The source's own error says more. */
const isUnread = (error: unknown): error is ArchiveError =>
  error instanceof ArchiveError && error.code === 'ARCHIVE_READ_FAILED';
