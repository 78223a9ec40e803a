import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { patientClient } from './client.ts';
import { type Single, startSingle } from './single.ts';

let single: Single;
beforeAll(async () => {
  single = await startSingle();
});
afterAll(() => single.close());

const base64 = (text: string): string => Buffer.from(text).toString('base64');

async function post(path: string, body: unknown): Promise<{ status: number; body: unknown }> {
  const text = typeof body === 'string' ? body : JSON.stringify(body);
  const response = await fetch(single.url + path, { method: 'POST', body: text });
  return { status: response.status, body: await response.json() };
}

describe('JSON on the port of gRPC', () => {
  test('a key written over one protocol is read over the other', async () => {
    const client = patientClient({ endpoints: [single.url] });
    try {
      const put = await post('/v3/kv/put', { key: base64('one'), value: base64('1') });
      expect(put).toMatchObject({
        status: 200,
        body: { header: { cluster_id: '14841639068965178418', raft_term: '3' } },
      });
      const { kvs } = await client.range({ key: Buffer.from('one') });
      expect(Buffer.from(kvs[0]!.value).toString()).toBe('1');
      await client.put({ key: Buffer.from('two'), value: Buffer.from('2') });
      expect(await post('/v3/kv/range', { key: base64('two') })).toMatchObject({
        status: 200,
        body: { kvs: [{ key: base64('two'), value: base64('2'), version: '1' }], count: '1' },
      });
    } finally {
      client.close();
    }
  });

  test.each([
    ['no key', '/v3/kv/range', {}, 400, { code: 3, message: 'etcdserver: key is not provided' }],
    ['no body', '/v3/kv/range', '', 400, { code: 3, message: 'etcdserver: key is not provided' }],
    ['no such path', '/v3/kv', {}, 404, { code: 5, message: 'Not Found' }],
    [
      'a revision in the future',
      '/v3/kv/compaction',
      { revision: 1e6 },
      400,
      { code: 11, message: 'etcdserver: mvcc: required revision is a future revision' },
    ],
    [
      'too large a message',
      '/v3/kv/put',
      { key: base64('k'), value: base64('v'.repeat(2_200_000)) },
      429,
      { code: 8, message: 'grpc: received message larger than max (2200008 vs. 2097152)' },
    ],
  ])('%s is refused as etcd does', async (_, path, body, status, answer) => {
    expect(await post(path, body)).toEqual({ status, body: answer });
  });

  test('a stream is a line for each message', async () => {
    const response = await fetch(`${single.url}/v3/maintenance/snapshot`, { method: 'POST', body: '{}' });
    const lines = (await response.text()).trimEnd().split('\n');
    expect(lines.length).toBeGreaterThan(1);
    for (const line of lines) expect(JSON.parse(line)).toMatchObject({ result: { blob: expect.any(String) } });
  });

  test('an idle connection does not delay the end of the server', async () => {
    const other = await startSingle();
    // fetch keeps its connection open for the next request.
    expect((await fetch(`${other.url}/v3/nothing`, { method: 'POST' })).status).toBe(404);
    await other.server.close(60_000);
  });
});
