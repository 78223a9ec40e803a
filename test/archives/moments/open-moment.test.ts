/** A cluster that has rewritten its few keys many times since its snapshot. */
import { tmpdir } from 'node:os';
import { beforeAll, expect, test } from '@jest/globals';
import type { Moment } from '../../../src/archives/format/moment.ts';
import { findDeletions } from '../../../src/archives/moments/key-deletions.ts';
import { openAmongArchives } from '../../../src/archives/moments/open-archives.ts';
import type { MomentOptions } from '../../../src/archives/moments/open-moment.ts';
import type { Bound } from '../../../src/archives/moments/sample-snapshots.ts';
import { readKeysAt } from '../../../src/archives/state/records-at.ts';
import { ArchivedCluster, Bucket } from '../changes/archived-cluster.ts';
import { atMinute, atRevision, last } from './find.ts';

const VALUE_BYTES = 10_000;
const { signal } = new AbortController();
const bucket = new Bucket();
const cluster = new ArchivedCluster(bucket);
const rewrite = (count: number) =>
  cluster.write(...Array.from({ length: count }, (_, n) => `k${n % 4}=${`${cluster.now}.${n}`.padEnd(VALUE_BYTES)}`));
const terminating = JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { deletionTimestamp: 'now' } });

beforeAll(async () => {
  await cluster.archive();
  await rewrite(4).archive();
  await cluster.snapshot();
  // Revisions 106 to 110.
  await rewrite(100).write('pod=first', 'pod=last', `pod=${terminating}`, 'pod', 'pod=again').archive();
  await rewrite(100).archive();
});

async function open(moment: Moment, also?: MomentOptions['also'], until?: Bound) {
  const found = await openAmongArchives({ store: bucket.store, prefix: 'prod/demo/', signal, also }, moment, until);
  const { history, file, close } = found;
  const expectKeys = async (revision: number) =>
    expect(await history.fingerprint(revision, { folder: tmpdir() })).toEqual({
      revision,
      ...cluster.fingerprints.get(revision),
    });
  return {
    ...found,
    expectKeys,
    values: Math.floor((await file.stat()).size / VALUE_BYTES),
    [Symbol.asyncDispose]: close,
  };
}

const beforeDeletion: Moment = { kind: 'beforeDeletion', key: 'pod' };

test.each([
  [last, 210],
  [atRevision(109), 109],
  [atMinute(149), 150],
  [beforeDeletion, 107],
])('%j takes the room of its keys', async (moment, revision) => {
  await using opened = await open(moment);
  expect(opened).toMatchObject({ revision, values: 4, changes: { count: revision - 5 } });
  await opened.expectKeys(revision);
});

test('an undelete still sees earlier deletions, and the values before them', async () => {
  await using opened = await open(last, 'deletions');
  expect(opened.values).toBe(8);
  await opened.expectKeys(210);
  expect((await findDeletions(opened.history, 0, () => true)).get('pod')).toMatchObject([{ began: 108, ended: 109 }]);
  expect(String((await readKeysAt(opened.history, 107, () => true)).get('pod')!.value)).toBe('last');
});

test('the undelete of a period sees every revision of that period', async () => {
  await using opened = await open(beforeDeletion, 'laterChanges');
  for (const revision of [107, 108, 150, 210]) await opened.expectKeys(revision);
});

test.each([beforeDeletion, atRevision(107)])('a history with the earlier changes ends at %j', async (moment) => {
  await using opened = await open(moment, 'earlierChanges');
  expect(opened.history.newest).toBe(107);
  for (const revision of [6, 50, 107]) await opened.expectKeys(revision);
});

test.each(['laterChanges', 'allChanges'] as const)('%s go on to the end of a period', async (also) => {
  await using opened = await open(atRevision(107), also, { revision: 150 });
  expect(opened).toMatchObject({ revision: 107, history: { newest: 150 } });
  for (const revision of [107, 108, 150]) await opened.expectKeys(revision);
});

test('a damaged object after the moment leaves the period at that moment, and a note names it', async () => {
  const own = new Bucket();
  const damaged = new ArchivedCluster(own);
  await damaged.write('a=1').skip().snapshot();
  await damaged.write('a=2').archive();
  const key = await damaged.write('a=3').archive();
  await own.damage(key);
  const archives = { store: own.store, prefix: 'prod/demo/', signal, also: 'laterChanges' } as const;
  const { history, notes, close } = await openAmongArchives(archives, atRevision(3), { revision: 4 });
  await close();
  expect([history.newest, notes]).toEqual([3, [expect.stringContaining(key)]]);
});
