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
const having = (more: object) => JSON.stringify([{ ...cluster, ...more }]);

test.each([
  [undefined, 'follow needs --clusters, or RAFTSMAN_CLUSTERS'],
  ['demo', '--clusters is not JSON'],
  ['[]', '--clusters must'],
  [having({ endpoints: undefined }), '--clusters[0].endpoints'],
  [having({ everySeconds: 0 }), '--clusters[0].everySeconds'],
  [having({ prefix: 'ns/demo/' }), '--clusters[0].prefix must be NAMESPACE.changes/CLUSTER/, not "ns/demo/"'],
  [having({ engine: 'Vault' }), 'unknown engine "Vault": use Embedded, Etcd'],
  [having({ copies: [{ store: 2 }] }), 'COPY2_RAFTSMAN_STORE is not set'],
])('follow refuses the clusters %s for good', async (clusters, message) => {
  const folder = newFolder();
  const job = jobsOf({ volume: { claimName: 'archives' } }, { RAFTSMAN_STORE_MOUNT: folder }, folder);
  const flags = clusters === undefined ? [] : [`--clusters=${clusters}`];
  expect(await job('follow', `--spool=${folder}`, ...flags)).toMatchObject({
    status: 3,
    outcome: { error: { message: expect.stringContaining(message) } },
  });
});

test.each(['', 'null', '{}', '{"clusters":[{"name":"demo"}]}', '<html>'])('%s is no report', (body) => {
  expect(parseFollowReport(body)).toBeUndefined();
});
