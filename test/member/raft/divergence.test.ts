/** Volumes that return from different times: `a` has committed entries that the others have never had. */
import { expect, test } from '@jest/globals';
import { Raft } from '../../../src/member/raft/raft.ts';
import {
  asIndex,
  asTerm,
  type RaftCommand,
  type RaftEvent,
  type SnapshotMessage,
} from '../../../src/member/raft/types.ts';
import {
  a,
  accepted,
  append,
  b,
  c,
  cluster,
  entry,
  leader,
  persist,
  type Received,
  receive,
  tick,
  vote,
} from './single.ts';

const metaAt = (index: number, term: number) => ({
  index: asIndex(index),
  term: asTerm(term),
  configuration: cluster,
  configurationIndex: asIndex(0),
});

/** Its snapshot ends at 10 with term 2. Its log goes on to 14 with term 3, and is committed through 13. */
function laterCopy(): Raft {
  const hardState = { term: asTerm(3), vote: null, commit: asIndex(13) };
  const entries = [11, 12, 13, 14].map((index) => entry(index, 3));
  const raft = new Raft({ id: a, random: () => 0 }, { hardState, snapshot: metaAt(10, 2), entries });
  raft.take();
  return raft;
}

const received = (message: Received): RaftEvent => ({ type: 'receive', message });
const snapshot = (term: number, index: number, ofTerm: number): SnapshotMessage => ({
  type: 'snapshot',
  from: b,
  to: a,
  term: asTerm(term),
  meta: metaAt(index, ofTerm),
});
const offered = (term: number, index: number, ofTerm: number): RaftEvent => ({
  type: 'snapshotOffered',
  message: snapshot(term, index, ofTerm),
});
const stored = (term: number, index: number, ofTerm: number): RaftEvent => ({
  type: 'snapshotReceived',
  message: snapshot(term, index, ofTerm),
});
const heartbeat: Received = { type: 'heartbeat', from: b, to: a, term: asTerm(4), commit: asIndex(0), round: 0 };

test.each<[string, RaftEvent, number | undefined]>([
  ['an entry below the commit index has another term', received(append(4, 11, 3, [entry(12, 4)])), 12],
  ['a later entry of the message has', received(append(4, 10, 2, [entry(11, 3), entry(12, 3), entry(13, 4)])), 13],
  ['the previous entry has', received(append(4, 12, 4)), 12],
  ['the previous entry is at the commit index, and has', received(append(4, 13, 4, [entry(14, 4)])), 13],
  ['the previous entry has a lower term', received(append(4, 11, 2)), 11],
  ['a compacted entry has a term above that of the base', received(append(4, 5, 2, [entry(6, 4)])), 6],
  ['a snapshot below the commit index has another term', offered(4, 12, 4), 12],
  ['a snapshot before the base has a term above it', offered(4, 7, 4), 7],
  ['the same entries come again', received(append(4, 10, 2, [entry(11, 3), entry(12, 3)])), undefined],
  ["the leader's log is only short", received(append(4, 11, 3, [], 11)), undefined],
  [
    'a compacted entry has a lower term than the base',
    received(append(4, 4, 1, [entry(5, 1), entry(6, 2)])),
    undefined,
  ],
  ['an entry that is not committed has another term', received(append(4, 13, 3, [entry(14, 4)])), undefined],
  ['a snapshot beyond the commit index has another term', offered(4, 14, 4), undefined],
  ['the message is of an earlier term', received(append(2, 11, 2, [entry(12, 2)])), undefined],
  ['the snapshot is of an earlier term', offered(2, 12, 2), undefined],
])('the contradiction that a follower finds if %s', (_, event, index) => {
  const raft = laterCopy();
  raft.step(event);
  const found = raft.take().filter(({ type }) => type === 'diverged');
  expect(found).toEqual(index === undefined ? [] : [{ type: 'diverged', leader: b, index }]);
});

/** What the events of one batch make it acknowledge. */
function acknowledged(raft: Raft, ...events: RaftEvent[]): number[] {
  for (const event of events) raft.step(event);
  return raft
    .take()
    .flatMap((one) => (one.type === 'persist' ? one.messages : one.type === 'send' ? [one.message] : []))
    .flatMap((message) => (message.type === 'appendResponse' && message.accepted ? [message.index] : []));
}

const nextLeader = received({ ...heartbeat, from: c, term: asTerm(5) });

test.each<[string, RaftEvent[], number[]]>([
  ['an empty probe below the commit index', [received(append(4, 11, 3))], [11]],
  ['an empty probe in the compacted part', [received(append(4, 5, 2))], [5]],
  ['entries that end below the commit index', [received(append(4, 10, 2, [entry(11, 3), entry(12, 3)]))], [12]],
  [
    'entries that end after the commit index',
    [received(append(4, 12, 3, [entry(13, 3), entry(14, 4), entry(15, 4)]))],
    [15],
  ],
  ['an append and an older one', [received(append(4, 13, 3, [entry(14, 4)])), received(append(4, 11, 3))], [14]],
  ['a heartbeat', [received(heartbeat)], []],
  ['a snapshot below the commit index', [offered(4, 11, 3)], [11]],
  ['a snapshot in the compacted part', [offered(4, 7, 2)], [7]],
  ['a snapshot that it installs', [offered(4, 20, 4), stored(4, 20, 4)], [20]],
  ["the previous leader's snapshot, which it installs", [offered(4, 20, 4), nextLeader, stored(4, 20, 4)], []],
  [
    "the previous leader's snapshot, which its log has reached meanwhile",
    [offered(4, 15, 4), received(append(4, 14, 3, [entry(15, 4)])), nextLeader, stored(4, 15, 4)],
    [],
  ],
])('a follower acknowledges only what its present leader has sent: %s', (_, events, indexes) => {
  expect(acknowledged(laterCopy(), ...events)).toEqual(indexes);
});

test("after the previous leader's snapshot, it answers the present leader's probes on both sides of it", () => {
  const raft = laterCopy();
  acknowledged(raft, offered(4, 20, 4), nextLeader, stored(4, 20, 4));
  const entries = [entry(19, 4), entry(20, 4), entry(21, 5)];
  expect(acknowledged(raft, received(append(5, 17, 4, [entry(18, 4)], 0, c)))).toEqual([18]);
  expect(acknowledged(raft, received(append(5, 18, 4, entries, 0, c)))).toEqual([21]);
  expect(raft.status()).toMatchObject({ firstIndex: 21, lastIndex: 21, commit: 20 });
});

test('after a contradiction, it acknowledges nothing, and neither votes nor stands', () => {
  const raft = laterCopy();
  const commands = receive(raft, append(4, 11, 3), append(4, 11, 3, [entry(12, 4)]), vote(9, 99, 8));
  expect(commands.map(({ type }) => type)).toEqual(['diverged']);
  tick(raft, 100);
  expect(receive(raft, heartbeat, vote(10, 99, 8))).toEqual([]);
  expect(raft.status()).toMatchObject({ role: 'follower', term: 4, lastIndex: 14, commit: 13 });
});

test("before the leader's entries have come, a read waits for one that the member has not applied", () => {
  const raft = laterCopy();
  const answer: Received = { type: 'readIndexResponse', from: b, to: a, term: asTerm(4), ids: [7], index: asIndex(12) };
  expect(receive(raft, heartbeat, answer)).toContainEqual({ type: 'readReady', ids: [7], index: 14 });
});

test('a leader commits nothing with a member that has committed beyond its log, though both know its term', () => {
  const raft = leader();
  persist(raft, raft.take());
  const hardState = { term: asTerm(1), vote: null, commit: asIndex(20) };
  const follower = new Raft({ id: b, random: () => 0.5 }, { hardState, snapshot: metaAt(20, 1), entries: [] });
  const commands = receive(follower, { ...append(1, 0, 0, [entry(1, 1)], 0, a), to: b });
  const answers = commands.flatMap((command) =>
    command.type === 'send' ? [command.message] : command.type === 'persist' ? command.messages : [],
  );
  expect(answers).toMatchObject([{ type: 'appendResponse', accepted: true, index: 1 }]);
  receive(raft, ...(answers as Received[]));
  expect(raft.status().commit).toBe(0);
});

test('a leader that gets an acknowledgement beyond its log sends its entries again, at the pace of heartbeats', () => {
  const raft = leader();
  const entriesFor = (commands: RaftCommand[]) =>
    commands.flatMap((command) =>
      command.type === 'send' && command.message.type === 'append' && command.message.to === b
        ? [command.message.entries.length]
        : [],
    );
  const alive: Received = { type: 'heartbeatResponse', from: b, to: a, term: asTerm(1), round: 0 };
  persist(raft, raft.take());
  // The first probe was lost, and later ones are empty.
  expect(entriesFor(receive(raft, alive))).toEqual([0]);
  expect(entriesFor(receive(raft, accepted(13)))).toEqual([]);
  expect(entriesFor(receive(raft, alive))).toEqual([1]);
  expect(raft.status().commit).toBe(0);
});
