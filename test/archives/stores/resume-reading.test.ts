import { expect, test } from '@jest/globals';
import { type Read, readOn } from '../../../src/archives/stores/resume-reading.ts';
import { StoreError } from '../../../src/archives/stores/store.ts';
import { collect } from '../format/samples.ts';

const bytes = Buffer.from('an archive of some length');

/** A server that closes each connection after this many bytes. */
function serverOf(cut: number, change: (read: Read, nth: number) => Read = (read) => read) {
  let asked = 0;
  const read = async (start: number): Promise<Read> => {
    asked += 1;
    const chunks = async function* () {
      yield bytes.subarray(start, start + cut);
      if (start + cut < bytes.length) throw new StoreError('STORE_UNREACHABLE', 'it broke off');
    };
    return change({ sizeBytes: bytes.length - start, etag: '"1"', start, chunks: chunks() }, asked);
  };
  return { read, asked: () => asked };
}

async function from({ read }: ReturnType<typeof serverOf>): Promise<string> {
  const reading = { what: '"k" in s3://snaps', field: 'spec.s3.endpoint', start: 0, again: read };
  return collect(readOn(await read(0), reading)).then(String, ({ message }: Error) => message);
}

test('an archive is read on after an interruption, at most three times in a row', async () => {
  expect(await from(serverOf(10))).toBe(String(bytes));
  const slow = serverOf(1);
  expect([await from(slow), slow.asked()]).toEqual(['it broke off', 3]);
});

test.each<[string, (read: Read, nth: number) => Read, string]>([
  [
    'another version',
    (read, nth) => ({ ...read, etag: `"${nth}"` }),
    '"k" in s3://snaps was replaced while it was read: try again',
  ],
  ['without a version', (read) => ({ ...read, etag: undefined }), 'it broke off'],
  ['the whole again', (read) => ({ ...read, start: 0 }), 'it broke off'],
])('an answer with %s is not taken for the rest of the archive', async (_, change, message) => {
  expect(await from(serverOf(10, change))).toBe(message);
});
