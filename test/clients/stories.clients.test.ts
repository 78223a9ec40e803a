/**
 * Client libraries run their stories with three members, without TLS. `make test-clients ENGINE=etcd` uses a real etcd.
 */
import { afterAll, beforeAll } from '@jest/globals';
import type { TestCluster } from '../member/members.ts';
import { electionFlags, quickElections } from '../setup/elections.ts';
import { startMembers, tried } from './engines.ts';
import { describeLibraries } from './libraries.ts';

let cluster: TestCluster;
beforeAll(async () => {
  // The stories wait for leases of 3 s to end.
  cluster = await startMembers(tried, electionFlags(quickElections));
});
afterAll(() => cluster?.end());

// Without TLS, both engines refuse frequent pings.
describeLibraries({ cluster: () => cluster, without: { 'Python etcd3': ['quiet-watch'] } });
