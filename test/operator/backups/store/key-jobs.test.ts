/**
 * Which archives of a volume the store's Jobs read to try the encryption keys. The Jobs are real, without their pods.
 */

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { timestamp } from '../../../../src/api/timestamp.ts';
import { HOUR_MS } from '../../../../src/base/time-units.ts';
import { keyOf } from '../../../../src/kube/objects.ts';
import { KeyChecks } from '../../../../src/operator/backups/store/key-checks.ts';
import { checkJob, readCheck } from '../../../../src/operator/backups/store/store-check.ts';
import { readRequest } from '../../../../src/operator/resources/jobs/job-state.ts';
import { runJob } from '../../../../src/tools/jobs/job-command.ts';
import { ArchivedCluster, Bucket } from '../../../archives/changes/archived-cluster.ts';
import { manualClock } from '../../../base/manual-clock.ts';
import { newFolder } from '../../../setup/folder.ts';
import { toArguments } from '../../../tools/jobs/job-arguments.ts';
import { backup, encrypted } from '../../resources/backups.ts';
import { fakeDependencies } from '../../resources/fake-dependencies.ts';
import { meta, now, settings, storeOf } from '../../resources/objects.ts';

test('a Job reads only archives without a result. One that may have got an earlier Secret is repeated', async () => {
  const bucket = new Bucket();
  const cluster = new ArchivedCluster(bucket);
  const archives: string[] = [];
  for (const id of ['first', 'second', 'third']) {
    cluster.packing = { key: { id, key: Buffer.alloc(32, 1) } };
    archives.push(await cluster.write(`a=${id}`).snapshot());
  }
  const [found, ...snapshots] = archives.map((key, at) => backup(`n${at}`, 1, { status: { key } })).reverse();
  const folder = newFolder();
  mkdirSync(join(folder, 'keys'));
  writeFileSync(join(folder, 'keys/k'), Buffer.alloc(32, 2));
  const env = {
    RAFTSMAN_STORE: JSON.stringify(encrypted),
    RAFTSMAN_STORE_MOUNT: bucket.path,
    RAFTSMAN_STORE_KEYS: join(folder, 'keys'),
    RAFTSMAN_TERMINATION_LOG: join(folder, 'result'),
    RAFTSMAN_PROGRESS_PORT: '0',
  };
  const store = storeOf('s', true, encrypted);
  const key = keyOf(store);
  const clock = manualClock(now.getTime());
  const deps = fakeDependencies({ clock, views: { snapshots: { byIndex: () => snapshots } } });
  const checks = new KeyChecks(deps, 'Any', () => {});

  /** Resolves to the key that each of the archives lacks that the Job has read. */
  async function runNextJob() {
    checks.follow(key, store, '1');
    const manifest = checkJob(store, 'check', settings, snapshots, undefined, checks.questionOf(key));
    const job = { ...manifest, metadata: meta('check', { creationTimestamp: timestamp(new Date(clock.now())) }) };
    const { verb, archives: asked, tryKeys } = readRequest(job as never, 'check')!;
    expect(
      await runJob(toArguments({ verb, archives: asked, tryKeys }), env, { stdout: () => {}, stderr: () => {} }),
    ).toBe(0);
    const result = JSON.parse(readFileSync(env.RAFTSMAN_TERMINATION_LOG, 'utf8'));
    const finding = readCheck(job as never, { kind: 'succeeded', result } as never, '')!;
    const tried = 'triedKeys' in finding ? finding.triedKeys : undefined;
    checks.leaveToJob(key, tried);
    await clock.advance(6 * HOUR_MS);
    return Object.fromEntries(tried!.archives.map((archive, at) => [archives.indexOf(archive), tried!.results[at]]));
  }

  expect(await runNextJob()).toEqual({ 0: 'first', 1: 'second' });
  expect(await runNextJob()).toEqual({ 0: 'first', 1: 'second' });
  expect(await runNextJob()).toEqual({});
  snapshots.push(found!);
  expect(await runNextJob()).toEqual({ 2: 'third' });
  expect(await runNextJob()).toEqual({});
});
