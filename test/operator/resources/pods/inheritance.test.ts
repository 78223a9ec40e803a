/** What objects get from `spec.inheritedMetadata`, and what they keep when it changes. */
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { ownedBy } from '../../../../src/kube/objects.ts';
import { clusterObjects } from '../../../../src/operator/clusters/managed/objects/cluster-objects.ts';
import { withCure } from '../../../../src/operator/resources/jobs/job-state.ts';
import { INHERITED } from '../../../../src/operator/resources/labels.ts';
import { diffMarks, mergeInherited, withInherited } from '../../../../src/operator/resources/pods/inheritance.ts';
import { clusterOf, settings } from '../objects.ts';

const seeded = { seed: 20270104, numRuns: 1000 };
const entries = fc.dictionary(fc.constantFrom<string>('team', 'app', 'example.com/a', 'constructor'), fc.string(), {
  noNullPrototype: true,
});
const marks = fc.record({ labels: entries, annotations: entries }, { noNullPrototype: true });

describe('an object', () => {
  test('has its own keys, and of the inherited ones only the latest', async () => {
    const property = fc.property(marks, fc.array(marks), marks, (own, earlier, latest) => {
      const { labels, annotations } = [...earlier, latest].reduce((all, one) => withInherited(all, one), own);
      const { [INHERITED.labels]: _labels, [INHERITED.annotations]: _annotations, ...told } = annotations;
      expect(labels).toEqual({ ...latest.labels, ...own.labels });
      expect(told).toEqual({ ...latest.annotations, ...own.annotations });
    });
    await fc.assert(property, seeded);
  });

  test('is as before when the field is removed, and needs no second patch', async () => {
    const property = fc.property(marks, marks, (own, inherited) => {
      const once = withInherited(own, inherited);
      expect(withInherited(once, inherited)).toBe(once);
      expect(diffMarks(own, withInherited(once, undefined))).toBeUndefined();
    });
    await fc.assert(property, seeded);
  });

  test('gets the value of its store where its cluster has the same key', () => {
    const cluster = { inheritedMetadata: { labels: { team: 'a', tier: '1' } } };
    const store = { inheritedMetadata: { labels: { team: 'b' } } };
    expect(mergeInherited(cluster, undefined, store)).toEqual({ labels: { team: 'b', tier: '1' } });
  });
});

describe.each(['Embedded', 'Etcd'])('a cluster of %s', (type) => {
  const inheritedMetadata = { labels: { team: 'shop' }, annotations: { 'example.com/owner': 'Zoë' } };
  function objectsOf(spec: object) {
    const cluster = clusterOf('demo', { engine: { type }, ...spec });
    const more = { settings: { ...settings, operatorNamespace: 'system' }, token: 'token', formed: true, size: 3 };
    return clusterObjects({ cluster, owner: ownedBy(cluster), ...more });
  }

  test('gives them to all its objects, and to the templates of pods and claims', () => {
    const objects = objectsOf({ inheritedMetadata });
    const { template, volumeClaimTemplates } = objects.statefulSet.spec;
    const all = [...Object.values(objects).filter((one) => one?.kind), template, ...volumeClaimTemplates!];
    expect(all.length).toBeGreaterThanOrEqual(8);
    for (const { metadata } of all) expect(metadata).toMatchObject(inheritedMetadata);
  });

  test('keeps its selector and all that its members run', () => {
    const before = objectsOf({}).statefulSet.spec;
    const after = objectsOf({ inheritedMetadata }).statefulSet.spec;
    expect(after.selector).toEqual(before.selector);
    expect({ ...after.template, metadata: withInherited(after.template.metadata!, undefined) }).toEqual(
      before.template,
    );
  });
});

test.each([
  [
    'admission webhook "validation.gatekeeper.sh" denied the request: you must provide labels: {"team"}',
    'inheritedMetadata',
  ],
  [
    "ValidatingAdmissionPolicy 'teams' with binding 'teams' denied request: the label team is missing",
    'inheritedMetadata',
  ],
  ["1 node(s) didn't match pod topology spread constraints (missing required label)", 'podTemplate'],
  ['exceeded quota: memory', 'podTemplate.resources'],
  ['serviceaccount "backup" not found', 'podTemplate'],
])('a Job that meets «%s» names spec.%s', (refusal, field) => {
  expect(withCure(refusal, 'backups')).toContain(`spec.${field} of RaftSnapshotStore "backups"`);
});
