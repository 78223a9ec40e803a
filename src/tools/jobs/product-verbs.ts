/** What Jobs do with the servers of Vault, Nomad and Consul: `save`, `compare`, `send` and `try`. */
import { existsSync } from 'node:fs';
import { type FileHandle, mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Product } from '../../api/external.ts';
import { type Expectation, expectArchive } from '../../archives/format/check.ts';
import { gzip } from '../../archives/format/compress.ts';
import { openNameless, piecesOf, readAt, readBytes, withPlace } from '../../archives/format/file.ts';
import { EntrySet } from '../../archives/format/products/entry-set.ts';
import { weighEvidence } from '../../archives/format/products/restore-evidence.ts';
import {
  ArchiveError,
  type ArchiveSummary,
  type Contents,
  type Entry,
  type Keyring,
  type Packing,
  type VerifyOptions,
} from '../../archives/format/types.ts';
import { isGzip, unpacked } from '../../archives/format/unpack.ts';
import { verifyArchive } from '../../archives/format/verify.ts';
import { type ArchiveResult, type Comparison, type KeyringComparison, NOT_SENT } from '../../archives/job-result.ts';
import type { Store } from '../../archives/stores/store.ts';
import { writeAll } from '../../base/durable-files.ts';
import { EngineError } from '../../base/engine-error.ts';
import type { Log } from '../../base/log.ts';
import { accessIn, identitiesIn } from '../../engines/connection-credentials.ts';
import { givenIn, parseEndpoints } from '../../engines/endpoints.ts';
import { Connections } from '../../engines/products/connections.ts';
import { askAboutKeyring, describeKms } from '../../engines/products/nomad-keyring.ts';
import { inSpec } from '../../engines/products/product.ts';
import { archiveOfServers } from '../../engines/products/sent-archive.ts';
import { Servers, serves } from '../../engines/products/servers.ts';
import { NotDecryptedError, type Trial, tryArchive } from '../../engines/products/throw-away.ts';
import type { Env } from './command-io.ts';
import type { Flags } from './job-flags.ts';
import { expectStored, resultOf, type Work } from './job-verbs.ts';

export type ProductWork = Work & { readonly expected: Expectation & { readonly engine: Product }; readonly log: Log };

async function withServers<T>(product: Product, given: Flags, use: (servers: Servers) => Promise<T>): Promise<T> {
  const all = await givenIn(given['credentials-dir']);
  const { 'login-role': role, 'login-path': path, 'login-token': tokenFile = '' } = given;
  const servers = new Servers({
    product,
    urls: parseEndpoints(given.endpoints ?? '').map(({ url }) => url),
    tls: accessIn(all, given['server-name']).tls,
    identities: [
      ...identitiesIn(all, role === undefined ? path : undefined),
      ...(role === undefined ? [] : [{ role, path: path ?? 'kubernetes', tokenFile }]),
    ],
    places: inSpec,
  });
  return use(servers).finally(() => servers.close());
}

const onNextOf = (log: Log) => (error: EngineError) => log.warn('no whole snapshot came: it is tried again', { error });

export async function saveOfServers(
  work: ProductWork,
  given: Flags,
  { key: sealWith }: Packing,
  put: Store['put'] = work.store.put.bind(work.store),
): Promise<ArchiveResult> {
  const { store, key, tracker, signal, lockUntil, log, expected } = work;
  await store.check({ signal, first: true, within: key.slice(0, key.indexOf('/') + 1) });
  const onProgress: VerifyOptions['onProgress'] = ({ stateBytes, stateTotal }) =>
    tracker.at('Saving', stateBytes, stateTotal);
  return withServers(expected.engine, given, (servers) =>
    archiveOfServers(servers, { key: sealWith, signal, onProgress, onNext: onNextOf(log) }, async (archive) => {
      const createdAt = new Date().toISOString();
      const stored = await put(key, archive.chunks, { signal, lockUntil });
      const found = resultOf(key, archive.summary());
      await expectStored(work, stored, found.sizeBytes);
      return {
        ...found,
        engine: expected.engine,
        engineVersion: archive.version ?? found.engineVersion,
        clusterId: archive.clusterId ?? found.clusterId,
        cluster: given.cluster,
        createdAt,
        lockedUntil: lockUntil?.toISOString(),
      };
    }),
  );
}

/** Reads the whole archive, which must be the expected one. */
async function read(work: Omit<ProductWork, 'log'>, options: VerifyOptions): Promise<ArchiveSummary> {
  const { store, key, keys, tracker, signal, expected } = work;
  const { sizeBytes, chunks } = await store.get(key, { signal });
  const onProgress: VerifyOptions['onProgress'] = ({ bytes }) => tracker.at('Verifying', bytes, sizeBytes);
  const summary = await verifyArchive(chunks, { ...options, keys, signal, onProgress });
  expectArchive(summary, expected);
  return summary;
}

/** How long servers may take to apply an archive that their leader has taken. */
const APPLY_MS = 40_000;
/** Each look may cost the leader a snapshot. */
const LOOK_MS = 3_000;

/** `before`: the archive of what the cluster held before this one was sent to it. */
export function compare(work: ProductWork, given: Flags, before?: Pick<Work, 'store' | 'key' | 'keys'>) {
  const { key, signal, log, expected } = work;
  const { engine } = expected;
  return withServers(engine, given, async (servers): Promise<ArchiveResult> => {
    const [wanted, old] = [new EntrySet(), new EntrySet()];
    const archive = await read(work, { onEntry: wanted.add });
    const earlier = before && (await read({ ...work, ...before, expected: { engine } }, { onEntry: old.add }));
    const keyring = archive.contents?.keyring;
    for (const end = performance.now() + APPLY_MS; ; await sleep(LOOK_MS, undefined, { signal })) {
      let held = new EntrySet();
      const reading = () => {
        held = new EntrySet();
        return { onEntry: held.add };
      };
      const now = await archiveOfServers(servers, { signal, reading, onNext: onNextOf(log) }, async (sent) => {
        for await (const _ of sent.chunks);
        return { ...sent.summary(), version: sent.version };
      });
      const comparison: Comparison = {
        ...compareEntries(wanted, held, [archive, now, earlier ?? now]),
        version: now.version,
        ...differences(archive, now),
        ...(keyring && { keyring: compareKeyrings(keyring, now.contents?.keyring) }),
      };
      const url = (await servers.states(signal)).find(({ state }) => serves(state))?.url;
      if (!before) {
        const lack = url && (await servers.lack(url, comparison.needsForce ? 'force' : 'restore', signal));
        return { ...resultOf(key, archive), comparison: { ...comparison, ...(lack && { lack }) } };
      }
      const { isApplied, isProven } = weighEvidence(wanted, old, held);
      const answer = isApplied && keyring ? await askServers(given, url, keyring, signal) : undefined;
      // Nomad unwraps its keys after it has answered.
      if ((!isApplied || answer === 'Unusable') && performance.now() < end) continue;
      const behind = isApplied && url ? await stillBehind(servers, url, Number(now.meta.index), end, signal) : [];
      const found = { isApplied, isProven, behind, ...(answer && { keyring: { ...comparison.keyring, answer } }) };
      return { ...resultOf(key, archive), comparison: { ...comparison, ...found } };
    }
  });
}

/** `states`: those that the entries were read from. */
function compareEntries(wanted: EntrySet, held: EntrySet, states: readonly ArchiveSummary[]): Comparison {
  const missing = wanted.without(held);
  return {
    entries: wanted.size,
    missing: missing.size,
    newer: held.without(wanted).size,
    ...(missing.size > 0 && { missingKinds: missing.kinds.slice(0, 8) }),
    ...(states.some(({ contents }) => contents?.kinds === undefined) && { isPartial: true }),
  };
}

function compareKeyrings({ kms, keyIds, isInKeystore }: Keyring, present: Keyring | undefined): KeyringComparison {
  const lacked = kms.filter((one) => !present?.kms.includes(one));
  return {
    ...(kms.length > 0 && { kms: describeKms(kms) }),
    ...(lacked.length > 0 && { lackedKms: describeKms(lacked) }),
    ...(isInKeystore && { isInKeystore, lacksKeystore: !keyIds.some((id) => present?.keyIds.includes(id)) }),
  };
}

async function askServers(given: Flags, url: string | undefined, keyring: Keyring, signal: AbortSignal) {
  if (url === undefined) throw new EngineError('ENGINE_UNAVAILABLE', 'Nomad has lost its leader meanwhile');
  const connections = new Connections(accessIn(await givenIn(given['credentials-dir']), given['server-name']).tls);
  return askAboutKeyring(connections, url, keyring, signal).finally(() => connections.close());
}

function differences(
  archive: ArchiveSummary,
  now: ArchiveSummary,
): Pick<Comparison, 'isOfAnother' | 'hasOtherKeys' | 'needsForce' | 'presentSeal'> {
  const [then, today] = [archive.contents, now.contents];
  const idsOf = ({ meta }: ArchiveSummary) => meta.configuration.servers.map(({ id }) => id);
  const hasOtherKeys = then?.product === 'Vault' && then.seal?.rootKey !== today?.seal?.rootKey;
  const isOfAnother =
    then?.clusterId && today?.clusterId
      ? then.clusterId !== today.clusterId
      : !idsOf(archive).some((id) => idsOf(now).includes(id));
  return { isOfAnother, hasOtherKeys, needsForce: hasOtherKeys || lacksSeal(archive), presentSeal: today?.seal };
}

/** Vault ends with a panic if it is asked to check the sealed checksums of an archive that has none. */
const lacksSeal = ({ contents, hasSealedSums }: ArchiveSummary) => contents?.product === 'Vault' && !hasSealedSums;

/** The servers that have not reached `index` by the time `end`, as far as the token may know. */
async function stillBehind(servers: Servers, url: string, index: number, end: number, signal: AbortSignal) {
  for (; ; await sleep(LOOK_MS, undefined, { signal })) {
    const all = (await servers.autopilot(url, signal))?.servers ?? [];
    const behind = all.filter((one) => !one.isLeader && (one.index ?? 0) < index).map(({ name }) => name);
    if (behind.length === 0 || performance.now() >= end) return behind;
  }
}

/** No server gets a byte before the whole archive is verified. So it is in a file meanwhile, decrypted and as gzip. */
async function withPlain<T>(
  work: ProductWork,
  onEntry: VerifyOptions['onEntry'],
  use: (archive: Trial['archive'], summary: ArchiveSummary) => Promise<T>,
): Promise<T> {
  await using received = await openNameless(tmpdir());
  await using repacked = await openNameless(tmpdir());
  const write = (file: FileHandle, chunk: Uint8Array) =>
    writeAll(file, chunk).catch((error: unknown) => Promise.reject(withPlace(error, `the archive in ${tmpdir()}`)));
  const summary = await read(work, { onEntry, onPlain: (chunk) => write(received, chunk) });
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

export async function send(work: ProductWork, given: Flags): Promise<ArchiveResult> {
  let isSent = false;
  try {
    return await withPlain(work, undefined, async (archive, summary) => {
      const chunks = () => {
        isSent = true;
        return archive.chunks();
      };
      const isForced = given.force === true || lacksSeal(summary);
      await withServers(work.expected.engine, given, (servers) =>
        servers.restore({ ...archive, chunks }, isForced, work.signal),
      );
      return resultOf(work.key, summary);
    });
  } catch (error) {
    throw isSent ? error : Object.assign(new Error((error as Error).message, { cause: error }), { code: NOT_SENT });
  }
}

interface Wanted {
  readonly key?: string;
  readonly prefix?: string;
}

/** Variables with the credentials of the store. A Vault would take them for those of its auto-unseal. */
const ofStore = /^(RAFTSMAN_|AWS_(ACCESS|SECRET|SESSION)_|AZURE_STORAGE_|GOOGLE_CREDENTIALS$)/;

export async function tryOut(work: ProductWork, given: Flags, env: Env): Promise<ArchiveResult> {
  const { key, tracker, signal, expected } = work;
  const wanted = new EntrySet();
  const names = JSON.parse(given.count ?? '[]') as readonly Wanted[];
  const folder = await mkdtemp(join(tmpdir(), 'raftsman-server-'));
  let [held, counts] = [new EntrySet(), [] as number[]];
  const reading = () => {
    [held, counts] = [new EntrySet(), names.map(() => 0)];
    return (entry: Entry) => {
      held.add(entry);
      const name = names.length === 0 ? undefined : entry.name();
      for (const [at, { key: whole, prefix = '' }] of names.entries())
        if (whole === undefined ? name?.startsWith(prefix) : name === whole) counts[at]! += 1;
    };
  };
  return withPlain(work, wanted.add, async (archive, summary) => {
    const keyring = summary.contents?.keyring;
    const unseal = await findKeys(expected.engine, summary.contents, given['unseal-dir']);
    const { answer, state = summary } = await tryArchive({
      ...{ product: expected.engine, program: given.program ?? '', folder, archive, unseal, keyring, reading, signal },
      env: Object.fromEntries(Object.entries(env).filter(([name]) => !ofStore.test(name))),
      serverId: summary.meta.configuration.servers.find(({ suffrage }) => suffrage === 'voter')?.id ?? 'raftsman',
    });
    tracker.at('Checking', archive.sizeBytes, archive.sizeBytes);
    const comparison = compareEntries(wanted, held, [summary, state]);
    if (comparison.missing > 0 && comparison.missing === wanted.size)
      throw new EngineError('ENGINE_REFUSED', `the ${expected.engine} that was started has not taken the archive`);
    const keys = keyring && { keyring: { isInKeystore: keyring.isInKeystore, ...(answer && { answer }) } };
    const isUnsealed = expected.engine === 'Vault' && unseal !== undefined;
    return { ...resultOf(key, summary), comparison: { ...comparison, ...keys, counts, isUnsealed } };
  }).finally(() => rm(folder, { recursive: true, force: true }));
}

const SECRET = 'the Secret of spec.external.verification.unsealSecretName';

/** What decrypts this archive. The Secret may have unseal keys and a seal block, for the archives before and after a migration. */
async function findKeys(product: Product, contents: Contents | undefined, folder?: string): Promise<Trial['unseal']> {
  const sealFile = folder === undefined ? undefined : join(folder, 'seal.hcl');
  const block = sealFile !== undefined && existsSync(sealFile) ? { sealFile } : undefined;
  const kms = contents?.keyring?.kms ?? [];
  if (kms.length > 0 && !block)
    throw new NotDecryptedError(
      `a KMS wraps the keys of the archive, and Nomad can read no variable without it. Put your servers' block ${describeKms(kms)} into the key seal.hcl of ${SECRET}`,
    );
  if (product !== 'Vault' || folder === undefined) return kms.length > 0 ? block : undefined;
  const keys = unsealKeysIn(await readFile(join(folder, 'unseal-keys'), 'utf8').catch(() => ''));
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

/** Users keep the whole output of `vault operator init`, as text or as JSON. A key has 32 or 33 bytes, in Base64 or hex. */
export function unsealKeysIn(text: string): readonly string[] {
  const words = text.replaceAll('\0', '').split(/[\s",:[\]\ufeff]+/);
  const keys = words.flatMap((word) => {
    if (/^[0-9a-f]{64}([0-9a-f]{2})?$/i.test(word)) return word.toLowerCase();
    return /^[A-Za-z0-9+/]{43}[A-Za-z0-9+/=]$/.test(word) ? Buffer.from(word, 'base64').toString('hex') : [];
  });
  return [...new Set(keys)];
}
