/** What the verbs for Vault, Nomad and Consul share. */

import type { FileHandle } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import type { Product } from '../../api/external.ts';
import type { MemberAccess } from '../../archives/contract/job-requests.ts';
import type { ProductComparison } from '../../archives/contract/job-result.ts';
import { type Expectation, expectArchive } from '../../archives/format/check.ts';
import { gzip } from '../../archives/format/compress.ts';
import { openNameless, piecesOf, readAt, readBytes, withPlace } from '../../archives/format/file.ts';
import type { EntrySet } from '../../archives/format/products/entry-set.ts';
import type { ArchiveSummary, VerifyOptions } from '../../archives/format/types.ts';
import { isGzip, unpacked } from '../../archives/format/unpack.ts';
import { verifyArchive } from '../../archives/format/verify.ts';
import { environmentOf } from '../../archives/stores/source-and-target.ts';
import { writeAll } from '../../base/durable-files.ts';
import type { EngineError } from '../../base/engine-error.ts';
import type { Log } from '../../base/log.ts';
import { accessIn, identitiesIn } from '../../engines/connection-credentials.ts';
import { givenIn, parseEndpoints } from '../../engines/endpoints.ts';
import { inSpec } from '../../engines/products/product.ts';
import { Servers } from '../../engines/products/servers.ts';
import type { Trial } from '../../engines/products/throw-away.ts';
import { type ArchiveWork, type JobOf, withStore } from './job.ts';

export type ProductWork = ArchiveWork & {
  readonly expected: Expectation & { readonly engine: Product };
  readonly log: Log;
};

/** The archive is in the source. `target` is the same store, unless the Job has two. */
export function withProductStores<T>(
  job: JobOf<'compare' | 'send' | 'try'>,
  use: (work: ProductWork, target: ArchiveWork) => Promise<T>,
): Promise<T> {
  const { request, env, log } = job;
  const { engine, checksum } = request;
  return withStore({ ...job, env: environmentOf(env, 'source') }, (source) =>
    withStore({ ...job, env: environmentOf(env, 'target') }, (target) =>
      use({ ...source, log, expected: { engine, checksum } }, target),
    ),
  );
}

export async function withServers<T>(
  product: Product,
  { endpoints, credentialsDirs, serverName, login, loginPath: path }: MemberAccess,
  use: (servers: Servers) => Promise<T>,
): Promise<T> {
  const all = await givenIn(credentialsDirs);
  const servers = new Servers({
    product,
    urls: parseEndpoints(endpoints.join()).map(({ url }) => url),
    tls: accessIn(all, serverName).tls,
    identities: [
      ...identitiesIn(all, login ? undefined : path),
      ...(login ? [{ ...login, path: path ?? 'kubernetes' }] : []),
    ],
    places: inSpec,
  });
  return use(servers).finally(() => servers.close());
}

export const warnOfRetry = (log: Log) => (error: EngineError) =>
  log.warn('no whole snapshot came: it is tried again', { error });

/** Reads the whole archive, which must be the expected one. */
export async function readExpected(work: Omit<ProductWork, 'log'>, options: VerifyOptions): Promise<ArchiveSummary> {
  const { store, key, keys, tracker, signal, expected } = work;
  const { sizeBytes, chunks } = await store.get(key, { signal });
  const onProgress: VerifyOptions['onProgress'] = ({ bytes }) => tracker.at('Verifying', bytes, sizeBytes);
  const summary = await verifyArchive(chunks, { ...options, keys, signal, onProgress });
  expectArchive(summary, expected);
  return summary;
}

/** `states`: those that the entries were read from. */
export function compareEntries(
  wanted: EntrySet,
  entries: EntrySet,
  states: readonly ArchiveSummary[],
): ProductComparison {
  const missing = wanted.without(entries);
  return {
    entries: wanted.size,
    missing: missing.size,
    newer: entries.without(wanted).size,
    ...(missing.size > 0 && { missingKinds: missing.kinds.slice(0, 8) }),
    ...(states.some(({ contents }) => contents?.kinds === undefined) && { isPartial: true }),
  };
}

/** Vault ends with a panic if it is asked to check the sealed checksums of an archive that has none. */
export const lacksSeal = ({ contents, hasSealedSums }: ArchiveSummary) =>
  contents?.product === 'Vault' && !hasSealedSums;

/** No server gets a byte before the whole archive is verified. So it is in a file meanwhile, decrypted and as gzip. */
export async function withPlain<T>(
  work: ProductWork,
  onEntry: VerifyOptions['onEntry'],
  use: (archive: Trial['archive'], summary: ArchiveSummary) => Promise<T>,
): Promise<T> {
  await using received = await openNameless(tmpdir());
  await using repacked = await openNameless(tmpdir());
  const write = (file: FileHandle, chunk: Uint8Array) =>
    writeAll(file, chunk).catch((error: unknown) => Promise.reject(withPlace(error, `the archive in ${tmpdir()}`)));
  const summary = await readExpected(work, { onEntry, onPlain: (chunk) => write(received, chunk) });
  const file = isGzip(await readAt(received, 0, 2)) ? received : repacked;
  if (file === repacked) for await (const chunk of gzip(unpacked(piecesOf(received)))) await write(file, chunk);
  const { size: sizeBytes } = await file.stat();
  async function* chunks(): AsyncGenerator<Uint8Array> {
    for (let at = 0; at < sizeBytes; at += readBytes) {
      work.tracker.at('Sending', at, sizeBytes);
      yield await readAt(file, at, readBytes);
    }
  }
  return await use({ sizeBytes, chunks }, summary);
}
