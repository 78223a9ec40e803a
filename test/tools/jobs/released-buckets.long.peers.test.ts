/**
 * Earlier releases have written snapshots and changes to each kind of bucket, and this version reads them.
 * @needs go history tar
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createReadStream, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from '@jest/globals';
import { changesPrefix } from '../../../src/archives/changes/change-keys.ts';
import { listChanges, listFolders } from '../../../src/archives/changes/list-changes.ts';
import { openStore } from '../../../src/archives/stores/open-store.ts';
import { bucketKinds, startBucket, type TestBucket } from '../../archives/stores/three-buckets.ts';
import { digest, readData, writeData } from '../../e2e/data.ts';
import { startSingle } from '../../etcd/single.ts';
import { releasedProgram } from '../../member/released-program.ts';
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
  const child = spawn(process.execPath, [await releasedProgram(), 'job', ...argv], { env });
  let output = '';
  for (const pipe of [child.stdout, child.stderr]) pipe.on('data', (chunk) => (output += chunk));
  const ended = once(child, 'close').then(([status]) => ({ status, output }));
  endings.push(() => child.kill('SIGKILL') && ended);
  return { ended, seen: async () => output };
}

/** The snapshot has several parts. */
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

test.each(bucketKinds)('%s: a snapshot and changes of the last release are restored with equal data', async (kind) => {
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

test.each(bucketKinds)('%s: each moment in what 0.6.0 wrote has its data', async (kind) => {
  const bucket = await startBucket(kind);
  const store = openStore(bucket.spec, { environment: bucket.credentials });
  endings.push(bucket.close, () => store.close());
  const folder = newFolder();
  const sample = join(import.meta.dirname, '../../archives/changes/testdata/released-store-0.6.0.tar.gz');
  execFileSync('tar', ['-xzf', sample, '-C', folder]);
  for (const key of globSync('**/*.{snap,json,log}', { cwd: join(folder, 'store') }))
    await store.put(key, createReadStream(join(folder, 'store', key)));
  const moments = readFileSync(join(folder, 'moments'), 'utf8').matchAll(/^embedded (\d+) /gm);
  const changes = (await listFolders(store, changesPrefix('ns', 'embedded')))[0]!.folder;
  const found: string[] = [];
  for (const [, revision] of moments) {
    const output = join(newFolder(), 'state');
    const flags = [
      '--key=ns/embedded/s-00000001.snap',
      `--changes=${changes}`,
      `--until=${revision}`,
      '--engine=Embedded',
    ];
    const job = jobsOf(bucket.spec, bucket.credentials, newFolder());
    expect(await job('fetch', ...flags, `--output=${output}`)).toMatchObject({ status: 0 });
    await using restored = await startMember('Embedded', `--restore-archive=${output}`, `--restore-until=${revision}`);
    const { items } = await readData(restored, ['k', 'k\0']);
    found.push(...items.map(({ value }) => Buffer.from(value, 'hex').toString()));
  }
  expect(found).toEqual(['v1', 'v2', 'v3']);
});
