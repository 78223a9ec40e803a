/** Members whose cure is a new disk, from their pods and claims to the plan and to every screen. */

import { describe, expect, test } from '@jest/globals';
import type { RaftClusterStatus } from '../../../../../src/api/cluster.ts';
import { findCondition } from '../../../../../src/api/conditions.ts';
import { timestamp } from '../../../../../src/api/timestamp.ts';
import type { ClusterObserved } from '../../../../../src/operator/clusters/managed/cluster-observe.ts';
import { planCluster } from '../../../../../src/operator/clusters/managed/cluster-plan.ts';
import { claimDeleted } from '../../../../../src/operator/health/findings/disks.ts';
import { MEMBER, REPLACE, SKIP_SNAPSHOTS, TEMPLATE } from '../../../../../src/operator/resources/labels.ts';
import { findContradiction, readScreens } from '../../../health/screens.ts';
import {
  condition,
  diskOf,
  formedStatus,
  listOf,
  now,
  policyOf,
  storeOf,
  viewsOf,
} from '../../../resources/objects.ts';
import { running, token } from '../scene.ts';

const ago = (seconds: number) => timestamp(new Date(now.getTime() - seconds * 1000));
const DIVERGED = 'raftsman node: NODE_DATA_DIVERGED: it has committed other entries than its leader';
const EMPTY = 'raftsman node: NODE_DATA_LOST: it has no data';

/** The status of a container that has ended. */
const ended = (message: string, more = {}, exitCode = 1) => ({
  name: 'member',
  restartCount: 9,
  state: { waiting: { reason: 'CrashLoopBackOff' } },
  lastState: { terminated: { exitCode, message } },
  ...more,
});
const runsAgain = { state: { running: { startedAt: ago(1) } }, started: true };

interface Scene {
  readonly size?: number;
  readonly spec?: object;
  readonly status?: RaftClusterStatus;
  /** The containers of the members that do not answer, by ordinal. */
  readonly down?: Readonly<Record<number, object>>;
  /** Their pods stay ready. */
  readonly hung?: readonly number[];
  readonly deleted?: readonly number[];
  readonly outdated?: readonly number[];
  readonly ordered?: readonly number[];
}

function observe(scene: Scene): ClusterObserved {
  const { size = 3, down = {}, hung = [], deleted = [], outdated = [], ordered = [] } = scene;
  const conditions = [condition('Available', 'True', 'QuorumServes')];
  const base = running({
    spec: { replicas: size, ...scene.spec },
    status: { ...formedStatus, size, conditions, ...scene.status },
  });
  const ordinals = Array.from({ length: size }, (_, ordinal) => ordinal);
  const pods = ordinals.map((ordinal) => {
    const { metadata, status, ...pod } = base.pods[0]!;
    const annotations = { ...metadata.annotations, ...(outdated.includes(ordinal) && { [TEMPLATE]: 'old' }) };
    return {
      ...pod,
      metadata: { ...metadata, name: `c-${ordinal}`, annotations },
      status: down[ordinal] ? { phase: 'Running', startTime: ago(900), containerStatuses: [down[ordinal]] } : status,
    } as ClusterObserved['pods'][number];
  });
  const hasLeader = size - Object.keys(down).length > size / 2;
  const views = new Map(
    viewsOf('c', 0, size, { members: listOf('c', size), ...(!hasLeader && { leaderId: undefined }) }),
  );
  for (const ordinal of Object.keys(down)) views.set(`c-${ordinal}`, { failures: 9, reason: 'refused' });
  for (const ordinal of hung) views.set(`c-${ordinal}`, { failures: 9, reason: 'timeout' });
  const disks = ordinals.map((ordinal) =>
    diskOf('c', ordinal, token, true, deleted.includes(ordinal) ? { deletionTimestamp: ago(5) } : {}),
  );
  const orders = Object.fromEntries(ordered.map((ordinal) => [`${REPLACE}c-${ordinal}`, ago(0)]));
  const metadata = { ...base.cluster.metadata, annotations: { ...orders, [SKIP_SNAPSHOTS]: 'true' } };
  const statefulSet = running({ spec: { ...scene.spec, replicas: size } }).children.statefulSet;
  return {
    ...base,
    cluster: { ...base.cluster, metadata },
    children: { ...base.children, statefulSet },
    pods,
    disks,
    views,
  };
}

function plan(scene: Scene, change = (observed: ClusterObserved) => observed) {
  const observed = change(observe(scene));
  const { actions, healthChangesAt } = planCluster(observed, now);
  const status = actions.find((action) => action.kind === 'status')!.status;
  const cluster = { ...observed.cluster, status };
  const around = { runs: [], policies: [], stores: [] };
  expect(findContradiction(cluster, around, now.getTime())).toBeUndefined();
  const applied = (part: string) =>
    actions.flatMap((action) => (action.kind === 'apply' && action.part === part ? action.object : []))[0];
  return {
    status,
    healthChangesAt,
    applied,
    screens: readScreens(cluster, around, now.getTime()),
    stalled: findCondition(status.conditions, 'Stalled'),
    steps: actions.flatMap((action) => (action.kind === 'step' ? action.step : [])),
    kinds: actions.map(({ kind }) => kind),
  };
}

const replace = (member: string) => `kubectl raftsman replace c -n default ${member}`;

describe('a diverged member', () => {
  const phases = [
    ['has just ended', ended(DIVERGED, { restartCount: 0, state: { terminated: { exitCode: 1, message: DIVERGED } } })],
    ['keeps ending', ended(DIVERGED)],
    ['runs for a moment', ended(DIVERGED, runsAgain)],
  ] as const;

  test.each(phases)('that %s keeps its disk, and every screen says to replace it', (_, container) => {
    const { status, steps, screens } = plan({ down: { 2: container } });
    expect(steps).toEqual([]);
    expect(status.members?.[2]).toMatchObject({ state: 'Dead', diverged: true });
    const command = replace('c-2');
    expect(status.health).toEqual({ state: 'NeedsYou', summary: 'c-2 has writes that the others lack', command });
    expect(status.members?.[2]?.message).toContain(command);
    expect(screens.status).toContain('do not come back');
    expect(screens.check.lines).toMatchObject({
      member: { result: 'Problem' },
      agreement: { result: 'Problem', command },
    });
  });

  test.each(phases)('that %s leaves at once when it is replaced', (_, container) => {
    expect(plan({ down: { 2: container }, ordered: [2] }).steps).toMatchObject([
      { kind: 'removeMember', member: 'c-2' },
    ]);
  });

  test('is replaced although a lost member waits for it', () => {
    const { steps } = plan({ size: 5, down: { 3: ended(EMPTY), 4: ended(DIVERGED) }, ordered: [4] });
    expect(steps).toMatchObject([{ kind: 'removeMember', member: 'c-4' }]);
  });

  test('is ordered together with a second one', () => {
    const scene = { size: 5, down: { 3: ended(DIVERGED), 4: ended(DIVERGED) } };
    const { steps } = plan(scene).screens.details.troubles[0]!;
    expect(steps).toEqual([{ command: `${replace('c-3')} --no-wait` }, { command: replace('c-4') }]);
    expect(plan({ ...scene, ordered: [3, 4] }).steps).toMatchObject([{ kind: 'removeMember' }]);
  });

  test('is not blamed on the spec of an update', () => {
    const { stalled, screens } = plan({ down: { 2: ended(DIVERGED) }, outdated: [0, 1] });
    expect([stalled, screens.details.troubles.length]).toEqual([undefined, 1]);
  });

  test.each([
    ['a dead one', ended('panic'), /Bring the others back/],
    ['a second one', ended(DIVERGED), /others are too few/],
  ])('and %s leave a recovery as the cure', (_, other, words) => {
    const { status, screens, steps } = plan({ down: { 1: other, 2: ended(DIVERGED) } });
    const command = 'kubectl raftsman recover c -n default';
    expect(status.health).toMatchObject({ state: 'Down', summary: expect.stringMatching(/c-2 ha\w+ writes/), command });
    expect(status.quorumLoss?.members[2]).toEqual({ name: 'c-2', answers: false, diverged: true });
    expect(status.quorumLoss?.message).toMatch(words);
    expect(JSON.stringify([status, screens.status, screens.check.lines])).not.toContain('raftsman replace');
    expect(steps).toEqual([]);
  });
});

describe('a member of etcd that hangs while the others serve', () => {
  const spec = { engine: { type: 'Etcd' } };
  const since = (seconds: number) => ({ members: [{ name: 'c-2', ready: false, hungSince: ago(seconds) }] });

  test.each([
    [3, 0],
    [5, 1],
  ])('takes from the disruption budget of %i members, although its pod is ready', (size, maxUnavailable) => {
    expect(plan({ spec, size, hung: [2] }).applied('disruptionBudget')).toMatchObject({ spec: { maxUnavailable } });
  });

  test('is not yet to be replaced', () => {
    const { status, healthChangesAt } = plan({ spec, hung: [2] });
    expect(status.members?.[2]?.hungSince).toBe(ago(0));
    expect(healthChangesAt).toBe(Date.parse(ago(-300)));
    expect(plan({ spec, hung: [2], status: since(299) }).status.health?.command).toContain('logs');
  });

  test.each<[string, Scene]>([
    ['with a ready pod', { hung: [2] }],
    ['after its liveness probe has ended it', { down: { 2: ended('', {}, 137) } }],
    ['while it starts again', { down: { 2: ended('', { ...runsAgain, started: false }, 143) } }],
  ])('is to be replaced after five minutes, and leaves then, %s', (_, more) => {
    const scene = { spec, status: since(300), ...more };
    expect(plan(scene).status.health).toEqual({ state: 'NeedsYou', summary: 'c-2 hangs', command: replace('c-2') });
    expect(plan({ ...scene, ordered: [2] }).steps).toMatchObject([{ kind: 'removeMember', member: 'c-2' }]);
  });

  test.each<[string, Scene]>([
    ['it serves', {}],
    ['it crashes by itself', { down: { 2: ended('panic', {}, 2) } }],
    ['the majority is lost', { hung: [2], down: { 1: ended('panic'), 2: ended('', {}, 137) } }],
  ])('has its time ended once %s', (_, more) => {
    expect(plan({ spec, status: since(300), ...more }).status.members?.[2]?.hungSince).toBeUndefined();
  });

  test('is not timed while a compaction may be defragmenting it', () => {
    const operation = { type: 'Compaction', holder: 'RaftCompaction/k', since: ago(400) } as const;
    expect(
      plan({ spec, hung: [2], status: { ...since(300), operation } }).status.members?.[2]?.hungSince,
    ).toBeUndefined();
  });
});

describe('a claim that is being deleted under a running member', () => {
  const all = [0, 1, 2];
  const nothing = { runs: [], policies: [] };

  test('needs a person, who takes a snapshot first', () => {
    const { status, screens } = plan({ deleted: [1] });
    expect(status.health).toMatchObject({ state: 'NeedsYou', summary: 'The claim data-c-1 is being deleted' });
    expect(screens.status).toMatch(/raftsman snapshot c.*raftsman replace c -n default c-1/s);
    expect(screens.check.lines.member).toMatchObject({
      result: 'Problem',
      message: expect.stringContaining('data-c-1'),
    });
    expect(JSON.stringify(screens.check.lines.member)).toContain(replace('c-1'));
  });

  test.each([
    [6, 'kubectl raftsman snapshot c -n default'],
    [4, replace('c-1')],
  ])('with a snapshot of %i seconds ago has the next step %s', (seconds, command) => {
    const { status } = plan({ deleted: [1] });
    const cluster = { ...observe({}).cluster, status: { ...status, lastSnapshot: { name: 's', time: ago(seconds) } } };
    expect(claimDeleted.find(cluster, nothing)?.command).toBe(command);
  });

  test('is no trouble if the operator has deleted it', () => {
    const { status } = plan({ deleted: [1] }, (observed) => {
      const left = diskOf('c', 1, token, true, {
        deletionTimestamp: ago(5),
        annotations: { [MEMBER]: 'cafe/9a left' },
      });
      return { ...observed, disks: observed.disks.with(1, left) };
    });
    expect(status.members?.[1]?.claimDeletedTime).toBeUndefined();
  });

  const readOnly = ended('raftsman node: DATA_DIR_UNUSABLE: EROFS: read-only file system');
  test.each<[string, Scene]>([
    ['the update of an only member', { size: 1, deleted: [0], outdated: [0] }],
    ['the update of one of two', { size: 2, deleted: [1], outdated: [1] }],
    ['a new mount without a majority', { deleted: [2], down: { 1: ended('panic'), 2: readOnly } }],
    ['a new mount for an only member', { size: 1, deleted: [0], down: { 0: readOnly } }],
    ['a scale-down to that member', { deleted: [0], spec: { replicas: 1 } }],
  ])('holds up %s', (_, scene) => {
    expect(plan({ ...scene, deleted: [] }).steps).toHaveLength(1);
    const { steps, stalled, screens } = plan(scene);
    expect([steps, stalled?.reason]).toEqual([[], 'ClaimDeleted']);
    expect(screens.status).not.toContain('A change cannot go on');
  });

  test('holds up no restart while a majority has the data', () => {
    expect(plan({ deleted: all, outdated: all }).steps).toMatchObject([{ kind: 'replaceMember', pod: 'c-2' }]);
  });

  test('holds up hibernation unless a majority keeps its claims', () => {
    const spec = { replicas: 0, engine: { type: 'Etcd' } };
    expect(plan({ spec, deleted: [0] }).applied('statefulSet')).toMatchObject({ spec: { replicas: 0 } });
    const { applied, kinds, status } = plan({ spec, deleted: [0, 1] });
    expect([applied('statefulSet'), kinds.includes('endPods')]).toEqual([undefined, false]);
    expect(status.health).toMatchObject({ state: 'NeedsYou', command: expect.stringContaining('--replicas=3') });
  });

  test.each<[string, Scene, (observed: ClusterObserved) => ClusterObserved]>([
    ['have ended without data', { down: { 1: ended(EMPTY), 2: ended(EMPTY) } }, (observed) => observed],
    ['have no claims', {}, (observed) => ({ ...observed, disks: observed.disks.slice(0, 1) })],
    [
      'have new claims',
      {},
      (observed) => ({
        ...observed,
        disks: [observed.disks[0]!, ...[1, 2].map((at) => diskOf('c', at, token, false))],
      }),
    ],
  ])('holds up hibernation if the other members %s', (_, scene, change) => {
    const { applied, kinds, stalled } = plan({ spec: { replicas: 0 }, deleted: [0], ...scene }, change);
    expect([applied('statefulSet'), kinds.includes('endPods')]).toEqual([undefined, false]);
    expect(stalled?.message).toContain('Delete no pod');
  });

  test('holds up no scale-down that removes its member, and that member is not to be replaced', () => {
    const { steps, screens } = plan({ deleted: [1, 2], spec: { replicas: 1 } });
    expect(steps).toMatchObject([{ kind: 'removeMember', member: 'c-2' }]);
    expect(screens.status).not.toContain('raftsman replace');
  });

  test('waits for no snapshot while the store is not ready, as when its claim was deleted too', () => {
    const related = { runs: [], policies: [policyOf()], stores: [storeOf('s', false)] };
    const withStore = (observed: ClusterObserved) => ({ ...observed, policies: related.policies, related });
    const { status } = plan({ deleted: all });
    expect(claimDeleted.find({ ...observe({}).cluster, status }, related)?.command).toBe(replace('c-0'));
    const { actions } = planCluster(withStore(observe({ deleted: all, ordered: [0] })), now);
    expect(actions.flatMap((action) => (action.kind === 'step' ? action.step.kind : []))).toEqual(['addMember']);
  });

  test('is replaced after a restore only once its undo is given up', () => {
    const { status } = plan({ deleted: [1] });
    const more = { keptAside: [{ lineage: 1, since: ago(60) }], lastSnapshot: { name: 's', time: ago(1) } };
    const { steps = [] } = claimDeleted.find({ ...observe({}).cluster, status: { ...status, ...more } }, nothing)!;
    expect(steps.map(({ command }) => command)).toEqual([expect.stringMatching(/confirmed=1$/), replace('c-1')]);
  });

  test.each([
    [1, 0],
    [2, 0],
    [3, 1],
  ])('lets a drain evict from %i members %i', (size, maxUnavailable) => {
    expect(plan({ size, deleted: [0] }).applied('disruptionBudget')).toMatchObject({ spec: { maxUnavailable } });
  });

  test('is replaced on order, with an extra member', () => {
    const { steps } = plan({ size: 1, deleted: [0], outdated: [0], ordered: [0] });
    expect(steps).toMatchObject([{ kind: 'addMember', member: 'c-1' }]);
  });
});

describe('an update that waits for a member holds up no order to replace it', () => {
  const scenes: [string, Scene][] = [
    ['a diverged one', { down: { 2: ended(DIVERGED) }, outdated: [0, 1], ordered: [2] }],
    ['one whose claim is being deleted', { size: 1, deleted: [0], outdated: [0], ordered: [0] }],
  ];

  test.each(scenes)('%s gets the snapshot that comes first', (_, scene) => {
    const { steps, status } = plan(scene, (observed) => ({ ...observed, policies: [policyOf()] }));
    expect(status.operation?.message).toContain('before the change of disks');
    expect(steps).toMatchObject([{ kind: 'createSnapshot' }]);
  });

  test('and does not hide what the order waits for', () => {
    const keptAside = [{ lineage: 1, since: ago(60) }];
    expect(plan({ ...scenes[1]![1], status: { keptAside } }).stalled?.reason).toBe('DataKeptAside');
  });
});

test.each([
  ['Embedded', ended(EMPTY)],
  ['Embedded', ended('raftsman node: NODE_NO_ANSWER: nobody answers', { ...runsAgain, restartCount: 1 })],
  ['Etcd', ended('ETCD_DATA_LOST: the disk of c-0 holds no data')],
])('an only member of type %s that has lost its disk during an update is to be restored', (type, container) => {
  const operation = { type: 'Update', member: 'c-0', since: ago(60) } as const;
  const conditions = [condition('Available', 'False', 'QuorumLost')];
  const { status } = plan({
    size: 1,
    spec: { engine: { type } },
    down: { 0: container },
    status: { operation, conditions },
  });
  expect(status.health).toMatchObject({
    summary: 'All disks are lost',
    command: expect.stringContaining('last moment'),
  });
  expect([status.quorumLoss?.allDataLost, status.operation]).toEqual([true, undefined]);
});

test.each(['ControllerResizeInfeasible', 'NodeResizeInfeasible', 'ControllerResizeFailed', 'NodeResizeFailed'])(
  'a resize in the state %s needs a person at once',
  (state) => {
    const planAfterTrying = (tried: string) =>
      plan({ spec: { storage: { size: '9Gi' } } }, (observed) => {
        const spec = { resources: { requests: { storage: '9Gi' } } };
        const status = {
          phase: 'Bound',
          capacity: { storage: '1Gi' },
          allocatedResources: { storage: tried },
          allocatedResourceStatuses: { storage: state },
        };
        return { ...observed, disks: observed.disks.with(0, { ...observed.disks[0]!, spec, status }) };
      });
    const { status, stalled } = planAfterTrying('9Gi');
    expect([status.health?.state, status.operation]).toEqual(['NeedsYou', undefined]);
    expect(stalled?.message).toMatch(new RegExp(`data-c-0 grow to 9Gi \\(${state}\\).*back to 1Gi`));
    expect(planAfterTrying('99Gi').status.health?.state).toBe('Changing');
  },
);
