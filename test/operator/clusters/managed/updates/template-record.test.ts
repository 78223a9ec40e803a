/**
 * What the ConfigMap records of running members: which changes replace them, which do not, and who asked for the
 * change.
 */
import { expect, test } from '@jest/globals';
import type { ConfigMap, Pod } from '../../../../../src/kube/kinds.ts';
import { type Live, ownedBy } from '../../../../../src/kube/objects.ts';
import { clusterObjects } from '../../../../../src/operator/clusters/managed/objects/cluster-objects.ts';
import { memberTemplate, wantedOf } from '../../../../../src/operator/clusters/managed/objects/member-template.ts';
import { beforeOf } from '../../../../../src/operator/clusters/managed/updates/template-record.ts';
import { hasSameSettings, outdated } from '../../../../../src/operator/clusters/managed/updates/template-revision.ts';
import { clusterOf, meta, settings } from '../../../resources/objects.ts';

/**
 * Members run the spec `first`. The result reconciles once with a spec and an image of the operator, and judges a
 * member.
 */
function runMembers(first: object) {
  let config: Live<ConfigMap> | undefined;
  const reconcile = (spec: object, image: string, isMet = false) => {
    const cluster = clusterOf('demo', spec);
    const given = { cluster, owner: ownedBy(cluster), settings: { ...settings, image }, before: beforeOf(config) };
    const input = { ...given, token: 'default-demo-uid', formed: true, size: 3, isMet };
    config = clusterObjects(input).config as Live<ConfigMap>;
    return input;
  };
  const { metadata, spec } = memberTemplate(reconcile(first, 'raftsman:first', true));
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { ...meta('demo-0'), ...metadata }, spec } as Live<Pod>;
  return (spec: object, image = 'raftsman:first') => {
    const wanted = wantedOf(reconcile(spec, image));
    return { isOld: outdated(pod, wanted, true), hasSameSettings: hasSameSettings(pod, wanted) };
  };
}

const etcd = { engine: { type: 'Etcd', version: '3.6.8' } };

test.each([{}, etcd])('%j: a change of the spec is asked for, also a removed field, and at each look', (spec) => {
  const high = { ...spec, podTemplate: { priorityClassName: 'high' } };
  const asked = { isOld: true, hasSameSettings: false };
  const look = runMembers(spec);
  expect([look(high), look(high)]).toEqual([asked, asked]);
  expect(runMembers(high)(spec)).toEqual(asked);
});

test('another image of the operator is not asked for, and a spec that names the present image keeps the members', () => {
  const look = runMembers({});
  expect(look({}, 'raftsman:next')).toEqual({ isOld: true, hasSameSettings: true });
  expect(look({ engine: { image: 'raftsman:first' } }, 'raftsman:next').isOld).toBe(false);
});

test('the same version in other words keeps the members, and counts as asked for only once', () => {
  const look = runMembers(etcd);
  const reworded = { engine: { type: 'Etcd', version: 'v3.6.8' } };
  expect(look(reworded).isOld).toBe(false);
  expect(look(reworded)).toEqual({ isOld: false, hasSameSettings: true });
});
