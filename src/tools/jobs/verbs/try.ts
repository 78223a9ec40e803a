/**
 * `raftsman job try`: starts a server of Vault, Nomad or Consul, restores an archive into it, and compares its data.
 */

import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Product } from '../../../api/external.ts';
import type { RequestOf } from '../../../archives/contract/job-requests.ts';
import type { ArchiveResult } from '../../../archives/contract/job-result.ts';
import { EntrySet } from '../../../archives/format/products/entry-set.ts';
import { ArchiveError, type Contents, type ProductEntry } from '../../../archives/format/types.ts';
import { EngineError } from '../../../base/engine-error.ts';
import { decodeText } from '../../../base/saved-text.ts';
import { describeKms } from '../../../engines/products/nomad-keyring.ts';
import { NotDecryptedError, type Trial, tryArchive } from '../../../engines/products/throw-away.ts';
import { toArchiveResult } from '../archive-result.ts';
import type { Env } from '../command-io.ts';
import type { RunVerb } from '../job.ts';
import { noteFacts, withNoted } from '../note-facts.ts';
import { compareEntries, type ProductWork, withPlain, withProductStores } from '../product-work.ts';

export const run: RunVerb<'try'> = (job) =>
  withProductStores(job, async (work) => {
    const result = await withNoted(work, await runRestoreTest(work, job.request, job.env));
    const verified = { verification: { mode: 'Restore', time: new Date().toISOString() } };
    if (result.comparison?.missing === 0) await noteFacts(work, result, job.log, verified);
    return result;
  });

/** Variables with the credentials of the store. A Vault would take them for those of its auto-unseal. */
const ofStore = /^(RAFTSMAN_|AWS_(ACCESS|SECRET|SESSION)_|AZURE_STORAGE_|GOOGLE_CREDENTIALS$)/;

async function runRestoreTest(work: ProductWork, request: RequestOf<'try'>, env: Env): Promise<ArchiveResult> {
  const { key, tracker, signal, expected } = work;
  const wanted = new EntrySet();
  const names = request.count ?? [];
  const folder = await mkdtemp(join(tmpdir(), 'raftsman-server-'));
  let entries = new EntrySet();
  let counts = [] as number[];
  const reading = () => {
    [entries, counts] = [new EntrySet(), names.map(() => 0)];
    return (entry: ProductEntry) => {
      entries.add(entry);
      const name = names.length === 0 ? undefined : entry.name();
      for (const [at, { key: whole, prefix = '' }] of names.entries())
        if (whole === undefined ? name?.startsWith(prefix) : name === whole) counts[at]! += 1;
    };
  };
  return withPlain(work, wanted.add, async (archive, summary) => {
    const keyring = summary.contents?.keyring;
    const unseal = await findKeys(expected.engine, summary.contents, request.unsealDir);
    const { answer, state = summary } = await tryArchive({
      ...{ product: expected.engine, program: request.program, folder, archive, unseal, keyring, reading, signal },
      env: Object.fromEntries(Object.entries(env).filter(([name]) => !ofStore.test(name))),
      serverId: summary.meta.configuration.servers.find(({ suffrage }) => suffrage === 'voter')?.id ?? 'raftsman',
    });
    tracker.at('Checking', archive.sizeBytes, archive.sizeBytes);
    const comparison = compareEntries(wanted, entries, [summary, state]);
    if (comparison.missing > 0 && comparison.missing === wanted.size)
      throw new EngineError('ENGINE_REFUSED', `the ${expected.engine} that was started has not taken the archive`);
    const keys = keyring && { keyring: { isInKeystore: keyring.isInKeystore, ...(answer && { answer }) } };
    const isUnsealed = expected.engine === 'Vault' && unseal !== undefined;
    return { ...toArchiveResult(key, summary), comparison: { ...comparison, ...keys, counts, isUnsealed } };
  }).finally(() => rm(folder, { recursive: true, force: true }));
}

const SECRET = 'the Secret of spec.external.verification.unsealSecretName';

/**
 * What decrypts this archive. The Secret may have unseal keys and a seal block, for the archives before and after a
 * migration.
 */
async function findKeys(product: Product, contents: Contents | undefined, folder?: string): Promise<Trial['unseal']> {
  const sealFile = folder === undefined ? undefined : join(folder, 'seal.hcl');
  const block = sealFile !== undefined && existsSync(sealFile) ? { sealFile } : undefined;
  const kms = contents?.keyring?.kms ?? [];
  if (kms.length > 0 && !block)
    throw new NotDecryptedError(
      `a KMS wraps the keys of the archive, and Nomad can read no variable without it. Put your servers' block ${describeKms(kms)} into the key seal.hcl of ${SECRET}`,
    );
  if (product !== 'Vault' || folder === undefined) return kms.length > 0 ? block : undefined;
  const keys = parseUnsealKeys(await readFile(join(folder, 'unseal-keys')).then(decodeText, () => ''));
  if (!block && keys.length === 0)
    throw new ArchiveError(
      'ARCHIVE_KEY_MISSING',
      'spec.external.verification.unsealSecretName: the Secret must exist, with one unseal key a line in unseal-keys, or with the seal block of an auto-unseal in seal.hcl',
    );
  const type = contents?.seal?.type ?? (block ? undefined : 'shamir');
  if (type === 'shamir' ? keys.length > 0 : block) return type === 'shamir' ? { keys } : block;
  throw new NotDecryptedError(
    type === 'shamir'
      ? `unseal keys have sealed the archive, and no auto-unseal opens it. Put those keys into the key unseal-keys of ${SECRET}`
      : `the auto-unseal ${type} has sealed the archive, and no unseal key or recovery key opens it. Put your servers' block seal "${type}" into the key seal.hcl of ${SECRET}`,
  );
}

/**
 * Users keep the whole output of `vault operator init`, as text or as JSON. A key has 32 or 33 bytes, in Base64 or hex.
 */
function parseUnsealKeys(text: string): readonly string[] {
  const words = text.replaceAll('\0', '').split(/[\s",:[\]]+/);
  const keys = words.flatMap((word) => {
    if (/^[0-9a-f]{64}([0-9a-f]{2})?$/i.test(word)) return word.toLowerCase();
    return /^[A-Za-z0-9+/]{43}[A-Za-z0-9+/=]$/.test(word) ? Buffer.from(word, 'base64').toString('hex') : [];
  });
  return [...new Set(keys)];
}
