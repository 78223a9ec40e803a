import { afterEach, describe, expect, test } from '@jest/globals';
import { takeInventory } from '../../../../src/archives/stores/namespace-contents.ts';
import { stream } from '../../format/samples.ts';
import { closeStandIns, open, refuses, type Seen, says, serveUploads } from './s3-stand-in.ts';

afterEach(closeStandIns);

type Right = 'ListBucket' | 'PutObject' | 'GetObject';

/**
 * A bucket whose credentials have these rights, and only for keys below `only`. As S3 does, it checks the right before
 * it looks for the object.
 */
function bucketWith(rights: readonly Right[], only = '') {
  return serveUploads(({ method, path, query }: Seen) => {
    const right = query.has('list-type') ? 'ListBucket' : method === 'PUT' ? 'PutObject' : 'GetObject';
    const where = right === 'ListBucket' ? (query.get('prefix') ?? '') : path.slice('/snaps/'.length);
    if (!rights.includes(right) || !where.startsWith(only)) return refuses(403, 'AccessDenied', `not ${right}`);
    if (query.get('uploadId') === 'none') return refuses(404, 'NoSuchUpload');
    return right === 'GetObject' ? refuses(404, 'NoSuchKey') : undefined;
  });
}

test.each<[readonly Right[], readonly string[]]>([
  [['ListBucket', 'PutObject', 'GetObject'], []],
  [['ListBucket', 'PutObject'], ['may not read from it (s3:GetObject)']],
  [['ListBucket', 'GetObject'], ['may not write to it (s3:PutObject)']],
  [['PutObject', 'GetObject'], ['may not list it (s3:ListBucket)']],
  [['PutObject'], ['may not list it (s3:ListBucket)']],
])('credentials with %j are usable, and the message says what will not work', async (rights, lacking) => {
  const { endpoint, seen } = await bucketWith(rights);
  const store = open(endpoint);
  const notes = await store.check({ thorough: true, within: 'team/' });
  expect(notes).toEqual(lacking.map((words) => expect.stringContaining(words)));
  // The check has written nothing, and left no upload behind.
  expect(seen.filter(({ query, body }) => query.has('uploads') || body.length > 0)).toEqual([]);
});

test('credentials that may neither list nor write are refused, with the rights that they need', async () => {
  const { endpoint } = await bucketWith(['GetObject']);
  await expect(open(endpoint).check()).rejects.toMatchObject({
    code: 'STORE_ACCESS_DENIED',
    message: expect.stringContaining('they need the right s3:ListBucket, and s3:PutObject to take snapshots'),
  });
});

test('credentials for the prefix of one namespace are enough for its store', async () => {
  const { endpoint } = await bucketWith(['ListBucket', 'PutObject', 'GetObject'], 'backups/team/');
  const store = open(endpoint, undefined, { prefix: 'backups' });
  expect(await store.check({ thorough: true, within: 'team/' })).toEqual([]);
  await expect(store.check({ within: 'other/' })).rejects.toMatchObject({ code: 'STORE_ACCESS_DENIED' });
});

test('one request is enough to see that a bucket still exists', async () => {
  const { endpoint, seen } = await bucketWith(['ListBucket']);
  expect(await open(endpoint).check({ within: 'team/' })).toEqual([]);
  expect(seen).toHaveLength(1);
});

test('a wrong secret does not look like a missing right', async () => {
  const { endpoint, seen } = await serveUploads(() => refuses(403, 'SignatureDoesNotMatch'));
  await expect(open(endpoint).check({ thorough: true })).rejects.toThrow('does not belong to the access key id');
  expect(seen).toHaveLength(1);
  await expect(open(endpoint).put('k', stream(Buffer.from('x')))).rejects.toMatchObject({
    code: 'STORE_ACCESS_DENIED',
  });
});

describe('a bucket that can be listed works', () => {
  const isListing = ({ query }: Seen) => query.has('list-type');

  test('even if its server fails on a request for an upload that does not exist', async () => {
    const { endpoint } = await serveUploads((seen) => (isListing(seen) ? undefined : refuses(500, 'InternalError')));
    expect(await open(endpoint).check({ thorough: true, within: 'team/' })).toEqual([]);
  });

  test('even if the time is over before its rights are known', async () => {
    const stop = new AbortController();
    const late = () => stop.abort(new DOMException('late', 'TimeoutError'));
    const { endpoint } = await serveUploads((seen) => (isListing(seen) ? undefined : late));
    expect(await open(endpoint).check({ thorough: true, signal: stop.signal })).toEqual([]);
    expect(stop.signal.aborted).toBe(true);
  });

  test('but an aborted check gives no result', async () => {
    const stop = new AbortController();
    const { endpoint } = await serveUploads((seen) => (isListing(seen) ? undefined : () => stop.abort()));
    const checked = open(endpoint).check({ thorough: true, signal: stop.signal });
    await expect(checked).rejects.toMatchObject({ code: 'STORE_ABORTED' });
  });
});

describe('a server that refuses to read a missing object, as Ceph does under a condition on the prefix', () => {
  const [kept, deleted] = ['team/c/a-0badcafe.snap', 'team/c/b-0badcafe.snap'];

  async function openWith(keys: readonly string[], mayRead: boolean) {
    const { endpoint } = await serveUploads(({ method, path, query }) => {
      const listed = keys.filter((key) => key.startsWith(query.get('prefix') ?? ''));
      const contents = listed.map((key) => `<Contents><Key>${key}</Key></Contents>`).join('');
      if (query.has('list-type')) return says(200, `<ListBucketResult>${contents}</ListBucketResult>`);
      const isAllowed = method === 'PUT' || (mayRead && keys.includes(path.slice('/snaps/'.length)));
      return isAllowed ? undefined : refuses(403, 'AccessDenied');
    });
    return open(endpoint);
  }

  test('has lost a deleted archive, even if its facts are left', async () => {
    const store = await openWith([kept, `${deleted}.json`], true);
    const { presence } = await takeInventory(store, { namespace: 'team', expected: [{ key: kept }, { key: deleted }] });
    expect(presence).toEqual(['Stored', 'Missing']);
  });

  test('has not lost an archive that the credentials may not read', async () => {
    await expect((await openWith([kept], false)).head(kept)).rejects.toMatchObject({ code: 'STORE_ACCESS_DENIED' });
  });

  test.each([
    [[kept], true, []],
    [[kept], false, ['nothing can be verified or restored']],
    [[], true, ['or its server refuses only objects that do not exist']],
  ])('with the objects %j and the right to read (%s) gets the notes %j', async (keys, mayRead, notes) => {
    const found = await (await openWith(keys, mayRead)).check({ thorough: true, within: 'team/' });
    expect(found).toEqual(notes.map((words) => expect.stringContaining(words)));
  });
});
