import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { NetworkPolicySettings } from '../../../../../src/api/network.ts';
import type { PodTemplate } from '../../../../../src/api/pod.ts';
import { etcdProfile } from '../../../../../src/engines/etcd/etcd-profile.ts';
import {
  mayBeEvicted,
  networkPolicySpec,
} from '../../../../../src/operator/clusters/managed/objects/cluster-objects.ts';
import { placement } from '../../../../../src/operator/clusters/managed/objects/member-template.ts';
import { operatorPeer } from '../../../../../src/operator/resources/labels.ts';

const quorum = (voters: number) => Math.floor(voters / 2) + 1;

describe('how many members may be evicted at once', () => {
  test.each([
    [1, 1],
    [2, 1],
    [3, 1],
    [4, 1],
    [5, 2],
    [7, 3],
    [9, 4],
  ])('of %i at rest: %i', (voters, evicted) => {
    expect(mayBeEvicted(voters, voters)).toBe(evicted);
  });

  test.each([
    [4, 1, 0],
    [2, 1, 0],
    [6, 1, 1],
    [5, 2, 0],
  ])('of %i voters of which %i have no pod: %i', (voters, strangers, evicted) => {
    expect(mayBeEvicted(voters, voters - strangers, strangers)).toBe(evicted);
  });

  test('a hibernated cluster keeps its budget, so that it has one when it wakes up', () => {
    expect(mayBeEvicted(5, 0)).toBe(2);
  });

  test('while members are added and removed, never so many that the present or the next voters lose their quorum', async () => {
    const sizes = fc.integer({ min: 1, max: 9 });
    await fc.assert(
      fc.property(sizes, sizes, (voters, asked) => {
        fc.pre(voters !== asked);
        const next = voters + Math.sign(asked - voters);
        const evicted = mayBeEvicted(voters, asked);
        expect(voters - evicted).toBeGreaterThanOrEqual(quorum(voters));
        expect(next - evicted).toBeGreaterThanOrEqual(quorum(next));
      }),
      { seed: 20261122 },
    );
  });

  test.each([
    [3, 1, 0],
    [1, 3, 0],
    [5, 3, 1],
    [3, 5, 1],
  ])('on the way from %i to %i: %i', (voters, asked, evicted) => {
    expect(mayBeEvicted(voters, asked)).toBe(evicted);
  });
});

describe('the NetworkPolicy of the members', () => {
  type Given = [cluster: string, clients: NetworkPolicySettings['clients'], operatorNamespace: string | undefined];
  const rules = (...given: Given) =>
    networkPolicySpec(...given, etcdProfile.ports)['ingress'] as { from?: unknown[]; ports: { port: number }[] }[];
  const fromOf = (port: number, ...given: Given) =>
    rules(...given).find(({ ports }) => ports.some((one) => one.port === port))?.from;

  test('members accept only members of the same cluster as peers, whatever clients are allowed', () => {
    const everyone = [{ namespaceSelector: {} }];
    for (const clients of [undefined, [], everyone])
      expect(fromOf(2380, 'c', clients, 'system')).toEqual([
        {
          podSelector: {
            matchLabels: {
              'app.kubernetes.io/name': 'raftsman',
              'app.kubernetes.io/instance': 'c',
              'app.kubernetes.io/component': 'member',
            },
          },
        },
      ]);
  });

  const own = { podSelector: { matchLabels: { 'raftsman.dev/cluster': 'c' } } };
  const operator = {
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'system' } },
    podSelector: { matchLabels: { 'app.kubernetes.io/name': 'raftsman', 'app.kubernetes.io/component': 'operator' } },
  };

  test('clients may connect from the namespace by default, and the operator and the cluster’s Jobs always', () => {
    expect(fromOf(2379, 'c', undefined, 'system')).toEqual([own, operator, { podSelector: {} }]);
    expect(fromOf(2379, 'c', [], 'system')).toEqual([own, operator]);
    const given = [{ namespaceSelector: { matchLabels: { team: 'a' } } }];
    expect(fromOf(2379, 'c', given, 'system')).toEqual([own, operator, ...given]);
  });

  test('an operator outside of Kubernetes has no pod to select', () => {
    expect(fromOf(2379, 'c', [], undefined)).toEqual([own]);
  });

  test('metrics may be read from anywhere, progress by the operator, and no other port is open', () => {
    expect(rules('c', [], 'system').flatMap(({ ports }) => ports.map(({ port }) => port))).toEqual([
      2380, 2379, 2381, 8082,
    ]);
    expect(rules('c', [], 'system').at(-1)?.from).toEqual([operatorPeer('system')]);
    expect(fromOf(2381, 'c', [], 'system')).toBeUndefined();
  });
});

describe('the nodes of members', () => {
  const of = (template?: PodTemplate) =>
    placement('c', template) as {
      affinity: { podAntiAffinity?: unknown; nodeAffinity?: unknown };
      topologySpreadConstraints: readonly { topologyKey: string; labelSelector: unknown; whenUnsatisfiable: string }[];
    };

  test('are different and evenly spread over zones, but only if possible: no member waits for a node', () => {
    const { affinity, topologySpreadConstraints } = of();
    expect(JSON.stringify(affinity)).toContain('preferredDuringScheduling');
    expect(JSON.stringify(affinity)).not.toContain('requiredDuringScheduling');
    expect(topologySpreadConstraints).toMatchObject([
      { topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'ScheduleAnyway' },
    ]);
  });

  test('stay different with an affinity to nodes', () => {
    const nodeAffinity = { preferredDuringSchedulingIgnoredDuringExecution: [] };
    expect(of({ affinity: { nodeAffinity } }).affinity).toEqual({
      podAntiAffinity: of().affinity.podAntiAffinity,
      nodeAffinity,
    });
  });

  test('follow only the spec’s own anti-affinity or spreading, also if that is empty', () => {
    const { affinity, topologySpreadConstraints } = of({
      affinity: { podAntiAffinity: {} },
      topologySpreadConstraints: [],
    });
    expect(affinity).toEqual({ podAntiAffinity: {} });
    expect(topologySpreadConstraints).toEqual([]);
  });

  test('follow constraints in the spec, which count the members of this cluster by default', () => {
    const rack = { maxSkew: 1, topologyKey: 'rack', whenUnsatisfiable: 'DoNotSchedule' as const };
    const others = { matchLabels: { app: 'x' } };
    const { topologySpreadConstraints } = of({
      topologySpreadConstraints: [rack, { ...rack, topologyKey: 'row', labelSelector: others }],
    });
    expect(topologySpreadConstraints.map(({ labelSelector }) => labelSelector)).toEqual([
      { matchLabels: expect.objectContaining({ 'app.kubernetes.io/instance': 'c' }) },
      others,
    ]);
  });
});
