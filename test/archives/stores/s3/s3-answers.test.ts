import { once } from 'node:events';
import { afterEach, describe, expect, test } from '@jest/globals';
import type { SilenceLimits } from '../../../../src/archives/stores/s3/s3-exchange.ts';
import { sampleState, stream } from '../../format/samples.ts';
import { type Answer, closeStandIns, listing, open, refuses, says, serve } from './s3-stand-in.ts';

const mebibyte = 1024 * 1024;

afterEach(closeStandIns);

const login = '<!DOCTYPE html><html><title>Sign in</title></html>';

describe('a server in place of S3', () => {
  test.each([
    ['an HTML page', 200, login],
    ['an HTML page', 404, '<html>404 Not Found</html>'],
    ['an HTML page', 403, login],
    ['nothing', 200, ''],
    ['nothing', 200, '\n \n'],
    ['JSON', 200, '{"status":"ok"}'],
    ['a text', 200, 'It works!'],
    ['XML that S3 does not give', 200, '<rss/>'],
    ['XML that S3 does not give', 200, '<Error><Code>Odd</Code></Error>'],
  ])('is refused if it gives %s with status %i: %j', async (kind, status, body) => {
    const endpoint = await serve(says(status, body));
    await expect(open(endpoint).check()).rejects.toMatchObject({
      code: 'STORE_ANSWER_INVALID',
      message: `${endpoint} is no S3 server, or a proxy answers in its place: it answers with ${kind} and status ${status}; check spec.s3.endpoint`,
    });
  });

  test.each([
    [400, 'Client sent an HTTP request to an HTTPS server.', 'speaks https: let spec.s3.endpoint begin with https://'],
    [400, '<html>The plain HTTP request was sent to HTTPS port</html>', 'let spec.s3.endpoint begin with https://'],
    [200, '<ListAllMyBucketsResult/>', 'set spec.s3.forcePathStyle to true'],
    [407, '', 'asks for a user and a password: put its URL with both into a Secret'],
  ])('may be S3 that was asked in the wrong way: status %i, %s', async (status, body, words) => {
    await expect(open(await serve(says(status, body))).check()).rejects.toThrow(words);
  });

  test('is accepted if it gives a listing', async () => {
    await open(await serve(says(200, listing))).check();
    await open(await serve(says(200, `\uFEFF${listing}`))).check();
  });

  test('cannot make a store read more than a listing can have, and its connection is closed', async () => {
    for (const [start, unit] of [
      ['<ListBucketResult>', '<a/>'],
      ['<ListBucketResult>', 'x'],
      ['<Error>', '<a>'],
    ] as const) {
      const body = start + unit.repeat((16 * mebibyte) / unit.length);
      const cut: Promise<unknown>[] = [];
      const status = start === '<Error>' ? 403 : 200;
      const endpoint = await serve((_, response) => {
        cut.push(once(response, 'close').then(() => response.writableFinished));
        response.writeHead(status).end(body);
      });
      const check = open(endpoint).check();
      if (status === 200) await check;
      else await expect(check).rejects.toThrow('more than 2 MiB and status 403');
      const keys = async () => {
        for await (const _ of open(endpoint).list('')) throw new Error('nothing is listed');
      };
      await expect(keys()).rejects.toThrow('it answers with more than 2 MiB');
      expect(await Promise.all(cut)).toEqual([false, false]);
    }
  });

  test('is not followed to another address, which is named', async () => {
    let followed = 0;
    const elsewhere = await serve((_, response) => {
      followed += 1;
      response.end(listing);
    });
    const redirect =
      '<Error><Code>PermanentRedirect</Code><Endpoint>snaps.s3.eu-central-1.example.org</Endpoint></Error>';
    const cases: [Answer, string][] = [
      [
        says(302, '', { location: `${elsewhere}/login` }),
        `it names ${elsewhere}/login: if that is right, set spec.s3.endpoint`,
      ],
      [
        says(301, redirect, { 'x-amz-bucket-region': 'eu-central-1' }),
        'the bucket is in region eu-central-1: set spec.s3.region; it names snaps.s3.eu-central-1.example.org',
      ],
      [says(307, ''), 'check spec.s3.endpoint and spec.s3.region'],
    ];
    for (const [answer, message] of cases) {
      const store = open(await serve(answer));
      for (const call of [store.check(), store.get('k'), store.put('k', stream(Buffer.from('x')))]) {
        await expect(call).rejects.toMatchObject({
          code: 'STORE_REDIRECTED',
          message: expect.stringContaining(message),
        });
      }
    }
    expect(followed).toBe(0);
  });

  test('is not believed when it says that an archive is missing, or was written', async () => {
    for (const answer of [says(200, login), says(404, login)]) {
      const store = open(await serve(answer));
      await expect(store.delete('k')).rejects.toMatchObject({ code: 'STORE_ANSWER_INVALID' });
      await expect(store.put('k', stream(Buffer.from('x')))).rejects.toMatchObject({ code: 'STORE_ANSWER_INVALID' });
    }
    await open(await serve(says(204, ''))).delete('k');
  });

  test('that has moved an archive to Glacier does not look like one that refuses the credentials', async () => {
    await expect(open(await serve(refuses(403, 'InvalidObjectState'))).get('k')).rejects.toMatchObject({
      code: 'STORE_KEY_COLD',
      message: expect.stringContaining('restore the object there, then try again. Details: InvalidObjectState'),
    });
  });

  test('is asked again if it cannot answer just now', async () => {
    let asked = 0;
    const passing = await serve((request, response) => {
      asked += 1;
      says(asked < 3 ? 502 : 200, asked < 3 ? '<html>Bad Gateway</html>' : listing)(request, response);
    });
    await open(passing).check();
    const endpoint = await serve(says(503, login));
    await expect(open(endpoint).check()).rejects.toMatchObject({
      code: 'STORE_UNREACHABLE',
      message: expect.stringContaining('it answers with status 503'),
    });
  });
});

describe('a server that falls silent', () => {
  const short: SilenceLimits = { idleMs: 50, completionMs: 60_000 };

  test('after it has received an archive is given up after three tries', async () => {
    let puts = 0;
    const endpoint = await serve((request, response) => {
      if (request.method !== 'PUT') return says(200, listing)(request, response);
      puts += 1;
      request.resume();
    });
    await expect(open(endpoint, short).put('k', stream(sampleState(100_000)))).rejects.toMatchObject({
      code: 'STORE_UNREACHABLE',
      message: expect.stringContaining('no byte came or went for too long'),
    });
    expect(puts).toBe(3);
  });

  test('in the middle of an archive ends the reading, while the reader may be slow', async () => {
    const bytes = sampleState(16 * mebibyte);
    const whole = await serve((_, response) => response.writeHead(200, { 'content-length': bytes.length }).end(bytes));
    // A busy machine must be able to send 16 MiB without a pause of this length.
    const patient = { ...short, idleMs: 500 };
    const { chunks } = await open(whole, patient).get('k');
    let length = 0;
    for await (const chunk of chunks) {
      // The reader pauses for longer than the server may be silent.
      if (length === 0) await new Promise((resolve) => setTimeout(resolve, patient.idleMs * 5));
      length += chunk.length;
    }
    expect(length).toBe(bytes.length);
    const half = await serve((_, response) => response.writeHead(200, { 'content-length': 2000 }).write('half'));
    const broken = await open(half, short).get('k');
    await expect(
      (async () => {
        for await (const _ of broken.chunks);
      })(),
    ).rejects.toMatchObject({ code: 'STORE_UNREACHABLE' });
  });

  test('while it joins the parts of an upload is waited for', async () => {
    const endpoint = await serve((request, response) => {
      const { searchParams } = new URL(request.url ?? '', 'http://s3');
      request.resume();
      request.on('end', () => {
        if (searchParams.has('uploads')) {
          response.end('<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>');
        } else if (request.method === 'POST') {
          const done = '<CompleteMultipartUploadResult><ETag>"e"</ETag></CompleteMultipartUploadResult>';
          setTimeout(() => response.end(done), 1_500);
        } else response.writeHead(200, { etag: '"part"' }).end();
      });
    });
    const store = open(endpoint, { idleMs: 500, completionMs: 60_000 });
    expect(await store.put('k', stream(sampleState(9 * mebibyte)))).toMatchObject({ etag: '"e"' });
  });
});
