import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { KeyValue } from '../../src/etcd/gen/kv.ts';
import { PutRequest, PutResponse, RangeResponse, SnapshotResponse, WatchResponse } from '../../src/etcd/gen/rpc.ts';
import { decimalId, hexId } from '../../src/etcd/ids.ts';
import { maintenanceStream, SealedState } from '../../src/etcd/maintenance-stream.ts';
import { decodePutRequest } from '../../src/etcd/put-request.ts';
import { withDefaults } from '../../src/etcd/requests.ts';
import { encodePutResponse, encodeRangeResponse, snapshotResponseParts } from '../../src/etcd/response-encoding.ts';
import { encodeWatchAnswer, servedWatch } from '../../src/etcd/watch-response.ts';

async function collect<T>(items: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const item of items) all.push(item);
  return all;
}

describe('messages', () => {
  test('the generated code reads the answer to a put that was encoded by hand', async () => {
    const anyNumber = fc.integer({ min: 0, max: Number.MAX_SAFE_INTEGER });
    const anyId = fc.bigInt({ min: 0n, max: 2n ** 64n - 1n }).map(String);
    await fc.assert(
      fc.property(anyId, anyId, anyNumber, anyNumber, (clusterId, memberId, revision, raftTerm) => {
        const response = { header: { clusterId, memberId, revision, raftTerm }, prevKv: undefined };
        const bytes = encodePutResponse(response);
        expect(PutResponse.decode(bytes)).toEqual(response);
        expect(Buffer.from(bytes)).toEqual(Buffer.from(PutResponse.encode(response).finish()));
      }),
      { seed: 1 },
    );
  });

  test('the answer to a range encoded by hand has the same bytes as that of the generated code', async () => {
    const anyNumber = fc.oneof(fc.nat(300), fc.integer({ min: 0, max: Number.MAX_SAFE_INTEGER }));
    const anyBytes = fc.oneof(
      fc.uint8Array({ maxLength: 8 }),
      fc.nat(20_000).map((length) => new Uint8Array(length).fill(7)),
    );
    const anyRecord = fc.record({
      key: anyBytes,
      createRevision: anyNumber,
      modRevision: anyNumber,
      version: anyNumber,
      value: anyBytes,
      lease: fc.constantFrom('0', '0', '7', '9223372036854775807'),
    });
    const anyHeader = fc.record({
      clusterId: fc.constantFrom('0', '18446744073709551615'),
      memberId: fc.constantFrom('1', '18446744073709551615'),
      revision: anyNumber,
      raftTerm: anyNumber,
    });
    const anyResponse = fc.record({
      header: fc.option(anyHeader, { nil: undefined }),
      kvs: fc.array(anyRecord, { maxLength: 4 }),
      more: fc.boolean(),
      count: anyNumber,
    });
    await fc.assert(
      fc.property(anyResponse, (response) => {
        const expected = Buffer.from(RangeResponse.encode(response).finish());
        expect(Buffer.from(encodeRangeResponse(response)).equals(expected)).toBe(true);
      }),
      { seed: 1, numRuns: 1_000 },
    );
  });

  test('the parts of a snapshot have together the bytes of the generated code, without a copy of the data', () => {
    const blob = new Uint8Array(70_000).fill(5);
    const header = { clusterId: '3', memberId: '4', revision: 5, raftTerm: 6 };
    for (const response of [
      { header: undefined, remainingBytes: 0, blob, version: '' },
      { header, remainingBytes: 2 ** 40, blob, version: '3.6.0' },
      { header: undefined, remainingBytes: 1, blob: blob.subarray(0, 1), version: '' },
    ]) {
      const parts = snapshotResponseParts(response);
      expect(SnapshotResponse.decode(Buffer.concat(parts))).toEqual({
        ...response,
        blob: Buffer.from(response.blob),
      });
      expect(parts[1].buffer).toBe(blob.buffer);
    }
  });

  test('a put decoded by hand is what the generated code reads, whole or cut off', async () => {
    const read = (decode: (bytes: Uint8Array) => PutRequest, bytes: Uint8Array) => {
      try {
        return decode(bytes);
      } catch (error) {
        return String(error);
      }
    };
    const some = fc.oneof(
      fc.uint8Array({ maxLength: 8 }),
      fc.nat(300).map((length) => new Uint8Array(length).fill(18)),
    );
    const rarely = fc.constantFrom(false, false, false, true);
    const anyPut = fc.record({
      key: some,
      value: some,
      lease: fc.constantFrom('0', '0', '7', '9223372036854775807'),
      prevKv: rarely,
      ignoreValue: rarely,
      ignoreLease: rarely,
    });
    await fc.assert(
      fc.property(anyPut, rarely, fc.nat(), (request, isCut, at) => {
        const all = PutRequest.encode(request).finish();
        const bytes = isCut ? all.subarray(0, at % (all.length + 1)) : all;
        expect(read(decodePutRequest, bytes)).toEqual(read(PutRequest.decode, bytes));
        if (!isCut) expect(decodePutRequest(bytes)).toEqual(request);
      }),
      { seed: 1, examples: [[{ ...withDefaults(PutRequest), value: new Uint8Array(20_000) }, false, 0]] },
    );
    const anyBytes = fc.array(fc.constantFrom(10, 18, 18, 24, 0, 1, 2, 3, 128, 129, 130), { maxLength: 16 });
    await fc.assert(
      fc.property(anyBytes, (some) => {
        const bytes = Uint8Array.from([10, ...some]);
        expect(read(decodePutRequest, bytes)).toEqual(read(PutRequest.decode, bytes));
      }),
      { seed: 1, numRuns: 300 },
    );
  });

  test('the generated code reads a watch response with events that were encoded before', async () => {
    const anyNumber = fc.oneof(fc.constant(0), fc.integer({ min: 0, max: Number.MAX_SAFE_INTEGER }));
    const rarely = fc.constantFrom(false, false, false, true);
    const events = [{ type: 1 as const, kv: withDefaults(KeyValue, { key: Buffer.from('k') }), prevKv: undefined }];
    const anyResponse = fc.record({
      header: fc.record({
        clusterId: fc.constant('14841639068965178418'),
        memberId: fc.constant('1'),
        revision: anyNumber,
        raftTerm: anyNumber,
      }),
      watchId: fc.oneof(fc.constantFrom('-1', '9223372036854775807'), anyNumber.map(String)),
      created: rarely,
      canceled: rarely,
      compactRevision: fc.constant(0),
      cancelReason: fc.constant(''),
      fragment: rarely,
      events: fc.constantFrom([], events, [
        { ...events[0]!, kv: withDefaults(KeyValue, { value: Buffer.alloc(17_000) }) },
      ]),
    });
    await fc.assert(
      fc.property(anyResponse, (response) => {
        const encoded = WatchResponse.encode(withDefaults(WatchResponse, { events: response.events })).finish();
        const whole = Buffer.from(WatchResponse.encode(response).finish());
        expect(encodeWatchAnswer({ ...response, events: encoded })).toEqual(whole);
        expect(Buffer.concat(servedWatch.responseParts!({ ...response, events: encoded })).equals(whole)).toBe(true);
      }),
      { seed: 1 },
    );
  });

  test('ids and leases keep all of their 64 bits', () => {
    expect(decimalId('ffffffffffffffff')).toBe('18446744073709551615');
    expect(hexId('10276657743932975437')).toBe('8e9e05c52164694d');
    const lease = '7587862094952331781';
    expect(PutRequest.decode(PutRequest.encode(withDefaults(PutRequest, { lease })).finish()).lease).toBe(lease);
    expect(KeyValue.decode(KeyValue.encode(withDefaults(KeyValue, { lease })).finish()).lease).toBe(lease);
  });
});

describe('the maintenance stream', () => {
  const state = Buffer.from('some state '.repeat(200));
  const blobs = async (): Promise<Buffer> =>
    Buffer.concat(
      (await collect(maintenanceStream([state.subarray(0, 1_000), state.subarray(1_000)], state.length))).map(
        ({ blob }) => blob,
      ),
    );

  test('has the right number of remaining bytes, without the hash', async () => {
    const parts = await collect(maintenanceStream([state], state.length));
    const total = parts.slice(0, -1).reduce((sum, { blob }) => sum + blob.length, 0);
    let sent = 0;
    for (const { blob, remaining } of parts.slice(0, -1)) {
      sent += blob.length;
      expect(remaining).toBe(total - sent);
    }
    expect(parts.at(-1)).toMatchObject({ remaining: 0, blob: { length: 32 } });
  });

  test('returns its state, in pieces of any size', async () => {
    const whole = await blobs();
    for (const size of [1, 31, 32, 33, 500, 5_000]) {
      const pieces = Array.from({ length: Math.ceil(whole.length / size) }, (_, i) =>
        whole.subarray(i * size, (i + 1) * size),
      );
      const back = Buffer.concat(await collect(new SealedState(whole.length).open(pieces)));
      expect(back.subarray(0, state.length)).toEqual(state);
      expect(back.length % 512).toBe(0);
    }
  });

  test('is refused when it is cut or changed anywhere', async () => {
    const whole = await blobs();
    for (let length = 0; length < whole.length; length += 37) {
      await expect(collect(new SealedState(length).open([whole.subarray(0, length)]))).rejects.toMatchObject({
        code: expect.stringMatching(/^ETCD_SNAPSHOT_(TRUNCATED|CORRUPT)$/),
      });
    }
    for (let at = 0; at < whole.length; at += 29) {
      const bad = Buffer.from(whole);
      bad[at]! ^= 4;
      await expect(collect(new SealedState(bad.length).open([bad]))).rejects.toMatchObject({
        code: 'ETCD_SNAPSHOT_CORRUPT',
      });
    }
  });

  test('fails when the size differs from the announced one', async () => {
    await expect(collect(maintenanceStream([state], state.length + 1))).rejects.toThrow('announced');
    await expect(collect(maintenanceStream([state], state.length - 1))).rejects.toThrow('announced');
  });
});
