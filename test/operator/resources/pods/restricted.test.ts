import { expect, test } from '@jest/globals';
import { memberTemplate } from '../../../../src/operator/clusters/managed/objects/member-template.ts';
import { clusterOf, settings } from '../objects.ts';

test('members run under the ServiceAccount that their RaftCluster names, without its token', () => {
  const cluster = clusterOf('demo', { podTemplate: { serviceAccountName: 'anybody' } });
  const { spec } = memberTemplate({ cluster, settings, token: 't' });
  expect(spec).toMatchObject({ serviceAccountName: 'anybody', automountServiceAccountToken: false });
});
