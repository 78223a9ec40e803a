import { describe, expect, test } from '@jest/globals';
import { findCondition } from '../../../../src/api/conditions.ts';
import type { RaftSnapshot } from '../../../../src/api/snapshot.ts';
import type { Job, Pod } from '../../../../src/kube/kinds.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { planSnapshot } from '../../../../src/operator/backups/snapshot/snapshot-plan.ts';
import type { SnapshotAction } from '../../../../src/operator/backups/snapshot/snapshot-types.ts';
import { ARCHIVE_FINALIZER } from '../../../../src/operator/resources/stores/expired-snapshots.ts';
import {
  archiveResult,
  clusterOf,
  completeJob,
  condition,
  endedPod,
  formedStatus,
  jobOf,
  now,
  ownerOf,
  settings,
  snapshotOf,
  storeOf,
} from '../../resources/objects.ts';

/** An operator that ends after any single action, and continues after a restart. */

const first = snapshotOf(
  'first',
  { storeName: 'near' },
  {
    completionTime: '2026-11-22T00:00:00Z',
    conditions: [condition('Complete', 'True', 'Succeeded')],
    key: 'default/c/first-uid-of-f.snap',
  },
);
const policy = { deletionPolicy: 'Delete' };

interface World {
  snapshot: Live<RaftSnapshot>;
  jobs: Live<Job>[];
  pods: Live<Pod>[];
  /** The names of all created Jobs, in order. */
  readonly made: string[];
  gone: boolean;
}

function apply(world: World, action: SnapshotAction): void {
  const { snapshot, made } = world;
  const { finalizers = [] } = snapshot.metadata;
  switch (action.kind) {
    case 'status':
      world.snapshot = { ...snapshot, status: action.status };
      return;
    case 'addFinalizer':
      world.snapshot = { ...snapshot, metadata: { ...snapshot.metadata, finalizers: [ARCHIVE_FINALIZER] } };
      return;
    case 'removeFinalizer':
      world.gone = finalizers.includes(ARCHIVE_FINALIZER);
      return;
    case 'createJob': {
      const { name } = action.job.metadata;
      // From now on an archive in the store can be found and deleted.
      expect(snapshot.status?.key).toBe('default/c/n-uid-of-n.snap');
      expect(finalizers).toEqual([ARCHIVE_FINALIZER]);
      made.push(name);
      const job = jobOf(name, ownerOf('RaftSnapshot', 'n'), completeJob);
      const said = name.endsWith('-delete') ? { key: archiveResult.key } : archiveResult;
      world.jobs.push(job);
      world.pods.push(endedPod(job, JSON.stringify(said), 0, `${name}-x`));
      return;
    }
    case 'deleteJob':
      world.jobs = world.jobs.filter(({ metadata }) => metadata.name !== action.name);
      world.pods = world.pods.filter(({ metadata }) => metadata.name !== `${action.name}-x`);
  }
}

/**
 * Runs until nothing is left to do. After `stops` actions the rest of that plan is lost. Returns the number of actions.
 */
function run(world: World, copy: boolean, stops: number): number {
  let count = 0;
  for (let round = 0; round < 30 && !world.gone; round++) {
    const observed = {
      ...world,
      cluster: copy ? undefined : clusterOf('c', {}, formedStatus),
      store: storeOf(),
      settings,
      ...(copy ? { first, firstStore: storeOf('near') } : {}),
    };
    const { actions } = planSnapshot(observed as never, new Date(now.getTime() + round * 1_000));
    const lasting = actions.filter(({ kind }) => kind !== 'event' && kind !== 'expireJob');
    if (lasting.length === 0) break;
    for (const action of lasting) {
      apply(world, action);
      count += 1;
      if (count === stops) break;
    }
  }
  return count;
}

const worldOf = (copy: boolean): World => ({
  snapshot: snapshotOf('n', { ...policy, ...(copy ? { copyOf: 'first' } : {}) }),
  jobs: [],
  pods: [],
  made: [],
  gone: false,
});

describe.each([
  ['a snapshot', false],
  ['a copy', true],
])('%s whose operator ends at any step', (_, copy) => {
  const steps = run(worldOf(copy), copy, 0);

  test('is written once, and its archive is deleted before the object', () => {
    expect(steps).toBeGreaterThan(2);
    for (let stops = 0; stops <= steps; stops++) {
      const world = worldOf(copy);
      run(world, copy, stops);
      expect(findCondition(world.snapshot.status?.conditions, 'Complete')?.status).toBe('True');
      expect(world.made).toEqual(['n-save']);

      for (let later = 0; later < 4; later++) {
        const { snapshot, jobs, pods } = world;
        const metadata = { ...snapshot.metadata, deletionTimestamp: now.toISOString() };
        const deleted: World = {
          ...world,
          snapshot: { ...snapshot, metadata },
          jobs: [...jobs],
          pods: [...pods],
          made: [],
        };
        run(deleted, copy, later);
        expect([deleted.gone, deleted.made]).toEqual([true, ['n-delete']]);
      }
    }
  });
});
