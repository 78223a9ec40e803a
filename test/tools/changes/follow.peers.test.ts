/** The rules of archiving changes, on both engines. */
import { describe, expect, test } from '@jest/globals';
import { isMarker } from '../../../src/archives/changes/change-keys.ts';
import { readChanges } from '../../../src/archives/changes/change-object.ts';
import { methods } from '../../../src/etcd/methods.ts';
import { deleteOp, putOp } from '../../../src/etcd/requests.ts';
import { until } from '../../setup/until.ts';
import { engines, placeFor, put, putMany, secret, startMember, useStore } from './following.ts';

useStore();

describe.each(engines)('%s', (engine) => {
  test('changes of every kind are archived, with leases and times, and a pod at rest writes markers', async () => {
    const { client, ...member } = await startMember(engine);
    const place = await placeFor(member);
    const follower = await place.follow({}, { limits: { markerMs: 300 } });
    await follower.archives(1);
    const began = Date.now();
    const key = (name: string) => Buffer.from(`${secret}/${name}`);
    const lease = '9223372036854775001';
    await putMany(client, 100);
    await client.call(methods.leaseGrant, { ID: lease, TTL: 600 });
    const leased = (await client.put({ key: key('leased'), lease })).header!.revision;
    await follower.archives(leased);
    await client.txn({ success: [putOp({ key: key('a') }), deleteOp({ key: key('1'), rangeEnd: key('3') })] });
    await client.txn({ success: [deleteOp({ key: key('none') })] });
    await client.call(methods.leaseRevoke, { ID: lease });
    const last = await put(client, 'last');
    const { safeUntil } = await follower.archives(last);
    await place.expectWhole(client);

    const holder = (await place.objects()).find((one) => one.first <= leased && leased <= one.last)!;
    const object = await readChanges((await place.store.get(holder.key)).chunks);
    expect(object).toMatchObject({ engine, clusterId: follower.report().clusterId });
    expect([...object.leases]).toEqual([[BigInt(lease), 600]]);
    expect(object.times.find(({ revision }) => revision >= leased)!.time).toBeGreaterThanOrEqual(began);

    const rested = Date.now();
    await until('a marker', async () =>
      (await place.objects()).some((one) => isMarker(one) && one.last === last && one.safeUntil > rested),
    );
    expect(follower.report().safeUntil! > safeUntil!).toBe(true);
    // No object claims to be safe at a time after a write that it lacks.
    expect((await place.objects()).filter((one) => one.last < last && one.safeUntil > rested)).toEqual([]);
  });

  test('a pod stores what it has when it is stopped, and the next goes on there, or after a compaction behind a gap', async () => {
    const { client, ...member } = await startMember(engine);
    const place = await placeFor(member);
    const first = await place.follow({ everySeconds: 3600 });
    await first.archives(1);
    const stopped = await putMany(client, 20);
    expect(await first.stop()).toEqual([]);
    expect(await place.runs()).toEqual([[2, stopped]]);

    await client.deleteRange({ key: Buffer.from(`${secret}/3`) });
    const resumed = await putMany(client, 5);
    await client.compact(stopped);
    const second = await place.follow();
    await second.archives(resumed);
    await second.stop();
    await place.expectWhole(client);

    const compacted = await putMany(client, 20);
    await client.compact(compacted);
    const last = await putMany(client, 5);
    const third = await place.follow();
    await third.archives(last);
    expect(await place.runs()).toEqual([
      [2, resumed],
      [compacted + 1, last],
    ]);
    expect(await place.folders()).toHaveLength(1);
    await place.expectWhole(client, { after: compacted });
  });
});
