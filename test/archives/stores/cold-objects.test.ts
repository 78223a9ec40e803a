import { afterEach, expect, test } from '@jest/globals';
import { AzureStore } from '../../../src/archives/stores/azure/azure.ts';
import type { Store } from '../../../src/archives/stores/store.ts';
import { DAY_MS } from '../../../src/base/time-units.ts';
import { closeStandIns, open, refuses, says, serve } from './s3/s3-stand-in.ts';

afterEach(closeStandIns);

async function ask(store: Store) {
  const listed = [];
  for await (const { isCold = false } of store.list('')) listed.push(isCold);
  return [...listed, (await store.head('k'))?.isCold ?? false];
}

const thawing = { 'x-amz-restore': 'ongoing-request="true"' };
const thawed = { 'x-amz-restore': 'ongoing-request="false", expiry-date="Fri, 01 Jan 2100 00:00:00 GMT"' };

test.each([
  ['STANDARD', 100, {}, false, false],
  ['GLACIER_IR', 100, {}, false, false],
  ['GLACIER', 1, {}, true, true],
  ['DEEP_ARCHIVE', 1, thawing, true, true],
  ['DEEP_ARCHIVE', 1, thawed, true, false],
  // A server that only borrows the name.
  ['GLACIER', 1, {}, true, false],
  ['INTELLIGENT_TIERING', 80, {}, false, false],
  ['INTELLIGENT_TIERING', 100, {}, true, false],
  ['INTELLIGENT_TIERING', 100, { 'x-amz-archive-status': 'ARCHIVE_ACCESS' }, true, true],
])('S3, %s after %d days with %j: cold by list %s, by head %s', async (name, days, headers, isListed, isCold) => {
  const time = new Date(Date.now() - days * DAY_MS).toISOString();
  const list = `<ListBucketResult><Contents><Key>k</Key><Size>1</Size><LastModified>${time}</LastModified><StorageClass>${name}</StorageClass></Contents></ListBucketResult>`;
  const object = says(200, 'x', { etag: '"e"', 'content-length': '1', 'x-amz-storage-class': name, ...headers });
  const endpoint = await serve((request, response) => {
    if (request.url?.includes('list-type')) says(200, list)(request, response);
    else (request.method === 'GET' && isCold ? refuses(403, 'InvalidObjectState') : object)(request, response);
  });
  expect(await ask(open(endpoint))).toEqual([isListed, isCold]);
});

test.each([
  ['Hot', false],
  ['Cold', false],
  ['Archive', true],
])('Azure, tier %s: cold %s', async (tier, isCold) => {
  const list = `<EnumerationResults><Blobs><Blob><Name>k</Name><Properties><AccessTierInferred>true</AccessTierInferred><AccessTier>${tier}</AccessTier></Properties></Blob></Blobs></EnumerationResults>`;
  const endpoint = await serve(says(200, list, { 'x-ms-request-id': '1', 'x-ms-access-tier': tier }));
  const tokens = async () => ({ value: 'in-tests', lifetime: 3600 });
  const store = new AzureStore({ account: 'a', container: 'snaps', endpoint }, {}, undefined, { tokens });
  expect(await ask(store).finally(() => store.close())).toEqual([isCold, isCold]);
});
