import { expect, test } from '@jest/globals';
import { tightSpread, wrongUnit } from '../../../src/operator/health/findings/spec.ts';
import { actionsOf, look } from '../clusters/managed/scene.ts';
import { clusterOf } from '../resources/objects.ts';

test.each([
  [{ limits: { memory: '512m' } }, /limits\.memory is 512m, which is 0\.512 bytes/],
  [{ requests: { memory: 512 } }, /requests\.memory is 512, which is 512 bytes/],
  [{ requests: { cpu: '500M', 'ephemeral-storage': '2' } }, /cpu is 500M.*ephemeral-storage is 2,/],
  [{ limits: { memory: '512M', cpu: 64, 'example.com/card': 1 }, requests: { memory: '0', cpu: '100m' } }, undefined],
  [{ requests: { cpu: 500 } }, /requests\.cpu is 500, which is 500 cores/],
  [{ limits: { cpu: 128 } }, undefined],
  // Kubernetes itself writes 1.2Gi like this.
  [{ limits: { memory: '1288490188800m' } }, undefined],
])('resources %j: %s', (resources, said) => {
  const mistake = wrongUnit.find(clusterOf('c', { podTemplate: { resources } }));
  expect(mistake?.message).toEqual(said && expect.stringMatching(said));
});

test('the first status of a cluster names a wrong unit', () => {
  const actions = actionsOf(look({ spec: { podTemplate: { resources: { limits: { memory: '512m' } } } } }));
  expect(actions.find((one) => one.kind === 'status')!.status.health).toMatchObject({
    state: 'NeedsYou',
    summary: 'spec.podTemplate.resources.limits.memory has a wrong unit',
  });
});

test.each([
  [5, 3, 'aabbc', true],
  [5, 3, 'abcde', false],
  [5, 3, 'abc', false],
  [5, undefined, 'aabbc', false],
  [3, 3, 'abc', false],
  [3, 3, 'aabc', false],
])('%i members with minDomains %s on the nodes %s: %s', (replicas, minDomains, nodes, isMistake) => {
  const rule = { topologyKey: 'kubernetes.io/hostname', maxSkew: 1, minDomains, whenUnsatisfiable: 'DoNotSchedule' };
  const members = [...nodes].map((node, at) => ({ name: `c-${at}`, ready: true, node }));
  const cluster = clusterOf('c', { replicas, podTemplate: { topologySpreadConstraints: [rule] } }, { members });
  expect(tightSpread.find(cluster) !== undefined).toBe(isMistake);
});
