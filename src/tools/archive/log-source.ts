/** Opens what `raftsman archive log` reads: an archive, or a snapshot that a running cluster sends. */
import { createReadStream } from 'node:fs';
import { timesIn } from '../../archives/format/check.ts';
import { readBytes } from '../../archives/format/file.ts';
import { keysNamed } from '../../archives/format/keys.ts';
import type { RevisionTimes } from '../../archives/format/revision-times.ts';
import type { Keys } from '../../archives/format/types.ts';
import type { StateHistory } from '../../archives/state/state-history.ts';
import { unpackState } from '../../archives/state/unpack-state.ts';
import type { Store } from '../../archives/stores/store.ts';
import { survey } from '../../archives/stores/survey-archives.ts';
import { openMemberState } from '../../engines/member-state.ts';
import type { LogCommand } from './archive-flags.ts';
import { openStoreAt, refuseFolder } from './target.ts';
import type { Terminal } from './terminal.ts';

export interface LogSource {
  readonly history: StateHistory;
  readonly times: RevisionTimes;
  /** Says how to get the data of a revision back. */
  readonly wayBack: (revision: number) => string;
  close(): Promise<void>;
}

export async function openLogSource(command: LogCommand, io: Terminal, signal: AbortSignal): Promise<LogSource> {
  const { source, keys: named } = command;
  const keys = named === undefined ? undefined : await keysNamed(named);
  if (source.kind === 'members') {
    const { askMembers } = await import('./ask-members.ts');
    const { reached, ...state } = await askMembers(source, (engine, endpoints) =>
      openMemberState(engine, endpoints, { signal }),
    );
    return { ...state, times: [reached], wayBack: (revision) => `etcdctl get --rev=${revision} KEY` };
  }
  if (source.kind === 'file') {
    await refuseFolder(source);
    const bytes = createReadStream(source.path, { highWaterMark: readBytes });
    const flags = `--restore-archive=${source.path} --restore-until`;
    return unpacked(bytes, keys, signal, (revision) => `raftsman node ${flags}=${revision} …`);
  }
  const opened = await openStoreAt({ key: '', ...source, kind: 'store' }, io);
  const { store } = opened;
  try {
    const key = 'key' in source ? source.key : await newestKey(store, source.cluster, signal);
    const { chunks } = await store.get(key, { signal });
    const clusterName = key.split('/').at(-2) ?? 'NAME';
    const wayBack = (revision: number) =>
      `source: {moment: {storeName: NAME, clusterName: ${clusterName}, revision: ${revision}}}`;
    return await unpacked(chunks, keys ?? opened.keys, signal, wayBack);
  } finally {
    store.close();
  }
}

async function unpacked(
  bytes: AsyncIterable<Uint8Array>,
  keys: Keys | undefined,
  signal: AbortSignal,
  wayBack: LogSource['wayBack'],
): Promise<LogSource> {
  const { meta, ...state } = await unpackState(bytes, { keys, signal });
  return { ...state, times: timesIn(meta), wayBack };
}

async function newestKey(store: Store, cluster: string, signal: AbortSignal): Promise<string> {
  const { newest } = await survey(store, { prefix: `${cluster}/`, most: 1, signal });
  const [last] = newest;
  if (last === undefined)
    throw new Error(`${store.location} has no archive of ${cluster}: raftsman archive list shows what it has`);
  return last.key;
}
