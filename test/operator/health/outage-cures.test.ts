import { expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { lastMomentElsewhere } from '../../../src/operator/health/outage-cures.ts';
import { clusterOf } from '../resources/objects.ts';

const users = { enabled: true };

test.each([
  { type: 'Embedded' },
  { type: 'Embedded', quotaBytes: 2 ** 33, embedded: { users } },
  { type: 'Etcd', quotaBytes: 2 ** 33, etcd: { users } },
])('the manifest for a new cluster has the quota and the users of the first: %j', (engine) => {
  const { manifest } = lastMomentElsewhere(clusterOf('c', { engine }), 's');
  expect(parse(manifest.slice(manifest.indexOf('{'))).target.newCluster.spec.engine).toEqual(engine);
});
