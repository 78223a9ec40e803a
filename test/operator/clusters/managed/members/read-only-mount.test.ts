import { expect, test } from '@jest/globals';
import { profileOf } from '../../../../../src/engines/register.ts';
import type { ClusterObserved } from '../../../../../src/operator/clusters/managed/cluster-observe.ts';
import { planCluster } from '../../../../../src/operator/clusters/managed/cluster-plan.ts';
import { formedStatus, now } from '../../../resources/objects.ts';
import { type Look, running } from '../scene.ts';

const embedded =
  "raftsman node: DATA_DIR_UNUSABLE: cannot create the data directory /d: EROFS: read-only file system, mkdir '/d/probe.tmp'";
const etcd =
  '{"level":"fatal","msg":"discovery failed","error":"cannot access data directory: open /d/.touch: read-only file system"}';

test.each([
  ['Embedded', embedded],
  ['Embedded', 'raftsman node: NODE_DATA_UNUSABLE: EROFS: read-only file system, open'],
  ['Etcd', etcd],
  ['Etcd', 'ETCD_DATA_DAMAGED: the data of c-0 cannot be used: EROFS: read-only file system, open'],
] as const)('%s blames the mount, and not the data, for %s', (type, words) => {
  const { isReadOnly, verdict } = profileOf(type).crash(words);
  expect([isReadOnly, verdict]).toEqual([true, undefined]);
});

interface Crashing {
  readonly message?: string;
  readonly restartCount?: number;
  readonly ageMs?: number;
  readonly isInit?: boolean;
  readonly down?: readonly string[];
}

function crashing(crash: Crashing, scene: Look = {}): ClusterObserved {
  const { message = embedded, restartCount = 2, ageMs = 3_600_000, isInit, down = ['c-2'] } = crash;
  const observed = running(scene);
  const container = {
    name: isInit ? 'prepare' : 'member',
    restartCount,
    state: { waiting: { reason: 'CrashLoopBackOff' } },
    lastState: { terminated: { exitCode: 1, message } },
  };
  const status = {
    phase: 'Running',
    startTime: new Date(now.getTime() - ageMs).toISOString(),
    [isInit ? 'initContainerStatuses' : 'containerStatuses']: [container],
  };
  return {
    ...observed,
    pods: observed.pods.map((pod) => (down.includes(pod.metadata.name) ? ({ ...pod, status } as typeof pod) : pod)),
    views: new Map([...observed.views].filter(([name]) => !down.includes(name))),
  };
}

const stepsOf = (observed: ClusterObserved) =>
  planCluster(observed, now).actions.flatMap((action) => (action.kind === 'step' ? action.step : []));
const ofEtcd = { spec: { engine: { type: 'Etcd' } } };

test.each<[string, Crashing, Look?]>(
  [
    ['an embedded member', {}],
    ['a member of etcd', { message: etcd }, ofEtcd],
    ['a member whose init container fails', { message: 'EROFS: read-only file system, mkdir', isInit: true }, ofEtcd],
    ['one of two members without which no majority serves', { down: ['c-2', 'c-1'] }],
  ].map(([name, crash, scene = {}]) => [name, crash, scene] as [string, Crashing, Look]),
)('%s gets a new pod, and keeps its disk', (_, crash, scene) => {
  // With `mayLead`, the step first makes sure that the member does not serve.
  expect(stepsOf(crashing(crash, scene))).toMatchObject([
    { kind: 'replaceMember', pod: crash.down?.at(-1) ?? 'c-2', mayLead: true },
  ]);
});

const operation = { type: 'Restore', holder: 'RaftRestore/r', since: now.toISOString() } as const;

test.each<[string, Crashing, Look]>([
  ['after one crash', { restartCount: 1 }, {}],
  ['for its first five minutes', { ageMs: 299_000 }, {}],
  ['after another error', { message: 'raftsman node: WAL_FAILED: EIO: i/o error' }, {}],
  ['if its data are not on a claim', {}, { disks: [] }],
  ['while the cluster is paused', {}, { spec: { paused: true } }],
  ['during a restore', {}, { status: { ...formedStatus, operation } }],
])('the pod stays %s', (_, crash, scene) => {
  expect(stepsOf(crashing(crash, scene))).toEqual([]);
});

test('the status names the cause while a new pod has to wait', () => {
  const { actions, requeueAfterMs } = planCluster(crashing({ ageMs: 299_000 }), now);
  const status = actions.find((action) => action.kind === 'status')?.status;
  expect(status?.members?.[2]?.message).toContain('Its volume is read-only');
  expect(requeueAfterMs).toBeLessThanOrEqual(1_000);
});
