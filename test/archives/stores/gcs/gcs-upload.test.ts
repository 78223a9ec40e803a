import { describe, expect, test } from '@jest/globals';
import { sendToSession, type UploadSession } from '../../../../src/archives/stores/gcs/gcs-upload.ts';
import type { HttpAnswer } from '../../../../src/archives/stores/http-exchange.ts';
import { StoreError } from '../../../../src/archives/stores/store.ts';

const answer = (status: number, held?: number): HttpAnswer => ({
  status,
  headers: held === undefined ? {} : { range: `bytes=0-${held - 1}` },
  body: Buffer.from('{}'),
});
const broken = new StoreError('STORE_UNREACHABLE', 'it broke');

/** A server that gives these answers in order. `sent` has the requests. */
function serverOf(...says: (HttpAnswer | StoreError)[]): { session: UploadSession; sent: string[] } {
  const sent: string[] = [];
  const session: UploadSession = async (range, body) => {
    sent.push(`${range} ${Buffer.concat(body)}`.trim());
    const next = says.shift();
    if (next === undefined) throw new Error('nothing more was expected');
    if (next instanceof StoreError) throw next;
    return next;
  };
  return { session, sent };
}

describe('a part of an upload to Google Cloud Storage', () => {
  const part = { chunks: [Buffer.from('abc'), Buffer.from('defg')], sizeBytes: 7, start: 10, last: false };

  test('is accepted as a whole, and the last one ends the upload', async () => {
    const middle = serverOf(answer(308, 17));
    expect(await sendToSession(middle.session, part)).toBeUndefined();
    expect(middle.sent).toEqual(['bytes 10-16/* abcdefg']);
    const last = serverOf(answer(200));
    expect(await sendToSession(last.session, { ...part, last: true })).toMatchObject({ status: 200 });
    expect(last.sent).toEqual(['bytes 10-16/17 abcdefg']);
    const empty = serverOf(answer(200));
    await sendToSession(empty.session, { chunks: [], sizeBytes: 0, start: 0, last: true });
    expect(empty.sent).toEqual(['bytes */0']);
  });

  test('continues after an interruption where the server’s data end', async () => {
    for (const trouble of [broken, answer(503)]) {
      const { session, sent } = serverOf(trouble, answer(308, 14), answer(308, 17));
      expect(await sendToSession(session, part)).toBeUndefined();
      expect(sent).toEqual(['bytes 10-16/* abcdefg', 'bytes */*', 'bytes 14-16/* efg']);
    }
  });

  test('is not sent again if only its answer was lost', async () => {
    const middle = serverOf(broken, answer(308, 17));
    expect(await sendToSession(middle.session, part)).toBeUndefined();
    const last = serverOf(broken, answer(200));
    expect(await sendToSession(last.session, { ...part, last: true })).toMatchObject({ status: 200 });
  });

  test('does not count as written if the server refuses or loses it', async () => {
    expect(await sendToSession(serverOf(answer(410)).session, part)).toMatchObject({ status: 410 });
    await expect(sendToSession(serverOf(answer(308, 5)).session, part)).rejects.toThrow(
      'does not store what it is sent',
    );
    const away = [broken, answer(308, 10), broken, answer(308, 10), broken, answer(308, 10)];
    await expect(sendToSession(serverOf(...away).session, part)).rejects.toThrow('it broke');
  });
});
