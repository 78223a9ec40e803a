/** Opens what `raftsman archive log` reads: an archive, or a snapshot that a running cluster sends. */
import { createReadStream } from 'node:fs';
import { readBytes } from '../../archives/format/file.ts';
import { keysNamed } from '../../archives/format/keys.ts';
import type { RevisionTimes } from '../../archives/format/revision-times.ts';
import { openHistory, unpackHistory } from '../../archives/state/open-history.ts';
import { type MomentPlan, planNewest } from '../../archives/state/plan-moment.ts';
import type { StateHistory } from '../../archives/state/state-history.ts';
import type { Store } from '../../archives/stores/store.ts';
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
    const wayBack = (revision: number) => `raftsman node ${flags}=${revision} …`;
    return { ...(await unpackHistory(bytes, { keys, signal })), wayBack };
  }
  const opened = await openStoreAt({ key: '', ...source, kind: 'store' }, io);
  const { store } = opened;
  try {
    const plan: MomentPlan =
      'key' in source ? { objects: [source.key] } : await planCluster(store, source.cluster, signal);
    const clusterName = plan.objects[0].split('/').at(-2) ?? 'NAME';
    const wayBack = (revision: number) =>
      `source: {moment: {storeName: NAME, clusterName: ${clusterName}, revision: ${revision}}}`;
    return { ...(await openHistory(store, plan, { keys: keys ?? opened.keys, signal })), wayBack };
  } finally {
    store.close();
  }
}

async function planCluster(store: Store, cluster: string, signal: AbortSignal): Promise<MomentPlan> {
  const plan = await planNewest(store, `${cluster}/`, signal);
  if (plan === undefined)
    throw new Error(`${store.location} has no archive of ${cluster}: raftsman archive list shows what it has`);
  return plan;
}
