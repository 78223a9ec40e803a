/**
 * One story of calls and answers, for the model's members and for both real engines. A fact that the model relies on
 * gets a row here. The rows build on each other.
 */
import { isDeepStrictEqual } from 'node:util';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { EngineType } from '../../../src/api/engine.ts';
import type { EngineError } from '../../../src/base/engine-error.ts';
import { EmbeddedEngine } from '../../../src/engines/embedded/embedded-engine.ts';
import type { Endpoint, Engine } from '../../../src/engines/engine.ts';
import type { EtcdClient } from '../../../src/etcd/client.ts';
import { authMethods } from '../../../src/etcd/methods.ts';
import { Pods } from '../../engines/etcd/pods.ts';
import { patientClient } from '../../etcd/client.ts';
import { bytes, TestCluster } from '../../member/members.ts';
import { electionFlags, quickElections } from '../../setup/elections.ts';
import { until } from '../../setup/until.ts';
import { Ground } from './ground.ts';
import { Machine } from './kubernetes/machine.ts';
import { MemberLink, openModelEngine } from './members/engine.ts';
import { MemberData } from './members/member-data.ts';
import { Members, RETENTION_FLAG } from './members/members.ts';
import { Life, SECOND } from './time.ts';

const QUOTA_BYTES = 1 << 20;

/** Three members. Clients talk with the first one. */
interface Cluster {
  readonly engine: Engine;
  readonly all: readonly [Endpoint, Endpoint, Endpoint];
  /** Whether the write is acknowledged. */
  write(size: number): Promise<boolean>;
  addRole(): Promise<boolean>;
  isReady(): Promise<boolean>;
  kill(at: number): Promise<unknown>;
  start(at: number): Promise<unknown>;
}

interface Fact {
  readonly title: string;
  /** Real members may refuse this for a while. It is repeated until they do not. */
  readonly act?: (cluster: Cluster) => Promise<unknown>;
  /** Real members are asked until they give the answer. So this must not change what it finds. */
  readonly ask: (cluster: Cluster) => Promise<unknown>;
  readonly answer: unknown;
  /** Where the engine `Embedded` differs. */
  readonly embedded?: unknown;
}

const outcomeOf = (call: Promise<unknown>) =>
  call.then(
    () => 'done',
    ({ code, reason }: EngineError) => (reason === 'refused' ? reason : code),
  );
const idAt = async ({ engine, all }: Cluster, at: number) => (await engine.status(all[at]!)).memberId;
const alarmsOf = async ({ engine, all }: Cluster) => (await engine.status(all[0])).alarms.map(({ type }) => type);
const learners = async ({ engine, all }: Cluster) => (await engine.members(all)).filter(({ isLearner }) => isLearner);
const learner = (port: number) => ({ peerUrls: [`http://127.0.0.1:${port}`], learner: true });
const compactRevisionOf = async ({ engine, all }: Cluster) =>
  engine.readCompactRevision?.(all[0], new AbortController().signal, 5 * SECOND);
const briefly = { timeoutMs: 2 * SECOND };

const facts: readonly Fact[] = [
  {
    title: 'new members are ready at revision 1, and each lists three that have started',
    ask: async (cluster) => {
      const { revision, members, alarms, errors, quotaBytes } = await cluster.engine.status(cluster.all[2]);
      const started = members.filter(({ clientUrls }) => clientUrls.length > 0).length;
      return [await cluster.isReady(), revision, started, alarms, errors, quotaBytes];
    },
    answer: [true, 1, 3, [], [], QUOTA_BYTES],
  },
  {
    title: 'each write raises the revision of every member by one, and the proof of a write does not',
    act: async ({ write, engine, all }) => [
      await engine.proveWrite(all),
      await write(1),
      await write(1),
      await write(1),
    ],
    ask: ({ engine, all }) => Promise.all(all.map(async (one) => (await engine.fingerprint(one)).revision)),
    answer: [4, 4, 4],
  },
  {
    title: 'after a compaction, hashes exist from its revision to the present one',
    act: ({ engine, all }) => engine.compact(all, 3, { physical: true }),
    ask: async ({ engine, all }) => [
      ...(await Promise.all([2, 3, 4, 5].map((revision) => outcomeOf(engine.recordsHash(all[1], revision))))),
      await outcomeOf(engine.fingerprint(all[1], 2)),
      await outcomeOf(engine.compact(all, 3)),
    ],
    answer: ['ENGINE_REVISION_UNAVAILABLE', 'done', 'done', ...Array(3).fill('ENGINE_REVISION_UNAVAILABLE')],
  },
  {
    title: 'only etcd tells up to which revision it is compacted',
    ask: compactRevisionOf,
    answer: 3,
    embedded: undefined,
  },
  {
    title: 'only the leader hands over',
    act: async (cluster) => {
      const { engine, all } = cluster;
      const statuses = await Promise.all(all.map((one) => engine.status(one)));
      const at = statuses.findIndex(({ memberId, leaderId }) => memberId === leaderId);
      if (at !== 0) await engine.moveLeader(all[at]!, await idAt(cluster, 0));
    },
    ask: async (cluster) => outcomeOf(cluster.engine.moveLeader(cluster.all[1], await idAt(cluster, 2))),
    answer: 'ENGINE_NOT_LEADER',
  },
  {
    title: 'a learner that has not started has no name and gets no vote, and its address is taken',
    act: ({ engine, all }) => engine.addMember(all, learner(9)),
    ask: async (cluster) => {
      const { engine, all } = cluster;
      const [added] = await learners(cluster);
      return [
        added?.name,
        await outcomeOf(engine.promoteMember(all, added!.id)),
        await outcomeOf(engine.addMember(all, learner(9))),
        await outcomeOf(engine.promoteMember(all, await idAt(cluster, 1))),
        await outcomeOf(engine.removeMember(all, '1234')),
      ];
    },
    answer: ['', 'ENGINE_LEARNER_BEHIND', 'ENGINE_MEMBER_EXISTS', 'ENGINE_NOT_LEARNER', 'ENGINE_MEMBER_NOT_FOUND'],
  },
  {
    title: 'there are two learners at most',
    act: ({ engine, all }) => engine.addMember(all, learner(10)),
    ask: ({ engine, all }) => outcomeOf(engine.addMember(all, learner(11))),
    answer: 'ENGINE_BUSY',
  },
  {
    title: 'a shut cluster is not ready and changes no keys, but is read, and takes changes of members',
    act: async (cluster) => {
      await cluster.engine.shut(cluster.all);
      for (const { id } of await learners(cluster)) await cluster.engine.removeMember(cluster.all, id);
    },
    ask: async (cluster) => {
      const { engine, all } = cluster;
      const calls = [
        engine.proveWrite(all),
        engine.compact(all, 4),
        engine.users!.greet(all),
        engine.users!.areOn(all),
      ];
      const outcomes = await Promise.all([...calls, engine.defragment(all[2])].map(outcomeOf));
      return [await alarmsOf(cluster), await cluster.isReady(), await cluster.write(1), ...outcomes];
    },
    answer: [['Shut'], false, false, 'ENGINE_REFUSED', 'ENGINE_REFUSED', 'done', 'done', 'done'],
  },
  {
    title: 'only etcd lets a client add a role meanwhile',
    ask: ({ addRole }) => addRole(),
    answer: true,
    embedded: false,
  },
  {
    title: 'the operator declares and removes users meanwhile, and may repeat both',
    act: async ({ engine: { users }, all }) => {
      const access = [{ prefix: '/shop/', permission: 'Read' }] as const;
      for (const name of ['ann', 'bob', 'bob']) await users!.declare(all, { name, password: undefined, access });
      for (const name of ['ann', 'ann']) await users!.remove(all, name);
    },
    ask: ({ engine, all }) => engine.users!.names(all),
    answer: ['bob'],
  },
  {
    title: 'a write above the quota is refused, and then every write is',
    act: async ({ engine, all, write }) => [await engine.open(all), await write(QUOTA_BYTES)],
    ask: async (cluster) => [
      await alarmsOf(cluster),
      await cluster.write(1),
      await outcomeOf(cluster.engine.proveWrite(cluster.all)),
      await cluster.isReady(),
    ],
    answer: [['NoSpace'], false, 'ENGINE_REFUSED', true],
  },
  {
    title: 'writes go on once that alarm is disarmed',
    act: async ({ engine, all }) => {
      for (const alarm of (await engine.status(all[0])).alarms) await engine.disarm(all, alarm);
    },
    ask: async (cluster) => [await alarmsOf(cluster), await cluster.write(1)],
    answer: [[], true],
  },
  {
    title: 'while a voter is down, writes go on, and no learner is added',
    act: ({ kill }) => kill(2),
    ask: async (cluster) => {
      const { engine, all } = cluster;
      const two = all.slice(0, 2);
      const added = await outcomeOf(engine.addMember(two, learner(9)));
      for (const { id } of await learners(cluster)) await engine.removeMember(two, id);
      return [await outcomeOf(engine.status(all[2])), await cluster.write(1), added];
    },
    answer: ['refused', true, 'ENGINE_UNSAFE'],
  },
  {
    title: 'a member without a majority answers for itself alone',
    act: ({ kill }) => kill(1),
    ask: async ({ engine, all }) => {
      const { leaderId, members } = await engine.status(all[0]);
      return [leaderId, members.length, await outcomeOf(engine.members([all[0]], briefly))];
    },
    answer: [undefined, 3, 'ENGINE_UNAVAILABLE'],
  },
  {
    title: 'after a start without a majority, etcd does not answer at all',
    act: ({ kill, start }) => kill(0).then(() => start(0)),
    ask: ({ engine, all }) => outcomeOf(engine.status(all[0], briefly)),
    answer: 'ENGINE_UNAVAILABLE',
    embedded: 'done',
  },
  {
    title: 'the cluster serves again once a majority runs',
    act: ({ start }) => start(1),
    ask: async ({ isReady, write }) => [await isReady(), await write(1)],
    answer: [true, true],
  },
];

/** With `auto-compaction-retention`. */
const factsOfFlag: readonly Fact[] = [
  { title: 'new members are ready', ask: ({ isReady }) => isReady(), answer: true },
  {
    title: 'a full etcd compacts by itself up to its last revision, and stays full',
    act: async ({ write }) => [await write(1), await write(1), await write(QUOTA_BYTES)],
    ask: async (cluster) => [await compactRevisionOf(cluster), await alarmsOf(cluster), await cluster.write(1)],
    answer: [3, ['NoSpace'], false],
  },
];

const answerOf = (fact: Fact, type: EngineType) =>
  type === 'Embedded' && 'embedded' in fact ? fact.embedded : fact.answer;

type Flags = Readonly<Record<string, string>>;

function modelled(type: EngineType, ground: Ground, flags: Flags): Cluster {
  const members = new Members(ground);
  const [life, machine] = [new Life(ground.time), new Machine('one', 0)];
  const names = ['m-0', 'm-1', 'm-2'] as const;
  const initialCluster = names.map((name) => `${name}=http://${name}.peers:2380`).join(',');
  const data = names.map((name) => MemberData.begin(type, { name, token: '', initialCluster }));
  const args = Object.entries({ 'quota-backend-bytes': QUOTA_BYTES, ...flags }).map(
    ([name, value]) => `--${name}=${value}`,
  );
  const start = async (at: number) => void members.serve({ pod: names[at]!, ip: names[at]!, machine, args }, data[at]!);
  for (const at of names.keys()) void start(at);
  let writes = 0;
  return {
    engine: openModelEngine(type, ground, members, new MemberLink(() => machine), life),
    all: [{ url: 'http://m-0:2379' }, { url: 'http://m-1:2379' }, { url: 'http://m-2:2379' }],
    write: async (size) => members.write(members.at('m-0')!, { id: ++writes, bytes: size, replaces: false, at: 0 }),
    addRole: async () => members.addRole(members.at('m-0')!),
    isReady: async () => members.isReady('m-0'),
    kill: async (at) => members.stop(names[at]!),
    start,
  };
}

type Real = Omit<Cluster, 'write' | 'addRole'> & { close(): Promise<void> };

async function etcds(flags: Flags): Promise<Real> {
  const pods = await Pods.of({ engine: { etcd: quickElections, quotaBytes: QUOTA_BYTES, flags } });
  await pods.form(3);
  return {
    engine: pods.engine,
    all: [pods.endpoint('e-0'), pods.endpoint('e-1'), pods.endpoint('e-2')],
    isReady: async () => (await pods.probe('e-0', '/readyz')) === 200,
    kill: (at) => pods.kill(`e-${at}`),
    start: (at) => pods.start(`e-${at}`),
    close: () => pods.close(),
  };
}

async function ours(): Promise<Real> {
  const flags = [...electionFlags(quickElections), `--quota-backend-bytes=${QUOTA_BYTES}`, '--max-learners=2'];
  const cluster = await (await TestCluster.create(3, flags)).start();
  const { members } = cluster;
  const engine = new EmbeddedEngine();
  return {
    engine,
    all: [{ url: members[0]!.clientUrl }, { url: members[1]!.clientUrl }, { url: members[2]!.clientUrl }],
    isReady: async () => (await members[0]!.http('/readyz')).status === 200,
    kill: (at) => members[at]!.stop('SIGKILL'),
    start: async (at) => members[at]!.start(),
    close: () => {
      engine.close();
      return cluster.end();
    },
  };
}

describe.each([
  ['Etcd', {}, etcds, facts],
  ['Etcd', { [RETENTION_FLAG]: '1s' }, etcds, factsOfFlag],
  ['Embedded', {}, ours, facts],
] as const)('members of the engine %s with the flags %j', (type, flags, begin, rows) => {
  describe('in the model', () => {
    const ground = new Ground(1);
    const cluster = modelled(type, ground, flags);

    test.each(rows)('$title', async (fact) => {
      await ground.time.runUntil(fact.act?.(cluster) ?? Promise.resolve());
      await ground.time.run(3 * SECOND);
      expect(await ground.time.runUntil(fact.ask(cluster))).toEqual(answerOf(fact, type));
    });
  });

  describe('as processes', () => {
    let real: Real;
    let client: EtcdClient;
    let cluster: Cluster;
    beforeAll(async () => {
      real = await begin(flags);
      client = patientClient({ endpoints: [real.all[0].url] });
      let count = 0;
      const isDone = async (call: Promise<unknown>) => (await outcomeOf(call)) === 'done';
      cluster = {
        ...real,
        write: (size) => isDone(client.put({ key: bytes(`${++count}`), value: new Uint8Array(size) })),
        addRole: () => isDone(client.call(authMethods.roleAdd, { name: `role${++count}` })),
      };
    });
    afterAll(async () => {
      client?.close();
      await real?.close();
    });

    test.each(rows)('$title', async (fact) => {
      await until('what the row does', async () => [await fact.act?.(cluster)]);
      let last: unknown;
      const isAnswered = async () => {
        last = await fact.ask(cluster);
        return isDeepStrictEqual(last, answerOf(fact, type));
      };
      await until('the answer', isAnswered, { seen: () => JSON.stringify(last) });
      expect(last).toEqual(answerOf(fact, type));
    });
  });
});
