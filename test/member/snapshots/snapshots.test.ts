/** Tests what a member does with snapshots, with a real core, log, folder and state. Only the network is missing. */
import { once } from 'node:events';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from '@jest/globals';
import { Crc64 } from '../../../src/base/crc/crc64.ts';
import { PutRequest, type SnapshotResponse } from '../../../src/etcd/gen/rpc.ts';
import { methods } from '../../../src/etcd/methods.ts';
import { withDefaults } from '../../../src/etcd/requests.ts';
import type { Caller, CallListener, StreamRoute } from '../../../src/etcd/routes.ts';
import { MvccStore } from '../../../src/member/mvcc/store.ts';
import { RefusedError } from '../../../src/member/peers/hello.ts';
import { Channel, controlOf } from '../../../src/member/peers/peer-channel.ts';
import { frameOf } from '../../../src/member/peers/peer-frames.ts';
import { chunkType } from '../../../src/member/peers/snapshot-header.ts';
import { configurationOf, initialState } from '../../../src/member/raft/configuration.ts';
import { Raft } from '../../../src/member/raft/raft.ts';
import {
  asIndex,
  asMemberId,
  asTerm,
  type Entry,
  type HardState,
  type Index,
  type RaftCommand,
  type RaftEvent,
  type SnapshotMessage,
} from '../../../src/member/raft/types.ts';
import { ApplyQueue } from '../../../src/member/run/apply-queue.ts';
import type { MemberDriver } from '../../../src/member/run/member-driver.ts';
import { maintenanceRoutes } from '../../../src/member/serve/maintenance-service.ts';
import type { Membership } from '../../../src/member/serve/membership.ts';
import type { Quota } from '../../../src/member/serve/quota.ts';
import { createUserAccess } from '../../../src/member/serve/user-access.ts';
import { Snapshots } from '../../../src/member/snapshots/snapshots.ts';
import { KeyValues } from '../../../src/member/state/kv.ts';
import { encodeEntry } from '../../../src/member/state/kv-entries.ts';
import { openSnapshotFolder } from '../../../src/member/storage/snapshots.ts';
import { ValueFile } from '../../../src/member/storage/value-file.ts';
import { Wal } from '../../../src/member/storage/wal.ts';
import { newFolder } from '../../setup/folder.ts';
import { until } from '../../setup/until.ts';
import { memoryLog } from '../memory-log.ts';

const [a, b, c] = ['a', 'b', 'c'].map(asMemberId) as [never, never, never];
const ends: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const end of ends.splice(0)) await end();
});
const settled = (): Promise<void> => new Promise((done) => setImmediate(done));

async function socketPair(): Promise<[Socket, Socket]> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const far = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const [near] = (await once(server, 'connection')) as [Socket];
  server.close();
  return [near, far];
}

/** A member with these voters. If it is the only one, it leads at once. After `hold`, entries wait until `apply`. */
async function newMember(voters: readonly string[] = ['a'], { sendAgainAfterMs = 1 } = {}) {
  const folder = newFolder();
  const { log, messages, lines } = memoryLog();
  const wal = await Wal.create(join(folder, 'wal'), { clusterId: 'c1', memberId: 'a' });
  const store = await openSnapshotFolder({ folder: join(folder, 'snap'), retain: 2, now: Date.now });
  const keyValues = new KeyValues();
  const configuration = configurationOf(voters.map(asMemberId));
  const raft = new Raft({ id: a, random: () => 0, trailingLogs: 3 }, initialState(configuration));
  const marks: { index: number; stored: number[] }[] = [];
  const commands: RaftCommand[] = [];
  const events: RaftEvent[] = [];
  const held: Entry[] = [];
  let holding = false;
  let applied: Index = asIndex(0);
  let hardState: HardState = { term: asTerm(0), vote: null, commit: asIndex(0) };

  const apply = (entries: readonly Entry[]): void => {
    for (const entry of entries) {
      keyValues.apply(entry.index, entry.term, entry.data, entry.kind);
      applied = entry.index;
    }
    raft.step({ type: 'applied', index: applied });
  };
  /** What Raft commands, at once. */
  const turn = async (): Promise<void> => {
    for (let batch = raft.take(); batch.length > 0; batch = raft.take()) {
      for (const command of batch) {
        commands.push(command);
        if (command.type === 'persist') {
          hardState = command.hardState ?? hardState;
          await wal.append({ hardState: command.hardState ?? undefined, entries: command.entries });
          raft.step({ type: 'persisted', id: command.id });
        } else if (command.type === 'apply') {
          if (holding) held.push(...command.entries);
          else apply(command.entries);
        } else if (command.type === 'compact') {
          await snapshots.compact(command.through).catch(() => {});
        }
      }
    }
  };
  const step = (event: RaftEvent): void => {
    events.push(event);
    raft.step(event);
  };
  const snapshots = new Snapshots({
    self: a,
    sendAgainAfterMs,
    store,
    wal: {
      append: async (batch: Parameters<Wal['append']>[0]) => {
        const stored = (await store.list()).map(({ index }) => index);
        if (batch.snapshot) marks.push({ index: batch.snapshot.index, stored });
        await wal.append(batch);
      },
      release: (through: number) => wal.release(through),
    } as Wal,
    keyValues,
    log,
    index: asIndex(0),
    threshold: 1_000_000,
    periodMs: 0,
    random: () => 0,
    raft,
    applied: () => applied,
    hardState: (commit) => ({ ...hardState, commit: asIndex(Math.max(commit, hardState.commit)) }),
    step,
  });
  ends.push(async () => {
    await snapshots.stop();
    await wal.close();
  });
  for (let i = 0; i < 30 && voters.length === 1 && raft.leader === null; i++) {
    raft.step({ type: 'tick' });
    await turn();
  }
  let id = 0;
  const put = async (key: string, bytes = 10): Promise<void> => {
    const request = withDefaults(PutRequest, { key: Buffer.from(key), value: Buffer.alloc(bytes, key) });
    raft.step({ type: 'propose', id: ++id, data: encodeEntry('put', 1, id, PutRequest.encode(request).finish()) });
    await turn();
  };
  return {
    folder,
    log,
    messages,
    lines,
    wal,
    store,
    keyValues,
    raft,
    marks,
    commands,
    events,
    held,
    snapshots,
    turn,
    put,
    apply,
    hold: () => {
      holding = true;
    },
    /** Takes a snapshot, and carries out Raft's answer to it. */
    take: async () => {
      const taken = await snapshots.snapshotter.take();
      await turn();
      return taken;
    },
  };
}

/** Installs snapshots that are stored on this member. */
const queueOf = (
  { keyValues, snapshots }: Awaited<ReturnType<typeof newMember>>,
  onInstalled: () => void,
  onFailure: (error: unknown) => void,
): ApplyQueue =>
  new ApplyQueue({
    stateMachine: keyValues,
    onEntry: () => {},
    onApplied: () => {},
    install: (meta, durable) => snapshots.install(meta, durable),
    onInstalled,
    onFailure,
  });

const messageAt = (index: number, term = 5): SnapshotMessage => ({
  type: 'snapshot',
  from: b,
  to: a,
  term: asTerm(term),
  meta: {
    index: asIndex(index),
    term: asTerm(term),
    configuration: configurationOf([a, b, c]),
    configurationIndex: asIndex(0),
  },
});

describe('a member’s own snapshot', () => {
  test('RA-01 RA-06 GR-24 holds the state as applied, its index and term, and the configuration with this member in it', async () => {
    const member = await newMember();
    for (let i = 0; i < 5; i++) await member.put(`key-${i}`);
    const meta = await member.take();
    const { applied, term } = member.raft.status();
    expect(meta).toMatchObject({ index: applied, term, configuration: { voters: ['a'] }, configurationIndex: 0 });
    expect(meta.index).toBeLessThanOrEqual(member.raft.commit);
    const again = new KeyValues();
    const stored = await member.store.open(meta.id);
    await again.restore(stored.read());
    await stored.close();
    expect([again.appliedIndex, again.appliedTerm, again.keys]).toEqual([meta.index, meta.term, 5]);
    expect(await again.hash()).toEqual(await member.keyValues.hash());
  });

  test('GR-24 of an empty state machine is an empty state', async () => {
    const member = await newMember();
    expect(member.raft.status().applied).toBe(1);
    const stored = await member.store.open((await member.take()).id);
    const again = new KeyValues();
    await again.restore(stored.read());
    await stored.close();
    expect([again.appliedIndex, again.keys, again.revision]).toEqual([1, 0, 1]);
  });

  test('HR-02 can be opened by its id alone, also by another process with the folder', async () => {
    const member = await newMember();
    await member.put('key');
    const { id } = await member.take();
    const elsewhere = await openSnapshotFolder({ folder: join(member.folder, 'snap'), retain: 2, now: Date.now });
    const opened = await elsewhere.open(id);
    expect(opened.meta.id).toBe(id);
    await opened.close();
  });

  test('RA-07 its file exists before the log names it, and the log before it is removed only after that', async () => {
    const member = await newMember();
    for (let i = 0; i < 9; i++) await member.put(`key-${i}`);
    const { index } = await member.take();
    expect(member.marks).toEqual([{ index, stored: [index] }]);
    const order = member.messages();
    expect(order.indexOf('took a snapshot')).toBeLessThan(order.indexOf('compacting the log'));
    expect(member.events.map(({ type }) => type)).toEqual(['snapshotTaken']);
  });

  test('RA-04 holds what is applied and nothing that is only committed, which is applied after it', async () => {
    const member = await newMember();
    await member.put('before');
    member.hold();
    await member.put('after-1');
    await member.put('after-2');
    const { index } = await member.take();
    expect(member.raft.commit).toBe(index + 2);
    expect(member.held.map((entry) => entry.index)).toEqual([index + 1, index + 2]);
    const stored = await member.store.open((await member.store.list())[0]!.id);
    const again = new KeyValues();
    await again.restore(stored.read());
    await stored.close();
    expect([again.appliedIndex, again.keys]).toEqual([index, 1]);
    member.apply(member.held);
    expect(member.keyValues.keys).toBe(3);
  });

  test('RA-04 HR-17 is not taken while the member stops', async () => {
    const member = await newMember();
    await member.put('key');
    const taking = member.snapshots.snapshotter.take();
    const outcome = expect(taking).rejects.toMatchObject({ code: 'SNAPSHOT_STOPPED' });
    await member.snapshots.stop();
    await outcome;
    expect(await member.store.list()).toEqual([]);
    expect(member.marks).toEqual([]);
  });

  test('RA-10 HR-31 the log is compacted once, with one line; to compact it to the same index again is no error and logs nothing', async () => {
    const member = await newMember();
    for (let i = 0; i < 9; i++) await member.put(`key-${i}`);
    const { index } = await member.take();
    const through = index - 3;
    expect(member.raft.status().firstIndex).toBe(through + 1);
    const said = (): unknown[] => member.lines.filter(({ message }) => message === 'compacting the log');
    expect(said()).toMatchObject([{ from: 1, through }]);
    expect((await member.take()).index).toBe(index);
    expect(said().length).toBe(1);
    for (let i = 0; i < 2; i++) await member.put(`more-${i}`);
    await member.take();
    expect(said()).toMatchObject([
      { from: 1, through },
      { from: through + 1, through: through + 2 },
    ]);
  });

  test('RA-10 HR-26 any other failure to compact is returned and logged, and the next compaction removes the rest as well', async () => {
    const member = await newMember();
    for (let i = 0; i < 9; i++) await member.put(`key-${i}`);
    const release = member.wal.release.bind(member.wal);
    let broken = true;
    member.wal.release = async (through) => {
      if (broken) throw new Error('EIO');
      await release(through);
    };
    await expect(member.take()).rejects.toMatchObject({
      code: 'SNAPSHOT_LOG_NOT_COMPACTED',
      message: 'log compaction failed: EIO',
    });
    expect(member.messages()).toContain('could not remove old log segments');
    expect((await member.store.list()).length).toBe(1);
    expect(member.raft.status().snapshotIndex).toBe(member.raft.status().applied);
    broken = false;
    await member.put('more');
    await expect(member.take()).resolves.toMatchObject({ index: member.raft.status().applied });
  });

  test('a member that stops waits until its log is removed as far as was begun: the next process may use its folder', async () => {
    const member = await newMember();
    for (let i = 0; i < 5; i++) await member.put(`key-${i}`);
    await member.take();
    const [begun, held, told] = [Promise.withResolvers<void>(), Promise.withResolvers<void>(), [] as string[]];
    member.wal.release = async () => {
      begun.resolve();
      await held.promise;
      told.push('removed');
    };
    void member.snapshots.compact(member.raft.lastIndex);
    await begun.promise;
    const stopped = member.snapshots.stop().then(() => told.push('stopped'));
    await settled();
    held.resolve();
    await stopped;
    expect(told).toEqual(['removed', 'stopped']);
  });

  test('D13 HR-20 can be taken right after a change of the members on an idle cluster: the change is applied like every other entry', async () => {
    const member = await newMember();
    await member.put('key');
    const change = { type: 'single', member: b, suffrage: 'learner' } as const;
    member.raft.step({ type: 'change', id: 99, change, context: '' });
    await member.turn();
    const { applied, configurationIndex } = member.raft.status();
    expect(configurationIndex).toBe(applied);
    const meta = await member.take();
    expect(meta).toMatchObject({
      index: applied,
      configurationIndex: applied,
      configuration: { voters: ['a'], learners: ['b'] },
    });
  });

  test('HR-20 while that change is committed and not applied it is refused without a file, and afterwards it works', async () => {
    const member = await newMember();
    await member.put('key');
    member.hold();
    const change = { type: 'single', member: b, suffrage: 'learner' } as const;
    member.raft.step({ type: 'change', id: 99, change, context: '' });
    await member.turn();
    await expect(member.take()).rejects.toThrow(
      /cannot take snapshot now, wait until the configuration entry at 3 has been applied \(have applied 2\)/,
    );
    expect(await member.store.list()).toEqual([]);
    member.apply(member.held);
    await expect(member.take()).resolves.toMatchObject({ index: 3, configurationIndex: 3 });
  });

  test('HR-10 D17 the event loop runs between any two slices of a large state', async () => {
    const member = await newMember();
    for (let i = 0; i < 60; i++) await member.put(`key-${i}`, 100_000);
    let turns = 0;
    let running = true;
    const count = (): void => {
      turns++;
      if (running) setImmediate(count);
    };
    setImmediate(count);
    const { size } = await member.take();
    running = false;
    expect(turns).toBeGreaterThanOrEqual(size / 65_536);
  });
});

describe('the frozen view of the state', () => {
  const options = { index: 1, term: 1, attachment: {} };

  test('HR-24 cannot be read after its release, nor be released twice', async () => {
    const member = await newMember();
    await member.put('key');
    const frozen = member.keyValues.snapshot();
    expect(frozen.header).toMatchObject({ ...options, index: 2, attachment: expect.anything() });
    expect([...frozen.slices()].length).toBe(1);
    frozen.release();
    expect(() => frozen.slices()).toThrow('was released');
    expect(() => frozen.release()).toThrow('was released');
  });

  test.each(['to its end', 'until the client goes away'])(
    'HR-24 is released by a client that reads it %s',
    async (how) => {
      const member = await newMember();
      for (let i = 0; i < 3; i++) await member.put(`key-${i}`, 60_000);
      let released = 0;
      const snapshot = member.keyValues.snapshot.bind(member.keyValues);
      member.keyValues.snapshot = () => {
        const frozen = snapshot();
        return {
          ...frozen,
          release: () => {
            released++;
            frozen.release();
          },
        };
      };
      const driver = { clusterId: 'c1', memberId: 'a' } as unknown as MemberDriver;
      const membership = { configuration: { members: [], index: 0 } } as unknown as Membership;
      const { keyValues } = member;
      const access = createUserAccess({ keyValues, tokens: { identityOf: () => undefined }, byCertificate: false });
      const routes = maintenanceRoutes({ keyValues, driver, membership, quota: {} as Quota, access });
      const route = routes.find(({ method }) => method === methods.snapshot) as StreamRoute<object, SnapshotResponse>;
      const ended = Promise.withResolvers<unknown>();
      let client: CallListener<object> | undefined;
      let parts = 0;
      route.open({
        caller: { metadata: () => 'wanted' } as unknown as Caller,
        sendHeader: () => {},
        send: (_, onSent) => {
          parts++;
          if (how === 'to its end') onSent?.();
          else client?.onEnd();
          return true;
        },
        end: ended.resolve,
        listen: (listener) => {
          client = listener;
        },
      });
      client?.onRequest({});
      const error = await ended.promise;
      if (how === 'to its end') expect(error).toBeUndefined();
      else expect([parts, error]).toEqual([1, expect.objectContaining({ code: 'ETCD_CANCELLED' })]);
      expect(released).toBe(1);
    },
  );
});

describe('a snapshot that Raft wants to send', () => {
  const wish = (index: number, to = b): SnapshotMessage => ({ ...messageAt(index), from: a, to });

  test('ES-04 ES-06 Raft does not wait for its preparation; it goes over a connection of its own, and Raft hears only the result', async () => {
    const member = await newMember();
    await member.put('key');
    const { index } = await member.take();
    const opened: string[] = [];
    member.snapshots.start(async (to) => {
      opened.push(to);
      throw new RefusedError('who are you');
    });
    member.events.length = 0;
    const sending = member.snapshots.send(wish(index));
    expect(member.snapshots.counters.unavailableSnapshots).toBe(1);
    expect(member.events).toEqual([]);
    await sending;
    expect(opened).toEqual(['b']);
    expect(member.events).toEqual([{ type: 'snapshotSent', to: 'b', ok: false }]);
    expect(member.snapshots.counters).toMatchObject({ failedSnapshotSends: 1, sentSnapshots: 0 });
    expect(member.messages()).toContain('could not send a snapshot');
  });

  test('after one that could not be sent Raft is told so, and asks again, only after a pause; other followers get theirs meanwhile', async () => {
    const member = await newMember(['a'], { sendAgainAfterMs: 3_600_000 });
    await member.put('key');
    const { index } = await member.take();
    const opened: string[] = [];
    member.snapshots.start(async (to) => {
      opened.push(to);
      throw new RefusedError('my disk is full');
    });
    member.events.length = 0;
    const first = member.snapshots.send(wish(index, b));
    await until(() => member.snapshots.counters.failedSnapshotSends === 1);
    const second = member.snapshots.send(wish(index, c));
    await until(() => member.snapshots.counters.failedSnapshotSends === 2);
    await settled();
    expect(opened).toEqual(['b', 'c']);
    expect(member.events).toEqual([]);
    await member.snapshots.stop();
    await Promise.all([first, second]);
  });

  test('ES-07 of two followers that need one while it is prepared, the second is refused at once', async () => {
    const member = await newMember();
    await member.put('key');
    const { index } = await member.take();
    const outcome = Promise.withResolvers<never>();
    const opened: string[] = [];
    member.snapshots.start((to) => {
      opened.push(to);
      return outcome.promise;
    });
    member.events.length = 0;
    const first = member.snapshots.send(wish(index, b));
    await member.snapshots.send(wish(index, c));
    expect(opened).toEqual(['b']);
    expect(member.events).toEqual([{ type: 'snapshotSent', to: 'c', ok: false }]);
    await member.snapshots.send(wish(index, c));
    expect(opened).toEqual(['b']);
    outcome.reject(new RefusedError('enough'));
    await first;
    await member.snapshots.send(wish(index, c));
    expect(opened).toEqual(['b', 'c']);
  });

  test('RS-20 a follower gets the snapshot that was prepared for it, however many newer ones are taken meanwhile', async () => {
    const member = await newMember();
    await member.put('key');
    const { index } = await member.take();
    const opened: string[] = [];
    member.snapshots.start(async (to) => {
      opened.push(to);
      throw new RefusedError('who are you');
    });
    const sending = member.snapshots.send(wish(index));
    for (let i = 0; i < 5; i++) {
      await member.put(`newer-${i}`);
      await member.take();
    }
    await sending;
    expect(opened).toEqual(['b']);
  });

  test('a stored one that is damaged is not sent: a new one is taken', async () => {
    const member = await newMember();
    await member.put('key');
    const damaged = await member.take();
    const path = join(member.folder, 'snap', damaged.id, 'state.bin');
    const state = await readFile(path);
    state[20]! ^= 1;
    await writeFile(path, state);
    member.snapshots.start(async () => {
      throw new RefusedError('who are you');
    });
    await member.snapshots.send(wish(damaged.index));
    expect(member.lines).toContainEqual(
      expect.objectContaining({ message: 'a stored snapshot cannot be sent', id: damaged.id }),
    );
    const [newest] = await member.store.list();
    expect(newest).toMatchObject({ index: damaged.index, crc: damaged.crc });
    expect(newest!.id).not.toBe(damaged.id);
  });

  test('one that is damaged after its check is checked again when a receiver has refused it', async () => {
    const member = await newMember();
    await member.put('key');
    const { id, index } = await member.take();
    member.snapshots.start(async () => {
      await writeFile(join(member.folder, 'snap', id, 'state.bin'), 'damage');
      const [near, far] = await socketPair();
      const handlers = { onPayload: () => {}, onClose: () => {} };
      new Channel(far, handlers).sendControl({ stored: false, reason: 'CRC mismatch' });
      return new Channel(near, handlers);
    });
    await member.snapshots.send(wish(index));
    await member.snapshots.send(wish(index));
    expect((await member.store.list())[0]!.id).not.toBe(id);
  });

  test('ES-07 RS-20 none older than Raft’s compacted log is sent: a new one is taken when the stored ones are too old', async () => {
    const member = await newMember();
    await member.put('key');
    const { index } = await member.take();
    await member.put('more');
    member.snapshots.start(async () => {
      throw new RefusedError('who are you');
    });
    await member.snapshots.send(wish(index + 1));
    expect((await member.store.list()).map((meta) => meta.index)).toEqual([index + 1, index]);
  });
});

describe('a snapshot from the leader', () => {
  /** Resolves when Raft is told of the snapshot, or the sender that it is refused. */
  async function deliver(member: Awaited<ReturnType<typeof newMember>>, state: Buffer) {
    const [near, far] = await socketPair();
    const done: unknown[] = [];
    const sender = new Channel(far, { onPayload: (payload) => done.push(controlOf(payload)), onClose: () => {} });
    ends.push(async () => {
      sender.close();
      near.destroy();
    });
    member.snapshots.receive(b, new Channel(near, { onPayload: () => {}, onClose: () => {} }));
    sender.sendControl({ message: messageAt(50), size: state.length, crc: new Crc64().update(state).digest() });
    await until(() => {
      const wanted = member.raft.take().find(({ type }) => type === 'receiveSnapshot');
      if (wanted?.type === 'receiveSnapshot') member.snapshots.onWanted(wanted.message);
      return wanted !== undefined;
    });
    await until(() => done.length === 1);
    sender.send(frameOf(Buffer.concat([Buffer.of(chunkType), state])));
    sender.sendControl({ end: true });
    const findReceived = () => member.events.find((event) => event.type === 'snapshotReceived');
    await until(() => findReceived() !== undefined || done.length > 1);
    return { sender, done, meta: findReceived()?.message.meta };
  }

  async function stateOfLeader(): Promise<Buffer> {
    const leader = await newMember();
    for (let i = 0; i < 5; i++) await leader.put(`key-${i}`, 5000);
    return Buffer.concat([...leader.keyValues.snapshot().slices()]);
  }

  function flipBit(state: Buffer): Buffer {
    state[state.indexOf('key-3key-3') + 2500]! ^= 1;
    return state;
  }

  test('a bit that had flipped before the sender stored it is refused on arrival: Raft hears nothing, and nothing is kept', async () => {
    const member = await newMember(['a', 'b', 'c']);
    const { done, meta } = await deliver(member, flipBit(await stateOfLeader()));
    expect(done[1]).toEqual({ stored: false, reason: expect.stringContaining('checksum is not that of the bytes') });
    expect(meta).toBeUndefined();
    expect(await readdir(join(member.folder, 'snap'))).toEqual([]);
  });

  test('it is not read again, and a bit that flips in its file is refused when that value is read', async () => {
    const member = await newMember(['a', 'b', 'c']);
    await using values = new ValueFile({ folder: member.folder, dataBytes: 1 << 20, keptBytes: 1000 });
    member.keyValues.leaveValuesTo(values);
    const state = await stateOfLeader();
    const { meta } = await deliver(member, state);
    await writeFile(join(member.folder, 'snap', (await member.store.list())[0]!.id, 'state.bin'), flipBit(state));
    await member.snapshots.install(meta!, Promise.resolve());
    expect(member.keyValues.keys).toBe(5);
    await expect(member.keyValues.hashKeys()).rejects.toThrow('does not give back what was written');
  });

  test('HR-17 ES-20 a stopping member does not wait for Raft’s answer to one that has just arrived, and removes it', async () => {
    const member = await newMember(['a', 'b', 'c']);
    // Raft is told of the snapshot, but gives no answer, since the driver has stopped.
    const { sender, done } = await deliver(member, await stateOfLeader());
    await member.snapshots.stop();
    expect(await member.store.list()).toEqual([]);
    // The connection is closed, so the sender does not believe that the snapshot is stored.
    await until(() => sender.isClosed);
    expect(done).toEqual([{ from: 0 }]);
  });

  test('RA-14 an empty snapshot is refused when it is offered, never installed and never loaded', async () => {
    const member = await newMember(['a', 'b', 'c']);
    member.raft.step({ type: 'snapshotOffered', message: messageAt(0) });
    await member.turn();
    expect(member.commands.map(({ type }) => type)).toEqual(expect.arrayContaining(['refuseSnapshot']));
    expect(member.commands.map(({ type }) => type)).not.toContain('receiveSnapshot');
    expect(() => member.raft.snapshotMeta(asIndex(0))).toThrow('nothing new to snapshot');
    // A new cluster begins with a snapshot of nothing. It has no file, and no file is looked for.
    expect(member.raft.status().snapshotIndex).toBe(0);
    expect(await member.store.list()).toEqual([]);
  });

  test('HR-16 while it is installed the member takes none of its own: its state is older than Raft’s log', async () => {
    const member = await newMember(['a', 'b', 'c']);
    member.raft.step({ type: 'snapshotOffered', message: messageAt(50) });
    member.raft.step({ type: 'snapshotReceived', message: messageAt(50) });
    await expect(member.take()).rejects.toMatchObject({
      code: 'RAFT_SNAPSHOT_REFUSED',
      message: expect.stringContaining('is being installed'),
    });
  });

  test('D18 one that cannot be loaded stops the member', async () => {
    const member = await newMember(['a', 'b', 'c']);
    const state = new MvccStore().snapshot({ index: 50, term: 5, attachment: 'these are no members' });
    const { meta } = await deliver(member, Buffer.concat([...state.slices()]));
    const failures: unknown[] = [];
    const queue = queueOf(
      member,
      () => failures.push('installed'),
      (error) => failures.push(error),
    );
    queue.push({ type: 'install', meta: meta!, durable: Promise.resolve() });
    queue.push({ type: 'apply', entries: [] });
    await until(() => failures.length > 0);
    expect(failures).toMatchObject([{ code: 'KV_SNAPSHOT_ATTACHMENT' }]);
  });

  test('a member that stops meanwhile does not install it, and changes neither its log nor its list of members: the next start does', async () => {
    const member = await newMember(['a', 'b', 'c']);
    const { meta } = await deliver(member, await stateOfLeader());
    const told: string[] = [];
    member.keyValues.watchMembers(() => told.push('other members'));
    const queue = queueOf(
      member,
      () => told.push('installed'),
      (error) => told.push((error as Error).message),
    );
    const recorded = Promise.withResolvers<void>();
    queue.push({ type: 'install', meta: meta!, durable: recorded.promise });
    const stopped = Promise.all([queue.stop(), member.snapshots.stop()]).then(() => told.push('stopped'));
    await settled();
    expect(told).toEqual([]);
    recorded.resolve();
    await stopped;
    expect(told).toEqual(['the member stops', 'stopped']);
    expect(member.keyValues.keys).toBe(0);
    expect(member.messages()).not.toContain('compacting the log');
  });
});
