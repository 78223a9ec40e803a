/** Which objects under the name of a restore test are deleted. */
import { expect, test } from '@jest/globals';
import type { StatefulSet } from '../../../../src/kube/kinds.ts';
import type { Live, ResourceType } from '../../../../src/kube/objects.ts';
import {
  findOwnerKind,
  listToDelete,
  type Namesakes,
} from '../../../../src/operator/backups/verification/leftovers.ts';
import { BROUGHT_BACK, clusterMarks, VERIFIED_SNAPSHOT } from '../../../../src/operator/resources/labels.ts';
import { clusterOf, meta, ownerOf } from '../../resources/objects.ts';

const name = 'proof-n';
const marked = { [VERIFIED_SNAPSHOT]: 'n' };
const owned = { ownerReferences: [ownerOf('RaftRestore', name)] };

const objectOf = (called: string, labels = {}, more = {}) =>
  ({ metadata: meta(called, { labels: { ...clusterMarks(name), ...labels }, ...more }) }) as Live;
const disk = (labels = {}) => ({ disks: [objectOf('disk', labels)] as unknown as Namesakes['disks'] });
const set = (spec: object) => ({ statefulSet: { ...objectOf('set'), spec } as Live<StatefulSet> });
const setWithClaim = (labels = {}) => set({ volumeClaimTemplates: [{ metadata: { labels } }] });
const cluster = (metadata = {}) => ({ cluster: clusterOf(name, {}, undefined, metadata) });

const others = [objectOf('orphan'), objectOf('restored', { [BROUGHT_BACK]: 'night' }), objectOf('owned', {}, owned)];

test.each<[string, Partial<Namesakes>, string]>([
  ['the disk of a test', disk(marked), 'orphan restored disk'],
  ['the StatefulSet of a test', setWithClaim(marked), 'orphan restored set'],
  [
    'that of a test without a claim',
    set({ template: { spec: { volumes: [{ name: 'data', emptyDir: {} }] } } }),
    'orphan restored set',
  ],
  ['the next test', { ...cluster({ labels: marked, ...owned }), ...disk(marked) }, 'restored'],
  ['a cluster that has lost its test', { ...cluster({ labels: marked }), ...disk(marked) }, ''],
  ['nothing that tells whose they are', {}, ''],
  ['a user’s cluster', { ...cluster(), ...disk(marked) }, ''],
  ['a user’s disk', disk(), ''],
  ['a user’s disk and the StatefulSet of a test', { ...disk(), ...setWithClaim(marked) }, ''],
  ['a user’s StatefulSet', setWithClaim(), ''],
  ['a disk with the label of another test', disk({ [VERIFIED_SNAPSHOT]: 'other' }), ''],
])('beside %s', (_, parts, deleted) => {
  const objects = [...others, ...(parts.statefulSet ? [parts.statefulSet] : []), ...(parts.disks ?? [])];
  const found = { name, disks: [], ...parts, all: objects.map((object) => ({ type: {} as ResourceType, object })) };
  const names = listToDelete(found, findOwnerKind(found) === 'test').map(({ object }) => object.metadata.name);
  expect(names.join(' ')).toBe(deleted);
});
