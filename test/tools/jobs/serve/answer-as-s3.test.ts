/** The archive server, asked by the S3 client that members have. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { buffer, text } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { formatChangeKey } from '../../../../src/archives/changes/change-keys.ts';
import { listChanges } from '../../../../src/archives/changes/list-changes.ts';
import { S3Store } from '../../../../src/archives/stores/s3/s3.ts';
import { VolumeStore } from '../../../../src/archives/stores/volume/volume.ts';
import { createLog } from '../../../../src/base/log.ts';
import { answerAsS3 } from '../../../../src/tools/jobs/serve/answer-as-s3.ts';
import { newFolder } from '../../../setup/folder.ts';

const token = 'the-token';
const key = 'from elsewhere/a&b <1>+%41?ü.snap';
const folder = 'shop.changes/c/cafe/';
const UNTIL = 1005;
const changeKey = (first: number, last = first, at = folder) =>
  formatChangeKey({ folder: at, first, last, safeUntil: 1_800_000_000_000, random: '0badcafe' });
const needed = [...Array.from({ length: UNTIL - 1 }, (_, at) => changeKey(at + 1)), changeKey(UNTIL, UNTIL + 3)];
const others = ['shop/c/other.snap', changeKey(UNTIL + 4), changeKey(1, 1, 'shop.changes/d/cafe/'), `${folder}notes`];
const archive = randomBytes(3 << 20);
const SECRET = 'not of this restore';

const mount = newFolder();
/** The next answer ends after this many bytes. */
let cutAfter: number | undefined;
const volume = new VolumeStore(mount, 'raftsman');
const server = createServer((asked, response) => {
  const limit = cutAfter;
  cutAfter = undefined;
  async function* cut(chunks: AsyncIterable<Uint8Array>) {
    let sent = 0;
    for await (const chunk of chunks) {
      if (sent >= (limit ?? Number.POSITIVE_INFINITY)) throw new Error('the volume is away');
      sent += chunk.length;
      yield chunk;
    }
  }
  const get: VolumeStore['get'] = async (...args) => {
    const found = await volume.get(...args);
    return { ...found, chunks: cut(found.chunks) };
  };
  const store = { get, head: volume.head.bind(volume), list: volume.list.bind(volume) };
  const log = createLog({ level: 'error' });
  return answerAsS3({ store, key, changes: { folder, until: UNTIL }, token, log }, asked, response);
});
const port = () => (server.address() as AddressInfo).port;
const opened: S3Store[] = [];

function client(sessionToken = token): S3Store {
  const spec = { bucket: 'any', endpoint: `http://127.0.0.1:${port()}`, forcePathStyle: true };
  opened.push(new S3Store(spec, { credentials: { accessKeyId: 'member', secretAccessKey: 'unused', sessionToken } }));
  return opened.at(-1)!;
}

async function ask(path: string, method = 'GET', headers: Record<string, string> = { 'x-amz-security-token': token }) {
  const [answer] = await once(request({ host: '127.0.0.1', port: port(), path, method, headers }).end(), 'response');
  return { status: answer.statusCode, body: await text(answer) };
}

beforeAll(async () => {
  const write = (name: string, content: string | Buffer) => {
    mkdirSync(dirname(join(mount, 'raftsman', name)), { recursive: true });
    writeFileSync(join(mount, 'raftsman', name), content);
  };
  write(key, archive);
  for (const name of needed) write(name, name);
  for (const name of others) write(name, SECRET);
  await once(server.listen(0, '127.0.0.1'), 'listening');
});
afterAll(() => {
  for (const store of opened) store.close();
  server.close();
  server.closeAllConnections();
});

test('the archive comes as it is stored, whatever its key has, also after an interruption', async () => {
  expect((await buffer((await client().get(key)).chunks)).equals(archive)).toBe(true);
  cutAfter = 2 << 20;
  expect((await buffer((await client().get(key)).chunks)).equals(archive)).toBe(true);
});

test('the changes up to the revision are listed over several pages, and can be read', async () => {
  const listed = await listChanges(client(), folder);
  expect(listed.map((object) => [object.key, object.sizeBytes])).toEqual(needed.map((name) => [name, name.length]));
  expect((await listChanges(client(), folder, { reaching: UNTIL - 1 })).map((object) => object.key)).toEqual(
    needed.slice(-2),
  );
  expect(await text((await client().get(needed[7]!)).chunks)).toBe(needed[7]);
  expect(await listChanges(client(), 'shop.changes/d/cafe/')).toEqual([]);
});

test.each([...others, `raftsman/${others[0]}`, changeKey(2, 5)])('%s is no object of the restore', async (other) => {
  await expect(client().get(other)).rejects.toMatchObject({ code: 'STORE_KEY_MISSING' });
});

test('without the token nothing is read or listed', async () => {
  await expect(client('another').get(key)).rejects.toMatchObject({ code: 'STORE_ACCESS_DENIED' });
  await expect(listChanges(client('another'), folder)).rejects.toMatchObject({ code: 'STORE_ACCESS_DENIED' });
  expect((await ask(`/any/${needed[0]}`, 'GET', {})).status).toBe(403);
});

test.each(['PUT', 'POST', 'DELETE'])('%s changes nothing', async (method) => {
  const before = readdirSync(mount, { recursive: true });
  expect((await ask(`/any/${needed[0]}`, method)).status).toBe(405);
  expect(readdirSync(mount, { recursive: true })).toEqual(before);
});

test('no path, query or range gives out another object, or ends the server', async () => {
  const pieces = [
    '/',
    '..',
    '%2e%2e',
    '%2F',
    '%',
    '%00',
    '?',
    '&',
    'prefix=',
    'start-after=',
    'raftsman',
    folder,
    ...others,
  ];
  const path = fc.array(fc.constantFrom(...pieces), { maxLength: 6 }).map((parts) => `/any/${parts.join('')}`);
  const range = fc.constantFrom('bytes=0-', 'bytes=3-', 'bytes=-1', 'bytes=99999999999-', 'pages');
  await fc.assert(
    fc.property(fc.oneof(path, fc.constant(`/any/${needed[0]}`)), range, async (target, asked) => {
      const { status, body } = await ask(target, 'GET', { 'x-amz-security-token': token, range: asked });
      expect(status).toBeLessThan(500);
      for (const hidden of [SECRET, ...others]) expect(body).not.toContain(hidden);
    }),
    { seed: 20270104, numRuns: 120 },
  );
});
