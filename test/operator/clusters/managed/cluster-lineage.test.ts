import { describe, expect, test } from '@jest/globals';
import type { RaftClusterStatus } from '../../../../src/api/cluster.ts';
import type { Replacement } from '../../../../src/api/restore.ts';
import { formatLineageAhead } from '../../../../src/base/lineage.ts';
import type { ConfigMap, Pod, StatefulSet } from '../../../../src/kube/kinds.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { lineageOf } from '../../../../src/operator/clusters/managed/cluster-lineage.ts';
import type { ClusterObserved } from '../../../../src/operator/clusters/managed/cluster-observe.ts';
import { planCluster } from '../../../../src/operator/clusters/managed/cluster-plan.ts';
import { LINEAGE, MEMBER } from '../../../../src/operator/resources/labels.ts';
import { clusterOf, condition, diskOf, formedStatus, listOf, now, storeOf, viewsOf } from '../../resources/objects.ts';
import { applied, running, token } from './scene.ts';

const lineage = { number: 2, revision: 1_000_000_007, members: ['c-0', 'c-1', 'c-2'], origin: { aside: 1, until: 7 } };
const replacement: Replacement = { step: 'Replacing', since: '2026-11-22T02:14:00Z', lineage };
const operation = { type: 'Restore', holder: 'RaftRestore/r', since: '2026-11-22T02:14:00Z' } as const;
const status: RaftClusterStatus = { ...formedStatus, operation };

const plan = (observed: ClusterObserved) => planCluster(observed, now).actions;
const objectIn = (observed: ClusterObserved, part: string) =>
  plan(observed).flatMap((action) => (action.kind === 'apply' && action.part === part ? [action.object] : []))[0]!;

/** The cluster after its objects were applied. */
function applying(observed: ClusterObserved): ClusterObserved {
  const children = {
    ...observed.children,
    config: applied<ConfigMap>(objectIn(observed, 'config')),
    statefulSet: applied<StatefulSet>(objectIn(observed, 'statefulSet'), { observedGeneration: 1 }),
  };
  return { ...observed, children };
}

/** The same pods, made from the present template. */
const renewed = (observed: ClusterObserved): ClusterObserved => ({
  ...observed,
  pods: observed.pods.map((pod) => ({
    ...pod,
    metadata: { ...pod.metadata, annotations: { ...pod.metadata.annotations, [LINEAGE]: '2' } },
  })),
});

describe('a cluster whose data a RaftRestore replaces', () => {
  const asked = running({ status, replacement });

  test('tells its members of the new data, and then gives all of them new pods at once', () => {
    const config = objectIn(asked, 'config') as unknown as ConfigMap;
    expect(JSON.parse(config.data!['lineage']!)).toEqual(lineage);
    const text = JSON.stringify(objectIn(asked, 'statefulSet'));
    expect(text).toContain('--initial-cluster-token=default-c-uid-of-c/2');
    expect(text).toContain('RAFTSMAN_LINEAGE');
    // The StatefulSet would still make pods with the old data.
    expect(plan(asked).filter(({ kind }) => kind === 'endPods')).toEqual([]);
    const [replaced] = plan(applying(asked)).filter((action) => action.kind === 'endPods');
    expect(replaced?.pods.map(({ name }) => name)).toEqual(['c-0', 'c-1', 'c-2']);
    expect(plan(renewed(applying(asked))).filter(({ kind }) => kind === 'endPods')).toEqual([]);
  });

  test.each([
    ['Etcd', { aside: 1, until: 7 }, 200],
    ['Etcd', { survivor: 'c-0' }, 0],
    ['Embedded', { aside: 1, until: 7 }, 0],
  ] as const)('with engine %s and the origin %j, deletes its pods %d ms apart', (type, origin, apartMs) => {
    const wanted = { ...replacement, lineage: { ...lineage, origin } };
    const observed = running({ status, replacement: wanted, spec: { engine: { type } } });
    expect(plan(applying(observed)).filter(({ kind }) => kind === 'endPods')).toMatchObject([
      { graceSeconds: 2, apartMs },
    ]);
  });

  const [ended, runs] = [{ terminated: { exitCode: 0 } }, { running: {} }];
  test.each([
    ['whose member the kubelet has seen end', ['c-0'], 'Succeeded', [ended], 2],
    ['whose member the kubelet has killed', ['c-0'], 'Failed', [{ terminated: { exitCode: 137 } }], 2],
    ['only once', [], 'Succeeded', [ended], 0],
    ['never while its member runs', [], 'Running', [runs], 2],
    ['never while the kubelet may start its member again', [], 'Running', [ended], 2],
    ['never while a sidecar runs', [], 'Failed', [ended, runs], 2],
    ['never because its node was given up', [], 'Failed', [runs], 2],
    ['never if its kubelet has told nothing', [], 'Failed', [], 2],
  ] as const)('removes an old pod at once: %s', (_, names, phase, states, deletionGracePeriodSeconds) => {
    const observed = applying(asked);
    const [pod] = observed.pods;
    const metadata = { ...pod!.metadata, deletionTimestamp: now.toISOString(), deletionGracePeriodSeconds };
    const containerStatuses = states.map((state, at) => ({ name: `container-${at}`, state }));
    const pods = [{ ...pod!, metadata, status: { ...pod!.status, phase, containerStatuses } }];
    const forced = plan({ ...observed, pods }).flatMap((action) =>
      action.kind === 'endPods' && action.graceSeconds === 0 ? action.pods : [],
    );
    expect(forced.map(({ name }) => name)).toEqual(names);
  });

  test('says so before it tells its members, and a paused one does neither', () => {
    const kinds = plan(asked).map((action) => (action.kind === 'apply' ? action.part : action.kind));
    expect(kinds.indexOf('status')).toBeLessThan(kinds.indexOf('config'));
    const lineageIn = (observed: ClusterObserved) =>
      plan(observed).flatMap((action) => (action.kind === 'status' ? [action.status.lineage] : []));
    expect(lineageIn(asked)).toEqual([2]);
    const paused = running({ status, replacement, spec: { paused: true } });
    expect(lineageIn(paused)).toEqual([undefined]);
    expect(plan(paused).filter(({ kind }) => kind === 'apply' || kind === 'endPods')).toEqual([]);
  });

  test('does not delete the data that are put aside now because the time of earlier ones is over', () => {
    const { config } = asked.children;
    const data = { ...config!.data, 'keep-aside-until': '2026-01-01T00:00:00Z' };
    const again = { ...asked, children: { ...asked.children, config: { ...config!, data } } };
    const keeps = (observed: ClusterObserved) => (objectIn(observed, 'config') as unknown as ConfigMap).data;
    expect(keeps(again)).not.toHaveProperty('keep-aside-until');
    expect(keeps(again)).toHaveProperty('keep-aside', '{"below":2,"keep":[1]}');
  });

  test('is neither damaged nor in need of a person meanwhile', () => {
    const written = plan(asked).flatMap((action) => (action.kind === 'status' ? [action.status] : []))[0]!;
    expect(written.alarms).toBeUndefined();
    for (const [type, expected] of [
      ['Available', 'False'],
      ['Degraded', 'False'],
      ['Progressing', 'True'],
    ])
      expect(written.conditions?.find((one) => one.type === type)).toMatchObject({
        status: expected,
        reason: 'Restoring',
        message: expect.stringContaining('RaftRestore/r'),
      });
  });

  test('takes the new cluster ID, and no disk for that of another cluster', () => {
    const views = new Map(
      [...viewsOf('c')].map(([name, view]) => [
        name,
        { ...view, status: { ...view.status!, clusterId: 'beef', members: listOf('c', [0, 1, 2]) } },
      ]),
    );
    const disks = asked.disks.map((disk) => ({
      ...disk,
      metadata: { ...disk.metadata, annotations: { ...disk.metadata.annotations, [MEMBER]: 'cafe/0' } },
    }));
    const { replacement: _, ...done } = renewed(applying(asked));
    const observed = { ...done, holderEnded: true, views, disks };
    const written = plan(observed).flatMap((action) => (action.kind === 'status' ? [action.status] : []))[0]!;
    expect(written).toMatchObject({ clusterId: 'beef', lineage: 2 });
    expect(written.conditions?.find(({ type }) => type === 'Ready')).toMatchObject(
      condition('Ready', 'True', 'MembersReady', expect.any(String) as never),
    );
    const marks = plan(observed).flatMap((action) => (action.kind === 'markDisk' ? [action.annotations] : []));
    expect(marks).toHaveLength(3);
    for (const mark of marks)
      expect(mark).toMatchObject({ [LINEAGE]: '2', [MEMBER]: expect.stringMatching(/^beef\//) });
  });

  test('keeps its lineage if the ConfigMap comes out of a backup, or lacks the lineage', () => {
    const { replacement: _, ...done } = applying(asked);
    const old = { ...done, children: { ...done.children, config: running().children.config! } };
    expect(lineageOf(old)).toEqual(lineage);
    const marked = running().disks.map((disk) => ({
      ...disk,
      metadata: { ...disk.metadata, annotations: { ...disk.metadata.annotations, [LINEAGE]: '2' } },
    }));
    expect(lineageOf({ ...running(), disks: marked })).toEqual({ number: 2 });
    expect(lineageOf(running())).toBeUndefined();
  });
});

describe('a cluster that goes on with one member after a RaftRecovery', () => {
  const alone = { number: 2, revision: 1_000_000_007, members: ['c-0'] };
  const list = listOf('c', [0]);
  const said = [...viewsOf('c', 0, 1, { clusterId: 'beef', members: list })];

  /**
   * The survivor serves, and the others have new pods over their old data. `ordinals`: of all disks, each with its old
   * mark.
   */
  function recovered(spec: object = {}, ordinals = [0, 1, 2]): ClusterObserved {
    const { replacement: _, ...done } = renewed(
      applying(running({ spec, status, replacement: { ...replacement, lineage: alone } })),
    );
    const disks = ordinals.map((at) =>
      diskOf('c', at, token, true, at < 3 ? {} : { annotations: { [MEMBER]: `cafe/${at}a left` } }),
    );
    const cluster = { ...done.cluster, status: { ...formedStatus, lineage: 2, clusterId: 'beef', size: 3 } };
    const template = done.children.statefulSet!.spec['template'] as Pick<Live<Pod>, 'metadata'>;
    const pods = done.pods.map(({ metadata, ...pod }, at) => ({
      ...pod,
      metadata: { ...metadata, annotations: { ...template.metadata.annotations } },
      status: at === 0 ? pod.status! : { phase: 'Running' as const },
    }));
    return { ...done, cluster, pods, disks, views: new Map(said) };
  }
  const stepOf = (observed: ClusterObserved) =>
    plan(observed).flatMap((action) => (action.kind === 'step' ? [action.step] : []))[0];
  const progressOf = (observed: ClusterObserved) =>
    plan(observed)
      .flatMap((action) => (action.kind === 'status' ? (action.status.conditions ?? []) : []))
      .find(({ type }) => type === 'Progressing');
  const withPod = (observed: ClusterObserved, at: number, change: (pod: Live<Pod>) => object): ClusterObserved => ({
    ...observed,
    pods: observed.pods.with(at, { ...observed.pods[at]!, ...change(observed.pods[at]!) } as Live<Pod>),
  });
  const ending = (observed: ClusterObserved, at: number) =>
    withPod(observed, at, ({ metadata }) => ({
      metadata: { ...metadata, deletionTimestamp: '2026-11-22T02:00:00Z' },
      spec: { nodeName: `node-${at}` },
    }));

  test('adds both others at once, whatever their disks held', () => {
    expect(stepOf(recovered())).toMatchObject({ kind: 'addMember', member: 'c-1', next: { member: 'c-2' } });
  });

  test('begins with the one that has a node', () => {
    const unscheduled = { conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }] };
    const observed = withPod(recovered(), 1, () => ({ status: unscheduled }));
    expect(stepOf(observed)).toMatchObject({ kind: 'addMember', member: 'c-2', next: { member: 'c-1' } });
  });

  test('waits for a pod on a dead node, says which node that is, and adds the other one meanwhile', () => {
    expect(stepOf(ending(recovered(), 1))).toEqual(expect.objectContaining({ kind: 'addMember', member: 'c-2' }));
    const both = ending(ending(recovered(), 1), 2);
    expect(stepOf(both)).toBeUndefined();
    expect(progressOf(both)).toMatchObject({
      reason: 'PodEnding',
      message:
        'c-1 joins once its old pod on node "node-1" has ended. If "kubectl get node node-1" shows Ready, wait. Only if it stays NotReady, switch it off. Then taint it. Remove the taint once its pods have moved and the node is repaired: kubectl taint node node-1 node.kubernetes.io/out-of-service=nodeshutdown:NoExecute --overwrite',
    });
  });

  test('gives a later member its pod, although a removed one has left its disk there long before', () => {
    const grown = [...listOf('c', 3), ...listOf('c', [3], { id: '3b', isLearner: true, name: '' })];
    const views = viewsOf('c', 0, 3, { clusterId: 'beef', members: grown });
    const observed = { ...recovered({ replicas: 4 }, [0, 1, 2, 3]), views };
    const children = {
      ...observed.children,
      statefulSet: { ...observed.children.statefulSet!, spec: { ...observed.children.statefulSet!.spec, replicas: 3 } },
    };
    expect(objectIn({ ...observed, children }, 'statefulSet')['spec']).toMatchObject({ replicas: 4 });
  });
});

test('the pod in which an etcd only applies its log elects itself and ends sooner, and only while a recovery is at that step', () => {
  const survivor = { number: 2, members: ['c-1'], origin: { survivor: 'c-1' } };
  const spec = { engine: { type: 'Etcd' } } as const;
  const asked = running({ status, spec, replacement: { step: 'Applying', lineage: survivor } });
  const templateOf = (observed: ClusterObserved) => JSON.stringify(objectIn(observed, 'statefulSet'));
  expect(templateOf(asked)).toContain('"--election-timeout=100"');
  expect(templateOf(asked)).not.toContain('preStop');
  // A user has removed the recovery with its finalizer, and the cluster keeps this lineage.
  const { replacement: _, ...left } = applying(asked);
  expect(templateOf(left)).toContain('"--election-timeout=1000"');
  expect(templateOf(left)).toContain('preStop');
});

describe.each(['Embedded', 'Etcd'] as const)('a change of spec that is held back in a cluster of %s', (type) => {
  const present = running({ status, spec: { engine: { type } } });
  const templateOf = (observed: ClusterObserved) =>
    JSON.stringify((objectIn(observed, 'statefulSet')['spec'] as { template: unknown }).template);
  const asking = (spec: object, more: Partial<ClusterObserved>) => ({
    ...present,
    cluster: clusterOf('c', { engine: { type }, ...spec }, status),
    ...more,
  });
  const env = [{ name: 'HELD_BACK', value: 'x' }];
  const archive = { storeName: 's', key: 'some/archive' };

  test.each([
    ['a refused flag, during a restore', { engine: { type, flags: { name: 'HELD_BACK' } } }, true],
    ['a refused flag, during a recovery', { engine: { type, flags: { name: 'HELD_BACK' } } }, false],
    ['a good change, during a restore', { podTemplate: { env } }, true],
  ])('stays held back, and the members get their lineage: %s', (_, spec, isRestore) => {
    const observed = asking(spec, { replacement: { ...replacement, isRestore } });
    expect(templateOf(observed)).not.toContain('HELD_BACK');
    expect(templateOf(observed)).toContain('--initial-cluster-token=default-c-uid-of-c/2');
    expect(templateOf(observed)).toContain('"RAFTSMAN_KEEP_ASIDE"');
    expect(plan(applying(observed)).filter(({ kind }) => kind === 'endPods')).toHaveLength(1);
  });

  test('gets the archive for as long as the restore runs', () => {
    const refused = { engine: { type, flags: { name: 'HELD_BACK' } } };
    const wanted = { ...replacement, isRestore: true, lineage: { ...lineage, origin: { archive } } };
    const during = asking(refused, { replacement: wanted, store: storeOf('s') });
    expect(templateOf(during)).toContain('RAFTSMAN_STORE');
    const { replacement: _, ...ended } = renewed(applying(during));
    expect(templateOf(ended)).not.toMatch(/RAFTSMAN_STORE|--restore-archive|HELD_BACK/);
  });

  test('is not mistaken for the lineage itself, which would replace the members once more', () => {
    const restoring = asking({}, { replacement: { ...replacement, isRestore: true } });
    expect(templateOf(restoring)).toEqual(templateOf(asking({}, { replacement })));
  });
});

describe('a cluster that is shut', () => {
  const views = viewsOf('c', 0, 3, { alarms: [{ type: 'Shut', memberId: '73687574' }] });
  const stepsOf = (observed: ClusterObserved) =>
    plan(observed).flatMap((action) => (action.kind === 'step' ? [action.step.kind] : []));

  test('stays so while a restore holds the lock', () => expect(stepsOf(running({ status, views }))).toEqual([]));

  test('lets clients in once the restore has ended, and takes the lock before', () => {
    const observed = running({ status, views, holderEnded: true });
    expect(stepsOf(observed)).toEqual(['letClientsIn']);
    const [first] = plan(observed).filter(({ kind }) => kind === 'status' || kind === 'step');
    expect(first).toMatchObject({ status: { operation: { type: 'Restore', message: 'clients are let in again' } } });
  });
});

describe('a cluster whose objects are all from before its last restore', () => {
  const ahead = (found: number) => `raftsman node: LINEAGE_AHEAD: ${formatLineageAhead('/data/member', found, 1)}\n`;

  test.each([
    ['takes the lineage that its members have found', [ahead(3), ahead(3), ahead(3)], 3],
    ['needs only a majority for that', [ahead(2), 'killed', ahead(2)], 2],
    ['follows no single disk', [ahead(7), 'killed', 'killed'], undefined],
    ['takes the latest that a majority has reached', [ahead(7), ahead(2), ahead(2)], 2],
    ['reads only last words', [`${ahead(2)}killed`, `${ahead(2)}killed`, 'killed'], undefined],
  ])('%s', (_, messages, number) => {
    const observed = running();
    const pods = observed.pods.map((pod, at) => {
      const lastState = { terminated: { exitCode: 1, message: messages[at] } };
      return { ...pod, status: { containerStatuses: [{ name: 'member', lastState }] } } as Live<Pod>;
    });
    expect(lineageOf({ ...observed, pods })?.number).toBe(number);
  });
});
