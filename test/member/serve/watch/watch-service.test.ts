import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import type { EtcdClient } from '../../../../src/etcd/client.ts';
import { patientClient } from '../../../etcd/client.ts';
import { type Single, startSingle } from '../../../etcd/single.ts';
import { bytes } from '../../mvcc/operations.ts';
import { TestWatches, toldIn } from './client.ts';

let single: Single;
let client: EtcdClient;
let open: TestWatches[] = [];
beforeAll(async () => {
  single = await startSingle();
  client = patientClient({ endpoints: [single.url] });
});
afterEach(() => {
  for (const one of open) one.close();
  open = [];
});
afterAll(async () => {
  client.close();
  await single.close();
});

function watches(): TestWatches {
  const made = new TestWatches(single.url);
  open.push(made);
  return made;
}

const put = async (key: string, value: string): Promise<number> =>
  (await client.put({ key: bytes(key), value: bytes(value) })).header!.revision;

describe('a watch', () => {
  test('gets events from now on, and none of other keys', async () => {
    const before = await put('now', 'old');
    const stream = watches();
    stream.create('now');
    expect(await stream.next()).toMatchObject({
      created: true,
      canceled: false,
      watchId: '0',
      header: { revision: before },
    });
    await put('nowhere', 'x');
    const revision = await put('now', 'new');
    const answer = await stream.next();
    expect(answer).toMatchObject({ watchId: '0', header: { revision } });
    expect(toldIn(answer)).toEqual([{ type: 'put', key: 'now', value: 'new', revision }]);
  });

  test('gets the past from a revision on, then new events', async () => {
    await put('past/a', '0');
    const first = await put('past/a', '1');
    await put('past/b', '2');
    await client.deleteRange({ key: bytes('past/a') });
    const stream = watches();
    stream.create('past/', { rangeEnd: bytes('past0'), startRevision: first });
    expect(await stream.next()).toMatchObject({ created: true });
    expect(await stream.events(3)).toEqual([
      { type: 'put', key: 'past/a', value: '1', revision: first },
      { type: 'put', key: 'past/b', value: '2', revision: first + 1 },
      { type: 'delete', key: 'past/a', value: '', revision: first + 2 },
    ]);
    await put('past/c', '3');
    expect(await stream.events(1)).toEqual([{ type: 'put', key: 'past/c', value: '3', revision: first + 3 }]);
  });

  test('that is cancelled gets a confirmation, and no event after it', async () => {
    const stream = watches();
    stream.create('gone');
    stream.create('kept');
    expect(await stream.next()).toMatchObject({ created: true, watchId: '0' });
    expect(await stream.next()).toMatchObject({ created: true, watchId: '1' });
    stream.cancel('0');
    expect(await stream.next()).toMatchObject({ canceled: true, watchId: '0', cancelReason: '', compactRevision: 0 });
    await put('gone', 'x');
    await put('kept', 'y');
    expect(toldIn(await stream.next())).toMatchObject([{ key: 'kept' }]);
  });

  test('RS-29 gets events that were compacted before it was sent them', async () => {
    const first = await put('brief', '0');
    const stream = watches();
    stream.create('brief');
    await stream.next();
    // All three are applied in one batch, before any watcher gets an event.
    await Promise.all([put('brief', '1'), put('brief', '2'), client.compact(first + 2)]);
    expect(await stream.events(2)).toMatchObject([{ value: '1' }, { value: '2' }]);
  });

  test('whose client does not read costs other clients nothing, and gets every event in the end', async () => {
    const [slow, other] = [watches(), watches()];
    for (const stream of [slow, other]) {
      stream.create('much');
      await stream.next();
    }
    slow.call.pause();
    const count = 400;
    const value = 'v'.repeat(16_384);
    for (let i = 0; i < count; i += 20) {
      await Promise.all(Array.from({ length: 20 }, () => client.put({ key: bytes('much'), value: bytes(value) })));
    }
    const told = await other.events(count);
    // 6 MiB were written, but only about 200 KiB wait in memory for the slow client.
    expect(single.services.watches.pendingEvents).toBeLessThan(40);
    expect(single.services.watches.slowWatchers).toBe(1);
    slow.call.resume();
    expect(await slow.events(count)).toEqual(told);
    expect(single.services.watches.slowWatchers).toBe(0);
  });

  test('goes on when its client has closed its side of the stream', async () => {
    const stream = watches();
    stream.create('half');
    await stream.next();
    stream.call.end();
    await put('half', 'x');
    expect(await stream.events(1)).toMatchObject([{ key: 'half' }]);
  });
});
