/** The driver with a real core and a real state. The disk never waits, and the test plays the other member. */
import { afterEach, describe, expect, jest, test } from '@jest/globals';
import { createLog } from '../../../src/base/log.ts';
import { etcdError } from '../../../src/etcd/errors.ts';
import { PutRequest } from '../../../src/etcd/gen/rpc.ts';
import { withDefaults } from '../../../src/etcd/requests.ts';
import type { WireMessage } from '../../../src/member/peers/message-codec.ts';
import type { PeerTransport } from '../../../src/member/peers/peer-transport.ts';
import { configurationOf, initialState } from '../../../src/member/raft/configuration.ts';
import { asIndex, asMemberId, asTerm, type MemberId, type Message } from '../../../src/member/raft/types.ts';
import { Driver } from '../../../src/member/run/raft-driver.ts';
import { KeyValues } from '../../../src/member/state/kv.ts';
import type { FolderSnapshotStore } from '../../../src/member/storage/snapshots.ts';
import type { Wal } from '../../../src/member/storage/wal.ts';

const [self, peer] = ['a', 'b'].map(asMemberId) as [MemberId, MemberId];
const tickMs = 1000;

const drivers: Driver[] = [];
afterEach(async () => {
  jest.restoreAllMocks();
  await Promise.all(drivers.splice(0).map((driver) => driver.stop()));
});

/** The answer of a healthy follower. */
function answerTo(message: Message): WireMessage | undefined {
  const envelope = { from: peer, to: self, term: message.term };
  switch (message.type) {
    case 'vote':
      return { ...envelope, type: 'voteResponse', preVote: message.preVote, granted: true };
    case 'append': {
      const index = asIndex(message.prevIndex + message.entries.length);
      return { ...envelope, type: 'appendResponse', accepted: true, index, hintIndex: asIndex(0), hintTerm: asTerm(0) };
    }
    case 'heartbeat':
      return { ...envelope, type: 'heartbeatResponse', round: message.round };
    default:
      return undefined;
  }
}

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

async function turns(until: () => boolean, max = 1000): Promise<void> {
  for (let i = 0; i < max && !until(); i++) await turn();
}

function newDriver(random = () => 0) {
  const world = { peerAnswers: true, sent: [] as Message[], leader: null as string | null };
  const keyValues = new KeyValues();
  const driver = new Driver({
    raft: { id: self, electionTicks: 10, heartbeatTicks: 1, random, leaseReads: true },
    restored: initialState(configurationOf([self, peer])),
    wal: { append: () => Promise.resolve() } as unknown as Wal,
    store: { list: async () => [] } as unknown as FolderSnapshotStore,
    keyValues,
    log: createLog({ write: () => {} }),
    tickMs,
    electionMs: 10 * tickMs,
    requestTimeoutMs: 20 * tickMs,
    snapshotCount: 1000,
    snapshotPeriodMs: 0,
    onLeader: (leader) => {
      world.leader = leader;
    },
    onConfiguration: () => {},
    onFatal: (error) => {
      throw error;
    },
  });
  drivers.push(driver);
  driver.start({
    send: (message: WireMessage) => {
      world.sent.push(message);
      const answer = world.peerAnswers ? answerTo(message) : undefined;
      if (answer) setImmediate(() => driver.receive(answer));
      return true;
    },
    flush: () => {},
  } as unknown as PeerTransport);
  return { driver, keyValues, world };
}

async function leading() {
  const { driver, world } = newDriver();
  driver.campaign();
  await turns(() => world.leader === self);
  expect(world.leader).toBe(self);
  return { driver, world };
}

test('GR-05 a new member does nothing before its first election timeout', async () => {
  const { driver, world } = newDriver();
  await turns(() => false, 50);
  expect([world.sent, world.leader, driver.status().role, driver.term]).toEqual([[], null, 'follower', 0]);
});

test('a write that is never applied ends when the driver gives it up, with the driver’s reason', async () => {
  const { driver, keyValues } = newDriver();
  const proposer = { propose: driver.proposals.propose.bind(driver.proposals) };
  const put = () => keyValues.propose(proposer, 'put', withDefaults(PutRequest), new Uint8Array(0));
  const late = put();
  const now = performance.now();
  jest.spyOn(performance, 'now').mockReturnValue(now + 20 * tickMs);
  driver.proposals.expire();
  await expect(late).rejects.toMatchObject({ code: 'ETCD_NO_LEADER' });
  const cut = put();
  driver.proposals.failAll(etcdError('ETCD_STOPPED'));
  await expect(cut).rejects.toMatchObject({ code: 'ETCD_STOPPED' });
  expect(keyValues.waiting).toBe(0);
});

describe('a leader with leases', () => {
  test('RS-10 RS-25 reads without a round while a quorum’s answer is fresh, and not once it has lost time', async () => {
    const { driver, world } = await leading();
    await driver.reads.linearize();
    world.peerAnswers = false;
    await driver.reads.linearize();

    // The process stood still for a while: no timer ran, but the other members continued.
    const now = performance.now();
    jest.spyOn(performance, 'now').mockReturnValue(now + 2 * tickMs);
    let answered = false;
    const read = driver.reads.linearize().then(() => {
      answered = true;
    });
    const before = world.sent.length;
    await turns(() => answered, 50);
    expect(answered).toBe(false);
    const asked = world.sent.slice(before).filter(({ type }) => type === 'heartbeat');
    expect(asked).not.toHaveLength(0);
    driver.receive(answerTo(asked.at(-1)!)!);
    await read;
  });
});

describe('leadership', () => {
  test('RS-18 moves to a member that has the whole log; until then no proposal is taken and none is lost', async () => {
    const { driver, world } = await leading();
    world.peerAnswers = false;
    const outcome = driver.transfers.handOver(peer);
    const lost: unknown[] = [];
    await turns(() => world.sent.some(({ type }) => type === 'timeoutNow'));
    driver.proposals.propose(
      new Uint8Array(9),
      (error) => lost.push(error),
      () => true,
    );
    await turns(() => false, 20);
    const appended = world.sent.flatMap((message) => (message.type === 'append' ? message.entries : []));
    expect(appended).toHaveLength(1);
    expect([driver.proposals.count, lost]).toEqual([1, []]);

    // The other member leads now, so the proposal goes there.
    const term = asTerm(driver.term + 1);
    driver.receive({ type: 'heartbeat', from: peer, to: self, term, commit: asIndex(0), round: 0 });
    expect(await outcome).toBeNull();
    await turns(() => world.sent.some(({ type }) => type === 'propose'));
    expect(world.sent.at(-1)).toMatchObject({ type: 'propose', to: peer, term });
    expect(lost).toEqual([]);
  });

  test('cannot be handed over by a follower, and a stopping member ends every waiting call', async () => {
    const { driver } = newDriver();
    expect(await driver.transfers.handOver(peer)).toBe('notLeader');
    const { driver: leader, world } = await leading();
    world.peerAnswers = false;
    const waiting = leader.transfers.handOver(peer);
    await leader.stop();
    expect(await waiting).toBe('deposed');
    expect(leader.transfers.counters).toEqual({ done: 0, failed: 1 });
  });
});

describe('answers to an earlier process of this member, which arrive when the leader has them', () => {
  /** A follower of the other member that has sent it a question. */
  async function asking(random: () => number, ask: (driver: Driver) => void) {
    const { driver, world } = newDriver(random);
    const term = asTerm(1);
    driver.receive({ type: 'heartbeat', from: peer, to: self, term, commit: asIndex(0), round: 0 });
    await turns(() => world.leader === peer);
    ask(driver);
    await turns(() => world.sent.some(({ type }) => type === 'readIndex' || type === 'propose'));
    return { driver, world, asked: world.sent.at(-1)!, answer: { from: peer, to: self, term } as const };
  }

  test('RS-09 confirm no read of this process: the data may have changed since', async () => {
    const read = (driver: Driver): void => void driver.reads.linearize().catch(() => {});
    const before = await asking(() => 0.2, read);
    let isAnswered = false;
    const { driver, answer } = await asking(
      () => 0.7,
      (asked) => {
        void asked.reads.linearize().then(() => {
          isAnswered = true;
        });
      },
    );
    const { ids } = before.asked as Extract<Message, { type: 'readIndex' }>;
    driver.receive({ ...answer, type: 'readIndexResponse', ids, index: asIndex(0) });
    await turns(() => isAnswered, 50);
    expect(isAnswered).toBe(false);
  });

  test('RS-11 make it propose nothing again, since that would be applied twice', async () => {
    const propose = (driver: Driver): void =>
      driver.proposals.propose(
        new Uint8Array(9),
        () => {},
        () => true,
      );
    const before = await asking(() => 0.2, propose);
    const { driver, world, answer } = await asking(() => 0.7, propose);
    const ids = (before.asked as Extract<Message, { type: 'propose' }>).proposals.map(({ id }) => id);
    driver.receive({ ...answer, type: 'proposeResponse', ids, firstIndex: null, reason: 'notLeader' });
    await turns(() => false, 50);
    expect(world.sent.filter(({ type }) => type === 'propose')).toHaveLength(1);
  });
});
