/**
 * What is known of an archive, in a small file beside it: `nightly-29400870-1f3c9a20.json` for
 * `nightly-29400870-1f3c9a20.snap`. This file makes lists quick. The archive counts if they differ: restores read only
 * that. An archive without the file is just as good.
 */

import * as Type from 'typebox';
import { Check } from 'typebox/schema';
import { fork } from '../../api/fork.ts';
import { keyDrop } from '../../api/key-drop.ts';
import { count, flag, text, time } from '../../api/schema.ts';
import { archiveFacts } from '../../api/snapshot.ts';
import { parseJson } from '../../base/parse-json.ts';
import { isArchiveKey } from './archive-key.ts';
import { listWarnings } from './judge-use.ts';
import { recordNote } from './record-note.ts';
import { isColdError, type Store, type StoreCallOptions, type StoredObject, StoreError } from './store.ts';

/**
 * Increase it when an existing field changes its meaning. A new field needs no new version, since older readers leave
 * it out.
 */
const version = 1;
/** In bytes. Ours have less than a thousand, but another program's file of that name can have any size. */
const MAX_BYTES = 16 * 1024;

/**
 * A failed restore and a recovery raise the revision too. So only this tells whether the data continue an earlier
 * history.
 */
export const descent = Type.Object({
  since: time('When the RaftCluster was created.'),
  isRestored: flag('Whether a restore has given it data.'),
  fork: Type.Optional(fork),
});
export type Descent = Type.Static<typeof descent>;

export const factsSchema = Type.Object({
  version: Type.Literal(version),
  sizeBytes: count('The size of the archive in bytes. Facts of another size are those of another archive.'),
  ...archiveFacts,
  cluster: Type.Optional(text('The name of the cluster at that time.', 253)),
  createdAt: Type.Optional(time('When the snapshot was taken.')),
  stateBytes: Type.Optional(count('Bytes of the state, which disk and quota of each member must hold.')),
  compactedRevision: Type.Optional(count('The oldest revision in the archive.')),
  givenUpBy: Type.Optional(text('The RaftRestore that gave up the state in it.', 253)),
  memberId: Type.Optional(text('The embedded member that has sent it.', 64)),
  outvoted: Type.Optional(flag('Whether it comes from a member whose data differ from those of the majority.')),
  damaged: Type.Optional(flag('Whether its last verification could not restore it.')),
  leasedKeys: Type.Optional(count('How many of its keys have a lease.')),
  heldFor: Type.Optional(keyDrop('The drop in the number of keys for which retention holds it.')),
  endsHold: Type.Optional(flag('Only in the order of a Job: heldFor is to be removed.')),
  descent: Type.Optional(descent),
  record: Type.Optional(recordNote),
  kept: Type.Optional(flag('Whether a user wants it to outlive its RaftSnapshot.')),
  kubernetesId: Type.Optional(
    text(
      'Which Kubernetes it holds, if that has Deployments. Empty if it holds none. Without it, the archive has to tell.',
      64,
    ),
  ),
  verification: Type.Optional(
    Type.Object({ mode: text('How it was last verified.', 63), time: time('When it was last verified.') }),
  ),
});

export type ArchiveFacts = Omit<Type.Static<typeof factsSchema>, 'version'>;

const beside = /-[0-9a-f]{8}\.json$/;

/**
 * The key of an archive's facts. Undefined if no RaftSnapshot has written the archive: then no facts are stored beside
 * it.
 */
export function keyOfFacts(key: string): string | undefined {
  return isArchiveKey(key) ? key.replace(/snap$/, 'json') : undefined;
}

export function isKeyOfFacts(key: string): boolean {
  return beside.test(key);
}

/** Undefined if the file is damaged, comes from another program, or has an unknown version. */
export function parseFacts(json: string): ArchiveFacts | undefined {
  const value = parseJson(json);
  if (!Check(factsSchema, value)) return undefined;
  const { version: _, ...facts } = pickDefined(factsSchema.properties, value);
  return facts;
}

export const toStoredFacts = (facts: ArchiveFacts) =>
  ({ version, ...pickDefined(factsSchema.properties, facts) }) as const;

export const factsText = (facts: ArchiveFacts): string => `${JSON.stringify(toStoredFacts(facts))}\n`;

/** Only the fields that the file has. */
function pickDefined<T extends object>(fields: object, value: T): T {
  return Object.fromEntries(
    Object.entries(value).filter(([name, fact]) => Object.hasOwn(fields, name) && fact !== undefined),
  ) as T;
}

export interface NoteOptions extends StoreCallOptions {
  /** Called for a file in cold storage, which otherwise counts as missing. */
  readonly onCold?: (error: StoreError) => void;
}

/** Undefined if there are no facts about this very archive, or they cannot be read. */
export async function readFacts(
  store: Store,
  { key, sizeBytes }: Pick<StoredObject, 'key' | 'sizeBytes'>,
  options: NoteOptions = {},
): Promise<ArchiveFacts | undefined> {
  const facts = await readFactsOfKey(store, key, options);
  return facts?.sizeBytes === sizeBytes ? facts : undefined;
}

/** The facts of the archive that was written under this key. Damage may have changed its size since. */
export async function readFactsOfKey(
  store: Store,
  key: string,
  options: NoteOptions,
): Promise<ArchiveFacts | undefined> {
  const name = keyOfFacts(key);
  return name === undefined ? undefined : parseFacts((await readNote(store, name, options)) ?? '');
}

/** For an archive that a user has named. The facts only add a warning, so a restore does not fail for them. */
export async function readWarnings(store: Store, key: string, options: StoreCallOptions): Promise<string[]> {
  return listWarnings(key, { facts: await readFactsOfKey(store, key, options).catch(() => undefined) });
}

/** The text of a small file. Undefined if it is missing, cold or too large, or if the credentials may not read it. */
export async function readNote(
  store: Pick<Store, 'get'>,
  key: string,
  { onCold, ...options }: NoteOptions,
): Promise<string | undefined> {
  const chunks: Uint8Array[] = [];
  let length = 0;
  try {
    for await (const chunk of (await store.get(key, options)).chunks) {
      chunks.push(chunk);
      length += chunk.length;
      if (length > MAX_BYTES) return undefined;
    }
  } catch (error) {
    if (error instanceof StoreError && (error.code === 'STORE_KEY_MISSING' || error.code === 'STORE_ACCESS_DENIED'))
      return undefined;
    if (!isColdError(error)) throw error;
    onCold?.(error);
    return undefined;
  }
  return Buffer.concat(chunks).toString();
}

export async function writeNote(
  store: Pick<Store, 'put'>,
  key: string,
  text: string,
  options: StoreCallOptions,
): Promise<void> {
  const bytes = Buffer.from(text);
  await store.put(key, yieldOnce(bytes), { ...options, sizeHint: bytes.length });
}

/** Replaces existing facts. Does nothing for an archive that no RaftSnapshot has written. */
export async function writeFacts(
  store: Store,
  key: string,
  facts: ArchiveFacts,
  options: StoreCallOptions = {},
): Promise<void> {
  const name = keyOfFacts(key);
  if (name !== undefined) await writeNote(store, name, factsText(facts), options);
}

/** Call it after the archive was deleted. If it fails, the facts that remain are harmless. */
export async function deleteFacts(store: Store, key: string, options: StoreCallOptions = {}): Promise<void> {
  const name = keyOfFacts(key);
  if (name !== undefined) await store.delete(name, options);
}

async function* yieldOnce(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
}
