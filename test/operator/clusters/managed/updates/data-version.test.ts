import { describe, expect, test } from '@jest/globals';
import { findCondition } from '../../../../../src/api/conditions.ts';
import type { StatefulSet } from '../../../../../src/kube/kinds.ts';
import type { ClusterObserved } from '../../../../../src/operator/clusters/managed/cluster-observe.ts';
import { planCluster } from '../../../../../src/operator/clusters/managed/cluster-plan.ts';
import { imageOf } from '../../../../../src/operator/clusters/managed/updates/template-revision.ts';
import { DATA_VERSION } from '../../../../../src/operator/resources/labels.ts';
import { clusterOf, diskOf, formedStatus, memberPod, now, policyOf, viewsOf } from '../../../resources/objects.ts';
import { look, running, token } from '../scene.ts';

const image = (version: string) => `quay.io/coreos/etcd:v${version}`;
const etcd = (engine: object) => ({ engine: { type: 'Etcd', ...engine } });

const disksWith = (note: string | undefined) =>
  [0, 1, 2].map((ordinal) => {
    const disk = diskOf('c', ordinal, token, true);
    const annotations = { ...disk.metadata.annotations, ...(note && { [DATA_VERSION]: note }) };
    return { ...disk, metadata: { ...disk.metadata, annotations } };
  });

const podsOf = (version: string, ready = false) =>
  [0, 1, 2].map((ordinal) => {
    const pod = memberPod('c', ordinal, { ready });
    return { ...pod, spec: { ...pod.spec, containers: [{ name: 'member', image: image(version) }] } };
  });

function outcomeOf(observed: ClusterObserved) {
  const { actions } = planCluster(observed, now);
  const applied = actions.find((one) => one.kind === 'apply' && one.part === 'statefulSet');
  const status = actions.find((one) => one.kind === 'status')?.status;
  return {
    image: applied && 'object' in applied ? imageOf((applied.object as StatefulSet).spec.template!) : undefined,
    step: actions.find((one) => one.kind === 'step')?.step,
    progressing: findCondition(status?.conditions, 'Progressing'),
    notes: actions.flatMap((one) => (one.kind === 'markDisk' && one.annotations[DATA_VERSION]) || []),
  };
}

describe('the note on the disks', () => {
  const answering = (...versions: string[]) =>
    new Map(
      [...viewsOf('c')].map(([name, view], at) => [
        name,
        { ...view, status: { ...view.status!, version: versions[at]! } },
      ]),
    );
  const pods = podsOf('3.6.18', true);
  const same = answering('3.6.18', '3.6.18', '3.6.18');
  const whole = `3.6.18 from ${image('3.6.18')}`;
  const asleep = { pods: [], views: new Map(), status: { ...formedStatus, version: '3.6.18' } };

  test.each<[string, string | undefined, object, string | undefined]>([
    ['is added to a cluster that an earlier operator made', undefined, { views: same }, whole],
    ['is corrected after an earlier operator has updated the members', '3.5.37', { views: same }, whole],
    ['is written once', whole, { views: same }, undefined],
    ['has both versions during an update', whole, { views: answering('3.6.18', '3.7.5', '3.6.18') }, '3.6.18, 3.7.5'],
    ['comes from the status while no member runs', '3.5.37', asleep, '3.6.18'],
    ['keeps its image while no member runs', whole, asleep, undefined],
    ['is not for embedded members, which have no such rules', undefined, { views: same, spec: {} }, undefined],
  ])('%s', (_, note, more, written) => {
    const { notes } = outcomeOf(running({ spec: etcd({ version: '3.6.18' }), pods, disks: disksWith(note), ...more }));
    expect(notes).toEqual(written === undefined ? [] : [written, written, written]);
  });
});

describe('a cluster that is created again on its disks', () => {
  const again = (note: string | undefined, engine: object) =>
    outcomeOf(look({ spec: etcd(engine), disks: disksWith(note) }));

  test.each<[string, string | undefined, object, string]>([
    ['the same version', '3.6.18', { version: 'v3.6.18' }, image('3.6.18')],
    ['no note', undefined, { version: '3.6.18' }, image('3.6.18')],
    ['a note that is none', 'soon', { version: '3.6.18' }, image('3.6.18')],
    ['an update that had begun', '3.5.37, 3.6.18', { version: '3.6.18' }, image('3.6.18')],
    [
      'the same image, whose tag misleads',
      '3.5.16 from own/etcd:3.6.18',
      { image: 'own/etcd:3.6.18' },
      'own/etcd:3.6.18',
    ],
    ['another patch: with the former one, for the snapshot', '3.6.8', { version: '3.6.18' }, image('3.6.8')],
  ])('starts with %s', (_, note, engine, wanted) => {
    expect(again(note, engine).image).toBe(wanted);
  });

  test.each<[string, string, object, RegExp]>([
    [
      'a refused change',
      '3.5.16',
      { version: '3.6.18' },
      /update to 3\.5\.\d+ before 3\.6\.18.*spec\.engine\.version to 3\.5\.16/,
    ],
    ['a skipped minor version', '3.5.37', { version: '3.7.5' }, /one minor version at a time.*version to 3\.5\.37/],
    ['the next minor version', '3.5.37', { version: '3.6.18' }, /needs a snapshot.*version to 3\.5\.37/],
    ['a downgrade', '3.6.18', { version: '3.5.37' }, /convert their data.*version to 3\.6\.18/],
    ['the public image after an own one', '3.6.8 from own/etcd:a', { version: '3.6.18' }, /image to own\/etcd:a/],
    ['another image', '3.6.8 from own/etcd:a', { image: 'own/etcd:b' }, /spec\.engine\.image to own\/etcd:a/],
  ])('starts no member for %s, and names the cure', (_, note, engine, words) => {
    const { image: started, progressing } = again(note, engine);
    expect(started).toBeUndefined();
    expect(progressing).toMatchObject({ reason: 'VersionRefused', message: expect.stringMatching(words) });
  });

  test('a cluster that has only lost its StatefulSet goes by its status, which is never out of date', () => {
    const status = { ...formedStatus, version: '3.6.18' };
    const observed = look({ spec: etcd({ version: '3.5.37' }), status, disks: disksWith('3.5.37') });
    expect(outcomeOf(observed).image).toBe(image('3.6.18'));
  });
});

describe('a cluster that has lost its status, and whose members do not answer yet', () => {
  const lost = (ran: string, note: string, version: string, more: object = {}) => {
    const before = running({
      spec: etcd({ version: ran }),
      disks: disksWith(note),
      views: new Map(),
      pods: [],
      ...more,
    });
    return outcomeOf({ ...before, cluster: clusterOf('c', etcd({ version })) });
  };

  test('keeps its template, and refuses what etcd does not allow', () => {
    const { image: kept, progressing } = lost('3.5.16', '3.5.16', '3.6.18');
    expect([kept, progressing?.reason]).toEqual([image('3.5.16'), 'VersionRefused']);
  });

  test('takes the snapshot before an update that is allowed, and keeps its template until then', () => {
    const pods = podsOf('3.6.8');
    const { image: kept, step } = lost('3.6.8', '3.6.8', '3.6.18', { pods, policies: [policyOf()] });
    expect([kept, step?.kind]).toEqual([image('3.6.8'), 'createSnapshot']);
  });

  test('replaces no member that runs by one that etcd does not allow', () => {
    const { step, progressing } = lost('3.5.37', '3.5.37', '3.7.5', { pods: podsOf('3.5.37') });
    expect([step, progressing?.reason]).toEqual([undefined, 'VersionRefused']);
  });

  test('is not held up by a note that is out of date, if its image stays', () => {
    expect(lost('3.6.18', '3.5.16', '3.6.18').progressing?.reason).not.toBe('VersionRefused');
  });
});
