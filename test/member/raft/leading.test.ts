import { describe, expect, test } from '@jest/globals';
import { configurationOf, initialState } from '../../../src/member/raft/configuration.ts';
import { Raft } from '../../../src/member/raft/raft.ts';
import { asIndex, asTerm, type MemberId, type RaftCommand, type SnapshotMeta } from '../../../src/member/raft/types.ts';
import {
  a,
  accepted,
  append,
  b,
  c,
  entry,
  leader,
  member,
  persist,
  type Received,
  receive,
  tick,
  ticksUntilCampaign,
} from './single.ts';

const granted = { type: 'voteResponse', from: b, to: a, term: asTerm(1), preVote: false, granted: true } as const;

/** The members that get a heartbeat at a tick. */
function heartbeats(raft: ReturnType<typeof member>): readonly string[] {
  tick(raft, 1);
  return raft
    .take()
    .flatMap((one) => (one.type === 'send' && one.message.type === 'heartbeat' ? [one.message.to] : []));
}

describe('a leader', () => {
  test('GR-13 begins its term with a no-op to all members, from its own last entry on, and sends heartbeats', () => {
    const raft = member({ preVote: false });
    persist(raft, receive(raft, append(1, 0, 0, [entry(1, 1)])));
    tick(raft, 10);
    persist(raft, raft.take());
    const elected = receive(raft, { ...granted, term: asTerm(2) });
    const opened = [b, c].map((to) => ({
      type: 'send',
      message: expect.objectContaining({
        type: 'append',
        to,
        prevIndex: 1,
        prevTerm: 1,
        entries: [{ index: 2, term: 2, kind: 'noop', data: new Uint8Array() }],
      }),
    }));
    expect(elected).toEqual(expect.arrayContaining(opened));
    expect(heartbeats(raft)).toEqual([b, c]);
  });

  test('GR-13 ends its heartbeats when it no longer leads', () => {
    const raft = leader();
    expect(heartbeats(raft)).toEqual([b, c]);
    receive(raft, append(2, 1, 1, [], 0));
    expect(raft.role).toBe('follower');
    expect(heartbeats(raft)).toEqual([]);
    expect(raft.status().progress).toEqual([]);
  });

  test('GR-13 knows nothing of the others at first', () => {
    expect(leader().status()).toMatchObject({
      lastIndex: 1,
      commit: 0,
      progress: [
        { member: b, next: 1 },
        { member: c, next: 1 },
      ],
    });
  });

  /** A leader whose follower `b` has all entries up to `last`, and has applied them. */
  function wellFollowed(last: number, others: (index: number, raft: Raft) => readonly Received[]): Raft {
    const raft = leader({ maxKeptEntries: 4, trailingLogs: 1 });
    for (let index = 1; index <= last; index++) {
      if (index > 1) raft.step({ type: 'propose', id: index, data: new Uint8Array(1) });
      persist(raft, raft.take());
      receive(raft, accepted(index), ...others(index, raft));
      raft.step({ type: 'applied', index: asIndex(index) });
    }
    return raft;
  }

  test('RA-12 GR-30 sends a snapshot of the applied state to a member that is further behind than the entries in memory', () => {
    const raft = wellFollowed(10, () => []);
    expect(raft.status()).toMatchObject({ snapshotIndex: 0, firstIndex: 7 });
    const lost = { ...accepted(0, c), accepted: false } as Received;
    const sent = receive(raft, lost).find(({ type }) => type === 'sendSnapshot');
    expect(sent).toMatchObject({ message: { to: c, meta: { index: 10, term: 1, configurationIndex: 0 } } });
    // The log on disk keeps all entries that are in no snapshot.
    expect(raft.take().filter(({ type }) => type === 'compact')).toEqual([]);
    raft.step({ type: 'snapshotTaken', meta: raft.snapshotMeta(asIndex(10)) });
    expect(raft.take()).toContainEqual({ type: 'compact', through: 9 });
  });

  test('HR-29 keeps entries after a snapshot on the disk, even if they left the memory while it was written', () => {
    let meta: SnapshotMeta | undefined;
    const raft = wellFollowed(10, (index, leading) => {
      if (index === 5) meta = leading.snapshotMeta(asIndex(4));
      return [];
    });
    expect(raft.status().firstIndex).toBe(7);
    raft.step({ type: 'snapshotTaken', meta: meta! });
    expect(raft.take()).toContainEqual({ type: 'compact', through: 4 });
  });

  test('RA-12 keeps entries in memory that a follower needs, until a snapshot replaces them', () => {
    const raft = wellFollowed(10, (index) => (index <= 3 ? [accepted(index, c)] : []));
    expect(raft.status().firstIndex).toBe(4);
    raft.step({ type: 'snapshotTaken', meta: raft.snapshotMeta(asIndex(10)) });
    expect(raft.status().firstIndex).toBe(10);
  });

  test('GR-19 proposals of one batch share a write, a message per follower and an outcome', () => {
    const raft = leader();
    receive(raft, accepted(1), accepted(1, c));
    for (const id of [7, 8, 9]) raft.step({ type: 'propose', id, data: new Uint8Array(1) });
    const commands = raft.take();
    expect(commands).toContainEqual({ type: 'proposalsAccepted', ids: [7, 8, 9], term: 1, firstIndex: 2 });
    expect(commands.filter((one) => one.type === 'send')).toHaveLength(2);
    expect(commands.filter((one) => one.type === 'persist')).toHaveLength(1);
  });

  test('D10 RS-04 commits with a quorum without its own disk, and never with its own disk alone', () => {
    const raft = leader();
    receive(raft, accepted(1));
    expect(raft.commit).toBe(1);
    raft.step({ type: 'propose', id: 1, data: new Uint8Array(1) });
    const commands = raft.take();
    receive(raft, accepted(2));
    expect(raft.commit).toBe(1);
    persist(raft, commands);
    expect(raft.commit).toBe(2);
  });

  test('D11 RS-09 confirms a read by answers to its own round, not by older ones', () => {
    const raft = leader();
    persist(raft, receive(raft, accepted(1)));
    const answer = (round: number): Received => ({ type: 'heartbeatResponse', from: b, to: a, term: asTerm(1), round });
    raft.step({ type: 'readIndex', id: 1 });
    raft.take();
    expect(receive(raft, answer(0)).filter((one) => one.type === 'readReady')).toEqual([]);
    raft.step({ type: 'readIndex', id: 2 });
    expect(receive(raft, answer(1))).toContainEqual({ type: 'readReady', ids: [1], index: 1 });
    expect(receive(raft, answer(1)).filter((one) => one.type === 'readReady')).toEqual([]);
    expect(receive(raft, answer(2))).toContainEqual({ type: 'readReady', ids: [2], index: 1 });
  });

  const header = { from: b, to: a, term: asTerm(5) };
  test.each<[Received, string | null]>([
    [append(5, 0, 0), b],
    [{ ...header, type: 'heartbeat', commit: asIndex(0), round: 0 }, b],
    [{ ...header, type: 'commit', commit: asIndex(0) }, b],
    [{ ...accepted(1), term: asTerm(5) }, null],
    [{ ...header, type: 'heartbeatResponse', round: 0 }, null],
    [{ ...header, type: 'voteResponse', preVote: false, granted: false }, null],
    [{ ...header, type: 'voteResponse', preVote: true, granted: false }, null],
    [{ ...header, type: 'readIndexResponse', ids: [], index: null }, null],
  ])(
    'GR-14 ends its leadership and clears the vote when it gets a higher term from any message: %j',
    (message, known) => {
      const raft = leader();
      const commands = receive(raft, message);
      expect([raft.role, raft.term, raft.leader]).toEqual(['follower', 5, known]);
      expect(commands).toContainEqual(
        expect.objectContaining({
          type: 'persist',
          sync: true,
          hardState: expect.objectContaining({ term: 5, vote: null }),
        }),
      );
    },
  );

  test('RS-07 thesis §6.2 steps down without answers of a quorum in an election timeout', () => {
    const [alone, answered, unchecked] = [leader(), leader(), leader({ checkQuorum: false })];
    tick(alone, 10);
    for (let timeout = 0; timeout < 3; timeout++) {
      receive(answered, accepted(1));
      for (const raft of [answered, unchecked]) tick(raft, 10);
    }
    expect([alone.role, answered.role, unchecked.role]).toEqual(['follower', 'leader', 'leader']);
  });

  test.each([
    [3, 'append'],
    [2, 'snapshot'],
  ])(
    'RA-12 GR-30 with 4 and 5 entries kept behind a snapshot, sends the rest to a follower that ends at %i by %s',
    (last, means) => {
      const raft = leader({ trailingLogs: 2 });
      receive(raft, accepted(1));
      for (const id of [1, 2, 3, 4]) raft.step({ type: 'propose', id, data: new Uint8Array(1) });
      persist(raft, raft.take());
      receive(raft, accepted(5), accepted(last, c));
      raft.step({ type: 'applied', index: asIndex(5) });
      raft.step({ type: 'snapshotTaken', meta: raft.snapshotMeta(asIndex(5)) });
      expect(raft.take()).toContainEqual({ type: 'compact', through: 3 });
      raft.step({ type: 'unreachable', member: c });
      const commands = raft.take();
      expect(commands).toEqual([
        means === 'append'
          ? {
              type: 'send',
              message: expect.objectContaining({ to: c, prevIndex: 3, entries: [{}, {}].map(expect.anything) }),
            }
          : { type: 'sendSnapshot', message: expect.objectContaining({ to: c }) },
      ]);
    },
  );

  test('ignores an acknowledgement of entries that it never had', () => {
    const raft = leader();
    expect(receive(raft, accepted(99))).toEqual([expect.objectContaining({ type: 'ignored', from: b })]);
    expect(raft.commit).toBe(0);
  });

  test('GR-02 sends a limited number of entries in a request: 200 with such a limit in bytes', () => {
    const raft = leader({ maxMessageBytes: 200 * 33 });
    persist(raft, receive(raft, accepted(1)));
    for (let id = 1; id <= 300; id++) raft.step({ type: 'propose', id, data: new Uint8Array(1) });
    const sizes = raft
      .take()
      .flatMap((one) =>
        one.type === 'send' && one.message.type === 'append' && one.message.to === b
          ? [one.message.entries.length]
          : [],
      );
    expect(sizes).toEqual([200, 100]);
  });

  test('GR-03 can have goraft’s heartbeats and elections of 50 and 150 ms, with ticks of 50 ms', () => {
    const timing = { heartbeatTicks: 1, electionTicks: 3 };
    const raft = leader(timing);
    expect(heartbeats(raft)).toEqual([b, c]);
    expect(heartbeats(raft)).toEqual([b, c]);
    for (const [draw, ticks] of [
      [0, 3],
      [0.5, 4],
      [0.99, 5],
    ] as const) {
      expect(ticksUntilCampaign(member(timing, [draw]))).toBe(ticks);
    }
    const slow = leader({ heartbeatTicks: 2, electionTicks: 20 });
    expect(heartbeats(slow)).toEqual([]);
    expect(heartbeats(slow)).toEqual([b, c]);
    expect(ticksUntilCampaign(member({ heartbeatTicks: 2, electionTicks: 20 }))).toBe(20);
  });

  test('GR-01 has one of four roles from its first step on: follower, pre-candidate, candidate, leader', () => {
    const raft = member();
    const roles: string[] = [raft.role];
    for (const step of [
      () => raft.step({ type: 'campaign' }),
      () => persist(raft, receive(raft, { ...granted, preVote: true })),
      () => receive(raft, granted),
      () => receive(raft, append(2, 0, 0)),
    ]) {
      step();
      roles.push(raft.role);
    }
    expect(roles).toEqual(['follower', 'preCandidate', 'candidate', 'leader', 'follower']);
  });

  test('RS-13 refuses a change that was planned for another configuration, whatever it would do', () => {
    const raft = new Raft({ id: a, random: () => 0 }, initialState(configurationOf([a])));
    /** Persists until there is nothing more to write. Returns the commands about proposals. */
    const settle = (): RaftCommand[] => {
      const said: RaftCommand[] = [];
      for (let commands = raft.take(); commands.length > 0;) {
        said.push(...commands.filter(({ type }) => type.startsWith('proposals')));
        ({ commands } = persist(raft, commands));
      }
      return said;
    };
    settle();
    const add = (id: number, who: MemberId, basedOn?: number): void => {
      const change = { type: 'single', member: who, suffrage: 'learner' } as const;
      const based = basedOn === undefined ? {} : { basedOn: asIndex(basedOn) };
      raft.step({ type: 'change', id, change, context: '', ...based });
    };
    add(1, b, 0);
    expect(settle()).toMatchObject([{ type: 'proposalsAccepted', ids: [1], firstIndex: 2 }]);
    add(2, c, 0);
    expect(settle()).toMatchObject([{ type: 'proposalsDropped', ids: [2], reason: 'changeInvalid' }]);
    add(3, c, 2);
    expect(settle()).toMatchObject([{ type: 'proposalsAccepted', ids: [3], firstIndex: 3 }]);
    expect(raft.status().configuration.learners).toEqual([b, c]);
  });
});

describe('heartbeats that overtake entries', () => {
  const answer = { type: 'heartbeatResponse', from: b, to: a, term: asTerm(1), round: 0 } as const;
  const sent = (commands: RaftCommand[]) =>
    commands.flatMap((one) => (one.type === 'send' && one.message.to === b ? [one.message] : []));

  test.each(['probe', 'replicate'])('cause no copies, commit nothing early, and hand nothing over: %s', (state) => {
    const raft = leader();
    receive(raft, accepted(1), accepted(1, c));
    if (state === 'probe') raft.step({ type: 'unreachable', member: b });
    raft.step({ type: 'propose', id: 1, data: new Uint8Array(10) });
    const commands = raft.take();
    expect(sent(commands)).toMatchObject([{ entries: [{ index: 2 }] }]);
    persist(raft, commands);
    receive(raft, accepted(2, c));
    expect(raft.commit).toBe(2);
    raft.step({ type: 'transferLeadership', to: b });
    for (let n = 0; n < 3; n++) {
      tick(raft, 1);
      expect(sent(receive(raft, answer))).toMatchObject([
        { type: 'heartbeat', commit: 1 },
        { type: 'append', entries: [] },
      ]);
    }
    expect(sent(receive(raft, accepted(2)))[0]).toMatchObject({ type: 'timeoutNow' });
  });

  test('the entries of a lost probe are sent again when the empty one is answered', () => {
    const raft = leader();
    expect(sent(receive(raft, answer))).toMatchObject([{ prevIndex: 0, entries: [] }]);
    expect(sent(receive(raft, accepted(0)))).toMatchObject([{ entries: [{ index: 1 }] }]);
  });
});
