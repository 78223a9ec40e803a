/** Clients in Go, Python and Node run their stories with three members. `make test-clients ENGINE=etcd` uses a real etcd. */
import { join } from 'node:path';
import { afterAll, beforeAll, describe, test } from '@jest/globals';
import { buildProgram } from '../compat/go-program.ts';
import type { TestCluster } from '../member/members.ts';
import { electionFlags, quickElections } from '../setup/elections.ts';
import { endpointsOf, startMembers, tried } from './engines.ts';
import { nodePackages, pythonPackages } from './packages.ts';
import { type Teller, tell } from './story.ts';

const sources = (language: string, ...file: string[]): string => join(import.meta.dirname, language, ...file);

let cluster: TestCluster;
beforeAll(async () => {
  // The stories wait for leases of 3 s to end.
  cluster = await startMembers(tried, electionFlags(quickElections));
});
afterAll(() => cluster?.end());

describe("Go's clientv3", () => {
  let program: string;
  beforeAll(async () => {
    program = await buildProgram(sources('clientv3'));
  });

  test.each([
    ['mutex', 'locks of several holders'],
    ['session', 'sessions that end, and their locks with them'],
    ['election', 'elections and who observes them'],
    ['stm', 'software transactional memory'],
    ['recipes', 'queues, barriers and a lock for readers and writers'],
    ['namespace', 'keys, watches and leases below a prefix'],
    ['mirror', 'a mirror: the base, then updates'],
    ['leasing', 'a cache that holds leases of keys'],
    ['ordering', 'reads that never go back in time'],
    ['naming', 'service discovery'],
    ['kubernetes', 'the calls of a kube-apiserver'],
    ['watch', 'each option of a watch'],
    ['large-events', 'events in fragments'],
    ['many-watches', 'a thousand watches on a stream'],
    ['require-leader', 'watches without a leader'],
    ['killed-members', 'a watch while every member dies once'],
    ['kept-lease', 'a lease kept alive while every member dies once'],
    ['users', 'a client with a password'],
  ])('%s: %s', (story) => tell({ command: program, args: [story, endpointsOf(cluster)] }, cluster), 120_000);
});

describe('Python', () => {
  let teller: (story: string) => Teller;
  beforeAll(async () => {
    const env = { PYTHONPATH: await pythonPackages(), PROTOCOL_BUFFERS_PYTHON_IMPLEMENTATION: 'python' };
    teller = (story) => ({
      command: 'python3',
      args: [sources('python', 'stories.py'), story, new URL(cluster.members[0]!.clientUrl).host],
      env,
    });
  });

  test.each([
    ['keys', 'etcd3: reads, writes, transactions'],
    ['watches', 'etcd3: watches'],
    ['leases', 'etcd3: leases'],
    ['locks', 'etcd3: locks'],
    ['gateway', 'etcd3gw: all of it as JSON over HTTP'],
  ])('%s, %s', (story) => tell(teller(story), cluster), 120_000);
});

describe('etcd3 for Node', () => {
  let packages: string;
  beforeAll(async () => {
    packages = await nodePackages();
  });

  test.each(['keys', 'watches', 'leases', 'locks', 'elections', 'killed-members'])(
    '%s',
    (story) => {
      const args = [sources('node', 'stories.js'), packages, story, endpointsOf(cluster)];
      return tell({ command: process.execPath, args }, cluster);
    },
    120_000,
  );
});
