import { expect, test } from '@jest/globals';
import type { Job, Pod } from '../../../../src/kube/kinds.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { ARCHIVE_SERVER, CLAIM_NODE } from '../../../../src/operator/resources/labels.ts';
import { listClaims, trimPod } from '../../../../src/operator/resources/pods/pods.ts';
import { placeJob } from '../../../../src/operator/resources/scheduling/claim-node.ts';
import { fakeDependencies } from '../fake-dependencies.ts';
import { meta } from '../objects.ts';

const mounting = (claimName: string, name = 'store') => ({ name, persistentVolumeClaim: { claimName } });
const volumes = [mounting('archives')];

function podOn(nodeName: string | undefined, status: object = { phase: 'Running' }, more: object = {}) {
  return { metadata: meta(`on-${nodeName}`, more), spec: { nodeName, volumes }, status } as unknown as Live<Pod>;
}

interface Scene {
  readonly own?: readonly Live<Pod>[];
  readonly others?: readonly Live<Pod>[];
  readonly accessModes?: readonly string[];
  readonly pod?: object;
  readonly job?: object;
  readonly labels?: object;
}

async function place({ own = [], others = [], accessModes = ['ReadWriteOnce'], pod, job, labels }: Scene) {
  const deps = fakeDependencies({
    client: {
      find: async (_: unknown, { name }: { name: string }) => ({ metadata: meta(name), spec: { accessModes } }),
      listAll: async () => ({ items: others }),
    },
    views: {
      pods: {
        byIndex: (_: string, key: string) =>
          own.map(trimPod).filter(({ spec }) => listClaims(spec).some((claim) => key === `default/${claim}`)),
      },
    },
  });
  const manifest = {
    metadata: meta('j', { labels }),
    spec: { ...job, template: { spec: { volumes, containers: [], ...pod } } },
  };
  return (await placeJob(deps, manifest as unknown as Job)).spec.template!;
}

const pending = { phase: 'Pending' };
const conditions = (ready: string, containers: string) => ({
  phase: 'Running',
  conditions: [
    { type: 'Ready', status: ready },
    { type: 'ContainersReady', status: containers },
  ],
});
const restoredMember = { ...podOn('a'), spec: { nodeName: 'a', volumes: [mounting('data-c-0', 'data'), ...volumes] } };

test.each<[string, Scene, string | undefined]>([
  ['no pod has the claim', {}, undefined],
  ['a Job has it', { own: [podOn('a')] }, 'a'],
  ['a member that an earlier release restored has it', { own: [restoredMember] }, 'a'],
  ['a pod that is not ready has it', { own: [podOn('a', conditions('False', 'False'))] }, 'a'],
  ["a user's pod has it", { others: [podOn('b')] }, 'b'],
  [
    "a user's pod has another claim",
    { others: [{ ...podOn('b'), spec: { nodeName: 'b', volumes: [mounting('x')] } }] },
    undefined,
  ],
  ['a pod is about to get it', { own: [podOn('a', pending)] }, 'a'],
  ['one pod waits for it, and one has it', { own: [podOn('a', pending), podOn('b')] }, 'b'],
  ["one pod waits for it, and a user's has it", { own: [podOn('a', pending)], others: [podOn('b')] }, 'b'],
  [
    'an init container reads it',
    {
      own: [
        podOn('a', pending),
        podOn('b', { ...pending, initContainerStatuses: [{ name: 'fetch', state: { running: {} } }] }),
      ],
    },
    'b',
  ],
  ['its pod has no node yet', { own: [podOn(undefined, pending)] }, undefined],
  ['its pod has ended', { own: [podOn('a', { phase: 'Succeeded' })] }, undefined],
  [
    'its pod is being deleted',
    { own: [podOn('a', undefined, { deletionTimestamp: '2026-11-22T02:13:00Z' })] },
    undefined,
  ],
  ["its pod's node is silent", { own: [podOn('a', conditions('False', 'True'))] }, undefined],
  ['it is ReadWriteMany', { own: [podOn('a')], accessModes: ['ReadWriteOnce', 'ReadWriteMany'] }, undefined],
  ['it is also ReadOnlyMany', { own: [podOn('a')], accessModes: ['ReadWriteOnce', 'ReadOnlyMany'] }, 'a'],
  [
    "the Job also reads a member's disk",
    { own: [podOn('a')], pod: { nodeName: 'b', volumes: [mounting('data-c-0', 'job-aside'), ...volumes] } },
    undefined,
  ],
])('the node of a Job if %s', async (_, scene, node) => {
  const { metadata, spec } = await place(scene);
  expect(metadata?.annotations?.[CLAIM_NODE]).toBe(node);
  expect(spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms).toEqual(
    node && [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: [node] }] }],
  );
});

test("each of a user's terms for nodes still holds", async () => {
  const terms = ['one', 'two'].map((zone) => ({ matchExpressions: [{ key: 'zone', operator: 'In', values: [zone] }] }));
  const affinity = { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: terms } } };
  const { spec } = await place({ own: [podOn('a')], pod: { affinity } });
  expect(spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms).toEqual(
    terms.map((term) => ({ ...term, matchFields: [{ key: 'metadata.name', operator: 'In', values: ['a'] }] })),
  );
});

test('only a Job that ends by itself follows the claim to a cordoned node', async () => {
  const own = [podOn('a')];
  expect((await place({ own })).spec?.tolerations).toBeUndefined();
  expect((await place({ own, job: { activeDeadlineSeconds: 60 } })).spec?.tolerations).toEqual([
    { key: 'node.kubernetes.io/unschedulable', operator: 'Exists', effect: 'NoSchedule' },
  ]);
  const server = { job: { activeDeadlineSeconds: 60 }, labels: { [ARCHIVE_SERVER]: 'j' } };
  expect((await place({ own, ...server })).spec?.tolerations).toBeUndefined();
});
