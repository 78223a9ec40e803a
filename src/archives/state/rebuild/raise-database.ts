/**
 * Lets an etcd begin at a higher revision than its data have, as
 * `etcdutl snapshot restore --bump-revision --mark-compacted` does.
 */

import type { FileHandle } from 'node:fs/promises';
import { revisionKey } from '../../format/etcd/backend-writer.ts';
import { Bolt } from '../../format/etcd/bolt.ts';
import { BoltWriter } from '../../format/etcd/bolt-writer.ts';
import { readAt } from '../../format/file.ts';
import type { DigestOptions } from '../digest/digest-file.ts';
import { openEtcdEnd } from './etcd-end.ts';
import { RecordChooser } from './kept-records.ts';

/** `revision` must be above all in the file. `meta`: other entries to set in the bucket of that name. */
export async function writeRaised(
  writer: BoltWriter,
  bolt: Bolt,
  revision: number,
  meta: Readonly<Record<string, Uint8Array>> = {},
): Promise<void> {
  const raised = revisionKey(revision, 0);
  // An empty record: only its revision matters, from which the cluster goes on.
  (await writer.extend('key')).add(raised, new Uint8Array(0));
  const entries = new Map<string, Uint8Array>();
  for await (const [key, value] of (await bolt.bucket('meta'))!.entries())
    entries.set(Buffer.from(key).toString(), value);
  // The member compacts to there when it starts.
  for (const [name, value] of Object.entries({ ...meta, scheduledCompactRev: raised })) entries.set(name, value);
  for (const name of [...entries.keys()].sort()) writer.bucket('meta').add(Buffer.from(name), entries.get(name)!);
}

/**
 * In place. No client could read the earlier revisions any more, so they are removed: etcd would count them against its
 * quota.
 */
export async function raiseDatabase(file: FileHandle, revision: number, options: DigestOptions): Promise<void> {
  await dropHistory(file, options);
  const bolt = await Bolt.open((position, length) => readAt(file, position, length));
  const writer = new BoltWriter(file, bolt);
  await writeRaised(writer, bolt, revision);
  await writer.end();
  await file.truncate(writer.sizeBytes);
}

async function dropHistory(file: FileHandle, options: DigestOptions): Promise<void> {
  await using chooser = await RecordChooser.open({ what: 'keys' }, options);
  const end = await openEtcdEnd(file, chooser.note, options.signal);
  await end.compact((await chooser.choose([], end.revision, options.signal)).inState, options);
  const leases = Array.from(end.leases, ([id, ttl]) => ({ id, ttl }));
  await end.close(end.revision, leases, 0);
}
