import { describe, expect, test } from '@jest/globals';
import type { PersistentVolumeClaim, StatefulSet } from '../../../../../src/kube/kinds.ts';
import type { Live } from '../../../../../src/kube/objects.ts';
import {
  bornWith,
  classesToGrow,
  type DisksInput,
  findOutdatedMark,
  formatGrowth,
  largestDisk,
  planDisks,
} from '../../../../../src/operator/clusters/managed/objects/disks.ts';
import { GROWN, INHERITED } from '../../../../../src/operator/resources/labels.ts';
import { clusterOf, diskOf, meta } from '../../../resources/objects.ts';

interface Look {
  readonly request?: string;
  readonly capacity?: string;
  readonly className?: string | null;
  readonly conditions?: { type: string; status: string; message?: string }[];
  readonly states?: Record<string, string>;
}

function disk(ordinal: number, look: Look = {}): Live<PersistentVolumeClaim> {
  const { request = '1Gi', capacity = request, className = 'fast', conditions, states } = look;
  return {
    ...diskOf('c', ordinal, 'token', true),
    spec: {
      resources: { requests: { storage: request } },
      ...(className === null ? {} : { storageClassName: className }),
    },
    status: {
      phase: 'Bound',
      capacity: { storage: capacity },
      ...(conditions ? { conditions } : {}),
      ...(states ? { allocatedResourceStatuses: states } : {}),
    },
  };
}

const statefulSet = (size: string) =>
  ({
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: meta('c'),
    spec: {
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: { resources: { requests: { storage: size } } } }],
    },
  }) as unknown as Live<StatefulSet>;

function input(size: string, disks: readonly Live<PersistentVolumeClaim>[], more: Partial<DisksInput> = {}) {
  return {
    cluster: clusterOf('c', { storage: { size } }),
    disks,
    size: 3,
    formed: true,
    statefulSet: statefulSet('1Gi'),
    renewable: true,
    mayGrow: new Map([['fast', true]]),
    ...more,
  } satisfies DisksInput;
}

const three = (...looks: readonly Look[]) => [0, 1, 2].map((ordinal) => disk(ordinal, looks[ordinal]));
const grown: Look = { request: '2Gi' };
const growing: Look = { request: '2Gi', capacity: '1Gi' };

describe('spec.inheritedMetadata', () => {
  const cluster = (size = '1Gi') => clusterOf('c', { storage: { size }, inheritedMetadata: { labels: { team: 'a' } } });
  const withTemplate = (team: string) => {
    const one = statefulSet('1Gi');
    const marks = { labels: { team }, annotations: { [INHERITED.labels]: 'team' } };
    Object.assign(one.spec.volumeClaimTemplates![0]!.metadata!, marks);
    return one;
  };

  test.each([
    ['is added', { cluster: cluster() }, 'renewStatefulSet'],
    ['changes', { cluster: cluster(), statefulSet: withTemplate('b') }, 'renewStatefulSet'],
    ['is removed', { statefulSet: withTemplate('a') }, 'renewStatefulSet'],
    ['is added before any member runs', { cluster: cluster(), formed: false, renewable: false }, 'renewStatefulSet'],
    ['is in the template', { cluster: cluster(), statefulSet: withTemplate('a') }, undefined],
    ['is added while the StatefulSet must stay', { cluster: cluster(), renewable: false }, undefined],
    [
      'is added while the disks cannot grow',
      { cluster: cluster('2Gi'), mayGrow: new Map([['fast', false]]) },
      'renewStatefulSet',
    ],
    ['is added together with a smaller size', { cluster: cluster('512Mi') }, undefined],
  ])('%s', (_, more, step) => {
    expect(planDisks(input('1Gi', three(), more)).step?.kind).toBe(step);
  });
});

describe('disks that should grow', () => {
  test('do nothing when they have the size in the spec, however it is written', () => {
    expect(planDisks(input('1Gi', three()))).toEqual({});
    expect(planDisks(input('1024Mi', three()))).toEqual({});
  });

  test('grow one after another, each only when the one before has grown', () => {
    const stepOf = (...looks: readonly Look[]) => {
      const { step } = planDisks(input('2Gi', three(...looks)));
      return step?.kind === 'growDisk' ? step.disk : step?.kind;
    };
    expect(stepOf()).toBe('data-c-0');
    expect(stepOf(growing)).toBeUndefined();
    expect(stepOf(grown)).toBe('data-c-1');
    expect(stepOf(grown, grown, growing)).toBeUndefined();
    expect(stepOf(grown, grown, grown)).toBe('renewStatefulSet');
  });

  test('are reported while they grow, with the messages of kubelet and the driver', () => {
    const look = {
      ...growing,
      conditions: [{ type: 'FileSystemResizePending', status: 'True', message: 'waiting for kubelet' }],
      states: { storage: 'NodeResizePending' },
    };
    expect(planDisks(input('2Gi', three(look))).operation).toEqual({
      type: 'GrowDisk',
      member: 'c-0',
      message: 'data-c-0 grows to 2Gi (FileSystemResizePending: waiting for kubelet)',
    });
  });

  test('all stay unchanged when a class forbids it, with the reason', () => {
    const disks = [disk(0), disk(1), disk(2, { className: 'slow' })];
    const plan = planDisks(input('2Gi', disks, { mayGrow: new Map([['slow', false]]) }));
    expect(plan.step).toBeUndefined();
    expect(plan.operation).toBeUndefined();
    expect(plan.waiting).toMatchObject({
      reason: 'DiskCannotGrow',
      message: expect.stringContaining('StorageClass "slow"'),
    });
    expect(plan.recheckMs).toBeGreaterThan(0);
    expect(planDisks(input('2Gi', three({ className: null }))).waiting?.message).toContain(
      'PersistentVolumeClaim "data-c-0" has no StorageClass',
    );
  });

  test.each(['local', null])(
    'need not grow if their volumes have that size already, with the class %s',
    (className) => {
      const mayGrow = new Map([['local', false]]);
      const planWith = (capacity: string) => planDisks(input('2Gi', [disk(0, { capacity, className })], { mayGrow }));
      expect(planWith('2Gi').waiting).toBeUndefined();
      expect(planWith('100Gi').step?.kind).toBe('renewStatefulSet');
      expect(planWith('1500Mi').waiting?.reason).toBe('DiskCannotGrow');
    },
  );

  test('of a class that cannot be read are requested, and the API server may refuse', () => {
    expect(planDisks(input('2Gi', three(), { mayGrow: new Map() })).step).toMatchObject({ kind: 'growDisk' });
  });

  test('of removed members grow when they are used again, not before', () => {
    const disks = [...three(grown, grown, grown), disk(3)];
    const after = { statefulSet: statefulSet('2Gi') };
    expect(planDisks(input('2Gi', disks, after))).toEqual({});
    expect(planDisks(input('2Gi', disks, { ...after, size: 4 })).step).toMatchObject({ disk: 'data-c-3' });
    expect(classesToGrow(input('2Gi', disks))).toEqual([]);
    expect(classesToGrow(input('2Gi', disks, { size: 4 }))).toEqual(['fast']);
  });

  test('of a hibernated cluster grow as far as possible without a pod', () => {
    const asleep = { cluster: clusterOf('c', { replicas: 0, storage: { size: '2Gi' } }) };
    const pending = { ...growing, conditions: [{ type: 'FileSystemResizePending', status: 'True' }] };
    expect(planDisks(input('2Gi', three(pending), asleep)).step).toMatchObject({ disk: 'data-c-1' });
    expect(planDisks(input('2Gi', three(pending))).step).toBeUndefined();
  });

  test('that cannot reach their size may get a smaller one, or the old one', () => {
    const failing: Look = { request: '9Gi', capacity: '1Gi', states: { storage: 'ControllerResizeInfeasible' } };
    expect(planDisks(input('2Gi', three(failing))).step).toMatchObject({ disk: 'data-c-0', size: '2Gi' });
    expect(planDisks(input('1Gi', three(failing)))).toEqual({});
    expect(largestDisk(clusterOf(), three(failing, { request: '2Gi' }))).toBe('2Gi');
  });

  test('of a cluster that has not formed get the size in the spec: the StatefulSet is created again, also for smaller ones', () => {
    const before = { formed: false, statefulSet: statefulSet('4Gi') };
    expect(planDisks(input('2Gi', [], before)).step?.kind).toBe('renewStatefulSet');
    expect(planDisks(input('4Gi', [], before))).toEqual({});
    const cluster = clusterOf('c', { storage: { size: '4Gi', storageClassName: 'fast' } });
    expect(planDisks(input('4Gi', [], { ...before, cluster })).step?.kind).toBe('renewStatefulSet');
    expect(planDisks(input('2Gi', [], { ...before, formed: true }))).toEqual({});
  });

  test('of later members wait while the StatefulSet has fields that the spec no longer has', () => {
    const disks = three(grown, grown, grown);
    expect(planDisks(input('2Gi', disks, { renewable: false }))).toEqual({});
    const { metadata, ...rest } = statefulSet('1Gi');
    const going = { ...rest, metadata: { ...metadata, deletionTimestamp: '2026-11-22T02:13:00Z' } };
    const plan = planDisks(input('2Gi', disks, { statefulSet: going }));
    expect(plan.step).toBeUndefined();
    expect(plan.operation).toMatchObject({ type: 'GrowDisk' });
  });
});

describe('a disk that the operator has enlarged to 2Gi, while the StatefulSet still says 1Gi,', () => {
  test.each([
    ['goes if spec takes the growth back', '1Gi', grown, {}, 'size'],
    ['goes if spec takes a part of it back', '1500Mi', grown, {}, 'size'],
    ['stays while spec asks for its size', '2Gi', grown, {}, undefined],
    ['stays if its volume never grew', '1Gi', growing, {}, undefined],
    ['stays if a user has enlarged it further', '1Gi', { request: '3Gi' }, {}, undefined],
    ['stays in a cluster that was created again', '1Gi', grown, { uid: 'next' }, undefined],
  ])('%s', (_, size, look, later, mark) => {
    const cluster = clusterOf('c', { storage: { size } });
    const claim = disk(0, look);
    Object.assign(claim.metadata, { annotations: { [GROWN]: formatGrowth(cluster, '2048Mi') } });
    Object.assign(cluster.metadata, later);
    expect(findOutdatedMark(cluster, bornWith(statefulSet('1Gi')), claim)).toBe(mark);
  });
});
