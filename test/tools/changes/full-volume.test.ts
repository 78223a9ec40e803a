/**
 * The ways out of a volume that changes have filled.
 *
 * @needs root
 */
import { execFileSync } from 'node:child_process';
import { afterAll, expect, test } from '@jest/globals';
import { createLog } from '../../../src/base/log.ts';
import { DAY_MS, HOUR_MS } from '../../../src/base/time-units.ts';
import { follow } from '../../../src/tools/changes/follow.ts';
import { Bucket } from '../../archives/changes/archived-cluster.ts';
import { startSingle } from '../../etcd/single.ts';
import { newFolder } from '../../setup/folder.ts';
import { mountDisk } from '../../setup/mounts.ts';
import { until } from '../../setup/until.ts';
import { archive } from '../archive/run.ts';
import { folder, prefix } from './keeping/names.ts';
import { beginPod } from './keeping/pod.ts';
import { TestStore } from './keeping/stores.ts';

const mounted: string[] = [];
afterAll(() => {
  for (const path of mounted) execFileSync('umount', ['--lazy', path]);
});

function mount(): Bucket {
  const bucket = new Bucket();
  mountDisk(bucket.path, '64k');
  mounted.push(bucket.path);
  return bucket;
}

/** Resolves to the last revision that found room. */
async function fill(home: TestStore, first: number): Promise<number> {
  for (let revision = first; ; revision++)
    try {
      await home.write(revision, revision);
    } catch (error) {
      expect(error).toMatchObject({ code: 'STORE_FULL', message: expect.stringMatching(/keepDays.*delete-changes/) });
      return revision - 1;
    }
}

test('changes expire while nothing can be written, but for those of the last moment', async () => {
  const { clock, home, pod, keeping } = beginPod(mount().store);
  await home.snapshot(1);
  await home.write(2, 5);
  clock.time += HOUR_MS;
  await home.snapshot(5);
  const last = await fill(home, 6);
  await pod({ keepDays: 1 });
  keeping().noteFull(folder);
  await clock.pass(DAY_MS);
  await home.expectWhole(1, last);
  await clock.pass(1.2 * DAY_MS);
  expect(await home.describe()).not.toContain('2-5');
  await home.write(last + 1, last + 1);
  await home.expectWhole(5, last + 1);
});

test.each(['a lower keepDays', 'delete-changes'])('%s lets a pod go on that has found the volume full', async (way) => {
  const bucket = mount();
  let time = Date.now() - 5 * DAY_MS;
  const home = new TestStore({ now: () => time }, bucket.store);
  for (const revision of [2, 3, 4]) await home.write(revision, revision, { into: `${prefix}c0/` });
  time = Date.now();
  await fill(home, 2);
  const member = await startSingle();
  const stop = new AbortController();
  const keepDays = way === 'delete-changes' ? 7 : 1;
  const { report, ended } = await follow({
    clusters: [{ name: 'demo', prefix, engine: 'Embedded', endpoints: [member.url], everySeconds: 0.1, keepDays }],
    home: { store: home.store, packing: async () => ({}) },
    spool: newFolder(),
    stop: stop.signal,
    log: createLog({ write: () => {} }),
  });
  try {
    if (way === 'delete-changes') {
      await until('a full store', () => report().clusters[0]!.code === 'STORE_FULL');
      expect(await archive(way, ...(await bucket.flags()), '--cluster=ns/demo', '--force', '--yes')).toMatchObject({
        status: 0,
      });
    }
    await until('a stored revision', () => report().clusters[0]!.archivedRevision === 1);
  } finally {
    stop.abort();
    await ended;
    await member.close();
  }
});
