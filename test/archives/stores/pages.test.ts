/** Tests lists with many pages, in the form of each cloud. */
import { Readable } from 'node:stream';
import { afterEach, expect, test } from '@jest/globals';
import { AzureStore } from '../../../src/archives/stores/azure/azure.ts';
import { GcsStore } from '../../../src/archives/stores/gcs/gcs.ts';
import type { Store } from '../../../src/archives/stores/store.ts';
import { survey } from '../../../src/archives/stores/survey-archives.ts';
import { closeStandIns, open as openS3, serve } from './s3/s3-stand-in.ts';

const pages = 40;
const onPage = 25;
const modifiedAt = new Date('2026-01-01T00:00:00Z');

afterEach(closeStandIns);

const keysOn = (page: number) =>
  Array.from({ length: onPage }, (_, at) => `ns/demo/nightly-${29_400_000 + page * onPage + at}-0badcafe.snap`);

/** `next`: the mark of the next page. Empty on the last page. */
type Page = (keys: readonly string[], next: string) => string;
const tokens = async () => ({ value: 'in-tests', lifetime: 3600 });
const kinds: Readonly<Record<string, readonly [string, Page, (endpoint: string) => Store]>> = {
  s3: [
    'continuation-token',
    (keys, next) =>
      `<ListBucketResult><IsTruncated>${next !== ''}</IsTruncated><NextContinuationToken>${next}</NextContinuationToken>${keys
        .map(
          (key) =>
            `<Contents><Key>${key}</Key><LastModified>${modifiedAt.toISOString()}</LastModified><Size>7</Size></Contents>`,
        )
        .join('')}</ListBucketResult>`,
    (endpoint) => openS3(endpoint),
  ],
  azure: [
    'marker',
    (keys, next) =>
      `<EnumerationResults><Blobs>${keys
        .map(
          (key) =>
            `<Blob><Name>${key}</Name><Properties><Last-Modified>${modifiedAt.toUTCString()}</Last-Modified><Content-Length>7</Content-Length></Properties></Blob>`,
        )
        .join('')}</Blobs><NextMarker>${next}</NextMarker></EnumerationResults>`,
    (endpoint) => new AzureStore({ account: 'a', container: 'snaps', endpoint }, {}, undefined, { tokens }),
  ],
  gcs: [
    'pageToken',
    (keys, nextPageToken) =>
      JSON.stringify({
        kind: 'storage#objects',
        ...(nextPageToken ? { nextPageToken } : {}),
        items: keys.map((name) => ({ name, size: '7', updated: modifiedAt.toISOString() })),
      }),
    (endpoint) => new GcsStore({ bucket: 'snaps', endpoint }, {}, undefined, { tokens }),
  ],
};

test.each(Object.keys(kinds))(
  '%s: the archives of a bucket are counted over all its pages, and each page is requested once',
  async (kind) => {
    const [mark, page, open] = kinds[kind]!;
    let asked = 0;
    const endpoint = await serve((request, response) => {
      const at = Number(new URL(request.url ?? '', 'http://store').searchParams.get(mark) ?? 0);
      asked += 1;
      const next = at + 1 < pages ? String(at + 1) : '';
      response.writeHead(200, { 'x-ms-request-id': '1' }).end(page(keysOn(at), next));
    });
    const store = open(endpoint);
    const { count, bytes, newest } = await survey(store, { max: 1 });
    store.close();
    expect([count, bytes, asked]).toEqual([pages * onPage, 7 * pages * onPage, pages]);
    expect(newest.map(({ key }) => key)).toEqual(keysOn(pages - 1).slice(-1));
  },
);

const entry = '<Contents><Key>ns/demo/one.snap</Key><Size>7</Size></Contents>';

test.each([
  ['no token', ''],
  ['an empty token', '<NextContinuationToken/>'],
  ['the token of the same page', '<NextContinuationToken>same</NextContinuationToken>'],
])('s3: a truncated list with %s is an error', async (_, token) => {
  let asked = 0;
  const endpoint = await serve((_request, response) => {
    // A client that misses the fault must end too.
    const rest = ++asked < 5 ? `<IsTruncated>true</IsTruncated>${token}` : '';
    response.end(`<ListBucketResult>${rest}${entry}</ListBucketResult>`);
  });
  const store = openS3(endpoint);
  await expect(
    Readable.from(store.list('ns/'))
      .toArray()
      .finally(() => store.close()),
  ).rejects.toMatchObject({
    code: 'STORE_FAILED',
    message: expect.stringContaining('incomplete list'),
  });
});
