import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { Environment, StoreSpec } from '../../../src/archives/stores/store.ts';
import { startAzurite } from '../../archives/stores/azure/azurite.ts';
import { startFakeGcs } from '../../archives/stores/gcs/fake-gcs.ts';
import { startGoogleTokens } from '../../archives/stores/gcs/google-tokens.ts';
import { type Single, startSingle } from '../../etcd/single.ts';
import { newFolder } from '../../setup/folder.ts';
import { fill, jobsOf } from './store-jobs.ts';

let member: Single;
let folder: string;

beforeAll(async () => {
  folder = newFolder();
  member = await startSingle();
  await fill(member, 12);
});
afterAll(async () => {
  await member?.close();
});

/** The whole life of an archive, through the Jobs of its store. */
async function live(spec: StoreSpec, credentials: Environment): Promise<void> {
  const job = jobsOf(spec, credentials, folder);
  expect((await job({ verb: 'check' })).status).toBe(0);
  const saved = await job({
    verb: 'save',
    once: true,
    endpoints: [member.url],
    cluster: 'demo',
    key: 'ns/demo/a.snap',
  });
  expect(saved).toMatchObject({ status: 0, outcome: { keys: 12, revision: 13 } });
  expect(await job({ verb: 'verify', key: 'ns/demo/a.snap' })).toEqual(saved);
  expect(await job('fetch', '--key=ns/demo/a.snap', `--output=${folder}/a.snap`)).toEqual(saved);
  expect((await job({ verb: 'delete', key: 'ns/demo/a.snap' })).status).toBe(0);
  expect(await job({ verb: 'verify', key: 'ns/demo/a.snap' })).toMatchObject({
    status: 3,
    outcome: { error: { code: 'STORE_KEY_MISSING' } },
  });
}

test('an archive is saved, verified, fetched and deleted in Azure Blob Storage', async () => {
  const { endpoint, container, credentials, close } = await startAzurite();
  try {
    await live({ azure: { container, endpoint, prefix: 'prod' } }, credentials);
  } finally {
    await close();
  }
});

test('an archive is saved, verified, fetched and deleted in Google Cloud Storage', async () => {
  const account = await startGoogleTokens();
  const { endpoint, bucket, close } = await startFakeGcs();
  try {
    await live({ gcs: { bucket, endpoint, prefix: 'prod' } }, { GOOGLE_CREDENTIALS: account.keyFile() });
  } finally {
    account.close();
    await close();
  }
});
