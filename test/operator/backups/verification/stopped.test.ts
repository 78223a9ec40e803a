/** An operator that ends after any single write for a proof, and another one that continues. */
import { describe, expect, test } from '@jest/globals';
import type { RaftCluster } from '../../../../src/api/cluster.ts';
import { findCondition, isTrue } from '../../../../src/api/conditions.ts';
import { raftRestore, withDefaults } from '../../../../src/api/kinds.ts';
import type { RaftRestore } from '../../../../src/api/restore.ts';
import type { RaftSnapshot } from '../../../../src/api/snapshot.ts';
import type { VerificationMode } from '../../../../src/api/verification.ts';
import type { Job, Pod } from '../../../../src/kube/kinds.ts';
import type { Live, Manifest } from '../../../../src/kube/objects.ts';
import { planVerification } from '../../../../src/operator/backups/verification/verification-plan.ts';
import type { VerificationAction } from '../../../../src/operator/backups/verification/verification-types.ts';
import { VERIFIED_SNAPSHOT, VERIFY } from '../../../../src/operator/resources/labels.ts';
import {
  archiveResult,
  checksumHex,
  clusterOf,
  completeJob,
  condition,
  endedPod,
  failedJob,
  jobOf,
  meta,
  now,
  ownerOf,
  settings,
  snapshotOf,
  storeOf,
} from '../../resources/objects.ts';
import { archived, facts } from './planned.ts';

/** The result of each try in turn. The last one is that of all later tries. */
type Outcome = 'good' | 'damaged' | 'unreachable';

interface World {
  snapshot: Live<RaftSnapshot>;
  jobs: Live<Job>[];
  pods: Live<Pod>[];
  restore?: Live<RaftRestore>;
  target?: Live<RaftCluster>;
  readonly outcomes: Outcome[];
  /** The Jobs that have run, by their work. */
  readonly ran: string[];
}

const codes = { damaged: 'ARCHIVE_TRUNCATED', unreachable: 'STORE_UNREACHABLE' } as const;
const stamp = (at: Date) => `${at.toISOString().slice(0, 19)}Z`;

function nextOutcome({ outcomes }: World): Outcome {
  return outcomes.length > 1 ? outcomes.shift()! : outcomes[0]!;
}

function runJob(world: World, manifest: Manifest, at: Date): void {
  const { name } = manifest.metadata;
  if (world.jobs.some(({ metadata }) => metadata.name === name)) return;
  const { template } = manifest['spec'] as { template: { spec: { containers: { args: string[] }[] } } };
  const [, verb = ''] = template.spec.containers[0]!.args;
  world.ran.push(verb);
  const outcome = verb === 'note' ? 'good' : nextOutcome(world);
  const made = jobOf(name, ownerOf('RaftSnapshot', 'n'), outcome === 'good' ? completeJob : failedJob());
  const job = { ...made, metadata: { ...made.metadata, creationTimestamp: stamp(at) } };
  const said =
    outcome === 'good'
      ? verb === 'note'
        ? { key: facts.key }
        : archiveResult
      : { error: { code: codes[outcome], message: 'in words', permanent: true } };
  world.jobs.push(job);
  world.pods.push(endedPod(job, JSON.stringify(said), outcome === 'good' ? 0 : 3, `${name}-x`));
}

function runRestore(world: World, manifest: Manifest, at: Date): void {
  if (world.restore) return;
  // No cluster of an earlier try may exist.
  expect(world.target).toBeUndefined();
  const outcome = nextOutcome(world);
  const ended =
    outcome === 'good'
      ? { conditions: [condition('Complete', 'True', 'Succeeded')], archive: { ...facts, checksum: checksumHex } }
      : { conditions: [condition('Complete', 'False', 'Failed')], failureCode: codes[outcome] };
  world.restore = withDefaults(raftRestore, {
    ...manifest,
    metadata: meta(manifest.metadata.name, { ...manifest.metadata, creationTimestamp: stamp(at) }),
    status: { ...ended, completionTime: stamp(at) },
  }) as Live<RaftRestore>;
  world.target = clusterOf(manifest.metadata.name, {}, undefined, { labels: { [VERIFIED_SNAPSHOT]: 'n' } });
}

function apply(world: World, action: VerificationAction, at: Date): void {
  switch (action.kind) {
    case 'status':
      world.snapshot = { ...world.snapshot, status: action.status };
      return;
    case 'createJob':
      runJob(world, action.job, at);
      return;
    case 'deleteJob':
      world.jobs = world.jobs.filter(({ metadata }) => metadata.name !== action.name);
      world.pods = world.pods.filter(({ metadata }) => metadata.name !== `${action.name}-x`);
      return;
    case 'expireJob':
      world.jobs = world.jobs.map((job) =>
        job.metadata.name === action.name ? { ...job, spec: { ttlSecondsAfterFinished: action.seconds } } : job,
      );
      return;
    case 'createRestore':
      runRestore(world, action.restore, at);
      return;
    case 'deleteRestore':
      // Kubernetes deletes the restore's cluster a moment later.
      delete world.restore;
  }
}

/**
 * Runs until nothing is left to do. After `stops` writes the rest of that plan is lost. Returns the number of writes.
 */
function run(world: World, stops: number): number {
  let count = 0;
  let at = now;
  for (let round = 0; round < 60; round++) {
    const observed = { ...world, cluster: clusterOf(), store: storeOf(), full: false, settings };
    const { actions, requeueAfterMs = 1_000 } = planVerification(observed, at);
    if (!world.restore) delete world.target;
    const writes = actions.filter(({ kind }) => kind !== 'event');
    if (writes.length === 0 && world.snapshot.status?.verification?.running === undefined) return count;
    for (const action of writes) {
      apply(world, action, at);
      count += 1;
      if (count === stops) break;
    }
    at = new Date(at.getTime() + requeueAfterMs);
  }
  throw new Error(`it never ends: ${JSON.stringify(world.snapshot.status)}`);
}

function worldOf(mode: VerificationMode, outcomes: readonly Outcome[]): World {
  const metadata = { annotations: { [VERIFY]: mode } };
  return { snapshot: snapshotOf('n', {}, archived, metadata), jobs: [], pods: [], outcomes: [...outcomes], ran: [] };
}

const proofs: readonly (readonly [VerificationMode, readonly Outcome[], string])[] = [
  ['Checksum', ['good'], 'ChecksumRight'],
  ['Checksum', ['damaged'], 'ArchiveDamaged'],
  ['Checksum', ['unreachable', 'good'], 'ChecksumRight'],
  ['Restore', ['good'], 'Restored'],
  ['Restore', ['damaged'], 'ArchiveDamaged'],
  ['Restore', ['unreachable', 'good'], 'Restored'],
];

describe.each(proofs)(
  'a proof by %s, with the results %j and an operator that ends at any step',
  (mode, tries, reason) => {
    const steps = run(worldOf(mode, tries), 0);

    test('reports the result, leaves nothing behind, and records a success beside the archive', () => {
      expect(steps).toBeGreaterThan(2);
      const isGood = tries.at(-1) === 'good';
      for (let stops = 0; stops <= steps; stops++) {
        const world = worldOf(mode, tries);
        run(world, stops);
        const { status } = world.snapshot;
        expect([stops, findCondition(status?.conditions, 'Verified')?.reason]).toEqual([stops, reason]);
        expect(isTrue(status?.conditions, 'Verified')).toBe(isGood);
        expect(status?.verification?.time !== undefined).toBe(isGood);
        expect([world.restore, world.target]).toEqual([undefined, undefined]);
        expect(world.jobs.filter(({ spec }) => spec['ttlSecondsAfterFinished'] === undefined)).toEqual([]);
        // The Job that reads the archive records the proof itself.
        if (mode === 'Restore') expect([stops, world.ran]).toEqual([stops, isGood ? ['note'] : []]);
      }
    });
  },
);
