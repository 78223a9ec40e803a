/** Each store understands the answers of its real services, and takes none of them for that of another server. */
import type { IncomingMessage } from 'node:http';
import { Readable } from 'node:stream';
import { afterEach, expect, test } from '@jest/globals';
import { openStore } from '../../../src/archives/stores/open-store.ts';
import type { Store } from '../../../src/archives/stores/store.ts';
import { stream } from '../format/samples.ts';
import {
  emptyLists,
  googleText,
  type Recorded,
  recordedAnswers,
  type Service,
  type Situation,
} from './recorded-answers.ts';
import { closeStandIns, says, serve } from './s3/s3-stand-in.ts';

const stores: Store[] = [];
afterEach(async () => {
  for (const store of stores.splice(0)) store.close();
  await closeStandIns();
});

const key = 'ns/a.snap';
const environment = { AWS_ACCESS_KEY_ID: 'in-tests', AWS_SECRET_ACCESS_KEY: 'in-tests', RAFTSMAN_STORE_PATIENCE: '0' };
const tokens = async () => ({ value: 'in-tests', lifetime: 3600 });
const placeOf = (service: Service) => (service === 'Google' ? 'gcs' : service === 'Azure' ? 'azure' : 's3');

async function openAt(service: Service, choose: (request: IncomingMessage) => Recorded): Promise<Store> {
  const endpoint = await serve((request, response) => {
    const { status, body, headers } = choose(request);
    says(status, body, headers)(request, response);
  });
  const specs = {
    s3: { s3: { bucket: 'snaps', endpoint, forcePathStyle: true } },
    gcs: { gcs: { bucket: 'snaps', endpoint } },
    azure: { azure: { account: 'a', container: 'snaps', endpoint: `${endpoint}/a` } },
  };
  const store = openStore(specs[placeOf(service)], { environment, tokens });
  stores.push(store);
  return store;
}

const isList = ({ method, url = '' }: IncomingMessage) => method === 'GET' && /list-type=|comp=list|\/o\/?\?/.test(url);
const openEmpty = (service: Service, answer: Recorded) =>
  openAt(service, (request) => (isList(request) ? emptyLists[placeOf(service)] : answer));
const create = (store: Store) => store.put(key, stream(Buffer.from('x')), { isNew: true });
const list = (store: Store) => Readable.from(store.list('ns/')).toArray();

/** Describes an object in the words of all three protocols. */
const existing: Recorded = {
  status: 200,
  headers: { etag: '"e"', 'x-ms-request-id': '1', 'content-type': 'application/json' },
  body: JSON.stringify({ kind: 'storage#object', name: key, size: '3', etag: 'e' }),
};

type Expectation = (service: Service, answer: Recorded) => Promise<void>;

const failsEveryCall =
  (error: Record<string, unknown>): Expectation =>
  async (service, answer) => {
    const store = await openAt(service, () => answer);
    const calls = [store.check(), store.head(key), store.get(key), create(store), store.delete(key), list(store)];
    expect(await Promise.allSettled(calls)).toMatchObject(calls.map(() => ({ reason: error })));
  };

const expectations: Readonly<Record<Situation, Expectation>> = {
  async 'missing object'(service, answer) {
    expect(await (await openEmpty(service, answer)).head(key)).toBeUndefined();
    await expectations['missing download'](service, answer);
  },
  async 'missing download'(service, answer) {
    await expect((await openEmpty(service, answer)).get(key)).rejects.toMatchObject({ code: 'STORE_KEY_MISSING' });
  },
  'missing bucket': failsEveryCall({ code: 'STORE_BUCKET_MISSING' }),
  denied: failsEveryCall({ code: 'STORE_ACCESS_DENIED', lacksRight: true }),
  throttled: failsEveryCall({ code: 'STORE_UNREACHABLE', retryAfterMs: expect.any(Number) }),
  'expired token': failsEveryCall({ code: 'STORE_ACCESS_DENIED', lacksRight: false }),
  async 'bucket in the path'(service, answer) {
    const store = await openAt(service, () => answer);
    const reason = { lacksRight: false, message: expect.stringContaining('forcePathStyle to false') };
    expect(await Promise.allSettled([store.check(), create(store)])).toMatchObject([{ reason }, { reason }]);
  },
  async 'full bucket'(service, answer) {
    await expect(create(await openEmpty(service, answer))).rejects.toMatchObject({
      code: 'STORE_FULL',
      lacksRight: false,
    });
  },
  async 'failed condition'(service, answer) {
    const store = await openAt(service, ({ method }) => (method === 'PUT' || method === 'POST' ? answer : existing));
    await expect(create(store)).rejects.toMatchObject({ code: 'STORE_KEY_TAKEN', cause: { code: 'STORE_FAILED' } });
  },
  async 'unknown condition'(service, answer) {
    let uploads = 0;
    const store = await openAt(service, ({ headers }) => {
      uploads += 1;
      return headers['if-none-match'] ? answer : { ...existing, body: '' };
    });
    for (let count = 0; count < 10; count++) await create(store);
    expect(uploads).toBe(11);
  },
  async 'empty list'(service, answer) {
    const store = await openAt(service, () => answer);
    expect([await list(store), await store.check()]).toEqual([[], []]);
  },
};

test.each(recordedAnswers.map(([service, situation, answer]) => ({ service, situation, answer })))(
  '$service: $situation, with status $answer.status',
  ({ service, situation, answer }) => expectations[situation](service, answer),
);

test.each([
  [403, true],
  [401, false],
])('Google’s line of text refuses a download with status %i too', async (status, lacksRight) => {
  const store = await openEmpty('Google', googleText(status));
  await expect(store.get(key)).rejects.toMatchObject({ code: 'STORE_ACCESS_DENIED', lacksRight });
});

test.each(['<html>Sign in</html>', '<h1>Not here</h1>', '{"message":"no route"}', ''])(
  'a download that is refused with %j has not reached Google',
  async (body) => {
    const store = await openEmpty('Google', { ...googleText(404), body });
    await expect(store.get(key)).rejects.toMatchObject({ code: 'STORE_ANSWER_INVALID' });
  },
);

test('a web server that answers a list with a line of text is no missing bucket of Google', async () => {
  const store = await openAt('Google', () => googleText(404));
  await expect(store.check()).rejects.toMatchObject({ code: 'STORE_ANSWER_INVALID' });
});
