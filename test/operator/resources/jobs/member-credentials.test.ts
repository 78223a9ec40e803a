/** How Jobs get the contents of several Secrets. */
import { expect, test } from '@jest/globals';
import type { ExternalCluster } from '../../../../src/api/cluster.ts';
import { memberCredentials } from '../../../../src/operator/resources/jobs/job-manifest.ts';

const credentials = (external: object) =>
  memberCredentials({ spec: { external: { endpoints: [], ...external } } } as unknown as ExternalCluster);

test('each Secret has its own folder, since Kubernetes refuses two files with one path', () => {
  const { access, volume } = credentials({ secretNames: ['b', 'a'], serverName: 'etcd' });
  expect(access).toEqual({ credentialsDirs: ['/etc/raftsman/tls/0', '/etc/raftsman/tls/1'], serverName: 'etcd' });
  const { sources } = (
    volume as { projected: { sources: readonly { secret: { name: string; items: readonly { path: string }[] } }[] } }
  ).projected;
  expect(sources.map(({ secret }) => [secret.name, secret.items[0]?.path])).toEqual([
    ['b', '0/ca.crt'],
    ['a', '1/ca.crt'],
  ]);
  const paths = sources.flatMap(({ secret }) => secret.items.map(({ path }) => path));
  expect(new Set(paths).size).toBe(paths.length);
});

test('without Secrets nothing is mounted', () => {
  expect(credentials({})).toEqual({ access: {}, volume: undefined });
});
