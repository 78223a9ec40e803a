/** Archives that read well, but are noted as damaged. Revision N is written in minute N − 1. */

import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import type { Moment } from '../../../src/archives/format/moment.ts';
import { type ArchiveFacts, readFactsOfKey, writeFacts } from '../../../src/archives/stores/archive-facts.ts';
import { newFolder } from '../../setup/folder.ts';
import { archive } from '../../tools/archive/run.ts';
import { lastMoment } from '../../tools/jobs/job-arguments.ts';
import { ArchivedCluster, Bucket } from '../changes/archived-cluster.ts';
import { atMinute, atRevision, find, findNewest, last, runInBucket, whole } from './find.ts';

const WARNING = /is noted as damaged.*Check the data/;
const beforeDeletion: Moment = { kind: 'beforeDeletion', key: 'b' };
const verification = { mode: 'Restore', time: '2026-01-06T00:00:00Z' };

async function note({ store }: Bucket, key: string, notes: Partial<ArchiveFacts>) {
  await writeFacts(store, key, { ...(await readFactsOfKey(store, key, {}))!, ...notes });
}

/** Verified snapshots of revisions 3 and 5. With changes, `b` is deleted at revision 6, and 7 is the last one. */
async function begin(changes: 'none' | 'all' | 'gap', notes: Partial<ArchiveFacts> = { damaged: true }) {
  const bucket = new Bucket();
  const cluster = new ArchivedCluster(bucket);
  const keep = () => (changes === 'none' ? undefined : cluster.archive());
  cluster.write('a=1', 'b=1');
  await keep();
  const sound = await cluster.snapshot();
  cluster.write('a=2', 'a=3');
  const between = await keep();
  const damaged = await cluster.snapshot();
  cluster.write('b', 'c=1');
  await keep();
  if (changes === 'gap') await bucket.remove(between!);
  await note(bucket, sound, { verification });
  await note(bucket, damaged, { verification, ...notes });
  return { bucket, cluster, sound, damaged, between };
}

async function exportFrom(bucket: Bucket, ...flags: string[]) {
  const { out, err } = await archive('export', ...(await bucket.flags()), ...flags, `--to=${join(newFolder(), 'db')}`);
  return out + err;
}

const moments: [string, Moment, number][] = [
  ['last', last, 7],
  ['its own revision', atRevision(5), 5],
  ['a later revision', atRevision(6), 6],
  ['a time', atMinute(5.5), 6],
  ['before a deletion', beforeDeletion, 5],
];

test.each(moments)('a sound archive with changes serves in its place: %s', async (_, moment, revision) => {
  const { bucket, cluster, sound, damaged } = await begin('all');
  const found = await find(bucket, moment);
  expect(found).toMatchObject({ ...whole(cluster, revision), base: sound });
  expect(found.notes.join()).toContain(`${damaged} was left out`);
  expect(found.notes.join()).not.toMatch(WARNING);
});

test.each(moments)('it serves with a warning if nothing else has the moment: %s', async (_, moment, revision) => {
  for (const harm of ['gap', 'all'] as const) {
    const { bucket, cluster, damaged, between } = await begin(harm);
    if (harm === 'all') await bucket.damage(between!);
    const found = await find(bucket, moment);
    expect(found).toMatchObject({ ...whole(cluster, revision), base: damaged });
    expect(found.notes.join()).toMatch(WARNING);
  }
});

test('a later snapshot’s own history serves in its place', async () => {
  const { bucket, cluster } = await begin('none');
  const later = await cluster.snapshot({ compact: false });
  expect(await find(bucket, atRevision(5))).toMatchObject({ ...whole(cluster, 5), base: later });
});

test.each([{}, { proven: true }])('newest %j takes the archive that the list advises, and says why', async (newest) => {
  const { bucket, sound, damaged } = await begin('none');
  expect((await archive('list', ...(await bucket.flags()))).out).toContain(`key: ${sound}}`);
  const found = await findNewest(bucket, newest);
  expect(found).toMatchObject({ key: sound, notes: [expect.stringContaining(`${damaged} is noted as damaged`)] });
  expect(found.warnings).toBeUndefined();
});

test('newest takes it with a warning if it is the only one, but never as a verified one', async () => {
  const { bucket, sound, damaged } = await begin('none');
  await bucket.remove(sound);
  expect(await findNewest(bucket)).toMatchObject({ key: damaged, warnings: [expect.stringMatching(WARNING)] });
  expect(await findNewest(bucket, { proven: true })).toMatchObject({ key: '' });
});

test('export warns if it has to take it, and otherwise takes the sound one', async () => {
  const alone = await exportFrom((await begin('none')).bucket, '--cluster=prod/demo');
  expect(alone).toMatch(WARNING);
  expect(alone).toContain('revision 5');
  const beside = await exportFrom((await begin('all')).bucket, '--cluster=prod/demo');
  expect(beside).not.toMatch(WARNING);
  expect(beside).toMatch(/revision 7.*was left out/s);
});

test('export never chooses an outvoted archive', async () => {
  const { bucket } = await begin('none', { outvoted: true });
  expect(await exportFrom(bucket, '--cluster=prod/demo')).toMatch(/revision 3.*was left out/s);
});

test('a user who names it gets it, with a warning, and so do the Jobs of restores', async () => {
  const { bucket, sound, damaged } = await begin('none');
  expect(await exportFrom(bucket, `--key=${damaged}`)).toMatch(WARNING);
  const warned = { key: damaged, warnings: [expect.stringMatching(WARNING)] };
  expect(await runInBucket(bucket, { verb: 'verify', key: damaged })).toMatchObject(warned);
  expect(await runInBucket(bucket, { verb: 'moment', prefix: 'prod/demo/', moment: lastMoment })).toMatchObject(warned);
  expect((await runInBucket(bucket, { verb: 'verify', key: sound })).warnings).toBeUndefined();
});
