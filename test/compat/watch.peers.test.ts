/** Creates the same watches at a real etcd and at Raftsman. All messages must be alike, in the same order. */
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { EtcdClient } from '../../src/etcd/client.ts';
import type { WatchResponse } from '../../src/etcd/gen/rpc.ts';
import { authMethods } from '../../src/etcd/methods.ts';
import { putOp } from '../../src/etcd/requests.ts';
import { patientClient } from '../etcd/client.ts';
import { type Single, startSingle } from '../etcd/single.ts';
import { TestWatches, toldIn } from '../member/serve/watch/client.ts';
import { type RealEtcd, startEtcd } from './real-etcd.ts';

const bytes = (text: string): Buffer => Buffer.from(text, 'latin1');

const progressMs = 300;

/** One of the two clusters, with the messages that came from it. */
class Side {
  readonly client: EtcdClient;
  readonly heard: unknown[] = [];
  stream: TestWatches;
  readonly #url: string;

  constructor(url: string, client: EtcdClient) {
    this.client = client;
    this.#url = url;
    this.stream = new TestWatches(url);
  }

  renew(metadata: Readonly<Record<string, string>> = {}): void {
    this.stream.close();
    this.stream = new TestWatches(this.#url, metadata);
  }

  async put(key: string, value = 'x'): Promise<number> {
    return (await this.client.put({ key: bytes(key), value: bytes(value) })).header!.revision;
  }

  /** Reads the next `count` messages. Those for one event can come in any order. */
  async hear(count: number): Promise<void> {
    const answers: WatchResponse[] = [];
    for (let i = 0; i < count; i++) answers.push(await this.stream.next());
    const isNews = answers.every(({ created, canceled }) => !created && !canceled);
    if (isNews) answers.sort((a, b) => Number(a.watchId) - Number(b.watchId));
    this.heard.push(...answers.map(plain));
  }
}

/** The answer without the fields that differ between clusters. */
const plain = (answer: WatchResponse): unknown => ({
  ...answer,
  header: answer.header!.revision,
  events: toldIn(answer).map((event) => ({ ...event, value: event.value.length, before: event.before?.length })),
});

const stories: Record<string, (side: Side) => Promise<void>> = {
  'from now on, with the previous values': async (side) => {
    await side.put('a', '1');
    side.stream.create('a', { prevKv: true });
    await side.hear(1);
    await side.put('a', '2');
    await side.hear(1);
    await side.client.deleteRange({ key: bytes('a') });
    await side.hear(1);
    await side.put('a', '3');
    await side.hear(1);
  },
  'from the past: all events in one message, with the newest revision': async (side) => {
    const first = await side.put('past/1');
    await side.put('past/2');
    await side.put('elsewhere');
    side.stream.create('past/', { rangeEnd: bytes('past0'), startRevision: first, prevKv: true });
    await side.hear(2);
  },
  'a transaction and a deleted range are one message each': async (side) => {
    side.stream.create('t', { rangeEnd: bytes('u') });
    await side.hear(1);
    const put = (key: string) => putOp({ key: bytes(key), value: bytes(key) });
    await side.client.txn({ success: [put('t3'), put('t1'), put('other'), put('t2')] });
    await side.hear(1);
    await side.client.deleteRange({ key: bytes('t'), rangeEnd: bytes('u') });
    await side.hear(1);
  },
  'filters: no puts, no deletes, neither': async (side) => {
    for (const filters of [[0], [1], [0, 1]] as (0 | 1)[][]) side.stream.create('f', { filters });
    await side.hear(3);
    await side.put('f');
    await side.hear(1);
    await side.client.deleteRange({ key: bytes('f') });
    await side.hear(1);
  },
  'ids chosen by the client, by the server, and twice': async (side) => {
    // Too large for a number in JavaScript.
    const large = '9223372036854775807';
    side.stream.create('i', { watchId: '1' });
    side.stream.create('i');
    side.stream.create('i');
    side.stream.create('i', { watchId: '1' });
    side.stream.create('i', { watchId: large });
    side.stream.create('i');
    await side.hear(6);
    await side.put('i');
    await side.hear(5);
    side.stream.cancel(large);
    await side.hear(1);
    side.stream.create('i', { watchId: large });
    await side.hear(1);
  },
  'ranges that are empty, open, of all keys, and of none': async (side) => {
    side.stream.create('b', { rangeEnd: bytes('a') });
    side.stream.create('b', { rangeEnd: bytes('b') });
    side.stream.create('r', { rangeEnd: bytes('\0') });
    side.stream.create('', { rangeEnd: bytes('\0') });
    side.stream.create('');
    side.stream.create('', { rangeEnd: bytes('\0\0') });
    await side.hear(6);
    await side.put('\0');
    await side.hear(3);
    side.stream.cancel('0');
    await side.hear(1);
    await side.put('s');
    await side.hear(1);
  },
  'a revision before all others': async (side) => {
    side.stream.create('n', { startRevision: -1 });
    await side.hear(1);
  },
  'a revision in the future': async (side) => {
    const now = await side.put('later');
    side.stream.create('later', { startRevision: now + 3 });
    await side.hear(1);
    side.stream.askProgress();
    for (let i = 0; i < 3; i++) await side.put('later', String(i));
    await side.hear(1);
  },
  'cancelled twice, and an unknown one': async (side) => {
    side.stream.create('c');
    side.stream.cancel('0');
    side.stream.cancel('0');
    side.stream.cancel('5');
    side.stream.create('c', { watchId: '9' });
    await side.hear(3);
  },
  'the progress of all watches, under no id of its own': async (side) => {
    side.stream.create('p');
    side.stream.create('q');
    await side.hear(2);
    await side.put('somewhere');
    side.stream.askProgress();
    await side.hear(1);
  },
  'the progress of a stream without watches: no answer': async (side) => {
    side.stream.askProgress();
    side.stream.create('z');
    await side.hear(1);
  },
  'in fragments, if requested and a message would be too large': async (side) => {
    const value = 'v'.repeat(900_000);
    for (const key of ['g1', 'g2', 'g3']) await side.put(key, value);
    const range = { rangeEnd: bytes('h'), prevKv: true };
    side.stream.create('g', { ...range, fragment: true });
    side.stream.create('g', { ...range, watchId: '5' });
    await side.hear(2);
    await side.client.deleteRange({ key: bytes('g'), rangeEnd: bytes('h') });
    await side.hear(3);
  },
  'the progress of a watch, from time to time, without any event': async (side) => {
    side.stream.create('quiet', { progressNotify: true });
    side.stream.create('quiet');
    await side.hear(4);
  },
  'a compacted revision, and cancelling the watch that it ended': async (side) => {
    const first = await side.put('old', '1');
    await side.put('old', '2');
    const last = await side.put('old', '3');
    await side.client.compact(last, true);
    side.stream.create('old', { startRevision: first });
    await side.hear(2);
    side.stream.create('old', { startRevision: last, prevKv: true });
    await side.hear(2);
    side.stream.cancel('0');
    await side.hear(1);
  },
  // This must be the last one, since it turns users on.
  'keys that a user may not read, no user, and an invalid token': async (side) => {
    const { client } = side;
    const alice = { name: 'alice', password: 'wonder' };
    for (const user of [{ name: 'root', password: 'secret' }, alice]) {
      await client.call(authMethods.userAdd, { ...user, options: undefined, hashedPassword: '' });
    }
    await client.call(authMethods.userGrantRole, { user: 'root', role: 'root' });
    await client.call(authMethods.roleAdd, { name: 'reader' });
    const perm = { permType: 0, key: bytes('a'), rangeEnd: bytes('b') } as const;
    await client.call(authMethods.roleGrantPermission, { name: 'reader', perm });
    await client.call(authMethods.userGrantRole, { user: 'alice', role: 'reader' });
    await client.call(authMethods.authEnable, {});
    side.renew({ token: (await client.call(authMethods.authenticate, alice)).token });
    side.stream.create('a1');
    side.stream.create('a', { rangeEnd: bytes('b') });
    side.stream.create('a', { rangeEnd: bytes('c') });
    side.stream.create('b', { startRevision: -1 });
    await side.hear(4);
    side.renew();
    side.stream.create('a1');
    await side.hear(1);
    side.renew({ token: 'nobody.1' });
    side.stream.create('a1');
    await side.hear(1);
  },
};

describe('watches at a real etcd and at ours', () => {
  let real: RealEtcd;
  let single: Single;
  let sides: readonly [Side, Side];
  beforeAll(async () => {
    real = await startEtcd({ 'watch-progress-notify-interval': `${progressMs}ms` });
    single = await startSingle({ watchProgressMs: progressMs });
    sides = [new Side(real.url, real.client), new Side(single.url, patientClient({ endpoints: [single.url] }))];
  });
  afterAll(async () => {
    for (const { stream, client } of sides ?? []) {
      stream.close();
      client.close();
    }
    await single?.close();
    await real?.stop();
  });

  test.each(Object.entries(stories))('%s', async (_, story) => {
    for (const side of sides) {
      side.renew();
      side.heard.length = 0;
    }
    await Promise.all(sides.map(story));
    const [theirs, ours] = sides.map(({ heard }) => heard);
    expect(ours).toEqual(theirs);
  });
});
