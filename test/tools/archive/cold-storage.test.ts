/** Commands and Jobs with a bucket that has moved some objects to Glacier. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, expect, test } from '@jest/globals';
import { takeInventory } from '../../../src/archives/stores/namespace-contents.ts';
import { createLog } from '../../../src/base/log.ts';
import { findTail } from '../../../src/tools/changes/find-tail.ts';
import { ArchivedCluster, Bucket, minute } from '../../archives/changes/archived-cluster.ts';
import { atMinute, atRevision, find, last, whole } from '../../archives/moments/find.ts';
import { closeStandIns, open, refuses, serve } from '../../archives/stores/s3/s3-stand-in.ts';
import { newFolder } from '../../setup/folder.ts';
import { jobsOf } from '../jobs/store-jobs.ts';
import { archive } from './run.ts';

afterEach(closeStandIns);

const credentials = { AWS_ACCESS_KEY_ID: 'in-tests', AWS_SECRET_ACCESS_KEY: 'in-tests' };
const needsThaw = { code: 'STORE_KEY_COLD', message: expect.stringMatching(/Thaw it|restore the object there/) };

/** Snapshots of the revisions 2, 4 and 6. With changes, objects end at 4, 6 and 7. */
async function begin(cold: RegExp, { hasChanges = true, isThawed = false } = {}) {
  const bucket = new Bucket();
  const cluster = new ArchivedCluster(bucket);
  await cluster.noteOrigin();
  cluster.write('a=1').skip();
  for (const steps of [['b=1', 'b'], ['b=2', 'b'], ['c=1']]) {
    await cluster.snapshot();
    cluster.write(...steps);
    if (hasChanges) await cluster.archive();
  }
  const classOf = (key: string) => (cold.test(key) ? 'GLACIER' : 'STANDARD');
  const endpoint = await serve(async (request, response) => {
    const { pathname, searchParams } = new URL(request.url!, 'http://s3');
    const key = pathname.slice('/snaps/'.length);
    if (key === '') {
      let xml = '';
      for await (const one of bucket.store.list(searchParams.get('prefix') ?? '')) {
        const time = one.key.includes('.origin-') ? new Date(minute(0)) : one.modifiedAt!;
        xml += `<Contents><Key>${one.key}</Key><Size>${one.sizeBytes}</Size><LastModified>${time.toISOString()}</LastModified><StorageClass>${classOf(one.key)}</StorageClass></Contents>`;
      }
      return void response.end(`<ListBucketResult>${xml}</ListBucketResult>`);
    }
    if (request.method === 'GET' && cold.test(key) && !isThawed)
      return refuses(403, 'InvalidObjectState')(request, response);
    const bytes = await readFile(join(bucket.path, key));
    response
      .writeHead(200, { etag: '"e"', 'content-length': bytes.length, 'x-amz-storage-class': classOf(key) })
      .end(bytes);
  });
  const s3 = { bucket: 'snaps', endpoint, forcePathStyle: true };
  const manifest = join(newFolder(), 'store.yaml');
  const items = [
    { kind: 'RaftSnapshotStore', metadata: { name: 's' }, spec: { s3: { ...s3, credentialsSecret: { name: 'c' } } } },
    { kind: 'Secret', metadata: { name: 'c' }, stringData: credentials },
  ];
  await writeFile(manifest, JSON.stringify({ kind: 'List', items }));
  const job = jobsOf({ s3 }, credentials, newFolder());
  return {
    cluster,
    store: open(endpoint),
    list: (...flags: string[]) => archive('list', `--store=${manifest}`, ...flags),
    run: (...words: string[]) => archive(...words, `--store=${manifest}`, '--cluster=prod/demo'),
    newest: async (newest = {}) => (await job({ verb: 'find', newest, prefix: 'prod/demo/' })).outcome,
  };
}

test.each([
  ['an archive with its facts', /at2-/, 1],
  ['an archive', /at2-.*snap/, 1],
  ['all facts and origins', /json$/, 0],
  ['an object of changes', /4-from/, 0],
  ['all before the newest snapshot', /at[24]-|[46]-from|origin/, 2],
])('nothing newer is blocked by the cold storage of %s', async (_, cold, coldArchives) => {
  const place = await begin(cold);
  const { cluster, store, list, run, newest } = place;
  const { out, err } = await list();
  expect([err, out.split('(cold:').length - 1, out]).toEqual(['', coldArchives, expect.stringContaining('3 archives')]);
  expect(await run('get', 'c', '-o', 'value')).toMatchObject({ status: 0, out: '1\n' });
  expect(await run('log', '--since=3', '-o', 'json')).toMatchObject({
    status: 0,
    out: expect.stringContaining('"revision":7'),
  });
  expect(await newest()).toMatchObject({ revision: 6 });
  for (const moment of [last, atRevision(7), atMinute(6)])
    expect(await find(place, moment)).toMatchObject(whole(cluster, 7));
  expect(
    (await takeInventory(store, { namespace: 'prod', expected: [], before: new Date() })).contents?.earlier,
  ).toHaveLength(3);
});

test.each([/at2-/, /at2-.*snap/, /4-from/])(
  'a moment that needs %s is not offered, and says what to thaw',
  async (cold) => {
    const place = await begin(cold);
    await expect(find(place, atRevision(3))).rejects.toThrow(/thaw (it|them)|restore the object there/i);
    await expect(find(place, atMinute(2))).rejects.toThrow(cold);
    expect(JSON.parse((await place.list('-o', 'json')).out).changes[0].runs[0].earliest.revision).toBe(4);
    expect((await place.run('log', '--since=3')).err).toContain('cold storage');
  },
);

test.each([/at6-/, /at6-.*snap/])('older data never stand in for a cold %s', async (cold) => {
  const place = await begin(cold, { hasChanges: false });
  for (const newest of [{}, { hints: { clusterId: 'c1' } }])
    expect(await place.newest(newest)).toMatchObject({ error: needsThaw });
  await expect(find(place, last)).rejects.toMatchObject(needsThaw);
  expect(await place.run('get', 'a')).toMatchObject({ status: 1, err: needsThaw.message });
  expect(await place.newest({ notAfter: new Date(minute(4)).toISOString() })).toMatchObject({ revision: 4 });
});

test.each([/at6-/, /at6-.*snap/])('an older snapshot and its changes lead past a cold %s', async (cold) => {
  const place = await begin(cold);
  expect(await find(place, last)).toMatchObject(whole(place.cluster, 7));
});

test('cold last changes refuse the last moment, and a new pod goes on behind them', async () => {
  const { store } = await begin(/7-from/);
  await expect(find({ store }, last)).rejects.toMatchObject(needsThaw);
  const home = { store, keepDays: 7, packing: async () => ({}) };
  const more = { signal: new AbortController().signal, log: createLog({ write: () => {} }) };
  expect(await findTail({ home, prefix: 'prod.changes/demo/', clusterId: 'c1', ...more })).toMatchObject({
    revision: 7,
  });
});

test('a store that is all cold does not seem empty, and works once it is thawed', async () => {
  const frozen = await begin(/./);
  expect(await frozen.newest()).toMatchObject({ error: needsThaw });
  await expect(find(frozen, last)).rejects.toThrow('thaw them');
  const thawed = await begin(/./, { isThawed: true });
  expect(await thawed.list()).toMatchObject({ status: 0, out: expect.not.stringContaining('cold') });
  expect(await thawed.newest()).toMatchObject({ revision: 6 });
  expect(await find(thawed, atRevision(3))).toMatchObject(whole(thawed.cluster, 3));
});
