import { expect, test } from '@jest/globals';
import { planCluster } from '../../../../../src/operator/clusters/managed/cluster-plan.ts';
import { formedStatus, now } from '../../../resources/objects.ts';
import { running } from '../scene.ts';

interface Scene {
  readonly replicas?: number;
  readonly restartCount?: number;
  readonly isInit?: boolean;
  readonly isUpdated?: boolean;
}

const found = 'ETCD_DATA_DAMAGED: the data of c-0 cannot be used: crc mismatch';
const since = '2026-01-01T00:00:00Z';
const wasAvailable = {
  type: 'Available',
  status: 'True',
  reason: 'QuorumServes',
  message: '',
  lastTransitionTime: since,
};

function statusOf({ replicas = 1, restartCount = 4, isInit = true, isUpdated }: Scene) {
  const operation = isUpdated ? { type: 'Update', member: 'c-0', since } : undefined;
  const status = { ...formedStatus, size: replicas, conditions: [wasAvailable], operation } as typeof formedStatus;
  const observed = running({ spec: { replicas, engine: { type: 'Etcd' } }, status, views: new Map() });
  const container = {
    name: isInit ? 'prepare' : 'member',
    restartCount,
    state: { waiting: { reason: 'CrashLoopBackOff' } },
    lastState: { terminated: { exitCode: 1, message: isInit ? found : 'panic: invalid database' } },
  };
  const crashing = { [isInit ? 'initContainerStatuses' : 'containerStatuses']: [container] };
  const pods = observed.pods.slice(0, replicas).map((pod) => ({ ...pod, status: crashing }) as typeof pod);
  const { actions } = planCluster({ ...observed, pods, disks: observed.disks.slice(0, replicas) }, now);
  return actions.find((action) => action.kind === 'status')!.status;
}

test.each<[string, Scene, boolean]>([
  ['an only member with damaged data', {}, true],
  ['the same if the member itself finds the damage', { isInit: false }, true],
  ['the same after a new pod has examined the disk', { isUpdated: true }, true],
  ['not after one restart', { restartCount: 1 }, false],
  ['not if an update may be the cause', { isInit: false, isUpdated: true }, false],
  ['not three members', { replicas: 3 }, false],
])('a restore in place is the next step for: %s', (_, scene, isRestored) => {
  const { quorumLoss, health } = statusOf(scene);
  expect(quorumLoss?.allDataLost === true).toBe(isRestored);
  expect(/restore c -n default last moment"/.test(quorumLoss?.message ?? '')).toBe(isRestored);
  expect(health?.command?.endsWith('last moment') === true).toBe(isRestored);
});
