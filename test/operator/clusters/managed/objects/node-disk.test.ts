/** The StatefulSet of a restore test without a claim. */
import { expect, test } from '@jest/globals';
import { ownedBy } from '../../../../../src/kube/objects.ts';
import {
  type ClusterInput,
  clusterObjects,
} from '../../../../../src/operator/clusters/managed/objects/cluster-objects.ts';
import { NODE_DISK, VERIFIED_SNAPSHOT } from '../../../../../src/operator/resources/labels.ts';
import { clusterOf, settings } from '../../../resources/objects.ts';

const marks = { labels: { [VERIFIED_SNAPSHOT]: 'n' }, annotations: { [NODE_DISK]: '3Gi' } };

function build(spec: object, metadata: object = marks, more: Partial<ClusterInput> = {}) {
  const cluster = clusterOf('proof-n', { replicas: 1, storage: { size: '13Gi' }, ...spec }, undefined, metadata);
  const input = { cluster, owner: ownedBy(cluster), settings, token: 't', formed: false, size: 1, ...more };
  const { template, volumeClaimTemplates: claims } = clusterObjects(input).statefulSet.spec;
  const { volumes = [], containers } = template.spec!;
  return {
    template,
    claims,
    disks: volumes.filter(({ name }) => name === 'data'),
    resources: containers[0]!.resources,
  };
}

test.each(['Embedded', 'Etcd'])(
  '%s: each pod begins with an empty folder of its node, and requests room for it',
  (type) => {
    const { claims, disks, resources, template } = build({ engine: { type } });
    expect(claims).toBeUndefined();
    expect(disks).toEqual([{ name: 'data', emptyDir: { sizeLimit: '13Gi' } }]);
    expect(resources?.requests).toEqual({ cpu: '100m', memory: '128Mi', 'ephemeral-storage': '3Gi' });
    expect(build({ engine: { type } }, marks, { keptTemplate: template }).disks).toEqual(disks);
  },
);

test.each(['requests', 'limits'])('an amount in the %s of the spec wins', (field) => {
  const resources = { [field]: { 'ephemeral-storage': '1Gi' } };
  expect(build({ podTemplate: { resources } }).resources).toEqual(resources);
});

const born = { selector: {}, labels: {}, annotations: {}, size: '1Gi', storageClassName: undefined };

test.each([
  ['a cluster that is no restore test', { annotations: marks.annotations }, {}],
  ['a restore test without the annotation', { labels: marks.labels }, {}],
  ['a cluster that has begun with claims', marks, { born }],
])('%s has claims', (_, metadata, more) => {
  const { claims, disks } = build({}, metadata, more);
  expect([claims?.length, disks]).toEqual([1, []]);
});
