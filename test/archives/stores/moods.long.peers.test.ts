/** Tests servers of every kind that close connections, fall silent or are overloaded, at each request of each call. */
import { createHash } from 'node:crypto';
import { ListMultipartUploadsCommand, S3Client } from '@aws-sdk/client-s3';
import { afterAll, expect, test } from '@jest/globals';
import { AzureStore } from '../../../src/archives/stores/azure/azure.ts';
import { GcsStore } from '../../../src/archives/stores/gcs/gcs.ts';
import { S3Store } from '../../../src/archives/stores/s3/s3.ts';
import type { Store, StoreError } from '../../../src/archives/stores/store.ts';
import { collect, sampleState, stream } from '../format/samples.ts';
import { startAzurite } from './azure/azurite.ts';
import { startFakeGcs } from './gcs/fake-gcs.ts';
import {
  cutsTheAnswer,
  fallsSilent,
  losesTheAnswer,
  losesTheRequest,
  type Mood,
  type MoodyFront,
  type Said,
  says,
  saysNothing,
  startMoodyFront,
} from './moody-front.ts';
import { startS3 } from './s3/versitygw.ts';

interface Place {
  readonly front: MoodyFront;
  open(awayMs: number): Store;
  /** Uploads that were begun and are still on the server. */
  left(): Promise<readonly unknown[]>;
  close(): Promise<void>;
}

const idleMs = 300;
const tokens = async () => ({ value: 'in-tests', lifetime: 3600 });
const places: Readonly<Record<string, () => Promise<Place>>> = {
  s3: async () => {
    const server = await startS3();
    const front = await startMoodyFront(server.port);
    const { bucket, credentials, endpoint } = server;
    const direct = new S3Client({ endpoint, region: 'us-east-1', forcePathStyle: true, credentials });
    const spec = { bucket, endpoint: front.endpoint, forcePathStyle: true };
    return {
      front,
      open: (awayMs) => new S3Store(spec, { credentials, patience: { idleMs, completionMs: idleMs, awayMs } }),
      left: async () => (await direct.send(new ListMultipartUploadsCommand({ Bucket: bucket }))).Uploads ?? [],
      close: async () => {
        direct.destroy();
        await server.close();
      },
    };
  },
  azure: async () => {
    const { port, container, credentials, close } = await startAzurite();
    const front = await startMoodyFront(port);
    const spec = { container, endpoint: `${front.endpoint}/archives` };
    const open = (awayMs: number) => new AzureStore(spec, credentials, undefined, { idleMs, pauseMs: 10, awayMs });
    return { front, open, left: async () => [], close };
  },
  gcs: async () => {
    const { port, bucket, close } = await startFakeGcs();
    const front = await startMoodyFront(port, remembersUploads());
    const spec = { bucket, endpoint: front.endpoint };
    const open = (awayMs: number) => new GcsStore(spec, {}, undefined, { idleMs, pauseMs: 10, awayMs, tokens });
    return { front, open, left: async () => [], close };
  },
};

/**
 * Google answers the question how much it has of an upload, after it has stored the data under way. The emulator would
 * take that question for the end of the upload.
 */
function remembersUploads(): Parameters<typeof startMoodyFront>[1] {
  const last = new Map<string | undefined, Promise<Said>>();
  const none: Said = { status: 308, headers: {}, body: Buffer.alloc(0) };
  return async ({ url, headers }, far) => {
    const range = headers['content-range'];
    const before = last.get(url) ?? Promise.resolve(none);
    if (range === 'bytes */*') return before;
    const said = far();
    // A request that was lost on its way changes nothing.
    if (range !== undefined)
      last.set(
        url,
        said.catch(() => before),
      );
    return said;
  };
}

const small = Buffer.from('an archive of one request');
const large = sampleState(8 * 1024 * 1024 + 1);
const sha256 = (bytes: Uint8Array) => createHash('sha256').update(bytes).digest('hex');

/** Each key is new. */
let news = 0;
const putNew = async (store: Store, bytes: Uint8Array) =>
  (await store.put(`ns/new-${++news}`, stream(bytes), { isNew: true })).sizeBytes;

/** The results of all calls without faults. With faults, they must be the same. */
const calls: Readonly<Record<string, (store: Store) => Promise<unknown>>> = {
  'put in one request': async (store) => (await store.put('ns/new', stream(small))).sizeBytes,
  'put in parts': async (store) => (await store.put('ns/large', stream(large))).sizeBytes,
  'put a new key in one request': (store) => putNew(store, small),
  'put a new key in parts': (store) => putNew(store, large),
  get: async (store) => sha256(await collect((await store.get('ns/large')).chunks)),
  head: async (store) => (await store.head('ns/large'))?.sizeBytes,
  list: async (store) => {
    const keys = [];
    for await (const { key } of store.list('ns/l')) keys.push(key);
    return keys;
  },
  delete: async (store) => store.delete('ns/new'),
};

/** The first three can happen to any part of an upload, and the others to any answer with a body. */
const passing: Readonly<Record<string, Mood>> = {
  'loses the request': losesTheRequest,
  'loses the answer': losesTheAnswer,
  'says nothing': saysNothing,
  'has too much to do': says(503, { 'retry-after': '0' }),
  'asks to wait': says(429),
  'finds the request too slow': says(408),
  'cuts the answer': cutsTheAnswer,
  'falls silent midway': fallsSilent,
};

/** Faults that do not end, with the message for the user. */
const page = '<!DOCTYPE html><html><title>Sign in</title></html>';
const lasting: readonly (readonly [string, Mood, RegExp])[] = [
  ['loses connections', losesTheRequest, /^STORE_UNREACHABLE .*broke the connection; check spec\.\w+\.endpoint/],
  ['says nothing', saysNothing, /^STORE_UNREACHABLE .*check spec\.\w+\.endpoint.*no byte came or went for too long/],
  ['has too much to do', says(503, { 'retry-after': '3600' }), /^STORE_UNREACHABLE .*try again later/],
  ['is behind a proxy that limits the rate', says(429), /^STORE_UNREACHABLE .*try again later/],
  ['is behind a proxy that ends slow requests', says(408), /^STORE_UNREACHABLE .*try again later/],
  [
    'is a login page',
    says(200, { 'content-type': 'text/html' }, page),
    /^STORE_ANSWER_INVALID .*check spec\.\w+\.endpoint/,
  ],
];

const opened: Promise<Place>[] = [];
afterAll(async () => {
  for (const place of await Promise.all(opened)) {
    await place.front.close();
    await place.close();
  }
});

async function tryAll(kind: string): Promise<void> {
  opened.push(places[kind]!());
  const { front, open, left } = await opened.at(-1)!;
  const store = open(20_000);
  for (const [name, call] of Object.entries(calls)) {
    front.be(() => undefined);
    const expected = await call(store);
    const requests = front.asked.length;
    for (const [what, mood] of Object.entries(passing).slice(0, name.endsWith('in parts') ? 3 : undefined))
      for (let nth = 1; nth <= requests; nth += 1) {
        front.be((one) => (one === nth ? mood : undefined));
        const found = await call(store).catch((error: Error) => `${error.message}: ${front.asked}`);
        expect([kind, name, what, nth, found]).toEqual([kind, name, what, nth, expected]);
        expect([kind, name, what, nth, await left()]).toEqual([kind, name, what, nth, []]);
      }
  }
  store.close();
  const hasty = open(0);
  for (const [what, mood, words] of lasting)
    for (const [name, call] of Object.entries(calls)) {
      // Uploads in parts, and silent servers, take seconds for each case.
      if (name.endsWith('in parts') || (mood === saysNothing && name !== 'get')) continue;
      front.be(() => mood);
      const found = await call(hasty).catch(({ code, message }: StoreError) => `${code} ${message}`);
      expect([kind, name, what, found]).toEqual([kind, name, what, expect.stringMatching(words)]);
    }
  hasty.close();
}

// All at once, since most of the time is waiting.
test('any failing request is repeated, however it fails, and users get advice if that does not help', async () => {
  await Promise.all(Object.keys(places).map(tryAll));
});
