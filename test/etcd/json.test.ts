import { create, type DescField, type DescMessage, toBinary } from '@bufbuild/protobuf';
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { bytesOfJson, jsonMethod, jsonOfBytes, registry } from '../../src/etcd/json.ts';
import { jsonPaths } from '../../src/etcd/json-paths.ts';
import { JsonValues } from '../../src/etcd/json-values.ts';
import { authMethods, methods } from '../../src/etcd/methods.ts';

/** Any message of that type, in protobuf's form in memory. */
function anyMessage(message: DescMessage, depth = 2): fc.Arbitrary<Record<string, unknown>> {
  const one = (field: DescField): fc.Arbitrary<unknown> => {
    if (field.message) return anyMessage(field.message, depth - 1);
    if (field.enum) return fc.constantFrom(...field.enum.values.map(({ number }) => number));
    switch (field.scalar) {
      case 3:
        return field.fieldKind === 'scalar' && field.longAsString
          ? fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }).map(String)
          : fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n });
      case 4:
        return field.fieldKind === 'scalar' && field.longAsString
          ? fc.bigInt({ min: 0n, max: 2n ** 64n - 1n }).map(String)
          : fc.bigInt({ min: 0n, max: 2n ** 64n - 1n });
      case 8:
        return fc.boolean();
      case 9:
        return fc.string({ unit: 'binary' });
      case 12:
        return fc.uint8Array();
      default:
        return fc.integer({ min: 0, max: 2 ** 31 - 1 });
    }
  };
  const value = (field: DescField): fc.Arbitrary<unknown> =>
    field.fieldKind === 'list' ? fc.array(one(field), { maxLength: 3 }) : one(field);
  const fields = message.fields.filter((field) => field.oneof === undefined && (depth > 0 || !field.message));
  const plain = fc.record(Object.fromEntries(fields.map((field) => [field.localName, value(field)])), {
    requiredKeys: [],
  });
  return message.oneofs.reduce((whole: fc.Arbitrary<Record<string, unknown>>, choice) => {
    const cases = choice.fields
      .filter((field) => depth > 0 || !field.message)
      .map((field) => value(field).map((chosen) => ({ case: field.localName, value: chosen })));
    if (cases.length === 0) return whole;
    return fc.tuple(whole, fc.option(fc.oneof(...cases), { nil: undefined })).map(([rest, chosen]) => ({
      ...rest,
      ...(chosen && { [choice.localName]: chosen }),
    }));
  }, plain);
}

const wire = ['RangeRequest', 'TxnRequest', 'TxnResponse', 'WatchRequest', 'WatchResponse', 'StatusResponse'];

describe('messages as JSON', () => {
  test.each(wire)('%s becomes JSON and the same bytes again', async (name) => {
    const message = registry.getMessage(`etcdserverpb.${name}`)!;
    await fc.assert(
      fc.property(anyMessage(message), (value) => {
        const bytes = toBinary(message, create(message, value));
        const json = JSON.stringify(jsonOfBytes(message, bytes));
        expect(Buffer.from(bytesOfJson(message, json))).toEqual(Buffer.from(bytes));
      }),
      { seed: 19, numRuns: 60 },
    );
  });

  test('an id above 2^53 is read as written, in quotes or not', () => {
    const message = registry.getMessage('etcdserverpb.LeaseRevokeRequest')!;
    for (const id of ['7587894868402837763', '"7587894868402837763"']) {
      expect(jsonOfBytes(message, bytesOfJson(message, `{"ID":${id}}`))).toEqual({ ID: '7587894868402837763' });
    }
  });

  test('every method that etcd has over gRPC has a path', () => {
    const served = new Set(jsonPaths.values());
    const all = [...Object.values(methods), ...Object.values(authMethods)].map(({ path }) => path);
    // etcd serves this method over gRPC only, too.
    expect(all.filter((path) => !served.has(path))).toEqual([methods.rangeStream.path]);
    expect(all.filter((path) => jsonMethod(path) === undefined)).toEqual([]);
  });
});

describe('JSON values one after the other', () => {
  test('are read whole and in order, however the text is cut', async () => {
    const values = fc.array(
      fc
        .oneof(fc.dictionary(fc.string(), fc.jsonValue()), fc.array(fc.jsonValue()))
        .map((value) => JSON.stringify(value)),
    );
    await fc.assert(
      fc.property(values, fc.constantFrom('', ' ', '\n'), fc.integer({ min: 1, max: 9 }), (all, between, size) => {
        const reader = new JsonValues();
        const text = all.join(between);
        const found: string[] = [];
        for (let at = 0; at < text.length; at += size) found.push(...reader.push(text.slice(at, at + size)));
        expect([found, reader.end()]).toEqual([all, undefined]);
      }),
      { seed: 19 },
    );
  });

  test('an incomplete value is returned as the rest', () => {
    const reader = new JsonValues();
    expect(reader.push('{"a":1} {"b":')).toEqual(['{"a":1}']);
    expect(reader.end()).toBe('{"b":');
  });
});
