import { describe, expect, test } from '@jest/globals';
import { findCondition } from '../../../../../src/api/conditions.ts';
import { ownedBy } from '../../../../../src/kube/objects.ts';
import type { ClusterObserved } from '../../../../../src/operator/clusters/managed/cluster-observe.ts';
import { planCluster } from '../../../../../src/operator/clusters/managed/cluster-plan.ts';
import { MEMBER } from '../../../../../src/operator/resources/labels.ts';
import { clusterOf, diskOf, memberPod, now } from '../../../resources/objects.ts';
import { look, running, token } from '../scene.ts';

const NOTE = 'raftsman.dev/served-with';
const specOf = (type: string, mode: string) => ({ engine: { type }, tls: { mode } });
const later = { creationTimestamp: '2030-01-01T00:00:00Z' };

function noted(ordinal: number, note: string | undefined, more: object = {}) {
  const disk = diskOf('c', ordinal, token, true);
  const annotations = { ...disk.metadata.annotations, ...(note && { [NOTE]: note }), ...more };
  return { ...disk, metadata: { ...disk.metadata, annotations } };
}
const three = (note: string | undefined) => [0, 1, 2].map((ordinal) => noted(ordinal, note));

function outcomeOf(observed: ClusterObserved) {
  const { actions } = planCluster(observed, now);
  const status = actions.find((one) => one.kind === 'status')?.status;
  return {
    changes: actions.map(({ kind }) => kind).filter((kind) => kind !== 'status' && kind !== 'event'),
    progressing: findCondition(status?.conditions, 'Progressing'),
    notes: actions.flatMap((one) => (one.kind === 'markDisk' && one.annotations[NOTE]) || []),
  };
}

describe('the note of engine and TLS mode', () => {
  const spec = specOf('Embedded', 'Disabled');
  const note = 'Embedded/Disabled';
  const oneDown = [0, 1, 2].map((ordinal) => memberPod('c', ordinal, { ready: ordinal > 0 }));

  test.each<[string, string | undefined, object, number]>([
    ['is added to disks that an earlier operator has left', undefined, {}, 3],
    ['is written once', note, {}, 0],
    ['is corrected once members serve with something else', 'Etcd/Managed', {}, 3],
    ['waits for a member that does not serve', undefined, { pods: oneDown }, 2],
    [
      'says nothing of members that were made for an earlier spec',
      undefined,
      { cluster: clusterOf('c', spec, undefined, later) },
      0,
    ],
  ])('%s', (_, has, more, count) => {
    const observed = { ...running({ spec, disks: three(has) }), ...more };
    expect(outcomeOf(observed).notes).toEqual(Array(count).fill(note));
  });
});

describe('a cluster that is created again on its disks', () => {
  test.each<[string, string, string, string, RegExp]>([
    ['Embedded/Managed', 'Etcd', 'Managed', 'EngineChanged', /set spec\.engine\.type to Embedded in your/],
    ['Etcd/Disabled', 'Embedded', 'Disabled', 'EngineChanged', /set spec\.engine\.type to Etcd in your/],
    ['Etcd/Disabled', 'Etcd', 'Managed', 'TlsModeChanged', /set spec\.tls\.mode to Disabled in your/],
    ['Etcd/CertManager', 'Etcd', 'Disabled', 'TlsModeChanged', /set spec\.tls\.mode to CertManager in your/],
    ['Etcd/Disabled', 'Embedded', 'Managed', 'EngineChanged', /type to Etcd and spec\.tls\.mode to Disabled in your/],
  ])('changes nothing on disks of %s with %s and %s', (note, type, mode, reason, words) => {
    // The cure deletes this RaftCluster, so it must not come to own the disks.
    const spec = { ...specOf(type, mode), storage: { retention: { whenDeleted: 'Delete' } } };
    const { changes, progressing } = outcomeOf(look({ spec, disks: three(note) }));
    expect(changes).toEqual([]);
    expect(progressing).toMatchObject({ reason, message: expect.stringMatching(words) });
    expect(progressing?.message).toMatch(/: kubectl delete raftcluster c( -n default)?$/);
  });

  const owned = (disk: ReturnType<typeof noted>) => ({
    ...disk,
    metadata: { ...disk.metadata, ownerReferences: [ownedBy(clusterOf('c'))] },
  });
  const left = (ordinal: number) => noted(ordinal, 'Etcd/Disabled', { [MEMBER]: `cafe/${ordinal}a left` });

  test.each<[string, ReturnType<typeof noted>[]]>([
    ['the same spec', three('Etcd/Managed')],
    ['another source of certificates', three('Etcd/Secrets')],
    ['disks that the cure would delete', three('Embedded/Managed').map(owned)],
    ['no note', three(undefined)],
    ['a note that is none', three('soon')],
    ['a note that another disk contradicts', [noted(0, 'Embedded/Disabled'), noted(1, 'Etcd/Managed')]],
    ['TLS for an only member, which calls no peer', [noted(0, 'Etcd/Disabled')]],
    ['the same beside disks of removed members', [noted(0, 'Etcd/Disabled'), left(1), left(2)]],
  ])('starts with %s', (_, disks) => {
    expect(outcomeOf(look({ spec: specOf('Etcd', 'Managed'), disks })).changes).toContain('apply');
  });

  test('leaves members alone that the earlier cluster has left running', () => {
    const before = running({ spec: specOf('Embedded', 'Disabled'), disks: three('Embedded/Disabled') });
    const { changes, progressing } = outcomeOf({
      ...before,
      cluster: clusterOf('c', specOf('Etcd', 'Disabled'), undefined, later),
    });
    expect([changes, progressing?.reason]).toEqual([[], 'EngineChanged']);
  });
});
