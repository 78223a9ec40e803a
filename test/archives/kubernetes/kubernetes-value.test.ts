import { expect, test } from '@jest/globals';
import { classifyValue } from '../../../src/archives/kubernetes/kubernetes-value.ts';
import { Chance } from '../../stress/soak/random.ts';
import { cborObject, encryptedObject, field, jsonObject, protobufObject } from './kubernetes-values.ts';

test.each([
  ['an empty value', Buffer.alloc(0), 'plain'],
  ['a text with the word', Buffer.from('"deletionTimestamp" is a word'), 'plain'],
  ['JSON of another program', Buffer.from('{"metadata":{"deletionTimestamp":"2026-12-22T14:03:00Z"}}'), 'plain'],
  [
    'a timestamp that is null',
    Buffer.from('{"apiVersion":"v1","kind":"A","metadata":{"deletionTimestamp":null}}'),
    'plain',
  ],
  ['a timestamp that is empty', Buffer.concat([Buffer.from('k8s\0'), field(2, field(1, field(9)))]), 'plain'],
  ['protobuf that ends too early', protobufObject(true).subarray(0, 30), 'plain'],
  ['an encrypted object', encryptedObject, 'encrypted'],
  ['CBOR that ends too early', cborObject(JSON.parse(`${jsonObject(true)}`)).subarray(0, -1), 'plain'],
])('%s', (_, value, state) => {
  expect(classifyValue(value)).toBe(state);
});

test('only the timestamp in the metadata of the object counts, whatever else it holds', () => {
  const chance = new Chance(44);
  for (let round = 0; round < 500; round++) {
    const isTerminating = chance.pick([true, false]);
    const name = chance.pick(['a', '"deletionTimestamp"', 'J\x06', 'é']).repeat(chance.pick([0, 1, 127, 128, 20_000]));
    const inner = chance.pick([protobufObject(true), jsonObject(true), field(9, Buffer.from('x')), Buffer.alloc(0)]);
    const template = JSON.parse(jsonObject(chance.pick([true, false])).toString());
    const json = jsonObject(isTerminating, name, template);
    const values = [protobufObject(isTerminating, name, inner), json, cborObject(JSON.parse(json.toString()))];
    const wanted = isTerminating ? 'terminating' : 'plain';
    expect([round, ...values.map(classifyValue)]).toEqual([round, wanted, wanted, wanted]);
  }
});
