/**
 * Tells whether a cluster still has the history that was archived. Its ID does not tell that: an etcd that its owner
 * restores from a snapshot keeps it, and may have passed the archived revision again.
 */
import { hash } from 'node:crypto';
import pMap, { pMapStop } from 'p-map';
import type { ChangeEntry } from '../../archives/changes/change-object.ts';
import { RecordView } from '../../archives/format/etcd/record-view.ts';
import { EngineError } from '../../base/engine-error.ts';
import type { ChangeFeed } from '../../engines/change-feed.ts';

interface RecordFacts {
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly valueHash: string;
}

/** One of the last changes that were archived. */
export interface Witness {
  readonly key: Buffer;
  readonly revision: number;
  /** Undefined for a deletion. */
  readonly put: RecordFacts | undefined;
  /** A deletion of a key that an earlier revision has written. */
  readonly existedBefore: boolean;
}

/** Two histories may have one change in common by chance, such as a heartbeat. */
const MAX_WITNESSES = 8;
const view = new RecordView();

function readFacts(record: Buffer): RecordFacts {
  view.read(record, 0, record.length);
  const { createRevision, modRevision, version, valueAt, valueEnd } = view;
  return { createRevision, modRevision, version, valueHash: hash('sha256', record.subarray(valueAt, valueEnd)) };
}

/** The newest first. They hold on to no memory of `changes`. */
export function pickWitnesses(
  changes: readonly ChangeEntry[],
  older: readonly Witness[],
  max = MAX_WITNESSES,
): Witness[] {
  const lastPut = changes.findLast(({ isDeletion }) => !isDeletion)?.revision ?? older[0]?.revision ?? 0;
  const picked: Witness[] = [];
  const isReplaced = ({ key, revision }: Pick<Witness, 'key' | 'revision'>) =>
    picked.some((later) => later.revision === revision && later.key.equals(key));
  for (const { revision, isDeletion, record } of changes.slice(-max).reverse()) {
    view.read(record, 0, record.length);
    const key = Buffer.allocUnsafeSlow(view.keyEnd - view.keyAt);
    record.copy(key, 0, view.keyAt, view.keyEnd);
    // A transaction may change a key twice, and a read sees only the result.
    if (isReplaced({ key, revision })) continue;
    const put = isDeletion ? undefined : readFacts(record);
    picked.push({ key, revision, put, existedBefore: isDeletion && revision > lastPut });
  }
  // A revision may begin in the older changes.
  return [...picked, ...older.filter((witness) => !isReplaced(witness))].slice(0, max);
}

/** Whether the key can have this record at the witness's revision or later. */
export function canFollow({ revision, put }: Witness, record: Buffer | undefined): boolean {
  if (record === undefined) return true;
  const now = readFacts(record);
  if (now.createRevision > revision) return true;
  if (put === undefined || now.createRevision !== put.createRevision) return false;
  if (now.modRevision > revision) return now.version > put.version;
  return now.modRevision === revision && now.version === put.version && now.valueHash === put.valueHash;
}

/**
 * False if the member contradicts a witness. Where a witness's revision is compacted, only the key's present record can
 * do that. If it does not, and changes were missed, there is a gap: nothing is ever restored across one.
 */
export async function agreesWithWitnesses(
  feed: Pick<ChangeFeed, 'readRecord'>,
  witnesses: readonly Witness[],
  timeoutMs: number,
): Promise<boolean> {
  const read = (key: Buffer, revision: number) =>
    feed.readRecord(key, revision, timeoutMs).catch((error: unknown) => {
      if (error instanceof EngineError && error.code === 'ENGINE_REVISION_UNAVAILABLE') return 'compacted' as const;
      throw error;
    });
  const agrees = async (witness: Witness): Promise<boolean> => {
    const { key, revision, put, existedBefore } = witness;
    const then = await read(key, revision);
    if (then === 'compacted') return canFollow(witness, await feed.readRecord(key, 0, timeoutMs));
    if (put !== undefined) return then !== undefined && canFollow(witness, then);
    return then === undefined && !(existedBefore && (await read(key, revision - 1)) === undefined);
  };
  const check = async (witness: Witness) => (await agrees(witness)) || pMapStop;
  return (await pMap(witnesses, check, { concurrency: MAX_WITNESSES })).length === witnesses.length;
}
