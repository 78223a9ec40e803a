import { expect, test } from '@jest/globals';
import { parseFollowReport } from '../../../src/archives/contract/follow-report.ts';
import { newFolder } from '../../setup/folder.ts';
import { jobsOf } from './store-jobs.ts';

const cluster = {
  name: 'demo',
  prefix: 'ns.changes/demo/',
  engine: 'Etcd',
  endpoints: ['http://127.0.0.1:1'],
  everySeconds: 10,
  keepDays: 7,
};
const having = (more: object) => [{ ...cluster, ...more }];

test.each([
  [undefined, 2, 'follow.clusters is missing'],
  ['demo', 2, 'follow.clusters must be array'],
  [[], 2, 'follow.clusters must'],
  [having({ endpoints: undefined }), 2, 'follow.clusters[0].endpoints'],
  [having({ everySeconds: 0 }), 2, 'follow.clusters[0].everySeconds'],
  [having({ prefix: 'ns/demo/' }), 2, 'follow.clusters[0].prefix must be NAMESPACE.changes/CLUSTER/'],
  [having({ engine: 'Vault' }), 2, 'allowed values: Embedded, Etcd'],
  [having({ copies: [{ store: 2 }] }), 3, 'COPY2_RAFTSMAN_STORE is not set'],
])('follow refuses the clusters %j for good', async (clusters, status, message) => {
  const folder = newFolder();
  const job = jobsOf({ volume: { claimName: 'archives' } }, { RAFTSMAN_STORE_MOUNT: folder }, folder);
  expect(await job({ verb: 'follow', spool: folder, clusters: clusters as never })).toMatchObject({
    status,
    outcome: { error: { message: expect.stringContaining(message), permanent: true } },
  });
});

test.each(['', 'null', '{}', '{"clusters":[{"name":"demo"}]}', '<html>'])('%s is no report', (body) => {
  expect(parseFollowReport(body)).toBeUndefined();
});
