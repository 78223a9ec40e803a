/** Which objects stay out of Velero's backups. */
import { expect, test } from '@jest/globals';
import type { KubeObject } from '../../../../src/kube/objects.ts';
import { ownedBy } from '../../../../src/kube/objects.ts';
import { clusterObjects } from '../../../../src/operator/clusters/managed/objects/cluster-objects.ts';
import { VERIFIED_SNAPSHOT } from '../../../../src/operator/resources/labels.ts';
import { ownSecret } from '../../../../src/operator/tls/issue-certificates.ts';
import { clusterOf, settings } from '../../resources/objects.ts';

test.each([
  ['all objects of a restore test stay out', { [VERIFIED_SNAPSHOT]: 'nightly' }, 'true'],
  ['no object of a user’s cluster stays out, whatever its name', {}, undefined],
])('%s', (_, labels, excluded) => {
  const cluster = clusterOf('proof-nightly', {}, undefined, { labels });
  const objects = clusterObjects({ cluster, owner: ownedBy(cluster), settings, token: 't', formed: true, size: 1 });
  const { template, volumeClaimTemplates = [] } = objects.statefulSet.spec;
  const all = [...Object.values(objects), template, ...volumeClaimTemplates, ownSecret(cluster, 'ca', 'Opaque', {})];
  expect(all.length).toBeGreaterThanOrEqual(9);
  for (const { metadata } of all as KubeObject[])
    expect(metadata.labels?.['velero.io/exclude-from-backup']).toBe(excluded);
});
