/** Reads a data directory as a member does when it starts. */
import { mkdir } from 'node:fs/promises';
import { createLog } from '../../src/base/log.ts';
import { RangeRequest } from '../../src/etcd/gen/rpc.ts';
import { withDefaults } from '../../src/etcd/requests.ts';
import { parseFlags } from '../../src/member/flags/node-options.ts';
import { identityOf } from '../../src/member/peers/member-ids.ts';
import { makeDataDir, readDataDir } from '../../src/member/start/bootstrap.ts';
import type { KeyValues } from '../../src/member/state/kv.ts';
import { rangeOperation } from '../../src/member/state/kv-messages.ts';
import { dataPaths, holdsMember } from '../../src/member/storage/data-dir.ts';

/**
 * The state with all entries of the log, committed or not. For a member that is alone, all of them are committed. If
 * there is no data directory, it is created according to the flags.
 */
export async function openData(dataDir: string, flags: readonly string[]): Promise<KeyValues> {
  const parsed = parseFlags(flags, {});
  if (parsed.help) throw new Error('no help was asked for');
  const { options } = parsed;
  const open = { options, log: createLog({ write: () => {} }), onDiskFailure: () => {}, onDiskWrite: () => {} };
  const paths = dataPaths(dataDir);
  await mkdir(dataDir, { recursive: true });
  const begun = (await holdsMember(paths)) ? undefined : await makeDataDir(paths, identityOf(options), open);
  const { keyValues, restored, wal } = await readDataDir(paths, open, begun);
  await wal.close();
  // The log begins before the snapshot, so older entries are left out.
  for (const { index, term, kind, data } of restored.entries)
    if (index > keyValues.appliedIndex) keyValues.apply(index, term, data, kind);
  return keyValues;
}

/** All existing keys with their metadata. */
export function everyKey({ store }: Pick<KeyValues, 'store'>) {
  const all = withDefaults(RangeRequest, { key: new Uint8Array(1), rangeEnd: new Uint8Array(1) });
  const { records } = store.range(rangeOperation(all));
  return records.map(({ key, value, createRevision, modRevision, version, lease }) => ({
    ...{ key, createRevision, modRevision, version, lease },
    value: Buffer.from(value).toString('latin1'),
  }));
}
