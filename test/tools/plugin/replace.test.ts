import { expect, jest, test } from '@jest/globals';
import { NO_EXTRA_MEMBER, REPLACE } from '../../../src/operator/resources/labels.ts';
import type { PluginCommand } from '../../../src/tools/plugin/flags/plugin-flags.ts';
import { replace } from '../../../src/tools/plugin/replace.ts';
import type { Session } from '../../../src/tools/plugin/session.ts';
import { clusterOf } from '../../operator/resources/objects.ts';

/** Each word is a node and its zone. `!`: cordoned. `*`: has the taint `dedicated`. */
const parseNodes = (words: string) =>
  words.split(' ').map(([name, zone, mark]) => ({
    metadata: { name, labels: { name, 'topology.kubernetes.io/zone': zone } },
    spec: {
      taints: mark && [{ key: mark === '*' ? 'dedicated' : 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' }],
    },
  }));

/**
 * Runs `replace c c-0` against a cluster on the nodes a, b and c. For each of `waitsMs`, the scheduler refuses the new
 * pod that long.
 */
async function run({
  replicas = 3,
  nodes = 'a1! b1 c1 d1 e1',
  podTemplate = {},
  volumes = [] as object[],
  stalls = [] as (string | undefined)[],
  waitsMs = [] as number[],
}) {
  const looks: object[] = ['old', 'new'].map((id, at) => {
    const conditions = ['Available', ...(stalls[at] ? ['Stalled'] : [])].map((type) => ({
      type,
      status: 'True',
      reason: stalls[at],
    }));
    const members = ['a', 'b', 'c'].map((node, ordinal) => ({ name: `c-${ordinal}`, id, node, ready: true }));
    const spec = { replicas, podTemplate, storage: { size: '1Gi', storageClassName: 'local' } };
    return { ...clusterOf('c', spec), status: { conditions, members } };
  });
  const unscheduled = {
    conditions: [{ type: 'Progressing', status: 'True', message: 'c-0 cannot be scheduled' }],
    members: [{ name: 'c-0', obstacle: 'Unschedulable' }],
  };
  looks.splice(1, 0, ...waitsMs.map(() => ({ ...looks[0], status: unscheduled })));
  using _ = jest.spyOn(performance, 'now').mockImplementation(() => waitsMs[waitsMs.length - looks.length] ?? 0);
  const seen = { steps: [] as string[], printed: [] as string[], annotations: {} as Record<string, string> };
  const session = {
    now: 0,
    signal: new AbortController().signal,
    cluster: async () => (looks.length > 1 ? looks.shift() : looks[0]),
    ref: (name: string) => ({ namespace: 'default', name }),
    visible: async ({ kind }: { kind: string }) => (kind === 'Node' ? parseNodes(nodes) : volumes),
    client: {
      patch: async (_: unknown, __: unknown, patch: { metadata: object }) => Object.assign(seen, patch.metadata),
    },
    screen: {
      tell() {},
      progress: (_: string, step: string) => seen.steps.push(step),
      print: (lines: string[]) => seen.printed.push(...lines),
    },
  };
  await replace(session as unknown as Session, { words: ['c', 'c-0'], flags: {} } as unknown as PluginCommand);
  return seen;
}

test.each([
  ['DiskCannotGrow', 'DiskCannotGrow'],
  [undefined, 'DiskCannotGrow'],
  ['VersionRefused', 'VersionRefused'],
])('a stall that is not about the order does not fail it: %s, then %s', async (...stalls) => {
  expect((await run({ stalls })).printed).toEqual(['c-0 serves from a new disk, on node a']);
});

test('a pod that waits for its new disk is not called unschedulable for the first 30 seconds', async () => {
  const { steps } = await run({ waitsMs: [29_000, 31_000] });
  expect(steps).toEqual(['c-0 waits for its disk and a node', 'c-0 cannot be scheduled']);
});

const free = (node: string, more = {}, phase = 'Available') => ({
  spec: {
    storageClassName: 'local',
    capacity: { storage: '1Gi' },
    accessModes: ['ReadWriteOnce'],
    nodeAffinity: {
      required: { nodeSelectorTerms: [{ matchExpressions: [{ key: 'name', operator: 'In', values: [node] }] }] },
    },
    ...more,
  },
  status: { phase },
});
const taken = ['a', 'b', 'c'].map((node, at) =>
  free(node, { claimRef: { namespace: 'default', name: `data-c-${at}` } }, 'Bound'),
);

test.each<[string, object[], boolean, number?]>([
  ['one free volume', [free('d')], false],
  ['further ones only beside members', [free('a'), free('b'), free('d')], false],
  ['two', [free('d'), free('e')], true],
  ['none', [], true],
  ['one that is too small', [free('d', { capacity: { storage: '1Mi' } })], true],
  ['one of another class', [free('d', { storageClassName: 'other' })], true],
  ['one that is reserved', [free('d', { claimRef: { name: 'other' } })], true],
  ['a raw device', [free('d', { volumeMode: 'Block' })], true],
  ['one that cannot be written', [free('d', { accessModes: ['ReadOnlyMany'] })], true],
  ['one, for a cluster of two', [free('d')], true, 2],
])('whether a move has an extra member: %s', async (_, spare, hasExtra, replicas = 3) => {
  const { annotations } = await run({ replicas, volumes: [...taken, ...spare] });
  expect(annotations[NO_EXTRA_MEMBER]).toBe(hasExtra ? undefined : annotations[`${REPLACE}c-0`]);
});

const apart = {
  affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: 'name' }] } },
};

test.each<[string, string, string, object, boolean]>([
  ['a node takes both', 'a1 b1 c2 d3', '', {}, true],
  ['the empty zone has one volume', 'a1 b1 c2 d3 e1', 'ade', {}, false],
  ['it has two', 'a1 b1 c2 d3', 'add', {}, true],
  ['its one node takes one member', 'a1 b1 c2 d3', '', apart, false],
  ['it has two such nodes', 'a1 b1 c2 d3 e3', '', apart, true],
  ['no other node is free', 'a1! b1 c2 d3', '', apart, true],
  ['the member returns to its own node', 'a1 b2 c3 d3', '', apart, true],
])(
  'an extra member joins unless it would keep the member from the empty zone: %s',
  async (_, nodes, spare, podTemplate, hasExtra) => {
    const { annotations } = await run({ nodes, podTemplate, volumes: [...spare].map((node) => free(node)) });
    expect(NO_EXTRA_MEMBER in annotations).toBe(!hasExtra);
  },
);

test.each([
  [{ operator: 'Exists' }, true],
  [{ operator: 'Exists', effect: 'NoExecute' }, false],
  [{ operator: 'Equal', value: 'other' }, false],
])('a tainted node is a second place only if the toleration matches: %j', async (toleration, hasExtra) => {
  const podTemplate = { tolerations: [{ key: 'dedicated', ...toleration }] };
  const { annotations } = await run({ nodes: 'a1! b1 c1 d1 e1*', podTemplate, volumes: [free('d'), free('e')] });
  expect(NO_EXTRA_MEMBER in annotations).toBe(!hasExtra);
});
