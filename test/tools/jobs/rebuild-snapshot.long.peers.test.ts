/** `job verify` with `rebuild`, with snapshots of real members and the changes that a follower has archived. */
import { describe, expect, test } from '@jest/globals';
import { toArchivesPrefix } from '../../../src/archives/changes/change-keys.ts';
import { type ChangeEntry, readChanges, writeChanges } from '../../../src/archives/changes/change-object.ts';
import type { ArchiveResult } from '../../../src/archives/contract/job-result.ts';
import { readFacts } from '../../../src/archives/stores/archive-facts.ts';
import { createLog } from '../../../src/base/log.ts';
import { HOUR_MS } from '../../../src/base/time-units.ts';
import { StoreKeeper } from '../../../src/tools/changes/keeping/store-keeper.ts';
import { stream } from '../../archives/format/samples.ts';
import { writeHistory } from '../../archives/state/random-history.ts';
import { newFolder } from '../../setup/folder.ts';
import { engines, placeFor, put, s3Server, secret, startMember, useStore } from '../changes/following.ts';
import { jobsOf } from './store-jobs.ts';

useStore();

describe.each(engines)('%s', (engine) => {
  async function begin() {
    const { client, ...member } = await startMember(engine);
    const place = await placeFor(member);
    const { bucket, endpoint, credentials } = s3Server();
    const job = jobsOf(
      { s3: { bucket, endpoint, forcePathStyle: true } },
      { AWS_ACCESS_KEY_ID: credentials.accessKeyId, AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey },
      newFolder(),
    );
    let count = 0;
    const save = async () => {
      const key = `${toArchivesPrefix(place.cluster.prefix)}s-0000000${++count}.snap`;
      const { outcome } = await job({ verb: 'save', key, engine, endpoints: member.endpoints });
      return outcome as ArchiveResult;
    };
    const rebuild = async ({ key, checksum }: ArchiveResult) => {
      const { status, outcome } = await job({ verb: 'verify', key, checksum, engine, rebuild: true });
      expect([status, outcome]).toMatchObject([0, { key }]);
      return (outcome as ArchiveResult).rebuilt;
    };
    return { client, place, save, rebuild };
  }

  test('the snapshot before and the changes give a snapshot, also once they are merged', async () => {
    const { client, place, save, rebuild } = await begin();
    await put(client, 'early');
    const early = await save();
    expect(await rebuild(early)).toEqual({ verdict: 'NoChanges' });
    await put(client, 'not archived');
    const begun = await put(client, 'before the follower');
    const follower = await place.follow();
    await follower.is('NeedsSnapshot');
    const first = await save();
    await follower.says('a base', (one) => one.anyMomentSince === first.createdAt && one.state === 'Following');
    expect([first.revision, await rebuild(first)]).toEqual([begun, { verdict: 'NoBase' }]);

    await follower.archives(await writeHistory(client, { seed: 48, steps: 150 }));
    // A compaction removes the record of this deletion.
    const last = (await client.deleteRange({ key: Buffer.from(`${secret}/early`) })).header!.revision;
    await follower.archives(last);
    await client.compact(last, true);
    const second = await save();
    expect(await readFacts(place.store, second)).toMatchObject({ compactedRevision: last });
    const equal = await rebuild(second);
    expect(equal).toEqual({ verdict: 'Equal', base: first.key, count: expect.any(Number) });
    expect(equal!.count).toBeGreaterThanOrEqual(last - begun);
    expect(await rebuild(await save())).toEqual({ verdict: 'Equal', base: second.key, count: 0 });

    await follower.stop();
    const { signal } = new AbortController();
    const kept = { store: place.store, keepDays: 7, packing: async () => ({}) };
    const keeper = new StoreKeeper(kept, {
      prefix: place.cluster.prefix,
      log: createLog(),
      now: () => Date.now() + 2 * HOUR_MS,
    });
    for (const _ of ['merge', 'delete'])
      await keeper.tidy(await place.objects(), await keeper.bases.list(signal), signal);
    // The test may have run across a full hour.
    expect((await place.objects()).length).toBeLessThanOrEqual(2);
    expect(await rebuild(second)).toEqual(equal);
  });

  test('another value, a damaged object and a lost one are each told', async () => {
    const { client, place, save, rebuild } = await begin();
    const follower = await place.follow();
    await follower.archives(1);
    await follower.archives(await put(client, 'a'));
    const first = await save();
    const revision = await put(client, 'b', 'right');
    await follower.archives(revision);
    await follower.archives(await put(client, 'c'));
    const second = await save();
    await follower.stop();

    const { key } = (await place.objects()).find((one) => one.first === revision && one.last === revision)!;
    const object = await readChanges((await place.store.get(key)).chunks);
    const changes: ChangeEntry[] = [];
    for await (const some of object.changes()) changes.push(...some);
    changes[0]!.record.write('wrong', changes[0]!.record.indexOf('right'));
    await place.store.put(key, writeChanges({ ...object, changes }).chunks);
    const found = { base: first.key };
    const hashes = expect.stringMatching(`^hash of the data is [0-9a-f]+, not ${second.hash}$`);
    expect(await rebuild(second)).toEqual({ ...found, verdict: 'Different', count: 2, detail: hashes });
    await place.store.put(key, stream(Buffer.from('no archive')));
    expect(await rebuild(second)).toEqual({ ...found, verdict: 'Damaged', detail: expect.stringContaining(key) });
    await place.store.delete(key);
    const lacking = expect.stringContaining(`lack revision ${revision}`);
    expect(await rebuild(second)).toEqual({ ...found, verdict: 'Missing', detail: lacking });
  });
});
