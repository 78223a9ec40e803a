/** Findings of snapshots, restores, recoveries and compactions that have not ended. */

import type { AnyCluster } from '../../../api/cluster.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import { findAdvice } from '../../resources/conditions/advice.ts';
import type { Cause, Trouble } from '../finding.ts';
import type { Patience } from '../patience.ts';
import { nameWithKind } from '../related.ts';
import { runRow } from '../rows.ts';
import { judgeRun, type Run } from '../run-state.ts';
import { defineFinding, defineTrouble, NEEDS_YOU, NOTE } from './entry.ts';

const kindsByWeight = ['RaftRecovery', 'RaftRestore', 'RaftCompaction', 'RaftSnapshot'];

export const byKindAndName = (a: Run, b: Run): number =>
  kindsByWeight.indexOf(a.kind) - kindsByWeight.indexOf(b.kind) || (a.metadata.name < b.metadata.name ? -1 : 1);

function describeNeed(run: Run, patience: Patience, clusterBytes: number | undefined) {
  const { need, message } = judgeRun(run, patience, clusterBytes);
  if (need === undefined) return undefined;
  const { problem, ...advice } = need;
  const title = `${run.kind.replace('Raft', '')} ${run.metadata.name} ${problem}`;
  return { title, message, ...advice, about: nameWithKind(run) };
}

export const runNeedsYou = defineTrouble({
  id: 'RunNeedsYou',
  weight: NEEDS_YOU,
  manual: 'A restore, recovery or compaction waits for you, or is stuck.',
  find: describeNeed,
});

export const snapshotNeedsYou = defineTrouble({
  id: 'SnapshotNeedsYou',
  weight: NEEDS_YOU,
  manual: 'A snapshot waits for you, or is stuck.',
  find(snapshot: RaftSnapshot, patience: Patience, clusterBytes: number | undefined) {
    const need = describeNeed(snapshot, patience, clusterBytes);
    return need && { ...need, follows: need.stores?.map((name): Cause => `store/${name}`) };
  },
});

export const findRunTrouble = (run: Run, patience: Patience, clusterBytes?: number): Trouble | undefined =>
  run.kind === 'RaftSnapshot'
    ? snapshotNeedsYou.find(run, patience, clusterBytes)
    : runNeedsYou.find(run, patience, clusterBytes);

export const runOpen = defineFinding({
  id: 'RunOpen',
  weight: { ...NOTE, place: 'run' },
  manual: 'A snapshot, restore, recovery or compaction has not ended.',
  describe({ status }: AnyCluster, run: Run, now: number) {
    const { message, stores: [store] = [] } = runRow(run, now);
    const about = nameWithKind(run);
    const brief = store ? { cause: `store/${store}` as const, message: `it waits for store ${store}` } : undefined;
    // The cluster's progress only quotes the restore of its first data.
    const tells: Cause[] = findAdvice({ status }, 'Progressing').about === about ? ['progress'] : [];
    return { title: about, message, about, tells, follows: [`object/${about}`], brief };
  },
});
