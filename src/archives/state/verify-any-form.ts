/**
 * Verifies snapshots that other tools have saved in the same way as Raftsman's own archives. Their first bytes tell
 * what they are.
 */
import type { FileHandle } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import type { EngineType } from '../../api/cluster.ts';
import { openNameless } from '../format/file.ts';
import { ArchiveError, type ArchiveSummary, type VerifyOptions } from '../format/types.ts';
import { isPacked } from '../format/unpack.ts';
import { verifyArchive } from '../format/verify.ts';
import { examineForeign, stateOf } from './foreign/examine-foreign.ts';
import { formOf, headBytes } from './foreign/foreign-form.ts';

export interface AnyFormOptions extends VerifyOptions {
  /**
   * Returns an empty file for the state of a foreign snapshot of this engine. The state stays there, unpacked and with
   * its seal (the SHA-256 at its end), and `onState` is not called for it. Default: a nameless file in `folder`.
   */
  readonly spool?: (engine: EngineType) => FileHandle | undefined;
  /** For temporary files. Default: the system's folder for them. */
  readonly folder?: string;
}

/**
 * Like `verifyArchive`, and also reads snapshots that other tools have saved, compressed or not. For these, `meta` is
 * made from the content, `onMeta` is called before `onState`, and the state ends with its seal even if the snapshot had
 * none.
 */
export async function verifyAnyForm(
  source: AsyncIterable<Uint8Array>,
  options: AnyFormOptions = {},
): Promise<ArchiveSummary> {
  const { form, head, isWhole, whole } = await detectForm(source);
  if (form === undefined) {
    if (isWhole && head.length > 0 && !isPacked(head)) throw unknownFormError(head);
    return verifyArchive(whole, options);
  }
  const { folder = tmpdir(), digest = true, signal, onMeta, onState, onProgress } = options;
  const given = options.spool?.(form.engine);
  const spool = given ?? (await openNameless(folder));
  try {
    const found = await examineForeign(whole, {
      form,
      file: spool,
      isCopied: true,
      folder,
      digest,
      signal,
      onProgress,
    });
    const { summary } = found;
    onMeta?.(summary.meta);
    if (given === undefined && onState !== undefined)
      for await (const chunk of stateOf(spool, found, signal)) await onState(chunk);
    return summary;
  } finally {
    if (given === undefined) await spool.close();
  }
}

/** The error for an unknown form. It quotes the beginning if that is text. */
function unknownFormError(head: Buffer): ArchiveError {
  const text = /^[\t\n\r\x20-\x7e]{1,40}/.exec(head.toString('latin1'))?.[0].trim() ?? '';
  const begins =
    text.length < Math.min(8, head.length) ? '' : `, but something that begins with ${JSON.stringify(text)}`;
  return new ArchiveError(
    'ARCHIVE_NOT_GZIP',
    `not a gzip file, so not a snapshot archive, and no etcd snapshot either${begins}`,
  );
}

/**
 * Reads as much of the source as it takes to recognise its form, which is undefined for an archive. `whole` yields the
 * source from its beginning, and throws the source's error if there was one.
 */
export async function detectForm(source: AsyncIterable<Uint8Array>) {
  const input = source[Symbol.asyncIterator]();
  const parts: Uint8Array[] = [];
  let failure: { readonly error: unknown } | undefined;
  try {
    for (let size = 0; size < headBytes;) {
      const next = await input.next();
      if (next.done === true) break;
      parts.push(Uint8Array.from(next.value));
      size += next.value.length;
    }
  } catch (error) {
    failure = { error };
  }
  async function* whole(): AsyncGenerator<Uint8Array, void, undefined> {
    try {
      // Thrown before the first bytes: otherwise those would be taken for the whole source.
      if (failure !== undefined) throw failure.error;
      yield* parts;
      for (let next = await input.next(); next.done !== true; next = await input.next()) yield next.value;
    } finally {
      await input.return?.();
    }
  }
  const head = Buffer.concat(parts);
  return { form: formOf(head), head, isWhole: failure === undefined, whole: whole() };
}
