import { describe, expect, test } from '@jest/globals';
import { kinds, raftSnapshotPolicy, raftSnapshotStore } from '../../src/api/kinds.ts';
import { describeUnknownFields, known } from '../../src/api/unknown-fields.ts';
import { examples } from './manifests.ts';

const metadata = { name: 'nightly', namespace: 'shop' };
const spec = { clusterName: 'demo', storeName: 'archive', schedule: '@daily', retention: { last: 7 } };

/** The managedFields of an object, which say which client has set which fields. */
const setBy = (tree: object, subresource?: string) => ({
  ...metadata,
  managedFields: [{ manager: 'kubectl', operation: 'Update', fieldsV1: tree, subresource } as never],
});

describe('the fields of a spec that this version does not know', () => {
  test('none in any example of any kind', () => {
    for (const { title, manifest } of examples) {
      const definition = kinds.find(({ kind }) => kind === manifest.kind)!;
      expect([title, describeUnknownFields(definition, manifest)]).toEqual([title, undefined]);
    }
  });

  test.each([
    ['a field', { ...spec, hold: true }, 'spec.hold is of a newer version than this operator'],
    ['a field further in', { ...spec, retention: { last: 7, decades: 1 } }, 'spec.retention.decades is of'],
    ['fields in items of a list, named once', { ...spec, copies: [{ x: 1 }, { x: 2 }] }, 'spec.copies.x is of'],
    [
      'a new value of an enumeration',
      { ...spec, deletionPolicy: 'Bury' },
      'spec.deletionPolicy: Bury is of a newer version',
    ],
    ['several', { ...spec, a: 1, b: 2 }, 'spec.a, spec.b are of a newer version'],
  ])('%s that only a newer version has', (_, given, words) => {
    expect(describeUnknownFields(raftSnapshotPolicy, { metadata, spec: given })).toContain(words);
  });

  test.each([
    ['that this version has', { 'f:retention': { 'f:last': {}, 'f:hourly': {} } }, 'spec.retention.hourly was dropped'],
    ['that it does not have', { 'f:retention': { 'f:decades': {} } }, 'spec.retention.decades was dropped'],
    ['with all its fields', { 'f:verification': { '.': {}, 'f:mode': {} } }, 'spec.verification was dropped'],
  ])('a field %s that kinds of an older version have dropped', (_, tree, words) => {
    const found = describeUnknownFields(raftSnapshotPolicy, { metadata: setBy({ 'f:spec': tree }), spec });
    expect(found).toContain(words);
    expect(found).toContain(`kubectl -n shop patch raftsnapshotpolicies nightly --type=merge`);
  });

  test('are not part of what pods get', () => {
    const s3 = { bucket: 'b', ca: { configMap: { name: 'ca' } } };
    const given = { s3: { ...s3, tape: 1 }, seal: 1, podTemplate: { nodeSelector: { seal: 'x' } } };
    expect(known(raftSnapshotStore, given)).toEqual({ s3, podTemplate: { nodeSelector: { seal: 'x' } } });
  });

  test('none if all fields are there, and none in maps, lists and the status', () => {
    const tree = { 'f:spec': { 'f:retention': { '.': {}, 'f:last': {} }, 'f:schedule': {} }, 'f:metadata': {} };
    expect(describeUnknownFields(raftSnapshotPolicy, { metadata: setBy(tree), spec })).toBeUndefined();
    const written = setBy({ 'f:status': { 'f:new': {} }, 'f:spec': { 'f:gone': {} } }, 'status');
    expect(describeUnknownFields(raftSnapshotPolicy, { metadata: written, spec })).toBeUndefined();
    const pods = { podTemplate: { nodeSelector: { disk: 'ssd' } }, volume: { claimName: 'c' } };
    const labels = { 'f:podTemplate': { 'f:nodeSelector': { 'f:disk': {}, 'f:pool': {} } } };
    expect(
      describeUnknownFields(raftSnapshotStore, { metadata: setBy({ 'f:spec': labels }), spec: pods }),
    ).toBeUndefined();
  });
});
