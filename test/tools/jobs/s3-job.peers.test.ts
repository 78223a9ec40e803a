import { readFile } from 'node:fs/promises';
import { afterAll, beforeAll, beforeEach, expect, jest, test } from '@jest/globals';
import type { ArchiveResult } from '../../../src/archives/contract/job-result.ts';
import { S3Store } from '../../../src/archives/stores/s3/s3.ts';
import type { Log } from '../../../src/base/log.ts';
import { refuseOthers } from '../../../src/tools/jobs/archives-by-name.ts';
import { stream } from '../../archives/format/samples.ts';
import { type CuttingProxy, startCuttingProxy } from '../../archives/stores/cutting-proxy.ts';
import { type S3Server, startS3 } from '../../archives/stores/s3/versitygw.ts';
import { type Single, startSingle } from '../../etcd/single.ts';
import { newFolder } from '../../setup/folder.ts';
import type { Asked } from './job-arguments.ts';
import { startRefusingFront } from './refusing-front.ts';
import { fill, jobsOf, type StoreJob } from './store-jobs.ts';

let member: Single;
let server: S3Server;
let proxy: CuttingProxy;
let folder: string;
let direct: S3Store;

beforeAll(async () => {
  folder = newFolder();
  member = await startSingle();
  server = await startS3();
  proxy = await startCuttingProxy(server.port);
  const { bucket, endpoint, credentials } = server;
  direct = new S3Store({ bucket, endpoint, forcePathStyle: true }, { credentials });
  await fill(member, 24);
});
beforeEach(() => proxy.heal());
afterAll(async () => {
  direct?.close();
  await proxy?.close();
  await server?.close();
  await member?.close();
});

const job: StoreJob = (...asked) => jobAt(proxy.endpoint, ...asked);

function jobAt(endpoint: string, ...asked: Asked) {
  const { bucket, credentials } = server;
  const environment = {
    AWS_ACCESS_KEY_ID: credentials.accessKeyId,
    AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey,
  };
  return jobsOf({ s3: { bucket, endpoint, forcePathStyle: true } }, environment, folder)(...asked);
}

test('save, verify, fetch and delete work with a bucket as with a volume', async () => {
  const saved = await job({ verb: 'save', endpoints: [member.url], cluster: 'demo', key: 'ns/demo/a.tar.gz' });
  expect(saved).toMatchObject({ status: 0, outcome: { keys: 24, revision: 25 } });
  expect(await job({ verb: 'verify', key: 'ns/demo/a.tar.gz' })).toEqual(saved);
  expect(await job('fetch', '--key=ns/demo/a.tar.gz', `--output=${folder}/a.tar.gz`)).toEqual(saved);
  expect((await job({ verb: 'delete', key: 'ns/demo/a.tar.gz' })).status).toBe(0);
  expect(await direct.head('ns/demo/a.tar.gz')).toBeUndefined();
});

test('if a store fails midway, the job fails but can be retried, and no half archive remains', async () => {
  proxy.cutAfter(12_000_000);
  expect(await job({ verb: 'save', endpoints: [member.url], key: 'cut' })).toMatchObject({
    status: 1,
    outcome: { error: { code: 'STORE_UNREACHABLE', permanent: false } },
  });
  expect(await direct.head('cut')).toBeUndefined();
  proxy.heal();
  expect((await job({ verb: 'save', endpoints: [member.url], key: 'cut' })).status).toBe(0);
  for (const request of [{ verb: 'verify' }, { verb: 'fetch', output: `${folder}/cut.tar.gz` }] as const) {
    proxy.cutAfter(12_000_000);
    expect(await job({ ...request, key: 'cut' })).toMatchObject({
      status: 1,
      outcome: { error: { code: 'STORE_UNREACHABLE', permanent: false } },
    });
    proxy.heal();
  }
  await expect(readFile(`${folder}/cut.tar.gz`)).rejects.toMatchObject({ code: 'ENOENT' });
});

test('credentials that may write but not read are enough for snapshots; a store that refuses deletions is asked once', async () => {
  const front = await startRefusingFront(server.port);
  try {
    front.refuse('HEAD');
    const saved = await jobAt(front.endpoint, { verb: 'save', endpoints: [member.url], key: 'written-only' });
    expect(saved).toMatchObject({ status: 0, outcome: { keys: 24 } });
    expect((await direct.head('written-only'))?.sizeBytes).toBe((saved.outcome as ArchiveResult).sizeBytes);
    front.refuse('DELETE');
    expect(await jobAt(front.endpoint, { verb: 'delete', key: 'written-only' })).toMatchObject({
      status: 3,
      outcome: { error: { code: 'STORE_ACCESS_DENIED', permanent: true } },
    });
    front.refuse('GET');
    const log = { warn: jest.fn() } as unknown as Log;
    const signal = new AbortController().signal;
    const { bucket, credentials } = server;
    const store = new S3Store({ bucket, endpoint: front.endpoint, forcePathStyle: true }, { credentials });
    await refuseOthers(store, { prefix: 'ns/a-', own: 'ns/a-00000001.snap', signal, log });
    expect(log.warn).toHaveBeenCalledWith(expect.stringContaining('may not list the store'), expect.anything());
    store.close();
    expect(await jobAt(front.endpoint, { verb: 'find', prefix: 'ns/a-' })).toMatchObject({
      outcome: { error: { code: 'STORE_ACCESS_DENIED' } },
    });
  } finally {
    await front.close();
  }
});

test('if two Kubernetes clusters write to one prefix, neither changes archives of the other, nor files of other programs with similar names', async () => {
  const keyOf = (uid: string) => `shared/demo/nightly-29921940-${uid}.snap`;
  const [mine, theirs, strange] = ['aaaaaaaa', 'bbbbbbbb', 'cccccccc'].map(keyOf) as [string, string, string];
  const facts = (key: string) => key.replace('snap', 'json');
  const put = (key: string, text: string) => direct.put(key, stream(Buffer.from(text)));
  for (const key of [strange, facts(strange)]) await put(key, 'a stranger’s');
  const save = (key: string) => job({ verb: 'save', endpoints: [member.url], cluster: 'demo', key, once: true });
  const others = async () => {
    const found: string[] = [];
    for await (const { key, etag } of direct.list('shared/'))
      if (!key.includes('aaaaaaaa')) found.push(`${key} ${etag}`);
    return found;
  };
  expect((await save(theirs)).status).toBe(0);
  const before = await others();
  expect(before).toHaveLength(4);
  const saved = await save(mine);
  expect(saved).toMatchObject({ status: 0, outcome: { key: mine } });
  expect(await job({ verb: 'verify', key: mine, note: 'Checksum' })).toMatchObject({ status: 0 });
  expect(await job({ verb: 'check', prefix: 'shared/' })).toMatchObject({
    status: 0,
    outcome: { contents: { count: 3 } },
  });
  const newest = await job({ verb: 'find', newest: { proven: true }, prefix: 'shared/demo/' });
  expect(newest).toMatchObject({ status: 0, outcome: { key: mine } });
  // Users choose this name, and another user may have chosen it before. So it must be free.
  const named = await job({
    verb: 'save',
    endpoints: [member.url],
    key: mine,
    refuseOthers: 'shared/demo/nightly-29921940-',
  });
  expect(named).toMatchObject({ status: 3, outcome: { error: { code: 'JOB_TAKEN_BEFORE' } } });
  expect((await job({ verb: 'delete', key: mine })).status).toBe(0);
  expect(await others()).toEqual(before);
  expect(await direct.head(mine)).toBeUndefined();
});
