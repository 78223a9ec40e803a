/** The cluster is lost with its disks, and applied again with `spec.autoRestore`. The real plans decide which data it gets. */

import { timestamp } from '../../../src/api/timestamp.ts';
import { ArchiveError } from '../../../src/archives/format/types.ts';
import { findBackups } from '../../../src/archives/moments/find-backups.ts';
import { tryPlans } from '../../../src/archives/moments/try-plans.ts';
import { StoreError } from '../../../src/archives/stores/store.ts';
import { MINUTE_MS } from '../../../src/base/time-units.ts';
import { planAutoRestore } from '../../../src/operator/clusters/cluster/auto-restore/auto-restore-plan.ts';
import type { BackupsObserved } from '../../../src/operator/clusters/cluster/auto-restore/observe-backups.ts';
import { look } from '../../operator/clusters/cluster/scene.ts';
import { completeJob, endedPod, jobOf, ownerOf } from '../../operator/resources/objects.ts';
import { type Accident, restore } from './accidents.ts';
import type { Archive, ModelStore } from './model-store.ts';
import { selectRestorable } from './oracle.ts';
import { type State, Violation } from './state.ts';

type Start =
  | { readonly kind: 'empty' }
  | { readonly kind: 'waits'; readonly why: string }
  | { readonly kind: 'restored'; readonly revision: number };

const PREFIX = 'default/c/';
/** The manual promises a restore after six minutes of silence. */
const QUIET_MS = 6 * MINUTE_MS + 1000;
const { signal } = new AbortController();

/** Where the cluster waits, a person chooses its data at once. */
export async function applyAgain(state: State): Promise<Accident | undefined> {
  if (state.isAsleep) return undefined;
  const start = await planStart(state);
  state.tell(`* the cluster is lost, and applied again: ${JSON.stringify(start)}`);
  checkStart(state, start);
  state.createdAt = state.time;
  return restore(state);
}

async function planStart({ home, policy, now, time }: State): Promise<Start> {
  const later = new Date(now + QUIET_MS);
  const plan = (survey: Pick<BackupsObserved, 'job' | 'jobPods'>) => {
    const observed = look({
      spec: { autoRestore: { storeName: home.name } },
      more: { creationTimestamp: time },
      policies: [policy],
      backups: { store: home.resource, restores: [], deletedIds: [], isFollowed: false, ...survey },
    });
    return planAutoRestore(observed, { token: '', formed: false }, later);
  };
  let { actions, blocked } = plan({ job: undefined, jobPods: [] });
  if (actions[0]?.kind === 'createJob') {
    const { name, annotations } = actions[0].job.metadata;
    const made = jobOf(name, ownerOf('RaftCluster', 'c'), completeJob);
    const job = { ...made, metadata: { ...made.metadata, annotations, creationTimestamp: timestamp(later) } };
    const backups = await findBackups(home.open(), PREFIX, { signal });
    ({ actions, blocked } = plan({ job, jobPods: [endedPod(job, JSON.stringify({ key: '', backups }), 0)] }));
  }
  if (actions[0]?.kind === 'createRestore') return restoreLast(home);
  return blocked ? { kind: 'waits', why: blocked.message } : { kind: 'empty' };
}

async function restoreLast(home: ModelStore): Promise<Start> {
  const archives = { store: home.open(), prefix: PREFIX, signal };
  try {
    const { found } = await tryPlans(archives, { kind: 'last', noOlder: true }, async ({ objects: [key], changes }) => {
      const base = home.read(key) as Archive;
      const write = { clusterId: base.clusterId, revision: changes?.until ?? base.revision, time: 0 };
      const needed = (changes?.objects ?? []).filter(({ first, last }) => first <= last && first <= write.revision);
      if (selectRestorable([write], [base, ...needed.map((one) => home.read(one.key))]).size === 0)
        throw new Violation(`applied again: the plan does not lead to revision ${write.revision}`);
      return write.revision;
    });
    return { kind: 'restored', revision: found };
  } catch (error) {
    if (error instanceof ArchiveError || error instanceof StoreError) return { kind: 'waits', why: error.message };
    throw error;
  }
}

/** Revisions grow across all histories of a year. */
function checkStart({ home, writes }: State, start: Start): void {
  const newest = Math.max(
    0,
    ...home.archives.map(({ revision }) => revision),
    ...home.changes.flatMap(({ first, last }) => (first <= last ? last : [])),
  );
  if (start.kind === 'empty' && (home.isAway || newest > 1))
    throw new Violation(`applied again: it starts empty, and the store has revision ${newest}`);
  // A documented limit: without its records, the operator cannot tell that a list has ended early.
  if (home.archives.length > home.listLimit) return;
  if (start.kind === 'restored' && start.revision !== newest)
    throw new Violation(`applied again: it has revision ${start.revision}, and the store has ${newest}`);
  const objects = [...home.objects.values()];
  const last = writes.filter(({ revision }) => revision === newest);
  if (start.kind === 'waits' && !home.isAway && selectRestorable(last, objects).size > 0)
    throw new Violation(`applied again: revision ${newest} restores, but the cluster waits: ${start.why}`);
}
