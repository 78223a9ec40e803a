/** What a recovery says while the other members join: who has come back with old data, and what a user has to do. */
import { expect, test } from '@jest/globals';
import type { RaftRecovery } from '../../../../src/api/recovery.ts';
import { formatLastWords } from '../../../../src/base/lineage.ts';
import { type Pod, pods as podType } from '../../../../src/kube/kinds.ts';
import { keyOf, type Live } from '../../../../src/kube/objects.ts';
import { LINEAGE } from '../../../../src/operator/resources/labels.ts';
import { recoveryController } from '../../../../src/operator/restores/recovery/recovery-controller.ts';
import { planRecovery } from '../../../../src/operator/restores/recovery/recovery-plan.ts';
import { contextOf, fakeDependencies } from '../../resources/fake-dependencies.ts';
import { clusterOf, condition, formedStatus, memberPod, now, recoveryOf, view } from '../../resources/objects.ts';

/** The cluster's second recovery: from lineage 2 to 3. */
const recovery = recoveryOf(
  {},
  {
    conditions: [],
    state: 'Growing',
    startTime: now.toISOString(),
    best: 'c-1',
    replacement: {
      step: 'Opening',
      since: now.toISOString(),
      lineage: { number: 3, members: ['c-1'] },
      before: { lineage: 2, revision: 800 },
    },
  },
);

/** A pod of `lineage` whose member has said that it has old data. */
function podOf(lineage: number, old: { lineage: number; revision: number }): Live<Pod> {
  const { metadata, status, ...pod } = memberPod('c', 0);
  const lastState = { terminated: { exitCode: 1, message: `it joins at its next start. ${formatLastWords({ old })}` } };
  return {
    ...pod,
    metadata: { ...metadata, annotations: { [LINEAGE]: String(lineage) } },
    status: { ...status, containerStatuses: [{ name: 'member', state: { running: {} }, lastState }] },
  };
}

/** `gone`: pods that the watch has reported, and that no longer exist when the recovery is reconciled. */
async function returned(pods: readonly Live<Pod>[], gone: readonly Live<Pod>[] = []) {
  const recoveries = view(recovery);
  const clusters = view(clusterOf('c', {}, { ...formedStatus, lineage: 3, readyReplicas: 1 }));
  const written = (_: unknown, object: Live) => object;
  const deps = fakeDependencies({
    // Without `patch`: a recovery that has let clients in gets no finalizer again.
    client: { replace: written },
    views: { recoveries, clusters, pods: view(...pods) },
  });
  const { definition, close } = recoveryController(deps, { members: () => new Map(), unreachable: () => new Set() });
  const watch = definition.watches!.find(({ kind }) => kind === podType)!;
  for (const pod of [...gone, ...pods]) watch.keys(pod);
  await definition.reconcile(keyOf(recovery), contextOf(deps));
  close();
  const { status } = recoveries.get(keyOf(recovery)) as Live<RaftRecovery>;
  expect(status?.conditions).not.toEqual([]);
  return status?.returned;
}

const back = podOf(3, { lineage: 2, revision: 839 });
const reported = [{ member: 'c-0', lineage: 2, revision: 839, lacking: 39 }];

test('a member whose new pod has said how far its old data reach is reported', async () => {
  expect(await returned([back])).toEqual(reported);
});

test('so is one whose pod is deleted right after it has said so: the next pod finds the data aside, and says nothing', async () => {
  expect(await returned([], [back])).toEqual(reported);
});

test('a pod that is left on a dead node has not come back, whatever it said after an earlier recovery', async () => {
  expect(await returned([podOf(2, { lineage: 1, revision: 70 })])).toBeUndefined();
});

test('while a pod is left on a dead node, the recovery says what to do about that node', () => {
  const cure =
    'If "kubectl get node node-0" shows Ready, wait. Only if it stays NotReady, switch it off. Then taint it';
  const conditions = [condition('Ready', 'False', 'MembersDown'), condition('Progressing', 'False', 'PodEnding', cure)];
  const cluster = clusterOf('c', {}, { ...formedStatus, conditions });
  const [action] = planRecovery({ recovery, cluster, pods: [], answers: new Map() }, now).actions;
  expect(action?.kind === 'status' && action.status.conditions?.[0]?.message).toContain(cure);
});

test.each([
  ['Growing', 1],
  ['Complete', 3],
])('a recovery that is %s names the RaftClients, as many as fit', (state, readyReplicas) => {
  const listed = Array.from({ length: 50 }, (_, at) => ({ namespace: 'shop', name: `${at}`.padEnd(200, 'x') }));
  const conditions = [{ ...condition('Ready', 'True', 'MembersReady'), observedGeneration: 1 }];
  const clients = { total: 70, ready: 70, listed };
  const cluster = clusterOf('c', {}, { ...formedStatus, conditions, size: 3, readyReplicas, clients });
  const { actions } = planRecovery({ recovery, cluster, pods: [], answers: new Map() }, now);
  const { status } = actions.find((action) => action.kind === 'status')!;
  expect(status.state).toBe(state);
  expect(status.conditions?.[0]?.message).toMatch(/need a restart now.* affected: shop\/0x+, shop\/1x+ and 68 more\./);
});
