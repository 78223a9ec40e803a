/**
 * Raftsman 0.6.0 writes a snapshot and changes to each kind of bucket, and this version reads them as a restore does.
 * @needs go history tar
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { afterEach, expect, test } from '@jest/globals';
import { changesPrefix } from '../../../src/archives/changes/change-keys.ts';
import { listChanges, listFolders } from '../../../src/archives/changes/list-changes.ts';
import { openStore } from '../../../src/archives/stores/open-store.ts';
import { bucketKinds, startBucket, type TestBucket } from '../../archives/stores/three-buckets.ts';
import { digest, readData, writeData } from '../../e2e/data.ts';
import { startSingle } from '../../etcd/single.ts';
import { programAt } from '../../member/released-program.ts';
import { newFolder } from '../../setup/folder.ts';
import { until } from '../../setup/until.ts';
import { startMember } from './moment/rebuilt-moments.ts';
import { jobsOf } from './store-jobs.ts';

const [key, prefix] = ['ns/demo/a-0badcafe.snap', changesPrefix('ns', 'demo')];
const endings: (() => unknown)[] = [];
afterEach(async () => {
  for (const end of endings.splice(0).reverse()) await end();
});

async function startReleasedJob({ spec, credentials }: TestBucket, argv: readonly string[], more = {}) {
  const env = {
    ...credentials,
    ...more,
    RAFTSMAN_STORE: JSON.stringify(spec),
    RAFTSMAN_PROGRESS_PORT: '0',
    RAFTSMAN_TERMINATION_LOG: join(newFolder(), 'termination'),
  };
  const child = spawn(process.execPath, [await programAt('7906b834'), 'job', ...argv], { env });
  let output = '';
  for (const pipe of [child.stdout, child.stderr]) pipe.on('data', (chunk) => (output += chunk));
  const ended = once(child, 'close').then(([status]) => ({ status, output }));
  endings.push(() => child.kill('SIGKILL') && ended);
  return { ended, seen: async () => output };
}

/** The snapshot has several parts. It is saved without `--once`, with which 0.6.0 fails at Google. */
async function backUpWithReleased(bucket: TestBucket, url: string) {
  const store = openStore(bucket.spec, { environment: bucket.credentials });
  endings.push(() => store.close());
  const early = await writeData({ url }, 'early', 1500, 7000);
  const save = await startReleasedJob(bucket, ['save', `--endpoints=${url}`, '--cluster=demo', `--key=${key}`]);
  expect(await save.ended).toEqual({ status: 0, output: expect.any(String) });
  const cluster = { name: 'demo', prefix, engine: 'Embedded', endpoints: [url], everySeconds: 0.1, keepDays: 7 };
  const { seen } = await startReleasedJob(bucket, ['follow', `--spool=${newFolder()}`], {
    RAFTSMAN_CLUSTERS: JSON.stringify([cluster]),
  });
  const untilStored = (revision: number) =>
    until('changes in the store', async () => (await listChanges(store, prefix)).some(({ last }) => last >= revision), {
      seen,
    });
  await untilStored(early.revision);
  const { revision } = await writeData({ url }, 'late', 60);
  await untilStored(revision);
  return { revision, folder: (await listFolders(store, prefix))[0]!.folder };
}

test.each(bucketKinds)('%s: a snapshot and changes of 0.6.0 are restored with equal data', async (kind) => {
  const [bucket, member] = await Promise.all([startBucket(kind), startSingle()]);
  endings.push(bucket.close, member.close);
  const { revision, folder } = await backUpWithReleased(bucket, member.url);
  const output = join(newFolder(), 'state');
  const flags = [
    `--key=${key}`,
    `--changes=${folder}`,
    `--until=${revision}`,
    '--engine=Embedded',
    `--output=${output}`,
  ];
  expect(await jobsOf(bucket.spec, bucket.credentials, newFolder())('fetch', ...flags)).toMatchObject({ status: 0 });
  await using restored = await startMember('Embedded', `--restore-archive=${output}`, `--restore-until=${revision}`);
  const [{ items }, original] = await Promise.all([readData(restored), readData(member)]);
  expect([items.length, digest(items)]).toEqual([1404, digest(original.items)]);
});
